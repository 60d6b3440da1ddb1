#!/usr/bin/env python3
"""Measures the time to a new client's first acknowledged message, through an edge and directly.

    HOMEPORT_BIN=build/bin bench/edge.py [--rounds 21] [--edge-ms 5] [--home-ms 100]

The cluster requires TLS and tokens. Each sample opens a new connection with a full TLS handshake.
A WebSocket client waits for the upgrade and for the response to `auth` before it sends. Delays are
one way, and the edge is as far from the home as the client is, so the edge is a detour.

homeport-wan does not delay the real TCP handshake: connect() returns at once. It emulates the
handshake by holding the connection's first bytes for one round trip. It has no TCP slow start or
packet loss. Each result is the median of the ratios of rounds in which the two paths take turns.
"""

import argparse
import pathlib
import statistics
import sys
import time
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "tests" / "e2e"))

from harness import Cluster, Client, Stream, free_ports  # type: ignore[import]  # noqa: E402
from edge_test import Edge  # type: ignore[import]  # noqa: E402


def start_paths(cluster: Any, edge_ms: int, home_ms: int) -> dict[str, str]:
    """Starts the WAN emulator and the edge. Returns the address at which each path begins."""
    control, edge, to_edge, to_home, uplink = (f"127.0.0.1:{port}" for port in free_ports(5))
    home = cluster.region("sh")
    gateway = home["gateway"].removeprefix("tcp://")
    text = f'control = "{control}"\n'
    for near, far, delay, listen, target in (("client", "edge", edge_ms, to_edge, edge),
                                             ("client", "sh", home_ms, to_home, home["api"]),
                                             ("edge", "sh", home_ms, uplink, gateway)):
        text += (f'[[link]]\na = "{near}"\nb = "{far}"\ndelay_ms = {delay}\n[[door]]\n'
                 f'from = "{near}"\nto = "{far}"\nlisten = "{listen}"\ntarget = "{target}"\n')
    network = pathlib.Path(cluster.root, "wan.toml")
    network.write_text(text)
    cluster.spawn([cluster.bin + "-wan", "--config", network])
    config = cluster.config_file.with_name("edge.toml")
    config.write_text(cluster.config_file.read_text().replace(gateway, uplink))
    Edge(cluster, config=config, listen=edge)
    return {"edge": to_edge, "direct": to_home}


def first_message_ms(cluster: Any, kind: Any, address: str, recipient: Any) -> float:
    """The user and the token are new, so no process has either in a cache."""
    user = cluster.client().user("user")
    token = cluster.token(user.name)
    began = time.perf_counter()
    client = kind(address, cluster.tls(), token, retried=())
    client.send(user, "hello", to=recipient)
    elapsed = time.perf_counter() - began
    if kind is Stream:
        client.close()
    return 1000 * elapsed


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rounds", type=int, default=21)
    parser.add_argument("--edge-ms", type=int, default=5)
    parser.add_argument("--home-ms", type=int, default=100)
    options = parser.parse_args()
    with Cluster("sh", nodes=0, processes=False, on_disk=True, api_rate=0) as cluster:
        paths = start_paths(cluster, options.edge_ms, options.home_ms)
        recipient = cluster.client().user("recipient")
        for name, kind in (("HTTP", Client), ("WebSocket", Stream)):
            times: dict[str, list[float]] = {path: [] for path in paths}
            for number in range(options.rounds):
                for path in sorted(paths, reverse=number % 2 == 1):
                    times[path].append(first_message_ms(cluster, kind, paths[path], recipient))
            if min(times["edge"]) < 2 * options.home_ms:
                sys.exit("the edge has reached the home without crossing the emulator")
            ratios = [edge / direct for edge, direct in zip(times["edge"], times["direct"])]
            print(f"{name}: edge / direct: {statistics.median(ratios):.2f} "
                  f"(from {min(ratios):.2f} to {max(ratios):.2f}); "
                  f"{statistics.median(times['edge']):.0f} ms and "
                  f"{statistics.median(times['direct']):.0f} ms", flush=True)


if __name__ == "__main__":
    main()
