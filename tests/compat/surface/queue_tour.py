"""Runs the commands for a cluster's life cycle, its queue and its coordination store."""

from pathlib import Path

from harness import free_ports, wait_for
from surface.api_client import Stream
from surface.observer import Observer

FAILED = 1


def configure_second_group(observer: Observer) -> None:
    """Appends three replicas to the last region of cluster.toml."""
    ports = iter(free_ports(6))
    with observer.cluster.config_file.open("a") as config:
        for zone in "abc":
            config.write(f'\n[[region.replica]]\nendpoint = "tcp://127.0.0.1:{next(ports)}"\n'
                         f'http = "127.0.0.1:{next(ports)}"\nzone = "{zone}"\ngroup = 2\n')


def tour_rate_limit(observer: Observer) -> None:
    with Stream(observer.cluster.region("sh")["api"], observer.facts["http"]) as stream:
        def is_limited() -> bool:
            stream.send({"id": 1, "hello": {}})
            return "error" in stream.receive("hello")
        wait_for("the gateway limits the connection's rate", is_limited)


def tour_replica_groups(observer: Observer) -> None:
    observer.run("queue group add", "--region", "sh", "--group", 2, "--wait", 60)
    observer.run("queue group drain", "--region", "sh", "--group", 1)
    wait_for("group 1 says why it is not retired", lambda: "why_not_retired" in
             observer.run("queue group list")["regions"][0]["groups"][0])
    observer.await_metric("region", observer.cluster.region("sh")["http"],
                          "homeport_queue_not_drained_entries")


def tour_damaged_replica(observer: Observer) -> None:
    """Needs a stopped cluster, and leaves one replica of it corrupt."""
    replica = Path(observer.cluster.data, "sh", "replica-1")
    segment = min(replica.glob("segment-*"))
    content = segment.read_bytes()
    with segment.open("r+b") as file:
        file.seek(content.index(b"needle"))
        file.write(b"damage")
    observer.run("queue verify", replica, codes=[FAILED])


def tour(observer: Observer) -> None:
    """Makes its own cluster."""
    cluster = observer.cluster
    observer.run("init", "--regions", "sh", "--shards", 1)
    cluster.replace("[coordination]\n", '[coordination]\nfence = "lease"\nlease_seconds = 60\n')
    cluster.set_keys(api_rate=1)
    # Entries stay in the log, uncompressed, until the tour has inspected them.
    cluster.set_keys(flush_seconds=3600, entries="plain")
    configure_second_group(observer)
    observer.run("up", "--detach")
    observer.note_up_file()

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
    observer.run("verify")
    observer.run("queue status")
    observer.run("queue inspect", "sh/0", "--count", 1000)
    observer.run("queue dump", "sh/0")
    observer.run("coordination status")
    observer.run("coordination list")
    observer.await_metric("region", cluster.region("sh")["http"],
                          "homeport_region_lease_left_seconds")
    with cluster.gateway() as gateway:
        observer.await_metric("gateway", gateway.http, "homeport_door_waiting")
    tour_rate_limit(observer)
    tour_replica_groups(observer)
    observer.scrape_all()
    observer.run("down")
    observer.run("queue status", "--timeout", 0.2)
    observer.run("queue verify", Path(cluster.data, "sh", "replica-2"))
    tour_damaged_replica(observer)
