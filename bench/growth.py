#!/usr/bin/env python3
"""Messages a second while the store grows: `bench/growth.py [MESSAGES [REGIONS]]`, with HOMEPORT_BIN=build/bin.

One-to-one messages inside sh at full speed, until MESSAGES (10 million) are stored; no compaction is waited for. The other
REGIONS (`sh,hk`; default: none) replay them on the same processors. What each round's warm-up stores is not counted.

The clients do the same for a message whatever is stored: their time for one tells how fast the machine was in that round.
"""

import glob
import os
import resource
import sys

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(HERE, "..", "tests", "e2e"))

import cluster as c  # noqa: E402

SECONDS = 20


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


def main():
    messages = int(sys.argv[1]) if len(sys.argv) > 1 else 10_000_000
    with c.Cluster(regions=sys.argv[2] if len(sys.argv) > 2 else "sh") as cluster:
        daemon = cluster.find("region", "sh")["pid"]
        print("STORED BEFORE  MESSAGES/S  CLIENTS' US A MESSAGE  COMPACTION, OF THE DAEMON'S TIME")
        stored = 0
        while stored < messages:
            spent, compacting, clients = ticks(daemon), ticks(daemon, "rocksdb:low"), clients_seconds()
            run = cluster.json("bench", "messages", "--seconds", SECONDS, "--inflight", 4096, "--senders", 256,
                               "--from", "sh", "--to", "sh")["runs"][0]
            share = (ticks(daemon, "rocksdb:low") - compacting) / (ticks(daemon) - spent)
            clients_us = (clients_seconds() - clients) * 1e6 / run["messages"]
            print(f"{stored:13,}  {run['messages_per_s']:10,.0f}  {clients_us:21.1f}  {share:10.0%}", flush=True)
            stored += run["messages"]


main()
