"""Rolling upgrades under traffic. `from_release` needs the programs of an earlier release in
HOMEPORT_OLD_BIN, which `make upgrade-test` builds."""

import os
import pathlib
import subprocess
import sys
import threading
import tomllib

import cluster as c
from chat_cluster import Client, becomes, same, texts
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


class OldChat:
    """A conversation and a group that a release from before format 6 has stored."""

    def __init__(self, cluster):
        self.client = client = Client(cluster.region("sh")["api"])
        self.ann, self.ben = client.user("ann"), client.user("ben", "hk")
        self.room = client("create", kind="group", name="room")["account"]["uin"]
        cluster.run("verify")
        client("join", group=self.room, user=self.ben)
        self.sent = ["old"]
        key = client.send(self.ann, "old", to=self.ben)
        self.new_calls = {
            "edit": {"from_": self.ann, "message": key, "text": "edited"},
            "send": {"from_": self.ben, "to": self.ann, "text": "typed",
                     "content_type": "text/plain", "client_message_id": "1000000"},
            "delete_user": {"user": client.user("cat", "hk")},
            "delete_group": {"group": self.room},
            "feed": {}}

    def change_after_rollback(self):
        """The old release does not maintain the indexes that the new one has built."""
        self.sent.insert(0, "after the rollback")
        self.client.send(self.ann, self.sent[0], to=self.ben)
        self.client("leave", group=self.room, user=self.ben)
        self.room = self.client("create", kind="group", name="other")["account"]["uin"]
        self.client("join", group=self.room, user=self.ben)

    def check_before_finalize(self):
        client, ann, ben = self.client, self.ann, self.ben
        becomes(lambda: texts(client.history(ben, ann)), self.sent)
        same(client.overview(ben), [(ann.name, len(self.sent), self.sent[0])])
        same([one["uin"] for one in client.pages("groups", user=ben)], [self.room])
        c.wait_for("typing is shown", lambda: client("typing", from_=ann, to=ben)
                   and client("signals", user=ben, with_=ann)["typing"])
        for route, args in self.new_calls.items():
            client.refused(403, "upgrade finalize", route, **args)

    def check_after_finalize(self):
        client = self.client
        for route, args in self.new_calls.items():
            client(route, **args)
        becomes(lambda: texts(client.history(self.ben, self.ann)),
                ["typed", *self.sent[:-1], "edited"])
        c.wait_for("the feed has the changes", lambda: {"message.edited", "account.deleted"}
                   <= {one["type"] for one in client.events(limit=1000)[0]})
        client("leave", group=self.room, user=self.ben)
        c.wait_for("sync shows that he has left", lambda: any(
            one["group"] == self.room and not one["member"]
            for one in client("sync", user=self.ben).get("memberships", [])))


def from_release():
    old_bin = os.environ["HOMEPORT_OLD_BIN"]
    old, new = version_of(old_bin), version_of(os.environ["HOMEPORT_BIN"])
    if old == new:
        return print(f"both programs have version {new}, so there is nothing to roll back")
    with ManagedCluster(old_bin) as cluster:
        cluster.await_healthy()
        chat = OldChat(cluster)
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
            if old.startswith("0.1."):  # Later releases create clusters that allow this.
                cluster.refused(REFUSED, "upgrade finalize",
                                "region", "remove", "hk", "--confirm=hk")
            chat.check_before_finalize()

            cluster.upgrade("--to", old)
            traffic.flows("after the rollback")
            c.check(set(cluster.versions().values()) == {old}, cluster.versions())
            subprocess.run([f"{old_bin}/homeport", "history", "--data", cluster.data],
                           check=True, capture_output=True)
            chat.change_after_rollback()

            cluster.upgrade()
            chat.check_before_finalize()
            finalized = cluster.json("upgrade", "finalize")
            same((finalized["changed"], finalized["format"]), (True, 6))
            chat.check_after_finalize()
            cluster.refused(REFUSED, "cannot be rolled back",
                            "upgrade", "apply", "--to", old, "--hook", cluster.hook)
            traffic.flows("after finalizing")
        cluster.run("region", "remove", "hk", "--confirm=hk")
        cluster.run("send", "--from", "sender0", "--to", "receiver", "0")


if __name__ == "__main__":
    run_stories(sys.argv[1:], (stops_and_resumes, from_release))
