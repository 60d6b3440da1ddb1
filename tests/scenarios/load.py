"""Clients that send numbered messages to one another and to a group, and put records, in every region, and remember what was acknowledged."""

import collections
import dataclasses
import glob
import http.client
import os
import random
import re
import string
import threading
import time

from harness import api

# In which a compressor finds nothing, or the lines would carry next to nothing.
NOISE = "".join(random.Random(1).choices(string.ascii_letters + string.digits + "-_", k=1 << 20))
TABLE = "notes"
ANSWER_SECONDS = 5  # then another door is tried: of a machine that is gone nothing comes back, not even a refusal
PATIENCE = 90  # seconds after the load's end in which what is under way must be acknowledged


def chat():
    """[what one person said, line by line], who said most first: of real chat logs where there are some, else of the tests' own."""
    here = os.path.dirname(os.path.abspath(__file__))
    own = os.path.join(here, "..", "e2e", "data")
    real = os.environ.get("HOMEPORT_IRC_LOGS") or os.path.join(here, "..", "..", "..", "shared", "data", "ubuntu-irc")
    paths = sorted(glob.glob(os.path.join(real, "*.raw.txt")))[:3]
    said = collections.defaultdict(list)
    for path in paths or glob.glob(os.path.join(own, "*.raw.txt")):
        with open(path, encoding="utf-8", errors="replace") as file:
            for line in file:
                if found := re.match(r"\[[^]]*\] <([^>]+)> (.*)", line):
                    said[found[1]].append(found[2][:2000])
    return sorted(said.values(), key=len, reverse=True)


@dataclasses.dataclass
class Op:
    sender: str
    number: int
    to: str  # a user or the group
    began: float
    acked: float | None = None
    attempts: int = 0
    text: int = 0  # its hash


class Client(threading.Thread):
    """One user: one message after the other, each until it is acknowledged, under one id."""

    def __init__(self, load, region, name, user, seed, number=0, token=None):
        super().__init__(daemon=True)
        self.load = load
        self.born = region
        self.region = region  # its home, as far as it was told, or was served
        self.at = region  # where it is connected: elsewhere while its home does not answer
        self.name = name
        self.user = user
        self.token = token
        self.epoch = [0, 0]  # of the home, the highest that was told
        self.chance = random.Random(seed)
        self.lines = load.chat[number % len(load.chat)] if load else []  # it says what one person said
        self.door = number  # which of a region's it uses: its daemon's, or that of a gateway
        self.doors_tried = 0
        self.ops = []
        self.puts = collections.defaultdict(list)  # key: (number, was acknowledged)
        self.connection = None
        self.failure = None

    def moved(self):
        """Also if its region was taken over: then nobody tells, and another one serves."""
        return self.epoch != [0, 0] or self.region != self.born

    def run(self):
        try:
            pause = self.load.clients_count() / self.load.rate
            due = time.monotonic() + self.chance.uniform(0, pause)
            while not self.load.stop.wait(max(0, due - time.monotonic())):
                number = len(self.ops) + 1
                self.send(number)
                if self.chance.random() < 0.2:
                    self.put(number)
                due = max(due + pause, time.monotonic())
        except Exception as failure:  # told by Load.end
            self.failure = failure

    def send(self, number):
        group = self.chance.random() < 0.2
        peer = self.load.group if group else self.chance.choice(self.load.users)[1]
        op = Op(self.user, number, peer, time.monotonic())
        self.ops.append(op)
        begin = self.chance.randrange(len(NOISE) - self.load.body_bytes)
        text = f"{self.user}:{number}:{self.lines[number % len(self.lines)]} {NOISE[begin:begin + self.load.body_bytes]}"
        op.text = hash(text)
        body = {"from": self.user, "group" if group else "to": peer, "text": text}
        if self.insist("POST", "/v1/send", body, number * 1000, op):
            op.acked = time.monotonic()

    def put(self, number):
        """One of a few records gets this number."""
        key = self.chance.choice("abc")
        self.puts[key].append((number, False))
        if self.insist("PUT", f"/v1/users/{self.user}/records/{TABLE}/{key}", {"value": str(number)}, number * 1000 + 500):
            self.puts[key][-1] = (number, True)

    def insist(self, method, path, body, once, op=None):
        """Asks under one id until it is acknowledged; false when it never was."""
        attempts = 0
        while time.monotonic() < self.load.give_up:
            attempts += 1
            if op:
                op.attempts = attempts
            body["client_message_id"] = str(once + (attempts if self.load.new_ids else 0))
            wait = self.attempt(method, path, body)
            if wait is None:
                return True
            time.sleep(wait)
        return False

    def attempt(self, method, path, body):
        """None when acknowledged; else how long to wait before the next attempt."""
        try:
            if self.connection is None:
                doors = self.load.backend.doors(self.at)
                self.connection = self.load.backend.cluster.api(
                    doors[self.door % len(doors)], self.token, timeout=ANSWER_SECONDS, forward=False)
            status, answer = self.connection.request(method, path, body)
        except (OSError, http.client.HTTPException):
            self.try_next_door()
            return 0.2
        self.doors_tried = 0
        if status == 200:
            self.region = self.at
            return None
        if status == 421:
            return self.follow(answer["home"])
        if status == 429:
            return max(answer.get("retry_after_ms", 100), 20) / 1000
        if status == 503:
            return 0.1
        raise AssertionError(f"{body} was refused for good: {status} {answer}")

    def try_next_door(self):
        """Of the same region, and after its last one those of the next region."""
        self.connection = None
        self.door += 1
        self.doors_tried += 1
        if self.doors_tried >= len(self.load.backend.doors(self.at)):
            self.doors_tried = 0
            regions = list(self.load.backend.regions)
            self.at = regions[(regions.index(self.at) + 1) % len(regions)]

    def follow(self, home):
        """To the new home. One that has not heard of the move yet names an older one: then it is asked again."""
        epoch = [home["epoch"]["takeover"], home["epoch"]["move"]]
        if epoch < self.epoch or home["region"] == self.at:
            return 0.1
        is_news = epoch > self.epoch
        self.epoch = epoch
        self.region = self.at = home["region"]
        self.connection = None
        return 0 if is_news else 0.1


class Load:
    def __init__(self, backend, scenario, regions, seed):
        self.backend = backend
        self.rate = scenario.rate
        self.body_bytes = scenario.body_bytes
        self.new_ids = scenario.new_ids
        self.chat = chat()
        self.stop = threading.Event()
        self.began = self.ended = None
        self.give_up = float("inf")
        self.users = [(region, api.create(backend.cluster.api(region), "user", f"user-{region}-{number}"), f"user-{region}-{number}")
                      for region in regions for number in range(scenario.users)]
        home = backend.cluster.api(regions[-1])
        self.group = api.create(home, "group", "all")
        for _, user, _ in self.users:
            home.must("POST", f"/v1/groups/{self.group}/join", {"user": user})
        self.clients = [Client(self, region, name, user, f"{seed}-{user}", number,
                               backend.token("--user", user))
                        for number, (region, user, name) in enumerate(self.users)]

    def clients_count(self):
        return len(self.users)

    def start(self):
        self.began = time.monotonic()
        for client in self.clients:
            client.start()

    def end(self, patience=PATIENCE):
        """What is under way must be acknowledged within `patience` seconds. Again: nothing more is waited for."""
        self.ended = self.ended or time.monotonic()
        self.give_up = time.monotonic() + patience
        self.stop.set()
        for client in self.clients:
            if client.is_alive():
                client.join()
        for client in self.clients:
            if client.failure:
                raise client.failure

    def ops(self):
        return [op for client in self.clients for op in list(client.ops)]

    def moved(self):
        """The users that were told of another home."""
        return {client.user for client in self.clients if client.moved()}

    def acks(self, region):
        """Of its users, wherever they live by now: seconds after the beginning, ascending."""
        return sorted(op.acked - self.began for client in self.clients if client.born == region
                      for op in list(client.ops) if op.acked)

    def silence(self, region):
        """The longest time without an acknowledgement while the load lasted."""
        end = self.ended - self.began
        marks = [0] + [at for at in self.acks(region) if at < end] + [end]
        return max(b - a for a, b in zip(marks, marks[1:]))
