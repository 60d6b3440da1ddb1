"""A region's whole directory, replicas included, is copied; the region goes on; the copy is put back. It gives no id
again, finds out by the others that it is old, is taken over, and comes back with all that was acknowledged."""

import contextlib
import os
import re
import shutil
import signal
import subprocess
import tomllib
import urllib.error
import urllib.request

import cluster as c


class Daemon:
    """Region sh, all of it in one process."""

    def __init__(self, cluster):
        self.log_name = os.path.join(cluster.root, "by-hand.log")
        with open(self.log_name, "ab") as log:
            self.process = subprocess.Popen(
                [os.path.join(os.environ["HOMEPORT_BIN"], "homeportd"), "--config", f"{cluster.data}/cluster.toml", "--region", "sh"],
                stdout=log, stderr=log)

    def log(self):
        with open(self.log_name, errors="replace") as log:
            return log.read()

    def kill(self):
        self.process.kill()
        self.process.wait()


def readiness(cluster):
    with open(f"{cluster.data}/cluster.toml", "rb") as config:
        address = next(r["http"] for r in tomllib.load(config)["region"] if r["name"] == "sh")
    try:
        with urllib.request.urlopen(f"http://{address}/readyz", timeout=10) as answer:
            return answer.read().decode()
    except urllib.error.HTTPError as refused:
        return refused.read().decode()
    except OSError:
        return ""


def send(cluster, first, last):
    for n in range(first, last):
        cluster.run("send", "--from", "alice", "--to", "bob", f"message {n}")


@contextlib.contextmanager
def others_stand_still(cluster):
    """Nobody can tell the region that it is behind."""
    others = [cluster.find("region", region)["pid"] for region in ("hk", "ca")]
    c.check(all(pid > 0 for pid in others), "they run")
    for pid in others:
        os.kill(pid, signal.SIGSTOP)
    try:
        yield
    finally:
        for pid in others:
            os.kill(pid, signal.SIGCONT)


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
    for told in (daemon.log(), readiness(cluster)):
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
    with c.Cluster(up=False) as cluster:
        cluster.run("up", "--detach", "--processes", "--no-restart", "--shards", 4, timeout=180)
        cluster.run("user", "create", "alice", "--home", "sh")
        cluster.run("user", "create", "bob", "--home", "hk")
        send(cluster, 0, 5)
        c.wait_for("all is replicated", cluster.equal)
        cluster.kill_region("sh")
        directory, backup = os.path.join(cluster.data, "sh"), os.path.join(cluster.root, "backup")
        shutil.copytree(directory, backup)

        daemon = Daemon(cluster)
        try:
            send(cluster, 5, 6)  # one message less is enough
            c.wait_for("all is replicated", cluster.equal)
            c.check("region_is_over" not in daemon.log(), "a restart is no old copy")
            with others_stand_still(cluster):
                given = fresh_ids(cluster)
                daemon.kill()
                shutil.rmtree(directory)
                os.rename(backup, directory)
                daemon = Daemon(cluster)
                again = given & fresh_ids(cluster)
                c.check(not again, f"{len(again)} ids are given twice")
            c.check(daemon.process.wait(60) != 0, "it does not go on")
            c.check("restored from an old copy" in daemon.log(), daemon.log()[-2000:])
            daemon = Daemon(cluster)
            c.wait_for("it says why it does not serve", lambda: "old copy" in readiness(cluster))
            take_over, rejoin = commands_told(cluster, daemon)
            fail_over(cluster, take_over)
        finally:
            daemon.kill()
        cluster.json(*rejoin, timeout=300)
        send(cluster, 6, 11)
        c.wait_for("all regions are equal", cluster.equal, 120)
        texts = [body.decode() for _, body in cluster.inbox("bob")[0]]
        c.check(texts == [f"message {n}" for n in range(11)], f"each once, in order: {texts}")


main()
