"""A region is drained for maintenance and gets back who lived there, and nobody else; another is blocked. Nothing is lost,
whatever dies meanwhile; every region knows, a restart changes nothing, and the journal says what was done, by whom."""

import collections
import os

import harness as c

USERS = 12
GROUPS = 3
LOCALS = {"hk": 6, "ca": 2}  # who live there from the beginning
BAD_REQUEST = 18
UNAVAILABLE = 19
REFUSED = 23


def name(number):
    return f"user{number}"


def homes(cluster, noun="user", key="users"):
    return collections.Counter(one["home"] for one in cluster.json(noun, "list")[key] if "moving" not in one)


def all_homes(cluster):
    """Of users, groups and partitions of names."""
    found = {("user", u["name"]): u["home"] for u in cluster.json("user", "list")["users"]}
    found |= {("group", g["name"]): g["home"] for g in cluster.json("group", "list")["groups"]}
    return found | {("partition", p["partition"]): p["home"]
                    for p in cluster.json("name", "partition", "list")["partitions"]}


def orders(cluster, region):
    (one,) = [r for r in cluster.json("status")["regions"] if r["region"] == region]
    return {o["order"]: o for o in one["orders"] if o["on"]}


def kill_and_wait(cluster, region):
    cluster.crash(region)
    c.wait_for(f"{region} serves", lambda: all(
        r["ready"] for r in cluster.json("status")["regions"] if r["region"] == region))


def history(cluster, kind):
    return [r for r in cluster.json("history")["history"] if r["kind"] == kind]


def check_bad_input(cluster):
    cluster.refused(BAD_REQUEST, "no region nowhere", "region", "drain", "nowhere", "--to", "hk")
    cluster.refused(BAD_REQUEST, "no region nowhere", "region", "drain", "sh", "--to", "hk,nowhere")
    cluster.refused(BAD_REQUEST, "to itself", "region", "drain", "sh", "--to", "hk, sh")
    cluster.refused(BAD_REQUEST, "name the regions", "region", "drain", "sh", "--to", ",")
    for rate in ("fast", "-1", "200/m"):
        cluster.refused(BAD_REQUEST, "moves per second", "region", "drain", "sh", "--to", "hk",
                f"--rate={rate}")
    cluster.refused(BAD_REQUEST, "no region nowhere", "region", "block", "nowhere")
    cluster.refused(2, "a number from 0 on", "region", "failover", "apply", "sh", "--to", "hk", "--max-missing", "-1")
    cluster.refused(BAD_REQUEST, "no record 99", "history", "show", "99")
    c.check(not cluster.json("region", "unblock", "hk")["changed"], "it never was")
    c.check(not cluster.json("region", "undrain", "hk")["changed"], "it never was")
    cluster.refused(BAD_REQUEST, "`region drain` writes it", "region", "refill", "sh")
    nowhere = os.path.join(cluster.root, "nowhere", "list")
    cluster.refused(21, "--list FILE", "region", "drain", "sh", "--to", "hk", "--list", nowhere)
    c.check(orders(cluster, "sh") == {}, "without its list nothing is ordered")
    c.check(cluster.json("history")["history"] == [], "and nothing was done")


def drain(cluster):
    first = cluster.start("region", "drain", "sh", "--to", "hk,ca", "--rate", "1/s")
    c.wait_for("somebody has moved", lambda: homes(cluster)["sh"] <= USERS - 2)
    first.kill()
    first.wait()
    c.check(homes(cluster)["sh"] > 0, "it was killed half-way")
    # What was ordered stands.
    c.check(orders(cluster, "sh")["drain"]["to"] == ["hk", "ca"], "it is drained")
    cluster.refused(REFUSED, "is drained to hk, ca by", "user", "create", "newcomer", "--home", "sh")
    cluster.refused(REFUSED, "is drained to hk, ca by", "region", "drain", "sh", "--to", "hk")
    kill_and_wait(cluster, "sh")
    c.check("drain" in orders(cluster, "sh"), "the order outlives the daemon")
    cluster.refused(REFUSED, "is drained to hk, ca by", "region", "drain", "hk", "--to", "sh")

    done = cluster.json("region", "drain", "sh", "--to", "hk,ca", "--rate", "0", timeout=180)
    c.check(done["left"] == 0 and done["moved"] > 0, done)
    c.wait_for("nobody is left", lambda: homes(cluster)["sh"] == 0 and homes(cluster, "group", "groups")["sh"] == 0)
    c.check(sum(homes(cluster).values()) == USERS + sum(LOCALS.values()) and len(homes(cluster)) == 2, homes(cluster))
    cluster.run("verify")  # all regions know
    cluster.refused(REFUSED, "sh is drained", "user", "migrate", name(0), "--to", "sh")
    cluster.refused(REFUSED, "choose another successor", "region", "failover", "plan", "ca",
            "--to", "sh")
    return done


def check_history(cluster, done):
    broken_off, whole = history(cluster, "drain")
    c.check(broken_off["state"] == "running", broken_off)  # its command died
    c.check(whole["state"] == "done" and whole["number"] == done["journal"], whole)
    c.check(whole["what"] == "sh --to hk,ca" and whole["region"] == "sh", whole)
    c.check("@" in whole["by"] and whole["program"].startswith("homeport "), whole)
    c.check(whole["counts"]["moved"] == done["moved"], whole)
    (shown,) = cluster.json("history", "show", whole["number"])["records"]
    c.check(shown == whole, shown)
    c.check(b"drain sh --to hk,ca" in cluster.run("history"), "for people, too")
    c.check(b"moved" in cluster.run("history", "show", whole["number"]), "for people, too")


def undrain(cluster, before):
    cluster.refused(REFUSED, "`homeport region undrain sh` first", "region", "refill", "sh")
    c.check(cluster.json("region", "undrain", "sh")["changed"], "undrained")
    c.check(orders(cluster, "sh") == {}, "it is as the others")
    first = cluster.start("region", "refill", "sh", "--rate", "1/s")
    c.wait_for("somebody is back", lambda: homes(cluster)["sh"] > 0)
    first.kill()
    first.wait()
    c.check(homes(cluster)["sh"] < USERS, "it was killed half-way")
    done = cluster.json("region", "refill", "sh", "--rate", "0")
    c.check(done["moved"] > 0 and done["failed"] == 0, done)
    c.wait_for("each is where it was before", lambda: all_homes(cluster) == before)
    c.check(cluster.json("region", "refill", "sh")["moved"] == 0, "nobody is away")
    cluster.run("user", "create", "newcomer", "--home", "sh")
    (record,) = history(cluster, "undrain")
    c.check(record["state"] == "done" and record["region"] == "sh", record)


def lifted_meanwhile(cluster):
    """Who undrains a region ends the drain that runs, and its operator is told by whom."""
    running = cluster.start("region", "drain", "hk", "--to", "ca", "--rate", "1/s")
    before = homes(cluster)["hk"]
    c.wait_for("somebody has moved", lambda: homes(cluster)["hk"] < before)
    c.check(cluster.json("region", "undrain", "hk")["changed"], "it was drained")
    c.check(running.wait(timeout=60) == REFUSED, "it ended")
    said = running.said()
    c.check("hk was undrained by " in said, said)
    record = history(cluster, "drain")[-1]
    c.check(record["state"] == "stopped" and any("was undrained by" in line for line in record["lines"]), record)
    c.check(homes(cluster)["hk"] > 0, "who is left stays")
    cluster.run("user", "create", "latecomer", "--home", "hk")


def block(cluster):
    """hk serves nobody, and nobody is sent there; what is sent to its users waits for them."""
    at_hk = next(u["name"] for u in cluster.json("user", "list")["users"] if u["home"] == "hk")
    blocked = cluster.json("region", "block", "hk")
    c.check(blocked["changed"] and sorted(blocked["told"]) == ["ca", "hk", "sh"], blocked)
    c.check("block" in orders(cluster, "hk"), "status says so")
    for via in ("sh", "hk", "ca"):
        cluster.refused(UNAVAILABLE, "hk is blocked by", "send", "--from", at_hk, "--to", "newcomer", "x",
                "--via", via, "--timeout", "2")
    cluster.refused(REFUSED, "hk is blocked by", "user", "migrate", "newcomer", "--to", "hk")
    cluster.run("send", "--from", "newcomer", "--to", at_hk, "it waits")
    again = cluster.json("region", "block", "hk")
    c.check(not again["changed"] and sorted(again["told"]) == ["ca", "hk", "sh"], again)
    kill_and_wait(cluster, "hk")
    cluster.refused(UNAVAILABLE, "hk is blocked by", "send", "--from", at_hk, "--to", "newcomer", "x",
            "--via", "hk", "--timeout", "2")
    c.check(cluster.json("region", "unblock", "hk")["changed"], "unblocked")
    cluster.run("send", "--from", at_hk, "--to", "newcomer", "x")
    c.wait_for("what was sent came", lambda: b"it waits" in [b for _, b in cluster.inbox(at_hk)[0]])
    c.check([r["state"] for r in history(cluster, "block") + history(cluster, "unblock")] == ["done"] * 2, "both")


def main():
    with c.Cluster("sh,hk,ca") as cluster:
        check_bad_input(cluster)
        for i in range(USERS):
            cluster.run("user", "create", name(i), "--home", "sh")
        for i in range(GROUPS):
            cluster.run("group", "create", f"group{i}", "--home", "sh", "--owner", name(i))
            cluster.run("send", "--from", name(i), "--group", f"group{i}", "hello")
        for i in range(USERS):
            cluster.run("send", "--from", name(i), "--to", name((i + 1) % USERS), f"from {i}")
        for region, count in LOCALS.items():
            for i in range(count):
                cluster.run("user", "create", f"{region}{i}", "--home", region)
        c.wait_for("all is replicated", cluster.equal)
        before = all_homes(cluster)
        check_history(cluster, drain(cluster))
        for i in range(USERS):
            bodies = [b.decode() for _, b in cluster.inbox(name(i))[0]]
            c.check(bodies.count(f"from {(i - 1) % USERS}") == 1, f"{name(i)}: {bodies}")
        undrain(cluster, before)
        block(cluster)
        lifted_meanwhile(cluster)
        c.wait_for("all regions are equal", cluster.equal, 60)


main()
