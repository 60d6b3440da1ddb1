"""Eight clients in three regions claim the same names while a region dies and another one goes on for it: each name has
exactly one winner, and all others are told whose it is. If the region takes claims with it, a name
may be won again: after its return one of the two has it, and the other is told."""

import atexit
import json
import os
import subprocess

import harness as c

NAMES = int(os.environ.get("HOMEPORT_NAMES", "10000"))


def begin_race(cluster, names, *more):
    program = os.path.join(os.environ["HOMEPORT_BIN"], "homeport-claims")
    command = [program, "--config", f"{cluster.data}/cluster.toml", "--names", str(names), *more]
    race = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
    atexit.register(race.kill)  # also when the test fails
    c.check("done" in json.loads(race.stdout.readline()), "they are at it")
    return race


def fail_over(cluster, *more):
    done = cluster.json("region", "failover", "apply", "ca", "--to", "hk", "--confirm=ca", *more)
    print(f"failover: {done}", flush=True)
    return done


def end_race(cluster, race):
    result = json.loads(race.stdout.readline())
    print(f"names: {result}", flush=True)
    c.check(race.wait(60) == 0 and result["wrong"] == 0, "each name has one owner, whom all know")
    c.wait_for("all regions are equal", cluster.equal, 120)


def two_replicas_are_left(cluster):
    """So all that it acknowledged is brought over, and no name is won twice."""
    race = begin_race(cluster, NAMES // 10)
    cluster.kill("replica", "ca", 1)
    cluster.kill_region("ca", replicas=False)
    c.check(fail_over(cluster)["missing"] == 0, "nothing is missing")
    end_race(cluster, race)


def all_of_it_dies(cluster):
    box = cluster.wan
    box("set *<>* delay_ms=0 mbit_per_s=0")
    race = begin_race(cluster, NAMES, "--forgets")
    box("cut ca>*")  # what it acknowledges from here on is only on its own disks
    cluster.run("id", "allocate", 1, "--region", "ca", "--via", "ca")  # at least one commit
    cluster.kill_region("ca")
    box("reset ca<>*")
    box("heal ca<>*")
    fail_over(cluster, "--max-missing", 1_000_000)
    c.check("waits" in json.loads(race.stdout.readline()), "all claims are answered without it")
    back = cluster.json("region", "rejoin", "ca", timeout=300)
    print(f"rejoin: {back}", flush=True)
    c.check(back["tail_entries"] > 0 and back["left"] == 0, back)
    c.wait_for("all regions are at rest", cluster.equal, 120)
    race.stdin.write(b"\n")
    race.stdin.flush()
    end_race(cluster, race)


def main():
    # homeport-claims has no TLS.
    with c.Cluster("sh,hk,ca", secure=False, restart=False) as cluster:
        two_replicas_are_left(cluster)
    with c.Cluster("sh,hk,ca", secure=False, restart=False, wan=True) as cluster:
        all_of_it_dies(cluster)


main()
