"""Writes the archives of a release. $HOMEPORT_BIN must hold that release's programs.

    make_fixture.py RELEASE SOURCE_DIR

SOURCE_DIR is the release's checkout, in which the SDK is built if the release has one.
"""

import contextlib
import os
import sys
import time
from collections.abc import Iterator
from datetime import datetime, timezone
from pathlib import Path
from typing import Any

import chat_story
import fixture
import sdk_store
from harness import Cluster, check, wait_for
from releases import RELEASES, SECOND, Release

USERS = {"alice": "sh", "anna": "sh", "bob": "hk", "bea": "hk", "carol": "ca", "李雷": "ca"}
HANDLES = ["alice-handle", "robert", "team-handle", "first-name", "second-name", "passed-on",
           "released", "unclaimed"]
SHARDS = 2


def create(cluster: Cluster, release: Release) -> None:
    shape = ("--nodes", 3, "--secure") if release >= SECOND else ()
    cluster.run("init", "--shards", SHARDS, *shape)
    cluster.set_keys(retention_hours=24 * 366, retention_bytes=2**63 - 1,
                     inbox_retention_hours=24 * 366, group_retention_days=3660,
                     device_gone_after_days=366, recall_seconds=24 * 3600, delivered_seconds=0)
    cluster.replace("[names]\n", "[names]\nheld_back_days = 3660\n")
    cluster.up()


def write_accounts(cluster: Cluster) -> None:
    for user, home in USERS.items():
        cluster.run("user", "create", user, "--home", home)
    cluster.run("user", "set", "alice", "city=Shanghai", "motto=naïve ☃")
    cluster.run("group", "create", "room", "--home", "hk")
    cluster.run("group", "create", "team", "--home", "sh", "--owner", "alice", "--title", "Team",
                "--handle", "team-handle")
    cluster.settle()
    for user in ("alice", "bob", "carol", "bea"):
        cluster.run("group", "join", "room", "--user", user)
    cluster.run("group", "leave", "room", "--user", "bea")
    for user in ("bob", "carol", "anna"):
        cluster.run("group", "add", "team", "--by", "alice", "--user", user)
    cluster.run("group", "remove", "team", "--by", "alice", "--user", "anna")
    cluster.run("group", "rename", "team", "--by", "alice", "--title", "The team")
    cluster.run("group", "close", "team", "--by", "alice")
    cluster.run("group", "transfer", "team", "--by", "alice", "--user", "bob")
    for user, install in (("bob", 11), ("bob", 12), ("bob", 13), ("alice", 14)):
        cluster.run("device", "register", user, "--install", install, "--name", f"phone {install}")
    cluster.run("device", "remove", "bob", 2)


def write_contacts(cluster: Cluster) -> None:
    for peer in ("bob", "carol", "bea"):
        cluster.run("contact", "ask", "alice", peer, "--text", "It is me.")
    cluster.settle()
    cluster.run("contact", "accept", "bob", "alice")
    cluster.run("contact", "delete", "bea", "alice")
    cluster.run("contact", "remark", "alice", "bob", "from work")
    cluster.run("contact", "block", "bob", "李雷")


def write_handles(cluster: Cluster) -> None:
    for handle, user in (("alice-handle", "alice"), ("robert", "bob"), ("first-name", "carol"),
                         ("passed-on", "anna"), ("released", "bea")):
        cluster.run("name", "claim", handle, "--user", user)
    cluster.run("name", "rename", "first-name", "second-name", "--user", "carol")
    cluster.run("name", "transfer", "passed-on", "--user", "anna", "--to", "bea")
    cluster.run("name", "release", "released", "--user", "bea")


def write_records(cluster: Cluster) -> None:
    for user in ("alice", "anna", "bob", "carol"):
        cluster.run("record", "put", user, "notes", "one", "before")
        cluster.run("record", "put", user, "notes", "two", '{"list": [1, 2]}')
    cluster.run("record", "delete", "bob", "notes", "two")


def send(cluster: Cluster, sends: list[Any], *args: object) -> None:
    """Sends a message, and notes the command so that the test can retry it."""
    command = ["send", "--id", str(1000 + len(sends)), *args]
    sends.append({"command": command, "output": cluster.json(*command)})


def write_messages(cluster: Cluster, sends: list[Any]) -> None:
    for sender in ("alice", "bea", "carol"):
        send(cluster, sends, "--from", sender, "--to", "bob", f"from {sender}")
    send(cluster, sends, "--from", "bob", "--to", "alice", "你好")
    for group in ("room", "team"):
        send(cluster, sends, "--from", "carol", "--group", group, f"to the {group}")
    cluster.run("send", "--from", "bob", "--to", "carol", stdin=bytes(range(256)))
    cluster.run("send", "--from", "bob", "--to", "carol", stdin=b"large " * 10000)
    cluster.run("send", "--from", "alice", "--to", "bob", "--id", 1, "recalled")
    cluster.run("send", "--from", "alice", "--group", "room", "--id", 2, "recalled")
    cluster.settle()
    for message in (1, 2):
        cluster.run("recall", "--from", "alice", "--id", message)
    cluster.run("read", "bob", "--with", "alice")
    cluster.run("read", "bob", "--group", "room")


def take_tokens(cluster: Cluster) -> list[list[str]]:
    """Returns commands that continue a sync from the present state of some inboxes."""
    cluster.settle()
    commands = [["sync", "alice"], ["sync", "carol"], ["sync", "bob", "--device", "1"]]
    return [[*command, "--snapshot", cluster.json(*command)["snapshot"]] for command in commands]


def fail_over_and_rejoin(cluster: Cluster, sends: list[Any]) -> None:
    """Region sh fails with writes that no other region has, and its successor overwrites some."""
    for region in ("hk", "ca"):
        cluster.run("region", "kill", region)
    send(cluster, sends, "--from", "alice", "--to", "bob", "only sh has this")
    for key in ("one", "two"):
        cluster.run("record", "put", "anna", "notes", key, "written in sh")
    cluster.run("user", "set", "anna", "city=sh")
    cluster.run("region", "kill", "sh")
    for region in ("hk", "ca"):
        cluster.run("region", "start", region)
    wait_for("hk and ca are ready", lambda: sum(
        region["ready"] for region in cluster.json("status")["regions"]) == 2)
    cluster.run("region", "failover", "apply", "sh", "--to", "hk", "--confirm=sh")

    for key in ("one", "two"):
        cluster.run("record", "put", "anna", "notes", key, "written in hk", "--via", "hk")
    cluster.run("user", "set", "anna", "city=hk", "--via", "hk")
    send(cluster, sends, "--from", "alice", "--to", "bob", "after the failover", "--via", "hk")
    rejoined = cluster.json("region", "rejoin", "sh")
    check(rejoined["conflicts"] == 3 and rejoined["left"] == 0, rejoined)
    cluster.settle()
    conflicts = {one["what"]: one["id"] for one in cluster.json("conflict", "list")["conflicts"]}
    cluster.run("conflict", "resolve", conflicts["record notes/two"], "--keep", "old")
    cluster.run("user", "migrate", "alice", "--to", "sh")


def read_commands(cluster: Cluster) -> list[list[str]]:
    """Returns the commands whose output must not depend on the build that reads the data."""
    commands = [["conflict", "list"], ["history"], ["region", "failover", "status"],
                ["name", "lost"], ["name", "partition", "list"], ["group", "show", "room"],
                ["group", "show", "team"], ["name", "list", "--group", "team"],
                ["sync", "bob", "--device", "3"]]
    for region in ("sh", "hk", "ca"):
        commands += [[*command, "--via", region] for command in (
            ["user", "list"], ["group", "list"], ["name", "show", "robert"],
            ["record", "get", "anna", "notes", "two", "--any"])]
    for user in USERS:
        commands += [["user", "show", user], ["sync", user], ["contact", "list", user],
                     ["device", "list", user], ["name", "list", "--user", user],
                     ["record", "list", user, "notes"]]
    commands += [["record", "get", user, "notes", "one"] for user in ("alice", "anna", "carol")]
    commands += [["name", "show", handle, "--latest"] for handle in HANDLES]
    commands += [["conflict", "show", conflict["id"]]
                 for conflict in cluster.json("conflict", "list")["conflicts"]]
    return commands


@contextlib.contextmanager
def archiving(cluster: Cluster, backups: Path) -> Iterator[None]:
    """Takes a backup before the block, and archives the streams until after it."""
    def archived_until() -> str:
        return cluster.json("backup", "list", "--from", backups)["backups"][-1]["archived_until"]

    with cluster.start("backup", "create", "--to", backups, "--continuous"):
        wait_for("the backup is taken", lambda: any(backups.glob("backups/*.json")))
        yield
        now = datetime.fromtimestamp(time.time() + int(cluster.env["FAKETIME"]), timezone.utc)
        wait_for("the archive has caught up", lambda: (archived_until() or "") > now.isoformat())


def write_cluster(cluster: Cluster, release: Release, source: Path) -> None:
    sends: list[Any] = []
    recording: dict[str, Any] = {"sends": sends}
    directories = [cluster.data]
    create(cluster, release)
    for write in (write_accounts, write_contacts, write_handles, write_records):
        write(cluster)
    write_messages(cluster, sends)
    old_tokens = take_tokens(cluster)
    cluster.run("user", "migrate", "carol", "--to", "hk")
    send(cluster, sends, "--from", "carol", "--to", "alice", "after the migration")
    cluster.settle()
    fail_over_and_rejoin(cluster, sends)
    send(cluster, sends, "--from", "alice", "--group", "team", "after the rejoin")
    recording["ids"] = {region: cluster.json("id", "allocate", 100, "--region", region)
                        for region in ("sh", "hk", "ca")}
    for command in old_tokens:
        cluster.run(*command)  # The first sync of a device acknowledges its token.
    cluster.settle()
    commands = read_commands(cluster) + old_tokens
    if release >= SECOND:
        directories.append(Path(cluster.root, "backups"))
        _, cursor = chat_story.read_feed(cluster, "now")
        with archiving(cluster, directories[-1]):
            chat_story.write(cluster)
            recording["sdk"] = sdk_store.record(cluster, source / "sdk" / "typescript")
            cluster.settle()
        recording["feed"] = {"cursor": cursor, "events": chat_story.read_feed(cluster, cursor)[0]}
        commands += chat_story.read_commands(cluster)
    recording["latest_tokens"] = take_tokens(cluster)
    recording["reads"] = [{"command": one, "output": cluster.json(*one)} for one in commands]
    cluster.settle()
    cluster.run("down")
    fixture.pack(release.directory / fixture.CLUSTER, recording, *directories)


def write_plan(cluster: Cluster, release: Release) -> None:
    plan = cluster.json("cluster", "plan", release.directory / "topology.toml")
    processes = {host["host"]: host["processes"] for host in plan["hosts"]}
    fixture.pack(release.directory / fixture.PLAN, {"processes": processes}, cluster.data)


def main() -> None:
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    release = RELEASES[sys.argv[1]]
    # The directory's path is stored in cluster.toml, so it must say nothing about this machine.
    os.environ["HOMEPORT_TMP"] = "/tmp"
    env = fixture.clock_at(fixture.WRITTEN_AT)
    if release >= SECOND:
        with Cluster(create=False, processes=False, env=env) as cluster:
            write_plan(cluster, release)
    with Cluster(create=False, processes=False, env=env) as cluster:
        write_cluster(cluster, release, Path(sys.argv[2]).resolve())


if __name__ == "__main__":
    main()
