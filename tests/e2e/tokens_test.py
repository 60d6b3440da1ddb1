"""User tokens on clusters that `homeport up --secure` has made: who may do what, and for how long.

Arguments select stories by name. Those in SHARED run on one cluster, in that order.
"""

import contextlib
import functools
import itertools
import pathlib
import sys
import time

import harness as c
import issuer
from gateway_test import through
from harness import REFUSED, UNAUTHENTICATED, api, run_stories
from token_routes import walk
from token_world import (ENDS_WITHIN_SECONDS, PRIVATE_TEXT, World, check_ends, check_nothing_leaked,
                         check_polls_end)


# ---- the stories that share a cluster

def defaults(w):
    """`up --secure` and `token` give a newcomer all that is needed."""
    cluster = w.cluster
    c.check((cluster.certs / "ca.crt").exists(), "the CA is DIR/certs/ca.crt")
    status = cluster.json("status", "--check")
    c.check(all(one["ready"] for one in status["regions"]) and not status["warnings"], status)
    hello = w.must("sh", None, "hello", {})
    c.check(all(one["api"].startswith("https://") for one in hello["regions"]), hello)
    with contextlib.suppress(OSError):
        response = api.Api(cluster.address("sh"), token=w.alice.token).get("/v1/hello")
        c.check(response[0] in (401, 403), f"clear text is served: {response}")

    header, claims = issuer.decode(w.alice.token)
    c.check(header["alg"] == "ES256" and claims["sub"] == "alice", (header, claims))
    c.check({"iss", "aud", "sub", "exp", "iat"} <= set(claims), claims)
    for token in (w.alice.token, w.token(w.alice.uin)):
        messages = w.must("sh", token, "sync", w.alice.inbox)["messages"]
        c.check(messages[0]["text"] == PRIVATE_TEXT, messages)
    for key in cluster.certs.glob("*.key"):
        c.check(key.stat().st_mode & 0o077 == 0, f"only its owner may read {key}")


def routes(w):
    walk(w, "sh")


def bad_tokens(w):
    """Each is refused over HTTP and on a WebSocket, and is counted."""
    cluster, now = w.cluster, int(time.time())
    key = issuer.Key(cluster.certs / "token.key")
    kid = issuer.decode(w.alice.token)[0]["kid"]
    other = issuer.Key(pathlib.Path(cluster.root, "other.key"))
    claims = w.claims()
    for good in (key.sign(claims, kid=kid), key.sign(claims),
                 key.sign(w.claims(aud=["elsewhere", claims["aud"]]))):
        w.must("sh", good, "sync", w.alice.inbox)

    head, _, signature = w.mallory.token.split(".")
    with issuer.KeyServer({"keys": [other.jwk(kid="other")]}) as server:
        bad = {
            "expired": key.sign(w.claims(iat=now - 7200, exp=now - 3600)),
            "not valid yet": key.sign(w.claims(nbf=now + 3000)),
            "issued in the future": key.sign(w.claims(iat=now + 3000)),
            "wrong audience": key.sign(w.claims(aud="elsewhere")),
            "wrong issuer": key.sign(w.claims(iss="https://elsewhere.example")),
            **{f"no {name}": key.sign(w.claims(**{name: None})) for name in claims},
            "exp as text": key.sign(w.claims(exp=str(now + 3600))),
            **{f"alg {name}": issuer.assemble({"alg": name}, claims, lambda _: b"")
               for name in ("none", "None")},
            "HS256 with the public key": issuer.hs256(key.public(), claims, kid=kid),
            "HS256 with the key file": issuer.hs256((cluster.certs / "token.jwks").read_bytes(),
                                                    claims, kid=kid),
            "RS256 with the key for ES256": key.sign(claims, alg="RS256", kid=kid),
            "a signature of zeros": issuer.assemble({"alg": "ES256"}, claims, lambda _: bytes(64)),
            "changed claims": f"{head}.{issuer.encode(claims)}.{signature}",
            "another key": other.sign(claims, kid=kid),
            "jwk": other.sign(claims, jwk=other.jwk()),
            "jku": other.sign(claims, kid="other", jku=server.url),
            "x5u": other.sign(claims, kid="other", x5u=server.url),
            "cut off": w.alice.token[:-10],
            "not a JWT": "let-me-in-please",
        }
        for what, token in bad.items():
            with cluster.counted("expired" if what == "expired" else "bad_token", times=2):
                w.expect(401, "sh", token, "sync", w.alice.inbox, what)
                c.check("invalid_token" in w.headers["WWW-Authenticate"], f"{what}: {w.headers}")
                stream = w.stream("sh", None)
                stream.send({"auth": token})
                check_ends(stream, what)
        w.expect(401, "sh", bad["jku"], "sync", w.alice.inbox, "jku, some time later")
        c.check(server.connections == 0, "no URL in a token is followed")

    w.expect(403, "sh", w.token("nobody"), "sync", w.alice.inbox, "a user that does not exist")
    for path in (f"/v1/accounts/{w.alice.uin}?access_token=", "/v1/accounts/"):
        status, _ = cluster.api("sh", None).get(path + w.alice.token)
        c.check(status == 401, f"a token in the URL counts for nothing: {status}")


def groups(w):
    """Only members see a closed group, and only the owner changes it."""
    member = w.user("member", "hk")
    team, name = w.group(w.alice, closed=True)
    membership = {"group": team, "by": w.alice.uin, "user": member.uin}
    w.must("sh", w.alice.token, "add_member", membership)
    w.settle()
    reads = {"show": {"uin": team}, "find": {"kind": "group", "name": name},
             "members": {"group": team}, "handles": {"owner": team}}
    for where, (route, args) in itertools.product(("sh", "hk"), reads.items()):
        for token in (w.alice.token, member.token, w.service):
            w.must(where, token, route, args)
        w.expect(403, where, w.mallory.token, route, args, "not a member:")
    w.must("hk", w.mallory.token, "show", {"uin": w.room})

    me = w.mallory.uin
    for route, args in (("join", {"user": me}), ("add_member", {"by": me, "user": me}),
                        ("close_group", {"by": me, "closed": False})):
        w.expect(403, "hk", w.mallory.token, route, {"group": team, **args})
    for where, (route, key, peer) in itertools.product(("sh", "hk"), (
            ("typing", "from", "group"), ("signals", "user", "with"),
            ("messages", "user", "with"))):
        w.must(where, member.token, route, {key: member.uin, peer: team})
        for claimed in (me, member.uin):
            w.expect(403, where, w.mallory.token, route, {key: claimed, peer: team})
    for by in ({}, {"by": "0"}, {"by": member.uin}, {"by": w.alice.uin}):
        w.expect(403, "hk", member.token, "delete_group", {"group": team, **by})
    w.expect(403, "sh", member.token, "reserve_handle", {"owner": team, "name": name})
    w.must("sh", w.alice.token, "reserve_handle", {"owner": team, "name": name})
    w.must("sh", w.alice.token, "remove_member", membership)
    w.expect(403, "sh", member.token, "members", {"group": team}, "a former member:")
    w.eventually(403, "hk", member.token, "members", {"group": team})


def service_scope(w):
    """The backend acts for others. Over the binary protocol, the same rules hold as over HTTP."""
    cluster = w.cluster
    w.must("hk", w.service, "sync", w.alice.inbox)
    w.must("sh", w.service, "send", {"from": w.mallory.uin, "to": w.alice.uin, "text": "for her",
                                     "client_message_id": next(w.numbers)})
    w.expect(403, "sh", w.alice.token, "create", {"kind": "user", "name": "twin", "home": "hk"})
    group = {"name": "twin", "owner": w.alice.uin}
    w.expect(403, "sh", w.alice.token, "create_group", group)
    stream = w.stream("sh", w.alice.token)
    for route, args in (("create", {"kind": "user", "name": "twin"}), ("create_group", group)):
        response = stream.ask(route, args)
        c.check(response.get("error", {}).get("status") == 403, response)
    stream.close()
    for kind in ("user", "group"):
        c.check(w.must("sh", w.service, "find", {"kind": kind, "name": "twin"})
                == {"account": None, "bound": None}, "the refused account has left nothing")

    backend = ("--token-file", cluster.token_file("service", w.service))
    alice = ("--token-file", cluster.token_file("alice", w.alice.token))
    c.check("alice" in [one["name"] for one in cluster.json("user", "list", *backend)["users"]],
            "the backend lists users")
    c.check(PRIVATE_TEXT.encode() in cluster.run("sync", "alice", *alice), "alice reads her inbox")
    cluster.run("send", "--from", "alice", "--to", "mallory", "hello", *alice)
    for command in (("user", "list"), ("group", "list"), ("sync", "mallory"),
                    ("user", "create", "twin", "--home", "sh"),
                    ("send", "--from", "mallory", "--to", "alice", "forged")):
        cluster.refused(REFUSED, "", *command, *alice)
    for credential in (alice, backend):
        cluster.refused(REFUSED, "", "user", "migrate", "alice", "--to", "hk", *credential)
    cluster.refused(UNAUTHENTICATED, "", "sync", "alice",
                    "--token-file", cluster.token_file("bad", w.alice.token[:-10]))


def streams(w):
    """A WebSocket authenticates first, and stays the WebSocket of that user."""
    user = w.user("streamer")
    for first in ({"id": 1, "sync": user.inbox}, {"subscribe": user.inbox}, {"auth": ""}):
        with w.cluster.counted("no_token"):
            stream = w.stream("sh", None)
            stream.send(first)
            check_ends(stream, f"{first} comes first")
    stream = w.cluster.websocket("sh", None, path=f"/v1/stream?access_token={user.token}")
    stream.send({"id": 1, "sync": user.inbox})
    check_ends(stream, "a token in the URL")

    stream = w.stream("sh", user.token, w.caught_up("sh", user.token, user.inbox))
    spy = w.stream("sh", w.mallory.token, user.inbox)
    c.check(spy.receive()["error"]["status"] == 403, "another user cannot subscribe")
    spy.close()
    w.send("sh", w.alice, user, "news")
    c.check("news" in stream.receive(), "the subscription works")
    stream.send({"auth": w.mallory.token})
    check_ends(stream, "a renewal with the token of another user", 403)


def expiry(w):
    """Connections end when their token expires, unless they have renewed it."""
    user = w.user("brief")
    args = w.caught_up("sh", user.token, user.inbox)
    for seconds in (2, 6, 15):  # On a busy machine a token may expire before it is in use.
        token = user.new_token("--ttl", seconds)
        expires_at = issuer.decode(token)[1]["exp"]
        try:
            idle, subscribed, renewed = (w.stream("sh", token, one) for one in (None, args, args))
            response = renewed.ask("auth", user.token, 2)
            polls = w.polls("sh", token, args) + w.polls("hk", token, args)
        except (AssertionError, api.Closed):
            if time.time() < expires_at:
                raise
        if time.time() < expires_at:
            break
    c.check("auth" in response, response)
    check_ends(idle, "expired")
    c.check(time.time() > expires_at - 0.5, "the WebSocket has ended too early")
    check_ends(subscribed, "expired")
    check_polls_end(polls, "expired")
    with w.cluster.counted("expired"):
        w.expect(401, "sh", token, "sync", user.inbox, "verified earlier, and expired now:")
    w.send("sh", w.alice, user, "after the renewal")
    c.check("news" in renewed.receive(), "the subscription outlives its first token")
    c.check(renewed.ask("sync", args, 3)["sync"]["messages"], "and so does the WebSocket")
    renewed.close()


def check_revocation(w, *places):
    """Revoking a device ends only its connections, and revoking the user ends the others."""
    user = w.user("loser")
    for install in ("1", "2"):
        w.must("sh", user.token, "register_device", {**user.inbox, "install": install})
    lost, kept = (user.new_token("--device", number) for number in (1, 2))
    w.expect(403, "sh", lost, "sync", {**user.inbox, "device": 2}, "another device:")
    args = w.caught_up("sh", user.token, user.inbox)
    w.settle()

    def connect(token):
        homes = [where for where in places if where != "hk"]
        opened = [w.stream(where, token, one) for where in homes for one in (None, args)]
        polls = [poll for where in places for poll in w.polls(where, token, args)]
        return opened, polls

    def check_revoked(token, opened, polls):
        for stream in opened:
            check_ends(stream, "revoked")
        check_polls_end(polls, "revoked")
        for where in places:
            w.expect(401, where, token, "sync", user.inbox, "revoked:")
            w.eventually(401, where, token, "show", {"uin": user.uin})
            stream = w.stream(where, None)
            stream.send({"auth": token})
            check_ends(stream, "a revoked token")

    of_kept, of_lost = connect(kept), connect(lost)
    waiting = sum(map(len, of_kept + of_lost))  # The frontend holds a poll for each WebSocket.
    c.wait_for("the long polls wait", lambda: w.held() >= waiting)
    for others in ({}, {"device": 2}):
        w.expect(403, "sh", lost, "revoke", {**user.inbox, **others}, "a thief locks nobody out:")
    with w.cluster.counted("revoked"):
        w.must(places[-1], user.token, "revoke", {**user.inbox, "device": 1})
        check_revoked(lost, *of_lost)
    w.expect(401, "sh", user.token, "sync", {**user.inbox, "device": 1}, "as the lost device:")
    w.must("sh", user.token, "sync", user.inbox)
    c.check(all("sync" in one.ask("sync", args) for one in of_kept[0]), "the other device goes on")

    w.cluster.run("user", "revoke", user.name)
    check_revoked(kept, *of_kept)
    w.expect(401, "sh", user.token, "sync", user.inbox, "revoked:")
    w.must("sh", user.new_token(), "sync", user.inbox)
    w.must("sh", w.alice.token, "sync", w.alice.inbox)


def revocation(w):
    check_revocation(w, "sh", "hk")


def other_region(w):
    """The token travels with a forwarded request, and the home checks it."""
    w.must("hk", w.alice.token, "sync", w.alice.inbox)
    c.check(w.headers["Homeport-Home"] == "sh", w.headers)
    w.send("hk", w.alice, w.mallory, "through hk")
    with w.cluster.counted("forbidden", times=2):
        w.expect(403, "hk", w.mallory.token, "sync", w.alice.inbox)
        w.expect(403, "hk", w.mallory.token, "send", {
            "from": w.alice.uin, "to": w.mallory.uin, "client_message_id": "9000", "text": "x"})
    w.expect(401, "hk", None, "sync", w.alice.inbox)
    user = w.user("traveller")
    w.must("sh", user.token, "revoke", user.inbox)
    w.expect(401, "hk", user.token, "sync", user.inbox, "just revoked at the home:")


def stateless_gateway(w):
    with w.cluster.gateway("sh") as gateway:
        walk(w, gateway.api, gateway.http)
        check_revocation(w, gateway.api)

        config = through(w.cluster, gateway)
        command = ("sync", "alice", "--via", "sh", "--config", config, "--token-file")
        alice, mallory = (w.cluster.token_file(one.name, one.token) for one in (w.alice, w.mallory))
        c.check(PRIVATE_TEXT.encode() in w.cluster.run(*command, alice), "the proxy serves alice")
        w.cluster.refused(REFUSED, "", *command, mallory)


def rate_limit(w):
    """It is on by default, and counts the requests of all of a user's connections together."""
    user = w.user("hasty")
    connections = [w.stream("sh", user.token) for _ in range(4)]
    call = {"set_profile": {**user.inbox, "profile": []}}

    def refusal():
        for stream, number in itertools.product(connections, range(15)):
            stream.send({"id": number, **call})
        responses = [stream.receive() for stream in connections for _ in range(15)]
        return next((one["error"] for one in responses
                     if "this user" in one.get("error", {}).get("detail", "")), None)

    deadline = time.monotonic() + 60
    while not (error := refusal()):
        c.check(time.monotonic() < deadline, "no limit applies to the user")
    c.check(error["status"] == 429 and error["retry_after_ms"] > 0, error)
    w.send("sh", w.alice, user, "others are not limited")
    w.eventually(200, "sh", user.token, "sync", user.inbox)
    for stream in connections:
        stream.close()


def silent_stream(w):
    w.silent.sock.settimeout(10 + ENDS_WITHIN_SECONDS)
    check_ends(w.silent, "nothing was sent")


def move_and_failover(w):
    """Revocations go with their user. The region sh does not survive this story."""
    cluster = w.cluster
    revoked = {}
    for fate in ("moves", "stays"):
        whole, partly = w.user(fate), w.user(fate)
        w.must("sh", partly.token, "register_device", {**partly.inbox, "install": "1"})
        revoked[fate] = whole, partly, partly.new_token("--device", 1)
        w.must("sh", w.service, "revoke", whole.inbox)
        w.must("sh", w.service, "revoke", {**partly.inbox, "device": 1})

    def check_at_hk(whole, partly, of_device):
        w.eventually(200, "hk", partly.token, "sync", partly.inbox)
        c.wait_for("a token from after the revocation works",
                   lambda: w.call("hk", whole.new_token(), "sync", whole.inbox)[0] == 200)
        c.check(w.headers["Homeport-Home"] is None, "hk is the home")
        w.expect(401, "hk", whole.token, "sync", whole.inbox, "a revoked user:")
        w.expect(401, "hk", of_device, "sync", partly.inbox, "a revoked device:")
        w.expect(403, "hk", w.mallory.token, "sync", whole.inbox, "another user:")

    for user in revoked["moves"][:2]:
        cluster.run("user", "migrate", user.name, "--to", "hk")
    check_at_hk(*revoked["moves"])

    mover = w.user("mover")
    w.settle()
    stream = w.stream("hk", mover.token)
    cluster.run("user", "migrate", mover.name, "--to", "hk")
    w.must("hk", w.service, "revoke", mover.inbox)
    check_ends(stream, "opened before the move, and revoked at the new home")

    w.settle()
    cluster.kill_region("sh")
    cluster.run("region", "failover", "apply", "sh", "--to", "hk", "--confirm=sh")
    for users in revoked.values():
        check_at_hk(*users)

    stream = w.stream("hk", w.alice.token)
    w.must("hk", w.service, "revoke", w.alice.inbox)
    check_ends(stream, "revoked at the successor")


SHARED = (defaults, routes, bad_tokens, groups, service_scope, streams, expiry, revocation,
          other_region, stateless_gateway, rate_limit, silent_stream, move_and_failover)


# ---- the stories with a cluster of their own

def nodes():
    """A node passes the token on to the primary of the user's shard."""
    with c.Cluster("sh", shards=3) as cluster:
        w = World(cluster)
        addresses = [node["api"] for node in cluster.daemons("sh")]
        for address in addresses:
            walk(w, address)
        check_revocation(w, *addresses)

        user = w.user("loser")
        w.must("sh", user.token, "revoke", user.inbox)
        for zone, survivor in (("a", addresses[1]), ("b", addresses[2]), ("c", addresses[0])):
            cluster.run("node", "drain", f"sh/{zone}")
            w.eventually(200, survivor, w.alice.token, "sync", w.alice.inbox)
            w.expect(401, survivor, user.token, "sync", user.inbox, "at another primary:")
            cluster.run("node", "undrain", f"sh/{zone}")
        check_nothing_leaked(w)


def own_keys():
    """RS256 from a PEM file that is replaced, HS256 by choice, and no operators' tokens."""
    with c.Cluster("sh", shards=1, up=False) as cluster:
        first, second = (issuer.Key(pathlib.Path(cluster.root, name), "RS256")
                         for name in ("first.key", "second.key"))
        secret = b"a secret of at least thirty-two bytes"
        keys = cluster.certs / "application.pem"
        own = issuer.Key(cluster.certs / "token.key").public()
        keys.write_bytes(own + first.public())
        (cluster.certs / "secret").write_bytes(secret + b"\n")
        cluster.edit(lambda text: text.replace("token.jwks", keys.name).replace(
            "operator_tokens = true", 'hs256_secret_file = "certs/secret"'))
        cluster.up()
        w = World(cluster)
        claims, inbox = w.claims(), w.alice.inbox
        old, new = first.sign(claims), second.sign(claims)
        for token in (old, issuer.hs256(secret, claims)):
            w.must("sh", token, "sync", inbox)
        for token in (new, issuer.hs256(first.public(), claims),
                      issuer.hs256(keys.read_bytes(), claims), first.sign(claims, alg="ES256")):
            w.expect(401, "sh", token, "sync", inbox)
        admin = first.sign(w.claims(sub="mallory", scope="homeport:admin homeport:bodies"))
        w.expect(403, "sh", admin, "sync", inbox, "without operator_tokens:")

        def stale():
            return cluster.metrics(cluster.region("sh")["http"])["homeport_token_keys_stale"]

        keys.write_text("not a key")
        c.wait_for("the bad file is noticed", stale)
        w.must("sh", first.sign(w.claims(jti="new")), "sync", inbox)
        keys.write_bytes(own + second.public())
        w.eventually(200, "sh", new, "sync", inbox)
        w.expect(401, "sh", old, "sync", inbox, "verified earlier with a withdrawn key:")
        c.wait_for("the keys are fresh", lambda: not stale())
        check_nothing_leaked(w)


def main():
    alone = (nodes, own_keys)
    known = [story.__name__ for story in SHARED + alone]
    names = sys.argv[1:] or [story.__name__ for story in SHARED]
    c.check(set(names) <= set(known), f"the stories are {known}")
    run = functools.partial(run_stories, names)

    if any(story.__name__ in names for story in SHARED):
        with c.Cluster(restart=False) as cluster:
            world = World(cluster)
            run(SHARED, world)
            check_nothing_leaked(world)
    run(alone)


if __name__ == "__main__":
    main()
