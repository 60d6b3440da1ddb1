"""Runs the commands that move users, and that fail over, rejoin and add regions."""

from harness import check, free_ports, wait_for
from surface.api_client import HttpClient
from surface.observed_cluster import ObservedCluster


def await_ready(cluster: ObservedCluster, *regions: str) -> None:
    wait_for(f"{regions} are ready", lambda: set(regions) <= {
        region["region"] for region in cluster.json("status")["regions"] if region["ready"]})


def tour_maintenance(cluster: ObservedCluster) -> None:
    cluster.observe("user migrate", "carol", "--to", "hk")
    cluster.observe("region drain", "hk", "--to", "sh", "--rate", 0)
    cluster.observe("status")
    cluster.observe("region undrain", "hk")
    cluster.observe("region refill", "hk", "--rate", 0)
    cluster.observe("region block", "hk")
    cluster.observe("region unblock", "hk")
    for record in cluster.observe("history")["history"]:
        cluster.observe("history show", record["number"])


def write_in(cluster: ObservedCluster, region: str, claimant: str) -> None:
    """Makes the writes that conflict if they are made on both sides of a failover."""
    cluster.run("record", "put", "alice", "notes", "one", region, "--via", region)
    cluster.run("name", "claim", "contested", "--user", claimant, "--via", region)


def tour_failover(cluster: ObservedCluster) -> None:
    cluster.observe("region kill", "hk")
    write_in(cluster, "sh", "alice")
    cluster.run("send", "--from", "alice", "--to", "bob", "only sh has this")
    cluster.observe("region kill", "sh")
    cluster.observe("region start", "hk")
    await_ready(cluster, "hk")
    cluster.observe("region failover plan", "sh", "--to", "hk", "--via", "hk")
    cluster.observe("region failover apply", "sh", "--to", "hk", "--confirm=sh", "--via", "hk")
    cluster.observe("region failover verify", "sh", "--via", "hk")
    cluster.observe("region failover status")
    cluster.observe("status", "--timeout", 1)
    cluster.observe_metrics()
    write_in(cluster, "hk", "bob")


def tour_rejoin(cluster: ObservedCluster) -> None:
    cluster.observe("region rejoin", "sh")
    wait_for("alice has lost her handle", lambda: cluster.observe("name lost")["lost"])
    cluster.observe("name list", "--user", "alice")
    alice = cluster.observe("sync", "alice")["account"]["uin"]
    client = HttpClient(cluster.region("hk")["api"], cluster.facts["http"])
    client.call("sync", "POST /v1/sync", {"user": alice})
    client.call("handles", "GET /v1/accounts/{owner}/handles", {"owner": alice})
    conflicts = cluster.observe("conflict list")["conflicts"]
    check(conflicts, "both sides of the failover changed a record")
    cluster.observe("conflict show", conflicts[0]["id"])
    cluster.observe("conflict resolve", conflicts[0]["id"], "--keep", "old")
    cluster.observe("region failback", "sh")


def tour_growth(cluster: ObservedCluster) -> None:
    cluster.observe("region add", "ca")
    cluster.observe("history")
    cluster.observe_metrics()
    cluster.run("down")

    ports = iter(free_ports(8))
    with cluster.config_file.open("a") as config:
        config.write(f'\n[[region]]\nname = "eu"\nincarnation = 9\n'
                     f'gateway = "tcp://127.0.0.1:{next(ports)}"\n'
                     f'http = "127.0.0.1:{next(ports)}"\n')
        for zone in "abc":
            config.write(f'\n[[region.replica]]\nendpoint = "tcp://127.0.0.1:{next(ports)}"\n'
                         f'http = "127.0.0.1:{next(ports)}"\nzone = "{zone}"\n')
    cluster.observe("region make", "eu", "--from", "hk")


def tour(cluster: ObservedCluster) -> None:
    """Makes its own cluster."""
    cluster.run("init", "--regions", "sh,hk", "--shards", 1)
    # The only handle partition lives in sh, so sh can grant a handle while it is alone.
    cluster.set_keys("names", partitions=1)
    cluster.up()
    for user, home in (("alice", "sh"), ("bob", "hk"), ("carol", "sh")):
        cluster.run("user", "create", user, "--home", home)
    tour_maintenance(cluster)
    cluster.settle()
    tour_failover(cluster)
    tour_rejoin(cluster)
    tour_growth(cluster)
