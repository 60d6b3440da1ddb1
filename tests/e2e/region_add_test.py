"""Regions are added to a running cluster while messages flow: nothing is lost, users live there, all regions are equal."""

import json
import os
import re
import signal
import subprocess

import harness as c


def failed(cluster, code, *args):
    try:
        cluster.run(*args)
    except c.CommandFailed as failure:
        c.check(failure.exit_code == code, f"{args}: exit {failure.exit_code}, not {code}: {failure.stderr}")
        return failure.stderr
    raise AssertionError(f"{args} went well")


def regions(cluster):
    with open(os.path.join(cluster.data, "cluster.toml")) as config:
        return re.findall(r'(?m)^\[\[region\]\]\nname = "([a-z0-9-]+)"', config.read())


def refused(cluster):
    c.check("region sh already exists" in failed(cluster, 18, "region", "add", "sh"),
            "a name that is taken")
    c.check("is not a valid region name" in failed(cluster, 18, "region", "add", "T K"), "no name")
    c.check("there is no region xx" in failed(cluster, 18, "region", "add", "tk", "--from", "xx"), "no source")
    other = os.path.join(cluster.data, "tk")
    os.mkdir(other)
    with open(os.path.join(other, "precious"), "w"):
        pass
    c.check("is not empty" in failed(cluster, 18, "region", "add", "tk"), "a directory that has something")
    os.remove(os.path.join(other, "precious"))
    c.check(regions(cluster) == ["sh", "hk"], "nothing was changed")


def added_by_two(cluster):
    """Two operators at once: one of them adds it, the other one is told so and looks on."""
    both = [subprocess.Popen(cluster.command(["region", "add", "tk", "--from", "hk", "--nodes", 3, "--output", "json"]),
                             stdout=subprocess.PIPE, stderr=subprocess.PIPE) for _ in range(2)]
    ended = [(*one.communicate(timeout=240), one.returncode) for one in both]
    c.check([code for _, _, code in ended] == [0, 0], ended)
    told = [b"tk is already being added, by " in talk for _, talk, _ in ended]
    c.check(sorted(told) == [False, True], ended)
    (record,) = cluster.json("history")["history"]
    c.check(record["kind"] == "add" and record["state"] == "done", record)
    return json.loads(ended[told.index(False)][0])


def added(cluster, traffic):
    """The supervisor is told nothing: it reads the configuration. Daemons start again one by one; messages go on."""
    before = {r: set(cluster.pids(r)) for r in ("sh", "hk")}
    answer = added_by_two(cluster)
    c.check(answer["region"] == "tk" and answer["from"] == "hk" and answer["journal"] > 0, f"{answer}")
    c.check(answer["incarnation"] == 4, "a number is left out, so that names stay where they are")
    c.check(regions(cluster) == ["sh", "hk", "tk"], "it is a region")
    c.check(all(pids.isdisjoint(cluster.pids(r)) for r, pids in before.items()), "the others know it")
    traffic.flows("afterwards")


def lived_in(cluster, region):
    """Users are born there, move there, and everybody reaches them."""
    cluster.run("user", "create", f"carol-{region}", "--home", region)
    cluster.run("send", "--from", "bob", "--to", f"carol-{region}", "welcome")
    cluster.run("send", "--from", f"carol-{region}", "--to", "dave", f"from {region}")
    c.wait_for("carol has it", lambda: [body for _, body in cluster.inbox(f"carol-{region}")[0]] == [b"welcome"])
    cluster.run("user", "migrate", "dave", "--to", region)
    c.wait_for("dave has it, and lives there",
               lambda: f"from {region}".encode() in [body for _, body in cluster.inbox("dave")[0]])


def knows(cluster, region, user, home):
    try:
        shown = cluster.json("user", "show", user, "--via", region)
    except c.CommandFailed:
        return False
    return shown["home"] == home and not shown.get("moving")


def added_with_deaths(cluster):
    """A second one, from the first; every daemon is killed once while it is added."""
    command = cluster.start("region", "add", "sg", "--from", "tk", "--nodes", 3)
    c.wait_for("it is a region", lambda: "sg" in regions(cluster))
    command.send_signal(signal.SIGKILL)  # nobody needs it any more
    command.wait()
    for region in ("sg", "tk", "sh", "hk"):
        cluster.crash(region)
    cluster.run("user", "create", "erin", "--home", "sg", "--timeout", "110")
    # A killed daemon has lost its unflushed rows, and serves older reads until it has replayed them.
    for region in ("sg", "tk", "sh", "hk"):
        c.wait_for(f"{region} has caught up", lambda: knows(cluster, region, "erin", "sg")
                   and knows(cluster, region, "dave", "tk"), 120)


def started_again(cluster):
    cluster.down()
    cluster.up()
    c.wait_for("all four are ready", lambda: [r.get("ready") for r in cluster.json("status")["regions"]] == [True] * 4)


def main():
    with c.Cluster(shards=1) as cluster:
        for user in ("bob", "dave"):
            cluster.run("user", "create", user, "--home", "hk")
        refused(cluster)
        print("ok: refused", flush=True)
        with c.Traffic(cluster, {"alice": "sh"}, native=["alice"]) as traffic:
            added(cluster, traffic)
            print("ok: added", flush=True)
            lived_in(cluster, "tk")
            print("ok: lived_in tk", flush=True)
            added_with_deaths(cluster)
            print("ok: added_with_deaths", flush=True)
            lived_in(cluster, "sg")
            traffic.stop()
            started_again(cluster)
        print("ok: equal", flush=True)


main()
