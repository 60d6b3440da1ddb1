"""Groups of a running region: a second one is added under load, two replicas of the first die, the first is drained and
retired while the daemon is killed, and its replicas are gone: every acknowledged message is there, in both regions.

And `homeport up` after a group came into the configuration: its replicas are there to be added, in both ways to run.

The regions are single daemons. nodes_regions_test.py changes the groups of a region with nodes."""

import os
import re
import subprocess

import harness as c

BAD_REQUEST, UNAVAILABLE = 18, 19


class Processes:
    """Daemons of region sh that the test starts and kills itself; the cluster is up with --no-restart."""

    def __init__(self, cluster):
        self.cluster = cluster
        self.running = {}

    def start(self, role, replica=0, *more):
        number = ("--replica", replica) if replica else ()
        self.running[role, replica] = self.cluster.start_daemon("--region", "sh", "--role", role, *number, *more)

    def kill(self, role, replica=0):
        process = self.running.pop((role, replica), None)
        if process:
            process.kill()
            process.wait()
        else:
            self.cluster.kill(role, "sh", replica or None)


def refused(cluster, code, words, *args):
    cluster.refused(code, words, "queue", "group", *args)


def edit_config(cluster, edit):
    path = os.path.join(cluster.data, "cluster.toml")
    with open(path) as config:
        head, sh, hk = re.split(r"(?m)^(?=\[\[region\]\])", config.read())
    with open(path + ".new", "w") as config:
        config.write(head + edit(sh).rstrip() + "\n\n" + hk)
    os.rename(path + ".new", path)
    cluster.run("cert", "create")


def with_group_2(sh, ports):
    for slot, zone in enumerate("abc"):
        sh += (f'\n[[region.replica]]\nendpoint = "tcp://127.0.0.1:{ports[2 * slot]}"\n'
               f'http = "127.0.0.1:{ports[2 * slot + 1]}"\nzone = "{zone}"\ngroup = 2\n')
    return sh


def without_group_1(sh):
    region, *replicas = re.split(r"(?m)^(?=\[\[region\.replica\]\])", sh)
    return region + "".join(replica for replica in replicas if "group = 2" in replica)


def groups_of(cluster):
    region = cluster.json("queue", "group", "list", "--region", "sh")["regions"][0]
    return {group["group"]: group["state"] for group in region["groups"]}


def ready(cluster):
    try:
        return all(region["ready"] for region in cluster.json("status")["regions"])
    except c.CommandFailed:
        return False


def add_group_2(cluster, processes):
    refused(cluster, BAD_REQUEST, "last active", "drain", "--region", "sh", "--group", "1")
    refused(cluster, BAD_REQUEST, "no group 9", "drain", "--region", "sh", "--group", "9")
    refused(cluster, BAD_REQUEST, "no region xx", "drain", "--region", "xx", "--group", "1")
    refused(cluster, BAD_REQUEST, "has no group 3", "add", "--region", "sh", "--group", "3")
    ports = c.free_ports(6)
    edit_config(cluster, lambda sh: with_group_2(sh, ports))
    refused(cluster, UNAVAILABLE, f"new replica at tcp://127.0.0.1:{ports[0]}", "add", "--region", "sh", "--group", "2")
    for replica in (4, 5, 6):
        processes.start("replica", replica, "--new")
    added = cluster.json("queue", "group", "add", "--region", "sh", "--group", "2", "--wait", "120")
    c.check(added["changed"] and added["done"] and added["group"] == 2, f"{added}")
    again = cluster.json("queue", "group", "add", "--region", "sh", "--group", "2", "--wait", "120")
    c.check(not again["changed"], f"{again}")
    c.check(groups_of(cluster) == {1: "active", 2: "active"}, "two groups")


def drain_group_1(cluster, processes, traffic):
    cluster.run("queue", "group", "drain", "--region", "sh", "--group", "1")
    processes.kill("region")
    processes.start("region")
    c.wait_for("the daemon serves again", lambda: ready(cluster), 120)
    c.check(groups_of(cluster).get(1, "draining") == "draining", "a kill -9 does not undo it")
    traffic.flows("while group 1 drains")
    drained = cluster.json("queue", "group", "drain", "--region", "sh", "--group", "1", "--wait", "240", timeout=300)
    c.check(drained["done"], f"{drained}")
    c.check(groups_of(cluster) == {2: "active"}, "group 1 is gone")
    daemon = cluster.region("sh")["http"]
    c.wait_for("the daemon's metrics say so", lambda: cluster.metric(daemon, "homeport_queue_draining_groups") == 0)
    traffic.flows("without group 1")


def story(cluster, processes):
    with c.Traffic(cluster, native=["sender0"]) as traffic:
        add_group_2(cluster, processes)
        traffic.flows("in two groups")

        for replica in (1, 2):
            processes.kill("replica", replica)
        traffic.flows("though two replicas of group 1 are dead")
        refused(cluster, UNAVAILABLE, "group 1 (no response from 1, 2)", "drain", "--region", "sh",
                "--group", "1")
        for replica in (1, 2):
            processes.start("replica", replica)
        drain_group_1(cluster, processes, traffic)

    # Nothing of group 1 is there any more, and everybody starts anew.
    for replica in (1, 2, 3):
        processes.kill("replica", replica)
    edit_config(cluster, without_group_1)
    processes.kill("region")
    processes.start("region")
    old_hk = cluster.kill("region", "hk")
    c.wait_for("hk is dead", lambda: not os.path.exists(f"/proc/{old_hk}"))
    cluster.start_daemon("--region", "hk", "--role", "region")
    c.wait_for("both regions serve", lambda: ready(cluster), 120)
    traffic.start()
    traffic.stop()
    traffic.check()
    dumped = cluster.run("queue", "dump", "sh/0", "--to", "1000000")
    c.check(dumped.count(b"\n") > 0, "the stream is read from group 2")


def drained_by_a_daemon_that_goes_on(cluster):
    daemon = cluster.pids("sh")
    drained = cluster.json("queue", "group", "drain", "--region", "sh", "--group", "1", "--wait", "120", timeout=200)
    c.check(drained["done"] and groups_of(cluster) == {2: "active"}, f"{drained}")
    c.check(cluster.pids("sh") == daemon, "the daemon was not restarted")
    cluster.run("verify", timeout=120)


def added_at_the_next_start(processes):
    with c.Cluster(nodes=0, processes=processes) as cluster:
        cluster.down()
        edit_config(cluster, lambda sh: with_group_2(sh, c.free_ports(6)))
        cluster.up()
        c.check(groups_of(cluster) == {1: "active"}, "nobody added it yet")
        cluster.run("queue", "group", "add", "--region", "sh", "--group", "2", "--wait", "120")
        c.check(groups_of(cluster) == {1: "active", 2: "active"}, "two groups")
        cluster.down()
        cluster.up()
        c.wait_for("both regions serve", lambda: ready(cluster), 120)
        drained_by_a_daemon_that_goes_on(cluster)
        c.wait_for("the region serves", lambda: ready(cluster))
        if not processes:
            return
        # A member's directory that is lost is never made anew.
        cluster.down()
        os.rename(cluster.data + "/sh/replica-4", cluster.root + "/lost")
        done = subprocess.run([os.path.join(os.environ["HOMEPORT_BIN"], "homeportd"), "--config", cluster.data + "/cluster.toml",
                               "--region", "sh", "--role", "replica", "--replica", "4", "--new"], capture_output=True, timeout=60)
        c.check(done.returncode == BAD_REQUEST and b"--replace" in done.stderr, f"{done}")


def main():
    added_at_the_next_start(processes=False)
    added_at_the_next_start(processes=True)
    with c.Cluster(nodes=0, restart=False) as cluster:
        story(cluster, Processes(cluster))


main()
