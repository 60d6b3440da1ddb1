"""Helpers for tests of a cluster whose regions have nodes."""

import contextlib
import http.client
import os
import pathlib
import signal
import subprocess
import threading
import time
import tomllib

from harness import api
import cluster as c

BAD_REQUEST, UNAVAILABLE, NO_QUORUM, REFUSED = 18, 19, 14, 23
PASSING_TROUBLES = ("% busy", "has not caught up", "probes failed before")


class NodeCluster(c.Cluster):
    """It is created but not started, so that a test can edit the configuration first."""

    def __init__(self, regions="sh,hk", nodes=3):
        super().__init__(regions=regions, up=False)
        self.run("init", "--regions", regions, "--nodes", nodes, "--shards", 3)
        self.config_file = pathlib.Path(self.data) / "cluster.toml"
        self.own_processes = []

    def __exit__(self, *error):
        for process in self.own_processes:
            process.kill()
            process.wait()
        with contextlib.suppress(OSError):
            self.signal(lambda _: True, signal.SIGCONT)
        super().__exit__(*error)

    def edit(self, old, new):
        text = self.config_file.read_text()
        c.check(old in text, f"cluster.toml has {old!r}")
        self.config_file.write_text(text.replace(old, new, 1))

    def region(self, name):
        regions = tomllib.loads(self.config_file.read_text())["region"]
        return next(region for region in regions if region["name"] == name)

    def create(self, name, home):
        return str(self.json("user", "create", name, "--home", home)["uin"])

    def nodes(self, region="sh"):
        return {node["zone"]: node for node in self.json("node", "list", region)["nodes"]}

    def when_calm(self, *args):
        """Returns the JSON of a zone check or drill. A busy test machine can fail the check."""
        def passes():
            try:
                return self.json(*args)
            except c.CommandFailed as failed:
                if not any(words in str(failed) for words in PASSING_TROUBLES):
                    raise
                return None

        return c.wait_for(f"{args} passes", passes, 120)

    def await_whole(self, region="sh"):
        c.wait_for(f"all nodes of {region} are ready",
                   lambda: all(node["state"] == "ready" for node in self.nodes(region).values()))

    def signal(self, selects, number):
        for process in self.processes():
            if process["pid"] > 0 and selects(process):
                os.kill(process["pid"], number)

    def signal_zone(self, zone, number, role=None):
        self.signal(lambda one: one["region"] == "sh" and one.get("zone") == zone
                    and role in (None, one["role"]), number)

    def daemon_command(self, *args, config=None):
        return [os.path.join(os.environ["HOMEPORT_BIN"], "homeportd"),
                "--config", str(config or self.config_file), *map(str, args)]

    def start_daemon(self, *args, config=None):
        """Starts a process beside those of the supervisor."""
        with open(os.path.join(self.root, "own.log"), "ab") as log:
            self.own_processes.append(subprocess.Popen(self.daemon_command(*args, config=config),
                                                       stdout=log, stderr=log))
        return self.own_processes[-1]


class Traffic:
    """Inside a `with` block, users of every shard of sh send numbered messages to one receiver.

    They use the HTTP API of any node, and repeat a message under its id until it is accepted.
    """

    def __init__(self, cluster, receiver_home="hk"):
        self.cluster = cluster
        self.doors = [node["api"] for name in cluster.regions.split(",")
                      for node in cluster.region(name).get("node", [cluster.region(name)])]
        self.names = [f"sender{n}" for n in range(6)]
        self.uins = {name: cluster.create(name, "sh") for name in self.names}
        self.receiver = cluster.create("receiver", receiver_home)
        cluster.run("verify")
        self.sent = dict.fromkeys(self.names, 0)
        self.keeps_order = True  # A move or a region failover may reorder messages.
        self.failures = []
        self.stop = threading.Event()
        self.give_up = threading.Event()
        self.threads = [threading.Thread(target=self.send, args=(name,), daemon=True)
                        for name in self.names]

    def __enter__(self):
        for thread in self.threads:
            thread.start()
        self.flows("at first")
        return self

    def __exit__(self, kind, *_):
        self.stop.set()
        deadline = time.monotonic() + (60 if kind is None else 0)
        for thread in self.threads:
            thread.join(max(0, deadline - time.monotonic()))
        is_stuck = any(thread.is_alive() for thread in self.threads)
        self.give_up.set()
        if kind is None:
            c.check(not is_stuck, "every message is accepted in the end")
            self.check_received()

    def send(self, name):
        door = self.names.index(name) % 3
        while not self.stop.wait(0.05):
            number = self.sent[name] + 1
            body = {"from": self.uins[name], "to": self.receiver, "text": str(number),
                    "client_message_id": str(number)}
            while not self.give_up.is_set() and not self.is_accepted(door, body):
                door += 1
                time.sleep(0.05)
            self.sent[name] = number

    def is_accepted(self, door, body):
        try:
            status, answer = api.Api(self.doors[door % len(self.doors)], 2).post("/v1/send", body)
        except (OSError, http.client.HTTPException):
            return False
        if status not in (200, 421, 429, 503):
            self.failures.append((status, answer))
        return status == 200

    def flows(self, when):
        before = dict(self.sent)
        c.wait_for(f"every sender is served {when}",
                   lambda: self.failures
                   or all(self.sent[name] > before[name] + 2 for name in self.names))
        c.check(not self.failures, self.failures[:3])

    def check_received(self):
        c.check(self.cluster.json("verify")["equal"], "all copies are equal")
        inbox = self.cluster.inbox("receiver")[0]
        for name, count in self.sent.items():
            got = [int(body) for sender, body in inbox if sender == name.encode()]
            if not self.keeps_order:
                got.sort()
            c.check(got == list(range(1, count + 1)), f"{name} sent {count}, and {got} arrived")
