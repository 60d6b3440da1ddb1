"""TLS on every port of a secure cluster. The arguments name the stories to run.

The stories in SHARED use one cluster, one after the other. The others make their own.
"""

import contextlib
import datetime
import json
import os
import pathlib
import resource
import select
import shutil
import signal
import socket
import ssl
import struct
import subprocess
import sys

import harness as c
import wire
from harness import REFUSED, replace_file, zmtp
from outside_ca import OutsideCa, openssl
from stunnel import tunnels
from tls_probes import Probes, connect, has_ended, is_listening, is_served, ports_of_process

# The connections that are not authenticated, by the kind of port.
STRANGERS_MAX = {"gateway": 1024, "replica": 1024, "coordinator": 1024, "api": 4096,
                 "monitoring": 64}
STRANGER_BYTES_MAX = 1 << 20
BODY_BYTES_MAX = 512 << 10
UNFINISHED_BYTES_MAX = 128 << 20
FILES_INVALID = "homeport_tls_files_invalid"
TLS_RECORD_HEAD = b"\x16\x03\x01"


def holder_of(cluster, name, role, *options):
    """Issues a certificate, and returns its path without the suffix."""
    return cluster.issue(name, role, *options).with_suffix("")


def check_delivers(cluster, text):
    """A message must get from the first region to the last."""
    regions = cluster.regions.split(",")
    sender, receiver = f"{text}-from", f"{text}-to"
    cluster.create(sender, regions[0])
    cluster.create(receiver, regions[-1])
    cluster.settle()
    cluster.run("send", "--from", sender, "--to", receiver, text)
    c.becomes(lambda: cluster.inbox(receiver)[0], [(sender.encode(), text.encode())])


def await_audit(cluster, port, words):
    c.wait_for(f"the audit log of {port.process} says {words!r}",
               lambda: words in Probes(cluster).get(port.monitoring, "/audit", "admin")[1])


def dealer(port, context):
    return zmtp.greet(connect(port, context))


def exchange(sock, message):
    """Returns the response, or None if the server closes the connection instead."""
    try:
        sock.sendall(zmtp.message(message))
        return zmtp.receive(sock)
    except (ConnectionError, ssl.SSLError):
        return None


def failure_of(command):
    done = subprocess.run(command, capture_output=True, text=True, timeout=120)
    c.check(done.returncode > 0, done)
    return done.stderr


# ---- who is refused

def check_ports(cluster, ports):
    probes = Probes(cluster)
    identity = f"homeport://{probes.config()['cluster']}/_/admin/admin"
    outside = OutsideCa(pathlib.Path(cluster.root, "outside"))
    # The same CA signs for a cluster with another id.
    sibling = pathlib.Path(cluster.root, "sibling")
    subprocess.run([cluster.bin, "init", "--regions", "sh", "--data", sibling],
                   check=True, capture_output=True)
    (sibling / "certs").mkdir()
    for name in ("ca.crt", "ca.key"):
        shutil.copy(probes.certs / name, sibling / "certs")
    subprocess.run([cluster.bin, "cert", "issue", "admin", "--role", "admin", "--data", sibling],
                   check=True, capture_output=True)

    admin, anonymous, old_version = probes.context("admin"), probes.context(), probes.context()
    old_version.maximum_version = ssl.TLSVersion.TLSv1_2
    wrong_ca = probes.context(outside.issue("admin", identity))
    wrong_cluster = probes.context(sibling / "certs/admin")
    for port in ports:
        c.check(is_served(port, admin), f"{port} serves an admin")
        probes.check_refused(port, None, "clear_text")
        probes.check_refused(port, old_version, "handshake")
        if port.kind != "api":  # The API asks for no certificate, because browsers use it.
            probes.check_refused(port, wrong_ca, "certificate")
            probes.check_refused(port, wrong_cluster, "certificate")
        if port.kind in ("replica", "coordinator"):
            probes.check_refused(port, anonymous, "certificate")
        else:
            c.check(is_served(port, anonymous), f"{port} serves a client without a certificate")


def ports(cluster):
    with cluster.gateway("sh") as gateway:
        check_ports(cluster, Probes(cluster).ports() + ports_of_process(
            "sh-gateway", gateway.http, gateway=gateway.endpoint, api=gateway.api))
    check_delivers(cluster, "ports")


def daemon_ports():
    with c.Cluster("sh", nodes=0) as cluster:
        check_ports(cluster, Probes(cluster).ports())
        check_delivers(cluster, "ports")


def wrong_clients(cluster):
    """A trusted certificate allows only what its role and its region may do."""
    probes = Probes(cluster)
    replica = probes.port("sh-replica-1", "replica")
    status, trim = wire.replica_status(), wire.replica_trim(1, 0, 1)
    writer = holder_of(cluster, "writer", "writer", "--region", "sh")
    with dealer(replica, probes.context("hk-node-1")) as sock:
        c.check(exchange(sock, status), "another region's node may ask for the status")
    for holder, request in (("hk-node-1", trim), ("admin", trim), (writer, trim),
                            ("sh-gateway", status), ("sh-replica-2", status)):
        with probes.counted(replica, "forbidden"), dealer(replica, probes.context(holder)) as sock:
            c.check(exchange(sock, request) is None, f"the replica disconnects {holder}")
    await_audit(cluster, replica, "trim stream 1/0")

    gateway = probes.port("sh-node-1", "gateway")
    for holder, outcome in (("admin", "uin"), ("sh-gateway", "REFUSED"),
                            ("sh-replica-1", "REFUSED")):
        with probes.counted(gateway, "forbidden", count=1 if outcome == "REFUSED" else 0):
            with dealer(gateway, probes.context(holder)) as sock:
                got = wire.outcome(exchange(sock, wire.request(wire.NEW_UIN)))
                c.check(got == outcome, f"{holder} gets {got}")
    as_gateway = ("--cert", probes.certs / "sh-gateway.crt")
    with probes.counted(gateway, "forbidden"):
        cluster.refused(REFUSED, "gateway", "region", "block", "hk", *as_gateway)
    with probes.counted(probes.port("coordinator", "coordinator"), "forbidden"):
        said = failure_of(cluster.command(("coordination", "list", *as_gateway)))
        c.check("refuses" in said, said)
    with probes.counted(gateway, "forbidden"):
        c.check(probes.get(gateway.monitoring, "/audit", "sh-gateway")[0] == 403, "no audit log")


def wrong_servers(cluster):
    """A client refuses a server whose certificate does not fit the address, and says why."""
    probes = Probes(cluster)
    text = cluster.config_file.read_text()
    file = cluster.config_file.with_name("mistaken.toml")

    def check_says(words, config):
        file.write_text(config)

        def says():
            # It may succeed through another region, or give up before the handshake has failed.
            return words in subprocess.run(
                [cluster.bin, "user", "list", "--via", "sh", "--timeout", "1", "--config", file],
                capture_output=True, text=True, timeout=120).stderr
        c.wait_for(f"the client says {words!r}", says)

    def swapped(stem, kind):
        config = text
        for number in (1, 2, 3):
            own = probes.port(f"sh-node-{number}", "gateway").address
            other = probes.port(f"{stem}-{number}", kind).address
            config = other.join(part.replace(other, own) for part in config.split(own))
        return config

    check_says('it belongs to region "hk"', swapped("hk-node", "gateway"))
    check_says("a replica does not belong", swapped("sh-replica", "replica"))
    outside = OutsideCa(pathlib.Path(cluster.root, "unrelated"))
    shutil.copy(outside.root, outside.directory / "ca.crt")
    check_says("certificate is not trusted", f'certs = "{outside.directory}"\n' + text)


def deny_list(cluster):
    probes = Probes(cluster)
    ports = [probes.port(*one) for one in (("sh-node-1", "gateway"), ("hk-replica-2", "replica"),
                                           ("coordinator", "coordinator"))]
    kept = [dealer(port, probes.context("admin")) for port in ports]
    by_uri = f"homeport://{probes.config()['cluster']}/_/viewer/bea"
    for name, entry in (("ann", None), ("bea", by_uri)):
        holder = holder_of(cluster, name, "viewer")
        context = probes.context(holder)
        with contextlib.ExitStack() as stack:
            socks = [stack.enter_context(dealer(port, context)) for port in ports]
            for port in ports:
                stack.enter_context(probes.counted(port, "certificate"))
            cluster.run("cert", "deny", entry or f"{holder}.crt")
            c.wait_for(f"the connections of {name} end", lambda: all(map(has_ended, socks)))
        for port in (*ports, probes.port("sh-node-1", "monitoring")):
            probes.check_refused(port, context, "certificate")
    c.check(not any(map(has_ended, kept)), "other connections stay open")
    replace_file(probes.certs / "denied.txt", "")
    c.wait_for("a removed entry no longer counts", lambda: is_served(ports[0], context))


# ---- files

def check_expiry(cluster):
    expiry = {one["file"]: datetime.datetime.fromisoformat(one["expires_at"]).timestamp()
              for one in cluster.json("cert", "list")["certificates"]}
    for port in Probes(cluster).ports():
        if port.kind != "monitoring":
            continue
        for label, file in (("process", f"{port.process}.crt"), ("ca", "ca.crt")):
            series = f'homeport_tls_expiry_timestamp_seconds{{certificate="{label}"}}'
            c.wait_for(f"{series} of {port.process} is {expiry[file]}",
                       lambda: Probes(cluster).metric(port, series) == expiry[file])


def reload(cluster):
    probes = Probes(cluster)
    check_expiry(cluster)
    gateway = probes.port("sh-node-1", "gateway")
    with dealer(gateway, probes.context("admin")) as sock:
        cluster.run("cert", "renew", "--days", 7)
        for port in probes.ports():
            c.wait_for(f"{port} shows the new certificate", lambda: probes.presents_file(port))
        check_expiry(cluster)
        c.check(exchange(sock, wire.request(wire.HELLO)), "an open connection goes on")

    for process, found in (("sh-node-1", ("node", "sh", 1)), ("hk-replica-1", ("replica", "hk", 1)),
                           ("coordinator", ("coordinator", ""))):
        for suffix in ("crt", "key"):
            (probes.certs / f"{process}.{suffix}").unlink()
        cluster.run("cert", "create")
        running = cluster.find(*found)
        log = "-".join(str(part) for part in found if part)
        signals = cluster.log(log).count("log_reopened")
        os.kill(running["pid"], signal.SIGHUP)
        c.wait_for("SIGHUP is handled",
                   lambda: cluster.log(log).count("log_reopened") > signals)
        c.check(probes.presents_file(probes.port(process, "monitoring")),
                f"{process} has reloaded by the time it has handled SIGHUP")
    check_delivers(cluster, "reload")


def bad_files(cluster):
    probes = Probes(cluster)
    port = probes.port("sh-node-1", "gateway")
    admin, shown = probes.context("admin"), probes.presented(port)
    # The test's own clients must go on trusting the CA while its file is damaged.
    probes.ca = shutil.copy(probes.ca, cluster.root)
    outside = OutsideCa(pathlib.Path(cluster.root, "untrusted"))
    untrusted = outside.issue("node", f"homeport://{probes.config()['cluster']}/sh/node/sh-node-1")

    def read(name):
        return (probes.certs / name).read_bytes()

    def pair(stem):
        return {f"sh-node-1.{suffix}": read(f"{stem}.{suffix}") for suffix in ("crt", "key")}

    @contextlib.contextmanager
    def damaged(what, files):
        good = {name: read(name) for name in files}
        for name, content in files.items():
            replace_file(probes.certs / name, content)
        c.wait_for(f"{what} is reported", lambda: probes.metric(port, FILES_INVALID) == 1)
        yield
        c.check(probes.presented(port) == shown and is_served(port, admin), f"{what} is ignored")
        for name, content in good.items():
            replace_file(probes.certs / name, content)
        c.wait_for("the report ends", lambda: probes.metric(port, FILES_INVALID) == 0)

    replace_file(probes.certs / "denied.txt", "")
    for what, files, words in (
            ("half a certificate", {"sh-node-1.crt": read("sh-node-1.crt")[:300]}, "sh-node-1.crt"),
            ("another key", {"sh-node-1.key": read("hk-node-1.key")}, "is not the key of"),
            ("another region's certificate", pair("hk-node-1"), "another role or region"),
            ("an unknown CA's certificate", pair(untrusted), "is not trusted by the CAs"),
            ("an empty CA file", {"ca.crt": b""}, "ca.crt"),
            ("a bad deny list", {"denied.txt": b"nonsense\n"}, "denied.txt:1")):
        logged = len(cluster.log("node-sh-1"))
        with damaged(what, files):
            c.wait_for(f"the log says {words!r}",
                       lambda: words in cluster.log("node-sh-1")[logged:])

    holder = holder_of(cluster, "cid", "viewer")
    with damaged("an empty key", {"sh-node-1.key": b""}):
        with dealer(port, probes.context(holder)) as sock:
            cluster.run("cert", "deny", f"{holder}.crt")
            c.wait_for("a bad key does not hold up the deny list", lambda: has_ended(sock))
    probes.ca = probes.certs / "ca.crt"
    check_delivers(cluster, "damage")


def outside_ca():
    """All certificates have RSA keys, an intermediate CA and CRLF line ends."""
    with c.Cluster("sh", shards=1, up=False) as cluster:
        probes = Probes(cluster)
        ca = OutsideCa(pathlib.Path(cluster.root, "company"), keys="rsa")

        def install(source, name):
            replace_file(probes.certs / name,
                         pathlib.Path(source).read_bytes().replace(b"\n", b"\r\n"))

        def install_pair(stem):
            for suffix in ("crt", "key"):
                install(f"{stem}.{suffix}", f"{stem.name}.{suffix}")

        identities = {one["file"].removesuffix(".crt"): one["identity"]
                      for one in cluster.json("cert", "list")["certificates"] if one["identity"]}
        (probes.certs / "ca.key").unlink()
        install(ca.root, "ca.crt")
        for name, identity in identities.items():
            install_pair(ca.issue(name, identity))
        install_pair(ca.issue("api"))  # The certificate for browsers needs no identity.
        cluster.up()
        check_delivers(cluster, "outside")
        for port in probes.ports():
            c.check(probes.presents_file(port, "api" if port.kind == "api" else None), port)
        c.check("ask your own CA" in failure_of(cluster.command(("cert", "renew"))), "no CA key")

        replica = probes.port("sh-replica-1", "replica")
        for holder in (ca.issue("expired", identities["admin"], days=-1), ca.issue("nameless")):
            probes.check_refused(replica, probes.context(holder), "certificate")

        # A second CA is trusted beside the first, until the deny list names it.
        second = OutsideCa(pathlib.Path(cluster.root, "second"))
        context = probes.context(second.issue("admin", identities["admin"]))
        replace_file(probes.ca, probes.ca.read_bytes() + second.root.read_bytes())
        c.wait_for("the second CA is trusted", lambda: is_served(replica, context))
        with dealer(replica, context) as sock:
            fingerprint = openssl("x509", "-in", second.root, "-noout", "-fingerprint", "-sha256")
            cluster.run("cert", "deny", fingerprint.decode().strip())
            c.wait_for("the connection of a denied CA's holder ends", lambda: has_ended(sock))
        probes.check_refused(replica, context, "certificate")
        check_delivers(cluster, "denial")


# ---- limits

def post_head(path, size, token=None):
    authorization = f"Authorization: Bearer {token}\r\n" if token else ""
    return (f"POST {path} HTTP/1.1\r\nHost: localhost\r\n{authorization}"
            f"Content-Length: {size}\r\n\r\n").encode()


def send_unless_ended(sock, data):
    with contextlib.suppress(ConnectionError, ssl.SSLError):
        sock.sendall(data)


def allow_many_sockets():
    needed = sum(STRANGERS_MAX.values()) + 1000
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    if hard < needed:
        c.skip(f"this needs {needed} open files", optional=True)
    resource.setrlimit(resource.RLIMIT_NOFILE, (max(soft, needed), hard))


def connection_limit(cluster):
    """Silent connections take each other's places, and lock nobody out."""
    allow_many_sockets()
    probes, excess = Probes(cluster), 20
    ports = [probes.port(*one) for one in (("sh-node-1", "gateway"), ("hk-node-1", "api"),
                                           ("sh-replica-1", "replica"),
                                           ("coordinator", "coordinator"))]
    admin = probes.context("admin")
    with contextlib.ExitStack() as stack:
        known = [stack.enter_context(dealer(port, admin)) for port in ports if not port.is_http]
        for port in ports:
            stack.enter_context(probes.counted(port, "limit", excess))
        crowds = {port: [stack.enter_context(connect(port))
                         for _ in range(STRANGERS_MAX[port.kind] + excess)]
                  for port in ports}
        for port, crowd in crowds.items():
            c.check(is_served(port, admin), f"{port} serves a client beside the crowd")
            c.wait_for(f"{port} closes the oldest", lambda: all(map(has_ended, crowd[:excess])))
            await_audit(cluster, port, "too many connections are not authenticated")
        c.check(not any(map(has_ended, known)), "authenticated connections stay open")


def byte_limits(cluster):
    probes = Probes(cluster)
    gateway, front = probes.port("sh-node-1", "gateway"), probes.port("sh-node-1", "api")
    token = cluster.service

    # A ClientHello that announces 128,000 bytes, in records of 16,000.
    hello = b"\x01" + (128_000).to_bytes(3, "big") + bytes(96_000 - 4)
    records = [TLS_RECORD_HEAD + struct.pack(">H", 16_000) + hello[at:at + 16_000]
               for at in range(0, len(hello), 16_000)]
    for port in (gateway, front, probes.port("sh-replica-1", "replica"),
                 probes.port("sh-node-1", "monitoring")):
        with probes.counted(port, "limit"), connect(port) as sock:
            send_unless_ended(sock, b"".join(records))
            c.wait_for(f"{port} ends a long handshake", lambda: has_ended(sock))
        await_audit(cluster, port, "the handshake is too long")

    padding = bytes(64 << 10)
    numbers = range(2, 4 + STRANGER_BYTES_MAX // len(padding))
    for shown in ("", token):
        with (probes.counted(gateway, "limit", count=0 if shown else 1),
              dealer(gateway, probes.context()) as sock):
            c.check(exchange(sock, wire.request(wire.NEW_UIN, 1, shown)), "the gateway responds")
            is_open = all(exchange(sock, wire.request(wire.HELLO, n) + padding) for n in numbers)
            c.check(is_open == bool(shown), "only an authenticated client may send more than 1 MiB")

    with probes.counted(front, "no_token"), connect(front, probes.context()) as sock:
        sock.sendall(post_head("/v1/send", BODY_BYTES_MAX))
        c.check(zmtp.read_exactly(sock, 12) == b"HTTP/1.1 401", "a large body is not awaited")

    with contextlib.closing(cluster.websocket("sh", None)) as stream:
        # This is only the head of a text frame, which an authenticated client could send.
        stream.sock.sendall(b"\x81\xff" + struct.pack(">Q4x", BODY_BYTES_MAX // 4))
        opcode, data = stream.frame()
        c.check((opcode, data[:2]) == (8, struct.pack(">H", 1009)), "the message is too large")


def unfinished_requests(cluster):
    probes = Probes(cluster)
    front, context = probes.port("hk-node-1", "api"), probes.context()
    token = cluster.service
    body = b"{}".ljust(BODY_BYTES_MAX)
    request = post_head("/v1/uins", len(body), token) + body

    def first_response(socks):
        poller = select.poll()
        for sock in socks:
            poller.register(sock, select.POLLIN)
        ready = dict(poller.poll(0))
        return next((sock.recv(12) for sock in socks if sock.fileno() in ready), None)

    with contextlib.ExitStack() as stack, probes.counted(front, "limit"):
        socks = []
        for _ in range(UNFINISHED_BYTES_MAX // BODY_BYTES_MAX + 8):
            socks.append(stack.enter_context(connect(front, context)))
            send_unless_ended(socks[-1], request[:-1])
        got = c.wait_for("a request is refused", lambda: first_response(socks))
        c.check(got == b"HTTP/1.1 429", got)
        cluster.api("hk", token).must("POST", "/v1/uins", {})  # A small request still has room.
    c.wait_for("the room is free again",
               lambda: cluster.api("hk", token).post("/v1/uins", body)[0] == 200)


def time_limits(cluster):
    """A peer that stops before it is authenticated is disconnected, within 30 s on any port."""
    probes = Probes(cluster)
    gateway, front = probes.port("sh-node-1", "gateway"), probes.port("hk-node-1", "api")
    token = cluster.service
    with contextlib.ExitStack() as stack:
        by_certificate = stack.enter_context(dealer(gateway, probes.context("admin")))
        by_token = stack.enter_context(dealer(gateway, probes.context()))
        exchange(by_token, wire.request(wire.NEW_UIN, 1, token))
        stream = stack.enter_context(contextlib.closing(cluster.websocket("hk", token)))
        late = {}
        for port in (gateway, front, probes.port("sh-replica-1", "replica"),
                     probes.port("coordinator", "coordinator")):
            stack.enter_context(probes.counted(port, "limit", 2))
            for first_bytes in (b"", TLS_RECORD_HEAD):
                late[port, first_bytes] = stack.enter_context(connect(port))
                late[port, first_bytes].sendall(first_bytes)
        late[gateway, "no token"] = stack.enter_context(dealer(gateway, probes.context()))
        late[front, "no request"] = stack.enter_context(connect(front, probes.context()))
        late[front, "no auth"] = stack.enter_context(cluster.websocket("hk", None).sock)
        for what, sock in late.items():
            c.wait_for(f"{what} is disconnected", lambda: has_ended(sock), 120)
        for sock in (by_certificate, by_token):
            c.check(exchange(sock, wire.request(wire.HELLO, 2)), "a known client stays connected")
        c.check("auth" in stream.ask("auth", token), "an authenticated stream stays open")


def monitoring_limits(cluster):
    """The monitoring port, too, limits its unauthenticated connections in time and in number."""
    probes = Probes(cluster)
    port = probes.port("hk-replica-3", "monitoring")
    with probes.counted(port, "limit"), connect(port) as sock:
        sock.sendall(TLS_RECORD_HEAD)
        c.wait_for("an unfinished handshake is ended", lambda: has_ended(sock))

    descriptors = f"/proc/{cluster.find('replica', 'hk', 3)['pid']}/fd"
    before = len(os.listdir(descriptors))
    with contextlib.ExitStack() as stack:
        for _ in range(2 * STRANGERS_MAX[port.kind]):
            sock = stack.enter_context(socket.socket())
            sock.settimeout(2)
            if sock.connect_ex(("127.0.0.1", int(port.address.rsplit(":", 1)[1]))) != 0:
                break  # The server has stopped accepting, which is a limit too.
            send_unless_ended(sock, TLS_RECORD_HEAD)
        held = len(os.listdir(descriptors)) - before
        c.check(held <= STRANGERS_MAX[port.kind] + 10, f"the process holds {held} connections")
    c.check(is_served(port, probes.context()), "the port serves again")


# ---- programs without TLS

def run_stock_client(endpoint, kind, token):
    # Debian installs the module only for its own interpreter.
    for python in filter(os.path.exists, (sys.executable, "/usr/bin/python3")):
        if subprocess.run([python, "-c", "import zmq"], capture_output=True).returncode == 0:
            script = pathlib.Path(__file__).with_name("stock_client.py")
            return subprocess.run([python, "-B", script, endpoint, kind, token], check=True,
                                  stdout=subprocess.PIPE, text=True, timeout=120).stdout.split()
    c.skip("no Python here has the module zmq: apt-get install python3-zmq")


def check_stock_client(cluster, endpoint):
    for kind in ("DEALER", "REQ"):
        got = run_stock_client(endpoint, kind, cluster.service)
        c.check(got == ["hello", "UNAUTHENTICATED", "uin"], f"{kind} at {endpoint}: {got}")


def stock_client_through_stunnel(cluster):
    port = Probes(cluster).port("sh-node-1", "gateway")
    with Probes(cluster).counted(port, "clear_text"):
        got = run_stock_client(f"tcp://{port.address}", "DEALER", cluster.service)
        c.check(got == ["closed"], got)
    with tunnels(cluster.root, Probes(cluster).ca, [port.address]) as (endpoint,):
        check_stock_client(cluster, endpoint)


def stock_client_in_clear_text():
    with c.Cluster("sh", shards=1, up=False) as cluster:
        cluster.set_keys(tls="allow")
        cluster.up()
        check_stock_client(cluster, cluster.region("sh")["gateway"])
        admin = Probes(cluster).context("admin")
        for port in Probes(cluster).ports():
            c.check(is_served(port) and is_served(port, admin), f"{port} serves both")


# ---- the queue without a region

@contextlib.contextmanager
def running(command, **options):
    with subprocess.Popen(command, text=True, **options) as process:
        try:
            yield process
        finally:
            process.kill()


def check_queue(reach):
    """`reach(cluster, holder, addresses)` yields line_queue's endpoints and its environment."""
    with c.Cluster("orders", nodes=0, shards=1, up=False) as cluster:
        probes = Probes(cluster)
        replicas = [port for port in probes.ports() if port.kind == "replica"]
        for number in (1, 2, 3):
            cluster.start_daemon("--region", "orders", "--role", "replica", "--replica", number,
                                 "--alone")
        c.wait_for("the replicas listen",
                   lambda: all(is_listening(port.monitoring) for port in replicas))

        @contextlib.contextmanager
        def line_queue(holder, *args):
            program = os.path.join(os.path.dirname(cluster.bin), "line_queue")
            with reach(cluster, holder, [port.address for port in replicas]) as (endpoints, env):
                with running([program, *args, *endpoints], env={**os.environ, **env},
                             stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
                    yield process

        writer, reader = (holder_of(cluster, role, role, "--region", "orders")
                          for role in ("writer", "reader"))
        append = ("append", os.path.join(cluster.data, "orders", "GRANTS"))
        lines = [f"order {number} " + "x" * (number * 1000) for number in range(50)]
        with line_queue(writer, *append) as process:
            seqs = process.communicate("\n".join(lines) + "\n", timeout=120)[0].split()
        c.check(len(seqs) == len(lines), f"every line is acknowledged: {seqs}")

        with line_queue(reader, "read") as process:
            got = [process.stdout.readline().rstrip("\n") for _ in range(int(seqs[-1]))]
        c.check(got[-len(lines):] == [f"{seq} {line}" for seq, line in zip(seqs, lines)],
                "the reader gets what was acknowledged")
        before = probes.refusals(replicas[0], "forbidden")
        with line_queue(reader, *append):
            c.wait_for("a reader may not write",
                       lambda: probes.refusals(replicas[0], "forbidden") > before)
        probes.check_refused(replicas[0], None, "clear_text")

        def committed():
            region, = cluster.json("queue", "status", "--timeout", 1)["regions"]
            return [stream["committed"] for stream in region["streams"]]

        c.wait_for("`queue status` shows every entry", lambda: committed() == [int(seqs[-1])])
        dumped = cluster.run("queue", "dump", "orders/0").splitlines()
        c.check(json.loads(dumped[-1])["seq"] == int(seqs[-1]), "`queue dump` reads every entry")


def queue_through_stunnel():
    @contextlib.contextmanager
    def reach(cluster, holder, addresses):
        with tunnels(cluster.root, Probes(cluster).ca, addresses, holder) as endpoints:
            yield endpoints, {}

    check_queue(reach)


def queue_library():
    check_queue(lambda cluster, holder, addresses: contextlib.nullcontext((
        [f"tcp://{address}" for address in addresses],
        {"HOMEPORT_CA": str(Probes(cluster).ca), "HOMEPORT_CERT": f"{holder}.crt",
         "HOMEPORT_KEY": f"{holder}.key"})))


SHARED = (ports, wrong_clients, wrong_servers, deny_list, reload, bad_files, connection_limit,
          byte_limits, unfinished_requests, time_limits, monitoring_limits,
          stock_client_through_stunnel)
DEFAULT = (ports, wrong_clients, deny_list, reload, byte_limits, stock_client_through_stunnel,
           stock_client_in_clear_text, queue_library)


def main():
    stories = [globals()[name] for name in sys.argv[1:]] or DEFAULT
    shared = [story for story in stories if story in SHARED]
    with c.Cluster(shards=1) if shared else contextlib.nullcontext() as cluster:
        for story in shared:
            story(cluster)
            print(f"ok: {story.__name__}", flush=True)
    for story in stories:
        if story not in SHARED:
            story()
            print(f"ok: {story.__name__}", flush=True)


if __name__ == "__main__":
    main()
