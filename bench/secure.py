#!/usr/bin/env python3
"""The cost of TLS and tokens: `HOMEPORT_BIN=build/bin bench/secure.py [ratios] [crowd]`.

`ratios` alternates plain and secure runs of `homeport bench`, and prints the median of their
ratios. `crowd` connects 10,000 WebSockets while one user keeps sending, and prints that
user's waits and the daemon's memory per connection.
"""

import asyncio
import json
import multiprocessing
import multiprocessing.synchronize
import os
import pathlib
import resource
import ssl
import statistics
import subprocess
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "tests" / "e2e"))

import harness as c  # type: ignore[import]  # noqa: E402

ROUNDS = 5
CLIENTS = 10_000
# One process plays all clients. With more handshakes at once, it would answer each one later than a
# real client does, and the server would close them as silent.
CONNECTING_MAX = 1000
IN_REGION = "--from sh --to sh --seconds 4"
MEASURES = (
    ("messages/s", f"messages --inflight 4096 --senders 256 {IN_REGION}", "messages_per_s"),
    ("queue entries/s", "queue --size 1024 --inflight 1024 --seconds 4", "entries_per_s"),
    ("median us until notified", f"messages --rate 1000 --notified {IN_REGION}", "notified_p50_us"),
)


def measure(arguments: list[str], key: str) -> float:
    program = os.path.join(os.environ["HOMEPORT_BIN"], "homeport")
    result = json.loads(subprocess.run([program, "--output", "json", "bench", *arguments],
                                       capture_output=True, check=True).stdout)
    return float(result.get("runs", [result])[0][key])


def ratios() -> None:
    for name, arguments, key in MEASURES:
        pairs = [(measure(arguments.split(), key), measure([*arguments.split(), "--secure"], key))
                 for _ in range(ROUNDS)]
        each = sorted(secure / plain for plain, secure in pairs)
        plain, secure = (statistics.median(column) for column in zip(*pairs))
        print(f"{name}: plain {plain:,.0f}, secure {secure:,.0f}, ratio "
              f"{statistics.median(each):.2f} ({each[0]:.2f} to {each[-1]:.2f})", flush=True)


def resident_kib(pid: int) -> int:
    status = pathlib.Path(f"/proc/{pid}/status").read_text()
    return int(status.split("VmRSS:")[1].split()[0])


async def connect(address: str, tls: ssl.SSLContext, frames: bytes) -> asyncio.StreamWriter:
    """Opens a WebSocket, sends `frames` and waits for the response to the first. It retries."""
    host, port = address.rsplit(":", 1)
    for _ in range(20):
        try:
            reader, writer = await asyncio.open_connection(host, port, ssl=tls)
            writer.write(f"GET /v1/stream HTTP/1.1\r\nHost: {address}\r\nUpgrade: websocket\r\n"
                         "Connection: Upgrade\r\nSec-WebSocket-Version: 13\r\n"
                         "Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n".encode())
            await reader.readuntil(b"\r\n\r\n")
            writer.write(frames)
            await reader.readuntil(b"expires_at")
            return writer
        except (OSError, asyncio.IncompleteReadError):
            await asyncio.sleep(1)
    raise TimeoutError("a client could not connect")


def hold_crowd(address: str, tls: ssl.SSLContext, greeting: list[dict[str, object]],
               connected: multiprocessing.synchronize.Event) -> None:
    # Each is a masked text frame with a 16-bit length, and the mask is zero.
    texts = [json.dumps(message).ljust(126).encode() for message in greeting]
    frames = b"".join(b"\x81\xfe" + len(text).to_bytes(2) + bytes(4) + text for text in texts)

    async def hold() -> None:
        turn = asyncio.Semaphore(CONNECTING_MAX)

        async def in_turn() -> asyncio.StreamWriter:
            async with turn:
                return await connect(address, tls, frames)

        writers = await asyncio.gather(*(in_turn() for _ in range(CLIENTS)))
        connected.set()
        await asyncio.gather(*(writer.wait_closed() for writer in writers))

    asyncio.run(hold())


def crowd() -> None:
    limit = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (limit, limit))

    def without_limits(text: str) -> str:
        return "api_rate = 0\n" + text.replace("[auth]\n", "[auth]\nuser_rate = 0\n")

    with c.Cluster("sh", nodes=0, processes=False, on_disk=True, edit=without_limits) as cluster:
        alice, bob, idle = (cluster.create(name, "sh") for name in ("alice", "bob", "idle"))
        sender = cluster.api("sh", cluster.token("alice"))
        sent = 0

        def send() -> float:
            nonlocal sent
            sent += 1
            begun = time.monotonic()
            sender.must("POST", "/v1/send",
                        {"from": alice, "to": bob, "client_message_id": str(sent), "text": "hello"})
            waited = time.monotonic() - begun
            time.sleep(0.01)
            return 1000 * waited

        def report(when: str, waits: list[float]) -> None:
            print(f"a send {when}: median {statistics.median(waits):.1f} ms, "
                  f"longest {max(waits):.0f} ms", flush=True)

        report("before", [send() for _ in range(200)])
        token = cluster.token("idle")
        snapshot = cluster.api("sh", token).must("POST", "/v1/sync", {"user": idle})["snapshot"]
        greeting = [{"auth": token}, {"subscribe": {"user": idle, "snapshot": snapshot}}]
        pid = cluster.find("all", "sh")["pid"]
        before = resident_kib(pid)
        connected = multiprocessing.Event()
        clients = multiprocessing.Process(
            target=hold_crowd, args=(cluster.address("sh"), cluster.tls(), greeting, connected))
        begun = time.monotonic()
        clients.start()
        try:
            waits = []
            while not connected.is_set():
                c.check(clients.is_alive(), "the crowd has failed")
                waits.append(send())
            report(f"while {CLIENTS} clients connected in {time.monotonic() - begun:.0f} s", waits)
            time.sleep(5)
            print(f"{(resident_kib(pid) - before) / CLIENTS:.1f} KiB per idle TLS WebSocket")
        finally:
            clients.kill()
            clients.join()


if __name__ == "__main__":
    for part in sys.argv[1:] or ("ratios", "crowd"):
        {"ratios": ratios, "crowd": crowd}[part]()
