"""`homeport bench crowd` over every protocol, and an HTTP frontend with several threads."""

import pathlib
import time

import harness as c
from harness import BAD_REQUEST, api

THREADS = 3
USERS = 200
GOING_AWAY = 1001  # A WebSocket's close code.


def check_protocol(cluster, over, crowd):
    unseen = {"send", "group_send", "sync"}

    def has_seen_every_operation():
        figures = cluster.json(
            "bench", "crowd", "--verify", "--over", over, "--users", USERS, "--crowd", crowd,
            "--connections", 30, "--inflight", 30, "--group-share", 0.2, "--warmup", 0,
            "--seconds", 0.3, "--timeout-ms", 60000)
        c.check((figures["over"], figures["users"]) == (over, USERS), figures)
        for kind in tuple(unseen):
            one = figures[kind]
            c.check(one["offered"] == one["acknowledged"] + one["refused"] + one["failed"], figures)
            if one["acknowledged"] > 0:
                unseen.remove(kind)
        return not unseen

    c.wait_for(f"every kind of operation succeeds over {over}", has_seen_every_operation)


def check_protocols(cluster):
    """Returns the file that holds the crowd's accounts."""
    crowd = pathlib.Path(cluster.root, "crowd.txt")
    check_protocol(cluster, "client", crowd)
    accounts = crowd.read_text()
    check_protocol(cluster, "http", crowd)
    check_protocol(cluster, "websocket", crowd)
    c.check(crowd.read_text() == accounts, "later runs reuse the accounts")
    return crowd


def check_wrong_files(cluster, crowd):
    whole = crowd.read_text()
    for text, users in ((whole, USERS - 1), ("", USERS), ("a shopping list\n", USERS),
                        (whole[:len(whole) // 2], USERS),
                        (whole.replace("cluster=", "cluster=0"), USERS)):
        crowd.write_text(text)
        cluster.refused(BAD_REQUEST, f"{crowd} does not hold a whole crowd",
                        "bench", "crowd", "--users", users, "--crowd", crowd)
        c.check(crowd.read_text() == text, "a wrong file is not overwritten")


def check_bad_flags(cluster):
    usage = 2
    for flag, value in (("--users", 1), ("--over", "smtp"), ("--skew", 1), ("--rate", "fast"),
                        ("--seconds", 0)):
        cluster.refused(usage, flag, "bench", "crowd", flag, value)
    for words, flags in (("nan is not", "--rate nan"),
                         ("more than 1", "--sync-share 0.6 --group-share 0.6"),
                         ("--connections must", "--over websocket --users 20 --connections 21"),
                         ("--group-size is more", "--users 5"),
                         ("leave out --data", "--secure"),
                         ("leave out --data", "--nodes 3")):
        cluster.refused(BAD_REQUEST, words, "bench", "crowd", *flags.split())


def plain():
    """The benchmark has other connections for clear text."""
    with c.Cluster("sh", secure=False, shards=1, api_threads=THREADS, api_rate=0) as cluster:
        check_protocols(cluster)


def secure():
    with c.Cluster("sh", api_threads=THREADS, api_rate=0) as cluster:
        check_wrong_files(cluster, check_protocols(cluster))
        check_bad_flags(cluster)


def check_address_limit(address, per_second):
    """Threads accept connections in turn, so a bucket for each would admit three times as much."""
    began = time.monotonic()
    admitted = refused = 0
    while refused < 2 * THREADS:
        client = api.Api(address)
        status, response = client.get("/v1/hello")
        client.connection.close()
        c.check(status == 200 or status == 429 and "this address" in response["detail"], response)
        admitted += status == 200
        refused += status == 429
        seconds = time.monotonic() - began
        # A full bucket holds two seconds of requests.
        c.check(admitted <= per_second * (2 + seconds) + 1, f"{admitted} passed in {seconds} s")
        c.check(seconds < 60, "the address is limited")


def threads():
    """With TLS, the handshakes could keep a busy machine below the limit."""
    with c.Cluster("sh", secure=False, shards=1, api_threads=THREADS, api_rate=1) as cluster:
        address = cluster.address("sh")
        streams = [api.WebSocket(address) for _ in range(2 * THREADS)]
        for stream in streams:
            c.check("hello" in stream.ask("hello", {}), "every thread serves its WebSockets")
        check_address_limit(address, per_second=10)
        cluster.down()
        for stream in streams:
            try:
                raise AssertionError(f"expected a close frame: {stream.receive()}")
            except api.Closed as closed:
                c.check(closed.code == GOING_AWAY, closed)


c.main(alone=(plain, secure, threads))
