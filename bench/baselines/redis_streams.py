"""One Redis server with a stream for each user, which flushes its log before it responds."""

import contextlib
import csv
from collections.abc import Iterator

from .processes import LOOPBACK, free_ports, output_of, scratch_directory, server
from .workload import BODY, IN_FLIGHT, USERS

CONNECTIONS = 32


def version() -> str:
    return output_of("redis-server", "--version").split()[2].removeprefix("v=")


class Redis:
    def __init__(self, port: int) -> None:
        self.port = port
        self.last_rate = self._append(2 * USERS)  # This also creates most of the streams.

    def messages_per_s(self, seconds: float) -> float:
        """Runs for about `seconds`, because redis-benchmark takes a count and not a duration."""
        self.last_rate = self._append(max(IN_FLIGHT, round(self.last_rate * seconds)))
        return self.last_rate

    def _append(self, messages: int) -> float:
        output = output_of(
            "redis-benchmark", "-h", LOOPBACK, "-p", self.port, "--csv", "-n", messages,
            "-c", CONNECTIONS, "-P", IN_FLIGHT // CONNECTIONS, "-r", USERS,
            "XADD", "inbox:__rand_int__", "*", "from", "__rand_int__", "body", BODY)
        return float(next(csv.DictReader(output.splitlines()))["rps"])


@contextlib.contextmanager
def running() -> Iterator[Redis]:
    (port,) = free_ports(1)
    # Log rewrites are off: nothing is deleted, so they would only slow Redis and the next run.
    with scratch_directory() as root, server(
            "redis-server", "--bind", LOOPBACK, "--port", port, "--dir", root, "--save", "",
            "--appendonly", "yes", "--appendfsync", "always", "--auto-aof-rewrite-percentage", 0,
            log=root / "redis.log", ready="Ready to accept connections"):
        yield Redis(port)
