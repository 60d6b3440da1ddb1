"""Operators of a secure cluster: what each role may do, and what the audit log keeps of it.

Arguments select stories by name. Those in SHARED run on one cluster, in that order. `exposure` runs
in a network namespace of its own, and is skipped where the test may not create one.
"""

import functools
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys

import harness as c
import issuer
from harness import REFUSED, UNAUTHENTICATED, run_stories

IN_NAMESPACE = "--in-namespace"
PRIVATE_TEXT = "words for alice alone"
ROLES = ("viewer", "operator", "admin")
KINDS = ("cert", "token")

READS_OF_BODIES = (("sync", "alice"), ("record", "get", "alice", "drafts", "first"),
                   ("record", "list", "alice", "drafts"))
OF_OPERATORS = (("user", "migrate", "alice", "--to", "hk"), ("region", "drain", "sh", "--to", "hk"),
                ("region", "block", "ca"), ("user", "revoke", "alice"))
FAILOVERS = (("region", "failover", "apply", "ca", "--to", "hk", "--confirm=ca"),
             ("region", "failover", "abort"))
OF_ADMINS = (*FAILOVERS, ("region", "add", "eu"), ("record", "delete", "alice", "drafts", "first"),
             ("user", "create", "eve", "--home", "sh"),
             ("send", "--from", "alice", "--to", "bob", "forged"))


class Person:
    """Runs commands as from another machine, which has only cluster.toml and ca.crt."""

    def __init__(self, cluster, name, *credential):
        self.name = name
        self.cluster = cluster
        home = pathlib.Path(cluster.root, "people", name)
        (home / "certs").mkdir(parents=True)
        shutil.copy(cluster.certs / "ca.crt", home / "certs")
        config = home / "cluster.toml"
        config.write_text(re.sub(r"(?m)^data = .*$", 'data = "."', cluster.config_file.read_text()))
        self.options = ("--config", config, *credential)

    def attempt(self, *args):
        return subprocess.run([self.cluster.bin, *map(str, args + self.options)], text=True,
                              stdin=subprocess.DEVNULL, capture_output=True, timeout=120)

    def json(self, *args):
        done = self.attempt(*args, "--output", "json")
        c.check(done.returncode == 0, f"{self.name}: {done}")
        return json.loads(done.stdout)

    def refused(self, *args, codes=(REFUSED,)):
        done = self.attempt(*args)
        c.check(done.returncode in codes and PRIVATE_TEXT not in done.stdout,
                f"{self.name} must be refused with {codes}: {done}")


class World:
    """A cluster of three regions, whose keys for tokens come only from a JWKS URL."""

    def __init__(self, cluster, provider):
        self.cluster = cluster
        self.provider = provider
        self.alice = cluster.create("alice", "sh")
        cluster.create("bob", "hk")
        cluster.run("send", "--from", "bob", "--to", "alice", PRIVATE_TEXT)
        cluster.run("record", "put", "alice", "drafts", "first", PRIVATE_TEXT)
        cluster.run("verify")
        self.alice_token = cluster.token("alice")
        for region in cluster.regions.split(","):
            c.wait_for(f"{region} has the keys", lambda: self.alice_reads(region))
        self.people = {(role, kind): self.person(f"{role}-by-{kind}", role, kind)
                       for role in ROLES for kind in KINDS}

    def person(self, name, role, kind, *options):
        cluster = self.cluster
        if kind == "cert":
            return Person(cluster, name, "--cert", cluster.issue(name, role, *options))
        token = cluster.token(name, "--role", role, *options)
        return Person(cluster, name, "--token-file", cluster.token_file(name, token))

    def having(self, *roles):
        return [self.people[role, kind] for role in roles for kind in KINDS]

    def alice_reads(self, region):
        client = self.cluster.api(region, self.alice_token)
        return client.post("/v1/sync", {"user": self.alice})[0] == 200

    def state(self):
        """Returns all that a refused command could have changed."""
        cluster = self.cluster
        return (cluster.json("user", "list"), cluster.json("region", "failover", "status"),
                [region["orders"] for region in cluster.json("status")["regions"]],
                cluster.json("record", "list", "alice", "drafts"), cluster.inbox("bob")[0],
                cluster.json("history"), self.alice_reads("sh"))

    def check_refused(self, people, commands, codes=(REFUSED,)):
        self.cluster.run("verify")
        before = self.state()
        for person in people:
            for command in commands:
                person.refused(*command, codes=codes)
        after = self.state()
        c.check(after == before, f"refused commands have changed {before} to {after}")

    def await_record(self, who, what, outcome):
        """Returns a record of the audit log whose fields match these patterns."""
        def find():
            return next((record for record in self.cluster.audit("--who", who)
                         if re.search(what, record["what"])
                         and re.match(outcome, record["outcome"])), None)

        return c.wait_for(f"the audit log has {who}, {what}, {outcome}", find, 20)


# ---- the stories that share a cluster

def viewers(w):
    """Every role may look, and a viewer may do nothing else."""
    for person in w.having(*ROLES):
        status = person.json("status")
        c.check(all(region["up"] and region["ready"] for region in status["regions"]),
                f"{person.name}: {status}")
    for person in w.having("viewer"):
        c.check(len(person.json("user", "list")["users"]) >= 2, "a viewer lists users")
        person.json("history")
    with w.cluster.counted("forbidden", times=2 * len(OF_OPERATORS)):
        w.check_refused(w.having("viewer"), OF_OPERATORS + OF_ADMINS)


def operators(w):
    """An operator moves, drains and blocks. An admin may do that too, and more."""
    w.check_refused(w.having("operator"), OF_ADMINS)
    for person in w.having("operator", "admin"):
        home = "sh" if person.json("user", "show", "bob")["home"] == "hk" else "hk"
        c.check(person.json("user", "migrate", "bob", "--to", home)["moved"] == 1, person.name)
        c.wait_for("all regions know of the move", w.cluster.equal)
    for person in w.having("operator"):
        c.check(person.json("region", "drain", "ca", "--to", "hk")["left"] == 0, person.name)
        for verb in ("undrain", "block", "unblock"):
            c.check(person.json("region", verb, "ca")["changed"], f"{person.name}: {verb}")
        person.json("user", "revoke", "bob")
    for person in w.having("admin"):
        person.json("record", "put", "bob", "drafts", "old", "text")
        c.check(person.json("record", "delete", "bob", "drafts", "old")["changed"], person.name)


def bodies(w):
    """Reading bodies is a right of its own, which no role includes."""
    for person in w.having("viewer", "admin"):
        for command in READS_OF_BODIES:
            person.refused(*command)
    for kind in KINDS:
        reader = w.person(f"reader-by-{kind}", "viewer", kind, "--bodies")
        for command in READS_OF_BODIES:
            c.check(PRIVATE_TEXT in str(reader.json(*command)), f"{reader.name}: {command}")
        reader.refused(*OF_OPERATORS[0])
        w.await_record(reader.name, f"Sync.* {w.alice}", "OK")

    # The replicas hold the bodies too.
    w.cluster.run("record", "put", "alice", "drafts", "second", PRIVATE_TEXT)
    dump = ("queue", "dump", "sh/0")
    c.wait_for("the directory's admin reads a payload from the queue", lambda: any(
        json.loads(line)["base64"] for line in w.cluster.run(*dump).splitlines()))
    done = w.people["admin", "cert"].attempt(*dump)
    c.check(done.returncode != 0 and "base64" not in done.stdout, done)

    for options, expected in (((), 403), (("--bodies",), 200)):
        client = w.cluster.api("hk", w.cluster.token("ann", "--role", "admin", *options))
        status, response = client.post("/v1/sync", {"user": w.alice})
        c.check(status == expected, f"an admin with {options} over HTTP: {status} {response}")


def processes(w):
    """A process's certificate gives no commands and reads no user. Nor does the secret."""
    cluster = w.cluster
    commands = (*READS_OF_BODIES, *OF_OPERATORS, *OF_ADMINS, ("user", "list"))
    stolen = [Person(cluster, name, "--cert", cluster.certs / f"{name}.crt")
              for name in ("sh-gateway", "hk-node-1")]
    w.check_refused(stolen, commands)
    w.await_record("gateway", "", "REFUSED")
    w.check_refused([Person(cluster, "anonymous")], commands, (UNAUTHENTICATED, REFUSED))
    status, _ = cluster.api("sh", None, cert=cluster.certs / "sh-gateway.crt").post(
        "/v1/sync", {"user": w.alice})
    c.check(status in (401, 403), f"a gateway's certificate over HTTP: {status}")
    for cert in (None, cluster.certs / "sh-gateway.crt"):
        status, _ = cluster.fetch(cluster.region("sh")["http"], "/audit", cert)
        c.check(status in (401, 403), f"the audit log with {cert}: {status}")


def audit(w):
    """The log says who, from where, what and with which outcome, and only grows."""
    cluster = w.cluster
    folder = pathlib.Path(cluster.data, "audit")
    carol = cluster.create("carol", "sh")
    ann, vic = w.person("ann", "operator", "cert"), w.person("vic", "viewer", "token")
    vic.refused("user", "migrate", "carol", "--to", "hk")
    ann.json("user", "migrate", "carol", "--to", "hk")
    ann.refused(*FAILOVERS[0])
    ann.json("region", "block", "ca")
    ann.json("region", "unblock", "ca")
    records = [w.await_record("operator ann", f"move {carol} to hk", "OK"),
               w.await_record("operator ann", "^block ca", "OK"),
               w.await_record("operator ann", "^unblock ca", "OK"),
               w.await_record("operator ann", "failover", "REFUSED"),
               w.await_record("viewer vic", "move|migrate", "REFUSED")]
    for record in records:
        c.check(re.fullmatch(r"127\.0\.0\.1:\d+", record["from"]) and record["time"], record)
    refused = cluster.audit("--refused")
    c.check([one in refused for one in records] == [False] * 3 + [True] * 2, refused)

    # A viewer on another machine gets the records from the processes.
    viewer = w.people["viewer", "cert"]
    seen = viewer.json("audit", "--limit", 10000)["records"]
    c.check(all(one in seen for one in records), seen)
    c.check([one["time"] for one in seen] == sorted(one["time"] for one in seen), "in order")
    table = viewer.attempt("audit", "--who", "ann").stdout
    c.check(re.search(rf"operator ann +127\.0\.0\.1:\d+ +move {carol} to hk +OK", table), table)

    written = {file: file.read_bytes() for file in folder.iterdir()}
    cluster.down()
    cluster.up()
    ann.json("user", "migrate", "carol", "--to", "sh")
    w.await_record("operator ann", f"move {carol} to sh", "OK")
    for file, before in written.items():
        now = file.read_bytes()
        c.check(now.startswith(before), f"{file} has only grown")
        c.check(PRIVATE_TEXT.encode() not in now, f"{file} holds no message body")


def audit_over_http(w):
    """The record has the address of the client, and not only that of the frontend."""
    source = "127.0.0.9"
    for region, options, outcome in (("sh", ("--bodies",), "OK"), ("hk", (), "REFUSED")):
        name = f"at-{region}"
        client = w.cluster.api(region, w.cluster.token(name, "--role", "viewer", *options))
        client.connection.source_address = source, 0
        client.post("/v1/sync", {"user": w.alice})
        record = w.await_record(name, "Sync", outcome)
        c.check(source in record["from"], f"the request came from {source}: {record}")


def failover_by_token(w):
    """Replicas and the coordination store accept no token, so even an admin needs a certificate."""
    admin = w.people["admin", "token"]
    w.check_refused([admin], FAILOVERS)
    c.check("--cert" in admin.attempt(*FAILOVERS[0]).stderr, "the refusal says what is needed")


def failover_without_provider(w):
    """The successor even starts while the provider is down, and admits the users it inherits."""
    w.provider.stop()
    w.cluster.down()
    w.cluster.up()
    successor = w.cluster.region("hk")["http"]
    c.wait_for("hk misses the provider",
               lambda: w.cluster.metrics(successor)["homeport_token_keys_stale"])
    w.cluster.run("verify")
    w.cluster.signal(lambda one: (one["region"], one["role"]) == ("sh", "node"), signal.SIGKILL)
    admin = w.people["admin", "cert"]
    done = admin.json("region", "failover", "apply", "sh", "--to", "hk", "--confirm=sh")
    c.check(done["missing"] == 0, done)
    c.check(admin.json("region", "failover", "verify", "sh")["well"], "the failover is complete")
    w.await_record(admin.name, "failover", "OK")
    c.wait_for("alice reads at hk", lambda: w.alice_reads("hk"))
    refused = [one for one in w.cluster.audit("--who", admin.name, "--refused")
               if "stream" in one["what"]]
    c.check(not refused, f"the replicas let an admin close their streams: {refused[:3]}")
    w.await_record(admin.name, "append to stream", "accepted")


SHARED = (viewers, operators, bodies, processes, audit, audit_over_http, failover_by_token,
          failover_without_provider)


# ---- a process that listens beyond loopback

def exposure():
    unshare = ["unshare", "--net", *(["--map-root-user"] if os.geteuid() else [])]
    if shutil.which("ip") is None:
        c.fail_in_ci("no ip here")
        print("SKIPPED: no ip here: apt-get install iproute2")
    elif subprocess.run([*unshare, "true"]).returncode != 0:
        print("SKIPPED: cannot create namespaces here")
    else:
        with subprocess.Popen([*unshare, sys.executable, "-B", __file__, IN_NAMESPACE]) as child:
            try:
                c.check(child.wait() == 0, "exposure failed")
            finally:
                child.terminate()


def exposure_in_namespace():
    c.check(os.readlink("/proc/self/ns/net") != os.readlink(f"/proc/{os.getppid()}/ns/net"),
            f"{IN_NAMESPACE} is only for the test's own child process")
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)

    def expose_sh(text):
        return re.sub(r'(?m)^api = "127\.0\.0\.1:(\d+)"$', r'\g<0>\napi_listen = "0.0.0.0:\1"',
                      text, count=1)

    def warnings(cluster):
        """Returns the warnings in the logs, in the JSON of `status`, and in its table."""
        logs = "".join(log.read_text() for log in pathlib.Path(cluster.data, "logs").iterdir())
        return (re.findall(r".*\binsecure\b.*", logs), cluster.json("status")["warnings"],
                re.findall(r"warning: .*", cluster.run("status").decode()))

    with c.Cluster(secure=False, shards=1, edit=expose_sh) as cluster:
        for found in warnings(cluster):  # hk listens only on loopback.
            c.check(len(found) == 1 and re.search(r"sh.* 0\.0\.0\.0:.*TLS.*authentic", found[0]),
                    found)
    with c.Cluster("sh", shards=1, edit=expose_sh) as cluster:
        c.check(not any(warnings(cluster)), warnings(cluster))
        cluster.down()
        cluster.edit(lambda text: text.replace('tls = "require"', 'tls = "prefer"'))
        cluster.up()
        c.check(all(warnings(cluster)), f"clear text is still accepted: {warnings(cluster)}")


def main():
    if sys.argv[1:] == [IN_NAMESPACE]:
        return exposure_in_namespace()
    known = [story.__name__ for story in (*SHARED, exposure)]
    names = sys.argv[1:] or known
    c.check(set(names) <= set(known), f"the stories are {known}")
    run = functools.partial(run_stories, names)

    if any(story.__name__ in names for story in SHARED):
        with (issuer.KeyServer() as provider,
              c.Cluster("sh,hk,ca", up=False, shards=1, restart=False) as cluster):
            provider.jwks = json.loads((cluster.certs / "token.jwks").read_text())
            cluster.edit(lambda text: re.sub(r"(?m)^keys = .*$", f'jwks_url = "{provider.url}"',
                                             text))
            cluster.set_keys(flush_seconds=3600)  # A flush would trim what `bodies` dumps.
            cluster.up()
            run(SHARED, World(cluster, provider))
    run([exposure])


if __name__ == "__main__":
    main()
