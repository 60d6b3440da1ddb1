"""The runbooks of docs/operate/operations.md, step by step and by hand, as over several machines: `make runbooks`, or with
the names of some. Each begins with a new cluster."""

import contextlib
import os
import re
import shutil
import sys
import time

import harness as c
import runbook_failures
from machines import COORDINATOR, Machines
from runbook_steps import LEFT_BEHIND, REGIONS, await_whole, change_for_all, lives, rejoin, restored, take_over, talks


def table_of(m, region):
    return re.search(rf'(?ms)^\[\[region\]\]\nname = "{region}"\n.*?(?=^\[\[region\]\]|\Z)', m.text)[0]


def moving_users(m):
    m.run("group", "create", "club", "--home", "sh")
    m.run("user", "migrate", "alice", "--to", "hk")
    m.run("user", "migrate", "--from", "sh", "--fraction", 0.1, "--to", "hk", "--rate", "200/s")
    m.run("user", "migrate", "--from", "sh", "--groups", "--to", "hk")
    lives(m, "alice", "hk")


def upgrading(m):
    for region in REGIONS:
        for replica in (1, 2, 3):
            m.restart(region, replica)
            await_whole(m, region)
        m.restart(region)
        m.await_ready(region)
    m.stop(COORDINATOR)
    m.launch(COORDINATOR, "--role", "coordinator")
    m.run("coordination", "status")


def maintenance(m):
    m.run("region", "drain", "sh", "--to", "hk,ca")
    c.check(not re.search(r"\bsh\b", m.says("user", "list") + m.says("group", "list")), "nobody is left")
    m.await_status("ready, drained")
    m.stop_region("sh")
    talks(m)
    m.start_region("sh")
    m.await_status("ready, drained")
    m.run("region", "undrain", "sh")
    m.run("region", "refill", "sh")
    lives(m, "alice", "sh")
    c.check("drain" in m.says("history", "show", 1), "the account")


def adding_a_region(m):
    m.text += "\n" + m.elsewhere(table_of(m, "ca")).replace('"ca"', '"tk"').replace("incarnation = 3", "incarnation = 5")
    m.make("tk", "sh")
    m.start_region("tk")
    for region in REGIONS:
        m.restart(region)
        m.await_ready(region)
    m.await_ready("tk")

    def moved():
        try:
            m.run("user", "migrate", "--from", "sh", "--fraction", 1, "--to", "tk")
            return True
        except c.CommandFailed as refused:
            c.check("has not been heard from" in str(refused), refused)
            return False

    c.wait_for("sh has heard of tk", moved)
    lives(m, "alice", "tk")


def dead_and_back(m):
    m.stop_region("sh", kill=True)
    take_over(m, "sh")
    talks(m)
    c.check("counts up to entry" in m.says("history", "show", 1, "--via", "hk"), "the account")
    m.start_region("sh")
    m.await_log("sh", "tail_given_out")
    former = rejoin(m, "sh")
    lives(m, "alice", "sh")
    m.await_status(f"all entries that only {former} had are reconciled")
    m.stop_region(former)


def daemons_disk_is_lost(m):
    m.stop(m.machine("sh"), kill=True)
    shutil.rmtree(m.place(m.machine("sh")))
    m.start_one("sh")
    m.await_log("sh", "is the disk mounted")
    take_over(m, "sh")
    rejoin(m, "sh")
    lives(m, "alice", "sh")


def write_past_retention(m):
    for _ in range(40):
        m.run("send", "--from", "alice", "--to", "alice", os.urandom(30_000).hex(), "--via", "sh")
    m.await_status("NEEDS BOOTSTRAP")


def needs_a_bootstrap(m):
    m.stop_region("ca")
    write_past_retention(m)
    m.start_region("ca")
    m.await_status("ca NEEDS BOOTSTRAP: it has")
    take_over(m, "ca")
    rejoin(m, "ca")
    lives(m, "carol", "ca")


def heir_was_left_behind(m):
    """sh and ca trim what hk lacks, and die."""
    m.stop_region("hk")
    m.run("record", "put", "alice", "notes", "one", "trimmed", "--via", "sh")
    for to in ("bob", "carol"):
        m.run("send", "--from", "alice", "--to", to, "trimmed", "--via", "sh")
    write_past_retention(m)
    m.run("record", "put", "alice", "notes", "two", "the last", "--via", "sh")
    for region in ("sh", "ca"):
        m.stop_region(region, kill=True)
    m.start_region("hk")
    m.await_ready("hk")
    take_over(m, "sh", "--also-dead", "ca")
    for region in ("sh", "ca"):
        m.start_region(region)
        m.await_log(region, "tail_given_out")
    m.await_log("hk", "tail_trimmed")
    m.await_status("all entries that only sh had are reconciled")
    for key, value in (("one", "trimmed"), ("two", "the last")):
        c.wait_for(f"record {key}", lambda: value in m.says("record", "get", "alice", "notes", key, "--via", "hk"), 10)
    for user in ("bob", "carol"):
        c.wait_for(f"{user} has it once",
                   lambda: m.says("sync", user, "--via", "hk", "--output", "json").count("trimmed") == 1)
    rejoin(m, "sh", others=["hk"])


def trouble_in_the_network(m):
    m.run("region", "block", "hk")
    m.await_status("BLOCKED")
    c.check("UNAVAILABLE" in m.says("send", "--from", "bob", "--to", "alice", "hello", "--timeout", 1), "he is told")
    m.run("region", "unblock", "hk")
    m.run("region", "drain", "hk", "--to", "sh,ca")
    m.run("region", "block", "hk")
    m.run("send", "--from", "bob", "--to", "alice", "hello")
    m.run("region", "unblock", "hk")


def replacing_a_disk(m):
    m.stop(m.machine("sh", 3), kill=True)
    shutil.rmtree(m.place(m.machine("sh", 3)))
    m.start_one("sh", 3, "--replace")
    restored(m, "sh")
    m.stop(m.machine("sh", 1))


def giving_up_a_disk(m):
    m.stop(m.machine("sh", 3))
    m.start_one("sh", 3, "--replace")
    m.await_log("sh", "nothing was replaced", 3)
    m.await_metric("sh", "homeport_replica_admitted", 1, 3)
    disk = re.search(r"--replace (\w{16})", m.log("sh", 3))[1]
    m.does_not_start("in use", "sh", 3, "--replace", disk)
    for replica in (2, 3):
        m.stop(m.machine("sh", replica))
    m.start_one("sh", 3, "--replace", disk)
    m.running[m.machine("sh")].wait(60)
    m.restart("sh")
    m.await_log("sh", "restoration_waits")
    m.start_one("sh", 2)
    m.await_log("sh", "replica_restored")
    shutil.rmtree(f"{m.directory('sh', 3)}.replaced-{disk}")
    m.stop(m.machine("sh", 1))


def replacing_in_one_process(m):
    daemon, command = m.machine("sh"), ("--region", "sh")
    m.stop_region("sh")
    for replica in (1, 2):
        shutil.move(m.directory("sh", replica), m.directory("sh"))
    m.launch(daemon, *command, "--role", "replica", "--replica", 3, "--replace")
    m.await_metric("sh", "homeport_replica_recovering", 1, 3)
    m.stop(daemon)
    m.launch(daemon, *command)
    m.running[daemon].wait(60)
    m.launch(daemon, *command)
    m.await_log("sh", "replica_restored")


def groups(m):
    table = table_of(m, "sh")
    first = table[table.index("[[region.replica]]"):]
    m.text = m.text.replace(first, first + m.elsewhere(first).replace("zone =", "group = 2\nzone ="))
    for replica in (4, 5, 6):
        m.start_one("sh", replica, "--new")
    m.run("queue", "group", "add", "--region", "sh", "--group", 2, "--wait", 60)
    m.run("queue", "group", "drain", "--region", "sh", "--group", 1, "--wait", 600)
    m.run("queue", "group", "list", "--region", "sh")
    for replica in (1, 2, 3):
        m.stop(m.machine("sh", replica))
    m.text = m.text.replace(first, "")
    m.restart("sh")


def store_is_away(m):
    change_for_all(m, "[coordination]\n", '[coordination]\nfence = "lease"\nlease_seconds = 3\n')
    m.stop(COORDINATOR)
    m.await_status("NO WRITES")
    change_for_all(m, '"lease"', '"operator"')


def giving_a_store(m):
    """To a cluster that never had one. A takeover shows that it knows all regions."""
    c.check("no coordination store" in m.says("coordination", "status"), "it has none")
    m.text += "\n" + m.store_table
    m.launch(COORDINATOR, "--role", "coordinator")
    c.check(m.running[COORDINATOR].wait(60) != 0, "a missing directory is refused")
    m.launch(COORDINATOR, "--role", "coordinator", "--new")
    m.run("coordination", "status")
    for region in REGIONS:
        m.restart(region)
        m.await_ready(region)
    m.stop(COORDINATOR)
    m.launch(COORDINATOR, "--role", "coordinator")
    m.run("verify")
    dead_and_back(m)


def packing_entries(m):
    change_for_all(m, 'entries = "zstd"\n', "")
    talks(m)
    change_for_all(m, "[names]", 'entries = "zstd"\n[names]')


def heir_dies_meanwhile(m):
    """While it waits for the lease of sh to be over."""
    change_for_all(m, "[coordination]\n", '[coordination]\nfence = "lease"\nlease_seconds = 10\n')
    m.stop_region("sh", kill=True)
    apply = m.start("region", "failover", "apply", "sh", "--to", "hk", "--confirm=sh")
    c.wait_for("it is begun", lambda: "started by" in m.says("region", "failover", "status"))
    apply.kill()
    apply.wait()
    m.stop(m.machine("hk"), kill=True)
    m.start_one("hk")
    m.await_status(r"(?m)^sh .*dead")
    m.run("region", "failover", "verify", "sh")


def aborting_a_failover(m):
    """It waits, since the lease of sh is not over."""
    change_for_all(m, "[coordination]\n", '[coordination]\nfence = "lease"\nlease_seconds = 60\n')
    m.stop_region("sh", kill=True)
    apply = m.start("region", "failover", "apply", "sh", "--to", "hk", "--confirm=sh")
    c.wait_for("it is begun", lambda: "started by" in m.says("region", "failover", "status"))
    m.start_region("sh")
    m.await_log("sh", "can start only if this failover is aborted")
    m.run("region", "failover", "abort")
    c.check(apply.wait(60) != 0, "who began it is told")
    m.restart("sh")
    m.await_ready("sh")
    lives(m, "alice", "sh")


def failover_is_refused(m):
    """hk lacks entries of sh, so it leaves the decision to an operator."""
    change_for_all(m, "[coordination]\n", '[coordination]\nfence = "lease"\nlease_seconds = 5\nfailover_seconds = 5\n')
    m.run("region", "block", "hk")  # so that nobody takes it over
    m.stop(m.machine("hk"))
    write_past_retention(m)
    m.start_one("hk")
    m.await_status("hk NEEDS BOOTSTRAP: it has")
    m.run("region", "unblock", "hk")
    m.stop_region("sh", kill=True)
    m.await_log("hk", "failover_refused")
    c.wait_for("the journal has it", lambda: re.search("failover.*failed", m.says("history", "--via", "hk")))
    m.start_region("sh")
    m.await_ready("sh")
    lives(m, "alice", "sh")
    return LEFT_BEHIND


def accepting_missing_entries(m):
    m.stop(m.machine("hk"))
    write_past_retention(m)
    m.start_one("hk")
    m.await_status("hk NEEDS BOOTSTRAP: it has")
    for region in ("sh", "ca"):
        m.stop_region(region, kill=True)
    apply = ("region", "failover", "apply", "sh", "--to", "hk", "--also-dead", "ca", "--confirm=sh")
    said = m.says(*apply)
    missing = re.search(r"--max-missing[ =](\d+)", said)
    c.check(missing, said)
    m.run(*apply, "--max-missing", missing[1])
    m.await_ready("hk")
    m.run("region", "failover", "verify", "sh")


def changing_an_address(m):
    gateway = m.table("sh")["gateway"]
    other = m.elsewhere(gateway)
    m.text = m.text.replace(gateway, other)
    c.check("its daemon reports" not in m.says("status"),
            "a daemon that is well is not blamed for a wrong address")
    change_for_all(m, gateway, other)


RUNBOOKS = (moving_users, upgrading, maintenance, adding_a_region, dead_and_back, aborting_a_failover,
            daemons_disk_is_lost, needs_a_bootstrap, heir_was_left_behind, trouble_in_the_network, replacing_a_disk,
            groups, store_is_away, failover_is_refused, changing_an_address, giving_up_a_disk,
            replacing_in_one_process, giving_a_store, packing_entries, heir_dies_meanwhile, accepting_missing_entries,
            *runbook_failures.RUNBOOKS)


def main():
    by_name = {runbook.__name__: runbook for runbook in RUNBOOKS}
    for name in sys.argv[1:] or by_name:
        begun = time.monotonic()
        # These are the runbooks for single daemons that were set up by hand, without certificates.
        with (c.Cluster("sh,hk,ca", nodes=0, secure=False, up=False, retention_bytes=1 << 20, flush_seconds=1) as cluster,
              contextlib.closing(Machines(cluster, has_store=by_name[name] != giving_a_store)) as m):
            m.start_all()
            for user, region in zip(("alice", "bob", "carol"), REGIONS):
                m.run("user", "create", user, "--home", region)
            m.run("verify")
            if by_name[name](m) != LEFT_BEHIND:
                talks(m)
                m.run("verify")
        print(f"ok: {name}, {time.monotonic() - begun:.0f} s", flush=True)


main()
