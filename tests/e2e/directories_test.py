"""Data directories as operators provide, copy and move them, and as a power cut leaves them.

volumes_test.py runs the same recovery paths on mount points.

    directories_test.py [links] [copies]
"""

import os
import re
import shutil
import struct
import subprocess
from pathlib import Path

import harness as c

LOST_AND_FOUND = "lost+found"
REGION_PARTS = ("", "store", "relay", "replica-1", "replica-2", "replica-3")
SECONDS = 120


class Links:
    """Provides volumes as symbolic links to directories that hold a lost+found."""

    def __init__(self, cluster):
        self.cluster = cluster
        self.disks = {}  # The directory that holds the data, by the path that Homeport uses.

    def attach(self, disk, path):
        path.symlink_to(disk)

    def provide(self, name):
        path = Path(self.cluster.data, name)
        disk = Path(self.cluster.root, "disks", str(len(self.disks)))
        (disk / LOST_AND_FOUND).mkdir(parents=True, mode=0o700)
        self.attach(disk, path)
        self.disks[path] = disk

    def provide_region(self, directory):
        for part in REGION_PARTS:
            self.provide(f"{directory}/{part}")

    def check_in_use(self):
        for path, disk in self.disks.items():
            c.check(path.samefile(disk), f"{path} is no longer the volume that was provided")
            c.check((disk / LOST_AND_FOUND).is_dir(), f"{path} has lost its {LOST_AND_FOUND}")
            c.check(len(os.listdir(disk)) > 1, f"nothing was written to {path}")


def erase(volume):
    for entry in volume.iterdir():
        if entry.name != LOST_AND_FOUND:
            shutil.rmtree(entry) if entry.is_dir() else entry.unlink()


class Story:
    """A cluster on volumes. Each step sends a message and checks that none was lost."""

    def __init__(self, cluster, volumes):
        self.cluster = cluster
        self.volumes = volumes
        self.replica = Path(cluster.data, "sh", "replica-3")
        self.sent = []

    def serves(self, step):
        self.cluster.run("send", "--from", "alice", "--to", "bob", step, "--timeout", 100)
        self.sent.append(step)
        c.wait_for(f"bob has {self.sent}", lambda: self.cluster.texts("bob") == self.sent)
        self.volumes.check_in_use()
        print(f"ok: {step}", flush=True)

    def third_replica(self):
        return self.cluster.json("queue", "status", "--region", "sh")["regions"][0]["replicas"][2]

    def await_new_disk(self, old):
        def is_restored():
            replica = self.third_replica()
            return (replica["up"] and replica["disk"] != old and not replica["waiting"]
                    and not replica["recovering"])
        c.wait_for("replica 3 is restored on a new disk", is_restored, SECONDS)

    def every_role(self):
        for name in ("", "coordination", "coordination/store"):
            self.volumes.provide(name)
        self.volumes.provide_region("sh")
        self.cluster.up(*self.cluster.shape)
        for user in ("alice", "bob"):
            self.cluster.run("user", "create", user, "--home", "sh")
        self.serves("every role")

    def replace(self, *disk):
        with self.cluster.start_daemon("--region", "sh", "--role", "replica", "--replica", 3,
                                       "--replace", *disk) as replica:
            replica.wait_for("the replica starts", lambda: "replica_started" in replica.said())
        self.cluster.up()

    def replace_lost_disk(self):
        old = self.third_replica()["disk"]
        self.cluster.down()
        erase(self.replica)
        self.replace()
        self.await_new_disk(old)
        self.serves("a replacement on a fresh volume")

    def replace_named_disk(self):
        old = self.third_replica()["disk"]
        self.cluster.down()
        self.replace(old)
        self.await_new_disk(old)
        c.check((self.replica / f"replaced-{old}" / "IDENTITY").exists(), "the old data is kept")
        shutil.rmtree(self.replica / f"replaced-{old}")
        self.serves("a replacement of a named disk")

    def restore_backup(self):
        old = self.third_replica()["disk"]
        backup = Path(self.cluster.root, "backup")
        self.cluster.down()
        shutil.copytree(self.replica, backup)
        self.cluster.up()
        self.serves("after the backup")
        self.cluster.down()
        erase(self.replica)
        shutil.copytree(backup, self.replica, dirs_exist_ok=True)
        self.cluster.up()
        self.await_new_disk(old)
        self.serves("a replica restored from a backup")

    def add_region(self):
        self.volumes.provide_region("hk")
        self.cluster.run("region", "add", "hk", timeout=300)
        self.cluster.run("user", "migrate", "bob", "--to", "hk")
        self.serves("region add")

    def rejoin(self):
        self.cluster.run("region", "kill", "hk")
        self.cluster.run("region", "failover", "apply", "hk", "--to", "sh", "--confirm=hk")
        self.volumes.provide_region("hk-5")  # It is named after the new incarnation.
        self.cluster.run("region", "rejoin", "hk", timeout=300)
        region = self.cluster.config()["region"][1]
        c.check(region["directory"] == "hk-5", f"the new incarnation uses the volumes: {region}")
        self.serves("region rejoin")


def recovery_paths(cluster, volumes):
    story = Story(cluster, volumes)
    story.every_role()
    story.replace_lost_disk()
    story.replace_named_disk()
    story.restore_backup()
    story.add_region()
    story.rejoin()
    c.wait_for("all regions are equal", cluster.equal, SECONDS)


def on_volumes(**options):
    """The volumes are those of a single daemon's directory. The test creates the cluster."""
    return c.Cluster("sh", nodes=0, shards=1, create=False, on_disk=True, **options)


def users(cluster):
    return {user["name"] for user in cluster.json("user", "list")["users"]}


def modification_times(directory):
    return {path: path.stat().st_mtime_ns for path in Path(directory).rglob("*")}


def set_data(cluster, value):
    config = Path(cluster.data, "cluster.toml")
    config.write_text(re.sub(r"(?m)^data = .*$", f'data = "{value}"', config.read_text()))


def copy_and_move(cluster, data, name):
    """`data` is the value of that key in cluster.toml. The cluster is down before and after."""
    set_data(cluster, data)
    original = cluster.data
    untouched = modification_times(original)
    cluster.data = shutil.copytree(original, f"{cluster.root}/{name}-copy")
    cluster.up()
    cluster.run("user", "create", name, "--home", "sh")
    cluster.down()
    c.check(modification_times(original) == untouched, "the copy has written to the original")

    shutil.rmtree(original)
    cluster.data = shutil.move(cluster.data, f"{cluster.root}/{name}-moved")
    cluster.up()
    c.check({"alice", name} <= users(cluster), "the moved directory has all users")
    cluster.down()
    c.check(not os.path.exists(original), "the original directory was created again")
    print(f"ok: copied and moved with {name} `data`", flush=True)


def copy_beside_running_original(cluster):
    """Both have the same ports, so the original's processes could pass for those of the copy."""
    copy = shutil.copytree(cluster.data, f"{cluster.root}/beside")
    cluster.up()
    try:
        done = subprocess.run([cluster.bin, "up", "--detach", "--data", copy], capture_output=True,
                              text=True, timeout=180)
    finally:
        subprocess.run([cluster.bin, "down", "--data", copy], capture_output=True, timeout=SECONDS)
    c.check(done.returncode != 0 and "stop the original" in done.stderr, done)
    c.check("alice" in users(cluster), "the original still serves")


def coordination_rows(cluster):
    with cluster.start_daemon("--role", "coordinator") as coordinator:
        address = cluster.config()["coordination"]["http"]
        coordinator.wait_for("the coordinator serves",
                             lambda: cluster.fetch(address, "/metrics")[0])
        return cluster.json("coordination", "list")["rows"]


def torn_write_ahead_log(cluster):
    """The cluster is up, so that the newest log holds acknowledged writes."""
    rows = cluster.json("coordination", "list")["rows"]
    cluster.down()
    store = Path(cluster.data, "coordination", "store")
    intact = shutil.copytree(store, Path(cluster.root, "intact-store"))
    log = max(store.glob("*.log"))
    records = log.read_bytes()

    def with_log(content):
        shutil.rmtree(store)
        shutil.copytree(intact, store)
        log.write_bytes(content)

    # A record begins with its checksum, its length and its type. Type 1 is a whole write.
    header = struct.pack("<IHB", 0x12345678, 90, 1)
    for name, tail in {"a part of a header": header[:5],
                       "a short payload": header + b"\x07" * 30,
                       "a payload that ends in zeros": header + b"\x07" * 30 + bytes(60),
                       "a payload of zeros": header + bytes(90),
                       "only zeros": bytes(97)}.items():
        with_log(records + tail)
        c.check(coordination_rows(cluster) == rows, f"the rows have changed after {name}")

    first_record_bytes = len(header) + struct.unpack_from("<H", records, 4)[0]
    c.check(first_record_bytes < len(records), "the log has more than one record")
    damaged = bytearray(records)
    damaged[len(header)] ^= 0xff
    with_log(damaged)
    with cluster.start_daemon("--role", "coordinator") as coordinator:
        code = coordinator.wait(SECONDS)
        c.check(code > 0 and "checksum" in coordinator.said(),
                f"damage to an acknowledged write is refused: {code} {coordinator.said()}")

    with_log(records + header + bytes(90))
    cluster.up()
    cluster.run("user", "create", "bob", "--home", "sh")
    print("ok: a torn write-ahead log", flush=True)


def links():
    with on_volumes(processes=False) as cluster:
        recovery_paths(cluster, Links(cluster))


def copies():
    with c.Cluster("sh", shards=1) as cluster:
        cluster.run("user", "create", "alice", "--home", "sh")
        torn_write_ahead_log(cluster)
        cluster.down()
        copy_and_move(cluster, cluster.data, "absolute")  # As release 9b9a805 writes it.
        copy_and_move(cluster, ".", "relative")
        copy_beside_running_original(cluster)


if __name__ == "__main__":
    c.main(alone=(links, copies))
