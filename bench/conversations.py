#!/usr/bin/env python3
"""Measures the time of a page of each view, with a million stored messages and with a thousand.

    HOMEPORT_BIN=build/bin bench/conversations.py [--messages 1000000] [--rounds 7]

Each size has a cluster of its own, in which all messages are unread in one user's inbox. Half come
from one sender and the rest from 59 others. The user is in 60 groups. Every page has 50 items.

The first read after the messages arrive may have to wait for the index. It happens once, so it is
a single sample. Then the clusters take turns, and each result is the median of the rounds' ratios.
A cluster restarts before each view's first read, which empties its caches but not the kernel's.
Times include HTTP on an open connection and any retries, but not the parsing of the JSON.
"""

import argparse
import contextlib
import http.client
import json
import pathlib
import statistics
import sys
import time
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "tests" / "e2e"))

from harness import Cluster  # type: ignore[import]  # noqa: E402

BASELINE_MESSAGES = 1000
PEERS = 60
PAGE_ITEMS = 50
LATER_READS = 200
CONNECTIONS = 32
IN_FLIGHT_PER_CONNECTION = 16


class Inbox:
    def __init__(self, cluster: Any) -> None:
        self.cluster = cluster
        client = cluster.client()
        self.reader = client.user("reader")
        self.senders = [client.user("sender", devices=0) for _ in range(PEERS)]
        for _ in range(PEERS):
            client.group(self.reader)
        user = f"/v1/users/{self.reader.uin}"
        self.paths = {"conversations": f"{user}/conversations",
                      "messages": f"{user}/conversations/{self.senders[0].uin}/messages",
                      "groups": f"{user}/groups"}

    def fill(self, messages: int) -> None:
        sockets = [self.cluster.stream().socket for _ in range(CONNECTIONS)]
        slots = sockets * IN_FLIGHT_PER_CONNECTION
        unsent = list(range(messages, 0, -1))
        while unsent:
            used = slots[:len(unsent)]
            for socket in used:
                number = unsent.pop()
                sender = self.senders[0 if number % 2 else 1 + number // 2 % (PEERS - 1)]
                socket.send({"id": number, "send": {
                    "from": sender.uin, "to": self.reader.uin, "text": f"{number:0100}",
                    "client_message_id": str(number)}})
            for socket in used:
                response = socket.receive()
                if "error" in response:
                    if response["error"]["status"] not in (429, 503):
                        sys.exit(f"a send has failed: {response}")
                    unsent.append(response["id"])
        for socket in sockets:
            socket.close()

    def unread(self) -> int:
        return sum(unread for _, unread, _ in self.cluster.client().overview(self.reader))

    def read_ms(self, view: str, reads: int) -> list[float]:
        """Returns the times of consecutive reads of the view's first page."""
        times = []
        connection = http.client.HTTPConnection(self.cluster.region("sh")["api"], timeout=60)
        with contextlib.closing(connection):
            connection.request("GET", "/v1/hello")
            connection.getresponse().read()
            for _ in range(reads):
                began, status = time.perf_counter(), 503
                while status == 503 and time.perf_counter() < began + 600:
                    connection.request("GET", self.paths[view])
                    response = connection.getresponse()
                    status, body = response.status, response.read()
                times.append(1000 * (time.perf_counter() - began))
                if status != 200 or len(json.loads(body)[view]) != PAGE_ITEMS:
                    sys.exit(f"not a full page of {view}: {status} {body[:300]!r}")
        return times


def report(name: str, small: list[float], large: list[float]) -> None:
    ratios = [many / few for few, many in zip(small, large)]
    print(f"{name}: {statistics.median(ratios):.2f} (from {min(ratios):.2f} to {max(ratios):.2f}); "
          f"{statistics.median(large):.2f} ms and {statistics.median(small):.2f} ms", flush=True)


def compare(view: str, inboxes: list[Inbox], rounds: int) -> None:
    first: list[list[float]] = [[], []]
    later: list[list[float]] = [[], []]
    for number in range(rounds):
        for size in (number % 2, 1 - number % 2):
            inboxes[size].cluster.up()
            times = inboxes[size].read_ms(view, 1 + LATER_READS)
            inboxes[size].cluster.down()
            first[size].append(times[0])
            later[size].append(statistics.median(times[1:]))
    report(f"{view}, first read after a restart", *first)
    report(f"{view}, later reads", *later)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--messages", type=int, default=1_000_000)
    parser.add_argument("--rounds", type=int, default=7)
    options = parser.parse_args()
    print(f"the time with {options.messages} messages / with {BASELINE_MESSAGES}", flush=True)
    with contextlib.ExitStack() as clusters:
        inboxes, first = [], []
        for messages in (BASELINE_MESSAGES, options.messages):
            inbox = Inbox(clusters.enter_context(Cluster(
                "sh", nodes=0, secure=False, processes=False, on_disk=True, api_rate=0,
                keep_history=True)))
            inbox.fill(messages)
            first.append(inbox.read_ms("conversations", 1))
            inbox.cluster.settle()
            if inbox.unread() != messages:
                sys.exit(f"{inbox.unread()} of {messages} messages are unread")
            inbox.cluster.down()
            inboxes.append(inbox)
        report("conversations, first read after the messages arrive", *first)
        for view in inboxes[0].paths:
            compare(view, inboxes, options.rounds)


if __name__ == "__main__":
    main()
