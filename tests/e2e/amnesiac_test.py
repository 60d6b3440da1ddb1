"""A replica's directory is copied while it is stopped, the replica goes on, and the copy is put back: the region's daemon
finds out before the replica takes part, the replica gives the directory up, and is restored from the two others."""

import os
import shutil

import harness as c


def directory(cluster):
    return os.path.join(cluster.data, "sh", "replica-3")


def while_down(cluster, change):
    """Replica 3 is killed and finds no directory, so it stays down; then `change` of where its directory is now."""
    aside = directory(cluster) + ".aside"
    os.rename(directory(cluster), aside)
    old = cluster.kill("replica", "sh", 3)
    change(aside)
    cluster.restarted("replica", "sh", 3, old)


def third(cluster):
    return next(r for r in cluster.json("queue", "status", "--region", "sh")["regions"][0]["replicas"] if r["replica"] == 3)


def story(cluster):
    replicas = [one["http"] for one in cluster.region("sh")["replica"]]
    backup = os.path.join(cluster.root, "backup")
    with c.Traffic(cluster, native=["sender0"]) as traffic:
        traffic.flows("meanwhile", 10)

        def copy(aside):
            shutil.copytree(aside, backup)
            os.rename(aside, directory(cluster))

        while_down(cluster, copy)
        c.wait_for("replica 3 takes part again", lambda: cluster.fetch(replicas[2], "/readyz")[0] == 200)
        c.check("replica_is_amnesiac" not in cluster.log(), "a restart is no amnesia")
        traffic.flows("meanwhile", 10)
        disk = third(cluster)["disk"]

        def put_back(aside):
            shutil.rmtree(aside)
            os.rename(backup, directory(cluster))

        while_down(cluster, put_back)
        c.wait_for("replica 3 has given the directory up",
                   lambda: os.path.isdir(f"{directory(cluster)}.replaced-{disk}"), 120)
        text = cluster.log()
        c.check(text.count("replica_is_amnesiac") >= 2, "the daemon and the replica say so")
        c.check("replica_gives_up_its_directory" in text, "the daemon says what follows")
        c.wait_for("replica 3 is restored", lambda: cluster.metric(replicas[2], "homeport_replica_recovering") == 0
                   and cluster.fetch(replicas[2], "/readyz")[0] == 200, 180)
        traffic.flows("meanwhile")
        now = third(cluster)
        c.check(now["disk"] != disk and not now["waiting"] and not now["recovering"], f"a full member: {now}")


def alone(cluster):
    """A replica whose region does not run: it waits, or is told that there is none."""
    replicas = [one["http"] for one in cluster.region("sh")["replica"]]
    cluster.down()
    for option, code in ([], 503), (["--alone"], 200):
        with cluster.start_daemon("--region", "sh", "--role", "replica", "--replica", 1, *option):
            c.wait_for(f"with {option} it answers {code}", lambda code=code: cluster.fetch(replicas[0], "/readyz")[0] == code)


def main():
    with c.Cluster("sh") as cluster:
        story(cluster)
        alone(cluster)


main()
