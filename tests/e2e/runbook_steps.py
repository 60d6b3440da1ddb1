"""Steps that several runbooks take."""

import os
import sys

import harness as c

sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "scenarios"))
import next_life  # noqa: E402

REGIONS = ("sh", "hk", "ca")
LEFT_BEHIND = "a region is left behind: there is nothing to compare"


def lives(m, user, region):
    def is_there():
        shown = m.json("user", "show", user, "--via", region)
        return shown["home"] == region and "moving" not in shown
    c.wait_for(f"{user} lives in {region}", is_there)


def talks(m):
    words = os.urandom(8).hex()
    m.run("send", "--from", "alice", "--to", "bob", words, "--via", "hk")
    c.wait_for("bob has it once",
               lambda: m.says("sync", "bob", "--via", "hk", "--output", "json").count(words) == 1)


def change_for_all(m, old, new):
    m.text = m.text.replace(old, new)
    for region in REGIONS:
        m.restart(region)
    m.await_ready(*REGIONS)


def take_over(m, region, *more):
    m.run("coordination", "status")
    m.run("region", "failover", "plan", region, "--to", "hk", *more)
    m.run("region", "failover", "apply", region, "--to", "hk", f"--confirm={region}", *more)
    m.run("region", "failover", "verify", region)


def begin_anew(m, region, others=REGIONS):
    m.stop(m.machine(region))
    m.text, former = next_life.begin(m.text, region, m.elsewhere)
    m.start_one(former)
    m.make(region, "hk")
    m.start_region(region)
    for other in others:
        if other != region:
            m.restart(other)
            m.await_ready(other)
    return former


def rejoin(m, region, others=REGIONS):
    former = begin_anew(m, region, others)
    done = m.json("region", "rejoin", region, "--wait", 20)
    c.check(done["former"] == former and done["left"] == 0, done)
    c.check(m.json("conflict", "list")["conflicts"] == [], "no conflict")
    m.run("region", "failback", region)
    return former


def await_whole(m, region):
    c.wait_for("it is whole", lambda: "every replica has all" in m.says("queue", "status", "--region", region))


def restored(m, region):
    """A replica has a new disk: the daemon ends once."""
    m.running[m.machine(region)].wait(60)
    m.restart(region)
    m.await_log(region, "replica_restored")
