"""Uses views, edits, signals, exports, deletion and the feed, as commands and as routes."""

from surface.api_tour import NOT_UTF8, Tour
from surface.observer import Observer


def tour_commands(observer: Observer) -> None:
    """Continues messaging_tour.py, and uses its accounts."""
    cluster = observer.cluster
    message = ("--from", "bob", "--id", 8, "--content-type", "text/plain")
    observer.run("send", *message, "--to", "alice", "draft")
    observer.run("edit", *message, "final")
    cluster.settle()
    observer.run("sync", "alice")
    observer.run("conversation list", "alice")
    for peer in (("--with", "bob"), ("--group", "team"), ("--group", "team", "--limit", 1)):
        observer.run("conversation history", "alice", *peer)
    observer.run("conversation typing", "bob", "--with", "alice")
    observer.run("conversation signals", "alice", "--with", "bob")
    for verb in ("groups", "presence"):
        observer.run(f"user {verb}", "alice")
    observer.note("user export", cluster.json("user", "export", "alice"))
    observer.run("feed tail", "--no-follow")
    observer.run("group delete", "room", "--confirm=room")
    observer.run("user delete", "carol", "--confirm=carol")


class ChatTour(Tour):
    def edits(self) -> None:
        message = {"from": self.bob, "content_type": "text/plain"}
        self.call("send", "POST /v1/send",
                  {**message, "to": self.alice, "client_message_id": "3000", "text": "draft"})
        for body in ({"base64": NOT_UTF8}, {"text": "final"}):
            self.change("edit", "POST /v1/edit", {**message, "message": "3000", **body})
        self.sync(self.alice)

    def versions(self) -> None:
        route = "/v1/users/{user}/records/{table}/{key}"
        record = {"user": self.alice, "table": "drafts", "key": "versioned"}
        self.change("put_record", f"PUT {route}", {**record, "value": "text", "expects": "0.0.0"})
        version = self.call("get_record", f"GET {route}", record)["version"]
        self.call("get_record", f"GET {route}",
                  {**record, "level": "critical", "at_least": version})
        self.change("delete_record", f"DELETE {route}", {**record, "expects": version})

    def views(self) -> None:
        user = {"user": self.alice}
        history = "conversations/{with}/messages"
        for name, path, cursor, args in (
                ("conversations", "conversations", "before", user),
                ("messages", history, "before", {**user, "with": self.bob}),
                ("messages", history, "before", {**user, "with": self.team}),
                ("groups", "groups", "after", user)):
            route = f"GET /v1/users/{{user}}/{path}"
            page = self.call(name, route, {**args, "limit": 1})
            self.call(name, route, {**args, cursor: page["next"]})
        page = {"next": ""}
        while page["next"] is not None:
            page = self.call("export", "GET /v1/users/{user}/export",
                             {**user, "cursor": page["next"]})

    def signals(self) -> None:
        for recipient in ({"group": self.team}, {"to": self.alice}):
            self.call("typing", "POST /v1/typing", {"from": self.bob, "typing": True, **recipient})
        watch = {"user": self.alice, "state": "", "wait_ms": 0}
        self.call("signals", "GET /v1/users/{user}/conversations/{with}/signals",
                  {**watch, "with": self.bob})
        self.call("presence", "GET /v1/users/{user}/presence", watch)

    def all_routes(self) -> None:
        page = self.call("feed", "GET /v1/feed", {"cursor": "now"})
        for part in (super().all_routes, self.edits, self.versions, self.views, self.signals):
            part()
        self.call("feed", "GET /v1/feed", {"cursor": page["next"], "limit": 1000, "wait_ms": 0})
        self.call("delete_group", "DELETE /v1/groups/{group}", {"group": self.team, "by": self.bob})
        self.call("delete_user", "DELETE /v1/users/{user}", {"user": self.binary})
        self.sync(self.alice)
