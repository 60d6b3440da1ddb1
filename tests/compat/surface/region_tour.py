"""Runs the commands that move users, and that fail over, rejoin and add regions."""

from harness import check, free_ports, wait_for
from releases import SECOND, Release
from surface.api_client import HttpClient
from surface.observer import Observer


def await_ready(observer: Observer, *regions: str) -> None:
    wait_for(f"{regions} are ready", lambda: set(regions) <= {
        one["region"] for one in observer.cluster.json("status")["regions"] if one["ready"]})


def tour_maintenance(observer: Observer) -> None:
    observer.run("user migrate", "carol", "--to", "hk")
    observer.run("region drain", "hk", "--to", "sh", "--rate", 0)
    observer.run("status")
    observer.run("region undrain", "hk")
    observer.run("region refill", "hk", "--rate", 0)
    observer.run("region block", "hk")
    observer.run("region unblock", "hk")
    for record in observer.run("history")["history"]:
        observer.run("history show", record["number"])


def write_in(observer: Observer, region: str, claimant: str) -> None:
    """Makes the writes that conflict if they are made on both sides of a failover."""
    cluster = observer.cluster
    cluster.run("record", "put", "alice", "notes", "one", region, "--via", region)
    cluster.run("name", "claim", "contested", "--user", claimant, "--via", region)


def tour_failover(observer: Observer) -> None:
    observer.run("region kill", "hk")
    write_in(observer, "sh", "alice")
    observer.cluster.run("send", "--from", "alice", "--to", "bob", "only sh has this")
    observer.run("region kill", "sh")
    observer.run("region start", "hk")
    await_ready(observer, "hk")
    observer.run("region failover plan", "sh", "--to", "hk", "--via", "hk")
    observer.run("region failover apply", "sh", "--to", "hk", "--confirm=sh", "--via", "hk")
    observer.run("region failover verify", "sh", "--via", "hk")
    observer.run("region failover status")
    observer.run("status", "--timeout", 1)
    observer.scrape_all()
    write_in(observer, "hk", "bob")


def tour_rejoin(observer: Observer) -> None:
    observer.run("region rejoin", "sh")
    wait_for("alice has lost her handle", lambda: observer.run("name lost")["lost"])
    observer.run("name list", "--user", "alice")
    alice = observer.run("sync", "alice")["account"]["uin"]
    client = HttpClient(observer.cluster.region("hk")["api"], observer.facts["http"])
    client.call("sync", "POST /v1/sync", {"user": alice})
    client.call("handles", "GET /v1/accounts/{owner}/handles", {"owner": alice})
    conflicts = observer.run("conflict list")["conflicts"]
    check(conflicts, "both sides of the failover changed a record")
    observer.run("conflict show", conflicts[0]["id"])
    observer.run("conflict resolve", conflicts[0]["id"], "--keep", "old")
    observer.run("region failback", "sh")


def tour_growth(observer: Observer) -> None:
    cluster = observer.cluster
    observer.run("region add", "ca")
    observer.run("history")
    observer.scrape_all()
    cluster.run("down")

    ports = iter(free_ports(8))
    with cluster.config_file.open("a") as config:
        config.write(f'\n[[region]]\nname = "eu"\nincarnation = 9\n'
                     f'gateway = "tcp://127.0.0.1:{next(ports)}"\n'
                     f'http = "127.0.0.1:{next(ports)}"\n')
        for zone in "abc":
            config.write(f'\n[[region.replica]]\nendpoint = "tcp://127.0.0.1:{next(ports)}"\n'
                         f'http = "127.0.0.1:{next(ports)}"\nzone = "{zone}"\n')
    observer.run("region make", "eu", "--from", "hk")


def tour(observer: Observer, release: Release) -> None:
    """Makes its own cluster."""
    cluster = observer.cluster
    cluster.run("init", "--regions", "sh,hk", "--shards", 1)
    # The only handle partition lives in sh, so sh can grant a handle while it is alone.
    cluster.replace("[names]\n", "[names]\npartitions = 1\n")
    cluster.up()
    for user, home in (("alice", "sh"), ("bob", "hk"), ("carol", "sh")):
        cluster.run("user", "create", user, "--home", home)
    tour_maintenance(observer)
    cluster.settle()
    tour_failover(observer)
    tour_rejoin(observer)
    if release >= SECOND:
        observer.run("region remove", "sh-1", "--confirm=sh-1")
    tour_growth(observer)
