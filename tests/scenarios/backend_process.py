"""The cluster as processes of this machine, each started, killed and stopped by its name: sh, sh-replica-1, wan,
coordinator, and in a region with nodes sh-node-1 and sh-store."""

import os
import re
import shutil
import signal
import subprocess
import threading
import time
from collections.abc import Callable

import harness as c
from harness import disks
import next_life
import nodes
from scenario import REGIONS

DISK_MIB = 600  # of a replica whose disk is to become full
STOP_SECONDS = 15  # A process must exit this soon after SIGTERM.
TOKEN_SECONDS = 7 * 24 * 3600  # No token expires during a run, whatever the clocks say.
FAKETIME = "/usr/lib/x86_64-linux-gnu/faketime/libfaketimeMT.so.1"


class ProcessBackend:
    name = "process"

    def __init__(self, cluster, scenario, upgrade_from=None):
        self.cluster = cluster
        self.bin = os.environ["HOMEPORT_BIN"]
        self.old_bin = upgrade_from or self.bin  # of processes that were not started again yet
        self.upgraded = set()
        self.root, self.data, self.config = cluster.root, cluster.data, cluster.config_file
        self.homeport, self.wan = cluster.attempt, cluster.wan
        self.logs = os.path.join(self.root, "logs")
        self.scenario = scenario
        self.regions = {}  # as in cluster.toml, once there is one
        self.children = {}  # name -> Popen
        self.down = set()  # those that are not started again
        # Without nodes, only those that a fault is about.
        self.gateways = sorted({name for fault in scenario.faults for name in fault.target if name.endswith("-gateway")})
        if scenario.nodes or any(fault.do == "convert" for fault in scenario.faults):
            self.gateways = [f"{region}-gateway" for region in REGIONS]
        self.gateway_apis = {}  # name -> address
        self.former = []  # lives of regions that were taken over and came back: "sh-1"
        self.lock = threading.Lock()
        self.stopping = threading.Event()
        self.watcher = threading.Thread(target=self.watch, daemon=True)
        self.mounts = []

    # ---- life

    def start(self):
        os.makedirs(self.logs)
        init = self.cluster.command(["init", *self.cluster.shape])
        made = subprocess.run(init, executable=f"{self.old_bin}/homeport", capture_output=True, timeout=60)
        c.check(made.returncode == 0, f"homeport init: {made.stderr.decode()}")
        self.cluster.set_keys(**self.scenario.cluster)
        self.read_regions()
        self.cluster.service = self.token("--service")
        for fault in self.scenario.faults:
            if fault.do == "fill_disk":
                for name in fault.target:
                    self.give_small_disk(name)
        for fault in self.scenario.faults:
            if fault.do == "clock":
                self.set_clock(fault.command.split()[0], 0)
        self.gateway_apis = {name: f"127.0.0.1:{port}" for name, port in zip(self.gateways, c.free_ports(len(self.gateways)))}
        for name in self.names():
            self.launch(name)
        self.watcher.start()
        self.wait_ready()

    def read_regions(self) -> None:
        self.regions = {one["name"]: one for one in self.cluster.config()["region"]
                        if one["name"] not in self.former}

    def wait_ready(self, seconds=60):
        for region in self.regions.values():
            c.wait_for(f"{region['name']} is ready", lambda: self.answers(region["http"], "/readyz"), seconds)
        self.await_nodes(seconds)
        # A fault proves little if it hits a node that is not a primary yet.
        if self.scenario.cluster.get("placement") != "together":
            for name in self.node_names():
                c.wait_for(f"{name} is a primary", lambda: self.is_primary(name), seconds)

    def await_ready(self, name: str, seconds: float = 60) -> None:
        """Waits for /readyz of the daemons, nodes and replicas that `name` stands for."""
        addresses = self.metrics_addresses()
        for one in self.members(name):
            if one in addresses:
                c.wait_for(f"{one} is ready", lambda: self.answers(addresses[one], "/readyz"),
                           seconds)

    def await_nodes(self, seconds: float = 60) -> None:
        """Waits until every node is caught up and in service."""
        for name in self.node_names():
            self.await_ready(name, seconds)

    def is_primary(self, name: str) -> bool:
        """Returns whether the node says that it is the primary of some shard."""
        text = self.answers(self.metrics_addresses()[name], "/metrics") or ""
        own = rf'^homeport_region_node_primaries\{{.*node="{name[-1]}".*\}} [1-9]'
        return bool(re.search(own, text, re.M))

    def stop(self):
        self.stopping.set()
        if self.watcher.is_alive():
            self.watcher.join()
        with self.lock:
            for child in self.children.values():
                if child.poll() is None:
                    child.send_signal(signal.SIGCONT)
                    child.send_signal(signal.SIGTERM)
            deadline = time.monotonic() + 15
            for child in self.children.values():
                try:
                    child.wait(max(0.1, deadline - time.monotonic()))
                except subprocess.TimeoutExpired:
                    child.kill()
                    child.wait()
        for path in self.mounts:
            subprocess.run(["umount", "-l", path], capture_output=True)

    # ---- certificates and tokens

    def token(self, *holder: str) -> str | None:
        """Returns a token for these options of `homeport token`, or None in a plain cluster."""
        if not self.scenario.secure:
            return None
        # A region refuses a token from its future, so the issuer has the earliest clock of the run.
        offset = min([0, *(int(fault.command.split()[1]) for fault in self.scenario.faults
                           if fault.do == "clock")])
        command = ["token", *holder, "--ttl", str(TOKEN_SECONDS)]
        return (self.run_with_clock(offset, command) if offset
                else self.cluster.run(*command).decode()).strip()

    def run_with_clock(self, offset: int, command: list[str]) -> str:
        """Returns the output of a `homeport` command whose clock is wrong by `offset` seconds."""
        return subprocess.run(
            self.cluster.command(command), stdout=subprocess.PIPE,
            env=os.environ | {"LD_PRELOAD": FAKETIME, "FAKETIME": f"{offset:+d}"},
            text=True, timeout=60, check=True).stdout

    def create_certificates(self) -> None:
        """Issues the certificates of the processes that were added to cluster.toml."""
        if self.scenario.secure:
            self.cluster.run("cert", "create")

    # ---- processes

    def names(self):
        regions = list(self.regions) + self.former
        with_nodes = [name for name, region in self.regions.items() if "node" in region]
        return ["wan", "coordinator"] + [f"{region}-replica-{number}" for region in regions for number in (1, 2, 3)] + \
            [f"{region}-store" for region in with_nodes] + self.node_names() + \
            [region for region in regions if region not in with_nodes] + self.gateways

    def node_names(self) -> list[str]:
        return [node for name, region in self.regions.items() if "node" in region
                for node in nodes.names(name)]

    def members(self, name: str) -> list[str]:
        """Returns the processes that a target stands for."""
        return nodes.zone_members(name, with_etcd=False) or [name]

    def command(self, name, *more):
        programs = self.bin if name in self.upgraded else self.old_bin
        if name == "wan":
            return [f"{programs}/homeport-wan", "--cluster", self.config, "--config", f"{self.data}/wan.toml"]
        daemon = [f"{programs}/{'homeportd-planted' if self.scenario.bug else 'homeportd'}", "--config", self.config]
        if name == "coordinator":
            return [*daemon, "--role", "coordinator"]
        if name.endswith("-store"):
            region = name.removesuffix("-store")
            return [*daemon, "--role", "coordinator", "--region", region, *more]
        if "-node-" in name:
            region, _, number = name.partition("-node-")
            return [*daemon, "--region", region, "--role", "node", "--node", number]
        if name in self.gateways:
            ports = ["--gateway", "tcp://127.0.0.1:0", "--api", self.gateway_apis[name], "--http", "127.0.0.1:0"]
            return [*daemon, "--region", name.removesuffix("-gateway"), "--role", "gateway", *ports]
        region, _, number = name.partition("-replica-")
        role = ["--role", "replica", "--replica", number] if number else ["--role", "region"]
        return [*daemon, "--region", region, *role, *more]

    def launch(self, name, *more):
        with open(os.path.join(self.logs, f"{name}.log"), "ab") as log:
            self.children[name] = subprocess.Popen(self.command(name, *more), stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                                   env=self.environment(name))

    def watch(self):
        """Starts again what ended by itself, as any supervisor does."""
        while not self.stopping.wait(0.2):
            with self.lock:
                for name, child in self.children.items():
                    if child.poll() is not None and name not in self.down:
                        self.launch(name)

    def kill(self, name):
        self.end(name, signal.SIGKILL)

    def terminate(self, name: str) -> None:
        """Stops the target with SIGTERM, and fails unless it exits cleanly."""
        for one, code in self.end(name, signal.SIGTERM).items():
            c.check(code == 0, f"{one} exited with {code} after SIGTERM")

    def end(self, name: str, how: signal.Signals) -> dict[str, int]:
        """Signals all processes of the target at once, and returns their exit codes."""
        with self.lock:
            children = {one: self.children[one] for one in self.members(name)}
            self.down.update(children)
            for child in children.values():
                child.send_signal(how)
            return {one: child.wait(STOP_SECONDS if how == signal.SIGTERM else None)
                    for one, child in children.items()}

    def start_again(self, name, *more):
        with self.lock:
            for one in self.members(name):
                if one in self.down:
                    self.down.discard(one)
                    self.upgraded.add(one)
                    self.launch(one, *more)

    def restart(self, name: str) -> None:
        """Performs one step of a rolling restart."""
        self.terminate(name)
        self.start_again(name)
        self.await_ready(name)

    # A paused one dies by a kill, and is not started meanwhile: resume is harmless for all.
    def pause(self, name):
        for one in self.members(name):
            self.children[one].send_signal(signal.SIGSTOP)

    def resume(self, name):
        for one in self.members(name):
            self.children[one].send_signal(signal.SIGCONT)

    def lose_disk(self, name):
        """Its directory is gone; it is started on an empty one, as an operator would."""
        self.kill(name)
        directory = self.directory(name)
        if "-node-" in name:
            shutil.rmtree(directory)
            os.mkdir(directory)
            self.start_again(name)
            return
        os.rename(directory, directory + ".lost")
        self.start_again(name, "--replace")

    # ---- conversion to nodes: docs/operate/zones.md

    def convert(self, region: str) -> None:
        """Replaces the region's daemon with three nodes, and waits until all are ready."""
        text = self.config.read_text()
        # A process that is down has no listener, but its ports are not free.
        taken = set(re.findall(r"127\.0\.0\.1:\d+", text)) | set(self.gateway_apis.values())
        candidates = (f"127.0.0.1:{port}" for port in c.free_ports(len(taken) + 12))
        free = (address for address in candidates if address not in taken)
        store = {"kind": "embedded", "endpoints": [f"tcp://{next(free)}"], "http": next(free)}
        others = [{"gateway": f"tcp://{next(free)}", "http": next(free), "api": next(free)}
                  for _ in nodes.NUMBERS[1:]]
        self.configure_nodes(text, region, store, others, lambda _: f"tcp://{next(free)}")
        self.create_certificates()
        self.upgraded.update([f"{region}-store", *nodes.names(region)])
        with self.lock:
            self.launch(f"{region}-store", "--new")
        self.terminate(region)
        with self.lock:
            del self.children[region]
            self.down.discard(region)
            for name in nodes.names(region):
                self.launch(name)
        self.finish_conversion()

    def configure_nodes(self, text: str, region: str, store: dict[str, object],
                        others: list[dict[str, str]], vias: Callable[[str], str]) -> str:
        """Adds nodes to cluster.toml and returns its text. Node 1 gets the daemon's addresses."""
        first = {key: self.regions[region][key] for key in ("gateway", "http", "api")}
        text = nodes.add_to_config(text, region, store, [first, *others], vias)
        c.replace_file(self.config, text)
        self.read_regions()
        return text

    def finish_conversion(self) -> None:
        """Restarts the WAN emulator, which reads the paths only at its start."""
        self.kill("wan")
        self.start_again("wan")

        def wan_responds() -> bool:
            try:
                return bool(self.wan("status"))
            except OSError:
                return False

        c.wait_for("the WAN emulator responds", wan_responds)
        self.await_nodes()

    # ---- a dead region's next life, as an operator of several machines begins it by hand: docs/operate/operations.md

    def rejoin(self, region, source):
        """`region`, which was taken over, begins anew with what `source` has; its former life gives out what only it had."""
        ports = iter(c.free_ports(9))

        def elsewhere(text):
            return re.sub(r"(127\.0\.0\.1):\d+", lambda found: f"{found[1]}:{next(ports)}", text)

        text, former = next_life.begin(self.config.read_text(), region, elsewhere)
        c.replace_file(self.config, text)
        self.create_certificates()
        self.cluster.run("region", "make", region, "--from", source, timeout=300)
        self.former.append(former)
        self.read_regions()
        lives = [name for name in self.regions if name != region]
        for name in self.names():
            if name.startswith(region):
                with self.lock:
                    self.down.discard(name)
                    self.launch(name)
        for name in lives:  # they read the configuration at their start
            self.kill(name)
            self.start_again(name)

    # ---- clocks: what the time of day is, for all processes of a region; how fast it goes is as ever

    def clock_file(self, region):
        return os.path.join(self.root, f"clock-{region}")

    def set_clock(self, region, seconds):
        c.replace_file(self.clock_file(region), f"{seconds:+d}\n")

    def environment(self, name):
        clock = self.clock_file(re.sub(r"-(replica|node)-\d+$", "", name))
        bug = {"HOMEPORT_BUG": self.scenario.bug} if self.scenario.bug else {}
        if not os.path.exists(clock):
            return os.environ | bug
        return os.environ | bug | {"LD_PRELOAD": FAKETIME, "FAKETIME_TIMESTAMP_FILE": clock, "FAKETIME_NO_CACHE": "1",
                             "FAKETIME_DONT_FAKE_MONOTONIC": "1"}

    # ---- disks

    def directory(self, name):
        region, role, number = name.rsplit("-", 2)
        return os.path.join(self.data, region, f"{role}-{number}")

    def give_small_disk(self, name):
        path = self.directory(name)
        if path in self.mounts:
            return
        os.rename(path, path + ".made")
        os.mkdir(path)
        disks.mount(path, DISK_MIB)
        self.mounts.append(path)
        shutil.copytree(path + ".made", path, dirs_exist_ok=True)

    def fill_disk(self, name):
        disks.fill(os.path.join(self.directory(name), "ballast"))

    def free_disk(self, name):
        os.remove(os.path.join(self.directory(name), "ballast"))

    def unplug(self, name):
        raise AssertionError("processes of one machine share its network")

    plug = unplug

    def heal(self):
        for path in self.mounts:
            if os.path.exists(os.path.join(path, "ballast")):
                os.remove(os.path.join(path, "ballast"))
        with self.lock:
            down = list(self.down)
        for name in self.names():
            if name not in down:
                self.resume(name)
        for name in down:
            self.start_again(name)

    # ---- what is asked of it

    def api(self, region):
        return self.regions[region]["api"]

    def doors(self, region):
        """Returns the API addresses of the region's daemon or nodes, and of its gateway if any."""
        own = [node["api"] for node in self.regions[region].get("node", [])] or [self.api(region)]
        return own + [address for name, address in self.gateway_apis.items() if name == f"{region}-gateway"]

    def metrics_addresses(self):
        """{name: address} of all that has /metrics."""
        addresses = {}
        for name, region in self.regions.items():
            if "node" not in region:
                addresses[name] = region["http"]
            for node in region.get("node", []):
                addresses[f"{name}-node-{node['node']}"] = node["http"]
            for number, replica in enumerate(region["replica"], 1):
                addresses[f"{name}-replica-{number}"] = replica["http"]
        return addresses

    def answers(self, address, path):
        status, page = self.cluster.fetch(address, path, timeout=2)
        return page if status == 200 else None

    def collect_logs(self):
        """They are there already."""
