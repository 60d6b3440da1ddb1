"""Clients of a gateway's HTTP API and of its WebSocket, which note the JSON keys they receive."""

import contextlib
import re
import ssl
from typing import Any
from urllib.parse import quote, urlencode

from compare import json_facts
from harness import api, check

MOVED = 421


class HttpClient:
    """Calls routes over HTTP, at the region with this API address."""

    def __init__(self, address: str, facts: set[str], tls: ssl.SSLContext | None = None) -> None:
        self.address = address
        self.tls = tls
        self.token: str | None = None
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
            body = rest
        elif rest:
            path += "?" + urlencode({key: "true" if value is True else value
                                     for key, value in rest.items()})
        server = api.Api(self.address, forward=status != MOVED, tls=self.tls, token=self.token)
        with contextlib.closing(server.connection):
            received, value = server.request(method, path, body)
        check(received == status, f"{route} {args}: {received} {value}")
        source = route if status == 200 else f"error {status} {value['title']}"
        self.facts |= json_facts(source, value)
        if status == 200:
            self.facts.update(f"{route}: takes {key}" for key in rest)
        if server.headers.get("Homeport-Home"):
            self.facts.add("forwarded request: has header Homeport-Home")
        return value


class Stream:
    """A WebSocket connection to GET /v1/stream."""

    def __init__(self, address: str, facts: set[str], tls: ssl.SSLContext | None = None) -> None:
        self.facts = facts
        self.socket = api.WebSocket(address, tls=tls)
        self.send = self.socket.send
        check(self.socket.status == 101, "GET /v1/stream opens a WebSocket")
        facts.add("GET /v1/stream: opens a WebSocket")

    def __enter__(self) -> "Stream":
        return self

    def __exit__(self, *_: object) -> None:
        self.socket.close()

    def receive(self, source: str) -> Any:
        """Returns the next text message, and notes its keys under `source`."""
        message = self.socket.receive()
        self.facts |= json_facts(f"stream {'error' if 'error' in message else source}", message)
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
