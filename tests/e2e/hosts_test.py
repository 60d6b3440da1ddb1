"""Clusters on separate hosts: planning, setting up, and changing the regions while they serve."""

import http.server
import json
import os
import pathlib
import signal
import socket
import subprocess
import sys
import threading

import harness as c
from harness import Traffic, run_stories
from harness.hosts import planned

BAD_REQUEST, REFUSED = 18, 23
LIGHT = 'store = "embedded"'


def deliver(cluster, sender, receiver, text):
    cluster.run("send", "--from", sender, "--to", receiver, text)
    c.wait_for(f"{receiver} has {text}", lambda: text in cluster.texts(receiver))


def starts_on(hosts, region):
    return [hosts.log(host).count(" has started as pid") for host in hosts.of(region)]


def planning():
    with planned("sh,hk,ca", up=False) as (cluster, hosts):
        good = hosts.topology.read_text()
        for bad, words in ((good.replace("zones", "zone"), "zones"),
                           (good.replace(".1.3", ".1.3:7100"), "without a port"),
                           (good.replace(hosts.host("sh", "a"), "-oProxyCommand=x"), "zones.a"),
                           (good.replace('"hk"', '"sh"'), "twice"),
                           (good.replace("segment_bytes", "segment_byte"), "segment_byte"),
                           (good + "\n[auth]\nissuer = 'i'\naudience = 'a'\nsubject = 'name'\n"
                            "keys = 'missing.pem'\n", "missing.pem")):
            hosts.topology.write_text(bad)
            done = subprocess.run(cluster.command(("cluster", "plan", hosts.topology)),
                                  capture_output=True, text=True)
            c.check(done.returncode > 2 and words in done.stderr, done)
            c.check(not os.path.exists(cluster.data), "nothing was written")
        hosts.topology.write_text(good, encoding="utf-16", newline="\r\n")
        plan = cluster.json("cluster", "plan", hosts.topology)
        c.check(len(plan["hosts"]) == 9 and not plan["warnings"], plan)
        c.check(cluster.json("cluster", "plan", hosts.topology) == plan, "planning is idempotent")
        for host in plan["hosts"]:
            files = json.loads(pathlib.Path(host["bundle"]).read_text())["files"]
            keys = {pathlib.Path(name).stem for name in files if name.endswith(".key")}
            own = {name for name in host["processes"] if "etcd" not in name}
            c.check(keys == own | {"client"}, f"{host} has the keys {keys}")
        checked = cluster.json("config", "check", "--offline", "--strict")
        c.check(checked["valid"] and not checked["compared"], checked)

        hosts.is_over.set()
        hosts.starter.join()
        first, second = hosts.of("sh")[:2]
        c.check(hosts.set_up(first).returncode == 0, "the host is set up")
        c.check(hosts.set_up(first).returncode == 0, "and once more")
        bundle = pathlib.Path(cluster.data, "hosts", f"{first}.bundle")
        text = bundle.read_text()
        for bad, words in ((text[:500], "cut off"),
                           (text.replace("certs/ca.crt", "../ca.crt"), "is invalid"),
                           (text.replace(first, second), "was set up as")):
            bundle.write_text(bad)
            done = hosts.set_up(first)
            c.check(done.returncode in (BAD_REQUEST, REFUSED) and words in done.stderr, done)

        config = pathlib.Path(cluster.data, "cluster.toml")
        config.write_text(config.read_text().replace(f"{second}:7110", f"{first}:7120"))
        warnings = cluster.json("config", "check", "--offline")["warnings"]
        c.check([one["check"] for one in warnings] == ["replicas"], warnings)


def port_of_former_incarnation():
    """A former incarnation may still report ready at a node's address while a host is set up."""
    class Ready(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            self.send_response(200)
            self.send_header("Content-Length", "0")
            self.end_headers()

    # The stand-in for the former incarnation has no certificate.
    with planned("sh", LIGHT, secure=False, up=False) as (cluster, hosts):
        hosts.is_over.set()
        hosts.starter.join()
        cluster.run("cluster", "plan", hosts.topology)
        host, port = cluster.region("sh")["node"][1]["http"].split(":")
        with http.server.HTTPServer((host, int(port)), Ready) as former:
            threading.Thread(target=former.serve_forever, daemon=True).start()
            done = hosts.set_up(hosts.host("sh", "a"))
            former.shutdown()
        c.check(done.returncode == 0, done)


def readiness():
    """homeportd tells systemd when it serves, and `config check` sees an edited file."""
    with c.Cluster(regions="sh", up=False) as cluster, \
            socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as systemd:
        config = pathlib.Path(cluster.data, "cluster.toml")
        systemd.bind(f"{cluster.root}/notify")
        systemd.settimeout(60)

        def start(name, **env):
            return cluster.spawn([cluster.bin, "host", "run", name, "--config", config], env)
        c.check(start("sh-node-7").wait() == 78, "an unknown process must not be restarted")
        for name in ("coordinator", "sh-coordinator", "sh-node-2", "sh-node-3"):
            start(name)
        start("sh-node-1", NOTIFY_SOCKET=systemd.getsockname())
        c.check(b"READY" not in systemd.recv(4096), "it is not ready without its replicas")
        for number in (1, 2, 3):
            start(f"sh-replica-{number}")
        c.wait_for("READY=1", lambda: b"READY=1" in systemd.recv(4096))
        cluster.run("user", "create", "alice", "--home", "sh")
        c.check(cluster.json("config", "check")["compared"], "the cluster was asked")
        config.write_text("linger_ms = 7\n" + config.read_text())
        cluster.refused(1, "", "config", "check")
        status = cluster.json("status")
        c.check(not status["configs_agree"]
                and all(one["config_differs"] == ["settings"] for one in status["versions"]),
                status["versions"])


def add_and_remove():
    with planned("sh,hk", LIGHT) as (cluster, hosts):
        with Traffic(cluster, ordered=False) as traffic:
            starts = starts_on(hosts, "sh")
            stale = pathlib.Path(cluster.data, "stale.toml")
            stale.write_text(pathlib.Path(cluster.data, "cluster.toml").read_text())
            hosts.describe("eu")
            cluster.refused(REFUSED, "region add eu", "cluster", "plan", hosts.topology)
            cluster.run("region", "add", "eu", "--topology", hosts.topology,
                        "--hook", hosts.hook, timeout=300)
            traffic.flows("after the addition")
            cluster.create("eve", "eu")
            cluster.run("user", "migrate", "sender0", "--to", "eu")
            deliver(cluster, "eve", "sender1", "from eu")
            c.check(starts_on(hosts, "sh") == starts, "no process of sh was restarted")
            subprocess.run([cluster.bin, "config", "pull", "--config", stale], check=True)
            c.check('name = "eu"' in stale.read_text(), "another operator gets the region")

            # A host that has not been given the new file still knows the region after a restart.
            hosts.power_off(hosts.host("sh", "c"))
            hosts.power_on(hosts.host("sh", "c"))
            cluster.await_healthy()
            c.check(cluster.json("status")["configs_agree"], "the configurations agree")

            # hk was one of the first regions, so account names are bound there.
            cluster.refused(BAD_REQUEST, "--confirm=hk", "region", "remove", "hk")
            cluster.run("region", "remove", "hk", "--confirm=hk", "--hook", hosts.hook,
                        timeout=300)
            hosts.power_off(*hosts.of("hk")[::2])
            cluster.await_healthy()
            traffic.flows("after the removal")
            c.wait_for("every node has adopted it", lambda: cluster.json("status")["configs_agree"])
        for name in (*traffic.names, "receiver", "eve"):
            cluster.refused(16, "TAKEN", "user", "create", name, "--home", "sh")
        for number in range(8):
            cluster.create(f"newcomer{number}", "eu")
        c.check([one["region"] for one in cluster.json("status")["regions"]] == ["sh", "eu"],
                "hk is gone")


def abandoned_addition():
    """A region whose hosts never start is removed, and its name can be used again."""
    with planned("sh", LIGHT) as (cluster, hosts):
        cluster.create("alice", "sh")
        hosts.describe("eu")
        add = ("region", "add", "eu", "--topology", hosts.topology)
        cluster.refused(19, "again to continue", *add, "--hook", "false")
        cluster.run("region", "remove", "eu", "--confirm=eu", "--hook", "true")
        c.check(len(list(pathlib.Path(cluster.data, "hosts").iterdir())) == 3, "3 bundles stay")
        cluster.await_healthy()
        cluster.run(*add, "--hook", hosts.hook, timeout=300)
        cluster.create("eve", "eu")
        deliver(cluster, "eve", "alice", "hello")
        c.check(cluster.json("verify")["equal"], "all copies are equal")


def started_before_setup():
    """A new region begins even if its first node is started before its host has been set up."""
    # With TLS, the node could not start at all before its host has a certificate.
    with planned("sh", LIGHT, secure=False) as (cluster, hosts):
        hosts.describe("eu")
        add = ("region", "add", "eu", "--topology", hosts.topology)
        cluster.refused(19, "again to continue", *add, "--hook", "false")
        early = hosts.folder / hosts.host("eu", "a") / "early.toml"
        early.parent.mkdir()
        early.write_text(pathlib.Path(cluster.data, "cluster.toml").read_text())
        log = pathlib.Path(cluster.root, "early.log")
        with subprocess.Popen([cluster.bin + "d", "--config", early, "--process", "eu-node-1",
                               "--log-file", log]) as node:
            try:
                c.wait_for("the node waits", lambda: log.exists() and "waits" in log.read_text())
            finally:
                node.terminate()
        cluster.run(*add, "--hook", hosts.hook, "--wait", 60, timeout=300)
        cluster.create("eve", "eu")


def slow_store():
    """A command outlasts a pause of the coordination store that is longer than one timeout."""
    with c.Cluster(regions="sh") as cluster:
        pid = next(one["pid"] for one in cluster.processes() if one["role"] == "coordinator")
        os.kill(pid, signal.SIGSTOP)
        resume = threading.Timer(4, os.kill, (pid, signal.SIGCONT))
        resume.start()
        try:
            cluster.run("config", "pull")
        finally:
            resume.join()


def rejoin():
    """With etcd and TLS, a host and then a whole region are lost and come back."""
    with planned("sh,hk,ca") as (cluster, hosts):
        cluster.await_healthy()
        cluster.create("alice", "sh")
        cluster.create("bob", "hk")
        deliver(cluster, "alice", "bob", "first")

        lost = hosts.host("sh", "a")
        hosts.wipe(lost)
        deliver(cluster, "alice", "bob", "without a")
        refused = hosts.set_up(lost)
        c.check(refused.returncode == REFUSED and "--replace" in refused.stderr, refused)
        replaced = hosts.set_up(lost, "--replace")
        c.check(replaced.returncode == 0, replaced)
        cluster.await_healthy()

        address = cluster.region("sh")["api"]
        starts = starts_on(hosts, "hk")
        hosts.power_off(*hosts.of("sh"))
        cluster.run("region", "failover", "apply", "sh", "--to", "hk", "--confirm=sh")
        deliver(cluster, "alice", "bob", "at hk")
        hosts.power_on(*hosts.of("sh"))
        back = cluster.json("region", "rejoin", "sh", "--hook", hosts.hook, "--wait", 120,
                            timeout=400)
        c.check(back["left"] == 0 and not back["waits_for"], back)
        cluster.run("region", "failback", "sh")
        cluster.run("region", "remove", back["former"], f"--confirm={back['former']}",
                    "--hook", hosts.hook)
        c.check(cluster.region("sh")["api"] == address, "clients keep their address")
        c.check(cluster.json("user", "show", "alice")["home"] == "sh", "alice is home")
        cluster.await_healthy()
        deliver(cluster, "alice", "bob", "home again")
        c.check(cluster.texts("bob") == ["first", "without a", "at hk", "home again"], "once each")
        c.check(starts_on(hosts, "hk") == starts, "no process of hk was restarted")
        c.check(cluster.json("verify")["equal"], "all copies are equal")


def restore_to_hosts():
    with c.Cluster() as original, \
            planned("sh", LIGHT, up=False) as (cluster, hosts):
        original.run("user", "create", "alice", "--home", "sh")
        original.run("user", "create", "bob", "--home", "hk")
        deliver(original, "alice", "bob", "kept")
        original.run("backup", "create", "--to", f"{original.root}/backups")
        cluster.run("backup", "restore", "--from", f"{original.root}/backups",
                    "--topology", hosts.topology)
        refused = hosts.set_up(hosts.host("sh", "a"))
        c.check(refused.returncode == BAD_REQUEST and "--seed" in refused.stderr, refused)
        cluster.run("cluster", "apply", "--hook", f'{hosts.hook} --seed "{cluster.data}/seed"')
        deliver(cluster, "alice", "bob", "new")
        c.check(cluster.texts("bob") == ["kept", "new"], cluster.texts("bob"))


if __name__ == "__main__":
    run_stories(sys.argv[1:], (planning, port_of_former_incarnation, readiness, add_and_remove,
                               abandoned_addition, started_before_setup, slow_store, rejoin,
                               restore_to_hosts))
