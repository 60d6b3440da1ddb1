"""Clients of an edge relay, `homeportd --role edge`. Arguments select stories by name."""

import contextlib
import http.client
import re

import harness as c
from harness import NUMBERS, Client, Stream, api, becomes, same, texts
from token_world import check_ends


class Edge:
    def __init__(self, cluster, *options, config=None, listen="127.0.0.1:0"):
        self.cluster = cluster
        self.process = cluster.start_daemon("--role", "edge", "--api", listen,
                                            "--http", "127.0.0.1:0", *options, config=config)
        line = self.process.await_log(r"edge_started.*\n")[0]
        self.api, self.http = (re.search(rf"\b{key}=(\S+)", line)[1] for key in ("api", "http"))
        becomes(self.regions_up, len(cluster.regions.split(",")))
        same(self.fetch("/readyz")[0], 200)

    def fetch(self, path):
        return self.cluster.fetch(self.http, path)

    def regions_up(self):
        return self.cluster.metric(self.http, "homeport_edge_regions_up")

    def listens(self):
        with contextlib.suppress(OSError):
            return self.client()("hello")

    def client(self, token=None, kind=Client):
        """Returns a client that fails on MOVED, which an edge must never return."""
        return kind(self.api, self.cluster.tls(), token or self.cluster.service, retried=(429, 503))


class Listener:
    """A subscribed device, which syncs only when it is notified."""

    def __init__(self, edge, user, token=None):
        self.stream, self.user = edge.client(token, Stream), user
        self.token = self.stream.subscribe(user)

    def expect(self, text):
        received = []
        while not received:
            notification = self.stream.notification()
            c.check("news" in notification, notification)
            page = self.stream("sync", user=self.user, snapshot=self.token)
            self.token, received = page["snapshot"], texts(page["messages"])
        same(received, [text])

    def await_closed(self):
        with contextlib.suppress(api.Closed, ConnectionError):
            while True:
                self.stream.socket.frame()


def talk(client, sender, listener, text):
    client.send(sender, text, to=listener.user)
    listener.expect(text)
    same(client.history(listener.user, sender)[0]["text"], text)


# ---- the stories that share a cluster

def relays(cluster):
    edge = Edge(cluster, "--region", "hk")
    for client in (edge.client(), edge.client(kind=Stream)):
        account = client("create", kind="user", name="local" + next(NUMBERS))["account"]
        same(account["home"], "hk", "--region is the home of new accounts")
        ann, ben = client.user("ann", "sh"), client.user("ben", "hk")
        for sender, to in ((ann, ben), (ben, ann)):
            listener = Listener(edge, to)
            talk(client, sender, listener, f"to {to.name}")
            becomes(lambda: client("signals", user=sender, with_=to)["online"], True)
            listener.stream.close()
        cluster.settle()
        team = client.group(ann, ben)
        becomes(lambda: client("typing", from_=ben, group=team)
                and client("signals", user=ann, with_=team)["typing"],
                [{"user": ben.uin, "name": ben.name}])
        c.check(client.events()[0], "the edge serves the feed")
        client.refused(400, "cursor", "conversations", user=ann, before="forged")
    edge.process.terminate()
    same(edge.process.wait(60), 0)


def moves(cluster):
    edge = Edge(cluster)
    client = edge.client()
    ann, ben = client.user("ann"), client.user("ben")
    listener = Listener(edge, ben)
    for region in ("hk", "sh"):
        for user in (ann, ben):
            cluster.move(user, region)
            talk(client, ann, listener, f"with {user.name} in {region}")


def edge_dies(cluster):
    """A client repeats its unacknowledged message through another edge, and directly."""
    first, second = Edge(cluster), Edge(cluster, "--region", "hk")
    ann, ben = first.client().user("ann"), first.client().user("ben", "hk")
    listener = Listener(first, ben)
    talk(first.client(), ann, listener, "before")
    message = {"from": ann.uin, "to": ben.uin, "text": "once", "client_message_id": next(NUMBERS)}
    listener.stream.socket.send({"id": 1, "send": message})
    first.process.kill()
    listener.await_closed()
    same(second.client()("send", **message), cluster.client()("send", **message))
    for listener.stream in (second.client(kind=Stream), cluster.stream("hk")):
        token = listener.token
        listener.stream.socket.send({"subscribe": {"user": ben.uin, "snapshot": token}})
        listener.expect("once")
        listener.token = token


def bad_options(cluster):
    listen = ("--api", "127.0.0.1:0", "--http", "127.0.0.1:0")
    for words, options in (("--api", listen[2:]), ("--http", listen[:2]),
                           ("--gateway", (*listen, "--gateway", "tcp://127.0.0.1:0")),
                           ("no such region", (*listen, "--region", "nowhere"))):
        process = cluster.start_daemon("--role", "edge", *options)
        c.check(process.wait(60) > 0 and words in process.err.read_text(), process.err.read_text())


def rights(cluster):
    """The edge's own certificate gives its clients no rights."""
    edge = Edge(cluster)
    service = edge.client()
    ann, ben = service.user("ann"), service.user("ben", "hk")
    cluster.settle()
    hers, his = cluster.token(ann.name), cluster.token(ben.name)
    listener = Listener(edge, ben, his)
    for client in (edge.client(hers), edge.client(hers, Stream)):
        client.send(ann, "hello", to=ben)
        listener.expect("hello")
        for route in ("conversations", "export", "delete_user", "presence"):
            client.refused(403, "", route, user=ben)
        client.refused(403, "", "feed")
        client.refused(403, "", "create_group", name="hers", owner=ann)
    for token in (None, hers[:-10]):
        Client(edge.api, cluster.tls(), token).refused(401, "", "conversations", user=ann)
    with contextlib.suppress(OSError, http.client.HTTPException):
        status, _ = Client(edge.api, token=hers).call("conversations", user=ann)
        c.check(status in (401, 403), f"clear text gets the status {status}")

    cluster.move(ben, "sh")
    talk(service, ann, listener, "after the move")
    idle = edge.client(his, Stream)
    service("revoke", user=ben)
    check_ends(idle.socket, "revoked")
    edge.client(his).refused(401, "", "conversations", user=ben)


# ---- the stories with a cluster of their own

def promotion():
    with c.Cluster("sh", api_rate=0) as cluster:
        edge = Edge(cluster)
        client = edge.client()
        ann, listener = client.user("ann"), Listener(edge, client.user("ben"))
        for number, _ in enumerate(cluster.lose_each_zone()):
            talk(client, ann, listener, f"without zone {number}")


def failover():
    """A WebSocket outlives the failure of the edge's own region, and reconnects at its return."""
    with c.Cluster() as cluster:
        edge = Edge(cluster)
        client = edge.client()
        ann, listener = client.user("ann"), Listener(edge, client.user("ben"))
        talk(client, ann, listener, "at first")
        cluster.settle()
        cluster.fail_over()
        talk(client, ann, listener, "after the failover")
        becomes(edge.regions_up, 1)
        same(edge.fetch("/readyz")[0], 200)
        same(client("find", kind="user", name=ann.name)["account"]["home"], "hk")
        same(client("create", kind="user", name="newcomer")["account"]["home"], "hk")
        cluster.rejoin()
        listener.await_closed()  # The edge restarts its frontend for the new incarnation.
        c.wait_for("the edge listens again", edge.listens)
        listener = Listener(edge, listener.user)
        cluster.fail_back()
        talk(client, ann, listener, "after the failback")

        cluster.down()
        becomes(lambda: edge.fetch("/readyz")[0], 503)
        same(client.attempt("conversations", {"user": ann})[0], 503)
        cluster.up()
        becomes(lambda: edge.fetch("/readyz")[0], 200)
        client.send(ann, "after the restart", to=listener.user)


SHARED = (relays, moves, edge_dies, bad_options, rights)

if __name__ == "__main__":
    c.main(SHARED, (promotion, failover))
