"""A wall clock that is 40 days ahead deletes no undelivered message, and raises an alert.

A shard sweeps its inboxes one second after it starts and then once a minute, so each case restarts
the region. Messages that every device has acknowledged expire at once in this cluster. The
disappearance of such a message shows that the sweep has run.
"""

import contextlib
import glob
import os
import re
from pathlib import Path

import harness as c

UNDELIVERED = ["first", "second"]


class Regions:
    """Runs the cluster by hand. Only region sh has a clock that can be set."""

    def __init__(self, cluster, library):
        self.cluster = cluster
        self.clock = Path(cluster.root, "clock")
        self.env = {"LD_PRELOAD": library, "FAKETIME_TIMESTAMP_FILE": str(self.clock),
                    "FAKETIME_NO_CACHE": "1", "FAKETIME_DONT_FAKE_MONOTONIC": "1"}
        self.http = {region["name"]: region["http"] for region in cluster.config()["region"]}

    def set_clock(self, days):
        new = self.clock.with_suffix(".new")
        new.write_text(f"+{days}d\n")
        os.replace(new, self.clock)

    def get(self, region, path):
        return self.cluster.fetch(self.http[region], path)

    @contextlib.contextmanager
    def running(self, region):
        env = self.env if region == "sh" else None
        with self.cluster.start_daemon("--region", region, env=env) as daemon:
            daemon.wait_for(f"{region} is ready", lambda: self.get(region, "/readyz")[0] == 200)
            yield

    def has_alert(self, region):
        gauge = r'(?m)^homeport_region_problem\{[^}]*cause="clock"[^}]*\} 1$'
        return re.search(gauge, self.get(region, "/metrics")[1]) is not None


def leave_undelivered_messages(cluster, homes):
    """Returns the recipients: in each region, a user with a device and a user without one."""
    cluster.run("user", "create", "sender", "--home", homes[-1])
    recipients = []
    for home in homes:
        for user in (f"offline-{home}", f"deviceless-{home}"):
            cluster.run("user", "create", user, "--home", home)
            recipients.append(user)
        cluster.run("device", "register", f"offline-{home}", "--install", 1)
    for user in recipients:
        for text in UNDELIVERED:
            cluster.run("send", "--from", "sender", "--to", user, text)
    for user in recipients:
        c.wait_for(f"the inbox of {user} fills", lambda: cluster.texts(user) == UNDELIVERED)
    return recipients


def leave_expired_message(cluster):
    cluster.run("send", "--from", "sender", "--to", "reader", "delivered")
    c.wait_for("the reader has the message", lambda: "delivered" in cluster.texts("reader"))
    token = cluster.json("sync", "reader", "--device", 1)["snapshot"]
    cluster.run("sync", "reader", "--device", 1, "--snapshot", token)
    c.wait_for("all regions are equal", cluster.equal)


def check_after_sweep(regions, recipients):
    cluster = regions.cluster
    c.wait_for("the sweep deletes the delivered message", lambda: not cluster.texts("reader"), 120)
    for user in recipients:
        kept = cluster.texts(user)
        c.check(kept == UNDELIVERED, f"undelivered messages of {user} were deleted: {kept}")
    # The other regions learn the time of sh from its writes.
    cluster.run("send", "--from", "reader", "--to", "sender", "from the future")
    for region in regions.http:
        c.wait_for(f"{region} raises the alert", lambda: regions.has_alert(region))
    c.wait_for("all regions are equal", cluster.equal)


def story(names, library):
    # Each region is one process, whose clock and whose start the test controls.
    with (c.Cluster(names, nodes=0, shards=1, up=False, inbox_retention_hours=0) as cluster,
          contextlib.ExitStack() as others):
        regions = Regions(cluster, library)
        others.enter_context(cluster.start_daemon("--role", "coordinator"))
        for name in names.split(",")[1:]:
            others.enter_context(regions.running(name))

        regions.set_clock(0)
        with regions.running("sh"):
            recipients = leave_undelivered_messages(cluster, names.split(","))
            cluster.run("user", "create", "reader", "--home", "sh")
            cluster.run("device", "register", "reader", "--install", 1)
            leave_expired_message(cluster)

        with regions.running("sh"):
            c.check(not any(map(regions.has_alert, regions.http)), "a restart raises no alert")
            regions.set_clock(40)
            check_after_sweep(regions, recipients)
            print(f"ok: {names}: the clock jumps while the region runs", flush=True)
            regions.set_clock(0)
            leave_expired_message(cluster)

        regions.set_clock(40)
        with regions.running("sh"):
            check_after_sweep(regions, recipients)
            fetched = cluster.json("sync", "offline-sh", "--device", 1)["messages"]
            c.check([message["text"] for message in fetched] == UNDELIVERED, fetched)
            print(f"ok: {names}: the region starts with its clock ahead", flush=True)


def main():
    libraries = glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1")
    if not libraries:
        c.skip("the Debian package libfaketime is not installed")
    for names in ("sh", "sh,hk"):
        story(names, libraries[0])


if __name__ == "__main__":
    main()
