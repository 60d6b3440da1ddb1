"""A region was away for longer than the others keep entries for it: it needs a bootstrap. It is taken over and comes
back, as docs/operate/operations.md says; what it had acknowledged itself is not lost."""

import os

import harness as c

TEXT_BYTES = 40_000
RETENTION_BYTES = 1 << 20


def status_says(cluster, words):
    return words in cluster.run("status").decode()


def left_behind(cluster):
    """It is away while more is written than is kept for it."""
    cluster.run("region", "kill", "ca")
    for _ in range(2 * RETENTION_BYTES // TEXT_BYTES):
        cluster.run("send", "--from", "alice", "--to", "alice", os.urandom(TEXT_BYTES // 2).hex(), "--via", "sh")
    c.wait_for("it is given up", lambda: status_says(cluster, "NEEDS BOOTSTRAP"))
    cluster.run("region", "start", "ca")
    c.wait_for("it says so itself", lambda: status_says(cluster, "ca NEEDS BOOTSTRAP: it has sh shard"))


def main():
    with c.Cluster("sh,hk,ca", shards=1, retention_bytes=RETENTION_BYTES, flush_seconds=1) as cluster:
        for user, region in (("alice", "sh"), ("bob", "hk"), ("carol", "ca")):
            cluster.run("user", "create", user, "--home", region)
        c.wait_for("all is replicated", cluster.equal)
        left_behind(cluster)
        cluster.run("send", "--from", "carol", "--to", "bob", "it serves its own users", "--via", "ca")

        plan = cluster.json("region", "failover", "plan", "ca", "--to", "hk")
        c.check(any("region rejoin ca" in r for r in plan["remarks"]) and
                not any("region drain" in r for r in plan["remarks"]), plan)
        done = cluster.json("region", "failover", "apply", "ca", "--to", "hk", "--confirm=ca")
        c.check(done["missing"] == 0, done)
        done = cluster.json("region", "rejoin", "ca", timeout=240)
        c.check(done["left"] == 0 and done["conflicts"] == 0, done)
        c.wait_for("status says that all is read",
                   lambda: status_says(cluster, "all entries that only ca-3 had are reconciled"))
        cluster.run("region", "failback", "ca")
        c.wait_for("she is at home again", lambda: cluster.json("user", "show", "carol", "--via", "ca")["home"] == "ca")
        c.wait_for("bob has it", lambda: cluster.texts("bob"))
        c.check(cluster.texts("bob") == ["it serves its own users"], "once")
        c.wait_for("all regions are equal", cluster.equal, 120)
        print("ok", flush=True)


main()
