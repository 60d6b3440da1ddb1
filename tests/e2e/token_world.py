"""Users of a secure cluster, their requests and their connections, for tokens_test.py."""

import contextlib
import itertools
import json
import pathlib
import time

import harness as c
from harness import api
from harness.client import ROUTES, http_request

NOT_AUTHENTICATED = 4401  # The close code of a WebSocket.
# A connection must end long before its long poll or the frontend's watch would have run out.
ENDS_WITHIN_SECONDS = 20
PRIVATE_TEXT = "words for alice alone"
HELD_POLLS = "homeport_region_long_polls"


class User:
    def __init__(self, world, name, home):
        self.world = world
        self.name = name
        account = {"kind": "user", "name": name, "home": home}
        self.uin = world.must(home, world.service, "create", account)["account"]["uin"]
        self.token = self.new_token()
        self.inbox = {"user": self.uin}

    def new_token(self, *options):
        return self.world.token(self.name, *options)


class World:
    """A cluster with alice and mallory at home in sh. It remembers every token that was used."""

    def __init__(self, cluster):
        self.cluster = cluster
        self.routes = ROUTES
        self.tokens = set()
        self.numbers = map(str, itertools.count(1))
        self.service = self.token(None, "--service")
        self.alice = User(self, "alice", "sh")
        self.mallory = User(self, "mallory", "sh")
        self.room, _ = self.group(self.mallory, closed=False)
        self.send("sh", self.mallory, self.alice, PRIVATE_TEXT)
        self.silent = cluster.websocket("sh", None)  # It has 10 s, which the other stories use.
        self.settle()

    def settle(self):
        self.cluster.run("verify")

    def token(self, *args):
        token = self.cluster.token(*args)
        self.tokens.add(token)
        return token

    def user(self, stem, home="sh"):
        return User(self, stem + next(self.numbers), home)

    def claims(self, **changes):
        """Returns valid claims for alice, with these changes. None removes a claim."""
        auth, now = self.cluster.config()["auth"], int(time.time())
        claims = {"iss": auth["issuer"], "aud": auth["audience"], "sub": "alice", "iat": now,
                  "exp": now + 3600, **changes}
        return {name: value for name, value in claims.items() if value is not None}

    # ---- requests, by the operationId of their route

    def begin(self, where, token, name, args):
        """Sends a request on a new connection. Returns a function that waits for the response."""
        self.tokens.add(token)
        method, path, body = http_request(name, args)
        client = self.cluster.api(where, token)
        client.connection.request(method, path, None if body is None else json.dumps(body),
                                  client.always)

        def finish():
            with contextlib.closing(client.connection):
                response = client.connection.getresponse()
                self.headers = response.headers
                return response.status, json.loads(response.read())

        return finish

    def call(self, where, token, name, args):
        return self.begin(where, token, name, args)()

    def expect(self, expected, where, token, name, args, what=""):
        status, response = self.call(where, token, name, args)
        c.check(status == expected,
                f"{what} {name} {args} at {where}: {status} instead of {expected}: {response}")
        return response

    def must(self, where, token, name, args):
        return self.expect(200, where, token, name, args)

    def eventually(self, expected, where, token, name, args):
        c.wait_for(f"{name} {args} at {where} returns {expected}",
                   lambda: self.call(where, token, name, args)[0] == expected)

    def send(self, where, sender, receiver, text):
        self.must(where, sender.token, "send", {
            "from": sender.uin, "to": receiver.uin, "text": text,
            "client_message_id": next(self.numbers)})

    def reserve_uin(self, kind, name):
        uin = self.must("sh", self.service, "new_uin", {})["uin"]
        self.must("sh", self.service, "claim_name", {"kind": kind, "name": name, "uin": uin})
        return uin

    def group(self, owner, closed):
        name = "group" + next(self.numbers)
        uin = self.reserve_uin("group", name)
        self.must("sh", self.service, "create_group",
                  {"uin": uin, "name": name, "owner": owner.uin, "title": "Plans"})
        self.must("sh", owner.token, "close_group",
                  {"group": uin, "by": owner.uin, "closed": closed})
        return uin, name

    # ---- connections that wait

    def caught_up(self, where, token, args):
        """Returns the arguments with a sync token after which there is nothing yet."""
        return {**args, "snapshot": self.must(where, token, "sync", args)["snapshot"]}

    def stream(self, where, token, subscription=None):
        self.tokens.add(token)
        stream = self.cluster.websocket(where, token, timeout=ENDS_WITHIN_SECONDS)
        if subscription:
            stream.send({"subscribe": subscription})
        return stream

    def held(self):
        return sum(self.cluster.metric(node["http"], HELD_POLLS) for node in self.cluster.daemons())

    def polls(self, where, token, args):
        """Begins a long poll of each kind. `args` are those of `caught_up`."""
        table = {"user": args["user"], "table": "drafts"}
        table["snapshot"] = self.must(where, self.service, "records", table)["snapshot"]
        unsent = {"group": self.room, "sender": args["user"], "client_message_id": "999999"}
        kinds = {"news": args, "sync": args, "records": table, "sequenced": unsent}
        return [self.begin(where, token, name, {**one, "wait_ms": 300000})
                for name, one in kinds.items()]


def check_ends(stream, what, status=401):
    """The server must send an error with this status, and then close the WebSocket."""
    messages = []
    try:
        while True:
            messages.append(stream.receive())
    except api.Closed as closed:
        c.check(closed.code == NOT_AUTHENTICATED, f"{what}: {closed} after {messages}")
    except TimeoutError:
        raise AssertionError(f"{what}: the WebSocket stays open after {messages}") from None
    finally:
        stream.close()
    c.check([one.get("error", {}).get("status") for one in messages] == [status],
            f"{what}: {messages}")


def check_polls_end(polls, what):
    began = time.monotonic()
    for finish in polls:
        status, response = finish()
        c.check(status == 401, f"{what}: a long poll returns {status} {response}")
    c.check(time.monotonic() - began < ENDS_WITHIN_SECONDS, f"{what}: a long poll ran out")


def check_nothing_leaked(w):
    """Stops the cluster, so that its logs are complete."""
    w.cluster.down()
    secrets = {PRIVATE_TEXT} | {part for token in w.tokens if token
                                for part in token.split(".") if len(part) > 40}
    for folder in ("logs", "audit"):
        files = list(pathlib.Path(w.cluster.data, folder).iterdir())
        c.check(files, f"there are files in {folder}")
        for file in files:
            text = file.read_text(errors="replace")
            leaked = [one for one in secrets if one in text]
            c.check(not leaked, f"{file} holds {leaked}")
