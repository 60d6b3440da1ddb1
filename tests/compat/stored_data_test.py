"""A cluster directory written by a release returns the same results, and accepts new writes.

    stored_data_test.py RELEASE
"""

import sys
from pathlib import Path
from typing import Any

import chat_story
import fixture
import sdk_store
from compare import differences
from harness import REFUSED, Cluster, check
from programs import built_sdk
from releases import RELEASES, SECOND, Release

TAKEN = 16


def changed_results(cluster: Cluster, recorded: list[Any]) -> list[str]:
    """Runs recorded commands again, and returns how their output differs from the recording."""
    return [f"homeport {' '.join(one['command'])}: {difference}" for one in recorded
            for difference in differences(one["output"], cluster.json(*one["command"]))]


def check_replica_logs_are_intact(cluster: Cluster) -> None:
    replicas = sorted(Path(cluster.data).glob("*/replica-*"))
    check(len(replicas) == 12, f"three regions and a former incarnation have replicas: {replicas}")
    for replica in replicas:
        report = cluster.json("queue", "verify", replica)
        check(report["intact"] and report["would_start"], report)


def check_reads_are_unchanged(cluster: Cluster, reads: list[Any]) -> None:
    changes = changed_results(cluster, reads)
    check(reads and not changes, "\n".join(changes))


def check_a_changed_result_is_noticed(cluster: Cluster) -> None:
    doctored = {"command": ["user", "show", "carol"], "output": {"home": "ca"}}
    changes = changed_results(cluster, [doctored])
    check(changes == ['homeport user show carol: .home was "ca" and is "hk"'], changes)


def check_views_show_old_data(cluster: Cluster, reads: list[Any]) -> None:
    """The three views agree with the inboxes and the groups that the release has shown."""
    groups = [read["output"] for read in reads if read["command"][:2] == ["group", "show"]]
    inboxes = {read["command"][1]: read["output"]["messages"] for read in reads
               if read["command"][0] == "sync" and len(read["command"]) == 2}
    check(groups and any(inboxes.values()), "the recording has groups and messages")
    for user, inbox in inboxes.items():
        names = {group["name"] for group in cluster.json("user", "groups", user)["groups"]}
        check(names == {group["name"] for group in groups
                        if any(one["name"] == user for one in group["members"])},
              f"{user} is in {names}")
        conversations: dict[str, list[Any]] = {}
        for message in reversed(inbox):
            if not message.get("recall"):
                peer = message["group"] or message.get("to", message["from"])
                conversations.setdefault(peer, []).append(message)
        listed = {one["with_name"]: one
                  for one in cluster.json("conversation", "list", user)["conversations"]}
        for peer, messages in conversations.items():
            check(peer in listed, f"{user} has no conversation with {peer}: {listed}")
            check_conversation(cluster, user, listed[peer], messages)


def check_conversation(cluster: Cluster, user: str, listed: Any, recorded: list[Any]) -> None:
    def content(message: Any) -> list[Any]:
        return [message.get(key) for key in ("id", "place", "text", "base64", "event", "recalled")]

    def position(item: Any) -> list[int]:
        return [int(part) for part in item["place"].split(".")] if item else []

    option = "--group" if listed["kind"] == "group" else "--with"
    history = cluster.json("conversation", "history", user, option, listed["with_name"])["messages"]
    # The history also has what the user sent without a device, which sync does not show.
    ids = {one["id"] for one in recorded}
    shown = [content(one) for one in history if one["id"] in ids or one["sender_name"] != user]
    check(shown == [content(one) for one in recorded], f"{user}: {history} for {recorded}")
    unread = sum(one["from"] != user and "event" not in one
                 and position(one) > position(listed["read"]) for one in recorded)
    check(listed["last_message"] == history[0] and listed["unread"] == unread,
          f"{user} has {unread} unread messages in {listed}")


def check_retries_deliver_nothing(cluster: Cluster, recording: Any) -> None:
    """Old client message ids return the old message ids, and leave every inbox as it was."""
    check_reads_are_unchanged(cluster, recording["sends"])
    cluster.settle()
    check_reads_are_unchanged(
        cluster, [read for read in recording["reads"] if read["command"][0] == "sync"])


def check_old_tokens_return_only_new_messages(cluster: Cluster, recording: Any) -> None:
    cluster.run("user", "create", "dave", "--home", "ca", "--handle", "dave-handle")
    cluster.run("group", "add", "team", "--by", "bob", "--user", "dave")
    cluster.settle()
    cluster.run("send", "--from", "dave", "--group", "team", "new")
    cluster.settle()
    for command in recording["latest_tokens"]:
        messages = cluster.json(*command)["messages"]
        news = [(one["from"], one.get("event", one.get("text"))) for one in messages]
        check(news == [("bob", "added"), ("dave", "new")], f"{command}: {messages}")


def check_ids_are_not_reused(cluster: Cluster, recording: Any) -> None:
    def ids(block: Any) -> set[int]:
        return {int(block["first"]) + n * int(block["step"]) for n in range(block["count"])}

    for region, old in recording["ids"].items():
        # The command picks a shard at random, and each shard has its own counter.
        for _ in range(4):
            new = cluster.json("id", "allocate", 1000, "--region", region)
            check(ids(old).isdisjoint(ids(new)), f"{region} allocated {old}, and now {new}")


def check_old_rules_still_apply(cluster: Cluster) -> None:
    cluster.run("user", "create", "alice", "--home", "ca", codes=[TAKEN])
    for handle in ("robert", "released"):
        cluster.run("name", "claim", handle, "--user", "dave", codes=[TAKEN])
    cluster.run("send", "--from", "李雷", "--to", "bob", "blocked", codes=[REFUSED])
    cluster.run("group", "join", "team", "--user", "bea", codes=[REFUSED])
    check(cluster.json("device", "register", "bob", "--install", 13)["device"] == 3,
          "an old installation keeps its device number")


def check_old_rows_can_change(cluster: Cluster) -> None:
    record = ("alice", "notes", "one")
    version = cluster.json("record", "get", *record)["version"]
    cluster.run("record", "put", *record, "new", "--if-version", version)
    cluster.run("record", "put", *record, "stale", "--if-version", version, codes=[REFUSED])
    check(cluster.json("record", "get", *record)["value"] == "new", "the record has changed")
    check(cluster.json("recall", "--from", "bea", "--id", 1001)["changed"], "a recall succeeds")

    for conflict in cluster.json("conflict", "list")["conflicts"]:
        cluster.run("conflict", "resolve", conflict["id"], "--keep", "old")
    check(cluster.json("record", "get", "anna", "notes", "one")["value"] == "written in sh",
          "resolving an old conflict restores the failed region's value")
    cluster.run("region", "failback", "sh")
    cluster.settle()
    check(cluster.json("user", "show", "anna")["home"] == "sh", "the failback returns anna to sh")


def main(release: Release) -> None:
    env = fixture.clock_at(fixture.READ_AT)
    with Cluster(create=False, processes=False, env=env) as cluster:
        recording = fixture.unpack(release.directory / fixture.CLUSTER, cluster)
        check_replica_logs_are_intact(cluster)
        cluster.up()
        cluster.settle()
        check_reads_are_unchanged(cluster, recording["reads"])
        check_a_changed_result_is_noticed(cluster)
        check_views_show_old_data(cluster, recording["reads"])
        check_retries_deliver_nothing(cluster, recording)
        if release >= SECOND:
            chat_story.check_feed_continues(cluster, recording["feed"])
            chat_story.check_absences_are_remembered(cluster)
            sdk_store.check_device_resumes(cluster, built_sdk(), recording["sdk"])
            chat_story.check_old_messages_can_change(cluster)
        check_old_tokens_return_only_new_messages(cluster, recording)
        check_ids_are_not_reused(cluster, recording)
        check_old_rules_still_apply(cluster)
        check_old_rows_can_change(cluster)
    print(f"ok: {len(recording['reads'])} reads, {len(recording['sends'])} retries, new writes")


if __name__ == "__main__":
    main(RELEASES[sys.argv[1]])
