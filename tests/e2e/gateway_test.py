"""`homeportd --role gateway`: two gateways more of a region: any serves any request, by HTTP and by ZeroMQ; one is killed, the
region is killed; limits hold."""

import json
import os
import random
import re
import signal
import struct
import subprocess

import harness as c
from harness import api, zmtp


def through(cluster, gateway):
    """A configuration in which this is the only gateway of sh, for C++ clients."""
    text = re.sub(r"(?m)^(\[region\.store\]|\[\[region\.node\]\])\n(.+\n)+", "", cluster.config_file.read_text())
    path = cluster.config_file.with_name(f"through-{gateway.pid}.toml")
    path.write_text(text.replace(cluster.region("sh")["gateway"], gateway.endpoint))
    return path


def homeport(cluster, config, *args):
    done = subprocess.run([cluster.bin, *args, "--config", config, "--via", "sh", "--token-file",
                           cluster.token_file("service", cluster.service), "--output", "json"], capture_output=True,
                          timeout=120)
    c.check(done.returncode == 0, f"{args}: {done.stderr.decode()}")
    return json.loads(done.stdout)


def main():
    with c.Cluster() as cluster:
        serve(cluster, cluster.gateway(), cluster.gateway())


def serve(cluster, one, two):
    alice, bob = api.create(cluster.api(one.api), "user", "alice"), api.create(cluster.api("hk"), "user", "bob")
    message = {"from": alice, "client_message_id": "1", "to": bob, "text": "through a gateway"}
    sent = cluster.api(one.api).must("POST", "/v1/send", message)
    c.check(cluster.api(two.api).must("POST", "/v1/send", message) == sent, "the same message through the other one")
    door = cluster.api(two.api)
    door.must("POST", "/v1/sync", {"user": bob})
    c.check(door.headers["Homeport-Home"] == "hk", "passed on to another region")

    # C++ clients through the doors, each with numbers of its own that begin alike.
    ways = [through(cluster, gateway) for gateway in (one, two)]
    for number in range(6):
        homeport(cluster, ways[number % 2], "send", "--from", "alice", "--to", "bob", f"relayed {number}")
    c.wait_for("bob has seven messages", lambda: len(homeport(cluster, ways[0], "sync", "bob")["messages"]) >= 7)
    texts = [m["text"] for m in homeport(cluster, ways[0], "sync", "bob")["messages"]]
    c.check(texts == ["through a gateway"] + [f"relayed {n}" for n in range(6)], texts)

    # A wait for news held through a gateway, whose region is killed under it.
    snapshot = cluster.api(one.api).must("POST", "/v1/sync", {"user": alice})["snapshot"]
    c.check(api.register(cluster.api(one.api), alice, 5) == 1, "a device")
    live = cluster.websocket(one.api)
    live.send({"subscribe": {"user": alice, "device": 1, "snapshot": ""}})
    c.check("news" in live.receive(), "who never synced is told to")
    synced = live.ask("sync", {"user": alice, "device": 1})["sync"]
    c.check(synced["messages"] == [] and snapshot != synced["snapshot"], synced)
    cluster.crash("sh")
    hk = cluster.api("hk")
    hk.must("POST", "/v1/send", {"from": bob, "client_message_id": "1", "to": alice, "text": "back"})
    live.sock.settimeout(20)  # waits are sent again after 30 s; the new connection is noticed sooner
    c.check("news" in live.receive(), "news through the gateway soon after the restart")
    c.check(live.ask("sync", {"user": alice, "device": 1, "snapshot": synced["snapshot"]})["sync"]["messages"][0]["text"]
            == "back", "and the message")
    live.close()

    # Garbage through the door reaches nobody.
    chance = random.Random(3)
    sock = zmtp.dealer(one.endpoint, cluster.tls(cluster.certs / "admin.crt"))
    for _ in range(300):
        sock.sendall(zmtp.message(chance.randbytes(8 * chance.randint(0, 20))))
    c.wait_for("garbage is counted", lambda: cluster.metric(one.http, "homeport_door_malformed_total") > 50)
    sock.close()  # With unread responses this resets the connection, which discards what was sent.
    c.check(one.poll() is None, "the gateway lives")

    floods_while_the_region_hangs(cluster, one)

    # One gateway dies: the other serves; a gateway that is stopped ends in order.
    one.end(signal.SIGKILL)
    c.check(cluster.api(two.api).must("POST", "/v1/send", message) == sent, "the other one serves")
    c.check(two.end() == 0, "SIGTERM")

    # Without its addresses it does not start.
    done = subprocess.run([os.path.join(os.environ["HOMEPORT_BIN"], "homeportd"), "--config",
                           os.path.join(cluster.data, "cluster.toml"), "--region", "sh", "--role", "gateway"],
                          capture_output=True, timeout=60)
    c.check(done.returncode != 0 and b"--gateway" in done.stderr, done.stderr)


def floods_while_the_region_hangs(cluster, gateway):
    """One request again and again, 250 MB in all: the door does not keep them."""
    words = 31250
    request = struct.pack("<IIQQQ", 0, words, 2 << 32, 1, 7).ljust(8 + 8 * words, b"\0")  # version 1, number 7: hello
    with c.paused(*cluster.pids("sh")):
        with zmtp.dealer(gateway.endpoint, cluster.tls(cluster.certs / "admin.crt")) as sock:
            for _ in range(1000):
                sock.sendall(zmtp.message(request))
            c.wait_for("most are refused", lambda: cluster.metric(gateway.http, "homeport_door_overloaded_total") > 500)
    homeport(cluster, through(cluster, gateway), "send", "--from", "alice", "--to", "bob", "after the flood")


if __name__ == "__main__":
    main()
