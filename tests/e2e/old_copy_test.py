"""A region's whole directory, replicas included, is copied; the region goes on; the copy is put back. It gives no id
again, finds out by the others that it is old, is taken over, and comes back with all that was acknowledged."""

import os
import re
import shutil
import signal

import harness as c


def readiness(cluster):
    return cluster.fetch(cluster.region("sh")["http"], "/readyz")[1]


def send(cluster, first, last):
    for n in range(first, last):
        cluster.run("send", "--from", "alice", "--to", "bob", f"message {n}")


def fresh_ids(cluster):
    """Of all shards: each command chooses one."""
    ids = set()
    for _ in range(12):
        block = cluster.json("id", "allocate", "1000", "--region", "sh", "--via", "sh")
        ids |= {int(block["first"]) + n * block["step"] for n in range(block["count"])}
    return ids


def commands_told(cluster, daemon):
    """The daemon and `status` tell the same two, to be typed as they stand."""
    status = cluster.run("status").decode()
    commands = re.findall(r"`homeport (region [^`]+)`", status)
    c.check("old copy" in status and len(commands) == 2, status)
    for told in (daemon.said(), readiness(cluster)):
        c.check(all(command in told for command in commands), told[-2000:])
    return [command.split() for command in commands]


def fail_over(cluster, command):
    """The rollback destroyed the entries of `fresh_ids`. If the stopped regions had been sent their
    commit index but not the entries, the failover rightly asks the operator to accept that loss."""
    try:
        cluster.run(*command)
    except c.CommandFailed as refused:
        missing = re.search(r"--max-missing (\d+)", str(refused))
        c.check(missing and int(missing[1]) <= 12, refused)
        cluster.run(*command, "--max-missing", missing[1])


def main():
    # Only a single daemon has the whole region in one directory.
    with c.Cluster("sh,hk,ca", nodes=0, shards=4, restart=False) as cluster:
        cluster.run("user", "create", "alice", "--home", "sh")
        cluster.run("user", "create", "bob", "--home", "hk")
        send(cluster, 0, 5)
        c.wait_for("all is replicated", cluster.equal)
        cluster.kill_region("sh")
        directory, backup = os.path.join(cluster.data, "sh"), os.path.join(cluster.root, "backup")
        shutil.copytree(directory, backup)

        daemon = cluster.start_daemon("--region", "sh")
        try:
            send(cluster, 5, 6)  # one message less is enough
            c.wait_for("all is replicated", cluster.equal)
            c.check("region_is_over" not in daemon.said(), "a restart is no old copy")
            with c.paused(*cluster.pids("hk"), *cluster.pids("ca")):  # Nobody can tell the region that it is behind.
                given = fresh_ids(cluster)
                daemon.end(signal.SIGKILL)
                shutil.rmtree(directory)
                os.rename(backup, directory)
                daemon = cluster.start_daemon("--region", "sh")
                again = given & fresh_ids(cluster)
                c.check(not again, f"{len(again)} ids are given twice")
            c.check(daemon.wait(60) != 0, "it does not go on")
            c.check("restored from an old copy" in daemon.said(), daemon.said()[-2000:])
            daemon = cluster.start_daemon("--region", "sh")
            c.wait_for("it says why it does not serve", lambda: "old copy" in readiness(cluster))
            take_over, rejoin = commands_told(cluster, daemon)
            fail_over(cluster, take_over)
        finally:
            daemon.end(signal.SIGKILL)
        cluster.json(*rejoin, timeout=300)
        send(cluster, 6, 11)
        c.wait_for("all regions are equal", cluster.equal, 120)
        texts = [body.decode() for _, body in cluster.inbox("bob")[0]]
        c.check(texts == [f"message {n}" for n in range(11)], f"each once, in order: {texts}")


main()
