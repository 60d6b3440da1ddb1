"""A running cluster turns TLS on and rotates its certificates, its CA and its secret.

Two regions of three nodes restart one zone at a time, as docs/operate/zones.md describes.
No request may fail meanwhile. The arguments name the stories to run.
"""

import collections
import contextlib
import itertools
import os
import secrets
import subprocess
import threading

import harness as c
from harness import REFUSED, api, replace_file
from harness.services import Services
from tls_probes import Probes, is_served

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
            client = api.Api(address, tls=self.context)
            with contextlib.closing(client.connection):
                return client.post(path, body)
        finally:
            with self.changed:
                self.in_flight[address] -= 1
                self.changed.notify_all()

    def must(self, path, body):
        status, answer = self.post(path, body)
        c.check(status == 200, f"{path}: {status} {answer}")
        return answer


class Rollout:
    """Restarts processes while users send and sync. No client ever repeats a request."""

    def __init__(self, cluster):
        self.cluster, self.probes, self.services = cluster, Probes(cluster), Services(cluster)
        self.balancer = Balancer([node["api"] for node in cluster.daemons()])
        self.credential = ()  # The options that give the C++ client its certificate.
        self.sync_token = ""
        self.services.start_all()
        self.await_healthy()
        homes = {f"{region}{number}": region for region in REGIONS for number in NUMBERS}
        self.traffic = c.Traffic(cluster, homes | {"native": "sh"}, native=["native"],
                                 send=self.send)

    def send(self, name, to, number):
        if name == "native":
            self.cluster.run("send", "--from", name, "--to", to, number, *self.credential)
            request = {"user": self.traffic.uins[to], "snapshot": self.sync_token}
            self.sync_token = self.balancer.must("/v1/sync", request)["snapshot"]
        else:
            self.balancer.must("/v1/send", self.traffic.message(name, to, number))
        return True

    def await_healthy(self):
        cluster, running = self.cluster, self.services.running

        def is_healthy():
            ended = [name for name, process in running.items() if process.poll() is not None]
            c.check(not ended, f"these processes have ended: {ended}")
            with contextlib.suppress(c.CommandFailed):
                cluster.run("status", "--check")
                cluster.run("coordination", "status")
                return (all(node["state"] == "ready"
                            for region in REGIONS for node in cluster.nodes(region).values())
                        and cluster.run("queue", "status").count(b"has all entries") == 2)

        c.wait_for("the cluster is healthy", is_healthy, 120)

    def restart(self, names):
        with self.balancer.without([port.address for port in self.probes.ports()
                                    if port.kind == "api" and port.process in names]):
            for name in names:
                c.check(self.services.stop(name) == 0, f"{name} stops in order")
                self.services.launch(name)
            self.await_healthy()

    def roll(self, step, roles=("node", "replica", "coordinator")):
        """Restarts the processes that have these roles, with the present cluster.toml."""
        for suffix in (*(f"-{number}" for number in NUMBERS), "coordinator"):
            names = [name for role in roles for name in self.services.arguments
                     if role in name and name.endswith(suffix)]
            self.restart(names)
            self.traffic.flows(f"{step}, at {names}")
        print(f"rolled: {step}", flush=True)


def hand_out_credential(cluster, rollout):
    """Gives the C++ client one file with the admin's present certificate and key."""
    file = os.path.join(cluster.root, "client.pem")
    replace_file(file, b"".join((rollout.probes.certs / name).read_bytes()
                                for name in ("admin.crt", "admin.key")))
    rollout.credential = ("--cert", file)


def renew(cluster, rollout):
    probes = rollout.probes
    before = {port: probes.presented(port) for port in probes.ports()}
    cluster.run("cert", "renew")
    for port, old in before.items():
        c.wait_for(f"{port} shows its new certificate", lambda: probes.presents_file(port))
        c.check(probes.presented(port) != old, f"the certificate of {port} is another")
    hand_out_credential(cluster, rollout)
    rollout.traffic.flows("after the change")


def rotate_ca(cluster, rollout):
    probes = rollout.probes
    ports = [port for port in probes.ports() if port.kind != "api"]  # The API asks for none.
    cluster.run("cert", "issue", "old", "--role", "viewer", "--out", cluster.root)
    cluster.run("cert", "add-ca")
    rollout.balancer.context = probes.context()
    cluster.run("cert", "issue", "new", "--role", "viewer", "--out", cluster.root)
    old, new = (probes.context(os.path.join(cluster.root, name)) for name in ("old", "new"))
    for port in ports:
        c.wait_for(f"{port} trusts the new CA", lambda: is_served(port, new))
        c.check(is_served(port, old), f"{port} still trusts the old CA")
    rollout.traffic.flows("after the change")
    cluster.refused(REFUSED, "signed by an old CA", "cert", "retire-ca")

    renew(cluster, rollout)

    c.check(cluster.json("cert", "retire-ca")["retired"] == 1, "one CA is retired")
    rollout.balancer.context = probes.context()
    for port in ports:
        c.wait_for(f"{port} refuses the old CA", lambda: not is_served(port, old))
        c.check(is_served(port, new), f"{port} trusts the new CA")
    rollout.traffic.flows("after the change")
    rollout.await_healthy()


def tls():
    with c.Cluster(secure=False, shards=3, up=False) as cluster:
        rollout = Rollout(cluster)
        probes = rollout.probes
        with rollout.traffic:
            cluster.run("cert", "create")
            hand_out_credential(cluster, rollout)
            admin = probes.context("admin")
            for mode in ("allow", "prefer", "require"):
                cluster.set_keys(tls=mode)
                rollout.roll(mode)
                for port in probes.ports():
                    c.check(probes.refusals(port, "clear_text") == 0,
                            f"{port.process} has refused no peer under {mode}")
                for port in probes.ports():
                    c.check(is_served(port, admin), f"{port} serves TLS under {mode}")
                    c.check(is_served(port) == (mode != "require"), f"clear text, {mode}, {port}")
                if mode == "prefer":
                    rollout.balancer.context = probes.context()
                    rollout.traffic.flows("after the change")
            renew(cluster, rollout)
            rotate_ca(cluster, rollout)


def secret():
    """Without TLS the secret authenticates nodes and operators, so both must follow the change."""
    with c.Cluster(secure=False, shards=3, up=False) as cluster:
        rollout = Rollout(cluster)
        probes = rollout.probes
        nodes = ("node",)
        old, new = probes.config()["secret"], secrets.token_hex(32)
        old_config = os.path.join(cluster.root, "old.toml")
        replace_file(old_config, cluster.config_file.read_text())

        def is_old_secret_obeyed():
            done = subprocess.run([cluster.bin, "history", "--config", old_config],
                                  capture_output=True, text=True, timeout=120)
            c.check(done.returncode in (0, REFUSED), done)
            return done.returncode == 0

        sleeper = cluster.create("sleeper", "sh")
        with rollout.traffic:
            cluster.run("send", "--from", "sleeper", "--to", "sleeper", "before")
            c.wait_for("the message arrives", lambda: cluster.inbox("sleeper")[0])
            token = rollout.balancer.must("/v1/sync", {"user": sleeper})["snapshot"]

            cluster.set_keys(accepted_secrets=[new])
            rollout.roll("accept the new secret", nodes)
            cluster.set_keys(secret=new, accepted_secrets=[old])
            rollout.roll("use the new secret", nodes)
            c.check(is_old_secret_obeyed(), "an accepted secret gives authority")
            cluster.set_keys(accepted_secrets=None, retired_secrets=[old])
            rollout.roll("retire the old secret")
            c.check(not is_old_secret_obeyed(), "a retired secret gives no authority")
            cluster.run("history")

            cluster.run("send", "--from", "sleeper", "--to", "sleeper", "after")
            c.wait_for("the message arrives", lambda: len(cluster.inbox("sleeper")[0]) == 2)
            page = rollout.balancer.must("/v1/sync", {"user": sleeper, "snapshot": token})
            c.check([one["text"] for one in page["messages"]] == ["after"], page)

            cluster.set_keys(retired_secrets=None)
            rollout.roll("forget the old secret", nodes)
            status, answer = rollout.balancer.post("/v1/sync", {"user": sleeper, "snapshot": token})
            c.check(status == 400, f"the old token is now refused: {status} {answer}")
            rollout.balancer.must("/v1/sync", {"user": sleeper, "snapshot": page["snapshot"]})


if __name__ == "__main__":
    c.main(alone=(tls, secret))
