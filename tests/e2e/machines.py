"""A cluster as over several machines: no supervisor, and each process, and the operator, has a directory of its own
with a copy of cluster.toml. Nobody sees another's files."""

import os
import re
import shutil
import socket
import subprocess
import tomllib

import harness as c

COORDINATOR = ("coordination", 0)


def role_of(region, replica):
    role = ("replica", "--replica", str(replica)) if replica else ("region",)
    return "--region", region, "--role", *role


class Machines:
    """A machine is named by its region's directory and a replica's number; 0: the daemon."""

    def __init__(self, cluster, has_store=True):
        self.cluster, self.bin, self.root, self.regions = cluster, cluster.bin, cluster.root, cluster.regions
        self.run, self.json, self.refused, self.start = cluster.run, cluster.json, cluster.refused, cluster.start
        made, text = cluster.data, cluster.config_file.read_text()
        cluster.data = self.place(("operator", 0))
        self.text = re.sub(r"(?m)^data = .*$", 'data = "."', text)
        self.running = {}
        self.port = 0
        for region in self.regions.split(","):
            self.hand_out(made, region)
        self.store_table = re.search(r"(?ms)^\[coordination\].*?(?=^\[)", self.text)[0]
        if has_store:
            shutil.move(f"{made}/coordination", self.place(COORDINATOR))
        else:
            self.text = self.text.replace(self.store_table, "")

    @property
    def text(self):
        """The operator's cluster.toml."""
        return self.cluster.config_file.read_text()

    @text.setter
    def text(self, text):
        c.replace_file(self.cluster.config_file, text)

    def close(self):
        for machine in list(self.running):
            self.stop(machine, kill=True)

    def place(self, machine):
        path = f"{self.root}/{machine[0]}.{machine[1]}"
        os.makedirs(path, exist_ok=True)
        return path

    def config(self, machine):
        """Its copy, brought up to date."""
        path = f"{self.place(machine)}/cluster.toml"
        c.replace_file(path, self.text)
        return path

    def table(self, region):
        return next(one for one in tomllib.loads(self.text)["region"] if one["name"] == region)

    def machine(self, region, replica=0):
        return self.table(region).get("directory", region), replica

    def directory(self, region, replica=0):
        machine = self.machine(region, replica)
        return f"{self.place(machine)}/{machine[0]}" + (f"/replica-{replica}" if replica else "")

    def elsewhere(self, text):
        """`text` with other ports: free ones, above all that the cluster has."""
        def another(_):
            taken = [int(port) for port in re.findall(r"127\.0\.0\.1:(\d+)", self.text)]
            self.port = max(self.port, *taken)
            while True:
                self.port += 1
                with socket.socket() as probe:
                    if probe.connect_ex(("127.0.0.1", self.port)) != 0:
                        return f"127.0.0.1:{self.port}"
        return re.sub(r"127\.0\.0\.1:\d+", another, text)

    def hand_out(self, made_in, region):
        """Each directory of a region goes to its machine."""
        directory, _ = self.machine(region)
        for replica in (1, 2, 3):
            os.renames(f"{made_in}/{directory}/replica-{replica}",
                       f"{self.place((directory, replica))}/{directory}/replica-{replica}")
        os.rename(f"{made_in}/{directory}", f"{self.place((directory, 0))}/{directory}")

    def make(self, region, source):
        machine = self.machine(region)
        subprocess.run([self.bin, "region", "make", region, "--from", source, "--config", self.config(machine)],
                       check=True)
        self.hand_out(self.place(machine), region)

    # ---- processes

    def launch(self, machine, *args):
        with open(f"{self.place(machine)}/log", "ab") as log:
            self.running[machine] = subprocess.Popen(
                [self.bin + "d", "--config", self.config(machine), *map(str, args)], stdout=log, stderr=log)

    def start_one(self, region, replica=0, *more):
        self.launch(self.machine(region, replica), *role_of(region, replica), *more)

    def does_not_start(self, words, region, replica=0, *more):
        config = self.config(self.machine(region, replica))
        done = subprocess.run([self.bin + "d", "--config", config, *role_of(region, replica), *more],
                              capture_output=True, text=True, timeout=30)
        c.check(done.returncode > 0 and words in done.stderr, done)
        return done.stderr

    def start_region(self, region):
        for replica in (1, 2, 3, 0):
            self.start_one(region, replica)

    def start_all(self):
        if self.store_table in self.text:
            self.launch(COORDINATOR, "--role", "coordinator")
        for region in self.regions.split(","):
            self.start_region(region)
        self.await_ready(*self.regions.split(","))

    def stop(self, machine, kill=False):
        process = self.running.pop(machine)
        process.kill() if kill else process.terminate()
        process.wait()

    def stop_region(self, region, kill=False):
        for replica in range(4):
            self.stop(self.machine(region, replica), kill)

    def restart(self, region, replica=0):
        self.stop(self.machine(region, replica))
        self.start_one(region, replica)

    # ---- what an operator looks at

    def says(self, *args):
        """All that a command prints, however it ends."""
        done = subprocess.run(self.cluster.command(args), capture_output=True, text=True, timeout=120)
        return done.stdout + done.stderr

    def await_status(self, pattern):
        c.wait_for(f"status says {pattern}", lambda: re.search(pattern, self.says("status")))

    def await_ready(self, *regions):
        for region in regions:
            self.await_status(rf"(?m)^{region} +(\d+ +)?ready")

    def log(self, region, replica=0):
        with open(f"{self.place(self.machine(region, replica))}/log", errors="replace") as log:
            return log.read()

    def await_log(self, region, words, replica=0):
        c.wait_for(f"the log of {region} says {words}", lambda: words in self.log(region, replica))

    def await_metric(self, region, name, value, replica=0):
        table = self.table(region)["replica"][replica - 1] if replica else self.table(region)
        c.wait_for(f"{name} of {region} is {value}", lambda: self.cluster.metric(table["http"], name) == value)
