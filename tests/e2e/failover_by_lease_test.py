"""A region dies, and nobody is there: the others go on for it once its lease has been over for some time."""

import harness as c


def failover_with(cluster, count):
    """The record of the failover, once it has this count."""
    (record,) = [r for r in cluster.json("history", "--via", "ca")["history"] if r["kind"] == "failover"]
    return record if count in record["counts"] else None


def main():
    with c.Cluster("sh,hk,ca", shards=4, restart=False, up=False) as cluster:
        cluster.replace("[coordination]\n", '[coordination]\nfence = "lease"\nlease_seconds = 3\nfailover_seconds = 5\n')
        cluster.up()
        cluster.run("user", "create", "alice", "--home", "sh")
        cluster.run("user", "create", "anna", "--home", "sh")
        cluster.run("user", "create", "bob", "--home", "ca")
        c.wait_for("all is replicated", cluster.equal)
        cluster.kill_region("sh")
        cluster.run("send", "--from", "alice", "--to", "bob", "nobody was asked", "--via", "ca", "--timeout", "60")
        c.check(cluster.json("user", "show", "alice", "--via", "ca")["home"] == "hk", "hk has the lowest number left")
        (record,) = c.wait_for("the journal has it", lambda: [
            r for r in cluster.json("history", "--via", "ca")["history"] if r["kind"] == "failover"])
        c.check(record["by"].startswith("no operator") and record["what"] == "sh --to hk", record)
        account = c.wait_for("its users are counted", lambda: failover_with(cluster, "users"))
        c.check(account["counts"] == {"missing": 0, "users": 2} and account["state"] == "done", account)
        c.check([line.split(" counts")[0] for line in account["lines"]] ==
                ["takeover 1", "sh/0", "sh/1", "sh/2", "sh/3"], account)
        done = cluster.json("region", "rejoin", "sh", timeout=240)
        c.check(done["left"] == 0 and done["conflicts"] == 0, done)
        c.wait_for("bob has it", lambda: cluster.inbox("bob")[0])
        c.check([b.decode() for _, b in cluster.inbox("bob")[0]] == ["nobody was asked"], "once")
        print("ok", flush=True)


main()
