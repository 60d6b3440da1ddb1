"""Clients that call the routes of docs/openapi.yaml by name, over HTTP or a WebSocket."""

import base64
import collections
import contextlib
import itertools
import pathlib
import re
import time
import urllib.parse

from . import api
from . import checks as c

OPENAPI = pathlib.Path(__file__).resolve().parents[2] / "docs" / "openapi.yaml"
NUMBERS = map(str, itertools.count(1))
# The statuses after which a client tries again: moved, overloaded and unavailable.
RETRIED = (421, 429, 503)

Account = collections.namedtuple("Account", "uin name")


def read_routes():
    """Returns {operationId: (method, path)} for docs/openapi.yaml."""
    routes = {}
    for line in OPENAPI.read_text().split("\ncomponents:")[0].splitlines():
        if found := re.fullmatch(r"  (/\S+):", line):
            path = found[1]
        elif found := re.fullmatch(r"    (get|put|post|delete|patch):", line):
            method = found[1].upper()
        elif found := re.fullmatch(r"      operationId: (\w+)", line):
            routes[found[1]] = method, path
    return routes


ROUTES = read_routes()


def body(message):
    if "base64" in message:
        return base64.b64decode(message["base64"])
    return message["text"].encode()


def as_bytes(name):
    return name.encode("utf-8", "surrogateescape")


def texts(messages):
    return [one["text"] for one in messages if "event" not in one]


def forgeries(cursor):
    middle = len(cursor) // 2
    changed = cursor[:middle] + ("B" if cursor[middle] == "A" else "A") + cursor[middle + 1:]
    return changed, cursor[:-4], cursor + "AAAA", "0", "not a cursor", "A" * 3000


def arguments(args):
    """Replaces accounts with their uins, and `from_` and `with_` with the names in the API."""
    return {key.rstrip("_"): value.uin if isinstance(value, Account) else value
            for key, value in args.items()}


def http_request(route, args):
    method, path = ROUTES[route]
    rest = arguments(args)
    path = re.sub(r"\{(\w+)\}", lambda key: urllib.parse.quote(str(rest.pop(key[1])), ""), path)
    if method in ("POST", "PUT"):
        return method, path, rest
    return method, path + ("?" + urllib.parse.urlencode(rest) if rest else ""), None


class Client:
    """Calls routes by their operationId over HTTP: `client("groups", user=alice)`."""

    def __init__(self, address, tls=None, token=None, retried=RETRIED):
        self.address, self.tls, self.token, self.retried = address, tls, token, retried

    def attempt(self, route, args):
        client = api.Api(self.address, tls=self.tls, token=self.token)
        with contextlib.closing(client.connection):
            return client.request(*http_request(route, args))

    def call(self, route, **args):
        """Returns the status and the response, after any retries."""
        deadline = time.monotonic() + 60
        while True:
            status, response = self.attempt(route, args)
            if status not in self.retried or time.monotonic() > deadline:
                return status, response
            time.sleep(0.1)

    def __call__(self, route, **args):
        status, response = self.call(route, **args)
        c.check(status == 200, f"{route} {args!r:.500}: {status} {response}")
        return response

    def refused(self, expected, words, route, **args):
        status, response = self.call(route, **args)
        c.check(status == expected and words in response["detail"],
                f"{route} {args!r:.500}: expected {expected} {words!r}: {status} {response}")

    def user(self, stem, home="sh", devices=1):
        name = stem + next(NUMBERS)
        created = self("create", kind="user", name=name, home=home, client_message_id=next(NUMBERS))
        user = Account(created["account"]["uin"], name)
        for install in range(devices):
            self("register_device", user=user, install=str(install + 1), name="phone")
        return user

    def group(self, owner, *members, home="sh"):
        name = "team" + next(NUMBERS)
        created = self("create_group", name=name, owner=owner, title="Plans", home=home,
                       client_message_id=next(NUMBERS))
        group = Account(created["account"]["uin"], name)
        for member in members:
            self("add_member", group=group, by=owner, user=member)
        return group

    def send(self, sender, text, **args):
        """Returns the client message id."""
        key = next(NUMBERS)
        self("send", from_=sender, text=text, client_message_id=key, **args)
        return key

    def pages(self, route, **args):
        """Returns the items of all pages of a view."""
        key, cursor = {"groups": ("groups", "after"),
                       "export": ("rows", "cursor")}.get(route, (route, "before"))
        items = []
        while True:
            page = self(route, **args)
            c.check(len(page[key]) <= args.get("limit", 200), "a page keeps to its limit")
            items += page[key]
            if page["next"] is None:
                return items
            c.check(page["next"] != args.get(cursor), "the cursor advances")
            args[cursor] = page["next"]

    def history(self, user, peer, **args):
        return self.pages("messages", user=user, with_=peer, **args)

    def overview(self, user, **args):
        """Returns (name, unread, last text) for each conversation."""
        return [(one["with_name"], one["unread"], one["last_message"]["text"])
                for one in self.pages("conversations", user=user, **args)]

    def events(self, cursor="", **args):
        """Reads the feed to its end. Returns the events and the next cursor."""
        events = []
        while True:
            page = self("feed", cursor=cursor, **args)
            c.check(len(page["events"]) <= args.get("limit", 100), "a page keeps to its limit")
            events, cursor = events + page["events"], page["next"]
            if not page["more"]:
                return events, cursor


class Stream(Client):
    """Makes the same calls on one WebSocket, and keeps what the server sends unasked."""

    def __init__(self, *args, **options):
        super().__init__(*args, **options)
        self.socket = api.WebSocket(self.address, tls=self.tls)
        self.notifications = []
        if self.token:
            response = self.socket.ask("auth", self.token)
            c.check("auth" in response, response)

    def attempt(self, route, args):
        self.socket.send({"id": 1, route: arguments(args)})
        while "id" not in (response := self.socket.receive()):
            self.notifications.append(response)
        status = response["error"]["status"] if "error" in response else 200
        body = response[route if status == 200 else "error"]
        if api.Api.answers is not None and status == 200:
            api.Api.answers.append((*http_request(route, args)[:2], status, body))
        return status, body

    def subscribe(self, user):
        """Subscribes from the end of the inbox, and returns that sync token."""
        token = self("sync", user=user)["snapshot"]
        self.socket.send({"subscribe": {"user": user.uin, "snapshot": token}})
        return token

    def notification(self):
        return self.notifications.pop(0) if self.notifications else self.socket.receive()

    def send_all(self, messages):
        """Sends (sender, recipient, text) in this order, several at a time."""
        for first in range(0, len(messages), 16):
            batch = messages[first:first + 16]
            for sender, to, text in batch:
                key = next(NUMBERS)
                self.socket.send({"id": key, "send": {"from": sender.uin, "to": to.uin,
                                                      "text": text, "client_message_id": key}})
            for _ in batch:
                response = self.socket.receive()
                c.check("send" in response, response)

    def close(self):
        self.socket.close()
