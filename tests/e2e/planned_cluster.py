"""A cluster that `homeport cluster plan` has spread over hosts. Each is a loopback address with
a directory of its own, and gets nothing but its bundle."""

import pathlib
import random
import shutil
import subprocess
import threading
import tomllib

import cluster as c


class PlannedCluster(c.Cluster):
    """`data` is the operator's plan. A host's supervisor starts as soon as the host is set up."""

    def __init__(self, regions="sh,hk", settings="", up=True):
        super().__init__(regions=regions, up=up)
        self.network = f"127.{random.randrange(2, 255)}"
        self.topology = pathlib.Path(self.root, "topology.toml")
        self.hosts = pathlib.Path(self.root, "hosts")
        self.hosts.mkdir()
        self.names = []
        self.topology.write_text(f'shards = 2\ndata = "data"\n{settings}\n'
                                 "[settings]\nsegment_bytes = 16777216\n")
        for region in regions.split(","):
            self.describe(region)
        self.hook = f'"{self.bin}" host setup - --dir "{self.hosts}/$HOMEPORT_HOST" --no-start'
        self.supervisors = {}
        self.lock = threading.Lock()
        self.is_over = threading.Event()
        self.starter = threading.Thread(target=self.start_new_hosts, daemon=True)
        self.starter.start()

    def __exit__(self, *failure):
        self.is_over.set()
        self.starter.join()
        self.power_off(*self.supervisors)
        super().__exit__(*failure)

    def describe(self, region):
        self.names.append(region)
        zones = ", ".join(f'{zone} = "{self.host(region, zone)}"' for zone in "abc")
        with self.topology.open("a") as file:
            file.write(f'\n[[region]]\nname = "{region}"\nzones = {{ {zones} }}\n')

    def host(self, region, zone):
        return f"{self.network}.{self.names.index(region) + 1}.{'abc'.index(zone) + 1}"

    def hosts_of(self, region):
        return [self.host(region, zone) for zone in "abc"]

    def up(self):
        self.plan = self.json("cluster", "plan", self.topology)
        self.run("cluster", "apply", "--hook", self.hook, timeout=300)

    def region(self, name):
        config = tomllib.loads(pathlib.Path(self.data, "cluster.toml").read_text())
        return next(region for region in config["region"] if region["name"] == name)

    def create(self, name, home):
        return self.json("user", "create", name, "--home", home)["uin"]

    def set_up(self, host, *options):
        return subprocess.run(
            [self.bin, "host", "setup", f"{self.data}/hosts/{host}.bundle", "--no-start",
             "--dir", self.hosts / host, *options], capture_output=True, text=True, timeout=120)

    def start_new_hosts(self):
        while not self.is_over.wait(0.1):
            for config in self.hosts.glob("*/cluster.toml"):
                with self.lock:
                    if config.parent.name not in self.supervisors and config.exists():
                        self.start_supervisor(config.parent.name)

    def start_supervisor(self, host):
        with open(f"{self.root}/{host}.log", "ab") as log:
            self.supervisors[host] = subprocess.Popen(
                [self.bin, "host", "run", "--config", self.hosts / host / "cluster.toml"],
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
            c.wait_for("its files are gone", lambda: shutil.rmtree(self.hosts / host, True)
                       or not (self.hosts / host).exists())
            del self.supervisors[host]

    def log(self, host):
        return pathlib.Path(self.root, f"{host}.log").read_text(errors="replace")

    def await_healthy(self):
        def is_healthy():
            done = subprocess.run(self.command(("status", "--check")), capture_output=True)
            self.last_status = done.stdout + done.stderr
            return done.returncode == 0
        try:
            c.wait_for("the cluster needs no operator", is_healthy, 120)
        except AssertionError as error:
            raise AssertionError(self.last_status.decode()) from error
