"""Rolling upgrades under traffic. `from_release` needs the programs of an earlier release in
HOMEPORT_OLD_BIN, which `make upgrade-test` builds."""

import contextlib
import json
import os
import pathlib
import subprocess
import threading

import harness as c
from harness import REFUSED, UNAVAILABLE, Traffic, becomes, same, texts
from harness.services import Services

CHAT_FORMAT = 6  # It adds edits, deletion and the feed.


def version_of(directory):
    return subprocess.check_output([f"{directory}/homeport", "--version"], text=True).split()[1]


class Restarter:
    """Serves the hook of `upgrade apply`: it restarts a process with the version asked for."""

    def __init__(self, cluster, first_bin):
        self.cluster, self.services = cluster, Services(cluster)
        self.bins = {version_of(one): one for one in (os.environ["HOMEPORT_BIN"], first_bin)}
        self.requests = pathlib.Path(cluster.root, "requests")
        self.requests.mkdir()
        request = f'"{self.requests}/$HOMEPORT_PROCESS@$HOMEPORT_VERSION"'
        self.hook = f"touch {request}; while [ -e {request} ]; do sleep 0.05; done"
        self.restarted, self.broken = [], set()
        self.is_over = threading.Event()

    def serve(self):
        while not self.is_over.wait(0.05):
            for request in self.requests.iterdir():
                name, version = request.name.split("@")
                self.services.stop(name)
                if name not in self.broken:
                    self.services.launch(name, self.bins[version])
                self.restarted.append(name)
                request.unlink()

    def upgrade(self, *options):
        return self.cluster.json("upgrade", "apply", "--hook", self.hook, *options, timeout=600)


@contextlib.contextmanager
def managed(first_bin, **shape):
    """Yields a healthy cluster of the programs in `first_bin`, and its Restarter."""
    with c.Cluster(programs=first_bin, up=False, **shape) as cluster:
        cluster.bin = os.path.join(os.environ["HOMEPORT_BIN"], "homeport")
        restarter = Restarter(cluster, first_bin)
        restarter.services.start_all(first_bin)
        thread = threading.Thread(target=restarter.serve)
        thread.start()
        try:
            cluster.await_healthy()
            yield cluster, restarter
        finally:
            restarter.is_over.set()
            thread.join()


def versions(cluster):
    return {one["process"]: one["version"] for one in cluster.json("status")["versions"]}


def format_of_programs(cluster):
    """Returns the format of the programs in sh. Version 0.1.0 reports none, and has up to 4."""
    status, page = cluster.fetch(cluster.daemons()[0]["http"], "/version")
    return json.loads(page)["format"] if status == 200 else 4


def stops_and_resumes():
    """A changed setting is rolled out zone by zone, and a node that stays down stops it."""
    with managed(os.environ["HOMEPORT_BIN"]) as (cluster, restarter):
        c.check(cluster.json("upgrade", "plan")["steps"] == [], "there is nothing to do")
        cluster.set_keys(flush_seconds=9)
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
                            "upgrade", "apply", "--hook", restarter.hook, "--wait", 2)
            cluster.run("zone", "unblock", "hk/c")

            # With a replica of one zone and a node of another down, no zone can be spared.
            for name in ("sh-replica-3", "sh-node-2"):
                restarter.services.stop(name)
            cluster.refused(REFUSED, "not safe",
                            "upgrade", "apply", "--hook", restarter.hook, "--wait", 2)
            restarter.services.stop("sh-replica-2")  # A zone that is all down is checked too.
            cluster.refused(REFUSED, "not safe",
                            "upgrade", "apply", "--hook", restarter.hook, "--wait", 2)
            c.check(restarter.restarted == [], restarter.restarted)
            restarter.services.launch("sh-replica-3", os.environ["HOMEPORT_BIN"])

            # The zone whose node is down goes first, and the upgrade goes no further.
            restarter.broken.add("sh-node-2")
            cluster.refused(REFUSED, "sh-node-2 is down",
                            "upgrade", "apply", "--hook", restarter.hook, "--wait", 10)
            c.check(restarter.restarted == ["sh-replica-2", "sh-node-2"], restarter.restarted)
            traffic.flows("while the upgrade is stopped")
            restarter.broken.clear()
            resumed = restarter.upgrade()["restarted"]
            c.check(resumed[0] == "sh-node-2" and "sh-replica-2" not in resumed, resumed)
            traffic.flows("after the upgrade")
        c.check(cluster.json("status")["configs_agree"], "every process has the new setting")


class OldChat:
    """A conversation and a group that an earlier release has stored."""

    def __init__(self, cluster, has_chat_format):
        self.has_chat_format = has_chat_format
        self.client = client = cluster.client()
        self.ann, self.ben = client.user("ann"), client.user("ben", "hk")
        self.room = client("create", kind="group", name="room")["account"]["uin"]
        cluster.run("verify")
        client("join", group=self.room, user=self.ben)
        self.sent = ["old"]
        self.key = key = client.send(self.ann, "old", to=self.ben)
        self.new_calls = {
            "edit": {"from_": self.ann, "message": key, "text": "edited"},
            "send": {"from_": self.ben, "to": self.ann, "text": "typed",
                     "content_type": "text/plain", "client_message_id": "1000000"},
            "delete_user": {"user": client.user("cat", "hk")},
            "delete_group": {"group": self.room},
            "feed": {}}

    def change_after_rollback(self):
        """An old release may not maintain the indexes that the new one has built."""
        self.sent.insert(0, "after the rollback")
        self.client.send(self.ann, self.sent[0], to=self.ben)
        if self.has_chat_format:
            self.edit()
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
        if self.has_chat_format:
            self.edit()
        else:
            for route, args in self.new_calls.items():
                client.refused(403, "upgrade finalize", route, **args)

    def edit(self):
        self.sent[-1] += ", changed"
        self.client("edit", from_=self.ann, message=self.key, text=self.sent[-1])
        becomes(lambda: texts(self.client.history(self.ben, self.ann)), self.sent)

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
    # Version 0.1.0 has neither nodes nor TLS.
    shape = {"nodes": 0, "secure": False} if old.startswith("0.1.") else {}
    with managed(old_bin, **shape) as (cluster, restarter):
        old_format = format_of_programs(cluster)
        chat = OldChat(cluster, old_format >= CHAT_FORMAT)
        with Traffic(cluster) as traffic:
            c.check(set(versions(cluster).values()) == {old}, versions(cluster))
            restarter.upgrade("--region", "sh")
            traffic.flows("with mixed versions")
            mixed = versions(cluster)
            c.check(all(version == (new if name.startswith("sh-") else old)
                        for name, version in mixed.items()), mixed)
            new_format = format_of_programs(cluster)
            if new_format > old_format:
                cluster.refused(REFUSED, f"runs version {old}", "upgrade", "finalize")
            restarter.upgrade()
            traffic.flows("after the upgrade")
            cluster.run("backup", "create", "--to", f"{cluster.root}/backups")
            if old.startswith("0.1."):  # Later releases create clusters that allow this.
                cluster.refused(REFUSED, "upgrade finalize",
                                "region", "remove", "hk", "--confirm=hk")
            chat.check_before_finalize()

            restarter.upgrade("--to", old)
            traffic.flows("after the rollback")
            c.check(set(versions(cluster).values()) == {old}, versions(cluster))
            subprocess.run([f"{old_bin}/homeport", "history", "--data", cluster.data],
                           check=True, capture_output=True)
            chat.change_after_rollback()

            restarter.upgrade()
            chat.check_before_finalize()
            finalized = cluster.json("upgrade", "finalize")
            same((finalized["changed"], finalized["format"]), (new_format > old_format, new_format))
            chat.check_after_finalize()
            if new_format > old_format:
                cluster.refused(REFUSED, "cannot be rolled back",
                                "upgrade", "apply", "--to", old, "--hook", restarter.hook)
            else:
                restarter.upgrade("--to", old, "--region", "hk")
                traffic.flows("after a rollback within one format")
                restarter.upgrade()
            traffic.flows("after finalizing")
        cluster.run("region", "remove", "hk", "--confirm=hk")
        cluster.run("send", "--from", "sender0", "--to", "receiver", "0")


if __name__ == "__main__":
    c.main(alone=(stops_and_resumes, from_release))
