"""As much of the NATS client protocol as the baseline needs, since Debian has no `nats bench`."""

import json
import random
import socket
from typing import Any

from .processes import LOOPBACK, BenchError
from .workload import BODY, USERS

HEADER = b"NATS/1.0\r\nNats-Msg-Id: %016x\r\n\r\n"


class NatsClient:
    """One connection. A method raises TimeoutError if the server is silent for `timeout` s."""

    def __init__(self, port: int, timeout: float) -> None:
        self.socket = socket.create_connection((LOOPBACK, port), timeout)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.partial_line = b""
        self.reply_subject = b"r%08x" % random.getrandbits(32)
        header_bytes = len(HEADER % 0)
        self.template = b"HPUB inbox.%%d %s %d %d\r\n%s%s\r\n" % (
            self.reply_subject, header_bytes, header_bytes + len(BODY), HEADER, BODY.encode())
        self.socket.sendall(b'CONNECT {"verbose":false,"headers":true}\r\nSUB %s 1\r\n'
                            % self.reply_subject)

    def close(self) -> None:
        self.socket.close()

    def request(self, subject: str, body: dict[str, object]) -> dict[str, Any]:
        """Returns the JSON response to a request. Nothing else may be in flight."""
        payload = json.dumps(body).encode()
        self.socket.sendall(b"PUB %s %s %d\r\n%s\r\n"
                            % (subject.encode(), self.reply_subject, len(payload), payload))
        while True:
            for line in self._receive_lines().split(b"\r\n"):
                if line.startswith(b"{"):
                    return dict(json.loads(line))

    def publish(self, count: int) -> None:
        """Sends messages with random ids to the subjects of random users, in one write."""
        ids = memoryview(random.randbytes(8 * count)).cast("Q")
        self.socket.sendall(b"".join([self.template % (each % USERS, each) for each in ids]))

    def receive_acknowledgements(self) -> int:
        """Waits for data and counts the acknowledgements in it. Raises BenchError on a refusal."""
        lines = self._receive_lines()
        if (at := lines.find(b'"error"')) >= 0:
            raise BenchError(f"JetStream refused a message: {lines[at:at + 200]!r}")
        return lines.count(b'"seq"')

    def _receive_lines(self) -> bytes:
        data = self.socket.recv(1 << 18)
        if not data:
            raise BenchError("the NATS server closed the connection")
        lines, _, self.partial_line = (self.partial_line + data).rpartition(b"\r\n")
        if b"PING" in lines:
            self.socket.sendall(b"PONG\r\n")
        return lines
