"""Rolling upgrades under traffic. `from_release` needs the programs of an earlier release in
HOMEPORT_OLD_BIN, which `make upgrade-test` builds."""

import os
import pathlib
import subprocess
import sys
import threading
import tomllib

import cluster as c
from node_cluster import Traffic
from secure_cluster import run_stories

UNAVAILABLE, REFUSED = 19, 23


def version_of(directory):
    return subprocess.check_output([f"{directory}/homeport", "--version"], text=True).split()[1]


class ManagedCluster(c.Cluster):
    """The test is the service manager. Its hook restarts a process with the version asked for."""

    def __init__(self, first_bin, *make):
        super().__init__(regions="sh,hk", up=False)
        self.bins = {version_of(one): one for one in (os.environ["HOMEPORT_BIN"], first_bin)}
        subprocess.run([f"{first_bin}/homeport", "init", "--data", self.data, "--regions",
                        self.regions, "--shards", "2", *make], check=True, capture_output=True)
        self.config_file = pathlib.Path(self.data, "cluster.toml")
        self.requests = pathlib.Path(self.root, "requests")
        self.requests.mkdir()
        request = f'"{self.requests}/$HOMEPORT_PROCESS@$HOMEPORT_VERSION"'
        self.hook = f"touch {request}; while [ -e {request} ]; do sleep 0.05; done"
        self.arguments = {"coordinator": ("--role", "coordinator")}
        for name in self.regions.split(","):
            self.describe(name)
        self.running, self.restarted, self.broken = {}, [], set()
        for name in self.arguments:
            self.launch(name, first_bin)
        self.is_over = threading.Event()
        self.manager = threading.Thread(target=self.serve_hooks, daemon=True)
        self.manager.start()

    def __exit__(self, *failure):
        self.is_over.set()
        self.manager.join()
        for process in self.running.values():
            process.kill()
            process.wait()
        super().__exit__(*failure)

    def describe(self, name):
        roles = {f"replica-{n}": ("replica", "--replica", str(n)) for n in (1, 2, 3)}
        if "node" in self.region(name):
            roles |= {f"node-{n}": ("node", "--node", str(n)) for n in (1, 2, 3)}
            roles["coordinator"] = ("coordinator",)
        else:
            roles["node"] = ("region",)
        for role, arguments in roles.items():
            self.arguments[f"{name}-{role}"] = ("--region", name, "--role", *arguments)

    def region(self, name):
        config = tomllib.loads(self.config_file.read_text())
        return next(region for region in config["region"] if region["name"] == name)

    def create(self, name, home):
        return self.json("user", "create", name, "--home", home)["uin"]

    def launch(self, name, directory):
        with open(f"{self.root}/{name}.log", "ab") as log:
            self.running[name] = subprocess.Popen(
                [f"{directory}/homeportd", "--config", self.config_file, *self.arguments[name]],
                stdout=log, stderr=log)

    def stop(self, name):
        self.running[name].terminate()
        self.running[name].wait()

    def serve_hooks(self):
        while not self.is_over.wait(0.05):
            for request in self.requests.iterdir():
                name, version = request.name.split("@")
                self.stop(name)
                if name not in self.broken:
                    self.launch(name, self.bins[version])
                self.restarted.append(name)
                request.unlink()

    def await_healthy(self):
        c.wait_for("the cluster is healthy", lambda: subprocess.run(
            self.command(("status", "--check")), capture_output=True).returncode == 0, 120)

    def versions(self):
        return {one["process"]: one["version"] for one in self.json("status")["versions"]}

    def upgrade(self, *options):
        return self.json("upgrade", "apply", "--hook", self.hook, *options, timeout=600)


def stops_and_resumes():
    """A changed setting is rolled out zone by zone, and a node that stays down stops it."""
    with ManagedCluster(os.environ["HOMEPORT_BIN"], "--nodes", "3") as cluster:
        cluster.await_healthy()
        c.check(cluster.json("upgrade", "plan")["steps"] == [], "there is nothing to do")
        cluster.config_file.write_text("flush_seconds = 9\n" + cluster.config_file.read_text())
        with Traffic(cluster) as traffic:
            steps = [step["step"] for step in cluster.json("upgrade", "plan")["steps"]]
            c.check(steps == ["sh/a", "sh/b", "sh/c", "sh-coordinator",
                              "hk/a", "hk/b", "hk/c", "hk-coordinator", "coordinator"], steps)
            cluster.refused(UNAVAILABLE, "exit code 7", "upgrade", "apply", "--hook", "exit 7")
            cluster.refused(REFUSED, "has not restarted",
                            "upgrade", "apply", "--hook", "true", "--wait", 3)

            # A problem stops every run, and not only the one that caused it.
            cluster.run("zone", "block", "hk/c")
            cluster.refused(REFUSED, "(zone_blocked)",
                            "upgrade", "apply", "--hook", cluster.hook, "--wait", 2)
            cluster.run("zone", "unblock", "hk/c")

            # With a replica of one zone and a node of another down, no zone can be spared.
            for name in ("sh-replica-3", "sh-node-2"):
                cluster.stop(name)
            cluster.refused(REFUSED, "not safe",
                            "upgrade", "apply", "--hook", cluster.hook, "--wait", 2)
            cluster.stop("sh-replica-2")  # A zone that seems to be all down is checked too.
            cluster.refused(REFUSED, "not safe",
                            "upgrade", "apply", "--hook", cluster.hook, "--wait", 2)
            c.check(cluster.restarted == [], cluster.restarted)
            cluster.launch("sh-replica-3", os.environ["HOMEPORT_BIN"])

            # The zone whose node is down goes first, and the upgrade goes no further.
            cluster.broken.add("sh-node-2")
            cluster.refused(REFUSED, "sh-node-2 is down",
                            "upgrade", "apply", "--hook", cluster.hook, "--wait", 10)
            c.check(cluster.restarted == ["sh-replica-2", "sh-node-2"], cluster.restarted)
            traffic.flows("while the upgrade is stopped")
            cluster.broken.clear()
            resumed = cluster.upgrade()["restarted"]
            c.check(resumed[0] == "sh-node-2" and "sh-replica-2" not in resumed, resumed)
            traffic.flows("after the upgrade")
        c.check(cluster.json("status")["configs_agree"], "every process has the new setting")


def from_release():
    old_bin = os.environ["HOMEPORT_OLD_BIN"]
    old, new = version_of(old_bin), version_of(os.environ["HOMEPORT_BIN"])
    if old == new:
        return print(f"both programs have version {new}, so there is nothing to roll back")
    with ManagedCluster(old_bin) as cluster:
        cluster.await_healthy()
        with Traffic(cluster) as traffic:
            c.check(set(cluster.versions().values()) == {old}, cluster.versions())
            cluster.upgrade("--region", "sh")
            traffic.flows("with mixed versions")
            mixed = cluster.versions()
            c.check(all(version == (new if name.startswith("sh-") else old)
                        for name, version in mixed.items()), mixed)
            cluster.refused(REFUSED, f"runs version {old}", "upgrade", "finalize")
            cluster.upgrade()
            traffic.flows("after the upgrade")
            cluster.run("backup", "create", "--to", f"{cluster.root}/backups")
            cluster.refused(REFUSED, "upgrade finalize", "region", "remove", "hk", "--confirm=hk")

            cluster.upgrade("--to", old)
            traffic.flows("after the rollback")
            c.check(set(cluster.versions().values()) == {old}, cluster.versions())
            subprocess.run([f"{old_bin}/homeport", "history", "--data", cluster.data],
                           check=True, capture_output=True)

            cluster.upgrade()
            c.check(cluster.json("upgrade", "finalize")["changed"], "it is finalized")
            cluster.refused(REFUSED, "cannot be rolled back",
                            "upgrade", "apply", "--to", old, "--hook", cluster.hook)
            traffic.flows("after finalizing")
        cluster.run("region", "remove", "hk", "--confirm=hk")
        cluster.run("send", "--from", "sender0", "--to", "receiver", "0")


if __name__ == "__main__":
    run_stories(sys.argv[1:], (stops_and_resumes, from_release))
