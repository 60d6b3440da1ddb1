#!/usr/bin/env python3
"""Speed by what is stored: `bench/growth.py [MESSAGES [REGIONS]]`, with HOMEPORT_BIN=build/bin.

One-to-one messages inside sh at full speed, until MESSAGES (10 million) are stored. The other REGIONS (`sh,hk`; default:
none) replay them on the same processors. What warm-ups and comparisons store is not counted. Two tables:

- while it grows: each round, with the compaction that it causes. The clients do the same for a message whatever is
  stored, so their time for one tells how fast the machine was in that round.
- at rest: at each power of ten, when compaction has ended, it takes turns with a new cluster of 10,000 messages. Both
  meet the same machine, so their ratio holds even where the figures do not.
"""

import glob
import os
import resource
import statistics
import sys
import time

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(HERE, "..", "tests", "e2e"))

import harness as c  # noqa: E402

ROUND_SECONDS_MAX = 20
RATE_TURNS = 5
LATENCY_TURNS = 15  # it varies more
TURN_SECONDS = 2
FEW = 10_000
FULL_SPEED = ("--inflight", 4096, "--senders", 256)
NOTIFIED = ("--rate", 1000, "--notified")


def ticks(pid, thread=""):
    """Processor time of the threads whose names begin so."""
    total = 0
    for path in glob.glob(f"/proc/{pid}/task/*/stat"):
        with open(path) as file:
            name, fields = file.read().split("(", 1)[1].rsplit(")", 1)
        if name.startswith(thread):
            total += sum(map(int, fields.split()[11:13]))
    return total


def clients_seconds():
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def bench(cluster, seconds, *options):
    return cluster.json("bench", "messages", "--seconds", seconds, "--from", "sh", "--to", "sh", *options)["runs"][0]


def grow(cluster, stored, goal):
    """Returns how many are stored then."""
    daemon = cluster.find("region", "sh")["pid"]
    rate = 50_000
    while stored < goal:
        spent, compacting, clients = ticks(daemon), ticks(daemon, "rocksdb:low"), clients_seconds()
        run = bench(cluster, min(ROUND_SECONDS_MAX, 2 + (goal - stored) // rate), *FULL_SPEED)
        share = (ticks(daemon, "rocksdb:low") - compacting) / (ticks(daemon) - spent)
        clients_us = (clients_seconds() - clients) * 1e6 / run["messages"]
        rate = round(run["messages_per_s"])
        print(f"{stored:13,}  {rate:10,}  {clients_us:21.1f}  {share:10.0%}", flush=True)
        stored += run["messages"]
    return stored


def rest(cluster):
    daemon = cluster.find("region", "sh")["pid"]

    def is_idle():
        before = ticks(daemon, "rocksdb:")
        time.sleep(0.5)
        return ticks(daemon, "rocksdb:") == before

    c.wait_for("compaction ends", is_idle, seconds=600)


def compare(grown, regions):
    """Medians of the turns: for the latency, then the rate, that of the new cluster, of the grown one, and the ratio."""
    figures = []
    with c.Cluster(regions, nodes=0, secure=False, shards=8, on_disk=True) as new:
        bench(new, 1, "--rate", FEW)
        for options, figure, count in ((NOTIFIED, "notified_p50_us", LATENCY_TURNS),
                                       (FULL_SPEED, "messages_per_s", RATE_TURNS)):
            turns = []
            for _ in range(count):
                rest(grown)
                before = bench(new, TURN_SECONDS, *options)[figure]
                rest(new)
                now = bench(grown, TURN_SECONDS, *options)[figure]
                turns.append((before, now, now / before))
            figures += map(statistics.median, zip(*turns))
    return figures


def main():
    messages = int(sys.argv[1]) if len(sys.argv) > 1 else 10_000_000
    regions = sys.argv[2] if len(sys.argv) > 2 else "sh"
    at_rest = []
    with c.Cluster(regions, nodes=0, secure=False, shards=8, on_disk=True) as cluster:
        print("STORED BEFORE  MESSAGES/S  CLIENTS' US A MESSAGE  COMPACTION, OF THE DAEMON'S TIME")
        stored = 0
        goal = 10 * FEW
        while stored < messages:
            stored = grow(cluster, stored, min(goal, messages))
            at_rest.append((stored, *compare(cluster, regions)))
            goal *= 10
    print("\n       STORED  NOTIFIED US: NEW   GROWN  RATIO  MESSAGES/S: NEW   GROWN  RATIO")
    for row in at_rest:
        print("{:13,}  {:16,.0f}  {:6,.0f}  {:5.2f}  {:15,.0f}  {:6,.0f}  {:5.2f}".format(*row))


main()
