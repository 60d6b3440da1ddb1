"""What a gateway does with clients that hang up, that come too fast, and that write to nobody."""

import json
import re
import socket

import harness as c
from harness import api

RATE = 5  # api_rate: of one address, all connections together, ten times that


def request(method, path, body=None):
    data = b"" if body is None else json.dumps(body).encode()
    return f"{method} {path} HTTP/1.1\r\nHost: x\r\nContent-Length: {len(data)}\r\n\r\n".encode() + data


def connect(url, data):
    host, port = url.removeprefix("http://").rsplit(":", 1)
    sock = socket.create_connection((host, int(port)), timeout=60)
    sock.sendall(data)
    return sock


def read_answers(sock, count):
    """[(status, JSON)] of as many answers."""
    answers, data = [], b""
    while len(answers) < count:
        head, end, rest = data.partition(b"\r\n\r\n")
        size = int(re.search(rb"Content-Length: (\d+)", head)[1]) if end else 0
        if end and len(rest) >= size:
            answers.append((int(head.split()[1]), json.loads(rest[:size])))
            data = rest[size:]
            continue
        part = sock.recv(65536)
        c.check(part, f"the end after {answers} {data}")
        data += part
    return answers


def held(cluster, url, news, count, behind=b""):
    """Connections that wait for news."""
    socks = [connect(url, request("POST", "/v1/news", news) + behind) for _ in range(count)]
    c.wait_for(f"{count} wait", lambda: cluster.metric("sh", "homeport_region_long_polls") == count)
    return socks


def who_hangs_up_holds_nothing(cluster, url, news):
    before = cluster.metric("sh", "homeport_api_connections")
    for behind in (b"", b"GET /v1/hello HTTP/1.1\r\n"):  # a next request, half of it
        for sock in held(cluster, url, news, 10, behind):
            sock.close()
        c.wait_for("nothing is held for them", lambda: cluster.metric("sh", "homeport_region_long_polls") == 0)
        c.wait_for("nor their connections", lambda: cluster.metric("sh", "homeport_api_connections") <= before)


def what_comes_behind_is_kept(cluster, url, alice, news):
    sock, = held(cluster, url, news, 1, request("GET", "/v1/hello"))
    message = {"from": alice, "client_message_id": "1", "to": alice, "text": "news"}
    api.Api(url).must("POST", "/v1/send", message)
    first, second = read_answers(sock, 2)
    c.check(first == (200, {**first[1], "news": True}), first)
    c.check(second[0] == 200 and second[1]["region"] == "sh", second)
    # More than the front keeps: the first is not held any longer, and the second is served.
    news = {**news, "snapshot": api.Api(url).must("POST", "/v1/sync", {"user": alice})["snapshot"]}
    large = {**message, "client_message_id": "2", "text": "x" * 60000}
    sock.sendall(request("POST", "/v1/news", news) + request("POST", "/v1/send", large))
    first, second = read_answers(sock, 2)
    c.check(first[0] == 429 and second[0] == 200, (first, second))
    sock.close()


def an_address_is_limited(url):
    """However many connections it opens."""
    while True:
        sock = connect(url, request("GET", "/v1/hello"))
        (status, answer), = read_answers(sock, 1)
        sock.close()
        if status != 200:
            break
    c.check(status == 429 and "this address" in answer["detail"], answer)


def an_address_cannot_take_all_connections(cluster, url):
    c.wait_for("no connection is left", lambda: cluster.metric("sh", "homeport_api_connections") == 0)
    socks = [connect(url, b"") for _ in range(100 * RATE + 1)]
    c.check(socks[-1].recv(1) == b"", "one too many is closed")
    c.check(cluster.metric("sh", "homeport_api_connections") == 100 * RATE, "the others stay")
    for sock in socks:
        sock.close()
    c.wait_for("they are gone", lambda: cluster.metric("sh", "homeport_api_connections") == 0)


def nobody_is_no_receiver(cluster, urls, alice, bob):
    sh = api.Api(urls["sh"])

    def send(number, to):
        return sh.post("/v1/send", {"from": alice, "client_message_id": str(number), "to": to, "text": "hi"})
    nobody, other = (str((int(bob) >> 48 << 48) + 10**9 + n) for n in range(2))
    status, problem = send(100, nobody)
    c.check(status == 400 and "region hk, which has no such account" in problem["detail"], problem)
    c.check(send(101, bob)[0] == 200, "to bob")
    cluster.run("region", "kill", "hk")
    status, answer = send(102, other)
    c.check(status == 200, f"hk cannot say that there is nobody: {answer}")


def main():
    # With TLS, the handshakes could keep a busy machine below the limits.
    with c.Cluster(secure=False, shards=1, api_rate=RATE) as cluster:
        urls = {"sh": cluster.urls()[0]}
        alice, bob = api.create(cluster.api("sh"), "user", "alice"), api.create(cluster.api("hk"), "user", "bob")
        snapshot = api.Api(urls["sh"]).must("POST", "/v1/sync", {"user": alice})["snapshot"]
        news = {"user": alice, "device": 0, "snapshot": snapshot, "wait_ms": 300000}
        who_hangs_up_holds_nothing(cluster, urls["sh"], news)
        what_comes_behind_is_kept(cluster, urls["sh"], alice, news)
        nobody_is_no_receiver(cluster, urls, alice, bob)
        an_address_cannot_take_all_connections(cluster, urls["sh"])
        an_address_is_limited(urls["sh"])


main()
