"""Runs the commands for users, groups, messages, records, handles and ids."""

from pathlib import Path

from surface.observer import Observer

NOT_UTF8 = b"\xff\xfe"


def tour_accounts(observer: Observer) -> None:
    cluster = observer.cluster
    observer.run("user create", "alice", "--home", "sh", "--handle", "alicia")
    observer.run("user create", "bob", "--home", "hk")
    observer.run("user create", "carol", "--home", "sh")
    observer.run("user create", NOT_UTF8.decode(errors="surrogateescape"), "--home", "sh")
    observer.run("user set", "alice", "city=Shanghai")
    observer.run("device register", "alice", "--install", 1, "--name", "phone")
    observer.run("device register", "alice", "--install", 2)
    observer.run("device remove", "alice", 2)
    observer.run("group create", "room", "--home", "hk")
    observer.run("group create", "team", "--home", "sh", "--owner", "alice", "--title", "Team")
    cluster.settle()
    for user in ("alice", "bob"):
        observer.run("group join", "room", "--user", user)
    observer.run("group leave", "room", "--user", "bob")
    by_owner = ("team", "--by", "alice")
    for user in ("bob", "carol"):
        observer.run("group add", *by_owner, "--user", user)
    observer.run("group remove", *by_owner, "--user", "carol")
    observer.run("group rename", *by_owner, "--title", "The team")
    observer.run("group close", *by_owner)
    observer.run("group open", *by_owner)
    observer.run("group transfer", *by_owner, "--user", "bob")
    cluster.settle()
    observer.run("user show", "alice")
    observer.run("user list")
    observer.run("device list", "alice")
    observer.run("group show", "team")
    observer.run("group list")


def tour_contacts(observer: Observer) -> None:
    observer.run("contact ask", "alice", "bob", "--text", "It is me.")
    observer.run("contact ask", "alice", "carol")
    observer.cluster.settle()
    observer.run("contact accept", "bob", "alice")
    observer.run("contact remark", "alice", "bob", "from work")
    for verb in ("block", "unblock", "delete"):
        observer.run(f"contact {verb}", "alice", "carol")
    observer.run("contact list", "alice")


def tour_messages(observer: Observer) -> None:
    cluster = observer.cluster
    observer.run("send", "--from", "alice", "--to", "bob", "hello")
    observer.run("send", "--from", "bob", "--to", "alice", stdin=NOT_UTF8)
    observer.run("send", "--from", "bob", "--group", "team", "to all")
    observer.run("send", "--from", "bob", "--to", "alice", "--id", 7, "a mistake")
    cluster.settle()
    observer.run("recall", "--from", "bob", "--id", 7)
    observer.run("read", "bob", "--with", "alice")
    observer.run("read", "alice", "--with", "bob")
    observer.run("read", "alice", "--group", "team")
    cluster.settle()
    token = observer.run("sync", "alice", "--device", 1)["snapshot"]
    observer.run("sync", "alice", "--device", 1, "--snapshot", token)
    cluster.settle()
    observer.run("sync", "bob")

    observer.run("send", "--from", "bob", "--to", "carol", "for the chat")
    observer.run_first_line("chat", "carol")

    log = Path(cluster.root, "channel.log")
    log.write_text("[12:00] <dave> hello\n[12:01] <erin> hello, dave\n")
    observer.run("import irc", log, "--group", "channel")


def tour_records(observer: Observer) -> None:
    record = ("alice", "drafts", "one")
    version = observer.run("record put", *record, "text", "--if-version", "none")["version"]
    observer.run("record get", *record, "--at-least", version)
    observer.run("record list", "alice", "drafts")
    observer.run("record delete", *record, "--if-version", version)


def tour_handles_and_ids(observer: Observer) -> None:
    observer.run("name claim", "earlier", "--user", "bob")
    observer.run("name rename", "earlier", "second", "--user", "bob")
    observer.run("name transfer", "second", "--user", "bob", "--to", "carol")
    observer.run("name release", "second", "--user", "carol")
    observer.cluster.settle()
    for handle in ("alicia", "second", "unclaimed"):
        observer.run("name show", handle, "--latest")
    observer.run("name list", "--user", "alice")
    partition = observer.run("name partition list")["partitions"][0]
    observer.run("name partition move", partition["partition"], "--to",
                 "hk" if partition["home"] == "sh" else "sh")
    observer.run("id decode", observer.run("id allocate", 10, "--region", "sh")["first"])
    observer.run("id decode", 2**49 - 4096)  # The id of the first handle partition.
    observer.run("id status")


def tour(observer: Observer) -> None:
    """Needs a running cluster of the regions sh and hk."""
    tour_accounts(observer)
    tour_contacts(observer)
    tour_messages(observer)
    tour_records(observer)
    tour_handles_and_ids(observer)
