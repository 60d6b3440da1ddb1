"""Clients that follow their users' inboxes live over a stream each, lose it at any moment, and go on from the last
snapshot they had."""

import base64
import os
import random
import socket
import threading
import time

import harness as c
from harness import api

PAGE = 100  # messages
REST = 0.2  # seconds, after "not now"
LOOKS_AFTER = 0.5  # seconds, at most, from news to sync: else 200 clients ask after each message
PATIENCE = float(os.environ.get("HOMEPORT_PATIENCE", "180"))  # seconds, for all followers to have everything


def sender(message):
    if "sender_name_base64" in message:
        return base64.b64decode(message["sender_name_base64"])
    return message["sender_name"].encode()


class Follower:
    """One user's device. What it had when its connection was cut is what counts: whole answers, with their snapshot.

    The first answer after `loses_after` messages is lost with the connection, whatever else happens."""

    def __init__(self, cluster, address, user, name, loses_after, seed):
        self.cluster = cluster
        self.address = address
        self.user = user
        self.device = api.register(cluster.api(address), user, 1)
        self.name = name
        self.snapshot = ""
        self.messages = []  # (sender bytes, body bytes)
        self.loses_after = loses_after
        self.chance = random.Random(seed)
        self.stream = None
        self.lives = 0
        self.had = 0  # when this life began
        self.resumed = False  # a life went on from what earlier ones had
        self.rest = 0  # seconds, before the next life
        self.failure = None
        self.stop = threading.Event()
        self.thread = threading.Thread(target=self.run)
        self.thread.start()

    def run(self):
        while not self.stop.is_set():
            try:
                self.live()
            except (OSError, api.Closed):
                self.stop.wait(self.rest)
            except BaseException as failure:  # told by Followers.check
                self.failure = failure
                return

    def live(self):
        stream = api.WebSocket(self.address, tls=self.cluster.tls())
        self.stream = stream
        if stream.status == 429:
            time.sleep(REST)
            raise api.Closed()
        if "error" in (answer := stream.ask("auth", self.cluster.service)):
            self.refused(answer)
            raise api.Closed()
        self.lives += 1
        self.had = len(self.messages)
        self.subscribe(stream)
        while not self.stop.is_set():
            told = stream.receive()
            if "news" in told:
                self.stop.wait(self.chance.uniform(0, LOOKS_AFTER))
                self.sync(stream)
            elif "replaced" not in told:  # as by a late request of its last life
                self.refused(told)
            self.subscribe(stream)  # which acknowledges what it has

    def subscribe(self, stream):
        stream.send({"subscribe": {"user": self.user, "device": self.device, "snapshot": self.snapshot}})

    def refused(self, answer):
        """All these clients share one address, which may ask only so fast."""
        c.check(answer.get("error", {}).get("title") == "OVERLOADED", answer)
        time.sleep(REST)

    def sync(self, stream):
        more = True
        while more:
            request = {"user": self.user, "device": self.device, "snapshot": self.snapshot, "items_max": PAGE}
            if self.loses_after is not None and len(self.messages) >= self.loses_after:
                self.loses_after = None
                stream.send({"id": 1, "sync": request})
                stream.close()
                raise api.Closed()
            answer = stream.ask("sync", request)
            if "error" in answer:
                self.refused(answer)
                continue
            page = answer["sync"]
            more = page["more"]
            self.messages += [(sender(m), c.body(m)) for m in page["messages"]]
            self.snapshot = page["snapshot"]
            self.resumed |= self.had > 0 and bool(page["messages"])

    def has_acknowledged(self):
        """A home writes that down, with the time, for each 100 messages."""
        status, page = self.cluster.api(self.address).post("/v1/sync", {"user": self.user, "items_max": 1})
        return status == 200 and page["devices"][0]["seen_at"] > page["devices"][0]["registered_at"]

    def state(self, wanted):
        return (f"{self.name}: {len(self.messages)} of {len(wanted)} messages, in life {self.lives}, "
                f"{'alive' if self.thread.is_alive() else 'ended'}, snapshot {self.snapshot}")

    def cut(self, rest=0.0):
        """From another thread, whatever it is about; it goes on after `rest` seconds."""
        self.rest = rest
        if self.stream:
            try:
                self.stream.sock.shutdown(socket.SHUT_RDWR)
            except OSError:
                pass  # it has ended by itself

    def end(self):
        self.stop.set()
        self.cut()
        self.thread.join()


class Followers:
    """Creates the users in `wanted`, and follows each from before its first message on;
    some are cut off all the time."""

    def __init__(self, cluster, wanted, seed):
        self.chance = random.Random(seed)
        self.wanted = wanted  # by name: [(sender bytes, body bytes)]
        apis = [node["api"] for node in cluster.daemons()]
        self.all = []
        self.cuts = 0
        self.stop = threading.Event()
        self.thread = threading.Thread(target=self.cut_some)
        try:
            for name in wanted:
                self.follow(cluster, self.chance.choice(apis), name)
            c.wait_for("all follow", lambda: all(f.snapshot or f.failure for f in self.all))
        except BaseException:
            self.end()
            raise
        self.thread.start()

    def follow(self, cluster, address, name):
        # Once it has lost an answer there is always more to come.
        most = len(self.wanted[name]) - PAGE
        c.check(most > 0, f"{name} gets only {len(self.wanted[name])} messages: use more logs")
        user = api.create(cluster.api(address), "user", name)
        self.all.append(Follower(cluster, address, user, name, self.chance.randint(1, most), self.chance.random()))

    def cut_some(self):
        while not self.stop.wait(0.05):
            self.chance.choice(self.all).cut(rest=self.chance.uniform(0, 3))
            self.cuts += 1

    def check(self):
        """Nobody is cut off any more, and all go on until they have what is wanted."""
        self.stop.set()
        self.thread.join()

        def lacking():
            for follower in self.all:
                if follower.failure:
                    raise follower.failure
            return [f for f in self.all if len(f.messages) < len(self.wanted[f.name])]
        try:
            c.wait_for("all followers have as many messages as were sent to them", lambda: not lacking(), PATIENCE)
        except AssertionError as late:
            raise AssertionError(f"{late}; {[f.state(self.wanted[f.name]) for f in lacking()]}") from late
        for follower in self.all:
            wanted = self.wanted[follower.name]
            c.check(follower.messages == wanted, f"{follower.name}, in {follower.lives} lives: "
                    f"{len(follower.messages)} messages, {len(wanted)} were sent to it, or in another order")
            c.check(follower.resumed, f"{follower.name} was never cut off and resumed")
            c.wait_for(f"the home of {follower.name} has its acknowledgement", follower.has_acknowledged)

    def end(self):
        self.stop.set()
        if self.thread.ident:
            self.thread.join()
        for follower in self.all:
            follower.stop.set()
        for follower in self.all:
            follower.end()
