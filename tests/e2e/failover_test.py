"""A whole region is killed and another goes on for it: its users are served there, by the same clients, with all that
was acknowledged and replicated, once each. Then a region of which only the daemon died: nothing at all is missing."""

import socket

import harness as c

BAD_REQUEST = 18
UNAVAILABLE = 19
REFUSED = 23
SHARDS = 4
HOMES = {"alice": "sh", "anna": "sh", "bob": "hk", "carol": "ca", "claire": "ca"}


def region(cluster, name):
    (one,) = [r for r in cluster.json("status", "--via", "hk")["regions"] if r["region"] == name]
    return one


def bad_input(cluster):
    cluster.refused(BAD_REQUEST, "to itself", "region", "failover", "plan", "sh", "--to", "sh")
    cluster.refused(BAD_REQUEST, "no region nowhere", "region", "failover", "plan", "sh", "--to", "nowhere")
    cluster.refused(BAD_REQUEST, "no region nowhere", "region", "failover", "plan", "nowhere", "--to", "hk")
    cluster.refused(BAD_REQUEST, "add --confirm=sh", "region", "failover", "apply", "sh", "--to", "hk")
    cluster.refused(BAD_REQUEST, "does not match sh", "region", "failover", "apply", "sh", "--to",
                    "hk", "--confirm=hk")
    cluster.refused(BAD_REQUEST, "was not failed over", "region", "failover", "verify", "sh")
    cluster.refused(BAD_REQUEST, "no failover is in progress", "region", "failover", "abort")
    cluster.run("region", "block", "hk")
    cluster.refused(REFUSED, "choose another successor", "region", "failover", "plan", "sh", "--to",
                    "hk")
    cluster.run("region", "unblock", "hk")
    status = cluster.json("region", "failover", "status")
    c.check(status == {"takeovers": [], "attempt": None}, status)
    plan = cluster.json("region", "failover", "plan", "sh", "--to", "hk")
    c.check(plan["dead"][0]["answers"] and plan["dead"][0]["recoverable"], plan)
    c.check(len(plan["shards"]) == SHARDS and any("RESPONDS" in r for r in plan["remarks"]), plan)


def failovers(cluster):
    return [r for r in cluster.json("history", "--via", "hk")["history"] if r["kind"] == "failover"]


def aborted(cluster):
    """It waits for a region that stands still, outlives the command that ordered it, and is aborted."""
    apply = cluster.start("region", "failover", "apply", "sh", "--to", "hk", "--confirm=sh", "--wait", "6")
    c.wait_for("it begins", lambda: cluster.json("region", "failover", "status")["attempt"])
    with c.paused(*cluster.pids("ca")):
        c.check(apply.wait(120) == UNAVAILABLE, "the command gives up")
        c.check([r["state"] for r in failovers(cluster)] == ["running"], failovers(cluster))
        cluster.run("region", "failover", "abort")
        c.check([r["state"] for r in failovers(cluster)] == ["stopped"], failovers(cluster))


def killed_region(cluster, traffic):
    """Its machines are gone: daemon and replicas."""
    traffic.start()
    traffic.stop()
    c.wait_for("all is replicated", cluster.equal)
    alice = c.Listener(traffic, "alice")
    alice.check()

    traffic.start([u for u in HOMES if HOMES[u] != "sh"])
    cluster.kill_region("sh")
    plan = cluster.json("region", "failover", "plan", "sh", "--to", "hk")
    c.check(not plan["dead"][0]["answers"] and plan["dead"][0]["replicas_up"] == 0, plan)
    c.check(plan["missing"] == 0 and not plan["drains_first"], plan)
    cluster.refused(UNAVAILABLE, "", "send", "--from", "alice", "--to", "bob", "nobody accepts it", "--timeout", "2")
    aborted(cluster)
    done = cluster.json("region", "failover", "apply", "sh", "--to", "hk", "--confirm=sh")
    c.check(done["takeover"] == 1 and done["missing"] == 0, done)
    verified = cluster.json("region", "failover", "verify", "sh")
    c.check(verified["well"] and verified["heir"] == "hk", verified)
    traffic.flows("after the failover")
    traffic.stop()

    # Her home is hk now, for new clients and for the one that ran all the time.
    c.check(cluster.json("user", "show", "alice", "--via", "ca")["home"] == "hk", "she lives there")
    traffic.start()
    traffic.stop()
    traffic.check()
    alice.check()
    alice.end()
    dead = region(cluster, "sh")["dead"]
    c.check(dead["takeover"] == 1 and dead["heir"] == "hk" and not dead["tail_known"], f"status says so: {dead}")
    c.wait_for("those that live are equal", cluster.equal)
    cluster.refused(REFUSED, "sh has been dead since", "region", "failover", "plan", "sh", "--to",
                    "hk")
    cluster.refused(REFUSED, "sh has been dead since", "region", "failover", "plan", "ca", "--to",
                    "sh")
    record = c.wait_for("its users are counted", lambda: next(
        (r for r in failovers(cluster) if r["state"] == "done" and "users" in r["counts"]), None))
    c.check(record["what"] == "sh --to hk" and record["counts"] == {"missing": 0, "users": 2}, record)
    c.check(len([line for line in record["lines"] if "counts up to entry" in line]) == SHARDS, record)


def killed_daemon(cluster, traffic):
    """Only its daemon died, in the middle of its work: what its replicas have is brought over, so nothing is missing."""
    traffic.start()
    cluster.kill_region("ca", replicas=False)
    plan = cluster.json("region", "failover", "plan", "ca", "--to", "hk")
    c.check(plan["dead"][0]["recoverable"] and plan["drains_first"], plan)
    done = cluster.json("region", "failover", "apply", "ca", "--to", "hk", "--confirm=ca")
    c.check(done["takeover"] == 2 and done["missing"] == 0, done)
    traffic.flows("after the failover")
    traffic.stop()
    traffic.check()


def serves_clients(cluster, name):
    host, port = cluster.address(name).rsplit(":", 1)
    try:
        socket.create_connection((host, int(port)), 5).close()
        return True
    except ConnectionRefusedError:
        return False


def started_again(cluster):
    """The dead do not serve again: what runs of them gives out what only they had."""
    cluster.down()
    cluster.run("up", "--detach", "--processes", timeout=180)
    c.check(serves_clients(cluster, "hk") and not serves_clients(cluster, "sh"), "sh has no door")
    cluster.run("send", "--from", "alice", "--to", "carol", "after all", "--via", "hk")
    c.wait_for("it came", lambda: "after all" in [b.decode() for _, b in cluster.inbox("carol")[0]])


def main():
    with c.Cluster("sh,hk,ca", shards=SHARDS, restart=False) as cluster:
        traffic = c.Traffic(cluster, HOMES, HOMES, ordered=False, native=["alice", "carol"])
        for part in (bad_input, killed_region, killed_daemon, started_again):
            part(*((cluster, traffic) if part in (killed_region, killed_daemon) else (cluster,)))
            print(f"ok: {part.__name__}", flush=True)


main()
