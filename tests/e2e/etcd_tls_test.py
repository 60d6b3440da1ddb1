"""The coordination store is an etcd with a private CA, client certificates and users.

The arguments name the stories to run.
"""

import contextlib
import http.client
import json
import pathlib
import re
import shutil
import ssl

import harness as c
from harness import replace_file
from harness.etcd import MEMBERS, Etcd
from outside_ca import OutsideCa


@contextlib.contextmanager
def cluster_and_store():
    """The cluster is not started. It has single daemons, which take their epochs from etcd."""
    if shutil.which("etcd") is None:
        c.skip("no etcd here: apt-get install etcd-server")
    with c.Cluster(nodes=0, shards=1, restart=False, up=False) as cluster:
        store = Store(cluster)
        with store.etcd:
            yield cluster, store


class Store:
    """An etcd that requires a client certificate."""

    def __init__(self, cluster):
        self.cluster, self.root, self.config_file = cluster, cluster.root, cluster.config_file
        self.ca = OutsideCa(pathlib.Path(self.root, "ca"))
        server, client = self.ca.issue("server"), self.ca.issue("client")
        self.access = {"ca_file": self.ca.root, **certificate_keys(client)}
        self.context = ssl.create_default_context(cafile=self.ca.root)
        self.context.load_cert_chain(f"{client}.crt", f"{client}.key")
        self.etcd = Etcd(self.root, ("--cert-file", f"{server}.crt", "--key-file", f"{server}.key",
                                     "--trusted-ca-file", self.ca.root, "--client-cert-auth"),
                         "https")

    def configure(self, **changes):
        """Writes [coordination] with the keys of `access` and the changes. None removes a key."""
        keys = {"kind": "etcd", "endpoints": self.etcd.endpoints, **self.access, **changes}
        table = "".join(f"{key} = {json.dumps(value, default=str)}\n"
                        for key, value in keys.items() if value is not None)
        replace_file(self.config_file, re.sub(r"(?ms)^\[coordination\]\n.*?(?=^\[)",
                                              lambda _: f"[coordination]\n{table}\n",
                                              self.config_file.read_text()))

    def ask_etcd(self, path, body, token=None):
        """Calls etcd's own API until it succeeds, because etcd may still be electing a leader."""
        def ask():
            connection = http.client.HTTPSConnection(
                self.etcd.endpoints[0].removeprefix("https://"), timeout=30, context=self.context)
            with contextlib.closing(connection), contextlib.suppress(OSError):
                connection.request("POST", f"/v3/{path}", json.dumps(body),
                                   {"Authorization": token} if token else {})
                response = connection.getresponse()
                answer = response.read()
                c.check(response.status == 200 or response.status >= 500, f"{path}: {answer}")
                return response.status == 200 and json.loads(answer)

        return c.wait_for(f"etcd accepts {path}", ask)

    def await_store(self):
        def is_whole():
            with contextlib.suppress(c.CommandFailed):
                members = self.cluster.json("coordination", "status")["members"]
                return [member["up"] for member in members] == [True] * MEMBERS

        c.wait_for("every member of etcd is up", is_whole)

    def check_reason(self, pattern, **changes):
        """Checks that a command fails under the changed keys, and says why."""
        def says_why():
            try:
                self.cluster.run("coordination", "list", "--timeout", 2)
            except c.CommandFailed as failed:
                print(failed.stderr.strip(), flush=True)
                # On a busy machine the command may give up before etcd has refused it.
                return re.search(pattern, failed.stderr)
            raise AssertionError(f"etcd serves a client with {changes}")

        self.configure(**changes)
        c.wait_for(f"with {changes} the error says {pattern!r}", says_why, 20)
        self.configure()

    def serve(self):
        self.cluster.up()
        self.cluster.run("user", "create", "alice", "--home", "sh")
        self.cluster.run("user", "create", "bob", "--home", "hk")
        self.cluster.run("verify")
        self.cluster.run("send", "--from", "alice", "--to", "bob", "hello")
        c.wait_for("both daemons have written to etcd", lambda: len(self.rows("epochs/")) == 2)

    def rows(self, prefix):
        return self.cluster.json("coordination", "list", prefix)["rows"]

    def restart_etcd(self):
        for member in range(MEMBERS):
            self.etcd.kill(member)
        for member in range(MEMBERS):
            self.etcd.start(member)
        self.await_store()


def certificate_keys(stem):
    return {"cert_file": f"{stem}.crt", "key_file": f"{stem}.key"}


def certificates():
    with cluster_and_store() as (cluster, store):
        store.access |= {"fence": "lease"}
        store.configure()
        store.await_store()
        other = OutsideCa(pathlib.Path(cluster.root, "other"))
        untrusted = "SSL certificate problem"
        rejected = "alert (bad certificate|certificate required|unknown ca)"
        store.check_reason(untrusted, ca_file=None)
        store.check_reason(untrusted, ca_file=other.root)
        store.check_reason("missing.crt", ca_file="missing.crt")
        store.check_reason(rejected, cert_file=None, key_file=None)
        store.check_reason(rejected, **certificate_keys(other.issue("client")))
        store.serve()
        c.check(len(store.rows("leases/")) == 2, "both regions hold their leases over TLS")


def users():
    with cluster_and_store() as (cluster, store):
        for user in ("root", "homeport", "nobody"):
            store.ask_etcd("auth/user/add", {"name": user, "password": f"{user} secret"})
            store.ask_etcd("auth/role/add", {"name": user})
            store.ask_etcd("auth/user/grant", {"user": user, "role": user})
        every_key = {"permType": "READWRITE", "key": "AA==", "range_end": "AA=="}
        store.ask_etcd("auth/role/grant", {"name": "homeport", "perm": every_key})

        def password_file(name, text):
            replace_file(pathlib.Path(cluster.data, name), text)
            return name  # It is relative to cluster.toml.

        store.access |= {"user": "homeport",
                         "password_file": password_file("password", "homeport secret\n")}
        store.configure()
        store.await_store()  # The credentials may be configured before etcd asks for them.
        store.ask_etcd("auth/enable", {})

        store.check_reason("user name is empty", user=None, password_file=None)
        store.check_reason("invalid user ID or password",
                           password_file=password_file("wrong", "wrong\n"))
        store.check_reason("missing.txt", password_file="missing.txt")
        store.check_reason("store failed: .*permission denied", user="nobody",
                           password_file=password_file("nobody", "nobody secret"))
        # With users, etcd's HTTP API refuses every client certificate that has a common name.
        store.check_reason("CommonName",
                           **certificate_keys(store.ca.issue("named", subject="/CN=homeport")))
        store.serve()

        # A new password ends the daemons' tokens. They read the file again when they log in.
        root = store.ask_etcd("auth/authenticate", {"name": "root", "password": "root secret"})
        store.ask_etcd("auth/user/changepw", {"name": "homeport", "password": "another"},
                       root["token"])
        password_file("password", "another\n")
        store.restart_etcd()

        # The surviving daemon learns of a failover only from etcd.
        cluster.kill_region("sh")
        cluster.run("region", "failover", "apply", "sh", "--to", "hk", "--confirm=sh")
        cluster.run("region", "failover", "verify", "sh")
        cluster.run("send", "--from", "alice", "--to", "bob", "again", "--via", "hk")

        password_file("password", "another\r\n")
        cluster.run("coordination", "list")


if __name__ == "__main__":
    c.main(alone=(certificates, users))
