"""A region is cut off and works on; it dies, and another one goes on for it. Then it comes back: what only it had
acknowledged is delivered once, what both sides changed is a conflict, and its users go home. And all of it again."""

import os
import pathlib

import harness as c

BAD_REQUEST = 18
REFUSED = 23
RETURNS = int(os.environ.get("HOMEPORT_RETURNS", "3"))


def note(cluster, user, via="hk"):
    return cluster.json("record", "get", user, "notes", "one", "--via", via)["value"]


def home(cluster, user):
    return cluster.json("user", "show", user, "--via", "hk")["home"]


def prepare(cluster):
    cluster.run("user", "create", "alice", "--home", "sh")
    cluster.run("user", "create", "anna", "--home", "sh")
    cluster.run("user", "create", "bob", "--home", "hk")
    cluster.run("record", "put", "alice", "notes", "one", "before")
    cluster.run("record", "put", "anna", "notes", "one", "before")
    cluster.run("record", "put", "anna", "notes", "two", "before")
    c.wait_for("all is replicated", cluster.equal)
    cluster.refused(BAD_REQUEST, "was not failed over", "region", "rejoin", "sh")
    cluster.refused(BAD_REQUEST, "no region nowhere", "region", "rejoin", "nowhere")


def cut_off(cluster, box):
    """What it acknowledges from here on is only on its own disks."""
    for other in ("hk", "ca"):
        box(f"cut sh<>{other}")
    for n in range(10):
        cluster.run("send", "--from", "alice", "--to", "bob", f"from the tail {n}", "--via", "sh")
    for user in ("alice", "anna"):
        cluster.run("record", "put", user, "notes", "one", "old", "--via", "sh")
    cluster.run("record", "put", "anna", "notes", "two", "old", "--via", "sh")
    cluster.run("user", "set", "anna", "city=old", "--via", "sh")
    cluster.run("user", "create", "zoe", "--home", "sh", "--via", "sh")
    cluster.run("send", "--from", "zoe", "--to", "alice", "born in the tail", "--via", "sh")


def one_replica_is_left(cluster):
    """It tells how much nobody else has, so that much is not given up by mistake."""
    cluster.kill_region("sh", replicas=False)
    for replica in (2, 3):
        cluster.kill("replica", "sh", replica)
    plan = cluster.json("region", "failover", "plan", "sh", "--to", "hk")
    c.check(plan["missing"] > 0 and not plan["drains_first"] and "alice" in plan["may_miss"], plan)
    cluster.refused(REFUSED, "are in no surviving region", "region", "failover", "apply", "sh",
                    "--to", "hk",
                    "--confirm=sh")


def dies(cluster, box, takeover):
    cluster.kill_region("sh")
    for other in ("hk", "ca"):
        box(f"reset sh<>{other}")  # with what it had sent and nobody has got
        box(f"heal sh<>{other}")
    done = cluster.json("region", "failover", "apply", "sh", "--to", "hk", "--confirm=sh")
    c.check(done["takeover"] == takeover, done)
    cluster.run("region", "failover", "verify", "sh")
    c.check(home(cluster, "alice") == "hk", "hk goes on for it")


def comes_back(cluster, former):
    cluster.refused(BAD_REQUEST, "sh is dead", "region", "rejoin", "sh", "--from", "sh")
    first = cluster.start("region", "rejoin", "sh")
    done = cluster.json("region", "rejoin", "sh", timeout=300)  # another operator, at once
    c.check(first.wait(timeout=300) == 0, "both see it to its end")
    c.check(done["former"] == former and done["left"] == 0, done)
    c.wait_for("all regions are equal", cluster.equal, 120)
    return done


def goes_home(cluster):
    done = cluster.json("region", "failback", "sh", timeout=300)
    c.check(done["failed"] == 0 and done["unarrived"] == 0 and done["moved"] > 0, done)
    c.wait_for("she is at home again", lambda: home(cluster, "alice") == "sh")
    c.check(home(cluster, "bob") == "hk", "he always was")


def first_return(cluster, box):
    cut_off(cluster, box)
    one_replica_is_left(cluster)
    dies(cluster, box, 1)
    c.check(cluster.texts("bob") == [], "nobody else has them")
    c.check(note(cluster, "alice") == "before", "nor the record")
    cluster.run("record", "put", "anna", "notes", "one", "new", "--via", "hk")
    cluster.run("record", "delete", "anna", "notes", "two", "--via", "hk")
    cluster.run("user", "set", "anna", "city=new", "--via", "hk")
    cluster.run("send", "--from", "alice", "--to", "bob", "after the failover", "--via", "hk")

    done = comes_back(cluster, "sh-1")
    c.check(done["tail_entries"] > 0 and done["conflicts"] == 3, done)
    c.wait_for("the messages have come", lambda: len(cluster.texts("bob")) >= 11 and cluster.texts("alice"))
    c.check(sorted(cluster.texts("bob")) == sorted([f"from the tail {n}" for n in range(10)] + ["after the failover"]),
            cluster.texts("bob"))
    c.check(cluster.texts("alice") == ["born in the tail"], "from one who was created there")
    c.check(note(cluster, "alice") == "old", "nobody had changed it since")
    c.check(note(cluster, "anna") == "new", "somebody had")

    profile, conflict, deleted = sorted(cluster.json("conflict", "list")["conflicts"], key=lambda one: one["what"])
    c.check(profile["owner"] == "anna" and profile["what"] == "profile", profile)
    c.check(profile["new"]["value"] == "city=new", profile)
    c.check(profile["old"]["written_at"] < conflict["new"]["written_at"] < profile["new"]["written_at"], profile)
    cluster.run("conflict", "resolve", profile["id"], "--keep", "new")
    cluster.refused(REFUSED, ": --keep new", "conflict", "resolve", profile["id"], "--keep", "old")
    c.check(not cluster.json("conflict", "resolve", profile["id"], "--keep", "new")["changed"], "it is so already")
    c.check(deleted["new"]["deleted"] and deleted["new"]["written_at"] > conflict["new"]["written_at"], deleted)
    c.check(deleted["new"]["written_at"].encode() in cluster.run("conflict", "show", deleted["id"]), deleted)
    cluster.run("conflict", "resolve", deleted["id"], "--keep", "new")
    c.check(conflict["owner"] == "anna" and conflict["what"] == "record notes/one", conflict)
    c.check(conflict["old"]["value"] == "old" and conflict["new"]["value"] == "new", conflict)
    c.check(conflict["old"]["written_at"] < conflict["new"]["written_at"], conflict)
    for shown in (cluster.run("conflict", "list"), cluster.run("conflict", "show", conflict["id"])):
        for which in ("old", "new"):
            c.check(conflict[which]["written_at"].encode() in shown, f"{which}: {shown}")
    cluster.refused(BAD_REQUEST, "there is no conflict", "conflict", "resolve", "0123", "--keep", "old")
    cluster.run("conflict", "resolve", conflict["id"], "--keep", "old")
    c.wait_for("it has the old value", lambda: note(cluster, "anna") == "old")
    c.check(cluster.json("conflict", "list")["conflicts"] == [], "it is decided")
    # What was given up is in the journal alone.
    told = [r["lines"] for r in cluster.json("history")["history"] if r["kind"] == "conflict resolve"]
    c.check(told[0] == ["profile of anna", "given up, the old value: city=old"] and "given up, the old value" in told[1][1], told)
    c.check(told[2:] == [["record notes/one of anna", "given up, the new value: new"]], told)
    check_two_operators(cluster)
    goes_home(cluster)


def check_two_operators(cluster):
    """Who would send users elsewhere while others bring them home is told."""
    first = cluster.start("region", "failback", "sh", "--rate", "1/s")
    c.wait_for("it has begun", lambda: cluster.json("history")["history"][-1]["kind"] == "failback")
    cluster.refused(REFUSED, "users of hk are being moved by ", "region", "drain", "hk", "--to",
                    "ca")
    first.kill()
    first.wait()


def check_another_life(cluster, former):
    """Where a directory of the life that died should be, one of the first life is mounted."""
    data = pathlib.Path(cluster.data)
    before = (data / "cluster.toml").read_text(), sorted(data.glob("sh*"))
    for part in ("", "replica-2"):
        place = data / former / part
        aside = place.rename(data / "aside")
        place.symlink_to(data / "sh" / part)
        for words in (f"{place} belongs to", "run `homeport region rejoin sh` again"):
            cluster.refused(BAD_REQUEST, words, "region", "rejoin", "sh", "--wait", 1)
        place.unlink()
        aside.rename(place)
    after = (data / "cluster.toml").read_text(), sorted(data.glob("sh*"))
    c.check(after == before, "nothing was changed")


def again(cluster, box, takeover, former):
    """As the first time; nothing came in between."""
    cluster.run("send", "--from", "alice", "--to", "bob", f"before takeover {takeover}")
    c.wait_for("all is replicated", cluster.equal, 120)
    dies(cluster, box, takeover)
    if takeover == 2:
        check_another_life(cluster, former)
    comes_back(cluster, former)
    goes_home(cluster)
    cluster.run("send", "--from", "alice", "--to", "bob", f"after takeover {takeover}")
    c.wait_for("nothing is lost", lambda: cluster.texts("bob")[-1] == f"after takeover {takeover}")
    c.check(len(cluster.texts("bob")) == len(set(cluster.texts("bob"))), "and nothing twice")


def account(cluster):
    kinds = [r["kind"] for r in cluster.json("history")["history"] if r["state"] == "done"]
    c.check(kinds == ["failover", "rejoin", *["conflict resolve"] * 3, "failback",
                      *["failover", "rejoin", "failback"] * (RETURNS - 1)], kinds)


def main():
    with c.Cluster("sh,hk,ca", shards=4, restart=False, wan=True) as cluster:
        box = cluster.wan
        prepare(cluster)
        first_return(cluster, box)
        print("ok: first return", flush=True)
        lives = [r["region"] for r in cluster.json("status")["regions"]]
        c.check(sorted(lives) == ["ca", "hk", "sh", "sh-1"], lives)
        for takeover in range(2, RETURNS + 1):
            incarnation = next(r["incarnation"] for r in cluster.json("status")["regions"] if r["region"] == "sh")
            again(cluster, box, takeover, f"sh-{incarnation}")
            print(f"ok: return {takeover}", flush=True)
        account(cluster)


main()
