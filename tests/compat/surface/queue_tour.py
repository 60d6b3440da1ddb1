"""Runs the commands for a cluster's life cycle, its queue and its coordination store."""

import json

from harness import free_ports, wait_for
from surface import metrics
from surface.api_client import Stream
from surface.observed_cluster import ObservedCluster

FAILED = 1


def configure_second_group(cluster: ObservedCluster) -> None:
    """Appends three replicas to the last region of cluster.toml."""
    ports = iter(free_ports(6))
    with cluster.config_file.open("a") as config:
        for zone in "abc":
            config.write(f'\n[[region.replica]]\nendpoint = "tcp://127.0.0.1:{next(ports)}"\n'
                         f'http = "127.0.0.1:{next(ports)}"\nzone = "{zone}"\ngroup = 2\n')


def tour_gateway_process(cluster: ObservedCluster) -> None:
    gateway, api, http = (f"127.0.0.1:{port}" for port in free_ports(3))
    with cluster.background("homeportd", "--role", "gateway", "--region", "sh",
                            "--gateway", f"tcp://{gateway}", "--api", api, "--http", http):
        wait_for("the gateway is ready", lambda: metrics.get(http, "/readyz")[0] == 200)
        cluster.await_metric("gateway", http, "homeport_door_waiting")


def tour_rate_limit(cluster: ObservedCluster) -> None:
    with Stream(cluster.region("sh")["api"], cluster.facts["http"]) as stream:
        def is_limited() -> bool:
            stream.send({"id": 1, "hello": {}})
            return "error" in stream.receive("hello")
        wait_for("the gateway limits the connection's rate", is_limited)


def tour_replica_groups(cluster: ObservedCluster) -> None:
    cluster.observe("queue group add", "--region", "sh", "--group", 2, "--wait", 60)
    cluster.observe("queue group drain", "--region", "sh", "--group", 1)
    wait_for("group 1 says why it is not retired", lambda: "why_not_retired" in
             cluster.observe("queue group list")["regions"][0]["groups"][0])
    cluster.await_metric("region", cluster.region("sh")["http"],
                         "homeport_queue_not_drained_entries")


def tour_damaged_replica(cluster: ObservedCluster) -> None:
    """Needs a stopped cluster, and leaves one replica of it corrupt."""
    replica = cluster.data / "sh" / "replica-1"
    segment = min(replica.glob("segment-*"))
    content = segment.read_bytes()
    with segment.open("r+b") as file:
        file.seek(content.index(b"needle"))
        file.write(b"damage")
    cluster.observe("queue verify", replica, codes=[FAILED])


def tour(cluster: ObservedCluster) -> None:
    """Makes its own cluster."""
    cluster.observe("init", "--regions", "sh", "--shards", 1)
    cluster.set_keys("coordination", fence="lease", lease_seconds=60)
    cluster.set_keys(api_rate=1)
    # Entries stay in the log, uncompressed, until the tour has inspected them.
    cluster.set_keys(flush_seconds=3600)
    text = cluster.config_file.read_text()
    cluster.config_file.write_text(text.replace('entries = "zstd"', 'entries = "plain"'))
    configure_second_group(cluster)
    cluster.observe("up", "--detach")
    cluster.note("up.json", json.loads((cluster.data / "up.json").read_text()))

    for user in ("alice", "bob"):
        cluster.run("user", "create", user, "--home", "sh")
    cluster.run("group", "create", "team", "--home", "sh", "--owner", "alice")
    cluster.run("group", "join", "team", "--user", "bob")
    cluster.run("send", "--from", "alice", "--to", "bob", "needle")
    cluster.run("send", "--from", "alice", "--group", "team", "to all")
    cluster.run("contact", "ask", "alice", "bob")
    cluster.run("name", "claim", "alicia", "--user", "alice")
    cluster.run("record", "put", "alice", "notes", "one", "text")
    cluster.run("record", "delete", "alice", "notes", "one")
    cluster.observe("verify")
    cluster.observe("queue status")
    cluster.observe("queue inspect", "sh/0", "--count", 1000)
    cluster.observe("queue dump", "sh/0")
    cluster.observe("coordination status")
    cluster.observe("coordination list")
    cluster.await_metric("region", cluster.region("sh")["http"],
                         "homeport_region_lease_left_seconds")
    tour_gateway_process(cluster)
    tour_rate_limit(cluster)
    tour_replica_groups(cluster)
    cluster.observe_metrics()
    cluster.observe("down")
    cluster.observe("queue status", "--timeout", 0.2)
    cluster.observe("queue verify", cluster.data / "sh" / "replica-2")
    tour_damaged_replica(cluster)
