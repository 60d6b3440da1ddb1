"""The cluster as containers: docker/compose.yaml with nodes, and docker/compose.daemons.yaml
without. Its names are the same as those of processes."""

import itertools
import json
import os
import re
import subprocess
import tomllib

import backend_process
import harness as c
import next_life
import nodes
import overlay
from harness import wan
from scenario import REGIONS

DOCKER = os.path.join(os.path.dirname(__file__), "..", "..", "docker")
NET = "10.78"  # a cluster of `make docker-up` may be there, too, in 10.77, and its Prometheus at its port: ours takes any
COORDINATOR = ("etcd-1", "etcd-2", "etcd-3")
CONFIG = f"config:{overlay.CONFIG}"
ETCD_ACCESS = {"ca_file": "etcd/ca.crt", "cert_file": "etcd/client.crt",
               "key_file": "etcd/client.key"}


def elsewhere(text):
    """Addresses for another life of a region: each 10 higher."""
    return re.sub(rf"({re.escape(NET)}\.\d+)\.(\d+):", lambda found: f"{found[1]}.{int(found[2]) + 10}:", text)


class DockerBackend(backend_process.ProcessBackend):
    name = "docker"
    project = "homeport-scenario"

    def __init__(self, cluster, scenario, upgrade_from=None):
        super().__init__(cluster, scenario)
        self.upgrade_from = upgrade_from
        self.overlay = overlay.of(scenario, REGIONS, bool(upgrade_from))
        self.containers = {}  # name -> id, once they are made
        self.unplugged = {}  # name -> its address in the network of the coordination store
        self.paused = set()
        self.compose_file = "compose.yaml" if scenario.nodes else "compose.daemons.yaml"

    def compose(self, *args, check=True):
        tool = ["docker-compose"] if os.environ.get("HOMEPORT_COMPOSE") != "plugin" else ["docker", "compose"]
        path = os.path.join(self.root, "overlay.json")
        with open(path, "w") as file:
            json.dump(self.overlay, file, indent=1)
        done = subprocess.run([*tool, "-p", self.project, "-f", os.path.join(DOCKER, self.compose_file), "-f", path, *args], capture_output=True, timeout=600,
                              env=os.environ | {"HOMEPORT_NET": NET, "HOMEPORT_PROMETHEUS_PORT": "",
                                                "HOMEPORT_SECURE": "yes" if self.scenario.secure else "no"})
        if check and done.returncode != 0:
            raise AssertionError(f"docker-compose {' '.join(args)}: {done.stderr.decode()[-2000:]}")
        return done.stdout

    def docker(self, *args, stdin=None):
        done = subprocess.run(["docker", *args], capture_output=True, timeout=120, input=stdin)
        if done.returncode != 0:
            raise AssertionError(f"docker {' '.join(args)}: {done.stderr.decode()[-1000:]}")
        return done.stdout

    def make_image(self, *which):
        done = subprocess.run([os.path.join(DOCKER, "image.sh"), *which], capture_output=True, timeout=600)
        c.check(done.returncode == 0, f"docker/image.sh {' '.join(which)}: {done.stderr.decode()[-1000:]}")

    def start(self):
        os.makedirs(self.logs)
        os.makedirs(self.data)
        self.remove_all()
        images = [service.get("image") for service in self.overlay["services"].values()]
        if overlay.TEST_IMAGE in images:
            self.make_image("--test")
        if self.upgrade_from:
            self.make_image("--old", os.path.abspath(self.upgrade_from))
        self.compose("up", "-d", "--scale", "prometheus=0")
        self.find_containers()
        # The containers' addresses are reached from here, so the command line of this machine serves.
        self.config.write_bytes(self.docker("exec", "-u", "root", self.containers["wan"], "cat", f"{overlay.CONFIG}/cluster.toml"))
        self.read_regions()
        if self.scenario.secure:
            for directory in ("certs", "etcd"):
                source = f"{self.containers['wan']}:{overlay.CONFIG}/{directory}"
                self.docker("cp", source, self.data)
        self.cluster.service = self.token("--service")
        control = re.search(rb'control = "[^"]+:(\d+)"', self.docker("exec", self.containers["wan"], "cat", f"{overlay.CONFIG}/wan.toml"))
        emulator, gateway = ("1.2", "{}.14") if self.scenario.nodes else ("11.2", "{}1.12")
        self.wan = wan.Wan(f"{NET}.{emulator}:{control[1].decode()}")
        self.gateway_apis = {f"{region}-gateway": f"{NET}.{gateway.format(number)}:7201" for number, region in enumerate(self.regions, 1)}
        self.wait_ready(120)

    def find_containers(self):
        listed = self.docker("ps", "-a", "--filter", f"label=com.docker.compose.project={self.project}", "--format",
                             '{{.Label "com.docker.compose.service"}} {{.ID}}')
        self.containers = dict(line.split() for line in listed.decode().splitlines())

    def stop(self):
        self.remove_all()

    def remove_all(self):
        """Also what a run left that was broken off. The engine now and then keeps a removed container in its network, which then cannot be removed."""
        ours = f"label=com.docker.compose.project={self.project}"
        for last in (False, False, True):
            try:
                self.compose("down", "-v", "--remove-orphans", "-t", "1")
                break
            except AssertionError as failed:
                # Or it counts one that it does not list, until it is restarted. The next run uses that network again.
                if last and "has active endpoints" not in str(failed):
                    raise
            networks = self.docker("network", "ls", "-q", "--filter", ours)
            for network in networks.decode().split():
                left = self.docker("network", "inspect", "-f", "{{range .Containers}}{{.Name}} {{end}}", network)
                for name in left.decode().split():
                    subprocess.run(["docker", "network", "disconnect", "-f", network, name], capture_output=True, timeout=60)
        volumes = self.docker("volume", "ls", "-q", "--filter", ours).decode().split()
        if volumes:
            self.docker("volume", "rm", *volumes)

    # ---- certificates and tokens

    def run_with_clock(self, offset: int, command: list[str]) -> str:
        return self.docker("run", "--rm", "-u", "root", "--network", "none",
                           "-v", f"{self.project}_{CONFIG}:ro", "-e", f"FAKETIME={offset:+d}",
                           "-e", f"LD_PRELOAD={overlay.FAKETIME}", overlay.TEST_IMAGE,
                           "homeport", *command).decode()

    def create_certificates(self) -> None:
        if self.scenario.secure:
            self.docker("exec", "-u", "root", self.containers["wan"],
                        "/usr/share/homeport/certs.sh", "create")

    # ---- processes

    def members(self, name):
        """The containers that are it."""
        if name.endswith("-store"):
            return nodes.etcd_members(name.removesuffix("-store"))
        if name == "coordinator":
            return COORDINATOR
        return nodes.zone_members(name, with_etcd=True) or (name,)

    def kill(self, name):
        self.down.update(self.members(name))
        self.docker("kill", *(self.containers[one] for one in self.members(name)))

    def terminate(self, name: str) -> None:
        """Stops the target with SIGTERM, and fails unless it exits cleanly."""
        members = self.members(name)
        self.down.update(members)
        containers = [self.containers[one] for one in members]
        self.docker("stop", "-t", str(backend_process.STOP_SECONDS), *containers)
        codes = self.docker("inspect", "-f", "{{.State.ExitCode}}", *containers).decode().split()
        for one, code in zip(members, codes):
            # etcd ends by raising the signal again.
            c.check(code == "0" or "etcd" in one, f"{one} exited with {code} after SIGTERM")

    def start_again(self, name, *more):
        members = [one for one in self.members(name) if one in self.down]
        self.down.difference_update(members)
        services = self.overlay["services"]
        old = [one for one in members if services.get(one, {}).get("image") == overlay.OLD_IMAGE]
        if old:
            for one in old:
                del services[one]
            self.compose("up", "-d", "--no-deps", *old)
            self.find_containers()
        if current := [self.containers[one] for one in members if one not in old]:
            self.docker("start", *current)

    def pause(self, name):
        self.docker("pause", *(self.containers[one] for one in self.members(name)))
        self.paused.update(self.members(name))

    def resume(self, name):
        if members := self.paused.intersection(self.members(name)):
            self.docker("unpause", *(self.containers[one] for one in members))
            self.paused -= members

    def convert(self, region: str) -> None:
        """Replaces the region's daemon with three nodes, and waits until all are ready.

        The nodes and etcd get addresses in the network of zone a, the only one that the standalone
        gateway has.
        """
        subnet = self.regions[region]["http"].rsplit(".", 1)[0]
        etcd_hosts = [f"{subnet}.{last}" for last in (41, 42, 43)]
        scheme, files = ("https", ETCD_ACCESS) if self.scenario.secure else ("http", {})
        store = {"kind": "etcd", "endpoints": [f"{scheme}://{host}:2379" for host in etcd_hosts],
                 **files}
        # overlay.networks derives from these an address that is free in the coordination network.
        others = [{"gateway": f"tcp://{host}:7100", "http": f"{host}:7101", "api": f"{host}:7102"}
                  for host in (f"{subnet}.18", f"{subnet}.22")]
        text = self.config.read_text()
        ports = itertools.count(max(map(int, re.findall(r'via = ".*:(\d+)"', text))) + 1)
        text = self.configure_nodes(text, region, store, others,
                                    lambda via: f"{via.rsplit(':', 1)[0]}:{next(ports)}")
        self.write_config("cluster.toml", text)
        hosts = [node["http"] for node in self.regions[region]["node"]]
        self.create_certificates()
        overlay.add_nodes(self.overlay, region, hosts, etcd_hosts)
        self.compose("up", "-d", *nodes.etcd_members(region))
        self.terminate(region)
        self.collect_logs({region: self.containers[region]})
        self.docker("rm", self.containers[region])
        self.down.discard(region)
        self.compose("up", "-d", *nodes.names(region))
        self.find_containers()
        self.finish_conversion()

    # ---- disks

    def lose_disk(self, name):
        """Its volume is empty; it is started on that once as an operator would, and from then on as ever."""
        self.kill(name)
        if "-node-" in name:
            self.empty_node_volume(name)
            self.start_again(name)
            return
        region, _, number = name.partition("-replica-")
        directory = f"/data/{region}/replica-{number}"
        address = self.regions[region]["replica"][int(number) - 1]["http"]
        network = region if self.scenario.nodes else f"{region}-{'abc'[int(number) - 1]}"
        volumes = ["-v", f"{self.project}_{name}:{directory}", "-v", f"{self.project}_{CONFIG}:ro"]
        self.docker("run", "--rm", *volumes, overlay.IMAGE, "sh", "-c", f"rm -r {directory}/*")
        first = self.docker("run", "-d", "--rm", *volumes, "--network", f"{self.project}_{network}", "--ip", address.split(":")[0],
                            "--group-add", name, overlay.IMAGE, *self.command(name, "--replace")).decode().strip()
        c.wait_for(f"{name} has begun anew", lambda: self.answers(address, "/healthz"), 30)
        self.docker("kill", first)
        self.start_again(name)

    def empty_node_volume(self, name: str) -> None:
        """Deletes all that a stopped node has. For node 1 that is the region's whole directory."""
        region, _, number = name.partition("-node-")
        directory = f"/data/{region}" if number == "1" else "/data"
        self.docker("run", "--rm", "--network", "none", "--volumes-from", self.containers[name],
                    overlay.IMAGE, "find", directory, "-mindepth", "1", "-delete")

    def command(self, name, *more):
        region, _, number = name.partition("-replica-")
        return ["homeportd", "--config", f"{overlay.CONFIG}/cluster.toml", "--region", region, "--role", "replica", "--replica", number, *more]

    def on_disk(self, name, command):
        self.docker("exec", "-w", f"/{overlay.DISKS}/{name}", self.containers[overlay.DISKS], "sh", "-c", command)

    def fill_disk(self, name):
        self.on_disk(name, "! cat /dev/zero >>ballast")  # it ends when nothing fits

    def free_disk(self, name):
        self.on_disk(name, "rm -f ballast")

    # ---- what all containers read

    def write_config(self, name, text):
        path = f"{overlay.CONFIG}/{name}"
        self.docker("exec", "-i", "-u", "root", self.containers["wan"], "sh", "-c",
                    f"umask 077 && cat >{path}.new && chown homeport: {path}.new && mv {path}.new {path}", stdin=text.encode())

    def set_clock(self, region, seconds):
        self.write_config(f"clock-{region}", f"{seconds:+d}\n")

    def rejoin(self, region, source):
        text, former = next_life.begin(self.config.read_text(), region, elsewhere)
        text = next_life.add_paths(text, region, former, elsewhere)
        c.replace_file(self.config, text)
        self.write_config("cluster.toml", text)
        dead = [name for name in overlay.processes(region) if not name.endswith("-gateway")]
        self.collect_logs({name.replace(region, former, 1): self.containers[name] for name in dead})
        self.docker("rm", "-f", *(self.containers[name] for name in dead))
        self.down.difference_update(dead)
        regions = {one["name"]: one for one in tomllib.loads(text)["region"]}
        self.create_certificates()
        services = overlay.add_lives(self.overlay, (regions[region], regions[former]), region, source)
        self.former.append(former)
        self.read_regions()
        # They read the configuration at their start. One after the other, so that clients find a door.
        others = [self.containers[name] for name in ["wan", *self.regions, *self.gateway_apis] if name != region]
        self.docker("restart", "-t", "3", *others)
        self.compose("up", "-d", *services.values())
        self.find_containers()
        for name, service in services.items():
            self.containers[name] = self.containers.pop(service)

    # ---- the network of the coordination store

    def unplug(self, name):
        """It does not reach the coordination store any more."""
        network = f"{self.project}_coordination"
        address = self.docker("inspect", "-f", f'{{{{(index .NetworkSettings.Networks "{network}").IPAddress}}}}', self.containers[name])
        self.docker("network", "disconnect", network, self.containers[name])
        self.unplugged[name] = address.decode().strip()

    def plug(self, name):
        if name in self.unplugged:
            self.docker("network", "connect", "--ip", self.unplugged.pop(name), f"{self.project}_coordination", self.containers[name])

    def heal(self):
        for name in list(self.unplugged):
            self.plug(name)
        for name in list(self.paused):
            self.resume(name)
        for name in self.overlay["volumes"]:
            if "driver_opts" in self.overlay["volumes"][name]:
                self.free_disk(name)
        super().heal()

    def collect_logs(self, containers=None):
        for name, container in (containers or self.containers).items():
            with open(os.path.join(self.logs, f"{name}.log"), "ab") as log:
                subprocess.run(["docker", "logs", container], stdout=log, stderr=log, timeout=60)
