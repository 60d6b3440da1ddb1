"""Clients of a gateway's HTTP API and of its WebSocket, which note the JSON keys they receive."""

import base64
import http.client
import json
import re
import socket
import struct
from typing import Any
from urllib.parse import quote, urlencode

from compare import json_facts
from harness import check

MOVED = 421


class HttpClient:
    """Calls routes over HTTP, at the region with this API address."""

    def __init__(self, address: str, facts: set[str]) -> None:
        self.address = address
        self.facts = facts

    def call(self, name: str, route: str, args: dict[str, Any], status: int = 200) -> Any:
        """Calls a route, such as "GET /v1/accounts/{uin}", and returns the response.

        `name` is the route's name on the WebSocket. Arguments that the path does not take go into
        the body, or into the query of a GET or DELETE. Fails unless the response has `status`.
        """
        method, template = route.split()
        rest = dict(args)
        path = re.sub(r"\{(\w+)\}", lambda name: quote(str(rest.pop(name[1]))), template)
        body = None
        if method in ("POST", "PUT"):
            body = json.dumps(rest)
        elif rest:
            path += "?" + urlencode({key: str(value).lower() for key, value in rest.items()})
        connection = http.client.HTTPConnection(self.address, timeout=60)
        try:
            connection.request(method, path, body,
                               {"Homeport-Forward": "no"} if status == MOVED else {})
            response = connection.getresponse()
            value = json.loads(response.read())
        finally:
            connection.close()
        check(response.status == status, f"{route} {args}: {response.status} {value}")
        source = route if status == 200 else f"error {status} {value['title']}"
        self.facts |= json_facts(source, value)
        if status == 200:
            self.facts.update(f"{route}: takes {key}" for key in rest)
        if response.getheader("Homeport-Home"):
            self.facts.add("forwarded request: has header Homeport-Home")
        return value


class Stream:
    """A WebSocket connection to GET /v1/stream, for unfragmented messages below 64 KiB."""

    def __init__(self, address: str, facts: set[str]) -> None:
        host, port = address.removeprefix("http://").split(":")
        self.facts = facts
        self.socket = socket.create_connection((host, int(port)), timeout=60)
        self.input = self.socket.makefile("rb")
        key = base64.b64encode(bytes(16)).decode()
        self.socket.sendall(f"GET /v1/stream HTTP/1.1\r\nHost: {host}:{port}\r\n"
                            "Upgrade: websocket\r\nConnection: Upgrade\r\n"
                            f"Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: {key}\r\n\r\n"
                            .encode())
        check(b" 101 " in self.input.readline(), "GET /v1/stream opens a WebSocket")
        while self.input.readline().strip():
            pass
        facts.add("GET /v1/stream: opens a WebSocket")

    def __enter__(self) -> "Stream":
        return self

    def __exit__(self, *_: object) -> None:
        self.input.close()
        self.socket.close()

    def send(self, message: dict[str, Any]) -> None:
        text = json.dumps(message).encode()
        short = len(text) < 126
        size = bytes([0x80 | len(text)]) if short else struct.pack(">BH", 0x80 | 126, len(text))
        self.socket.sendall(b"\x81" + size + bytes(4) + text)  # A zero mask leaves the text as is.

    def receive(self, source: str) -> Any:
        """Returns the next text message, and notes its keys under `source`."""
        while True:
            header = self.input.read(2)
            check(len(header) == 2, f"the WebSocket delivers a {source} message before it closes")
            opcode, size = header
            if size == 126:
                size, = struct.unpack(">H", self.input.read(2))
            payload = self.input.read(size)
            if opcode == 0x81:
                message = json.loads(payload)
                kind = "error" if "error" in message else source
                self.facts |= json_facts(f"stream {kind}", message)
                return message


class StreamClient(HttpClient):
    """Calls routes by their names over a WebSocket, and follows MOVED to the home region."""

    def call(self, name: str, route: str, args: dict[str, Any], status: int = 200) -> Any:
        address = self.address
        for _ in range(3):
            with Stream(address, self.facts) as stream:
                stream.send({"id": 1, name: args})
                response = stream.receive(name)
            if response.get("error", {}).get("status") != MOVED:
                break
            address = response["error"]["home"]["api"]
        check(name in response, f"{name} {args}: {response}")
        return response[name]
