"""Recovery on real mount points, and a replica on a full btrfs.

Needs root and Debian's btrfs-progs. All mounts are in a mount namespace that ends with the test.
"""

import os
import shutil
import subprocess
import sys
from pathlib import Path

import directories_test as directories
import harness as c
from harness import disks

IN_NAMESPACE = "--in-namespace"
BTRFS_MIB = 256
FAILED_SYNCS_MAX = 2
BODY = b"0123456789abcdef" * 2000


def run(*command):
    done = subprocess.run(command, capture_output=True, text=True, timeout=120)
    c.check(done.returncode == 0, done)


def must_be_possible(*command):
    done = subprocess.run(command, capture_output=True, text=True, timeout=120)
    if done.returncode != 0:
        c.skip(f"cannot run {command[0]} here: {done.stderr.strip()}", optional=True)


class Mounts(directories.Links):
    """Provides volumes as bind mounts, whose contents outlive a failed test."""

    def attach(self, disk, path):
        path.mkdir()
        run("mount", "--bind", disk, path)


def on_mount_points():
    with directories.on_volumes() as cluster:
        directories.recovery_paths(cluster, Mounts(cluster))
        cluster.down()
        run("umount", "--recursive", cluster.data)


class FullReplica:
    """Replica 3 is on a btrfs of its own, and the other two always have space."""

    def __init__(self, cluster):
        self.cluster = cluster
        self.volume = Path(cluster.root, "btrfs")
        self.sent = 0
        image = Path(cluster.root, "btrfs.img")
        image.touch()
        os.truncate(image, BTRFS_MIB << 20)
        run("mkfs.btrfs", "--quiet", "--mixed", image)
        self.volume.mkdir()
        must_be_possible("mount", "-o", "loop", image, self.volume)
        run("btrfs", "subvolume", "create", self.volume / "replica")
        cluster.run("init", *cluster.shape)
        directory = Path(cluster.data, "sh", "replica-3")
        shutil.move(directory / "IDENTITY", self.volume / "replica")
        directory.rmdir()
        directory.symlink_to(self.volume / "replica")

    def process(self):
        return self.cluster.find("replica", "sh", 3)

    def log(self):
        return Path(self.cluster.data, "logs", "replica-sh-3.log").read_text(errors="replace")

    def fill(self):
        # btrfs returns reserved space when it commits a transaction.
        for _ in range(3):
            disks.fill(self.volume / "ballast")
            subprocess.run(["sync", "--file-system", self.volume], timeout=120)

    def send(self, count):
        for _ in range(count):
            self.cluster.run("send", "--from", "alice", "--to", "bob", "--timeout", 100,
                             stdin=b"%06d" % self.sent + BODY)
            self.sent += 1

    def has_caught_up(self):
        region = self.cluster.json("queue", "status", "--region", "sh")["regions"][0]
        replica = region["replicas"][2]
        return (replica["up"] and not replica["full"] and not replica["waiting"]
                and region["mending"] == {"complete": True, "held_nowhere": 0, "lacking": []})

    def survives(self, has_snapshot):
        """A snapshot makes btrfs copy even those files that ask to be overwritten in place. Then a
        sync may fail, after which the replica must end, because it cannot trust its log."""
        if has_snapshot:
            run("btrfs", "subvolume", "snapshot", self.volume / "replica", self.volume / "snapshot")
        restarts_max = self.process()["restarts"] + (FAILED_SYNCS_MAX if has_snapshot else 0)

        def has_not_ended():
            c.check(self.process()["restarts"] <= restarts_max,
                    f"the full disk ends the replica: {self.log()[-1000:]}")
            return True

        def write_to_full_disk():
            self.fill()
            self.send(20)
            address = self.cluster.region("sh")["replica"][2]["http"]
            c.wait_for("the replica reports its full disk", lambda: has_not_ended() and (
                not has_snapshot or self.send(1)
                or self.cluster.metric(address, "homeport_replica_full") == 1))

        write_to_full_disk()
        starts = self.log().count("event=replica_started")
        restarts_max += 1
        self.cluster.kill("replica", "sh", 3)
        c.wait_for("the replica starts on the full disk",
                   lambda: has_not_ended() and self.log().count("event=replica_started") > starts)
        write_to_full_disk()
        (self.volume / "ballast").unlink()
        c.wait_for("the replica catches up", lambda: has_not_ended() and self.has_caught_up(), 180)
        print(f"ok: a full btrfs {'with' if has_snapshot else 'without'} a snapshot", flush=True)


def on_full_btrfs():
    with directories.on_volumes() as cluster:
        replica = FullReplica(cluster)
        cluster.up()
        for user in ("alice", "bob"):
            cluster.run("user", "create", user, "--home", "sh")
        replica.survives(has_snapshot=False)
        replica.survives(has_snapshot=True)

        # Without replica 1, no write commits unless replica 3 stores it.
        first = Path(cluster.data, "sh", "replica-1")
        first.rename(first.with_suffix(".lost"))
        cluster.kill("replica", "sh", 1)
        replica.send(3)
        c.wait_for("each message arrives once, in order", lambda: list(range(replica.sent)) == [
            int(body[:6]) for _, body in cluster.inbox("bob")[0]])
        cluster.down()
        run("umount", replica.volume)


def main():
    if IN_NAMESPACE not in sys.argv:
        if not shutil.which("mkfs.btrfs"):
            c.skip("the Debian package btrfs-progs is not installed", optional=os.geteuid() != 0)
        must_be_possible("unshare", "--mount", "true")
        os.execvp("unshare", ["unshare", "--mount", sys.executable, "-B", __file__, IN_NAMESPACE])
    on_mount_points()
    on_full_btrfs()


if __name__ == "__main__":
    main()
