"""A small cluster and its clients, for the tests of conversations, deletion, the feed and edges."""

import collections
import contextlib
import itertools
import json
import pathlib
import re
import ssl
import subprocess
import sys
import time
import tomllib
import urllib.parse

from harness import api
import cluster as c
from harness import wan
from secure_cluster import run_stories
from token_world import read_routes

BAD_REQUEST, REFUSED = 18, 23  # Exit codes of the CLI.
ROUTES = read_routes()
NUMBERS = map(str, itertools.count(1))
# The statuses after which a client tries again: moved, overloaded and unavailable.
RETRIED = (421, 429, 503)

Account = collections.namedtuple("Account", "uin name")


def same(got, expected, what=""):
    c.check(got == expected, f"{what}: expected {expected!r:.2000}, but got {got!r:.2000}")


def becomes(read, expected, what="", seconds=60):
    """Waits until `read` returns the expected value. A failure shows the last value."""
    deadline = time.monotonic() + seconds
    while (got := read()) != expected and time.monotonic() < deadline:
        time.sleep(0.05)
    same(got, expected, what)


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


class ChatCluster(c.Cluster):
    """`make` holds options of `init`, and `keys` holds top-level keys of cluster.toml."""

    def __init__(self, *make, regions="sh,hk", **keys):
        super().__init__(processes="--nodes" in make, regions=regions)
        self.run("init", "--regions", regions, "--shards", 2, *make)
        self.config_file = pathlib.Path(self.data, "cluster.toml")
        self.set_keys(api_rate=0, **keys)
        self.children = []
        self.tls = self.service = None
        if "--secure" in make:
            self.tls = ssl.create_default_context(cafile=f"{self.data}/certs/ca.crt")
            self.service = self.json("token", "--service")["token"]

    def __exit__(self, *error):
        for child in self.children:
            child.kill()
            child.wait()
        super().__exit__(*error)

    def set_keys(self, **keys):
        text = self.config_file.read_text()
        for key, value in keys.items():
            text = f"{key} = {json.dumps(value)}\n" + re.sub(rf"(?m)^{key} = .*\n", "", text)
        self.config_file.write_text(text)

    def daemon(self, region, node=0):
        """Returns the table in cluster.toml with the addresses of a region or one of its nodes."""
        regions = tomllib.loads(self.config_file.read_text())["region"]
        table = next(one for one in regions if one["name"] == region)
        return table.get("node", [table])[node]

    def client(self, region="sh", node=0, token=None, kind=Client):
        return kind(self.daemon(region, node)["api"], self.tls, token or self.service)

    def stream(self, region="sh", **options):
        return self.client(region, kind=Stream, **options)

    def token(self, subject):
        return self.json("token", "--user", subject)["token"]

    def spawn(self, command):
        """Starts a process that ends with the cluster. Its `out` and `err` are files' paths."""
        stem = pathlib.Path(self.root, f"child-{len(self.children)}")
        out, err = stem.with_suffix(".out"), stem.with_suffix(".err")
        with out.open("wb") as stdout, err.open("wb") as stderr:
            child = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=stdout,
                                     stderr=stderr)
        child.out, child.err = out, err
        self.children.append(child)
        return child

    def settle(self):
        """Waits until everything is delivered, and fails unless all regions are equal."""
        self.run("verify", "--wait", 90)

    # ---- faults

    def move(self, user, region):
        self.run("user", "migrate", user.name, "--to", region)

    def cut(self):
        wan.of(self)("cut sh<>hk")

    def heal(self):
        wan.of(self)("heal sh<>hk")

    def fail_over(self):
        """Kills sh, and hk succeeds it. What sh wrote since `cut` stays on its own disks."""
        self.run("region", "kill", "sh")
        if pathlib.Path(self.data, "wan.toml").exists():
            wan.of(self)("reset sh<>hk")
            self.heal()
        self.run("region", "failover", "apply", "sh", "--to", "hk", "--confirm=sh")

    def rejoin(self):
        same(self.json("region", "rejoin", "sh", timeout=300)["left"], 0, "unreconciled entries")
        self.settle()

    def fail_back(self):
        self.run("region", "failback", "sh", timeout=300)
        self.settle()

    def lose_each_zone(self):
        """Kills each zone of sh in turn, and meanwhile yields a client of a surviving node."""
        for number, zone in enumerate("abc"):
            self.run("zone", "kill", f"sh/{zone}")
            yield self.client("sh", (number + 1) % 3)
            self.run("zone", "start", f"sh/{zone}")
            becomes(lambda: {node["state"] for node in self.json("node", "list", "sh")["nodes"]},
                    {"ready"}, "the nodes' states", 120)


def await_log(child, pattern):
    """Returns the first match in the stderr of a process that `spawn` has started."""
    def find():
        has_ended = child.poll() is not None
        found = re.search(pattern, child.err.read_text())
        c.check(found or not has_ended, f"the process has ended: {child.err.read_text()}")
        return found

    return c.wait_for(f"{child.err} has {pattern!r}", find)


def main(shared, alone, make_cluster=ChatCluster):
    """Runs the stories that the arguments name, by default those that share one cluster.

    Then it checks every response against docs/openapi.yaml.
    """
    known = [story.__name__ for story in shared + alone]
    names = sys.argv[1:] or known[:len(shared)]
    c.check(set(names) <= set(known), f"the stories are {known}")
    api.Api.answers = []
    if any(story.__name__ in names for story in shared):
        with make_cluster() as cluster:
            before = cluster.processes()
            run_stories(names, shared, cluster)
            cluster.settle()
            same(cluster.processes(), before, "no process has crashed")
    run_stories(names, alone)
    # Long pages repeat what short ones show, and take seconds to validate.
    responses = {text for text in map(json.dumps, api.Api.answers) if len(text) < 20_000}
    if responses:
        subprocess.run(["/usr/bin/python3", pathlib.Path(__file__).with_name("openapi_check.py")],
                       input=f"[{','.join(responses)}]", text=True, check=True, timeout=120)
