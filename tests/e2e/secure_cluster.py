"""Helpers for tests of a cluster that requires TLS and tokens, as `up --secure` makes it."""

import collections
import contextlib
import http.client
import pathlib
import re
import ssl
import subprocess
import time
import tomllib

from harness import api
import cluster as c

REFUSED, UNAUTHENTICATED = 23, 24  # Exit codes of the CLI.


def run_stories(names, stories, *args):
    """Calls those of `stories` whose names are in `names`."""
    for story in stories:
        if story.__name__ in names:
            began = time.monotonic()
            story(*args)
            print(f"{story.__name__}: done in {time.monotonic() - began:.1f} s", flush=True)


class SecureCluster(c.Cluster):
    """`with SecureCluster() as cluster:` runs `homeport up --secure`.

    The CLI uses the admin certificate in the directory unless a command names another credential.
    If `edit` is given, the text of cluster.toml goes through it before the first start. `make`
    holds more options of `init`, such as ("--nodes", 3), and `options` holds more of `up`.
    """

    def __init__(self, regions="sh,hk", processes=False, shards=2, edit=None, make=(), options=(),
                 up=True):
        make = ("--secure", "--shards", shards, *make)
        super().__init__(processes=processes, regions=regions, up=up, options=(*make, *options))
        self.config_file = pathlib.Path(self.data, "cluster.toml")
        self.certs = pathlib.Path(self.data, "certs")
        self.gateways_started = 0
        if edit or not up:
            self.run("init", "--regions", regions, *make)
            self.options = tuple(options)
        if edit:
            self.edit(edit)

    # ---- configuration

    def edit(self, change):
        self.config_file.write_text(change(self.config_file.read_text()))

    def config(self):
        return tomllib.loads(self.config_file.read_text())

    def region(self, name):
        return next(region for region in self.config()["region"] if region["name"] == name)

    def daemons(self, region):
        """Returns the tables of the region's nodes, or its own if it is one daemon."""
        table = self.region(region)
        return table.get("node", [table])

    def address(self, where):
        """Returns the `api` address of a region. An address is returned as it is."""
        return where if ":" in where else self.daemons(where)[0]["api"]

    # ---- credentials

    def token(self, user=None, *options):
        return self.json("token", *(("--user", user) if user else ()), *options)["token"]

    def service_token(self):
        return self.token(None, "--service")

    def token_file(self, name, token):
        """Writes a file for --token-file, outside the cluster's directory."""
        path = pathlib.Path(self.root, f"{name}.token")
        path.write_text(token + "\n")
        return path

    def issue(self, name, role, *options):
        """Returns the path of a new certificate for --cert. Its key is beside it."""
        out = pathlib.Path(self.root, "issued")
        self.run("cert", "issue", name, "--role", role, "--out", out, *options)
        return out / f"{name}.crt"

    def tls(self, cert=None):
        """Returns a client's context that trusts only the cluster's CA, and shows `cert`."""
        context = ssl.create_default_context(cafile=self.certs / "ca.crt")
        if cert:
            context.load_cert_chain(cert, pathlib.Path(cert).with_suffix(".key"))
        return context

    # ---- clients

    def api(self, where, token=None, cert=None, **options):
        return api.Api(self.address(where), tls=self.tls(cert), token=token, **options)

    def websocket(self, where, token=None, **options):
        """Opens a WebSocket. If `token` is given, it must be accepted."""
        stream = api.WebSocket(self.address(where), tls=self.tls(), **options)
        c.check(stream.status == 101, f"the upgrade has status {stream.status}")
        if token is not None:
            response = stream.ask("auth", token)
            c.check("auth" in response, response)
        return stream

    def create(self, name, home):
        """Creates a user with the CLI, and returns the uin."""
        return str(self.json("user", "create", name, "--home", home)["uin"])

    # ---- monitoring

    def fetch(self, address, path, cert=None):
        """Returns the status and the text of a page of a monitoring port."""
        connection = http.client.HTTPSConnection(address, timeout=30, context=self.tls(cert))
        with contextlib.closing(connection):
            connection.request("GET", path)
            response = connection.getresponse()
            return response.status, response.read().decode()

    def metrics(self, address):
        """Returns {series: value}, where a series is a name with its labels."""
        status, text = self.fetch(address, "/metrics")
        c.check(status == 200, f"/metrics of {address}: {status} {text}")
        samples = (line.rsplit(" ", 1) for line in text.splitlines() if line[:1] not in ("", "#"))
        return {series: float(value) for series, value in samples}

    def refusals(self, *addresses):
        """Sums homeport_refusals_total by reason, over these monitoring ports or all daemons'."""
        counts = collections.Counter()
        for address in addresses or [daemon["http"] for region in self.regions.split(",")
                                     for daemon in self.daemons(region)]:
            for series, value in self.metrics(address).items():
                if found := re.match(r'homeport_refusals_total\{.*reason="(\w+)"', series):
                    counts[found[1]] += int(value)
        return counts

    @contextlib.contextmanager
    def counted(self, reason, *addresses, times=1):
        """The block must cause at least `times` refusals for `reason`."""
        before = self.refusals(*addresses)[reason]
        yield
        c.wait_for(f"{times} refusals are counted as {reason}",
                   lambda: self.refusals(*addresses)[reason] >= before + times, 20)

    def audit(self, *options):
        return self.json("audit", "--limit", 10000, *options)["records"]

    # ---- stateless gateways

    @contextlib.contextmanager
    def gateway(self, region):
        """Runs a stateless gateway until it is ready, and yields it as a Gateway."""
        self.gateways_started += 1
        log = pathlib.Path(self.data, "logs", f"gateway-{self.gateways_started}.log")
        log.write_text("")
        process = subprocess.Popen(
            [self.bin + "d", "--config", self.config_file, "--region", region, "--role", "gateway",
             "--gateway", "tcp://127.0.0.1:0", "--api", "127.0.0.1:0", "--http", "127.0.0.1:0",
             "--log-file", log])

        def started():
            c.check(process.poll() is None, f"the gateway has ended: {log.read_text()}")
            return re.search(r"gateway_started.*\n", log.read_text())

        try:
            line = c.wait_for("the gateway listens", started)[0]
            gateway = Gateway(process, *(re.search(rf"\b{key}=(\S+)", line)[1]
                                         for key in ("gateway", "api", "http")))
            c.wait_for("the gateway is ready",
                       lambda: self.fetch(gateway.http, "/readyz")[0] == 200)
            yield gateway
        finally:
            process.kill()
            process.wait()


Gateway = collections.namedtuple("Gateway", "process endpoint api http")
