"""Backups of real clusters, and the clusters that are restored from them."""

import contextlib
import datetime
import fcntl
import hashlib
import json
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import time

import harness as c
from harness import Traffic, run_stories

BAD_REQUEST, UNAVAILABLE, CORRUPT, RESYNC, REFUSED = 18, 19, 20, 22, 23


def backups_of(cluster):
    return pathlib.Path(cluster.root, "backups")


def files_in(directory):
    return {path: hashlib.sha256(path.read_bytes()).digest()
            for path in directory.rglob("*") if path.is_file()}


def send(cluster, text, sender="alice", to="bob"):
    return cluster.json("send", "--from", sender, "--to", to, text)["id"]


def add_users(cluster):
    return [cluster.json("user", "create", name, "--home", home)["uin"]
            for name, home in (("alice", "sh"), ("bob", "hk"))]


@contextlib.contextmanager
def restored(directory, *options):
    with c.Cluster(create=False) as cluster:
        cluster.report = cluster.json("backup", "restore", "--from", directory, *options)
        cluster.run("up", "--detach")
        yield cluster


@contextlib.contextmanager
def archiving(cluster):
    process = cluster.start("backup", "create", "--to", backups_of(cluster), "--continuous",
                            "--interval", 0.2)
    try:
        c.wait_for("the first backup", lambda: list(backups_of(cluster).glob("backups/*.json")))
        yield
    finally:
        process.terminate()
        code = process.wait(60)
    c.check(code == 0, process.said())


def whole_cluster():
    with c.Cluster() as original:
        issued = add_users(original)
        original.run("group", "create", "team", "--home", "hk")
        for user in ("alice", "bob"):
            original.run("group", "join", "team", "--user", user)
        original.run("name", "claim", "wonderland", "--user", "alice")
        issued.append(send(original, "kept"))
        original.run("send", "--from", "alice", "--group", "team", "to all")
        first = original.json("backup", "create", "--to", backups_of(original))
        c.check(first["missing_entries"] == 0 and not first["unreachable"], first)
        issued.append(send(original, "lost"))
        issued.append(original.json("user", "create", "late", "--home", "sh")["uin"])
        c.wait_for("bob has all", lambda: len(original.texts("bob")) == 3)
        token = original.inbox("bob")[1]["snapshot"]
        with open(f"{original.data}/cluster.toml") as file:
            secret = next(line for line in file if line.startswith("secret")).split('"')[1]
        c.check(not any(secret.encode() in path.read_bytes()
                        for path in files_in(backups_of(original))), "a backup has no secret")

        with restored(backups_of(original)) as copy:
            c.check(copy.report["cluster"] != copy.report["restored_from"], copy.report)
            c.wait_for("the messages", lambda: sorted(copy.texts("bob")) == ["kept", "to all"])
            copy.refused(RESYNC, "restored from a backup", "sync", "bob", "--snapshot", token)
            copy.refused(BAD_REQUEST, "no user", "user", "show", "late")
            copy.refused(16, "TAKEN", "user", "create", "alice", "--home", "hk")
            copy.refused(16, "TAKEN", "name", "claim", "wonderland", "--user", "bob")
            fresh = [send(copy, "new"), copy.json("user", "create", "late", "--home", "sh")["uin"]]
            c.check(min(map(int, fresh)) > max(map(int, issued)), (fresh, issued))
            copy.run("send", "--from", "alice", "--group", "team", "again")
            c.wait_for("new messages", lambda: {"new", "again"} <= set(copy.texts("bob")))
            copy.run("user", "migrate", "alice", "--to", "hk")
            c.check(copy.json("verify")["equal"], "the regions are equal")
            copy.run("status", "--check")
            copy.refused(REFUSED, "holds backups of cluster",
                         "backup", "create", "--to", backups_of(original))
        c.check("new" not in original.texts("bob"), "the original is untouched")


def damage():
    with c.Cluster("sh") as cluster, c.Cluster(create=False) as target:
        directory = backups_of(cluster)
        cluster.run("user", "create", "alice", "--home", "sh")
        cluster.run("bench", "messages", "--seconds", 1, "--from", "sh", "--to", "sh")
        first = cluster.json("backup", "create", "--to", directory)
        before = files_in(directory)

        # An interrupted backup harms nothing, and a second writer is refused meanwhile.
        cluster.run("bench", "messages", "--seconds", 1, "--from", "sh", "--to", "sh")
        slow = cluster.start("backup", "create", "--to", directory, "--rate", "1KiB")
        c.wait_for("it copies", (directory / "objects/partial.tmp").exists)
        cluster.refused(UNAVAILABLE, "another command", "backup", "create", "--to", directory)
        slow.send_signal(signal.SIGKILL)
        slow.wait()
        listed = cluster.json("backup", "list", "--from", directory)["backups"]
        c.check([one["id"] for one in listed] == [first["id"]], listed)
        second = cluster.json("backup", "create", "--to", directory)
        send(cluster, "a little more", to="alice")
        third = cluster.json("backup", "create", "--to", directory)
        c.check(third["written_bytes"] < third["bytes"] / 10, (second, third))
        c.check(before.items() <= files_in(directory).items(), "no file has changed")
        c.check(not list(pathlib.Path(cluster.data).glob("sh/**/snapshots/*")),
                "no checkpoint stays")

        manifest = directory / f"backups/{third['id']}.json"
        needed = json.loads(manifest.read_text())["backup"]["files"]
        largest = directory / "objects" / max(needed, key=lambda one: one["size"])["checksum"]
        for path in (manifest, largest):
            good = path.read_bytes()
            middle = len(good) // 2
            flipped = good[:middle] + bytes([good[middle] ^ 1]) + good[middle + 1:]
            for bad in (flipped, good[:middle], b"", None if path == largest else b"{}"):
                path.unlink() if bad is None else path.write_bytes(bad)
                target.refused(CORRUPT, path.name, "backup", "verify", "--from", directory)
                target.refused(CORRUPT, path.name, "backup", "restore", "--from", directory)
                target.refused(CORRUPT, path.name, "backup", "prune", "--from", directory,
                               "--keep", 1)
                c.check(not pathlib.Path(target.data).exists(), "nothing was written")
                path.write_bytes(good)

        # The next backup repairs a damaged object instead of relying on it.
        largest.write_bytes(b"x" * largest.stat().st_size)
        last = cluster.json("backup", "create", "--to", directory)
        pruned = cluster.json("backup", "prune", "--from", directory, "--keep", 1)
        c.check(pruned["removed"] == [first["id"], second["id"], third["id"]], pruned)
        verified = cluster.json("backup", "verify", "--from", directory)
        c.check(verified["backups"] == [{"id": last["id"], "ok": True}], verified)
        cluster.refused(BAD_REQUEST, "never overwrites", "backup", "restore", "--from", directory)
        cluster.refused(BAD_REQUEST, "not empty", "backup", "create", "--to", cluster.data)
        target.refused(BAD_REQUEST, "is before", "backup", "restore", "--from", directory,
                       "--until", "2001-01-01T00:00:00Z")


def point_in_time():
    with c.Cluster() as original:
        add_users(original)
        with archiving(original):
            send(original, "one")
            original.run("user", "migrate", "alice", "--to", "hk")
            send(original, "two")
            c.wait_for("delivery", lambda: len(original.texts("bob")) == 2)
            moment = datetime.datetime.now(datetime.timezone(datetime.timedelta(hours=8)))
            c.wait_for("a later time", lambda: time.time() > moment.timestamp() + 0.01)
            send(original, "three")
        with restored(backups_of(original), "--until", moment.isoformat()) as copy:
            c.check(copy.texts("bob") == ["one", "two"], copy.texts("bob"))
            c.check(copy.json("user", "show", "alice")["home"] == "hk", "the move is restored")
        with restored(backups_of(original)) as copy:
            c.wait_for("the latest state", lambda: copy.texts("bob") == ["one", "two", "three"])
        segments = sorted(backups_of(original).glob("streams/*/*.seg"))
        segments[0].unlink()
        original.refused(CORRUPT, "segment 1 is missing",
                         "backup", "verify", "--from", backups_of(original))


def under_traffic():
    """Every message that was acknowledged before the backup is delivered once after the restore."""
    with c.Cluster() as original:
        with Traffic(original) as traffic:
            acknowledged = dict(traffic.sent)
            original.run("backup", "create", "--to", backups_of(original))
            traffic.flows("after the backup")
        original.down()
        with restored(backups_of(original)) as copy:
            report = copy.json("verify")
            c.check(report["equal"] and report["nodes"] == 6, report)
            inbox = copy.inbox("receiver")[0]
            for name, count in acknowledged.items():
                got = [int(body) for sender, body in inbox if sender == name.encode()]
                c.check(len(got) >= count and got == list(range(1, len(got) + 1)), (count, got))
            send(copy, "new", "sender0", "receiver")
            c.wait_for("a new message", lambda: "new" in copy.texts("receiver"))


def across_failover():
    """The archive continues after a failover, and a restored cluster can be backed up in turn."""
    with c.Cluster("sh,hk,ca") as original:
        add_users(original)
        with archiving(original):
            send(original, "before")
            original.run("verify")
            original.run("region", "kill", "sh")
            original.run("region", "failover", "apply", "sh", "--to", "ca", "--confirm=sh")
            c.wait_for("a new backup",
                       lambda: len(list(backups_of(original).glob("backups/*.json"))) == 2)
            send(original, "after")
        original.down()
        with restored(backups_of(original)) as copy:
            c.check([one["region"] for one in copy.json("status")["regions"]] == ["hk", "ca"],
                    "the failed region is not restored")
            c.wait_for("both", lambda: copy.texts("bob") == ["before", "after"])
            copy.run("region", "add", "sh", "--nodes", 3)
            copy.run("user", "migrate", "alice", "--to", "sh")
            send(copy, "restored")
            copy.run("backup", "create", "--to", backups_of(copy))
            copy.down()
            with restored(backups_of(copy)) as second:
                send(second, "twice")
                c.wait_for("all", lambda: second.texts("bob")
                           == ["before", "after", "restored", "twice"])
                c.check(second.json("verify")["equal"], "the regions are equal")


def incomplete_archive():
    """The archive claims no time for which it lacks a region, and no move to an unknown one."""
    with c.Cluster() as original:
        add_users(original)
        directory = backups_of(original)
        with archiving(original):
            # Holding the directory's lock keeps the next backup from being taken.
            lock = os.open(directory, os.O_RDONLY)
            fcntl.flock(lock, fcntl.LOCK_EX)
            original.run("region", "add", "eu", "--nodes", 3)
            original.run("user", "migrate", "alice", "--to", "eu")
            original.run("region", "kill", "hk")
            killed_at = datetime.datetime.now(datetime.timezone.utc)
        os.close(lock)
        [backup] = original.json("backup", "list", "--from", directory)["backups"]
        c.check(datetime.datetime.fromisoformat(backup["archived_until"]) <= killed_at, backup)
        original.down()
        with restored(directory) as copy:
            c.check(copy.json("user", "show", "alice")["home"] == "sh", "alice has a live home")
            send(copy, "hello")


def secure():
    with c.Cluster() as original:
        add_users(original)
        send(original, "private")
        directory = backups_of(original)
        for name, role in (("olga", "operator"), ("adam", "admin")):
            original.refused(REFUSED, "", "backup", "create", "--to", directory,
                             "--cert", original.issue(name, role))
        c.check(not directory.exists(), "a refused backup writes nothing")
        original.run("backup", "create", "--to", directory)
        old_token = original.token_file("old", original.token("bob"))
        with restored(directory) as copy:
            c.wait_for("the message", lambda: copy.texts("bob") == ["private"])
            copy.refused(24, "UNAUTHENTICATED", "sync", "bob", "--token-file", old_token)
            shutil.copy(original.certs / "admin.crt", copy.root)
            shutil.copy(original.certs / "admin.key", copy.root)
            done = subprocess.run(copy.command(("user", "list", "--timeout", 1, "--cert",
                                                f"{copy.root}/admin.crt")), capture_output=True)
            c.check(done.returncode != 0, "the original's certificates give no access")


if __name__ == "__main__":
    run_stories(sys.argv[1:], (whole_cluster, damage, point_in_time, under_traffic,
                               across_failover, incomplete_archive, secure))
