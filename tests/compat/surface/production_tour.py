"""Runs the commands for nodes, zones, security, backups, upgrades and plans."""

import json
from pathlib import Path

from harness import free_ports, wait_for
from programs import program, run
from releases import SECOND
from surface.api_client import HttpClient, Stream
from surface.observer import Observer

FAILED = 1


def tour_plan(observer: Observer) -> None:
    """Makes its own plan, and starts no process."""
    cluster = observer.cluster
    host = observer.run("cluster plan", SECOND.directory / "topology.toml")["hosts"][0]
    observer.run("config check", "--offline")
    observer.run("cluster apply", "--timeout", 0.2, "--wait", 0)
    observer.run("host setup", host["bundle"], "--dir", Path(cluster.root, "host"),
                 "--no-start")
    observer.run("host format", "--host", host["host"])
    (cluster.certs / "sh-node-1.crt").unlink()
    observer.run("cert create")
    observer.run("cert issue", "ann", "--role", "viewer")
    for verb in ("add-ca", "renew", "retire-ca", "list"):
        observer.run(f"cert {verb}")
    observer.run("cert deny", cluster.certs / "ann.crt")


def tour_tokens(observer: Observer) -> None:
    cluster = observer.cluster
    ann, ben = (cluster.json("user", "create", name, "--home", "sh")["uin"]
                for name in ("ann", "ben"))
    cluster.run("send", "--from", "ann", "--to", "ben", "hello")
    token = observer.run("token", "--user", "ann")["token"]
    address, facts = cluster.region("sh")["api"], observer.facts["http"]
    with Stream(address, facts, cluster.tls()) as stream:
        stream.send({"auth": token})
        stream.receive("auth")
    client = HttpClient(address, facts, cluster.tls())
    client.call("sync", "POST /v1/sync", {"user": ann}, 401)
    client.token = token
    client.call("sync", "POST /v1/sync", {"user": ben}, 403)
    device = cluster.json("device", "register", "ann", "--install", 1)["device"]
    client.call("revoke", "POST /v1/users/{user}/revoke", {"user": ann, "device": device})
    observer.run("user revoke", "ben")
    wait_for("a refusal is audited", lambda: observer.run("audit", "--refused")["records"])


def tour_services(observer: Observer) -> None:
    cluster = observer.cluster
    api, http, console = (f"127.0.0.1:{port}" for port in free_ports(3))
    with cluster.start_daemon("--role", "edge", "--region", "sh", "--api", api, "--http", http):
        wait_for("the edge is ready", lambda: cluster.fetch(http, "/readyz")[0] == 200)
        observer.scrape("edge", http)
    observer.run_first_line("console", "--listen", console)


def tour_backups(observer: Observer) -> None:
    cluster = observer.cluster
    backups = Path(cluster.root, "backups")
    for _ in range(2):
        observer.run("backup create", "--to", backups)
    observer.run("backup list", "--from", backups)
    observer.run("backup verify", "--from", backups)
    observer.run("backup prune", "--from", backups, "--keep", 1)
    observer.note("backup restore", json.loads(run([
        program("homeport"), "backup", "restore", "--from", backups, "--output", "json",
        "--data", Path(cluster.root, "restored")])))


def tour_nodes(observer: Observer) -> None:
    observer.run("node list")
    observer.run("zone check", "sh/a", codes=[0, FAILED])
    for command in ("node drain", "node undrain", "zone block", "zone unblock"):
        observer.run(command, "sh/a")
        observer.run("status")
    observer.run("node rebalance", "sh")
    observer.scrape_all()
    observer.run("node add", "sh/d")
    observer.run("node remove", "sh/d")
    observer.run("zone kill", "sh/c")
    observer.run("zone start", "sh/c")


def tour(observer: Observer) -> None:
    """Makes its own cluster, with TLS and tokens, and converts it to three nodes."""
    cluster = observer.cluster
    cluster.run("init", "--regions", "sh", "--shards", 2, "--secure")
    cluster.secure = True
    cluster.up()
    observer.scrape_all()
    observer.run("node convert", "sh")
    observer.note_up_file()
    tour_tokens(observer)
    tour_services(observer)
    tour_backups(observer)
    observer.run("config check", codes=[0, FAILED])
    observer.run("config pull")
    observer.run("upgrade plan", "--all")
    observer.run("upgrade apply", "--hook", "false")  # No process needs a restart.
    observer.run("upgrade finalize")
    tour_nodes(observer)
