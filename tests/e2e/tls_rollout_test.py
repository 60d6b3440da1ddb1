"""A running cluster turns TLS on and rotates its certificates, its CA and its secret.

Two regions of three nodes restart one zone at a time, as docs/zones.md describes. No request may
fail meanwhile. The arguments name the stories to run.
"""

import collections
import contextlib
import http.client
import itertools
import json
import os
import secrets
import subprocess
import sys
import threading

import cluster as c
from node_cluster import REFUSED, NodeCluster
from tls_probes import Probes, is_served, replace_file

REGIONS = ("sh", "hk")
NUMBERS = (1, 2, 3)


class Balancer:
    """Spreads HTTP requests over the nodes that are in service. It never repeats a request."""

    def __init__(self, addresses):
        self.addresses = addresses
        self.context = None  # Requests use TLS once this is set.
        self.turns = itertools.count()
        self.changed = threading.Condition()
        self.in_flight = collections.Counter()
        self.out_of_service = ()

    @contextlib.contextmanager
    def without(self, addresses):
        with self.changed:
            self.out_of_service = addresses
            self.changed.wait_for(lambda: not any(self.in_flight[one] for one in addresses))
        yield
        self.out_of_service = ()

    def post(self, path, body):
        """Returns the status and the JSON of the response."""
        with self.changed:
            serving = [one for one in self.addresses if one not in self.out_of_service]
            address = serving[next(self.turns) % len(serving)]
            self.in_flight[address] += 1
        try:
            if self.context is None:
                connection = http.client.HTTPConnection(address, timeout=60)
            else:
                connection = http.client.HTTPSConnection(address, timeout=60, context=self.context)
            with contextlib.closing(connection):
                connection.request("POST", path, json.dumps(body))
                response = connection.getresponse()
                return response.status, json.loads(response.read())
        finally:
            with self.changed:
                self.in_flight[address] -= 1
                self.changed.notify_all()

    def must(self, path, body):
        status, answer = self.post(path, body)
        c.check(status == 200, f"{path}: {status} {answer}")
        return answer


class RollingCluster(NodeCluster):
    """The test runs each process itself, so that it decides when one restarts."""

    def __init__(self):
        super().__init__(",".join(REGIONS))
        self.probes = Probes(self.data)
        self.balancer = Balancer([port.address for port in self.probes.ports()
                                  if port.kind == "api"])
        self.arguments = {"coordinator": ("--role", "coordinator")}
        for region in REGIONS:
            self.arguments[f"{region}-coordinator"] = ("--region", region, "--role", "coordinator")
            for number, role in itertools.product(NUMBERS, ("replica", "node")):
                self.arguments[f"{region}-{role}-{number}"] = (
                    "--region", region, "--role", role, f"--{role}", number)
        self.running = {}

    def launch(self, name):
        self.running[name] = self.start_daemon(
            *self.arguments[name], "--log-file", os.path.join(self.root, f"{name}.log"))

    def start_all(self):
        for name in self.arguments:
            self.launch(name)
        self.await_healthy()

    def await_healthy(self):
        def is_healthy():
            ended = [name for name, process in self.running.items() if process.poll() is not None]
            c.check(not ended, f"these processes have ended: {ended}")
            with contextlib.suppress(c.CommandFailed):
                self.run("status", "--check")
                self.run("coordination", "status")
                return (all(node["state"] == "ready"
                            for region in REGIONS for node in self.nodes(region).values())
                        and self.run("queue", "status").count(b"has all entries") == len(REGIONS))

        c.wait_for("the cluster is healthy", is_healthy, 120)

    def restart(self, names):
        with self.balancer.without([port.address for port in self.probes.ports()
                                    if port.kind == "api" and port.process in names]):
            for name in names:
                self.running[name].terminate()
                c.check(self.running[name].wait(60) == 0, f"{name} stops in order")
                self.launch(name)
            self.await_healthy()

    def roll(self, load, step, roles=("node", "replica", "coordinator")):
        """Restarts the processes that have these roles, with the present cluster.toml."""
        for suffix in (*(f"-{number}" for number in NUMBERS), "coordinator"):
            names = [name for role in roles for name in self.arguments
                     if role in name and name.endswith(suffix)]
            load.step = f"{step}, at {names}"
            self.restart(names)
            load.flows()
        print(f"rolled: {step}", flush=True)


class Load:
    """Inside a `with` block, users of both regions send numbered messages to one receiver.

    Most use HTTP, and one the C++ client of the command line. The receiver syncs meanwhile.
    """

    def __init__(self, cluster):
        self.cluster = cluster
        self.step = "at first"
        self.credential = ()  # The options that give the C++ client its certificate.
        homes = {f"{region}{number}": region for region in REGIONS for number in NUMBERS}
        self.uins = {name: cluster.create(name, home) for name, home in homes.items()}
        cluster.create("native", "sh")
        self.receiver = cluster.create("receiver", "hk")
        cluster.run("verify")
        self.sync_token = ""
        clients = {**dict.fromkeys(homes, self.send), "native": self.send_natively,
                   "receiver": self.sync}
        self.done = dict.fromkeys(clients, 0)
        self.failures = []
        self.stop = threading.Event()
        self.threads = [threading.Thread(target=self.repeat, args=client, daemon=True)
                        for client in clients.items()]

    def __enter__(self):
        for thread in self.threads:
            thread.start()
        return self

    def __exit__(self, kind, *_):
        self.stop.set()
        if kind is not None:
            return
        for thread in self.threads:
            thread.join()
        c.check(not self.failures, self.failures)
        c.check(self.cluster.json("verify")["equal"], "all copies are equal")
        inbox = self.cluster.inbox("receiver")[0]
        for name in (*self.uins, "native"):
            got = [int(body) for sender, body in inbox if sender == name.encode()]
            c.check(got == list(range(1, self.done[name] + 1)),
                    f"{name} sent {self.done[name]}, and {got} arrived")
        print(f"{sum(self.done.values())} requests, and none failed", flush=True)

    def repeat(self, name, request):
        while not self.stop.wait(0.2):
            try:
                request(name, self.done[name] + 1)
            except (AssertionError, OSError, ValueError, http.client.HTTPException,
                    subprocess.TimeoutExpired) as failure:
                self.failures.append(f"{self.step}: {name}: {failure!r}")
                return
            self.done[name] += 1

    def send(self, name, number):
        self.cluster.balancer.must("/v1/send", {
            "from": self.uins[name], "to": self.receiver, "text": str(number),
            "client_message_id": str(number)})

    def send_natively(self, name, number):
        self.cluster.run("send", "--from", name, "--to", "receiver", number, *self.credential)

    def sync(self, *_):
        self.sync_token = self.cluster.balancer.must(
            "/v1/sync", {"user": self.receiver, "snapshot": self.sync_token})["snapshot"]

    def flows(self):
        """Waits until every client has completed a request that began after this call."""
        before = dict(self.done)
        c.wait_for(f"every client is served: {self.step}",
                   lambda: self.failures
                   or all(self.done[name] >= count + 2 for name, count in before.items()), 120)
        c.check(not self.failures, self.failures)


def hand_out_credential(cluster, load):
    """Gives the C++ client one file with the admin's present certificate and key."""
    file = os.path.join(cluster.root, "client.pem")
    replace_file(file, b"".join((cluster.probes.certs / name).read_bytes()
                                for name in ("admin.crt", "admin.key")))
    load.credential = ("--cert", file)


def renew(cluster, load):
    probes = cluster.probes
    before = {port: probes.presented(port) for port in probes.ports()}
    cluster.run("cert", "renew")
    for port, old in before.items():
        c.wait_for(f"{port} shows its new certificate", lambda: probes.presents_file(port))
        c.check(probes.presented(port) != old, f"the certificate of {port} is another")
    hand_out_credential(cluster, load)
    load.flows()


def rotate_ca(cluster, load):
    probes = cluster.probes
    ports = [port for port in probes.ports() if port.kind != "api"]  # The API asks for none.
    cluster.run("cert", "issue", "old", "--role", "viewer", "--out", cluster.root)
    load.step = "add-ca"
    cluster.run("cert", "add-ca")
    cluster.balancer.context = probes.context()
    cluster.run("cert", "issue", "new", "--role", "viewer", "--out", cluster.root)
    old, new = (probes.context(os.path.join(cluster.root, name)) for name in ("old", "new"))
    for port in ports:
        c.wait_for(f"{port} trusts the new CA", lambda: is_served(port, new))
        c.check(is_served(port, old), f"{port} still trusts the old CA")
    load.flows()
    cluster.refused(REFUSED, "signed by an old CA", "cert", "retire-ca")

    load.step = "renew with the new CA"
    renew(cluster, load)

    load.step = "retire-ca"
    c.check(cluster.json("cert", "retire-ca")["retired"] == 1, "one CA is retired")
    cluster.balancer.context = probes.context()
    for port in ports:
        c.wait_for(f"{port} refuses the old CA", lambda: not is_served(port, old))
        c.check(is_served(port, new), f"{port} trusts the new CA")
    load.flows()
    cluster.await_healthy()


def tls():
    with RollingCluster() as cluster:
        probes = cluster.probes
        cluster.start_all()
        with Load(cluster) as load:
            load.flows()
            cluster.run("cert", "create")
            hand_out_credential(cluster, load)
            admin = probes.context("admin")
            for mode in ("allow", "prefer", "require"):
                probes.set_keys(tls=mode)
                cluster.roll(load, mode)
                for port in probes.ports():
                    c.check(probes.refusals(port, "clear_text") == 0,
                            f"{port.process} has refused no peer under {mode}")
                for port in probes.ports():
                    c.check(is_served(port, admin), f"{port} serves TLS under {mode}")
                    c.check(is_served(port) == (mode != "require"), f"clear text, {mode}, {port}")
                if mode == "prefer":
                    cluster.balancer.context = probes.context()
                    load.flows()
            load.step = "renew"
            renew(cluster, load)
            rotate_ca(cluster, load)


def rotation():
    """Only the last part of `tls`, on a cluster that requires TLS from its start."""
    with RollingCluster() as cluster:
        cluster.run("cert", "create")
        cluster.probes.set_keys(tls="require")
        cluster.balancer.context = cluster.probes.context()
        cluster.start_all()
        with Load(cluster) as load:
            hand_out_credential(cluster, load)
            rotate_ca(cluster, load)


def secret():
    """Without TLS the secret authenticates nodes and operators, so both must follow the change."""
    with RollingCluster() as cluster:
        probes = cluster.probes
        cluster.start_all()
        nodes = ("node",)
        old, new = probes.config()["secret"], secrets.token_hex(32)
        old_config = os.path.join(cluster.root, "old.toml")
        replace_file(old_config, probes.config_file.read_text())

        def is_old_secret_obeyed():
            done = subprocess.run([cluster.bin, "history", "--config", old_config],
                                  capture_output=True, text=True, timeout=120)
            c.check(done.returncode in (0, REFUSED), done)
            return done.returncode == 0

        sleeper = cluster.create("sleeper", "sh")
        with Load(cluster) as load:
            cluster.run("send", "--from", "sleeper", "--to", "sleeper", "before")
            c.wait_for("the message arrives", lambda: cluster.inbox("sleeper")[0])
            token = cluster.balancer.must("/v1/sync", {"user": sleeper})["snapshot"]

            probes.set_keys(accepted_secrets=[new])
            cluster.roll(load, "accept the new secret", nodes)
            probes.set_keys(secret=new, accepted_secrets=[old])
            cluster.roll(load, "use the new secret", nodes)
            c.check(is_old_secret_obeyed(), "an accepted secret gives authority")
            probes.set_keys(accepted_secrets=None, retired_secrets=[old])
            cluster.roll(load, "retire the old secret")
            c.check(not is_old_secret_obeyed(), "a retired secret gives no authority")
            cluster.run("history")

            cluster.run("send", "--from", "sleeper", "--to", "sleeper", "after")
            c.wait_for("the message arrives", lambda: len(cluster.inbox("sleeper")[0]) == 2)
            page = cluster.balancer.must("/v1/sync", {"user": sleeper, "snapshot": token})
            c.check([one["text"] for one in page["messages"]] == ["after"], page)

            probes.set_keys(retired_secrets=None)
            cluster.roll(load, "forget the old secret", nodes)
            status, answer = cluster.balancer.post("/v1/sync", {"user": sleeper, "snapshot": token})
            c.check(status == 400, f"the old token is now refused: {status} {answer}")
            cluster.balancer.must("/v1/sync", {"user": sleeper, "snapshot": page["snapshot"]})


if __name__ == "__main__":
    for story in sys.argv[1:] or ("tls", "secret"):
        globals()[story]()
        print(f"ok: {story}", flush=True)
