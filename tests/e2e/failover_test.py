"""A whole region is killed and another goes on for it: its users are served there, by the same clients, with all that
was acknowledged and replicated, once each. Then a region of which only the daemon died: nothing at all is missing."""

import collections
import itertools
import json
import os
import signal
import socket
import subprocess
import threading

import api_cluster
import cluster as c

BAD_REQUEST = 18
UNAVAILABLE = 19
REFUSED = 23
SHARDS = 4
HOMES = {"sh": ["alice", "anna"], "hk": ["bob"], "ca": ["carol", "claire"]}
USERS = [user for users in HOMES.values() for user in users]


def home_of(user):
    return next(region for region, users in HOMES.items() if user in users)


class Talker(threading.Thread):
    """One user who sends numbered messages to all, each with a retry until it is answered or given up."""

    batches = itertools.count()  # no text is sent twice

    def __init__(self, cluster, user):
        super().__init__(daemon=True)  # it does not outlive a test that fails
        self.cluster = cluster
        self.user = user
        self.batch = next(self.batches)
        self.stop = threading.Event()
        self.acknowledged = []
        self.unknown = []
        self.failed = None

    def run(self):
        for n in range(1_000_000):
            if self.stop.is_set():
                return
            what = (USERS[n % len(USERS)], f"{self.user}:{self.batch}:{n}")
            try:
                self.cluster.run("send", "--from", self.user, "--to", *what, "--via", "hk", "--timeout", "3")
                self.acknowledged.append(what)
            except c.CommandFailed as failed:
                if "NO_QUORUM" not in failed.stderr and "UNAVAILABLE" not in failed.stderr:
                    self.failed = failed
                    return
                self.unknown.append(what)


class Listener(threading.Thread):
    """`homeport chat` of one user: reads whatever comes, for as long as it runs."""

    def __init__(self, cluster, user):
        super().__init__(daemon=True)
        self.seen = []
        self.process = subprocess.Popen(
            cluster.command(["chat", user, "--to", "bob", "--output", "json"]), stdin=subprocess.PIPE,
            stdout=subprocess.PIPE)

    def run(self):
        for line in self.process.stdout:
            self.seen.append(json.loads(line)["text"])

    def end(self):
        self.process.stdin.close()
        self.process.wait(timeout=120)
        self.join(60)


class Traffic:
    """Everybody talks. What must be there: all that a home acknowledged which lives, and all that was replicated."""

    def __init__(self, cluster):
        self.cluster = cluster
        self.must = collections.defaultdict(set)
        self.may = collections.defaultdict(set)
        self.talkers = []

    def start(self, users):
        self.talkers = [Talker(self.cluster, user) for user in users]
        for talker in self.talkers:
            talker.start()
        self.go_on()

    def go_on(self):
        """Until each has sent some more."""
        wanted = [len(t.acknowledged) + 5 for t in self.talkers]
        c.wait_for("they talk", lambda: all(
            len(t.acknowledged) >= n or t.failed for t, n in zip(self.talkers, wanted)), 120)
        for talker in self.talkers:
            c.check(talker.failed is None, f"sending failed: {talker.failed}")

    def end(self, lost_home=None):
        """`lost_home`: what it acknowledged in this time may be missing."""
        for talker in self.talkers:
            talker.stop.set()
        for talker in self.talkers:
            talker.join(120)
            into = self.may if home_of(talker.user) == lost_home else self.must
            for receiver, text in talker.acknowledged:
                into[receiver].add(text)
            for receiver, text in talker.unknown:
                self.may[receiver].add(text)

    def check(self):
        for user in USERS:
            def texts(u=user):
                return [b.decode() for _, b in self.cluster.inbox(u)[0]]
            c.wait_for(f"all that was acknowledged is with {user}", lambda u=user: self.must[u] <= set(texts(u)), 60)
            inbox = texts()
            c.check(len(inbox) == len(set(inbox)), f"{user} has something twice")
            c.check(set(inbox) <= self.must[user] | self.may[user], f"{user} has what nobody sent")


def region(cluster, name):
    (one,) = [r for r in cluster.json("status", "--via", "hk")["regions"] if r["region"] == name]
    return one


def bad_input(cluster):
    cluster.refused(BAD_REQUEST, "to itself", "region", "failover", "plan", "sh", "--to", "sh")
    cluster.refused(BAD_REQUEST, "no region nowhere", "region", "failover", "plan", "sh", "--to", "nowhere")
    cluster.refused(BAD_REQUEST, "no region nowhere", "region", "failover", "plan", "nowhere", "--to", "hk")
    cluster.refused(BAD_REQUEST, "add --confirm=sh", "region", "failover", "apply", "sh", "--to", "hk")
    cluster.refused(BAD_REQUEST, "does not match sh", "region", "failover", "apply", "sh", "--to",
                    "hk", "--confirm=hk")
    cluster.refused(BAD_REQUEST, "was not failed over", "region", "failover", "verify", "sh")
    cluster.refused(BAD_REQUEST, "no failover is in progress", "region", "failover", "abort")
    cluster.run("region", "block", "hk")
    cluster.refused(REFUSED, "choose another successor", "region", "failover", "plan", "sh", "--to",
                    "hk")
    cluster.run("region", "unblock", "hk")
    status = cluster.json("region", "failover", "status")
    c.check(status == {"takeovers": [], "attempt": None}, status)
    plan = cluster.json("region", "failover", "plan", "sh", "--to", "hk")
    c.check(plan["dead"][0]["answers"] and plan["dead"][0]["recoverable"], plan)
    c.check(len(plan["shards"]) == SHARDS and any("RESPONDS" in r for r in plan["remarks"]), plan)


def failovers(cluster):
    return [r for r in cluster.json("history", "--via", "hk")["history"] if r["kind"] == "failover"]


def aborted(cluster):
    """It waits for a region that stands still, outlives the command that ordered it, and is aborted."""
    apply = cluster.start("region", "failover", "apply", "sh", "--to", "hk", "--confirm=sh", "--wait", "6")
    c.wait_for("it begins", lambda: cluster.json("region", "failover", "status")["attempt"])
    ca = cluster.find("region", "ca")["pid"]
    c.check(ca > 0, "ca runs")
    os.kill(ca, signal.SIGSTOP)
    try:
        c.check(apply.wait(120) == UNAVAILABLE, "the command gives up")
        c.check([r["state"] for r in failovers(cluster)] == ["running"], failovers(cluster))
        cluster.run("region", "failover", "abort")
        c.check([r["state"] for r in failovers(cluster)] == ["stopped"], failovers(cluster))
    finally:
        os.kill(ca, signal.SIGCONT)


def killed_region(cluster, traffic):
    """Its machines are gone: daemon and replicas."""
    traffic.start(USERS)
    traffic.end()
    c.wait_for("all is replicated", cluster.equal)
    alice = Listener(cluster, "alice")
    alice.start()
    c.wait_for("she hears", lambda: traffic.must["alice"] <= set(alice.seen))

    traffic.start([u for u in USERS if home_of(u) != "sh"])
    cluster.kill_region("sh")
    plan = cluster.json("region", "failover", "plan", "sh", "--to", "hk")
    c.check(not plan["dead"][0]["answers"] and plan["dead"][0]["replicas_up"] == 0, plan)
    c.check(plan["missing"] == 0 and not plan["drains_first"], plan)
    cluster.refused(UNAVAILABLE, "", "send", "--from", "alice", "--to", "bob", "nobody accepts it", "--timeout", "2")
    aborted(cluster)
    done = cluster.json("region", "failover", "apply", "sh", "--to", "hk", "--confirm=sh")
    c.check(done["takeover"] == 1 and done["missing"] == 0, done)
    verified = cluster.json("region", "failover", "verify", "sh")
    c.check(verified["well"] and verified["heir"] == "hk", verified)
    traffic.go_on()
    traffic.end()

    # Her home is hk now, for new clients and for the one that ran all the time.
    HOMES["hk"] += HOMES.pop("sh")
    c.check(cluster.json("user", "show", "alice", "--via", "ca")["home"] == "hk", "she lives there")
    traffic.start(USERS)
    traffic.end()
    traffic.check()
    c.wait_for("the client that ran all the time has all", lambda: traffic.must["alice"] <= set(alice.seen), 90)
    c.check(len(alice.seen) == len(set(alice.seen)), "and nothing twice")
    alice.end()
    dead = region(cluster, "sh")["dead"]
    c.check(dead["takeover"] == 1 and dead["heir"] == "hk" and not dead["tail_known"], f"status says so: {dead}")
    c.wait_for("those that live are equal", cluster.equal)
    cluster.refused(REFUSED, "sh has been dead since", "region", "failover", "plan", "sh", "--to",
                    "hk")
    cluster.refused(REFUSED, "sh has been dead since", "region", "failover", "plan", "ca", "--to",
                    "sh")
    record = c.wait_for("its users are counted", lambda: next(
        (r for r in failovers(cluster) if r["state"] == "done" and "users" in r["counts"]), None))
    c.check(record["what"] == "sh --to hk" and record["counts"] == {"missing": 0, "users": 2}, record)
    c.check(len([line for line in record["lines"] if "counts up to entry" in line]) == SHARDS, record)


def killed_daemon(cluster, traffic):
    """Only its daemon died, in the middle of its work: what its replicas have is brought over, so nothing is missing."""
    traffic.start(USERS)
    cluster.kill_region("ca", replicas=False)
    plan = cluster.json("region", "failover", "plan", "ca", "--to", "hk")
    c.check(plan["dead"][0]["recoverable"] and plan["drains_first"], plan)
    done = cluster.json("region", "failover", "apply", "ca", "--to", "hk", "--confirm=ca")
    c.check(done["takeover"] == 2 and done["missing"] == 0, done)
    traffic.go_on()
    traffic.end()
    HOMES["hk"] += HOMES.pop("ca")
    traffic.check()


def serves_clients(cluster, name):
    host, port = api_cluster.of(cluster, "api", name).rsplit(":", 1)
    try:
        socket.create_connection((host, int(port)), 5).close()
        return True
    except ConnectionRefusedError:
        return False


def started_again(cluster):
    """The dead do not serve again: what runs of them gives out what only they had."""
    cluster.down()
    cluster.run("up", "--detach", "--processes", timeout=180)
    c.check(serves_clients(cluster, "hk") and not serves_clients(cluster, "sh"), "sh has no door")
    cluster.run("send", "--from", "alice", "--to", "carol", "after all", "--via", "hk")
    c.wait_for("it came", lambda: "after all" in [b.decode() for _, b in cluster.inbox("carol")[0]])


def main():
    with c.Cluster(up=False) as cluster:
        # What dies stays dead.
        cluster.run("up", "--detach", "--processes", "--no-restart", "--shards", SHARDS, timeout=180)
        for user in USERS:
            cluster.run("user", "create", user, "--home", home_of(user))
        traffic = Traffic(cluster)
        for part in (bad_input, killed_region, killed_daemon, started_again):
            part(*((cluster, traffic) if part in (killed_region, killed_daemon) else (cluster,)))
            print(f"ok: {part.__name__}", flush=True)


main()
