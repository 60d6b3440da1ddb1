"""A queue without a region: three replicas, each on a disk of its own, and a program that is no region appends through them
(quorum_queue/example/line_queue.cc). One replica is killed and comes back, another is killed, a second writer takes over. What
is read is what was acknowledged."""

import os
import re
import subprocess

import harness as c


class Replica:
    """Its directory and a copy of the configuration in a folder of its own, as on another machine."""

    def __init__(self, cluster, number):
        self.cluster = cluster
        self.number = number
        self.http = cluster.region("orders")["replica"][number - 1]["http"]
        self.folder = os.path.join(cluster.root, f"machine-{number}")
        self.daemon = os.path.join(os.path.dirname(cluster.bin), "homeportd")
        self.process = None
        directory = os.path.join("orders", f"replica-{number}")
        os.renames(os.path.join(cluster.data, directory), os.path.join(self.folder, directory))
        with open(os.path.join(cluster.data, "cluster.toml")) as made, open(os.path.join(self.folder, "cluster.toml"), "w") as own:
            own.write(re.sub(r"^data = .*$", 'data = "."', made.read(), flags=re.MULTILINE))

    def start(self):
        self.process = subprocess.Popen(
            [self.daemon, "--config", os.path.join(self.folder, "cluster.toml"), "--region", "orders", "--role", "replica",
             "--replica", str(self.number), "--alone", "--log-file", os.path.join(self.folder, "log")])
        c.wait_for(f"replica {self.number} takes part", lambda: self.cluster.metric(self.http, "homeport_replica_admitted") == 1)

    def kill(self):
        if self.process is not None:
            self.process.kill()
            self.process.wait()


class Writer:
    def __init__(self, program, grants, endpoints):
        self.process = subprocess.Popen([program, "append", grants, *endpoints], text=True, stdin=subprocess.PIPE,
                                        stdout=subprocess.PIPE, stderr=subprocess.PIPE)

    def append(self, line):
        """Its seq; None when it was not acknowledged, and the program has ended."""
        self.process.stdin.write(line + "\n")
        self.process.stdin.flush()
        seq = self.process.stdout.readline()
        return int(seq) if seq else None

    def append_all(self, lines, acknowledged):
        for line in lines:
            seq = self.append(line)
            c.check(seq is not None, f"{line} is appended")
            c.check(seq not in acknowledged, f"{seq} is given once")
            acknowledged[seq] = line

    def end(self):
        self.process.kill()
        return self.process.communicate()[1]


def read(program, endpoints, last):
    """All entries up to `last`, by their seqs."""
    entries = {}
    with subprocess.Popen([program, "read", *endpoints], text=True, stdout=subprocess.PIPE) as reader:
        for number, line in enumerate(reader.stdout, 1):
            seq, text = line.rstrip("\n").split(" ", 1)
            c.check(int(seq) == number, f"in order, each once: {number} is {line}")
            entries[number] = text
            if number == last:
                break
        reader.kill()
    return entries


def story(cluster, replicas, writers):
    program = os.path.join(os.path.dirname(cluster.bin), "line_queue")
    grants = os.path.join(cluster.data, "orders", "GRANTS")
    endpoints = cluster.endpoints()[0][-3:]
    acknowledged = {}

    def lines(what):
        return [f"{what} {number}" for number in range(200)]

    for replica in replicas:
        replica.start()
    first = Writer(program, grants, endpoints)
    writers.append(first)
    first.append_all(lines("with three replicas"), acknowledged)
    replicas[1].kill()
    first.append_all(lines("without the second"), acknowledged)
    replicas[1].start()
    first.append_all(lines("with the second again"), acknowledged)
    replicas[0].kill()
    first.append_all(lines("without the first"), acknowledged)

    second = Writer(program, grants, endpoints)
    writers.append(second)
    second.append_all(lines("by the second writer"), acknowledged)
    c.check(first.append("too late") is None, "the first writer is shut out")
    c.check("FENCED" in first.end(), "and says so")

    entries = read(program, endpoints, max(acknowledged))
    written = {seq: text for seq, text in entries.items() if text}  # a writer's first entry is empty
    c.check(written == acknowledged, f"read and acknowledged differ: {set(written.items()) ^ set(acknowledged.items())}")


def main():
    # A queue has no nodes. tls_test.py runs it with TLS.
    with c.Cluster("orders", nodes=0, secure=False, shards=1, up=False) as cluster:
        replicas = [Replica(cluster, number) for number in (1, 2, 3)]
        writers = []
        try:
            story(cluster, replicas, writers)
        finally:
            for process in writers:
                process.end()
            for replica in replicas:
                replica.kill()


main()
