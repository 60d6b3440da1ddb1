"""The edits, deletions and changes of membership in a fixture, and what must remain of them."""

import json
from pathlib import Path
from typing import Any

from compare import differences
from harness import BAD_REQUEST, REFUSED, Cluster, check

# These users are away from both groups during an edit and a change of title. Release 7e245da shows
# them those changes, which it must not, so their inboxes and conversations are not recorded.
ABSENT = {"leaver": "sh", "removed": "ca", "returner": "hk"}
GROUPS = ("club", "lounge")


def write_group(cluster: Cluster, group: str, first_id: int) -> None:
    """The club has an owner and a title. The lounge is an open room."""
    def step(*command: object) -> None:
        cluster.run(*command)
        cluster.settle()

    def post(number: int, text: str) -> None:
        step("send", "--from", "owner", "--group", group, "--id", first_id + number, text)

    for user in ("owner", "member", *ABSENT):
        cluster.run("group", "join", group, "--user", user)
    cluster.settle()
    for number in range(3):
        post(number, "draft")
    step("edit", "--from", "owner", "--id", first_id, "edited for all")
    for user in ("leaver", "returner"):
        step("group", "leave", group, "--user", user)
    if group == "club":
        step("group", "remove", group, "--by", "owner", "--user", "removed")
        step("group", "rename", group, "--by", "owner", "--title", "Retitled in their absence")
    else:
        step("group", "leave", group, "--user", "removed")
    step("edit", "--from", "owner", "--id", first_id + 1, "edited in their absence")
    step("recall", "--from", "owner", "--id", first_id + 2)
    post(3, "posted in their absence")
    step("group", "join", group, "--user", "returner")
    post(4, "welcome back")


def write_deletions(cluster: Cluster) -> None:
    cluster.run("group", "create", "doomed", "--home", "ca", "--owner", "member")
    for user in ("deleted", "reborn"):
        cluster.run("user", "create", user, "--home", "hk")
        cluster.settle()
        cluster.run("record", "put", user, "notes", "one", "erased")
        cluster.run("send", "--from", user, "--to", "member", f"from {user}")
    cluster.run("send", "--from", "member", "--group", "doomed", "erased")
    cluster.settle()
    for kind, name in (("user", "deleted"), ("user", "reborn"), ("group", "doomed")):
        cluster.run(kind, "delete", name, f"--confirm={name}")
    cluster.settle()
    cluster.run("user", "create", "reborn", "--home", "ca")


def write(cluster: Cluster) -> None:
    for user, home in {"owner": "hk", "member": "sh", **ABSENT}.items():
        cluster.run("user", "create", user, "--home", home)
        cluster.run("device", "register", user, "--install", 1)
    cluster.settle()
    cluster.run("group", "create", "club", "--home", "hk", "--owner", "owner", "--title", "Club")
    cluster.run("group", "create", "lounge", "--home", "ca")
    cluster.settle()
    write_group(cluster, "club", 100)
    write_group(cluster, "lounge", 200)
    cluster.run("contact", "ask", "owner", "member")
    cluster.run("send", "--from", "owner", "--to", "member", "--id", 1,
                "--content-type", "text/markdown", "draft")
    for text in ("*edited*", "*edited twice*"):
        cluster.run("edit", "--from", "owner", "--id", 1, text)
    write_deletions(cluster)
    cluster.run("read", "member", "--group", "club")
    cluster.settle()


def read_commands(cluster: Cluster) -> list[list[str]]:
    commands = [["group", "show", group] for group in GROUPS]
    commands += [["user", "groups", user] for user in ("owner", "member", *ABSENT)]
    commands += [["sync", "reborn"], ["record", "list", "reborn", "notes"],
                 ["user", "export", "member"]]
    for user, peer in (("owner", "member"), ("member", "owner")):
        history = ["conversation", "history", user]
        cursor = cluster.json(*history, "--group", "club", "--limit", 2)["next"]
        commands += [["sync", user, "--device", "1"], ["conversation", "list", user],
                     [*history, "--with", peer], [*history, "--group", "club", "--before", cursor],
                     *([*history, "--group", group] for group in GROUPS)]
    return commands


def read_feed(cluster: Cluster, cursor: str) -> tuple[dict[str, Any], str]:
    """Returns the events after a cursor by their ids, and the next cursor."""
    file = Path(cluster.root, "feed.cursor")
    file.unlink(missing_ok=True)
    lines = cluster.run("feed", "tail", "--no-follow", "--cursor", cursor, "--cursor-file", file)
    return {one["id"]: one for one in map(json.loads, lines.splitlines())}, file.read_text().strip()


def check_feed_continues(cluster: Cluster, feed: Any) -> None:
    events, _ = read_feed(cluster, feed["cursor"])
    changes = list(differences(feed["events"], events))
    check(events and events.keys() == feed["events"].keys() and not changes,
          f"the old cursor returns {len(events)} of {len(feed['events'])} events: {changes}")


def texts(cluster: Cluster, user: str, *peer: str) -> list[str]:
    """Returns the texts of a conversation, newest first."""
    messages = cluster.json("conversation", "history", user, *peer)["messages"]
    return [one["text"] for one in messages if one.get("text")]


def check_absences_are_remembered(cluster: Cluster) -> None:
    for group in GROUPS:
        for user in ABSENT:
            seen = texts(cluster, user, "--group", group)
            check("edited for all" in seen and "posted in their absence" not in seen
                  and ("welcome back" in seen) == (user == "returner"), f"{user}, {group}: {seen}")


def check_old_messages_can_change(cluster: Cluster) -> None:
    cluster.run("user", "show", "deleted", codes=[BAD_REQUEST])
    cluster.run("group", "show", "doomed", codes=[BAD_REQUEST])
    cluster.run("edit", "--from", "owner", "--id", 102, "it was recalled", codes=[REFUSED])
    cluster.run("edit", "--from", "owner", "--id", 1, "edited again")
    cluster.run("edit", "--from", "owner", "--id", 104, "welcome again")
    cluster.run("recall", "--from", "owner", "--id", 100)
    cluster.settle()
    seen = texts(cluster, "member", "--with", "owner")
    check(seen[-1] == "edited again", seen)
    for user in ("member", "returner"):
        seen = texts(cluster, user, "--group", "club")
        check(seen[0] == "welcome again" and "edited for all" not in seen, f"{user}: {seen}")
