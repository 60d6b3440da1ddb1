"""Regions with three nodes, as real processes. The arguments name the stories to run."""

import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import time

import harness as c
from harness import BAD_REQUEST, NO_QUORUM, REFUSED, Traffic, free_ports
from harness.services import Services

ALERTS = pathlib.Path(__file__).parents[2] / "docker/prometheus/alerts.yml"


def check_status(cluster):
    status = cluster.json("status", "--check")
    nodes = status["regions"][0]["nodes"]
    c.check([(node["node"], node["zone"], node["up"]) for node in nodes]
            == [(1, "a", True), (2, "b", True), (3, "c", True)], nodes)
    c.check([node["primary_of"] for node in nodes] == [[0], [1], [2]], nodes)
    zones = {(one["role"], one.get("zone")) for one in status["processes"]}
    c.check({("node", "a"), ("replica", "c"), ("coordinator", None)} <= zones, zones)


def zombie_gives_no_stale_answer(cluster, traffic):
    """A request waits in the socket of a stopped primary while its successor accepts a write."""
    for zone, node in cluster.nodes().items():
        cluster.run("node", "rebalance", "sh")
        users = traffic.names
        for user in users:
            cluster.run("record", "put", user, "notes", "key", "old")
        waiting = [cluster.api(node["api"]).connection for _ in users]
        for connection in waiting:
            connection.connect()
        cluster.signal_zone(zone, signal.SIGSTOP, "node")
        for user, connection in zip(users, waiting):
            cluster.run("record", "put", user, "notes", "key", "new")
            connection.request("POST", f"/v1/users/{traffic.uins[user]}/records/notes", "{}",
                               cluster.api("sh").always)
        cluster.signal_zone(zone, signal.SIGCONT, "node")
        for connection in waiting:
            answer = connection.getresponse()
            page = json.loads(answer.read())
            c.check(answer.status == 200 and page["records"][0]["value"] == "new", page)
        cluster.await_whole()


def zones():
    with c.Cluster(shards=3) as cluster:
        cluster.run("node", "rebalance", "sh")
        check_status(cluster)
        with Traffic(cluster) as traffic:
            # Neither the other region nor the global store takes part in a promotion.
            def is_far(process):
                return process["region"] != "sh"
            cluster.signal(is_far, signal.SIGSTOP)
            cluster.run("zone", "kill", "sh/a")
            c.wait_for("a user writes", lambda: cluster.run(
                "record", "put", traffic.names[0], "notes", "key", "written"))
            cluster.signal(is_far, signal.SIGCONT)
            traffic.flows("without zone a")
            cluster.refused(1, "node 1 in zone a is down", "status", "--check")
            cluster.refused(1, "a quorum needs", "zone", "check", "sh/b")

            cluster.run("zone", "kill", "sh/b")
            cluster.refused(NO_QUORUM, "2 of 3 replicas", "record", "put", traffic.names[0],
                            "notes", "key", "refused", "--timeout", 6)
            for zone in "ab":
                cluster.run("zone", "start", f"sh/{zone}")
            traffic.flows("after two zones are back")
            cluster.await_whole()
            zombie_gives_no_stale_answer(cluster, traffic)


def rebuild():
    with c.Cluster(shards=3) as cluster:
        region = pathlib.Path(cluster.data) / "sh"
        with Traffic(cluster) as traffic:
            for number, zone in enumerate("abc", 1):
                cluster.run("zone", "kill", f"sh/{zone}")
                shutil.rmtree(region / f"node-{number}")
                cluster.run("zone", "start", f"sh/{zone}")
                traffic.flows(f"while node {number} is rebuilt")
                cluster.await_whole()

            # All three start on disks that are not mounted. That must not cost the region its rows.
            cluster.run("region", "kill", "sh")
            for number in (1, 2, 3):
                (region / f"node-{number}").rename(region / f"unmounted-{number}")
            cluster.run("region", "start", "sh")
            logs = [region.parent / f"logs/node-sh-{number}.log" for number in (1, 2, 3)]
            c.wait_for("every node says why it waits",
                       lambda: all("no other node is up" in log.read_text() for log in logs))
            cluster.run("region", "kill", "sh")
            for number in (1, 2, 3):
                shutil.rmtree(region / f"node-{number}")
                (region / f"unmounted-{number}").rename(region / f"node-{number}")
            cluster.run("region", "start", "sh")
            traffic.flows("with the disks mounted again")
            cluster.await_whole()


def fail_a_drill(cluster):
    """The replicas stand still for a moment while a zone is blocked. False if none was."""
    def is_replica(process):
        return process["region"] == "sh" and process["role"] == "replica"

    command = cluster.command(("zone", "drill", "sh", "--seconds", 2))
    with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE,
                          text=True) as drill:
        pids = [process["pid"] for process in cluster.processes() if is_replica(process)]
        first_line = drill.stderr.readline()
        if "blocking zone" not in first_line:
            return False
        for pid in pids:
            os.kill(pid, signal.SIGSTOP)
        time.sleep(1.5)  # This is the harm: longer than a probe waits.
        for pid in pids:
            os.kill(pid, signal.SIGCONT)
        said = drill.stderr.read()
    c.check(drill.returncode == 1 and " rose from " in said, said)
    return True


def commands():
    with c.Cluster(shards=3) as cluster:
        with Traffic(cluster) as traffic:
            c.check(cluster.when_calm("zone", "check", "sh/a")["ok"], "zone a can be lost")
            cluster.run("zone", "block", "sh/a")
            c.check(cluster.nodes()["a"]["primary_of"] == [], "a blocked zone leads nothing")
            cluster.refused(REFUSED, "Unblock it first", "zone", "block", "sh/b")
            cluster.refused(1, "unblock it first", "zone", "drill", "sh")
            cluster.run("node", "drain", "sh/2")
            cluster.refused(REFUSED, "none could take over", "node", "drain", "sh/c")
            traffic.flows("by one node")
            cluster.run("zone", "unblock", "sh/a")
            cluster.run("node", "undrain", "sh/2")

            # The limits are wide, because this machine is busy.
            drill = ("zone", "drill", "sh", "--seconds", 1, "--max-latency-ms", 5000,
                     "--max-error-rate", 0.5)
            c.check(len(cluster.when_calm(*drill)["zones"]) == 3, "every zone was tried")
            c.wait_for("a drill blocks a zone", lambda: fail_a_drill(cluster))
            c.check(cluster.nodes()["a"]["state"] != "blocked", "a failed drill unblocks")
            drills = [one["state"] for one in cluster.json("history")["history"]
                      if one["kind"] == "zone drill"]
            c.check(drills.count("done") == 1 and drills.count("failed") >= 2, drills)

            cluster.refused(REFUSED, "Choose another zone", "node", "add", "sh/b")
            cluster.refused(BAD_REQUEST, "has no zone x", "zone", "block", "sh/x")
            cluster.refused(BAD_REQUEST, "has no node", "node", "drain", "sh/9")
            cluster.refused(BAD_REQUEST, "new node's zone", "node", "add", "sh/9")
            cluster.refused(BAD_REQUEST, "two nodes", "node", "remove", "sh/2", "--node", 3)
            cluster.refused(BAD_REQUEST, "only the region", "node", "rebalance", "sh/a")
            cluster.run("node", "add", "sh/d")
            with_d = cluster.config_file.read_text()
            cluster.run("node", "remove", "sh/d")
            cluster.config_file.write_text(with_d)  # As if the command had been interrupted.
            cluster.refused(REFUSED, "has not ended", "node", "add", "sh/d")
            for zone in "db":
                cluster.run("node", "remove", f"sh/{zone}")
            cluster.refused(REFUSED, "--allow-one-copy", "node", "remove", "sh/c")
            cluster.run("node", "remove", "sh/c", "--allow-one-copy")
            cluster.refused(REFUSED, "caught-up copy", "node", "remove", "sh/1")
            traffic.flows("by the last node")
            cluster.run("node", "add", "sh/b")
            c.check(sorted(cluster.nodes()) == ["a", "b"], cluster.nodes())


def addresses():
    """The first node listens where the region's daemon would, and serves what the alerts need."""
    with c.Cluster("sh", up=False) as cluster:
        address = cluster.region("sh")["http"]
        listen = f"127.0.0.1:{free_ports(1)[0]}"
        cluster.replace(f'http = "{address}"\n',
                        f'http = "{address}"\nhttp_listen = "{listen}"\n')
        Services(cluster).start_all()
        asked = set(re.findall(r"\bhomeport_\w+_node_\w+", ALERTS.read_text()))

        def serves_them():
            page = cluster.fetch(listen, "/metrics")[1]
            return asked and asked <= set(re.findall(r"(?m)^\w+", page))

        c.wait_for(f"node 1 serves {asked}", serves_them)
        cluster.await_whole()
        cluster.refused(1, "cannot be measured", "zone", "drill", "sh", "--seconds", 1)


def foreign_directories():
    with c.Cluster(shards=3) as cluster:
        cluster.down()
        data = pathlib.Path(cluster.data)
        (data / "sh/node-2").rename(data / "kept")
        for other, words in (("sh/node-3", "node 3"), ("hk/node-2", "hk"), ("sh/replica-2", "")):
            shutil.copytree(data / other, data / "sh/node-2")
            node = cluster.start_daemon("--region", "sh", "--role", "node", "--node", 2)
            c.check(node.wait(60) == BAD_REQUEST and words in node.said(), node.said())
            shutil.rmtree(data / "sh/node-2")


def separate_hosts():
    """The machines of the operator and of a new node have only cluster.toml and certificates."""
    with c.Cluster("sh") as cluster:
        cluster.run("user", "create", "alice", "--home", "sh")
        ports = free_ports(2)
        host = pathlib.Path(cluster.root) / "host"
        host.mkdir()
        table = (f'[[region.node]]\nnode = 4\nzone = "d"\ngateway = "tcp://127.0.0.1:{ports[0]}"\n'
                 f'http = "127.0.0.1:{ports[1]}"\n\n[[region.replica]]')
        text = cluster.config_file.read_text().replace("[[region.replica]]", table, 1)
        (host / "cluster.toml").write_text(text.replace(cluster.data, str(host)))

        def operate(*args):
            subprocess.run([cluster.bin, "--config", host / "cluster.toml", *args], check=True,
                           capture_output=True, timeout=120)

        shutil.copytree(cluster.certs, host / "certs")
        operate("cert", "create")
        operate("node", "add", "sh/4")
        node = cluster.start_daemon("--region", "sh", "--role", "node", "--node", 4,
                                    config=host / "cluster.toml")
        cluster.await_whole()
        c.check((host / "sh/node-4/store").is_dir(), "the node has its own directory")
        c.check(cluster.json("verify")["nodes"] == 4, "all four copies are compared")
        operate("node", "remove", "sh/4")
        c.check(node.wait(60) == REFUSED, "a removed node exits")


def long_poll():
    """A long poll and a standalone gateway outlive the node that served them."""
    with c.Cluster("sh") as cluster:
        address = cluster.gateway().api
        cluster.create("alice", "sh")
        bob = cluster.create("bob", "sh")
        client, page = cluster.api(address), cluster.client(address)("sync", user=bob)
        for zone in "abc":
            poll = cluster.api(address).connection
            poll.request("POST", "/v1/sync", json.dumps(
                {"user": bob, "snapshot": page["snapshot"], "wait_ms": 50000}), client.always)
            cluster.run("zone", "kill", f"sh/{zone}")
            cluster.run("send", "--from", "alice", "--to", "bob", zone)
            page = json.loads(poll.getresponse().read())
            c.check([one["text"] for one in page.get("messages", [])] == [zone], page)
            cluster.run("zone", "start", f"sh/{zone}")
            cluster.await_whole()


if __name__ == "__main__":
    c.main(alone=(zones, rebuild, commands, addresses, foreign_directories, separate_hosts,
                  long_poll))
