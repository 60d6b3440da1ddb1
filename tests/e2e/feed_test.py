"""The change feed, `homeport feed tail` and webhooks. Arguments select stories by name."""

import concurrent.futures
import json
import pathlib
import ssl

import harness as c
from harness import BAD_REQUEST, REFUSED, becomes, forgeries, same
from webhook_receiver import Receiver, is_signed, new_secret

CREATED = ["message.created"]


def now(cluster):
    cluster.settle()
    return cluster.client()("feed", cursor="now")["next"]


def by_subject(events):
    """Returns each subject's events in their order, which is all the order that the feed has."""
    found = {}
    for event in events:
        found.setdefault(event["data"]["subject"], []).append(event)
    return found


def bodies(events):
    return [(one["data"]["message"] or {}).get("text") for one in events if one["type"] in CREATED]


def distinct(events):
    """Drops repeated events by their id, as a consumer does."""
    first = {}
    for event in events:
        first.setdefault(event["id"], event)
    return list(first.values())


def parse_lines(output):
    return [json.loads(line) for line in output.split(b"\n")[:-1]]


def start_webhooks(cluster, *receivers):
    """Starts the command, with the state that earlier runs for these receivers have left."""
    state = pathlib.Path(cluster.root, receivers[0].keys["name"])
    file = state.with_suffix(".toml")
    file.write_text("".join(receiver.table() for receiver in receivers))
    process = cluster.start("feed", "webhooks", file, "--state", state)
    for receiver in receivers:
        process.await_log(f"{receiver.keys['name']}: delivering")
        c.check((state / f"{receiver.keys['name']}.cursor").exists(), "the cursor is saved")
    return process


def stop(process, code=0):
    process.terminate()
    same(process.wait(60), code, process.err.read_text())


# ---- the stories that share a cluster

def event_types(cluster):
    client, stream, start = cluster.client(), cluster.stream("hk"), now(cluster)
    cursor = start

    def expect(subject, *types):
        """Returns the data of the subject's last event since the previous call."""
        nonlocal cursor
        cluster.settle()
        events, cursor = client.events(cursor)
        events = by_subject(events).get(subject.uin, [])
        same([one["type"] for one in events], list(types))
        return events[-1]["data"]

    ann, ben = client.user("ann", devices=0), client.user("ben", "hk")
    same(expect(ann, "account.created")["account"]["name"], ann.name)
    profile = [{"name": "city", "value": "Xi'an"}]
    client("set_profile", user=ann, profile=profile)
    same(expect(ann, "account.updated")["account"]["profile"], profile)
    key = client.send(ben, "hello", to=ann)
    client("send", from_=ben, to=ann, text="hello", client_message_id=key)
    data = expect(ann, "message.created")
    same((data["kind"], data["sender"], data["message"]["text"]), ("user", ben.uin, "hello"))
    client("edit", from_=ben, message=key, text="edited")
    same(expect(ann, "message.edited")["message"]["text"], "edited")
    client("recall", from_=ben, client_message_id=key)
    same(expect(ann, "message.recalled")["message"]["id"], data["message"]["id"])

    row = {"user": ann, "table": "notes", "key": "one"}
    client("put_record", **row, value="private")
    same(expect(ann, "record.put"),
         {"subject": ann.uin, "kind": "user", "table": "notes", "key": "one", "value": "private",
          "version": client("get_record", **row)["version"]})
    client("delete_record", **row)
    same(expect(ann, "record.deleted")["key"], "one")
    replayed = json.dumps(client.events(start))
    same([text for text in ("hello", "edited", "private") if f'"{text}"' in replayed], [],
         "content is read at the time of the request")

    team = client.group(ann, ben)
    same(expect(team, "account.created", "member.added", "member.added")["user"], ben.uin)
    client.send(ben, "to all", group=team)
    data = expect(team, "message.created")
    same((data["kind"], data["message"]["text"]), ("group", "to all"))
    client("remove_member", group=team, by=ann, user=ben)
    same(expect(team, "member.removed")["user"], ben.uin)
    cluster.move(ann, "hk")
    same(expect(ann, "account.moved")["account"]["home"], "hk")
    client("delete_user", user=ann)
    same(expect(ann, "account.deleted")["account"], None)

    events = client.events(start)[0]
    same(distinct(events), events, "ids are unique")
    for limit in (1, 3, 1000):
        same(by_subject(stream.events(start, limit=limit)[0]), by_subject(events), "in hk")
    stream.close()


def cursors(cluster):
    client = cluster.client()
    ann = client.user("ann", "hk")
    cursor = now(cluster)
    same(client("feed", cursor=cursor, wait_ms=50)["events"], [])
    with concurrent.futures.ThreadPoolExecutor() as pool:
        held = pool.submit(client, "feed", cursor=cursor, wait_ms=30_000)
        client("put_record", user=ann, table="notes", key="one", value="awaited")
        same([one["data"]["value"] for one in held.result(20)["events"]], ["awaited"])
    for forged in (*forgeries(cursor), client("sync", user=ann)["snapshot"]):
        client.refused(400, "cursor", "feed", cursor=forged)
    client.refused(400, "limit", "feed", limit=1001)
    client.refused(400, "wait_ms", "feed", wait_ms=-1)
    cluster.refused(BAD_REQUEST, "cursor", "feed", "tail", "--cursor", "forged")


def order_through_moves(cluster):
    """A user's events lie in the streams of both regions, and a reader changes region, too."""
    clients = cluster.client("sh"), cluster.client("hk")
    ann = clients[0].user("ann")
    page, keys = {"next": now(cluster), "more": True}, [str(number) for number in range(12)]
    for number, key in enumerate(keys):
        clients[0]("put_record", user=ann, table="notes", key=key, value="x")
        if number % 3 == 2:
            cluster.move(ann, ("hk", "sh")[number % 2])
    cluster.settle()
    events = []
    while page["more"]:
        page = clients[len(events) % 2]("feed", cursor=page["next"], limit=1)
        events += page["events"]
    same([one["data"]["key"] for one in events if one["type"] == "record.put"], keys)


def tail(cluster):
    client, file = cluster.client(), pathlib.Path(cluster.root, "tail.cursor")
    ann, ben = client.user("ann"), client.user("ben", "hk")
    cluster.settle()
    same(by_subject(parse_lines(cluster.run("feed", "tail", "--no-follow"))),
         by_subject(client.events()[0]))
    command = ("feed", "tail", "--cursor", "now", "--cursor-file", file)
    process = cluster.start(*command)
    c.wait_for("the cursor is saved", file.exists)
    client.send(ann, "two\nlines", to=ben)
    becomes(lambda: bodies(parse_lines(process.out.read_bytes())), ["two\nlines"])
    stop(process)
    client.send(ann, "meanwhile", to=ben)
    cluster.settle()
    same(bodies(parse_lines(cluster.run(*command, "--no-follow"))), ["meanwhile"])
    same(cluster.run(*command, "--no-follow"), b"")
    file.write_text("\n")
    cluster.refused(18, "holds no cursor", *command, "--no-follow")


def webhooks(cluster):
    """Each target has its own failure, and none delays another."""
    client = cluster.client()
    ann, ben = client.user("ann"), client.user("ben", "hk")
    cursor = now(cluster)
    good = Receiver("good", previous_secret=new_secret(64)).listen()
    accounts = Receiver("accounts", events=["account.*"], secret=new_secret(24)).listen()
    elsewhere = Receiver("elsewhere").listen()
    flaky = Receiver("flaky", [(500, {}), (307, {"location": elsewhere.keys["url"]})],
                     events=CREATED).listen()
    busy = Receiver("busy", [(429, {"retry-after": "2"})], events=CREATED).listen()
    limited = Receiver("limited", status=500, attempts_max=2, events=CREATED).listen()
    gone, silent = Receiver("gone", status=410).listen(), Receiver("silent", status=None).listen()
    dead = Receiver("dead", events=CREATED)
    process = start_webhooks(cluster, good, accounts, flaky, busy, limited, gone, silent, dead)
    client.send(ann, "one", to=ben)
    client.send(ann, "二", to=ben)
    client("set_profile", user=ann, profile=[{"name": "city", "value": "Xi'an"}])
    cluster.settle()

    becomes(lambda: by_subject(one for one in good.events() if one["type"] != "message.offline"),
            by_subject(client.events(cursor)[0]), "the bodies are the feed's events")
    request = good.requests[0]
    c.check(is_signed(request, good.keys["previous_secret"]), "the previous secret signs, too")
    c.check(not is_signed(request, new_secret()), "the check notices a wrong secret")
    process.await_log("dead: attempt 1 ")
    dead.listen()
    becomes(lambda: [one["type"] for one in accounts.events()], ["account.updated"])
    for receiver, expected in ((flaky, ["one"] * 3 + ["二"]), (busy, ["one", "one", "二"]),
                               (limited, ["one", "one", "二", "二"]), (dead, ["one", "二"])):
        becomes(lambda: bodies(receiver.events()), expected, receiver.keys["name"])
        same(len(distinct(receiver.events())), 2, "a retry keeps its id")
    first, second, third, _ = (one.at for one in flaky.requests)
    c.check(second - first > 0.35 and third - second > 0.7, "the backoff doubles")
    c.check(busy.requests[1].at - busy.requests[0].at > 1.9, "Retry-After is honoured")
    process.await_log("gone: stopped.*410")
    same((len(gone.requests), len(distinct(silent.events())), elsewhere.requests), (1, 1, []))
    stop(process, REFUSED)  # The exit code reports the target that is gone.
    c.check(flaky.keys["secret"][6:] not in process.err.read_text(), "no secret is logged")


def restart(cluster):
    client, receiver = cluster.client(), Receiver("restart", status=503, events=CREATED).listen()
    ann, ben = client.user("ann"), client.user("ben")
    cluster.settle()
    process = start_webhooks(cluster, receiver)
    client.send(ann, "unacknowledged", to=ben)
    attempt = c.wait_for("the first attempt", receiver.events)[0]
    process.kill()
    process.wait()
    client.send(ann, "meanwhile", to=ben)
    receiver = Receiver("restart", events=CREATED).listen()
    process = start_webhooks(cluster, receiver)
    becomes(lambda: bodies(receiver.events()), ["unacknowledged", "meanwhile"])
    same(receiver.events()[0], attempt)
    second = cluster.spawn(process.args)
    c.check(second.wait(60) != 0, "two processes cannot share a state directory")
    process.kill()


def offline(cluster):
    client, stream = cluster.client(), cluster.stream("hk")
    ann, ben, cat = client.user("ann"), client.user("ben", "hk"), client.user("cat", "hk")
    dan = client.user("dan")
    cluster.settle()
    team = client.group(ann, ben, cat, dan)
    cluster.settle()
    receiver = Receiver("push", events=["message.offline"]).listen()
    process = start_webhooks(cluster, receiver)
    stream.subscribe(ben)
    becomes(lambda: client("presence", user=ben)["online"], True)
    client.send(ann, "he is online", to=ben)
    client.send(ann, "to all", group=team)
    cluster.settle()
    client.send(ann, "wake up", to=cat)

    def pushed():
        stream("sync", user=ben)  # A connected device syncs after a notification.
        return sorted((one["data"]["user"], one["data"]["message"]["text"])
                      for one in distinct(receiver.events()))

    becomes(pushed, sorted([(cat.uin, "to all"), (dan.uin, "to all"), (cat.uin, "wake up")]))
    same({one["type"] for one in receiver.events()}, {"message.offline"})
    process.kill()
    stream.close()


def bad_webhook_files(cluster):
    table, file = Receiver("target").table, pathlib.Path(cluster.root, "bad.toml")
    for words, text in (("webhook", ""), ("bad.toml", "[[webhook"), ("two webhooks", table() * 2),
                        ("name", table(name="../up")), ("url", table(url=file.as_uri())),
                        ("secret", table(secret=new_secret(23))),
                        ("secret", table(secret=new_secret(65))),
                        ("events", table(events=["message.sent"])),
                        ("attempts_max", table(attempts_max=-1)),
                        ("missing.crt", table(ca="missing.crt")), ("colour", table(colour="red"))):
        file.write_text(text)
        cluster.refused(BAD_REQUEST, words, "feed", "webhooks", file,
                        "--state", file.with_suffix(""))


# ---- the stories with a cluster of their own

def gap():
    """A consumer that was away for longer than the retention is told what it has missed."""
    with c.Cluster("sh", feed_retention_seconds=2) as cluster:
        client, receiver = cluster.client(), Receiver("late", events=CREATED).listen()
        ann, ben = client.user("ann"), client.user("ben")
        cursor = now(cluster)
        stop(start_webhooks(cluster, receiver))
        client.send(ann, "missed", to=ben)
        cluster.settle()
        becomes(lambda: client.events()[0], [], "retained events")
        (event,), cursor = client.events(cursor)
        data = event["data"]
        same((event["type"], data["region"]), ("feed.gap", "sh"))
        c.check(0 < int(data["first_entry"]) <= int(data["last_entry"]), data)
        same(client.events(cursor)[0], [], "a gap is reported once")
        process = start_webhooks(cluster, receiver)
        becomes(lambda: [one["id"] for one in receiver.events()], [event["id"]])
        c.wait_for("events follow the gap",
                   lambda: client.send(ann, "later", to=ben) and bodies(receiver.events()))
        stop(process)

        cluster.down()
        cluster.set_keys(feed_retention_seconds=0)
        cluster.up()
        client.refused(403, "feed_retention_seconds", "feed")


def secure():
    """The rights to read the feed, a target with TLS, and one that never responds."""
    with c.Cluster("sh", api_rate=0) as cluster:
        client, issued = cluster.client(), pathlib.Path(cluster.root, "issued")
        ann, ben = client.user("ann"), client.user("ben")
        cluster.settle()
        cluster.run("cert", "issue", "viewer", "--role", "viewer", "--out", issued)
        cluster.refused(REFUSED, "", "feed", "tail", "--no-follow", "--cert", issued / "viewer.crt")

        certs = pathlib.Path(cluster.data, "certs")
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(certs / "sh-gateway.crt", certs / "sh-gateway.key")
        trusted = Receiver("trusted", ca=str(certs / "ca.crt")).listen(tls)
        unknown = Receiver("unknown").listen(tls)
        slow = Receiver("slow", [(None, {})]).listen()
        process = start_webhooks(cluster, trusted, unknown, slow)
        client.send(ann, "hello", to=ben)
        becomes(lambda: bodies(trusted.events()), ["hello"])
        process.await_log("unknown: attempt 1 .*certificate")
        becomes(lambda: bodies(slow.events()), ["hello", "hello"], "a retry after the timeout")
        same(unknown.requests, [])
        stop(process)


class Consumers:
    """A reader over HTTP, `feed tail` and a webhook, which must all see each message in order."""

    def __init__(self, cluster):
        client = cluster.client()
        self.ann, self.ben = client.user("ann"), client.user("ben")
        self.start = self.cursor = now(cluster)
        self.sent, self.read = [], []
        self.receiver = Receiver("hook", events=CREATED).listen()
        start_webhooks(cluster, self.receiver)
        self.tail = cluster.start("feed", "tail", f"--cursor={self.start}")

    def send(self, client, when):
        for number in range(5):
            self.sent.append(f"{when} {number}")
            client.send(self.ann, self.sent[-1], to=self.ben)

    def check(self, client):
        def poll():
            events, self.cursor = client.events(self.cursor, limit=3)
            self.read += events
            return self.read

        ids = []
        for name, read in (("HTTP", poll), ("webhook", self.receiver.events),
                           ("tail", lambda: parse_lines(self.tail.out.read_bytes())),
                           ("replay", lambda: client.events(self.start)[0])):
            becomes(lambda: sorted(bodies(distinct(read())), key=str), sorted(self.sent), name, 120)
            events = [one for one in distinct(read()) if one["type"] in CREATED]
            # A consumer sees a failed region's tail before the failover or after the return.
            same([text for text in bodies(events) if "tail" not in text],
                 [text for text in self.sent if "tail" not in text], f"the order by {name}")
            ids.append({one["id"] for one in events})
            same(ids[-1], ids[0], f"the ids by {name}")


def promotion():
    with c.Cluster("sh", api_rate=0) as cluster:
        consumers = Consumers(cluster)
        consumers.send(cluster.client(), "at first")
        for number, client in enumerate(cluster.lose_each_zone()):
            consumers.send(client, f"without zone {number}")
            consumers.check(client)


def failover():
    """The HTTP reader's cursor is ahead of the successor, because it has read the tail."""
    with c.Cluster(wan=True, api_rate=0) as cluster:
        consumers, sh, hk = Consumers(cluster), cluster.client("sh"), cluster.client("hk")
        consumers.send(sh, "at first")
        consumers.check(sh)
        cluster.settle()
        cluster.cut()
        consumers.send(sh, "in the tail")
        becomes(lambda: len(bodies(sh.events(consumers.cursor)[0])), 5)
        events, consumers.cursor = sh.events(consumers.cursor)
        consumers.read += events
        cluster.fail_over()
        consumers.send(hk, "after the failover")
        becomes(lambda: bodies(hk.events(consumers.cursor)[0]), consumers.sent[-5:])
        becomes(lambda: bodies(consumers.receiver.events())[-5:], consumers.sent[-5:], seconds=120)
        cluster.rejoin()
        consumers.check(hk)
        cluster.fail_back()
        consumers.send(hk, "after the failback")
        consumers.check(cluster.client("sh"))


SHARED = (event_types, cursors, order_through_moves, tail, webhooks, restart, offline,
          bad_webhook_files)

if __name__ == "__main__":
    c.main(SHARED, (gap, secure, promotion, failover))
