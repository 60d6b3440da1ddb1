"""A NATS JetStream stream in files on three servers, with a subject for each user."""

import contextlib
import shutil
import time
from collections.abc import Iterator
from typing import Any

from .nats_client import NatsClient
from .processes import (LOOPBACK, BenchError, free_ports, output_of, scratch_directory, server,
                        wait_until)
from .workload import IN_FLIGHT

PROGRAM = shutil.which("nats-server") or "/usr/sbin/nats-server"
REPLICAS = 3
STREAM = {"name": "inbox", "subjects": ["inbox.*"], "storage": "file", "num_replicas": REPLICAS}


def version() -> str:
    return output_of(PROGRAM, "--version").split()[-1].removeprefix("v")


class JetStream:
    def __init__(self, ports: dict[str, int]) -> None:
        self.ports = ports  # By the name of the server.
        wait_until("the stream is created", lambda: "state" in self._call("CREATE", STREAM))

    def measure(self, seconds: float) -> dict[str, Any]:
        """Publishes to the leader. Returns the rate and the load generator's share of a core."""
        before = self._info()
        port = self.ports[before["cluster"]["leader"]]
        with contextlib.closing(NatsClient(port, timeout=30)) as client:
            begun, cpu_before = time.monotonic(), time.process_time()
            acknowledged = in_flight = 0
            while (sending := time.monotonic() < begun + seconds) or in_flight:
                if sending and in_flight <= IN_FLIGHT * 7 // 8:
                    client.publish(IN_FLIGHT - in_flight)
                    in_flight = IN_FLIGHT
                count = client.receive_acknowledgements()
                acknowledged += count
                in_flight -= count
            elapsed, cpu = time.monotonic() - begun, time.process_time() - cpu_before
        stored = self._info()["state"]["messages"] - before["state"]["messages"]
        if stored != acknowledged:
            raise BenchError(f"JetStream acknowledged {acknowledged} messages and stored {stored}")
        return {"messages_per_s": acknowledged / elapsed, "generator_cores": cpu / elapsed}

    def _info(self) -> dict[str, Any]:
        info: dict[str, Any] = {}

        def has_leader() -> bool:
            info.update(self._call("INFO", {}))
            return "leader" in info.get("cluster", {})

        wait_until("the stream has a leader", has_leader)
        return info

    def _call(self, verb: str, body: dict[str, object]) -> dict[str, Any]:
        """Calls the stream API. Returns {} if there is no response, as during an election."""
        try:
            with contextlib.closing(NatsClient(min(self.ports.values()), timeout=2)) as client:
                return client.request(f"$JS.API.STREAM.{verb}.{STREAM['name']}", body)
        except TimeoutError:
            return {}


@contextlib.contextmanager
def running() -> Iterator[JetStream]:
    free = free_ports(2 * REPLICAS)
    ports = {f"nats-{index}": port for index, port in enumerate(free[:REPLICAS])}
    routes = [f"nats://{LOOPBACK}:{port}" for port in free[REPLICAS:]]
    with scratch_directory() as root, contextlib.ExitStack() as servers:
        for (name, port), route in zip(ports.items(), routes):
            servers.enter_context(server(
                PROGRAM, "--name", name, "--addr", LOOPBACK, "--port", port, "--jetstream",
                "--store_dir", root / name, "--cluster_name", "bench", "--cluster", route,
                "--routes", ",".join(routes), log=root / f"{name}.log", ready="Server is ready"))
        yield JetStream(ports)
