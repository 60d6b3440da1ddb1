"""Numbered messages that flow during a test, and the check that each of them arrives once."""

import contextlib
import http.client
import json
import subprocess
import threading
import time

from . import checks as c
from .client import RETRIED
from .cluster import NO_QUORUM, UNAVAILABLE

MESSAGES_PER_SECOND = 60  # At most, of all senders together.
NATIVE_PAUSE_SECONDS = 0.2  # Each message of a native sender costs a process.


class Traffic:
    """Inside a `with` block, users send numbered messages. Its end checks the inboxes.

    `senders` and `receivers` map the names of new users to their homes. Each sender writes to the
    receivers in turn, and repeats a message under its id until it is acknowledged. The senders in
    `native` use the C++ client, and the others the HTTP API of any node. `send(name, to, number)`
    replaces both, and returns whether the message was acknowledged. Set `ordered` to False if a
    move or a failover may reorder messages.
    """

    def __init__(self, cluster, senders=None, receivers=None, ordered=True, native=(), send=None):
        senders = senders or {f"sender{number}": "sh" for number in range(6)}
        receivers = receivers or {"receiver": cluster.regions.split(",")[-1]}
        self.cluster, self.ordered, self.native = cluster, ordered, native
        self.send = send or self.send_to_any_node
        self.names, self.receivers = list(senders), list(receivers)
        self.uins = {name: cluster.create(name, home)
                     for name, home in (senders | receivers).items()}
        cluster.settle()
        self.sent = dict.fromkeys(senders, 0)  # The number of acknowledged messages.
        self.turns = {name: number for number, name in enumerate(senders)}
        self.connections, self.threads, self.failures = {}, {}, []
        self.is_stopping, self.is_abandoned = threading.Event(), threading.Event()

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, kind, *_):
        try:
            if kind is None:
                self.stop()
                self.check()
        finally:
            self.is_abandoned.set()

    def start(self, names=None):
        self.is_stopping.clear()
        self.is_abandoned.clear()
        self.threads = {name: threading.Thread(target=self.talk, args=(name,), daemon=True)
                        for name in names or self.names}
        for thread in self.threads.values():
            thread.start()
        self.flows("at first")

    def stop(self):
        self.is_stopping.set()
        c.wait_for("every message is acknowledged in the end",
                   lambda: not any(thread.is_alive() for thread in self.threads.values()))
        c.check(not self.failures, self.failures[:3])

    def flows(self, when, more=3):
        """Waits until every running sender has had `more` messages acknowledged."""
        goals = {name: self.sent[name] + more for name in self.threads}
        c.wait_for(f"every sender is served {when}", lambda: self.failures
                   or all(self.sent[name] >= goal for name, goal in goals.items()), 120)
        c.check(not self.failures, f"{when}: {self.failures[:3]}")

    def receiver_of(self, name, number):
        return self.receivers[(self.names.index(name) + number) % len(self.receivers)]

    def expected(self, receiver):
        """Returns the acknowledged messages to a user as (sender, number), sorted."""
        return sorted((name, number) for name, count in self.sent.items()
                      for number in range(1, count + 1)
                      if self.receiver_of(name, number) == receiver)

    def check(self):
        """All copies must be equal, and every inbox must hold exactly what was acknowledged."""
        self.cluster.settle()
        for receiver in self.receivers:
            got = [(sender.decode(), int(text)) for sender, text in self.cluster.inbox(receiver)[0]]
            got.sort(key=lambda one: one[0] if self.ordered else one)
            expected = self.expected(receiver)
            c.same(sorted(set(expected) - set(got)), [], f"the messages that {receiver} lacks")
            c.same(got, expected, f"the inbox of {receiver}")

    def talk(self, name):
        pause = max(len(self.names) / MESSAGES_PER_SECOND,
                    NATIVE_PAUSE_SECONDS * (name in self.native))
        is_acknowledged = True
        try:
            while not (self.is_abandoned.is_set() or is_acknowledged and self.is_stopping.is_set()):
                number = self.sent[name] + 1
                if is_acknowledged := self.send(name, self.receiver_of(name, number), number):
                    self.sent[name] = number
                time.sleep(pause)
        except Exception as failure:
            self.failures.append(f"{name}: {failure!r}")

    def message(self, name, to, number):
        return {"from": self.uins[name], "to": self.uins[to], "text": str(number),
                "client_message_id": str(number)}

    def send_to_any_node(self, name, to, number):
        if name in self.native:
            done = self.cluster.attempt("send", "--from", name, "--to", to, "--id", number, number,
                                        "--timeout", 5)
            c.check(done.returncode in (0, NO_QUORUM, UNAVAILABLE), done)
            return done.returncode == 0
        if name not in self.connections:
            addresses = [one["api"] for one in self.cluster.daemons() if "api" in one]
            self.connections[name] = self.cluster.api(
                addresses[self.turns[name] % len(addresses)], timeout=2)
        with contextlib.suppress(OSError, http.client.HTTPException):
            status, answer = self.connections[name].post("/v1/send", self.message(name, to, number))
            if status == 200:
                return True
            c.check(status in RETRIED, answer)
        self.connections.pop(name).connection.close()
        self.turns[name] += 1
        return False


class Listener(threading.Thread):
    """A receiver's `homeport chat`, which runs until `end`."""

    def __init__(self, traffic, user):
        super().__init__(daemon=True)
        self.traffic, self.user, self.seen = traffic, user, []
        self.process = subprocess.Popen(
            traffic.cluster.command(("chat", user, "--to", user, "--output", "json")),
            stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.start()

    def run(self):
        for message in map(json.loads, self.process.stdout):
            if message.get("to", self.user) == self.user:  # A device also sees what its user sent.
                self.seen.append((message["from"], int(message["text"])))

    def check(self):
        c.becomes(lambda: sorted(self.seen), self.traffic.expected(self.user),
                  f"what {self.user} has seen live", 90)

    def end(self):
        self.process.stdin.close()
        self.process.wait(120)
        self.join(60)
