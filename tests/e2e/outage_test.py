"""A region that cannot write says so, and names the cause, wherever an operator or a client looks.

Arguments select cases by name. `full_store` needs the right to mount a file system, and
`stuck_loop` the right to trace the daemon. Without that right, only that case is skipped.
The cases that break one row store or one event loop use a single daemon, because a region with
nodes would go on writing.
"""

import concurrent.futures
import contextlib
import ctypes
import http.client
import itertools
import json
import os
import pathlib
import re
import signal
import subprocess
import time

import harness as c
from harness import disks

ALERTS = pathlib.Path(__file__).resolve().parents[2] / "docker/prometheus/alerts.yml"
PTRACE_DETACH, PTRACE_SEIZE, PTRACE_INTERRUPT = 17, 0x4206, 0x4207
WAIT_FOR_THREADS = 0x40000000  # __WALL


class NotPermitted(Exception):
    """This machine does not let the test cause the fault."""


class Region:
    """A running cluster of one region, in which a user sends messages to herself."""

    def __init__(self, cluster):
        self.cluster = cluster
        self.http = cluster.region("sh")["http"]
        self.user = cluster.json("user", "create", "alice", "--home", "sh")["uin"]
        self.numbers = itertools.count(1)
        self.acknowledged = []

    def pid(self, role, replica=None):
        pid = self.cluster.find(role, "" if role == "coordinator" else "sh", replica)["pid"]
        c.check(pid > 0, f"{role} {replica or ''} runs")
        return pid

    def send(self, size=1):
        """Returns None if the message was acknowledged, and otherwise the error."""
        number = str(next(self.numbers))
        message = {"from": self.user, "to": self.user, "client_message_id": number,
                   "text": f"{number} {os.urandom(size).hex()}"}
        try:
            status, response = self.cluster.api("sh").post("/v1/send", message)
        except (OSError, http.client.HTTPException) as error:
            return {"status": None, "detail": repr(error)}
        if status != 200:
            return response
        self.acknowledged.append(number)
        return None

    def send_until_refused(self, size=1):
        deadline = time.monotonic() + 60
        while (error := self.send(size)) is None:
            c.check(time.monotonic() < deadline, "writes are still accepted")
        return error

    def page(self, path):
        return self.cluster.fetch(self.http, path)

    def gauges(self):
        """Returns the gauge accepts_writes and the causes whose problem gauge is 1."""
        text = self.page("/metrics")[1]
        accepts = re.findall(r"(?m)^homeport_region_accepts_writes\{.*\} (\d)$", text)
        causes = re.findall(r'(?m)^homeport_region_problem\{.*cause="(\w+)".*\} 1$', text)
        return accepts == ["1"], causes

    def status(self, *flags):
        return subprocess.run(self.cluster.command(["status", *flags]), capture_output=True,
                              text=True, timeout=120)

    def wait_for_cause(self, cause):
        c.wait_for(f"/readyz names {cause}",
                   lambda: self.page("/readyz")[1].startswith(f"no writes: {cause}: "), 30)

    def check_operator_sees(self, cause):
        self.wait_for_cause(cause)
        c.check(self.page("/readyz")[0] == 503, "/readyz fails")
        c.wait_for(f"the metrics name {cause} alone", lambda: self.gauges() == (False, [cause]))
        c.check(f'homeport_region_problem{{cause="{cause}"}}' in ALERTS.read_text(),
                f"an alert rule reads the gauge of {cause}")
        with concurrent.futures.ThreadPoolExecutor() as pool:  # Each waits for silent processes.
            table, as_json = pool.map(lambda flags: self.status(*flags),
                                      [["--check"], ["--output", "json"]])
        c.check(table.returncode == 1 and cause in table.stdout, table)
        c.check(re.search(r"(?m)^sh +(NO WRITES|no quorum) ", table.stdout), table)
        c.check(as_json.returncode == 0, f"only --check changes the exit code: {as_json}")
        status = json.loads(as_json.stdout)
        c.check(not status["regions"][0]["accepts_writes"], status)
        c.check(("sh", cause) in [(p["region"], p["cause"]) for p in status["problems"]], status)

    def check_healthy(self):
        c.wait_for("/readyz succeeds", lambda: self.page("/readyz") == (200, "ok\n"))
        c.wait_for("a write is accepted", lambda: self.send() is None)
        with contextlib.suppress(AssertionError):  # The next line fails with more detail.
            c.wait_for("the metrics show no problem", lambda: self.gauges() == (True, []), 20)
        c.check(self.gauges() == (True, []), f"the metrics still show {self.gauges()}")
        table = c.wait_for("status --check succeeds", lambda: (
            (done := self.status("--check")).returncode == 0 and done.stdout))
        c.check(re.search(r"(?m)^sh +ready ", table), table)
        status = self.cluster.json("status")
        c.check(status["problems"] == [] and status["regions"][0]["accepts_writes"], status)

    def check_nothing_lost(self):
        def kept():
            numbers = [body.split()[0].decode() for _, body in self.cluster.inbox("alice")[0]]
            return [number for number in numbers if number in self.acknowledged]
        c.wait_for("every acknowledged message arrives once", lambda: kept() == self.acknowledged)


def new_cluster(coordination="", **options):
    """Returns a cluster that is not started. `coordination` has further keys of that table."""
    cluster = c.Cluster("sh", shards=1, up=False, flush_seconds=1, **options)
    cluster.replace("[coordination]\n", "[coordination]\n" + coordination)
    return cluster


@contextlib.contextmanager
def running(cluster):
    with cluster:
        cluster.up()
        yield Region(cluster)


@contextlib.contextmanager
def main_thread_paused(pid):
    """Stops the thread that runs the event loop. Unlike a signal, ptrace spares other threads."""
    libc = ctypes.CDLL(None, use_errno=True)

    def ptrace(request):
        return libc.ptrace(ctypes.c_long(request), ctypes.c_long(pid), None, None) == 0

    def stop_in_system_call():
        """Elsewhere the thread may hold a lock that the threads of the HTTP servers need."""
        if not ptrace(PTRACE_SEIZE):
            raise NotPermitted(f"ptrace: {os.strerror(ctypes.get_errno())}")
        ptrace(PTRACE_INTERRUPT)
        os.waitpid(pid, WAIT_FOR_THREADS)
        if not pathlib.Path(f"/proc/{pid}/syscall").read_text().startswith("-1"):
            return True
        ptrace(PTRACE_DETACH)
        return False

    c.wait_for("the event loop is stopped", stop_in_system_call)
    try:
        yield
    finally:
        ptrace(PTRACE_DETACH)


def check_error(error, title, words):
    c.check(error is not None, "the write is refused")
    c.check(error["status"] == 503 and error["title"] == title and words in error["detail"], error)


def no_quorum():
    with running(new_cluster()) as region, concurrent.futures.ThreadPoolExecutor() as pool:
        with c.paused(region.pid("replica", 2), region.pid("replica", 3)):
            region.wait_for_cause("no_quorum")  # No client has tried to write.
            refused = pool.submit(region.send)
            region.check_operator_sees("no_quorum")
            check_error(refused.result(), "NO_QUORUM", "replicas 2")
        region.check_healthy()

        before = len(region.acknowledged)
        refused = pool.submit(region.send_until_refused)
        c.wait_for("the client writes", lambda: len(region.acknowledged) > before + 10)
        with c.paused(region.pid("replica", 1), region.pid("replica", 3)):
            region.check_operator_sees("no_quorum")
            check_error(refused.result(), "NO_QUORUM", "replicas 1")
        region.check_healthy()
        region.check_nothing_lost()


def full_store():
    """Only the row store's disk is full, so the replicas must not get the blame."""
    cluster = new_cluster(nodes=0, on_disk=True)
    store = os.path.join(cluster.data, "sh", "store")
    os.mkdir(store)
    try:
        disks.mount(store, 256)  # RocksDB resumes only when 128 MiB are free.
    except SystemExit:
        with cluster:  # Removes the directory.
            return
    try:
        with running(cluster) as region:
            ballast = os.path.join(store, "ballast")
            disks.fill(ballast)
            c.check(region.send() is None, "the first write fits into memory")
            region.check_operator_sees("store_failing")
            check_error(region.send_until_refused(30000), "UNAVAILABLE", "No space left")
            os.remove(ballast)
            region.check_healthy()
            region.check_nothing_lost()
            cluster.down()
            subprocess.run(["umount", store], check=True)
    finally:
        subprocess.run(["umount", "-l", store], capture_output=True)


def failing_store():
    """A flush fails with an error other than ENOSPC. The daemon may resume, or exit and restart."""
    with running(new_cluster(nodes=0)) as region:
        data = pathlib.Path(region.cluster.data)
        store, aside = data / "sh/store", data / "sh/store-aside"
        store.rename(aside)
        store.touch()  # Creating a file below it fails with ENOTDIR, even for root.
        region.send()
        log = data / "logs/region-sh.log"
        c.wait_for("the log names the error",
                   lambda: re.search("store_not_flushed.*IO error", log.read_text()))
        c.wait_for("/readyz fails", lambda: region.page("/readyz")[0] != 200, 30)
        c.check(region.status("--check").returncode == 1, "an operator is needed")
        c.wait_for("status names the store", lambda: "sh/store" in region.status().stdout, 30)
        link = data / "sh/link"
        link.symlink_to(aside)
        link.replace(store)  # A restarting daemon must never find the path missing.
        region.check_healthy()
        for _ in range(150):  # This is more than the daemon buffers in front of a failed store.
            error = region.send(30000)
            c.check(error is None, error)
        region.check_healthy()
        region.check_nothing_lost()


def lost_lease():
    with running(new_cluster('fence = "lease"\nlease_seconds = 3\n')) as region:
        with c.paused(region.pid("coordinator")):
            region.check_operator_sees("lease_lost")
            check_error(region.send(), "UNAVAILABLE", "lease")
        region.check_healthy()


def stuck_loop():
    with running(new_cluster(nodes=0)) as region, concurrent.futures.ThreadPoolExecutor() as pool:
        try:
            with main_thread_paused(region.pid("region")):
                refused = pool.submit(region.send)
                region.check_operator_sees("loop_stuck")
                check_error(refused.result(), "UNAVAILABLE", "event loop")
        except NotPermitted as why:
            print(f"SKIPPED: {why}")
        region.check_healthy()


def restart():
    """An orderly restart raises no false alarm."""
    with running(new_cluster()) as region:
        region.cluster.down()
        region.cluster.up()
        region.check_healthy()


def check_death_needs_operator(role, replica, cause):
    with running(new_cluster(restart=False)) as region:
        region.check_healthy()
        os.kill(region.pid(role, replica), signal.SIGKILL)
        done = region.status("--check", "--output", "json")
        c.check(done.returncode == 1 and "an operator is needed" in done.stderr, done)
        c.check([p["cause"] for p in json.loads(done.stdout)["problems"]] == [cause], done)
        c.check(region.send() is None, "the region still accepts writes")
        c.check(region.page("/readyz")[0] == 200, "a load balancer keeps using the region")


def standalone_gateway():
    with running(new_cluster()) as region:
        with region.cluster.gateway() as gateway:
            region.http = gateway.http
            with c.paused(region.pid("replica", 2), region.pid("replica", 3)):
                region.wait_for_cause("no_quorum")
            c.wait_for("/readyz succeeds", lambda: region.page("/readyz")[0] == 200)


def dead_replica():
    check_death_needs_operator("replica", 2, "replica_down")


def dead_coordinator():
    check_death_needs_operator("coordinator", None, "coordination_down")


c.main(alone=(no_quorum, full_store, failing_store, lost_lease, stuck_loop, dead_replica,
              dead_coordinator, restart, standalone_gateway))
