"""A cluster that `homeport cluster plan` has spread over hosts. Each is a loopback address with
a directory of its own, and gets nothing but its bundle."""

import contextlib
import pathlib
import random
import shutil
import subprocess
import threading

from . import checks as c
from .cluster import Cluster


@contextlib.contextmanager
def planned(regions="sh,hk", settings="", secure=True, up=True):
    """Yields a cluster, whose `data` is the operator's plan, and its hosts."""
    settings += "" if secure else "\nsecure = false"
    with (Cluster(regions, secure=secure, create=False) as cluster,
          contextlib.closing(Hosts(cluster, settings)) as hosts):
        if up:
            cluster.run("cluster", "plan", hosts.topology)
            cluster.run("cluster", "apply", "--hook", hosts.hook, timeout=300)
        yield cluster, hosts


class Hosts:
    """A host's supervisor starts as soon as the host is set up."""

    def __init__(self, cluster, settings):
        self.bin, self.root, self.data = cluster.bin, cluster.root, cluster.data
        self.network = f"127.{random.randrange(2, 255)}"
        self.topology = pathlib.Path(self.root, "topology.toml")
        self.folder = pathlib.Path(self.root, "hosts")
        self.folder.mkdir()
        self.names = []
        self.topology.write_text(f'shards = 2\ndata = "data"\n{settings}\n'
                                 "[settings]\nsegment_bytes = 16777216\n")
        for region in cluster.regions.split(","):
            self.describe(region)
        self.hook = f'"{self.bin}" host setup - --dir "{self.folder}/$HOMEPORT_HOST" --no-start'
        self.supervisors = {}
        self.lock = threading.Lock()
        self.is_over = threading.Event()
        self.starter = threading.Thread(target=self.start_new_hosts, daemon=True)
        self.starter.start()

    def close(self):
        self.is_over.set()
        self.starter.join()
        self.power_off(*self.supervisors)

    def describe(self, region):
        self.names.append(region)
        zones = ", ".join(f'{zone} = "{self.host(region, zone)}"' for zone in "abc")
        with self.topology.open("a") as file:
            file.write(f'\n[[region]]\nname = "{region}"\nzones = {{ {zones} }}\n')

    def host(self, region, zone):
        return f"{self.network}.{self.names.index(region) + 1}.{'abc'.index(zone) + 1}"

    def of(self, region):
        return [self.host(region, zone) for zone in "abc"]

    def set_up(self, host, *options):
        return subprocess.run(
            [self.bin, "host", "setup", f"{self.data}/hosts/{host}.bundle", "--no-start",
             "--dir", self.folder / host, *options], capture_output=True, text=True, timeout=120)

    def start_new_hosts(self):
        while not self.is_over.wait(0.1):
            for config in self.folder.glob("*/cluster.toml"):
                with self.lock:
                    if config.parent.name not in self.supervisors and config.exists():
                        self.start_supervisor(config.parent.name)

    def start_supervisor(self, host):
        with open(f"{self.root}/{host}.log", "ab") as log:
            self.supervisors[host] = subprocess.Popen(
                [self.bin, "host", "run", "--config", self.folder / host / "cluster.toml"],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def power_off(self, *hosts):
        """A host's processes are killed with its supervisor."""
        for host in hosts:
            self.supervisors[host].kill()
            self.supervisors[host].wait()

    def power_on(self, *hosts):
        for host in hosts:
            self.start_supervisor(host)

    def wipe(self, host):
        self.power_off(host)
        with self.lock:
            c.wait_for("its files are gone", lambda: shutil.rmtree(self.folder / host, True)
                       or not (self.folder / host).exists())
            del self.supervisors[host]

    def log(self, host):
        return pathlib.Path(self.root, f"{host}.log").read_text(errors="replace")
