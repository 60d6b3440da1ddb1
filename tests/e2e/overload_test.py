"""Request deadlines, load shedding and their configuration. See docs/internals/overload.md."""

import itertools
import json
import pathlib
import select
import subprocess
import time

import harness as c
import sdk_build
from harness import BAD_REQUEST

TIMEOUT_HEADER = "Homeport-Timeout-Ms"
WAITING, SHEDDING = "homeport_region_commands_waiting", "homeport_region_shedding"
message_ids = itertools.count(1)


def message(sender, receiver, text):
    return {"from": sender, "to": receiver, "text": text,
            "client_message_id": str(next(message_ids))}


def bad_keys():
    with c.Cluster("sh", up=False) as cluster:
        config = pathlib.Path(cluster.data, "cluster.toml")
        good = config.read_text()
        for key, values in (("overload_control", ('"off"', 0)), ("api_threads", (-1, 65, 1.5)),
                            ("memory_bytes", (4096, '"2 GiB"', 1 << 41))):
            for value in values:
                config.write_text(f"{key} = {value}\n{good}")
                cluster.refused(BAD_REQUEST, key, "status")
            done = subprocess.run([cluster.bin + "d", "--config", config, "--region", "sh"],
                                  capture_output=True, text=True, timeout=60)
            c.check(done.returncode > 0 and key in done.stderr, done)


def check_bad_timeouts(cluster, send):
    client, stream = cluster.api("sh"), cluster.websocket("sh")
    for value in (0, -1, 1.5, 3600001, 1 << 32, "5s", True, None):
        status, problem = client.request("POST", "/v1/send", send, {TIMEOUT_HEADER: str(value)})
        c.check(status == 400 and TIMEOUT_HEADER in problem["detail"], (value, problem))
        stream.send({"id": 1, "timeout_ms": value, "send": send})
        problem = stream.receive()["error"]
        c.check(problem["status"] == 400 and "timeout_ms" in problem["detail"], (value, problem))
    c.check(client.request("GET", "/v1/hello", None, {TIMEOUT_HEADER: "3600000"})[0] == 200,
            "the largest timeout is accepted over HTTP")
    stream.send({"id": 2, "timeout_ms": 3600000, "hello": {}})
    c.check("hello" in stream.receive(), "the largest timeout is accepted on a WebSocket")


def let_sends_expire(cluster, sender, receiver):
    timeout_ms = 200
    client, stream = cluster.api("sh"), cluster.websocket("sh")
    stream.send({"id": 1, "timeout_ms": timeout_ms, "send": message(sender, receiver, "WebSocket")})
    response = client.request("POST", "/v1/send", message(sender, receiver, "HTTP"),
                              {TIMEOUT_HEADER: timeout_ms})[1]
    for problem in (response, stream.receive()["error"]):
        c.check(problem.get("status") in (429, 503), problem)
    # The region counts a timeout from the request's arrival, which is before these reads return.
    client.must("POST", "/v1/sync", {"user": receiver})
    c.check("sync" in stream.ask("sync", {"user": receiver}, 2), "reads need no replica")
    expired_at = time.monotonic() + timeout_ms / 1000
    c.wait_for("the timeouts pass in the region", lambda: time.monotonic() > expired_at)


def deadlines():
    """Only a single daemon reads without its replicas, which shows what has arrived there."""
    with c.Cluster("sh", nodes=0, shards=1) as cluster:
        alice, bob = (cluster.create(name, "sh") for name in ("alice", "bob"))
        check_bad_timeouts(cluster, message(alice, bob, "bad timeout"))
        patient = cluster.websocket("sh")
        c.wait_for("the region is idle", lambda: cluster.metric("sh", WAITING) == 0)
        with c.paused(*cluster.pids("sh", ["replica"])):
            patient.send({"id": 1, "timeout_ms": 60000, "send": message(alice, bob, "first")})
            c.wait_for("the first send has started", lambda: cluster.metric("sh", WAITING))
            let_sends_expire(cluster, alice, bob)
        patient.receive()
        last = message(alice, bob, "last")
        c.wait_for("writes resume", lambda: cluster.api("sh").post("/v1/send", last)[0] == 200)
        c.wait_for("the last message arrives", lambda: "last" in cluster.texts("bob"))
        c.check(cluster.texts("bob") == ["first", "last"], cluster.texts("bob"))


class Observer:
    """Uses a region during a flood, and records which signs of overload it has yet to see."""

    def __init__(self, cluster):
        self.cluster = cluster
        self.senders = [cluster.create(f"sender{n}", "sh") for n in range(8)]
        self.receiver = cluster.create("receiver", "sh")
        self.unseen = {"shedding", "HTTP refusal", "benchmark refusal"}
        self.acknowledged, self.refused = set(), set()

    def poll(self):
        if not self.cluster.metric("sh", SHEDDING):
            return
        for sender in self.senders:
            if "HTTP refusal" in self.unseen:
                self.send(sender)
        if "shedding" in self.unseen:
            self.unseen.remove("shedding")
            self.cluster.run("status")

    def send(self, sender):
        client, text = self.cluster.api("sh"), str(next(message_ids))
        status, response = client.post("/v1/send", message(sender, self.receiver, text))
        c.check(status in (200, 429, 503), response)
        if status == 200:
            self.acknowledged.add(text)
        if status == 429:
            self.refused.add(text)
        if "shed_class" in response:
            c.check((status, response["title"], response["shed_class"])
                    == (429, "OVERLOADED", "send") and response["retry_after_ms"] > 0, response)
            self.unseen.remove("HTTP refusal")

    def check_recovery(self):
        c.wait_for("shedding ends", lambda: self.cluster.metric("sh", SHEDDING) == 0)
        for sender in self.senders:
            text = f"after the flood, from {sender}"
            send = message(sender, self.receiver, text)
            c.wait_for(text, lambda: self.cluster.api("sh").post("/v1/send", send)[0] == 200)
            self.acknowledged.add(text)
        c.wait_for("the acknowledged messages arrive",
                   lambda: self.acknowledged <= set(self.cluster.texts("receiver")))
        c.check(self.refused.isdisjoint(self.cluster.texts("receiver")),
                "a refused message never arrives")


def flood(cluster, seconds, meanwhile):
    """Runs a verified open loop as fast as the generator can go, and returns its figures."""
    root = pathlib.Path(cluster.root)
    bench = cluster.start(
        "bench", "crowd", "--verify", "--users", 500, "--crowd", root / "crowd.txt", "--skew", 0,
        "--rate", 1_000_000, "--sync-share", 0, "--group-share", 0, "--warmup", 0,
        "--seconds", seconds, "--output", "json")

    def has_ended():
        meanwhile()
        return bench.poll() is not None

    try:
        c.wait_for("the benchmark ends", has_ended, 300)
    finally:
        bench.kill()
        bench.wait()
    said = bench.said()
    c.check(bench.returncode == 0 and "verified" in said, said)
    return json.loads(bench.out.read_text())["send"]


def check_overload(cluster):
    observer = Observer(cluster)
    for seconds in (3, 8, 20):  # On a slow machine, a short flood may end before it is observed.
        sends = flood(cluster, seconds, observer.poll)
        if sends["refused"] > 0 and sends["acknowledged"] > 0:
            observer.unseen.discard("benchmark refusal")
        print(f"a flood of {seconds} s: {sends}; not seen: {sorted(observer.unseen)}", flush=True)
        if not observer.unseen:
            break
    c.check(not observer.unseen, f"never seen: {observer.unseen}")
    observer.check_recovery()


def daemon():
    with c.Cluster("sh", nodes=0, processes=False, shards=1, on_disk=True) as cluster:
        check_overload(cluster)


def nodes():
    with c.Cluster("sh", shards=3, on_disk=True) as cluster:
        cluster.await_whole()
        check_overload(cluster)


def sdk():
    """The outboxes of the TypeScript SDK deliver once and in order while their users are shed."""
    sdk_build.build()
    with c.Cluster("sh", shards=1, on_disk=True) as cluster:
        with sdk_build.program(cluster, "shed.js", cluster.urls()[:1], ["--service"]) as users:
            c.check(users.stdout.readline() == "ready\n", "the users connect")
            for seconds in (5, 10, 20):
                flood(cluster, seconds, lambda: None)
                if has_spoken := select.select([users.stdout], [], [], 0)[0]:
                    break
            c.check(has_spoken and users.stdout.readline() == "shed\n", "the users are shed")
            users.stdin.close()
            c.check(users.wait(timeout=240) == 0, "the inbox is right")


c.main(alone=(bad_keys, deadlines, daemon, nodes, sdk))
