"""Runs the commands for users, groups, messages, records, handles and ids."""

import json
import select

from harness import check
from surface.observed_cluster import ObservedCluster

NOT_UTF8 = b"\xff\xfe"


def tour_accounts(cluster: ObservedCluster) -> None:
    cluster.observe("user create", "alice", "--home", "sh", "--handle", "alicia")
    cluster.observe("user create", "bob", "--home", "hk")
    cluster.observe("user create", "carol", "--home", "sh")
    cluster.observe("user create", NOT_UTF8.decode(errors="surrogateescape"), "--home", "sh")
    cluster.observe("user set", "alice", "city=Shanghai")
    cluster.observe("device register", "alice", "--install", 1, "--name", "phone")
    cluster.observe("device register", "alice", "--install", 2)
    cluster.observe("device remove", "alice", 2)
    cluster.observe("group create", "room", "--home", "hk")
    cluster.observe("group create", "team", "--home", "sh", "--owner", "alice", "--title", "Team")
    cluster.settle()
    for user in ("alice", "bob"):
        cluster.observe("group join", "room", "--user", user)
    cluster.observe("group leave", "room", "--user", "bob")
    by_owner = ("team", "--by", "alice")
    for user in ("bob", "carol"):
        cluster.observe("group add", *by_owner, "--user", user)
    cluster.observe("group remove", *by_owner, "--user", "carol")
    cluster.observe("group rename", *by_owner, "--title", "The team")
    cluster.observe("group close", *by_owner)
    cluster.observe("group open", *by_owner)
    cluster.observe("group transfer", *by_owner, "--user", "bob")
    cluster.settle()
    cluster.observe("user show", "alice")
    cluster.observe("user list")
    cluster.observe("device list", "alice")
    cluster.observe("group show", "team")
    cluster.observe("group list")


def tour_contacts(cluster: ObservedCluster) -> None:
    cluster.observe("contact ask", "alice", "bob", "--text", "It is me.")
    cluster.observe("contact ask", "alice", "carol")
    cluster.settle()
    cluster.observe("contact accept", "bob", "alice")
    cluster.observe("contact remark", "alice", "bob", "from work")
    for verb in ("block", "unblock", "delete"):
        cluster.observe(f"contact {verb}", "alice", "carol")
    cluster.observe("contact list", "alice")


def tour_messages(cluster: ObservedCluster) -> None:
    cluster.observe("send", "--from", "alice", "--to", "bob", "hello")
    cluster.observe("send", "--from", "bob", "--to", "alice", stdin=NOT_UTF8)
    cluster.observe("send", "--from", "bob", "--group", "team", "to all")
    cluster.observe("send", "--from", "bob", "--to", "alice", "--id", 7, "a mistake")
    cluster.settle()
    cluster.observe("recall", "--from", "bob", "--id", 7)
    cluster.observe("read", "bob", "--with", "alice")
    cluster.observe("read", "alice", "--with", "bob")
    cluster.observe("read", "alice", "--group", "team")
    cluster.settle()
    token = cluster.observe("sync", "alice", "--device", 1)["snapshot"]
    cluster.observe("sync", "alice", "--device", 1, "--snapshot", token)
    cluster.settle()
    cluster.observe("sync", "bob")

    cluster.observe("send", "--from", "bob", "--to", "carol", "for the chat")
    with cluster.background("homeport", "chat", "carol", "--output", "json") as chat:
        assert chat.stdout is not None
        check(select.select([chat.stdout], [], [], 60)[0], "chat prints the stored messages")
        cluster.note("chat", json.loads(chat.stdout.readline()))

    log = cluster.data.parent / "channel.log"
    log.write_text("[12:00] <dave> hello\n[12:01] <erin> hello, dave\n")
    cluster.observe("import irc", log, "--group", "channel")


def tour_records(cluster: ObservedCluster) -> None:
    record = ("alice", "drafts", "one")
    version = cluster.observe("record put", *record, "text", "--if-version", "none")["version"]
    cluster.observe("record get", *record, "--at-least", version)
    cluster.observe("record list", "alice", "drafts")
    cluster.observe("record delete", *record, "--if-version", version)


def tour_handles_and_ids(cluster: ObservedCluster) -> None:
    cluster.observe("name claim", "earlier", "--user", "bob")
    cluster.observe("name rename", "earlier", "second", "--user", "bob")
    cluster.observe("name transfer", "second", "--user", "bob", "--to", "carol")
    cluster.observe("name release", "second", "--user", "carol")
    cluster.settle()
    for handle in ("alicia", "second", "unclaimed"):
        cluster.observe("name show", handle, "--latest")
    cluster.observe("name list", "--user", "alice")
    partition = cluster.observe("name partition list")["partitions"][0]
    cluster.observe("name partition move", partition["partition"], "--to",
                    "hk" if partition["home"] == "sh" else "sh")
    cluster.observe("id decode", cluster.observe("id allocate", 10, "--region", "sh")["first"])
    cluster.observe("id decode", 2**49 - 4096)  # The id of the first handle partition.
    cluster.observe("id status")


def tour(cluster: ObservedCluster) -> None:
    """Needs a running cluster of the regions sh and hk."""
    tour_accounts(cluster)
    tour_contacts(cluster)
    tour_messages(cluster)
    tour_records(cluster)
    tour_handles_and_ids(cluster)
