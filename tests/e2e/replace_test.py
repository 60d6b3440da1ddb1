"""A replica's directory is lost while messages flow: --replace gives it a new disk, the keeper restores it from the two
others, and then another replica may go: every message is still there."""

import os

import harness as c


def lose_directory(cluster, replica):
    """The directory first: what is started in its place finds nothing."""
    path = os.path.join(cluster.data, "sh", f"replica-{replica}")
    os.rename(path, path + ".lost")
    cluster.kill("replica", "sh", replica)


def mending(cluster):
    return cluster.json("queue", "status", "--region", "sh")["regions"][0]["mending"] or {}


def main():
    with c.Cluster() as cluster, c.Traffic(cluster, native=["sender0"]) as traffic:
        lose_directory(cluster, 3)
        traffic.flows("on two replicas")
        c.becomes(lambda: [(lack["replica"], lack["up"]) for lack in mending(cluster).get("lacking", [])], [(3, False)],
                  "queue status names the replica that lacks entries")
        cluster.start_daemon("--region", "sh", "--role", "replica", "--replica", 3, "--replace")
        # Its own process, or the supervisor's, which is faster now and then.
        address = cluster.region("sh")["replica"][2]["http"]
        c.wait_for("replica 3 is restored", lambda: cluster.metric(address, "homeport_replica_recovering") == 0, 180)
        traffic.flows("on three replicas")
        traffic.stop()
        c.wait_for("every replica has every entry",
                   lambda: cluster.metric("sh", "homeport_queue_under_replicated_entries") == 0
                   and cluster.metric("sh", "homeport_queue_looks_complete") == 1
                   and mending(cluster) == {"complete": True, "held_nowhere": 0, "lacking": []}, 180)

        lose_directory(cluster, 1)
        cluster.crash("sh")
        traffic.start()


main()
