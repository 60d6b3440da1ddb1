"""Homes that follow: a user who writes from another region three times in a row lives there, and one who writes from
two regions by turns stays."""

import harness as c


def home(cluster, user):
    shown = cluster.json("user", "show", user)
    return None if "moving" in shown else shown["home"]


def write(cluster, user, via, words):
    cluster.run("send", "--from", user, "--to", "carol", words, "--via", via)


def main():
    with c.Cluster("sh,hk,ca", follow_writes=3, follow_stay_seconds=0) as cluster:
        for user in ("alice", "bob", "carol"):
            cluster.run("user", "create", user, "--home", "sh")
        sent = []
        for n in range(6):
            sent.append(f"bob {n}")
            write(cluster, "bob", ("hk", "ca")[n % 2], sent[-1])
        for n in range(3):
            c.check(home(cluster, "alice") == "sh", f"she stays for {n} writes")
            sent.append(f"alice {n}")
            write(cluster, "alice", "hk", sent[-1])
        c.wait_for("she lives where she writes", lambda: home(cluster, "alice") == "hk")
        c.check(home(cluster, "bob") == "sh", "he writes from two regions by turns")
        (record,) = c.wait_for("the journal has it", lambda: cluster.json("history")["history"])
        c.check(record["kind"] == "follow" and record["counts"] == {"moved": 1, "to_hk": 1}, record)
        sent.append("alice again")
        write(cluster, "alice", "hk", sent[-1])
        c.wait_for("all that was written is with carol, once", lambda: sorted(
            b.decode() for _, b in cluster.inbox("carol")[0]) == sorted(sent))
        c.wait_for("all regions are equal", cluster.equal, 60)


main()
