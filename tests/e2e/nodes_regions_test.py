"""What works for a region that is one daemon also works for one with nodes.

The arguments name the stories to run.
"""

import pathlib
import re
import shutil
import signal

import harness as c
from harness import Traffic, free_ports
from harness.etcd import Etcd


def home(cluster, user):
    return cluster.json("user", "show", user, "--via", "hk")["home"]


def mending(cluster):
    return cluster.json("queue", "status", "--region", "sh")["regions"][0]["mending"] or {}


def failover():
    """hk goes on for sh although it has lost a zone itself, and sh returns with nodes."""
    with c.Cluster("sh,hk,ca") as cluster:
        with Traffic(cluster, ordered=False) as traffic:
            cluster.run("zone", "kill", "hk/a")
            cluster.run("region", "kill", "sh")
            cluster.run("region", "failover", "apply", "sh", "--to", "hk", "--confirm=sh",
                        "--max-missing", 1000000)
            traffic.flows("in hk")
            cluster.run("zone", "start", "hk/a")
            cluster.run("region", "failover", "verify", "sh")
            back = cluster.json("region", "rejoin", "sh", timeout=300)
            c.check(back["left"] == 0, back)
            cluster.run("region", "failback", "sh")
            c.check(home(cluster, "sender0") == "sh", "its users are back")
            traffic.flows("in the new sh")
            cluster.await_whole()


def moves():
    with c.Cluster() as cluster:
        with Traffic(cluster, ordered=False) as traffic:
            cluster.run("region", "add", "eu", "--from", "hk", "--nodes", 3, timeout=300)
            cluster.run("user", "migrate", "sender0", "--to", "eu")
            cluster.run("zone", "kill", "sh/b")
            cluster.run("region", "drain", "sh", "--to", "hk")
            traffic.flows("in hk and eu")
            cluster.run("zone", "start", "sh/b")
            cluster.run("region", "undrain", "sh")
            cluster.run("region", "refill", "sh")
            c.check([home(cluster, f"sender{n}") for n in (0, 1)] == ["eu", "sh"], "their homes")
            cluster.await_whole()


def convert():
    with c.Cluster("sh,hk", nodes=0) as cluster:
        with Traffic(cluster) as traffic:
            for region in ("sh", "hk"):
                c.check(len(cluster.json("node", "convert", region)["nodes"]) == 3, "three nodes")
                traffic.flows(f"after {region} is converted")
            cluster.await_whole()
            cluster.run("zone", "kill", "sh/a")
            traffic.flows("without the node that has the daemon's directory")


def convert_after_failover():
    """A region that was failed over gets no record, and its nodes must not wait for one."""
    with c.Cluster("sh,hk", nodes=0) as cluster:
        cluster.create("alice", "sh")
        cluster.run("verify")
        cluster.run("region", "kill", "sh")
        cluster.run("region", "failover", "apply", "sh", "--to", "hk", "--confirm=sh")
        cluster.down()
        cluster.run("up", "--detach", "--nodes", 3, "--wait", 50, timeout=180)
        c.check(home(cluster, "alice") == "hk", "hk serves with nodes")


def lease():
    """Losing a zone keeps the lease. Losing all nodes ends it, and nothing acknowledged is lost."""
    with c.Cluster(shards=3, up=False) as cluster:
        cluster.replace("[coordination]\n", '[coordination]\nfence = "lease"\nlease_seconds = 4\n'
                        "failover_seconds = 4\n")
        cluster.up("--no-restart")
        with Traffic(cluster, ordered=False) as traffic:
            cluster.signal_zone("a", signal.SIGKILL)
            traffic.flows("for longer than a lease lasts", 80)
            c.check(home(cluster, "sender0") == "sh", "sh has kept its users")
            # What sh accepts now reaches hk only through the replicas that outlive the nodes.
            cluster.signal(lambda one: one["region"] == "hk", signal.SIGSTOP)
            cluster.run("record", "put", "sender0", "notes", "key", "last")
            cluster.signal(lambda one: one["region"] == "sh" and one["role"] == "node",
                           signal.SIGKILL)
            cluster.signal(lambda one: one["region"] == "hk", signal.SIGCONT)
            traffic.flows("after the automatic failover")
            read = cluster.json("record", "get", "sender0", "notes", "key", "--via", "hk")
            c.check(home(cluster, "sender0") == "hk" and read["value"] == "last", read)
            log = "".join(one.read_text() for one in pathlib.Path(cluster.data).glob("logs/*hk*"))
            c.check("streams_not_closed" not in log, "the failed region's streams were closed")


def replicas():
    """A replica is replaced, and a group is added and drained, while leaders change."""
    with c.Cluster(shards=3, up=False) as cluster:
        cluster.set_keys(flush_seconds=1)
        cluster.up()
        with Traffic(cluster) as traffic:
            cluster.run("zone", "kill", "sh/c")
            shutil.rmtree(pathlib.Path(cluster.data) / "sh/replica-3")
            cluster.start_daemon("--region", "sh", "--role", "replica", "--replica", 3, "--replace")
            cluster.start_daemon("--region", "sh", "--role", "node", "--node", 3)
            address = cluster.region("sh")["replica"][2]["http"]
            c.wait_for("replica 3 is restored",
                       lambda: cluster.metric(address, "homeport_replica_recovering") == 0, 120)
            c.wait_for("every replica has every entry", lambda: mending(cluster).get("complete"))
            cluster.run("zone", "kill", "sh/a")
            traffic.flows("with the restored replica")
            cluster.run("zone", "start", "sh/a")
            cluster.await_whole()

            ports = iter(free_ports(6))
            cluster.replace('[[region]]\nname = "hk"', "".join(
                f'[[region.replica]]\nendpoint = "tcp://127.0.0.1:{next(ports)}"\n'
                f'http = "127.0.0.1:{next(ports)}"\nzone = "{zone}"\ngroup = 2\n\n'
                for zone in "abc") + '[[region]]\nname = "hk"')
            cluster.run("cert", "create")
            for number in (4, 5, 6):
                cluster.start_daemon("--region", "sh", "--role", "replica", "--replica", number,
                                     "--new")
            group = ("--region", "sh", "--wait", 120, "--group")
            cluster.run("queue", "group", "add", *group, 2, timeout=200)
            cluster.run("node", "drain", "sh/1")
            c.check(cluster.json("queue", "group", "drain", *group, 1, timeout=200)["done"],
                    "group 1 is retired")
            cluster.children[0].kill()
            cluster.signal_zone("b", signal.SIGSTOP)
            traffic.flows("in group 2")
            cluster.signal_zone("b", signal.SIGCONT)


def etcd():
    """The regional store is an etcd with one member in each zone."""
    if shutil.which("etcd") is None:
        c.skip("no etcd here: apt-get install etcd-server")
    with c.Cluster("sh", shards=3, up=False) as cluster, Etcd(cluster.root) as members:
        table = re.search(r"(?s)\[region\.store\].*?\n\n", cluster.config_file.read_text())[0]
        cluster.replace(table,
                        f'[region.store]\nkind = "etcd"\nendpoints = {members.endpoints}\n\n')
        cluster.up()
        with Traffic(cluster) as traffic:
            c.check(cluster.when_calm("zone", "check", "sh/a")["ok"], "zone a can be lost")
            members.kill(0)
            cluster.run("zone", "kill", "sh/a")
            traffic.flows("without zone a")
            cluster.run("zone", "start", "sh/a")
            cluster.await_whole()
            cluster.refused(1, "2 of 3 members", "zone", "check", "sh/b")
            cluster.run("node", "rebalance", "sh")
            traffic.flows("on all nodes")
            members.kill(1)
            cluster.run("zone", "kill", "sh/b")
            traffic.flows("without the regional store")
            c.wait_for("status names the store", lambda: "regional_store" in [
                one["cause"] for one in cluster.json("status")["problems"]])


if __name__ == "__main__":
    c.main(alone=(failover, moves, convert, convert_after_failover, lease, replicas, etcd))
