#!/usr/bin/env python3
"""What a drain costs those who stay: `bench/drain.py [USERS [RATE]]`, with HOMEPORT_BIN=build/bin.

Measures messages inside hk alone, then while `region drain sh --to hk` moves the users of sh there (at its usual rate, or at RATE,
as 500/s), then alone again.
"""

import os
import sys

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(HERE, "..", "tests", "e2e"))

import harness as c  # noqa: E402

SECONDS = 10


def messages_per_s(cluster):
    return cluster.json("bench", "messages", "--seconds", SECONDS, "--inflight", 256, "--from", "hk", "--to", "hk")["runs"][0]["messages_per_s"]


def moved(cluster):
    return sum(user["home"] == "hk" for user in cluster.json("user", "list")["users"])


def main():
    users = int(sys.argv[1]) if len(sys.argv) > 1 else 10000
    rate = ["--rate", sys.argv[2]] if len(sys.argv) > 2 else []
    with c.Cluster("sh,hk,ca", nodes=0, secure=False, shards=8, on_disk=True) as cluster:
        # Leaves them at home in sh.
        cluster.json("bench", "migrations", "--users", users, "--from", "ca", "--to", "sh", timeout=600)
        messages_per_s(cluster)  # warms up
        before = messages_per_s(cluster)
        at_first = moved(cluster)
        drain = cluster.start("region", "drain", "sh", "--to", "hk", *rate)
        during = messages_per_s(cluster)
        moved_per_s = (moved(cluster) - at_first) / SECONDS
        c.check(drain.poll() is None, f"the drain was over too soon: more than {users} users are needed")
        drain.terminate()
        drain.wait()
        after = messages_per_s(cluster)
        alone = (before + after) / 2
        print(f"{before:.0f} messages/s, {during:.0f} while about {moved_per_s:.0f} users/s moved in, {after:.0f} after it: "
              f"{100 * (1 - during / alone):.1f} % less")


main()
