"""The coordination store is an etcd of three members, one of which dies with a region: another region goes on for that
one all the same, and it comes back."""

import os
import re
import shutil

import harness as c
from harness.etcd import MEMBERS, Etcd


def use(cluster, etcd):
    path = os.path.join(cluster.data, "cluster.toml")
    with open(path) as config:
        text = config.read()
    table = f'[coordination]\nkind = "etcd"\nendpoints = [{", ".join(f"{one!r}" for one in etcd.endpoints)}]\n\n'
    text, changed = re.subn(r"\[coordination\]\n.*?(?=\[\[)", table.replace("'", '"'), text, flags=re.DOTALL)
    c.check(changed == 1, "there is such a table")
    with open(path, "w") as config:
        config.write(text)


def members_up(cluster):
    status = cluster.json("coordination", "status")
    c.check(status["kind"] == "etcd", status)
    return [member["up"] for member in status["members"]]


def home(cluster, user):
    return cluster.json("user", "show", user, "--via", "hk")["home"]


def main():
    if shutil.which("etcd") is None:
        c.skip("no etcd here: apt-get install etcd-server")
    with c.Cluster("sh,hk,ca", restart=False, up=False) as cluster, Etcd(cluster.root) as etcd:
        use(cluster, etcd)
        cluster.up()
        c.check(members_up(cluster) == [True] * MEMBERS, "all are there")
        cluster.run("user", "create", "alice", "--home", "sh")
        cluster.run("user", "create", "bob", "--home", "ca")
        cluster.run("send", "--from", "alice", "--to", "bob", "before")
        c.wait_for("all is replicated", cluster.equal)

        cluster.kill_region("sh")
        etcd.kill(0)
        c.check(members_up(cluster) == [False, True, True], "one is gone")
        done = cluster.json("region", "failover", "apply", "sh", "--to", "hk", "--confirm=sh")
        c.check(done["takeover"] == 1 and done["missing"] == 0, done)
        cluster.run("region", "failover", "verify", "sh")
        c.check(home(cluster, "alice") == "hk", "hk goes on for it")
        cluster.run("send", "--from", "alice", "--to", "bob", "meanwhile", "--via", "hk")

        done = cluster.json("region", "rejoin", "sh", timeout=240)
        c.check(done["left"] == 0 and done["conflicts"] == 0, done)
        cluster.run("region", "failback", "sh")
        c.wait_for("she is at home again", lambda: home(cluster, "alice") == "sh")
        cluster.run("send", "--from", "alice", "--to", "bob", "afterwards")
        c.wait_for("each came once, in order", lambda: [body for _, body in cluster.inbox("bob")[0]] ==
                   [b"before", b"meanwhile", b"afterwards"])
        print("ok", flush=True)


main()
