"""A cluster of real processes on this machine, by default in the production shape."""

import collections
import contextlib
import functools
import http.client
import json
import os
import pathlib
import re
import shutil
import signal
import ssl
import subprocess
import sys
import tempfile
import tomllib

from . import api, wan
from . import checks as c
from .client import Client, Stream, as_bytes, body
from .process import Process, replace_file

NO_QUORUM, BAD_REQUEST, UNAVAILABLE, REFUSED, UNAUTHENTICATED = 14, 18, 19, 23, 24  # Exit codes.
SERVERS = ("node", "region", "all")  # The roles of the processes that serve a region's clients.
SERVICE = object()  # Stands for the cluster's service token.
PASSING_TROUBLES = ("% busy", "has not caught up", "probes failed before")
MEMORY = "/dev/shm"
MEMORY_BYTES_MIN = 6 << 30

# A test that is told to end still stops its cluster.
signal.signal(signal.SIGTERM, lambda *_: sys.exit("told to end"))


def has_room_in_memory():
    available = re.search(r"MemAvailable: +(\d+)", pathlib.Path("/proc/meminfo").read_text())
    return (os.access(MEMORY, os.W_OK)
            and min(shutil.disk_usage(MEMORY).free, int(available[1]) << 10) >= MEMORY_BYTES_MIN)


class CommandFailed(AssertionError):
    def __init__(self, args, done):
        super().__init__(f"homeport {' '.join(map(str, args))}: exit {done.returncode}\n"
                         f"{done.stdout[-2000:]!r}\n{done.stderr[-2000:]!r}")
        self.exit_code = done.returncode
        self.stderr = done.stderr.decode(errors="replace")


class Cluster:
    """`with Cluster() as cluster:` runs two regions of three nodes, with TLS and tokens.

    README.md describes the arguments. After a failure, the directory is kept.
    """

    def __init__(self, regions="sh,hk", *, nodes=3, secure=True, shards=2, wan=False, restart=True,
                 processes=True, init=(), edit=None, create=True, up=True, on_disk=False,
                 programs=None, env=None, **keys):
        self.bin = os.path.join(programs or os.environ["HOMEPORT_BIN"], "homeport")
        self.env = os.environ | (env or {})
        parent = MEMORY if not on_disk and has_room_in_memory() else None
        self.root = tempfile.mkdtemp(prefix="homeport-e2e-",
                                     dir=os.environ.get("HOMEPORT_TMP", parent))
        self.data = os.path.join(self.root, "data")
        self.regions, self.secure, self.starts = regions, secure, create and up
        self.shape = ["--regions", regions, "--shards", shards, *["--nodes", nodes] * bool(nodes),
                      *["--secure"] * secure, *["--wan"] * wan, *init]
        self.up_options = ["--processes"] * processes + ["--no-restart"] * (not restart)
        self.children = []
        if create:
            self.run("init", *self.shape)
            self.set_keys(**keys)
            if edit:
                self.edit(edit)

    def __enter__(self):
        try:
            if self.starts:
                self.up()
        except BaseException:
            self.__exit__(*sys.exc_info())
            raise
        return self

    def __exit__(self, kind, error, _):
        for child in self.children:
            child.end(signal.SIGKILL)
        with contextlib.suppress(OSError):
            self.signal(lambda _: True, signal.SIGCONT)
        self.attempt("down")
        if kind is None or kind is SystemExit and error.code == c.SKIPPED:
            shutil.rmtree(self.root, ignore_errors=True)
            return
        if self.root.startswith(MEMORY):
            with contextlib.suppress(OSError):
                self.root = shutil.move(self.root, tempfile.gettempdir())
        print(f"FAILED; data and logs are kept in {self.root}", flush=True)

    def up(self, *options):
        self.run("up", "--detach", *self.up_options, *options, timeout=180)

    def down(self):
        self.run("down")

    # ---- commands, which use the admin's certificate unless they name another credential

    def command(self, args):
        return [self.bin, *map(str, args), "--data", str(self.data)]

    def attempt(self, *args, stdin=b"", timeout=120):
        """Returns the CompletedProcess, whatever its exit code."""
        return subprocess.run(self.command(args), input=stdin, capture_output=True,
                              timeout=timeout, env=self.env)

    def run(self, *args, codes=(0,), **options):
        """Returns the output as bytes. Raises CommandFailed unless the exit code is in `codes`."""
        done = self.attempt(*args, **options)
        if done.returncode not in codes:
            raise CommandFailed(args, done)
        return done.stdout

    def json(self, *args, **options):
        return json.loads(self.run(*args, "--output", "json", **options))

    def refused(self, code, words, *args):
        """The command must fail with this exit code, and say these words."""
        failed = CommandFailed(args, self.attempt(*args))
        c.check(failed.exit_code == code and words in failed.stderr,
                f"expected exit {code} and {words!r}: {failed}")

    def when_calm(self, *args):
        """Returns the JSON of a zone check or drill. A busy test machine can fail the check."""
        def passes():
            try:
                return self.json(*args)
            except CommandFailed as failed:
                if not any(words in str(failed) for words in PASSING_TROUBLES):
                    raise

        return c.wait_for(f"{args} passes", passes, 120)

    # ---- configuration

    @property
    def config_file(self):
        return pathlib.Path(self.data, "cluster.toml")

    def config(self):
        return tomllib.loads(self.config_file.read_text())

    def edit(self, change):
        """Passes the text of cluster.toml through a function."""
        replace_file(self.config_file, change(self.config_file.read_text()))

    def replace(self, old, new):
        c.check(old in self.config_file.read_text(), f"cluster.toml has {old!r}")
        self.edit(lambda text: text.replace(old, new, 1))

    def set_keys(self, **keys):
        """Sets top-level keys of cluster.toml. None removes a key."""
        lines = "".join(f"{key} = {json.dumps(value)}\n"
                        for key, value in keys.items() if value is not None)
        self.edit(lambda text: lines + re.sub(rf"(?m)^({'|'.join(keys)}) = .*\n", "", text))

    def region(self, name):
        return next(region for region in self.config()["region"] if region["name"] == name)

    def daemons(self, region=None):
        """Returns the tables of the nodes, or single daemons, of one region or of all."""
        return [daemon for table in self.config()["region"] if region in (None, table["name"])
                for daemon in table.get("node", [table])]

    def address(self, where, node=0):
        """Returns the `api` address of a region's node. An address is returned as it is."""
        return where if ":" in where else self.daemons(where)[node]["api"]

    def urls(self, region=None):
        return [f"http{'s' * self.secure}://{one['api']}" for one in self.daemons(region)]

    def endpoints(self):
        """Returns all ZeroMQ endpoints, and all monitoring addresses."""
        return [list(dict.fromkeys(re.findall(pattern, self.config_file.read_text())))
                for pattern in (r'"(tcp://[\d.:]+)"', r'http = "([\d.:]+)"')]

    # ---- credentials

    @property
    def certs(self):
        return pathlib.Path(self.data, "certs")

    def tls(self, cert=None):
        """Returns a client's context, which shows `cert`. It is None unless `secure` is set."""
        if not self.secure:
            return None
        context = ssl.create_default_context(cafile=self.certs / "ca.crt")
        if cert:
            context.load_cert_chain(cert, pathlib.Path(cert).with_suffix(".key"))
        return context

    def token(self, user=None, *options):
        return self.json("token", *(("--user", user) if user else ()), *options)["token"]

    @functools.cached_property
    def service(self):
        """The token of a backend, which may act for every user."""
        return self.token(None, "--service") if self.secure else None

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

    # ---- clients

    def client(self, where="sh", node=0, token=None, kind=Client):
        return kind(self.address(where, node), self.tls(), token or self.service)

    def stream(self, where="sh", **options):
        return self.client(where, kind=Stream, **options)

    def api(self, where, token=SERVICE, cert=None, **options):
        return api.Api(self.address(where), tls=self.tls(cert),
                       token=self.service if token is SERVICE else token, **options)

    def websocket(self, where, token=SERVICE, **options):
        """Opens a WebSocket. Unless `token` is None, it must be accepted."""
        token = self.service if token is SERVICE else token
        stream = api.WebSocket(self.address(where), tls=self.tls(), **options)
        c.same(stream.status, 101, "the status of the upgrade")
        if token is not None:
            response = stream.ask("auth", token)
            c.check("auth" in response, response)
        return stream

    def create(self, name, home):
        """Creates a user, and returns the uin."""
        return str(self.json("user", "create", name, "--home", home)["uin"])

    def inbox(self, user):
        """Returns the user's messages as (sender, body) in bytes, and the JSON of `sync`."""
        page = self.json("sync", user)
        return [(as_bytes(one["from"]), body(one)) for one in page["messages"]], page

    def texts(self, user):
        return [text.decode() for _, text in self.inbox(user)[0]]

    # ---- monitoring

    def fetch(self, address, path, cert=None, timeout=30):
        """Returns the status and text of a monitoring page. Without a server the status is None."""
        connection = self.api(address, None, cert, timeout=timeout).connection
        with contextlib.closing(connection):
            try:
                connection.request("GET", path)
                response = connection.getresponse()
                return response.status, response.read().decode()
            except (OSError, http.client.HTTPException) as error:
                return None, repr(error)

    def metrics(self, address):
        """Returns {series: value}, where a series is a name with its labels."""
        status, text = self.fetch(address, "/metrics")
        c.check(status == 200, f"/metrics of {address}: {status} {text}")
        return {series: float(value) for series, value in re.findall(r"(?m)^(\w.*) (\S+)$", text)}

    def metric(self, where, name):
        """Sums a metric at an address or over a region's nodes. It is None if nobody serves it."""
        addresses = [where] if ":" in where else [one["http"] for one in self.daemons(where)]
        text = "\n".join(self.fetch(address, "/metrics")[1] for address in addresses)
        values = re.findall(rf"(?m)^{name}(?:{{.*}})? (\S+)$", text)
        return sum(map(float, values)) if values else None

    def refusals(self, *addresses):
        """Sums homeport_refusals_total by reason, over these monitoring ports or all nodes'."""
        counts = collections.Counter()
        for address in addresses or [daemon["http"] for daemon in self.daemons()]:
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

    def log(self, pattern="*"):
        """Returns the text of the logs whose names match, such as "node-sh-*"."""
        return "".join(path.read_text(errors="replace")
                       for path in pathlib.Path(self.data, "logs").glob(f"{pattern}.log"))

    def nodes(self, region="sh"):
        return {node["zone"]: node for node in self.json("node", "list", region)["nodes"]}

    def equal(self):
        return self.attempt("verify").returncode == 0

    def settle(self):
        """Waits until everything is delivered, and fails unless all copies are equal."""
        self.run("verify", "--wait", 90)

    def await_whole(self, region="sh"):
        c.becomes(lambda: {node["state"] for node in self.nodes(region).values()}, {"ready"},
                  f"the nodes of {region}", 120)

    def await_healthy(self):
        def complaint():
            done = self.attempt("status", "--check")
            return done.returncode and done.stderr + done.stdout

        c.becomes(complaint, 0, "status --check", 120)

    # ---- processes beside those of the supervisor, which are killed at the end

    def spawn(self, command, env=None):
        stem = pathlib.Path(self.root, f"child-{len(self.children)}")
        self.children.append(child := Process(command, stem, self.env | (env or {})))
        return child

    def start(self, *args):
        """Starts a command in the background."""
        return self.spawn(self.command(args))

    def start_daemon(self, *args, config=None, env=None):
        return self.spawn([self.bin + "d", "--config", config or self.config_file, *args], env)

    def gateway(self, region="sh", host="127.0.0.1"):
        """Returns a ready stateless gateway: a Process with `endpoint`, `api` and `http`."""
        process = self.start_daemon("--region", region, "--role", "gateway", "--api", f"{host}:0",
                                    "--gateway", f"tcp://{host}:0", "--http", f"{host}:0")
        line = process.await_log(r"gateway_started.*\n")[0]
        process.endpoint, process.api, process.http = (
            re.search(rf"\b{key}=(\S+)", line)[1] for key in ("gateway", "api", "http"))
        process.wait_for("it is ready", lambda: self.fetch(process.http, "/readyz")[0] == 200)
        return process

    # ---- the supervisor's processes

    def processes(self):
        return json.loads(pathlib.Path(self.data, "up.json").read_text())["processes"]

    def find(self, role, region, number=None):
        for process in self.processes():
            if ((process["role"], process["region"]) == (role, region)
                    and number in (None, process.get(role))):
                return process
        raise AssertionError(f"no {role} of {region} {number or ''} in up.json")

    def pids(self, region, roles=SERVERS):
        return [one["pid"] for one in self.processes()
                if one["region"] == region and one["role"] in roles and one["pid"] > 0]

    def signal(self, selects, number):
        for process in self.processes():
            if process["pid"] > 0 and selects(process):
                with contextlib.suppress(ProcessLookupError):
                    os.kill(process["pid"], number)

    def signal_zone(self, zone, number, role=None):
        self.signal(lambda one: one["region"] == "sh" and one.get("zone") == zone
                    and role in (None, one["role"]), number)

    def kill(self, role, region, number=None):
        """Sends SIGKILL to one process, and returns its pid."""
        pid = self.find(role, region, number)["pid"]
        c.check(pid > 0, f"{role} of {region} {number or ''} runs")
        os.kill(pid, signal.SIGKILL)
        return pid

    def restarted(self, role, region, number, old_pid):
        c.wait_for(f"{role} {region} {number or ''} has restarted",
                   lambda: self.find(role, region, number)["pid"] not in (0, old_pid), 120)

    def kill_region(self, region, replicas=True):
        """Kills all of a region's processes, or only its nodes."""
        roles = SERVERS + ("replica", "coordinator") * replicas
        old = set(self.pids(region, roles))
        self.signal(lambda one: one["pid"] in old, signal.SIGKILL)
        c.wait_for(f"{region} is dead", lambda: old.isdisjoint(self.pids(region, roles)))

    def crash(self, region):
        """Kills all of a region's nodes at once, and waits until they are started again."""
        def all_run():
            return len(self.pids(region)) == len(self.daemons(region))

        c.wait_for(f"{region} runs", all_run)
        self.kill_region(region, replicas=False)
        c.wait_for(f"{region} runs again", all_run)

    # ---- what happens to sh

    def wan(self, command):
        return wan.of(self)(command)

    def move(self, user, region):
        self.run("user", "migrate", user.name, "--to", region)

    def cut(self):
        self.wan("cut sh<>*")

    def heal(self):
        self.wan("heal sh<>*")

    def fail_over(self, *options):
        """Kills sh, and hk succeeds it. What sh wrote since `cut` stays on its own disks."""
        self.run("region", "kill", "sh")
        if pathlib.Path(self.data, "wan.toml").exists():
            self.wan("reset sh<>*")
            self.heal()
        return self.json("region", "failover", "apply", "sh", "--to", "hk", "--confirm=sh",
                         *options)

    def rejoin(self):
        c.same(self.json("region", "rejoin", "sh", timeout=300)["left"], 0, "unreconciled entries")
        self.settle()

    def fail_back(self):
        self.run("region", "failback", "sh", timeout=300)
        self.settle()

    def lose_each_zone(self):
        """Kills each zone of sh in turn, and meanwhile yields a client of a surviving node."""
        for number, zone in enumerate("abc"):
            self.run("zone", "kill", f"sh/{zone}")
            yield self.client("sh", (number + 1) % 3)
            self.run("zone", "start", f"sh/{zone}")
            self.await_whole()
