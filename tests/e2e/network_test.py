"""Addresses and protocols as real networks and stock clients use them.

Arguments select cases by name. `ipv6` is skipped on a machine without the address ::1.
"""

import email.utils
import http.client
import io
import ipaddress
import json
import pathlib
import re
import socket
import struct
import time
import urllib.parse

import harness as c
from harness import api, zmtp

ORIGIN = "https://app.example"
RESPONSE_ERROR, RESPONSE_HELLO = 0, 1  # Members of the union in Response of client.capnp.


def running(regions, edit=None, **options):
    """Certificates name the addresses that the cases replace, and stock ZeroMQ has no TLS."""
    return c.Cluster(regions, secure=False, shards=1, edit=edit, **options)


def split(address):
    """Returns the host and port of a URL or of HOST:PORT."""
    url = urllib.parse.urlsplit(address if "://" in address else "//" + address)
    return url.hostname, url.port


def connect(address):
    return socket.create_connection(split(address), timeout=30)


# ---- addresses

def check_regions_cooperate(cluster):
    """Creates alice in sh and bob in hk, and returns bob's uin."""
    cluster.run("user", "create", "alice", "--home", "sh")
    bob = cluster.json("user", "create", "bob", "--home", "hk")["uin"]
    cluster.run("send", "--from", "alice", "--to", "bob", "across", "--via", "hk")
    c.wait_for("bob has the message", lambda: cluster.inbox("bob")[0] == [(b"alice", b"across")])
    c.wait_for("the regions hold the same", cluster.equal)
    cluster.run("status", "--check")
    return bob


def advertised_by(address):
    """Returns {region: (gateway, API URL)} from hello."""
    hello = api.Api(address).must("GET", "/v1/hello")
    return {one["region"]: (one["gateway"], one["api"]) for one in hello["regions"]}


def moved_to(address, user):
    status, problem = api.Api(address, forward=False).post("/v1/sync", {"user": user})
    c.check(status == 421, problem)
    return problem["home"]["api"]


def check_forwards(address, user):
    c.wait_for("the request is forwarded",
               lambda: api.Api(address).post("/v1/sync", {"user": user})[0] == 200)


def ipv6():
    try:
        socket.create_server(("::1", 0), family=socket.AF_INET6).close()
    except OSError as error:
        print(f"SKIPPED: cannot listen on ::1: {error}")
        return
    with running("sh,hk", lambda text: text.replace("127.0.0.1", "[::1]")) as cluster:
        bob = check_regions_cooperate(cluster)
        sh, hk = (cluster.address(region) for region in ("sh", "hk"))
        c.check(advertised_by(sh)["hk"] == (cluster.region("hk")["gateway"], f"http://{hk}"),
                advertised_by(sh))
        c.check(moved_to(sh, bob) == f"http://{hk}", "moved keeps the brackets")
        check_forwards(sh, bob)
        with cluster.gateway(host="[::1]") as gateway:
            check_forwards(gateway.api, bob)
            with zmq_client(gateway.endpoint, b"DEALER") as sock:
                check_hello(sock)


def listen_addresses():
    """Every process advertises 127.0.0.2. Only a wildcard listener also accepts at 127.0.0.3."""
    public = "https://hk.chat.example/homeport"

    def edit(text):
        for key, listen in (("gateway", "gateway_listen"), ("http", "http_listen"),
                            ("api", "api_listen"), ("endpoints?", "listen")):
            text = re.sub(rf'(?m)^{key} = \[?"(tcp://|)127\.0\.0\.1:(\d+)"\]?$',
                          rf'\g<0>\n{listen} = "\g<1>0.0.0.0:\2"', text)
        text = text.replace('name = "hk"\n', f'name = "hk"\napi_url = "{public}/"\n')
        return text.replace("127.0.0.1", "127.0.0.2")

    with running("sh,hk", edit) as cluster:
        bob = check_regions_cooperate(cluster)
        text = pathlib.Path(cluster.data, "cluster.toml").read_text()
        for port in re.findall(r"127\.0\.0\.2:(\d+)", text):
            connect(f"127.0.0.3:{port}").close()
        sh = cluster.address("sh")
        expected = {"sh": (cluster.region("sh")["gateway"], f"http://{sh}"),
                    "hk": (cluster.region("hk")["gateway"], public)}
        c.check(advertised_by(sh) == expected, advertised_by(sh))
        c.check(moved_to(sh, bob) == public, "moved gives api_url")
        check_forwards(sh, bob)


def wildcard_addresses():
    """Only a single daemon may have a wildcard as its address."""
    def edit(text):
        return re.sub(r'(?m)^((?:gateway|api) = "(?:tcp://)?)127\.0\.0\.1', r"\g<1>0.0.0.0", text)

    with running("sh,hk", edit, nodes=0) as cluster:
        bob = cluster.json("user", "create", "bob", "--home", "hk")["uin"]
        sh = cluster.address("sh").replace("0.0.0.0", "127.0.0.1")
        c.wait_for("the regions hold the same", cluster.equal)
        with cluster.gateway() as gateway:
            for address in (sh, gateway.api):
                told = [one for pair in advertised_by(address).values() for one in pair]
                for one in [*told, moved_to(address, bob)]:
                    c.check(not ipaddress.ip_address(split(one)[0]).is_unspecified,
                            f"{address} advertises {one}")
                check_forwards(address, bob)


# ---- ZeroMQ

def receive_frames(sock):
    """Returns the frames of the next message or command."""
    frames, flags = [], 1
    while flags & 1:
        (flags,) = zmtp.read_exactly(sock, 1)
        size = int.from_bytes(zmtp.read_exactly(sock, 8 if flags & 2 else 1), "big")
        frames.append(zmtp.read_exactly(sock, size))
    return frames


def zmq_client(endpoint, kind, identity=b""):
    """Returns a connection after the handshake of a ZeroMQ socket of this type and identity."""
    sock = connect(endpoint)
    sock.sendall(b"\xff" + bytes(8) + b"\x7f\x03\x00" + b"NULL".ljust(52, b"\0"))
    zmtp.read_exactly(sock, 64)
    ready = b"\x05READY"
    for name, value in ((b"Socket-Type", kind), (b"Identity", identity)):
        ready += bytes([len(name)]) + name + struct.pack(">I", len(value)) + value
    sock.sendall(zmtp.frame(ready, flags=4))
    receive_frames(sock)
    return sock


def hello_request(number):
    """Returns one Cap'n Proto segment: a pointer to two data words, the version and the number."""
    return struct.pack("<IIQQQ", 0, 3, 2 << 32, 1, number)


def read_response(frame):
    """Returns the union's member and the number of a Response."""
    segments = struct.unpack_from("<I", frame)[0] + 1
    root = (4 * segments + 4 + 7) // 8 * 8
    offset = struct.unpack_from("<i", frame, root)[0] >> 2
    return struct.unpack_from("<2xH4xQ", frame, root + 8 + 8 * offset)


def check_hello(sock, envelope=(), number=7):
    sock.sendall(zmtp.message(*envelope, hello_request(number)))
    *returned, response = receive_frames(sock)
    c.check(returned == list(envelope), f"the envelope {envelope} came back as {returned}")
    c.check(read_response(response) == (RESPONSE_HELLO, number), response)


def check_zeromq_clients(endpoint):
    for size in (7, 8, 36, 255):
        # Both identities are in use at once, and differ only in their last byte.
        with zmq_client(endpoint, b"DEALER", b"a".rjust(size, b"x")) as first, \
                zmq_client(endpoint, b"DEALER", b"b".rjust(size, b"x")) as second:
            check_hello(first, number=1)
            check_hello(second, number=2)
            check_hello(first, number=3)
    with zmq_client(endpoint, b"REQ") as sock:
        for number in (1, 2):
            check_hello(sock, [b""], number)
    with zmq_client(endpoint, b"REQ") as sock:  # ZMQ_REQ_CORRELATE adds a request id.
        for number in (1, 2):
            check_hello(sock, [struct.pack("<I", 1000 + number), b""], number)
    with zmq_client(endpoint, b"DEALER") as proxy:  # A response must never reach the wrong client.
        proxy.sendall(zmtp.message(b"alice", b"", hello_request(1)))
        *returned, response = receive_frames(proxy)
        c.check(not returned and read_response(response)[0] == RESPONSE_ERROR, response)
    for kind, envelope in ((b"DEALER", []), (b"REQ", [b""])):
        for request in ([b'{"hello": {}}'], [b""], [hello_request(1)[:-8]], [b"two", b"frames"]):
            with zmq_client(endpoint, kind) as sock:
                sock.sendall(zmtp.message(*envelope, *request))
                try:
                    *returned, response = receive_frames(sock)
                except TimeoutError:
                    raise AssertionError(f"{endpoint} ignores {request} from a {kind}") from None
                c.check(returned == envelope and read_response(response)[0] == RESPONSE_ERROR,
                        f"{request} from a {kind}: {returned} {response}")
                check_hello(sock, envelope)


# ---- HTTP

def request(line, *fields, body=""):
    return "\r\n".join([line, *fields, "", body])


def exchange(address, text):
    """Sends `text`, and returns the status, the fields and all later bytes until the server closes.

    A request that may keep the connection open must carry `Connection: close`.
    """
    with connect(address) as sock:
        sock.sendall(text.encode())
        received = io.BytesIO(sock.makefile("rb").read())
    status = int(received.readline().split()[1])
    return status, http.client.parse_headers(received), received.read()


def check_refused_requests(address):
    """Each gets one response, and what follows its head is never served as another request."""
    host, post, get = "Host: sh", "POST /v1/uins HTTP/1.1", "GET /v1/hello HTTP/1.1"
    smuggled = request(get, host, "Connection: close")
    for expected, *head in (
            (400, post, host, "Transfer-Encoding: gzip"),
            (400, post, host, "Transfer-Encoding: identity"),
            (400, post, host, "Transfer-Encoding: chunked, gzip"),
            (400, post, host, "Transfer-Encoding: chunked, chunked"),
            (400, post, host, "Transfer-Encoding: chunked", "Transfer-Encoding: gzip"),
            (501, post, host, "Transfer-Encoding: gzip, chunked"),
            (400, post, host, "Transfer-Encoding: chunked", "Content-Length: 0"),
            (400, post, host, "Content-Length: 0", "Transfer-Encoding: gzip"),
            (400, post, host, "Transfer-Encoding : chunked"),
            (400, post, host, "Content-Length: 0", "Content-Length: 5"),
            (400, post, host, "Content-Length: -1"),
            (400, "POST /v1/uins HTTP/1.0", "Connection: keep-alive", "Transfer-Encoding: chunked"),
            (415, post, host, "Content-Encoding: gzip", f"Content-Length: {len(smuggled)}"),
            (400, get),
            (400, get, host, "Host: hk"),
            (400, get, "Host: sh/path"),
            (414, f"GET /v1/hello?{'x' * 10000} HTTP/1.1", host),
            (431, get, host, "Cookie: " + "x" * 10000)):
        status, fields, rest = exchange(address, request(*head, body=smuggled))
        what = f"{[line[:60] for line in head]}: {status} {rest}"
        c.check(status == expected and len(rest) == int(fields["Content-Length"]), what)
        c.check(json.loads(rest)["status"] == status and "Date" in fields, what)


def check_served_requests(address):
    def ask(line, *fields, body=""):
        return exchange(address, request(line, "Host: sh", "Connection: close", *fields, body=body))

    status, fields, hello = ask("GET /v1/hello HTTP/1.1")
    c.check(status == 200 and fields.get("Date", "").endswith(" GMT"), fields.items())
    sent_at = email.utils.parsedate_to_datetime(fields["Date"]).timestamp()
    c.check(abs(sent_at - time.time()) < 300, fields["Date"])

    status, fields, rest = ask("HEAD /v1/hello HTTP/1.1")
    c.check((status, fields["Content-Length"], rest) == (200, str(len(hello)), b""), "HEAD")
    c.check(ask("GET http://sh/v1/hello HTTP/1.1")[2] == hello, "the target may be a whole URL")
    c.check(ask("\r\nGET /v1/hello HTTP/1.1")[2] == hello, "an empty line may precede a request")
    c.check(exchange(address, request("GET /v1/hello HTTP/1.0"))[2] == hello, "1.0 needs no Host")

    status, _, rest = ask("POST /v1/uins HTTP/1.1", "Transfer-Encoding: Chunked",
                          body="1\r\n{\r\n1;note=x\r\n}\r\n0\r\n\r\n")
    c.check(status == 200, f"a chunked body: {rest}")
    status, fields, _ = ask("DELETE /v1/hello HTTP/1.1")
    c.check(status == 405 and fields["Allow"] == "GET, HEAD", fields.items())
    status, fields, _ = ask("GET /v1/stream HTTP/1.1")
    c.check(status == 426 and "upgrade" in fields["Connection"].lower(), fields.items())

    status, fields, _ = ask("OPTIONS /v1/send HTTP/1.1", f"Origin: {ORIGIN}",
                            "Access-Control-Request-Method: POST")
    c.check(status == 204 and "Content-Length" not in fields, fields.items())
    status, fields, _ = ask("POST /v1/send HTTP/1.1", f"Origin: {ORIGIN}",
                            "Content-Length: 10000000")
    c.check(status == 413 and fields["Access-Control-Allow-Origin"] == ORIGIN, fields.items())


def check_going_away(address, stop):
    streams = [api.WebSocket(address) for _ in range(3)]
    for stream in streams:
        c.check("hello" in stream.ask("hello", {}), "the stream is served")
    stop()  # No client confirms the close frame, and the process must end all the same.
    for stream in streams:
        try:
            raise AssertionError(f"a message instead of the close frame: {stream.receive()}")
        except api.Closed as closed:
            c.check(closed.code == 1001, closed)


def stock_clients():
    with running("sh", api_origins=ORIGIN) as cluster, cluster.gateway() as gateway:
        for endpoint in (cluster.region("sh")["gateway"], gateway.endpoint):
            check_zeromq_clients(endpoint)
        check_refused_requests(cluster.address("sh"))
        check_served_requests(cluster.address("sh"))
        check_going_away(gateway.api, lambda: c.same(gateway.end(), 0, "the gateway's exit code"))
        check_going_away(cluster.address("sh"), cluster.down)


c.main(alone=(ipv6, listen_addresses, wildcard_addresses, stock_clients))
