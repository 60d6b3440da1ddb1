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
import sys

import cluster as c
from harness.etcd import MEMBERS, Etcd
from outside_ca import OutsideCa
from tls_probes import replace_file


class EtcdCluster(c.Cluster):
    """It is created but not started. Its etcd runs, and requires a client certificate."""

    def __init__(self):
        if shutil.which("etcd") is None:
            c.skip("no etcd here: apt-get install etcd-server")
        super().__init__(regions="sh,hk", up=False, options=("--no-restart",))
        self.run("init", "--regions", self.regions, "--shards", 1)
        self.config_file = pathlib.Path(self.data, "cluster.toml")
        self.ca = OutsideCa(pathlib.Path(self.root, "ca"))
        server, client = self.ca.issue("server"), self.ca.issue("client")
        self.access = {"ca_file": self.ca.root, **certificate_keys(client)}
        self.context = ssl.create_default_context(cafile=self.ca.root)
        self.context.load_cert_chain(f"{client}.crt", f"{client}.key")
        self.etcd = Etcd(self.root, ("--cert-file", f"{server}.crt", "--key-file", f"{server}.key",
                                     "--trusted-ca-file", self.ca.root, "--client-cert-auth"),
                         "https")

    def __exit__(self, *failure):
        try:
            super().__exit__(*failure)
        finally:
            self.etcd.__exit__()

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
                members = self.json("coordination", "status")["members"]
                return [member["up"] for member in members] == [True] * MEMBERS

        c.wait_for("every member of etcd is up", is_whole)

    def check_reason(self, pattern, **changes):
        """Checks that a command fails under the changed keys, and says why."""
        def says_why():
            try:
                self.run("coordination", "list", "--timeout", 2)
            except c.CommandFailed as failed:
                print(failed.stderr.strip(), flush=True)
                # On a busy machine the command may give up before etcd has refused it.
                return re.search(pattern, failed.stderr)
            raise AssertionError(f"etcd serves a client with {changes}")

        self.configure(**changes)
        c.wait_for(f"with {changes} the error says {pattern!r}", says_why, 20)
        self.configure()

    def serve(self):
        self.up()
        self.run("user", "create", "alice", "--home", "sh")
        self.run("user", "create", "bob", "--home", "hk")
        self.run("verify")
        self.run("send", "--from", "alice", "--to", "bob", "hello")
        c.wait_for("both daemons have written to etcd", lambda: len(self.rows("epochs/")) == 2)

    def rows(self, prefix):
        return self.json("coordination", "list", prefix)["rows"]

    def restart_etcd(self):
        for member in range(MEMBERS):
            self.etcd.kill(member)
        for member in range(MEMBERS):
            self.etcd.start(member)
        self.await_store()


def certificate_keys(stem):
    return {"cert_file": f"{stem}.crt", "key_file": f"{stem}.key"}


def certificates():
    with EtcdCluster() as cluster:
        cluster.access |= {"fence": "lease"}
        cluster.configure()
        cluster.await_store()
        other = OutsideCa(pathlib.Path(cluster.root, "other"))
        untrusted = "SSL certificate problem"
        rejected = "alert (bad certificate|certificate required|unknown ca)"
        cluster.check_reason(untrusted, ca_file=None)
        cluster.check_reason(untrusted, ca_file=other.root)
        cluster.check_reason("missing.crt", ca_file="missing.crt")
        cluster.check_reason(rejected, cert_file=None, key_file=None)
        cluster.check_reason(rejected, **certificate_keys(other.issue("client")))
        cluster.serve()
        c.check(len(cluster.rows("leases/")) == 2, "both regions hold their leases over TLS")


def users():
    with EtcdCluster() as cluster:
        for user in ("root", "homeport", "nobody"):
            cluster.ask_etcd("auth/user/add", {"name": user, "password": f"{user} secret"})
            cluster.ask_etcd("auth/role/add", {"name": user})
            cluster.ask_etcd("auth/user/grant", {"user": user, "role": user})
        every_key = {"permType": "READWRITE", "key": "AA==", "range_end": "AA=="}
        cluster.ask_etcd("auth/role/grant", {"name": "homeport", "perm": every_key})

        def password_file(name, text):
            replace_file(pathlib.Path(cluster.data, name), text)
            return name  # It is relative to cluster.toml.

        cluster.access |= {"user": "homeport",
                           "password_file": password_file("password", "homeport secret\n")}
        cluster.configure()
        cluster.await_store()  # The credentials may be configured before etcd asks for them.
        cluster.ask_etcd("auth/enable", {})

        cluster.check_reason("user name is empty", user=None, password_file=None)
        cluster.check_reason("invalid user ID or password",
                             password_file=password_file("wrong", "wrong\n"))
        cluster.check_reason("missing.txt", password_file="missing.txt")
        cluster.check_reason("store failed: .*permission denied", user="nobody",
                             password_file=password_file("nobody", "nobody secret"))
        # With users, etcd's HTTP API refuses every client certificate that has a common name.
        cluster.check_reason("CommonName",
                             **certificate_keys(cluster.ca.issue("named", subject="/CN=homeport")))
        cluster.serve()

        # A new password ends the daemons' tokens. They read the file again when they log in.
        root = cluster.ask_etcd("auth/authenticate", {"name": "root", "password": "root secret"})
        cluster.ask_etcd("auth/user/changepw", {"name": "homeport", "password": "another"},
                         root["token"])
        password_file("password", "another\n")
        cluster.restart_etcd()

        # The surviving daemon learns of a failover only from etcd.
        cluster.kill_region("sh")
        cluster.run("region", "failover", "apply", "sh", "--to", "hk", "--confirm=sh")
        cluster.run("region", "failover", "verify", "sh")
        cluster.run("send", "--from", "alice", "--to", "bob", "again", "--via", "hk")

        password_file("password", "another\r\n")
        cluster.run("coordination", "list")


if __name__ == "__main__":
    for story in sys.argv[1:] or ("certificates", "users"):
        globals()[story]()
        print(f"ok: {story}", flush=True)
