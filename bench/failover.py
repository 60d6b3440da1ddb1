#!/usr/bin/env python3
"""How long a dead region's user waits: `bench/failover.py [RUNS]`, with HOMEPORT_BIN=build/bin.

Each run starts three regions, kills all of sh, and has `region failover apply` let hk go on for it, while a client of hk tries to send as a
user of sh all the time. Prints the time from the start of the command to the first message that is accepted, and how long the command took.
"""

import os
import sys
import threading
import time

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(HERE, "..", "tests", "e2e"))

from harness import api  # noqa: E402
import harness as c  # noqa: E402

GIVE_UP_SECONDS = 60


class Sender(threading.Thread):
    """Asks hk to send a message of a user until it does."""

    def __init__(self, address, user, peer):
        super().__init__(daemon=True)
        self.address = address
        self.message = {"from": user, "to": peer, "client_message_id": "1", "text": "first"}
        self.accepted = None
        self.start()

    def run(self):
        hk = api.Api(self.address, forward=False)
        give_up = time.monotonic() + GIVE_UP_SECONDS
        while self.accepted is None and time.monotonic() < give_up:
            status, _ = hk.post("/v1/send", self.message)
            if status == 200:
                self.accepted = time.monotonic()
            else:
                time.sleep(0.002)


def run():
    with c.Cluster("sh,hk,ca", nodes=0, secure=False, shards=8, on_disk=True, restart=False) as cluster:
        cluster.run("user", "create", "alice", "--home", "sh")
        cluster.run("user", "create", "bob", "--home", "ca")
        alice, bob = (cluster.json("user", "show", name)["uin"] for name in ("alice", "bob"))
        c.wait_for("all is replicated", cluster.equal)
        cluster.kill_region("sh")
        sender = Sender(cluster.address("hk"), alice, bob)
        time.sleep(1)
        begun = time.monotonic()
        cluster.run("region", "failover", "apply", "sh", "--to", "hk", "--confirm=sh")
        ended = time.monotonic()
        sender.join()
        c.check(sender.accepted is not None, f"nothing was accepted within {GIVE_UP_SECONDS} s")
        print(f"first message accepted after {1000 * (sender.accepted - begun):.0f} ms; the command took {1000 * (ended - begun):.0f} ms",
              flush=True)


def main():
    for _ in range(int(sys.argv[1]) if len(sys.argv) > 1 else 3):
        run()


main()
