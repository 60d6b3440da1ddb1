"""Calls every route of the API with every argument, over HTTP and over the WebSocket."""

import base64
import itertools
from typing import Any

from surface.api_client import MOVED, HttpClient, Stream, StreamClient
from surface.observer import Observer

NOT_UTF8 = base64.b64encode(b"\xff\xfe").decode()


class Tour:
    """One pass over all routes. `prefix` keeps the names of different passes apart."""

    def __init__(self, observer: Observer, client: HttpClient, prefix: str) -> None:
        self.settle = observer.cluster.settle
        self.call = client.call
        self.prefix = prefix
        self.ids = map(str, itertools.count(1))
        self.alice = self.create_user(name=f"{prefix}alice")
        self.bob = self.create_user(name=f"{prefix}bob")
        self.binary = self.create_user(name_base64=self.binary_name("user"))
        self.team = self.reserve_uin("group", name=f"{prefix}team")
        self.binary_team = self.reserve_uin("group", name_base64=self.binary_name("group"))

    def binary_name(self, name: str) -> str:
        return base64.b64encode(f"{self.prefix}{name}".encode() + b"\xff").decode()

    def change(self, name: str, route: str, args: dict[str, Any]) -> Any:
        """Calls a route with a new idempotency key."""
        return self.call(name, route, {**args, "client_message_id": next(self.ids)})

    def reserve_uin(self, kind: str, **name: str) -> Any:
        uin = self.call("new_uin", "POST /v1/uins", {})["uin"]
        self.call("claim_name", "POST /v1/names", {"kind": kind, "uin": uin, **name})
        return uin

    def create_user(self, **name: str) -> Any:
        uin = self.reserve_uin("user", **name)
        self.call("create", "POST /v1/accounts", {"kind": "user", "uin": uin, **name})
        return uin

    def accounts(self) -> None:
        self.call("hello", "GET /v1/hello", {})
        user = {"user": self.alice}
        self.change("set_profile", "POST /v1/users/{user}/profile", {**user, "profile": [
            {"name": "city", "value": "Shanghai"}, {"name_base64": NOT_UTF8, "base64": NOT_UTF8}]})
        for device in ({"install": "1", "name": "phone"}, {"install": "2", "name_base64": NOT_UTF8},
                       {"install": "3", "name": "lost"}):
            self.change("register_device", "POST /v1/users/{user}/devices", {**user, **device})
        self.call("remove_device", "DELETE /v1/users/{user}/devices/{device}",
                  {**user, "device": 3})
        self.call("find", "GET /v1/names/{kind}/{name}",
                  {"kind": "user", "name": f"{self.prefix}alice"})

    def handles(self) -> None:
        handle = {"owner": self.alice, "name": f"{self.prefix}handle"}
        claim = self.call("reserve_handle", "POST /v1/handles", handle)
        self.call("take_handle", "PUT /v1/accounts/{owner}/handles/{name}",
                  {**handle, "claim": claim["claim"], "proof": claim["proof"]})
        self.call("handles", "GET /v1/accounts/{owner}/handles",
                  {"owner": self.alice, "latest": True})
        self.change("release_handle", "DELETE /v1/accounts/{owner}/handles/{name}",
                    {**handle, "heir": self.bob})
        self.settle()
        self.call("find_handle", "GET /v1/handles/{name}", {"name": handle["name"], "latest": True})

    def contacts(self) -> None:
        route = "/v1/users/{user}/contacts/{peer}"
        for peer, text, remark in ((self.bob, {"text": "It is me."}, {"remark": "from work"}),
                                   (self.binary, {"base64": NOT_UTF8},
                                    {"remark_base64": NOT_UTF8})):
            self.change("ask_contact", f"POST {route}/ask",
                        {"user": peer, "peer": self.alice, **text})
            self.change("remark_contact", f"POST {route}/remark",
                        {"user": self.alice, "peer": peer, **remark})
        pair = {"user": self.bob, "peer": self.binary}
        self.change("block_contact", f"POST {route}/block", {**pair, "blocked": True})
        self.change("delete_contact", f"DELETE {route}", pair)

    def groups(self) -> None:
        route = "/v1/groups/{group}"
        for group, name, title in (
                (self.team, {"name": f"{self.prefix}team"}, {"title": "Team"}),
                (self.binary_team, {"name_base64": self.binary_name("group")},
                 {"title_base64": NOT_UTF8})):
            self.call("create_group", "POST /v1/groups",
                      {"uin": group, "owner": self.alice, **name, **title})
            self.change("rename_group", f"POST {route}/rename",
                        {"group": group, "by": self.alice, **title})
        for verb in ("join", "leave"):
            self.change(verb, f"POST {route}/{verb}", {"group": self.team, "user": self.bob})
        by_owner = {"group": self.team, "by": self.alice}
        for user in (self.bob, self.binary):
            self.change("add_member", f"POST {route}/members", {**by_owner, "user": user})
        self.call("members", f"GET {route}/members", {"group": self.team, "after": "1", "limit": 1})
        self.change("remove_member", f"DELETE {route}/members/{{user}}",
                    {**by_owner, "user": self.binary})
        self.change("close_group", f"POST {route}/close", {**by_owner, "closed": True})
        self.change("transfer_group", f"POST {route}/transfer", {**by_owner, "to": self.bob})
        self.call("find", "GET /v1/names/{kind}/{name}",
                  {"kind": "group", "name": f"{self.prefix}team"})
        for uin in (self.alice, self.binary, self.team, self.binary_team):
            self.call("show", "GET /v1/accounts/{uin}", {"uin": uin})

    def sync(self, user: str, **more: object) -> Any:
        self.settle()
        return self.call("sync", "POST /v1/sync", {"user": user, **more})

    def messages(self) -> None:
        for number, message in enumerate((
                {"from": self.bob, "group": self.team, "text": "to all"},
                {"from": self.bob, "to": self.alice, "text": "a mistake"},
                {"from": self.binary, "to": self.alice, "base64": NOT_UTF8},
                {"from": self.alice, "to": self.bob, "text": "hello"},
                {"from": self.alice, "to": self.binary, "text": "hello"}), 1000):
            self.call("send", "POST /v1/send", {**message, "client_message_id": str(number)})
        self.call("sequenced", "POST /v1/groups/{group}/sequenced", {
            "group": self.team, "sender": self.bob, "client_message_id": "1000", "wait_ms": 30000})
        self.call("recall", "POST /v1/recall", {"from": self.bob, "client_message_id": "1001"})
        last = {message["group"] or message.get("to") or message["sender"]: message["place"]
                for message in self.sync(self.alice)["messages"] if not message.get("recall")}
        for peer in (self.bob, self.binary, self.team):
            self.call("mark_read", "POST /v1/users/{user}/read",
                      {"user": self.alice, "with": peer, "through": last[peer]})
        self.sync(self.alice, device=1, snapshot="", items_max=100, bytes_max=65536, wait_ms=0)
        self.sync(self.bob)

    def records(self) -> None:
        route = "/v1/users/{user}/records/{table}"
        table = {"user": self.alice, "table": "drafts"}
        for record in ({"key": "text", "value": "text"}, {"key": "binary", "base64": NOT_UTF8},
                       {"key": "deleted", "value": "text"}):
            self.change("put_record", f"PUT {route}/{{key}}", {**table, **record})
        page = self.call("records", f"POST {route}", table)
        self.change("delete_record", f"DELETE {route}/{{key}}", {**table, "key": "deleted"})
        self.call("records", f"POST {route}", {**table, "snapshot": page["snapshot"],
                                               "items_max": 100, "bytes_max": 65536, "wait_ms": 0})
        self.call("news", "POST /v1/news", {
            "user": self.alice, "device": 1, "snapshot": "", "wait_ms": 1000,
            "records": [{"table": "drafts", "snapshot": page["snapshot"]}]})

    def all_routes(self) -> None:
        for part in (self.accounts, self.handles, self.contacts, self.groups, self.messages,
                     self.records):
            part()


def tour_errors(client: HttpClient, local: str, remote: str) -> None:
    """`local` is a user whose home is the client's region, and `remote` is one whose is not."""
    message = {"from": local, "to": remote, "client_message_id": "2000"}
    client.call("send", "POST /v1/send", {**message, "from": remote, "text": ""}, MOVED)
    client.call("send", "POST /v1/send", {**message, "text": "x" * 70000}, 413)
    client.call("send", "POST /v1/send", {}, 400)
    client.call("", "GET /v1/absent", {}, 404)
    client.call("reserve_handle", "POST /v1/handles", {"owner": local, "name": "remote"}, 409)
    with Stream(client.address, client.facts) as stream:
        stream.send({"id": 1, "sync": {"user": remote}})
        stream.receive("sync")


def tour_notifications(observer: Observer, client: HttpClient, local: str,
                       remote: str) -> None:
    device = {"user": local, "device": 2}
    token = client.call("sync", "POST /v1/sync", device)["snapshot"]
    for subscription in ({"user": remote}, {"user": local, "device": 1},
                         {**device, "snapshot": token, "records": [{"table": "drafts"}]}):
        with Stream(client.address, client.facts) as stream:
            stream.send({"subscribe": subscription})
            stream.receive("notification")

    observer.cluster.settle()
    token = client.call("sync", "POST /v1/sync", device)["snapshot"]
    with Stream(client.address, client.facts) as old, Stream(client.address, client.facts) as new:
        old.send({"subscribe": {**device, "snapshot": token}})
        old.send({"id": 1, "hello": {}})  # Its response shows that the subscription has arrived.
        old.receive("hello")
        new.send({"subscribe": {**device, "snapshot": token}})
        old.receive("notification")


def tour(observer: Observer, routes: type[Tour]) -> None:
    """Needs a running cluster of the regions sh and hk."""
    cluster = observer.cluster
    address = cluster.region("sh")["api"]
    client = HttpClient(address, observer.facts["http"])
    over_http = routes(observer, client, "http-")
    over_http.all_routes()
    routes(observer, StreamClient(address, client.facts), "stream-").all_routes()
    remote = client.call("create", "POST /v1/accounts", {
        "kind": "user", "name": "remote", "home": "hk", "handle": "remote",
        "client_message_id": "1"})["account"]["uin"]
    client.call("sync", "POST /v1/sync", {"user": remote})
    cluster.settle()
    tour_errors(client, over_http.alice, remote)
    tour_notifications(observer, client, over_http.alice, remote)
