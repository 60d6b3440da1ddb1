"""Peers that stay silent or speak another protocol stall nobody, and connections to them recover.

Arguments select cases by name. The cases with a name server run in network and mount namespaces of
their own, and are skipped where the test may not create any. They have no TLS, because the
certificates do not have their names. Nor has the case whose garbage imitates a clear-text peer.
"""

import contextlib
import json
import os
import re
import select
import shutil
import signal
import socket
import struct
import subprocess
import sys
import tempfile
import threading
import time

import harness as c
from harness import api, zmtp
from harness.etcd import Etcd

IN_NAMESPACES = "--in-namespaces"
RESOLVER_SECONDS = 30  # The resolver waits this long for a silent name server.
STALL_SECONDS = 10  # A call that takes this long has waited for a silent peer.


def running(regions, edit, **options):
    """Starts a cluster in which dead processes stay dead."""
    return c.Cluster(regions, shards=1, edit=edit, restart=False, **options)


@contextlib.contextmanager
def without_stall(what, seconds=STALL_SECONDS):
    began = time.monotonic()
    yield
    took = time.monotonic() - began
    c.check(took < seconds, f"{what} took {took:.1f} s")


class Users:
    """Creates one user in each region, and sends between them over HTTP."""

    def __init__(self, cluster):
        regions = cluster.regions.split(",")
        self.cluster = cluster
        self.uins = {region: cluster.json("user", "create", f"in_{region}", "--home", region)["uin"]
                     for region in regions}
        self.sent = 0

    def send(self, home, to):
        """Returns the message's text once the sender's home has acknowledged it."""
        self.sent += 1
        message = {"from": self.uins[home], "to": self.uins[to],
                   "client_message_id": str(self.sent), "text": f"message {self.sent}"}
        c.wait_for(f"{home} acknowledges a message",
                   lambda: self.cluster.api(home).post("/v1/send", message)[0] == 200)
        return message["text"]

    def inbox(self, home, via):
        _, response = self.cluster.api(via).post("/v1/sync", {"user": self.uins[home]})
        return [message["text"] for message in response.get("messages", [])]

    def check_regions_connected(self):
        """Replication needs the other region's replicas, and forwarding needs its gateway."""
        for home, to in (("sh", "hk"), ("hk", "sh")):
            text = self.send(home, to)
            c.wait_for(f"{to} receives from {home}", lambda: text in self.inbox(to, via=to))
            c.wait_for(f"{home} forwards to {to}", lambda: text in self.inbox(to, via=home))


# ---- name servers

class NameServer:
    """Resolves every name to one address, for all processes in the test's namespaces."""

    def __init__(self, address):
        family = socket.AF_INET6 if ":" in address else socket.AF_INET
        self.address = socket.inet_pton(family, address)
        self.record_type = 28 if family == socket.AF_INET6 else 1  # AAAA or A
        self.is_silent = False
        self.ignored = 0
        self.sock = socket.socket(type=socket.SOCK_DGRAM)
        self.sock.bind(("127.0.0.1", 53))
        threading.Thread(target=self.serve, daemon=True).start()

    def serve(self):
        while True:
            query, client = self.sock.recvfrom(4096)
            if self.is_silent:
                self.ignored += 1
            else:
                self.sock.sendto(self.response(query), client)

    def response(self, query):
        end = 12
        while query[end]:  # Skips the labels of the name.
            end += 1 + query[end]
        identifier, = struct.unpack_from(">H", query)
        asked, = struct.unpack_from(">H", query, end + 1)
        records = []
        if asked == self.record_type:
            records.append(struct.pack(">HHHIH", 0xc00c, asked, 1, 0, len(self.address))
                           + self.address)
        head = struct.pack(">6H", identifier, 0x8180, 1, len(records), 0, 0)
        return head + query[12:end + 5] + b"".join(records)


def run_in_namespaces(name):
    unshare = ["unshare", "--net", "--mount", *(["--map-root-user"] if os.geteuid() else [])]
    if shutil.which("ip") is None:
        c.fail_in_ci("no ip here")
        print("SKIPPED: no ip here: apt-get install iproute2")
    elif subprocess.run([*unshare, "true"]).returncode != 0:
        print("SKIPPED: cannot create namespaces here")
    else:
        with subprocess.Popen([*unshare, sys.executable, "-B", __file__, IN_NAMESPACES,
                               name]) as child:
            try:
                c.check(child.wait() == 0, f"{name} failed")
            finally:
                child.terminate()


def set_up_namespaces():
    c.check(os.readlink("/proc/self/ns/mnt") != os.readlink(f"/proc/{os.getppid()}/ns/mnt"),
            f"{IN_NAMESPACES} is only for the test's own child process")
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    resolver = f"nameserver 127.0.0.1\noptions timeout:{RESOLVER_SECONDS} attempts:1\n"
    for path, text in (("/etc/resolv.conf", resolver),
                       ("/etc/nsswitch.conf", "hosts: files dns\n")):
        with tempfile.NamedTemporaryFile("w") as file:
            print(text, file=file, flush=True)
            subprocess.run(["mount", "--bind", file.name, path], check=True)


def silent_name_server():
    """hk has a host name and dies, so sh looks the name up again and again."""
    def edit(text):
        start = text.index('name = "hk"')
        return text[:start] + text[start:].replace("127.0.0.1", "hk.cluster.test")

    server = NameServer("127.0.0.1")
    with running("sh,hk", edit, secure=False) as cluster:
        users = Users(cluster)
        users.check_regions_connected()
        server.is_silent = True
        cluster.kill_region("hk")
        c.wait_for("sh asks the name server", lambda: server.ignored)
        until = time.monotonic() + 5  # Every connection to hk tries again within this time.
        while time.monotonic() < until:
            with without_stall("a message within sh"):
                users.send("sh", "sh")
        with without_stall("homeport send"):
            cluster.run("send", "--from", "in_sh", "--to", "in_sh", "by the CLI", "--via", "sh")
        with without_stall("homeport status", RESOLVER_SECONDS - 5):
            up = [region["up"] for region in cluster.json("status")["regions"]]
        c.check(up == [True, False], up)
        with without_stall("homeport down"):
            cluster.down()


def ipv6_only_name():
    if not os.path.exists("/proc/net/if_inet6"):
        print("SKIPPED: this kernel has no IPv6")
        return
    NameServer("::1")
    with running("sh,hk", lambda text: text.replace("127.0.0.1", "six.cluster.test"),
                 secure=False) as cluster:
        Users(cluster).check_regions_connected()
        cluster.run("status", "--check")


# ---- relays

class Relay:
    """Passes TCP connections on to a port of this machine, as a proxy or a NAT device does."""

    def __init__(self, port):
        self.target = ("127.0.0.1", int(port))
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.endpoint = f"tcp://127.0.0.1:{self.listener.getsockname()[1]}"
        self.connections = []  # For each connection: the client's socket and its `forgotten` event.
        self.garbage = None  # If set, new connections get these bytes, and then silence.
        self.misled = 0
        threading.Thread(target=self.accept, daemon=True).start()

    def forget(self):
        """Drops all further bytes of the open connections. TCP still acknowledges them."""
        for _, forgotten in list(self.connections):
            forgotten.set()

    def disconnect(self):
        for client, _ in list(self.connections):
            with contextlib.suppress(OSError):
                client.shutdown(socket.SHUT_RDWR)

    def accept(self):
        while True:
            client, _ = self.listener.accept()
            forgotten = threading.Event()
            self.connections.append((client, forgotten))
            threading.Thread(target=self.serve, args=(client, forgotten), daemon=True).start()

    def serve(self, client, forgotten):
        with client, contextlib.suppress(OSError):
            if garbage := self.garbage:
                client.sendall(garbage)
                self.misled += 1
                return self.discard(client)
            with socket.create_connection(self.target) as server:
                if self.copy(client, server, forgotten):
                    self.discard(client)

    @staticmethod
    def copy(client, server, forgotten):
        """Returns True when the connection is forgotten, and False when one side closes it."""
        while True:
            for source in select.select([client, server], [], [])[0]:
                if forgotten.is_set():
                    return True
                data = source.recv(65536)
                if not data:
                    return False
                (server if source is client else client).sendall(data)

    @staticmethod
    def discard(client):
        while client.recv(65536):
            pass


def with_relays_between_regions(relays):
    """Returns an edit that adds a path through a relay to every endpoint of the other region.

    The edit appends each relay to `relays[region that connects]`.
    """
    def edit(text):
        _, sh, hk = text.split("[[region]]")
        for region, other in (("sh", hk), ("hk", sh)):
            for endpoint, port in set(re.findall(r'= "(tcp://127\.0\.0\.1:(\d+))"', other)):
                relay = Relay(port)
                relays[region].append(relay)
                text += (f'\n[[path]]\nfrom = "{region}"\nto = "{endpoint}"\n'
                         f'via = "{relay.endpoint}"\n')
        return text
    return edit


def forgotten_between_regions():
    relays = {"sh": [], "hk": []}
    with running("sh,hk", with_relays_between_regions(relays)) as cluster:
        users = Users(cluster)
        users.check_regions_connected()
        for relay in relays["sh"] + relays["hk"]:
            relay.forget()
        users.check_regions_connected()


def forgotten_within_region():
    """The replicas and both coordinators each advertise a relay."""
    relays = []

    def behind_relay(match):
        relays.append(Relay(match["port"]))
        advertised = match[0].replace(match["endpoint"], relays[-1].endpoint)
        return f'{advertised}\nlisten = "{match["endpoint"]}"'

    def edit(text):
        text = text.replace("[coordination]\n",
                            '[coordination]\nfence = "lease"\nlease_seconds = 3\n')
        return re.sub(r'(?m)^endpoints? = \[?"(?P<endpoint>tcp://.*:(?P<port>\d+))"\]?$',
                      behind_relay, text)

    with running("sh", edit) as cluster:
        users = Users(cluster)
        texts = [users.send("sh", "sh")]
        c.check(len(relays) == 5 and all(relay.connections for relay in relays), "relays are used")
        before = [len(relay.connections) for relay in relays]
        for relay in relays:
            relay.forget()
        texts.append(users.send("sh", "sh"))
        c.wait_for("the daemon reconnects to all of them", lambda: all(
            len(relay.connections) > count for relay, count in zip(relays, before)))
        texts.append(users.send("sh", "sh"))
        c.wait_for("each message arrives once", lambda: users.inbox("sh", via="sh") == texts)


def garbage_then_real_peer():
    """Another program holds the peer's ports for a while, and never closes a connection."""
    greeting = b"\xff" + bytes(8) + b"\x7f\x03\x00" + b"NULL".ljust(52, b"\0")
    garbage = {"sh": b"220 mail.example ESMTP ready\r\n" * 4,
               "hk": greeting + zmtp.frame(b"\x05HELLO", flags=4)}
    relays = {"sh": [], "hk": []}
    with running("sh,hk", with_relays_between_regions(relays), secure=False) as cluster:
        users = Users(cluster)
        users.check_regions_connected()
        used = [(relay, region) for region in relays for relay in relays[region]
                if relay.connections]
        counts = [len(relay.connections) for relay, _ in used]
        for relay, region in used:
            relay.garbage = garbage[region]
            relay.disconnect()
        c.wait_for("the regions connect to the wrong program", lambda: all(
            relay.misled >= min(count, 2) for (relay, _), count in zip(used, counts)))
        for relay, _ in used:
            relay.garbage = None
        users.check_regions_connected()


# ---- etcd

def is_follower(url):
    try:
        status = api.Api(url).post("/v3/maintenance/status", {})[1]
    except OSError:
        return False
    return "leader" in status and status["leader"] != status["header"]["member_id"]


def hanging_etcd_member():
    """The first member in the configuration hangs. It is a follower, so etcd needs no election."""
    if shutil.which("etcd") is None:
        c.fail_in_ci("no etcd here")
        print("SKIPPED: no etcd here: apt-get install etcd-server")
        return
    with tempfile.TemporaryDirectory() as folder, Etcd(folder) as etcd:
        members = dict(zip(etcd.endpoints, etcd.members))
        hanging = c.wait_for("etcd has a leader", lambda: next(filter(is_follower, members), None))
        endpoints = [hanging, *(url for url in members if url != hanging)]
        table = f'[coordination]\nkind = "etcd"\nendpoints = {json.dumps(endpoints)}\n'
        with running("sh,hk", lambda text: re.sub(r"\[coordination\]\n(.+\n)+", table,
                                                  text)) as cluster:
            def read_ten_times():
                began = time.monotonic()
                for _ in range(10):
                    cluster.run("coordination", "list")
                return time.monotonic() - began

            cluster.run("user", "create", "alice", "--home", "sh")
            c.wait_for("the regions hold the same", cluster.equal)
            usual = read_ten_times()
            members[hanging].send_signal(signal.SIGSTOP)
            delay = read_ten_times() - usual
            c.check(delay < STALL_SECONDS, f"ten commands were delayed by {delay:.1f} s")
            up = [member["up"] for member in cluster.json("coordination", "status")["members"]]
            c.check(up == [False, True, True], up)
            cluster.kill_region("sh")
            with without_stall("the failover", 2 * STALL_SECONDS):
                cluster.run("region", "failover", "apply", "sh", "--to", "hk", "--confirm=sh")
            cluster.run("send", "--from", "alice", "--to", "alice", "at hk", "--via", "hk")


def main():
    isolated = (silent_name_server, ipv6_only_name)
    cases = {case.__name__: case for case in (
        *isolated, forgotten_between_regions, forgotten_within_region, garbage_then_real_peer,
        hanging_etcd_member)}
    if sys.argv[1:2] == [IN_NAMESPACES]:
        set_up_namespaces()
        return cases[sys.argv[2]]()
    for name in sys.argv[1:] or cases:
        began = time.monotonic()
        if cases[name] in isolated:
            run_in_namespaces(name)
        else:
            cases[name]()
        print(f"{name}: done in {time.monotonic() - began:.0f} s", flush=True)


main()
