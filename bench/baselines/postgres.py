"""An inbox table in PostgreSQL, flushed on the primary and on one of two standbys."""

import contextlib
import math
import os
import re
import shutil
import signal
import statistics
from collections.abc import Iterator
from pathlib import Path

from .processes import (LOOPBACK, BenchError, free_ports, output_of, scratch_directory, server,
                        wait_until)
from .workload import BODY, USERS

CLIENT_COUNTS = (16, 32, 64, 128, 256)
CONNECTING_SECONDS_MAX = 10
CONFIG = f"""
listen_addresses = '{LOOPBACK}'
unix_socket_directories = ''
shared_buffers = 1GB
max_connections = 300
max_wal_size = 8GB
synchronous_commit = on
synchronous_standby_names = 'ANY 1 (*)'
"""
SCHEMA = f"""
create table users(id bigint primary key, seq bigint) with (fillfactor = 70);
insert into users select id, 0 from generate_series(1, {USERS}) id;
create table inbox(receiver bigint, seq bigint, sender bigint, message_id bigint, body text,
                   primary key(receiver, seq), unique(sender, message_id));
analyze users;
"""
SEND = rf"""
\set sender random(1, {USERS})
\set receiver random(1, {USERS})
\set id random(1, 9000000000000000000)
with next as (update users set seq = seq + 1 where id = :receiver returning seq)
insert into inbox select :receiver, seq, :sender, :id, '{BODY}' from next on conflict do nothing;
"""


def program(name: str) -> Path:
    """Returns the path of a program of the newest installed server."""
    found = list(Path("/usr/lib/postgresql").glob("*/bin/postgres"))
    if not found:
        raise BenchError("PostgreSQL is not installed. Run bench/baselines/install.sh.")
    return max(found, key=lambda path: float(path.parts[-3])).with_name(name)


def version() -> str:
    return output_of(program("postgres"), "--version").split()[2]


class Postgres:
    """A client of the primary. pgbench runs for whole seconds, so durations are rounded up."""

    def __init__(self, root: Path, port: int) -> None:
        self.root = root
        self.address = ("-h", LOOPBACK, "-p", port, "-U", "postgres")
        self.script = root / "send.sql"
        self.script.write_text(SEND)
        self.connect_seconds = 0.0  # For one client, in the last run.

    def query(self, sql: str) -> str:
        return output_of(program("psql"), *self.address, "-XAt", "-c", sql, "postgres").strip()

    def messages_per_s(self, clients: int, seconds: float) -> float:
        # Connecting uses up part of pgbench's duration, although its rate excludes that time.
        for allowance in (round(clients * self.connect_seconds), CONNECTING_SECONDS_MAX):
            output = self._pgbench(clients, seconds + allowance)
            if found := re.search(r"connection time = ([\d.]+) ms\ntps = ([\d.]+)", output):
                self.connect_seconds = float(found[1]) / 1000 / clients
                return float(found[2])
        raise BenchError(f"pgbench completed no transaction:\n{output}")

    def best_client_count(self, seconds: float) -> int:
        return max(CLIENT_COUNTS, key=lambda clients: self.messages_per_s(clients, seconds))

    def median_latency_ms(self, seconds: float) -> float:
        """Measures with one client."""
        self._pgbench(1, seconds, "--log", f"--log-prefix={self.root / 'latency'}")
        (log,) = self.root.glob("latency.*")
        microseconds = [int(line.split()[2]) for line in log.read_text().splitlines()]
        log.unlink()
        return statistics.median(microseconds) / 1000

    def _pgbench(self, clients: int, seconds: float, *options: str) -> str:
        threads = min(clients, max(1, len(os.sched_getaffinity(0)) // 2))
        return output_of(program("pgbench"), *self.address, "--no-vacuum", "--protocol=prepared",
                         f"--client={clients}", f"--jobs={threads}", f"--time={math.ceil(seconds)}",
                         f"--file={self.script}", *options, "postgres")


@contextlib.contextmanager
def running() -> Iterator[Postgres]:
    with scratch_directory() as root, contextlib.ExitStack() as servers:
        as_owner = []
        if os.geteuid() == 0:  # PostgreSQL refuses to run as root.
            shutil.chown(root, "postgres")
            as_owner = ["setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups"]

        def start(data: Path, port: int) -> None:
            servers.enter_context(server(
                *as_owner, program("postgres"), "-D", data, "-p", port,
                log=data.with_suffix(".log"), ready="is ready to accept", stop=signal.SIGQUIT))

        primary, (port,) = root / "primary", free_ports(1)
        output_of(*as_owner, program("initdb"), "-D", primary, "--auth=trust", "--no-locale",
                  "--no-sync", "--username=postgres")
        with (primary / "postgresql.conf").open("a") as config:
            config.write(CONFIG)
        start(primary, port)
        client = Postgres(root, port)
        for standby in (root / "standby-1", root / "standby-2"):
            output_of(*as_owner, program("pg_basebackup"), *client.address, "-D", standby,
                      "--checkpoint=fast", "--no-sync", "--write-recovery-conf")
            start(standby, *free_ports(1))
        wait_until("both standbys are synchronous", lambda: client.query(
            "select count(*) from pg_stat_replication where sync_state = 'quorum'") == "2")
        client.query(SCHEMA)
        yield client
