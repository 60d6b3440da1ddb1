"""Conversation views, edits, records and signals, over HTTP, a WebSocket and the command line.

Arguments select stories by name.
"""

import concurrent.futures
import functools
import hashlib
import os
import subprocess
import time
import uuid

import harness as c
from harness import BAD_REQUEST, NUMBERS, REFUSED, Account, becomes, forgeries, same, texts


def on_both_transports(story):
    """Runs a story with an HTTP client of another region, and with a WebSocket at the home."""
    @functools.wraps(story)
    def run(cluster):
        story(cluster, cluster.client("hk"))
        stream = cluster.stream("sh")
        story(cluster, stream)
        stream.close()

    return run


def deliver(client, reader, sender, text, **args):
    """Sends a message, and waits until it heads the reader's conversation list."""
    key = client.send(sender, text, **args)
    becomes(lambda: [last for *_, last in client.overview(reader)[:1]], [text])
    return key


def typists(client, user, peer):
    return sorted(one["name"] for one in client("signals", user=user, with_=peer)["typing"])


# ---- the stories that share a cluster

@on_both_transports
def views(cluster, client):
    ann, ben, cat = (client.user(stem) for stem in ("ann", "ben", "cat"))
    same(client("conversations", user=ann), {"conversations": [], "next": None})
    same(client("messages", user=ann, with_=ben), {"messages": [], "next": None})
    same(client("groups", user=ann), {"groups": [], "next": None})
    team = client.group(ben, ann)
    keys = [deliver(client, ann, ben, text, to=ann) for text in ("one", "two", "three")]
    deliver(client, ann, ben, "to all", group=team)
    deliver(client, ann, ann, "hello", to=cat)
    expected = [(cat.name, 0, "hello"), (team.name, 1, "to all"), (ben.name, 3, "three")]
    for limit in (1, 2, 3, 200):
        same(client.overview(ann, limit=limit), expected)
        same(texts(client.history(ann, ben, limit=limit)), ["three", "two", "one"])
    same([(one["with"], one["kind"], one.get("title"))
          for one in client.pages("conversations", user=ann)],
         [(cat.uin, "user", None), (team.uin, "group", "Plans"), (ben.uin, "user", None)])
    same([one.get("event") for one in client.history(ann, team)], [None, "added"])
    synced = [one for one in client("sync", user=ann)["messages"]
              if one["sender"] == ben.uin and not one["group"]]
    same(client.history(ann, ben), synced[::-1], "the history shows messages as sync does")
    same(client.history(cat, ben), [], "a third user sees nothing of the conversation")

    client("mark_read", user=ann, with_=ben, through=synced[1]["place"])
    becomes(lambda: client.overview(ann)[2], (ben.name, 1, "three"))
    cursor = client("messages", user=ann, with_=ben, limit=1)["next"]
    deliver(client, ann, ann, "reply", to=ben)
    same(texts(client.history(ann, ben, before=cursor)), ["two", "one"], "a cursor stays put")
    becomes(lambda: client.pages("conversations", user=ben)[0]["peer_read"], synced[1]["id"])
    client("recall", from_=ben, client_message_id=keys[2])
    becomes(lambda: texts(client.history(ann, ben)), ["reply", "", "two", "one"])
    same(client.overview(ann)[0], (ben.name, 1, "reply"), "a recalled message still counts")

    client.refused(403, "member", "messages", user=cat, with_=team)
    client("remove_member", group=team, by=ben, user=ann)
    deliver(client, ben, ben, "after she left", group=team)
    cluster.settle()
    same(texts(client.history(ann, team)), ["to all"], "a former member's history")


def without_device(cluster):
    """The inbox of a user without a device has no copies of the user's own messages."""
    client = cluster.client()
    ann, ben = client.user("ann", devices=0), client.user("ben", "hk", devices=0)
    for sender, to, text in ((ann, ben, "one"), (ben, ann, "two"), (ann, ben, "three")):
        deliver(client, ann, sender, text, to=to)
    for limit in (1, 50):
        same(texts(client.history(ann, ben, limit=limit)), ["three", "two", "one"])
        becomes(lambda: texts(client.history(ben, ann, limit=limit)), ["three", "two", "one"])
    same(client.overview(ann), [(ben.name, 1, "three")])
    three, two, one = (message["place"] for message in client.history(ann, ben))
    same((three, one), (two, "0.0.0"), "borrowed positions")


@on_both_transports
def groups(cluster, client):
    ann = client.user("ann")
    cluster.settle()
    request = {"name": "club" + next(NUMBERS), "owner": ann, "title": "Club", "home": "hk",
               "client_message_id": str(uuid.uuid4())}
    club = client("create_group", **request)["account"]
    same((club["owner"], club["title"], club["home"]), (ann.uin, "Club", "hk"))
    same(client("create_group", **request)["account"]["uin"], club["uin"], "a retry")
    client.refused(409, "", "create_group", name=club["name"], owner=ann)
    client.refused(400, "owner", "create_group", name="ownerless")
    owned = {club["uin"], client.group(ann).uin}

    room = client("create", kind="group", name="room" + next(NUMBERS), home="sh")["account"]
    for route, expected in (("join", owned | {room["uin"]}), ("leave", owned)):
        token = client("sync", user=ann)["snapshot"]
        client(route, group=room["uin"], user=ann)
        becomes(lambda: client("sync", user=ann, snapshot=token).get("memberships"),
                [{"group": room["uin"], "group_name": room["name"], "member": route == "join"}])
        becomes(lambda: [one["uin"] for one in client.pages("groups", user=ann, limit=1)],
                sorted(expected, key=int))


@on_both_transports
def edits(cluster, client):
    ann, ben = client.user("ann"), client.user("ben")
    team = client.group(ann, ben)
    for peer, address in ((team, {"group": team}), (ann, {"to": ben})):
        key = deliver(client, ben, ann, "*typo*", content_type="text/markdown", **address)
        original = client.history(ben, peer)[0]
        c.check(original["content_type"] == "text/markdown" and "revision" not in original,
                original)
        token = client("sync", user=ben)["snapshot"]
        first = {"from_": ann, "message": key, "text": "better",
                 "client_message_id": str(uuid.uuid4())}
        same(client("edit", **first), {"changed": True})
        client("edit", from_=ann, message=key, text="best", content_type="text/plain")
        client("edit", **first)  # A late retry must not undo the second edit.
        cluster.settle()
        same(texts(client.history(ben, peer)), ["best"])
        same(texts(client.history(ann, *address.values())), ["best"], "the sender's copy")
        edited = client.history(ben, peer)[0]
        same(edited, {**original, "text": "best", "content_type": "text/plain",
                      "revision": "0.0.2", "edited_at": edited["edited_at"]})
        same([(one["id"], one["text"], one["edit"])
              for one in client("sync", user=ben, snapshot=token)["messages"]],
             [(original["id"], "best", True)], "sync has only the latest notice")
        same(client.overview(ben)[0], (peer.name, 1, "best"), "an edit is not a new message")
        client.refused(403, "only its sender", "edit", from_=ben, message=key, text="forged")
        client("recall", from_=ann, client_message_id=key)
        client.refused(403, "recalled", "edit", from_=ann, message=key, text="again")
        becomes(lambda: set(texts(client("sync", user=ben)["messages"])), {""},
                "a recall also removes the text of an edit")

    key = client.send(ann, "bytes", to=ben)
    client("edit", from_=ann, message=key, base64="/wA=")
    becomes(lambda: client.history(ben, ann)[0].get("base64"), "/wA=")
    client("block_contact", user=ben, peer=ann)
    cluster.settle()
    client.refused(403, "block", "edit", from_=ann, message=key, text="unwanted")


@on_both_transports
def uuid_keys(_, client):
    ann, ben, key = client.user("ann"), client.user("ben"), str(uuid.uuid4())
    number = str(int.from_bytes(hashlib.sha256(key.encode()).digest()[:8], "big"))
    ids = {client("send", from_=ann, to=ben, text="once", client_message_id=spelling)["id"]
           for spelling in (key, key.upper(), number)}
    same(len(ids), 1, "all spellings are one message")
    client("edit", from_=ann, message=key, text="edited")
    becomes(lambda: [(one["client_message_id"], one["text"]) for one in client.history(ben, ann)],
            [(number, "edited")])
    for bad in (key[:-1], key + "0", "g" + key[1:], ""):
        client.refused(400, "client_message_id", "send", from_=ann, to=ben, text="x",
                       client_message_id=bad)


@on_both_transports
def records(_, client):
    row = {"user": client.user("ann"), "table": "drafts", "key": "a key/é"}
    same(client("get_record", **row), {"record": None, "version": "0.0.0"})
    client("put_record", **row, value="first", expects="0.0.0")
    first = client("get_record", **row)
    same(first["record"]["value"], "first")
    client.refused(403, "", "put_record", **row, value="second", expects="0.0.0")
    client("put_record", **row, base64="/wA=", expects=first["version"])
    client.refused(403, "", "delete_record", **row, expects=first["version"])
    second = client("get_record", **row, level="latest")
    same(second["record"]["base64"], "/wA=")
    same(client("get_record", **row, level="critical", at_least=second["version"]), second)
    becomes(lambda: client("get_record", **row, level="any"), second)
    client("delete_record", **row, expects=second["version"])
    same(client("get_record", **row)["record"], None)
    client("put_record", **row, value="again", expects="0.0.0")
    client.refused(400, "level", "get_record", **row, level="newest")
    client.refused(400, "at_least", "get_record", **row, level="critical")
    client.refused(400, "expects", "put_record", **row, value="x", expects="three")


@on_both_transports
def bad_input(_, client):
    ann, ben, cat = (client.user(stem) for stem in ("ann", "ben", "cat"))
    for to in (ben, ben, cat):
        key = deliver(client, ann, ann, next(NUMBERS), to=to)
    for route, args in (("conversations", {}), ("messages", {"with_": ben}), ("groups", {})):
        for limit in (201, -1, "many", 2 ** 64):
            client.refused(400, "limit", route, user=ann, limit=limit, **args)
        client.refused(400, "user", route, user="ann", **args)
        client.refused(400, "colour", route, user=ann, colour="red", **args)
        client.refused(400, "", route, user=str(int(ann.uin) + 10 ** 9), **args)
    of_list = client("conversations", user=ann, limit=1)["next"]
    of_history = client("messages", user=ann, with_=ben, limit=1)["next"]
    for cursor in (*forgeries(of_list), of_history):
        client.refused(400, "cursor", "conversations", user=ann, before=cursor)
    for cursor in (*forgeries(of_history), of_list):
        client.refused(400, "cursor", "messages", user=ann, with_=ben, before=cursor)
    client.refused(400, "cursor", "conversations", user=ben, before=of_list)
    client.refused(400, "cursor", "messages", user=ann, with_=cat, before=of_history)
    client.refused(400, "", "messages", user=ann, with_="0")

    for route, args in (("edit", {"message": key}),
                        ("send", {"to": ben, "client_message_id": next(NUMBERS)})):
        client.refused(413, "128", route, from_=ann, text="x", content_type="x" * 129, **args)
        for bad in ("text/é", "text\nplain"):
            client.refused(400, "ASCII", route, from_=ann, text="x", content_type=bad, **args)
        client.refused(413, "", route, from_=ann, text="x" * 100_000, **args)
        client.refused(400, "text", route, from_=ann, **args)
        client(route, from_=ann, text="x", content_type="x" * 128, **args)
    client.refused(400, "one of to and group", "typing", from_=ann, to=ben, group=ben)
    client.refused(400, "typing", "typing", from_=ann, to=ben, typing="perhaps")
    client.refused(400, "", "typing", from_=ann, group=ben)
    client.refused(400, "wait_ms", "signals", user=ann, with_=ben, wait_ms=10 ** 9)


@on_both_transports
def typing(cluster, client):
    setup = cluster.client()
    ann, ben, cat = setup.user("ann"), setup.user("ben", "hk"), setup.user("cat")
    cluster.settle()
    team = setup.group(ben, ann, home="hk")
    cluster.settle()
    for typist, watcher, peer, address in ((ann, ben, ann, {"to": ben}),
                                           (ben, ann, ben, {"to": ann}),
                                           (ann, ben, team, {"group": team})):
        watch = {"user": watcher, "with_": peer}
        quiet = client("signals", **watch)
        same((quiet["online"], quiet["typing"]), (False, []))
        began = time.monotonic()
        same(client("signals", **watch, state=quiet["state"], wait_ms=100), quiet)
        c.check(time.monotonic() - began >= 0.09, "an unchanged state holds the request")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            held = pool.submit(setup, "signals", **watch, state=quiet["state"], wait_ms=30_000)
            same(client("typing", from_=typist, **address), {"expires_in_ms": 6000})
            same(held.result()["typing"], [{"user": typist.uin, "name": typist.name}])
        same(typists(client, cat, typist), [], "a third user sees no typing")
        client("typing", from_=typist, typing=False, **address)
        same(client("signals", **watch), quiet)
    client.refused(403, "member", "typing", from_=cat, group=team)
    client.refused(403, "member", "signals", user=cat, with_=team)


def presence(cluster):
    client, stream = cluster.client(), cluster.stream("hk")
    ann, ben = client.user("ann"), client.user("ben", "hk")
    offline = client("presence", user=ben)
    same(offline["online"], False)
    stream.subscribe(ben)
    same(client("presence", user=ben, state=offline["state"], wait_ms=30_000)["online"], True)
    same(stream("presence", user=ben)["online"], True)
    same(client("signals", user=ann, with_=ben)["online"], True)
    same(cluster.json("user", "presence", ben.name), client("presence", user=ben))

    cat = client.user("cat")
    cluster.settle()
    client("block_contact", user=ann, peer=ben)
    client("block_contact", user=ben, peer=cat)
    cluster.settle()
    for watcher in (ann, cat):
        client("typing", from_=ben, to=watcher)
        same(client("signals", user=watcher, with_=ben), offline, "a block hides all signals")
    stream.close()


def command_line(cluster):
    client, key = cluster.client(), str(uuid.uuid4())
    ann, ben = client.user("ann"), client.user("ben", "hk")
    cluster.settle()
    team = client.group(ann, ben)
    cluster.run("send", "--from", ann.name, "--to", ben.name, "--id", key,
                "--content-type", "text/markdown", "typo")
    same(cluster.json("edit", "--from", ann.name, "--id", key, "corrected")["changed"], True)
    client.send(ann, "latest", to=ben)
    client.send(ann, "to all", group=team)
    cluster.settle()
    same([(one["text"], one.get("content_type")) for one in client.history(ben, ann)],
         [("latest", None), ("corrected", "text/markdown")])
    for verb, options, route, args, shown in (
            ("list", (), "conversations", {}, b"latest"),
            ("history", ("--with", ann.name), "messages", {"with_": ann}, b"corrected"),
            ("history", ("--group", team.name), "messages", {"with_": team}, b"to all")):
        command = ("conversation", verb, ben.name, *options)
        page = cluster.json(*command, "--limit", 1)
        same(page, client(route, user=ben, limit=1, **args))
        same(cluster.json(*command, f"--before={page['next']}"),
             client(route, user=ben, before=page["next"], **args))
        c.check(shown in cluster.run(*command), f"the table of {command} shows {shown}")
        cluster.refused(BAD_REQUEST, "cursor", *command, "--before", "forged")
    same(cluster.json("user", "groups", ben.name), client("groups", user=ben))

    def shown_after(*options):
        cluster.run("conversation", "typing", ann.name, "--group", team.name, *options)
        return cluster.json("conversation", "signals", ben.name, "--group", team.name)["typing"]

    becomes(shown_after, [{"user": ann.uin, "name": ann.name}])
    same(shown_after("--stop"), [])
    cluster.refused(REFUSED, "only its sender", "edit", "--from", ben.name, "--id", key, "forged")
    cluster.refused(BAD_REQUEST, "nobody", "conversation", "list", "nobody")
    same(cluster.json("recall", "--from", ann.name, "--id", key)["changed"], True)


def large_inbox(cluster):
    """The inbox spans several blocks of the index, and one conversation lies only in the first."""
    client = cluster.stream()
    ann, ben, cat, dan = (client.user(stem) for stem in ("ann", "ben", "cat", "dan"))
    key = deliver(client, ann, dan, "long ago", to=ann)
    messages = [(cat if number % 10 == 0 else ben, ann, str(number)) for number in range(5500)]
    client.send_all(messages)
    cluster.settle()
    deliver(client, ann, cat, "last", to=ann)
    client("edit", from_=dan, message=key, text="edited")
    expected = [(cat.name, 551, "last"), (ben.name, 4950, "5499"), (dan.name, 1, "edited")]
    becomes(lambda: client.overview(ann, limit=1), expected)
    same(len(client("messages", user=ann, with_=ben)["messages"]), 50, "the default limit")
    history = client.history(ann, ben, limit=200)
    same(texts(history), [text for sender, _, text in messages[::-1] if sender == ben])
    for unread in (4949, 3000, 1234):
        client("mark_read", user=ann, with_=ben, through=history[unread]["place"])
        expected[1] = (ben.name, unread, "5499")
        becomes(lambda: client.overview(ann), expected)
    client.close()

    cluster.move(ann, "hk")
    client = cluster.client("hk")
    same(client.overview(ann), expected, "at the new home")
    same(client.history(ann, ben, limit=199), history, "at the new home")


def echo_bot(cluster):
    client = cluster.client()
    ann, bot = client.user("ann"), client.user("bot", "hk", devices=0)
    cluster.settle()
    expected = []
    for text in ("hello", "after a restart"):
        process = cluster.spawn([os.path.join(os.environ["HOMEPORT_BIN"], "echo-bot"),
                                 cluster.region("sh")["gateway"], bot.name])
        client.send(ann, text, to=bot)
        expected = [f"You said: {text}", text, *expected]
        becomes(lambda: texts(client.history(ann, bot)), expected)
        becomes(lambda: client.overview(bot)[0][1], 0, "the bot's unread count")
        process.kill()


def coroutines(cluster):
    """The program fails unless each of 10,000 calls in flight on one thread succeeds."""
    subprocess.run([os.path.join(os.environ["HOMEPORT_BIN"], "coroutine_bench"),
                    cluster.region("sh")["gateway"], "1", "1"], check=True, timeout=280)
    cluster.settle()
    user = next(one["uin"] for one in cluster.json("user", "list")["users"]
                if one["name"].startswith("bench-"))
    # Two runs spread their messages over 256 users.
    unread = sum(count for _, count, _ in cluster.client().overview(user))
    c.check(unread in (2 * 39, 2 * 40), f"a user has received {unread} messages")


# ---- the stories with a cluster of their own

def examples():
    """The example programs take only an address, and so have no TLS."""
    with c.Cluster(secure=False, api_rate=0) as cluster:
        echo_bot(cluster)
        coroutines(cluster)


def ephemeral_signals():
    """Signals are bounded, expire by themselves, and write no stream entry."""
    with c.Cluster(api_rate=0, edit_seconds=1) as cluster:
        client, stream = cluster.client(), cluster.stream("hk")
        ann, ben = client.user("ann"), client.user("ben", "hk")
        crowd = [client.user("member", devices=0) for _ in range(40)]
        team = client.group(ann, *crowd)
        key = client.send(ann, "soon too old to edit", group=team)

        def entries_of(action):
            def committed():
                cluster.settle()
                streams = cluster.json("status")["streams"]
                return sum(one["committed"] for one in streams if one["at"] == one["of"])

            before = committed()
            action()
            return committed() - before

        def signal():
            for member in crowd:
                stream("typing", from_=member, group=team)
                client("typing", from_=ben, to=ann)
                client("presence", user=ben)
            return len(typists(stream, ann, team))

        c.check(entries_of(lambda: client.send(ann, "counted", group=team)) > 0, "a send writes")
        stream.subscribe(ben)
        # A region may write entries of its own, so one round without any is the proof.
        becomes(lambda: entries_of(signal), 0, "entries that signals write")
        becomes(signal, 32, "typists shown")
        stream.close()

        began, state = time.monotonic(), client("signals", user=ann, with_=ben)
        while state["online"] or state["typing"]:
            state = client("signals", user=ann, with_=ben, state=state["state"], wait_ms=30_000)
            c.check(time.monotonic() - began < 25, f"the expiry ends a held request: {state}")
        becomes(lambda: typists(client, ann, team), [])
        client.refused(403, "within 1 s", "edit", from_=ann, message=key, text="late")


class Dialogue:
    """Ben writes to Ann, directly and in a group. This class knows what her views must show."""

    def __init__(self, cluster):
        client = cluster.client()
        self.ann, self.ben = client.user("ann"), client.user("ben")
        cluster.settle()
        self.team = client.group(self.ben, self.ann)
        self.first = client.send(self.ben, "first", to=self.ann)
        self.direct, self.posted = ["first", *map(str, range(300))], []  # Enough to be indexed.
        stream = cluster.stream()
        stream.send_all([(self.ben, self.ann, text) for text in self.direct[1:]])
        stream.close()
        cluster.settle()
        page = client("messages", user=self.ann, with_=self.ben, limit=200)
        client("mark_read", user=self.ann, with_=self.ben, through=page["messages"][-1]["place"])
        self.cursor, self.read = page["next"], 102
        self.go_on(client, "at first")
        cluster.settle()

    def go_on(self, client, when):
        ann, ben, team = self.ann, self.ben, self.team
        self.direct[0] = f"edited {when}"
        client("edit", from_=ben, message=self.first, text=self.direct[0])
        self.posted.append(f"posted {when}")
        deliver(client, ann, ben, self.posted[-1], group=team)
        self.direct.append(when)
        deliver(client, ann, ben, when, to=ann)
        becomes(lambda: texts(client.history(ann, ben, limit=70)), self.direct[::-1], when)
        same(texts(client.history(ann, ben, before=self.cursor)), self.direct[100::-1], when)
        same(texts(client.history(ann, team)), self.posted[::-1], when)
        same(client.overview(ann, limit=1), [(ben.name, len(self.direct) - self.read, when),
                                             (team.name, len(self.posted), self.posted[-1])], when)
        same([Account(one["uin"], one["name"]) for one in client.pages("groups", user=ann)], [team])
        becomes(lambda: client("typing", from_=ben, group=team) and typists(client, ann, team),
                [ben.name], when)


def moves():
    with c.Cluster(api_rate=0, keep_history=True, inbox_retention_hours=0) as cluster:
        dialogue = Dialogue(cluster)
        for region in ("hk", "sh"):
            for user in (dialogue.ann, dialogue.ben):
                cluster.move(user, region)
                dialogue.go_on(cluster.client(), f"with {user.name} in {region}")
        cluster.down()
        cluster.up()
        dialogue.go_on(cluster.client(), "after a restart")
        cluster.settle()


def promotion():
    with c.Cluster("sh", api_rate=0) as cluster:
        dialogue = Dialogue(cluster)
        for number, client in enumerate(cluster.lose_each_zone()):
            dialogue.go_on(client, f"without zone {number}")
        cluster.settle()


def failover():
    with c.Cluster(wan=True, api_rate=0) as cluster:
        dialogue, sh, hk = Dialogue(cluster), cluster.client("sh"), cluster.client("hk")
        ann, ben = dialogue.ann, dialogue.ben
        key = deliver(sh, ann, ben, "replicated", to=ann)
        dialogue.direct.append("replicated")
        cluster.settle()
        cluster.cut()
        sh("edit", from_=ben, message=dialogue.first, text="loses to the successor's edit")
        sh("edit", from_=ben, message=key, text="edited in the tail")
        deliver(sh, ann, ben, "from the tail", to=ann)
        cluster.fail_over()
        dialogue.go_on(hk, "after the failover")

        cluster.rejoin()
        dialogue.direct[dialogue.direct.index("replicated")] = "edited in the tail"
        dialogue.direct.append("from the tail")
        becomes(lambda: texts(hk.history(ann, ben)), dialogue.direct[::-1], "the reconciled tail")
        dialogue.go_on(hk, "after the return")
        cluster.fail_back()
        dialogue.go_on(cluster.client("sh"), "after the failback")
        cluster.settle()


SHARED = (views, without_device, groups, edits, uuid_keys, records, bad_input, typing, presence,
          command_line, large_inbox)

if __name__ == "__main__":
    c.main(SHARED, (examples, ephemeral_signals, moves, promotion, failover))
