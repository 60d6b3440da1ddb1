"""A region claims a name while it is cut off, and dies; its heir gives the same name to somebody else. When the region is
back both are named, and whoever lost the name is told to choose. The names' partitions come home with it, also those
in which nobody has claimed one."""

import harness as c

TAKEN = 16


def partitions_of(cluster, region):
    listed = cluster.json("name", "partition", "list", "--via", "hk")["partitions"]
    c.check(len(listed) == 64, listed)
    return {p["partition"] for p in listed if p["home"] == region}


def bind_name(cluster, name):
    """The first two steps of an account in sh. Answers what takes the third."""
    sh = cluster.api("sh")
    account = {"kind": "user", "name": name, "uin": sh.must("POST", "/v1/uins")["uin"]}
    sh.must("POST", "/v1/names", account)
    return lambda: cluster.api("sh").must("POST", "/v1/accounts", account)


def claim_while_cut_off(cluster, box):
    """A name that is kept in sh itself, and of which nobody else hears."""
    for other in ("hk", "ca"):
        box(f"cut sh<>{other}")
    for n in range(100):
        name = f"harbour-{n}"
        try:
            cluster.run("name", "claim", name, "--user", "alice", "--via", "sh", "--timeout", "2")
            return name
        except c.CommandFailed as failed:
            c.check("NO_QUORUM" in failed.stderr or "UNAVAILABLE" in failed.stderr, failed)
    raise AssertionError("no name is kept in sh")


def dies(cluster, box):
    cluster.kill_region("sh")
    for other in ("hk", "ca"):
        box(f"reset sh<>{other}")  # with what it had sent and nobody has got
        box(f"heal sh<>{other}")
    cluster.run("region", "failover", "apply", "sh", "--to", "hk", "--confirm=sh")


def lost(cluster):
    return cluster.json("name", "lost", "--via", "hk")["lost"]


def main():
    with c.Cluster("sh,hk,ca", shards=4, restart=False, wan=True) as cluster:
        box = cluster.wan
        cluster.run("user", "create", "alice", "--home", "sh")
        cluster.run("user", "create", "bob", "--home", "hk")
        create_anna = bind_name(cluster, "anna")
        c.wait_for("all is replicated", cluster.equal)
        at_home = partitions_of(cluster, "sh")
        c.check(len(at_home) > 20, at_home)

        name = claim_while_cut_off(cluster, box)
        create_anna()
        dies(cluster, box)
        # Her account is only on the disks of sh: no stranger may finish it as his own.
        cluster.refused(TAKEN, "", "user", "create", "anna", "--home", "hk", "--via", "hk")
        c.check(at_home <= partitions_of(cluster, "hk"), "its heir has them")
        cluster.run("name", "claim", name, "--user", "bob", "--via", "hk")
        c.check(lost(cluster) == [], "nobody knows of alice's")

        cluster.json("region", "rejoin", "sh", timeout=300)
        c.wait_for("both are named", lambda: lost(cluster) == [{"name": name, "wanted_by": "alice", "owner": "bob"}])
        shown = cluster.json("name", "show", name, "--latest")
        c.check(shown["state"] == "owned" and shown["owner_name"] == "bob", shown)
        told = c.wait_for("alice is told", lambda: cluster.json("sync", "alice").get("lost_names"))
        c.check([one["name"] for one in told] == [name], told)
        cluster.refused(TAKEN, "", "name", "claim", name, "--user", "alice")
        cluster.run("name", "release", name, "--user", "alice")
        cluster.run("name", "claim", f"{name}-alice", "--user", "alice")
        c.wait_for("she has chosen", lambda: lost(cluster) == [])

        cluster.json("region", "failback", "sh", timeout=300)
        c.wait_for("its partitions are at home", lambda: partitions_of(cluster, "sh") == at_home)
        c.wait_for("all regions are equal", cluster.equal, 120)


main()
