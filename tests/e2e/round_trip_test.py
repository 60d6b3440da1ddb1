"""A region in the production shape fails under traffic, is failed over, and returns."""

import harness as c

SENDERS = {"ann": "sh", "ben": "sh", "cat": "sh", "dan": "sh", "eve": "hk"}
RECEIVERS = {"near": "sh", "far": "hk"}


def homes(cluster):
    users = cluster.json("user", "list", "--via", "hk")["users"]
    return {user["name"]: user["home"] for user in users}


def main():
    with (c.Cluster(wan=True) as cluster,
          c.Traffic(cluster, SENDERS, RECEIVERS, ordered=False, native=["dan"]) as traffic):
        cluster.cut()
        traffic.flows("while sh is cut off")
        cluster.fail_over("--max-missing", 1_000_000)
        traffic.flows("after the failover")
        c.same(set(homes(cluster).values()), {"hk"})
        cluster.run("region", "failover", "verify", "sh")

        back = cluster.json("region", "rejoin", "sh", timeout=300)
        c.check(back["tail_entries"] > 0 and back["left"] == back["conflicts"] == 0, back)
        cluster.run("region", "failback", "sh", timeout=300)
        c.becomes(lambda: homes(cluster), SENDERS | RECEIVERS)
        traffic.flows("after the return")
        cluster.await_whole()
        c.same(sorted(cluster.nodes()), ["a", "b", "c"], "the zones of the new incarnation")


if __name__ == "__main__":
    main()
