#!/usr/bin/env python3
"""Runs scenarios: a cluster with traffic, faults by a timeline, and at the end a check that nothing acknowledged is lost,
doubled or out of order anywhere. README.md.

    run.py docker/scenarios/region_cut_off.toml ...      each in turn
    run.py --off NAME FILE                               with a protection switched off: the run must fail, and say why
    run.py --seed 7 --seconds 60                         a random mix of faults
    run.py --backend docker ...                          in containers, with TLS and tokens unless --plain
    run.py --secure ...                                  as processes with TLS and tokens
    run.py --upgrade-from DIR docker/scenarios/rolling_restart.toml
                                                         what is started again is of this build, all else of the one in DIR
"""

import argparse
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import threading
import time

HERE = os.path.dirname(os.path.abspath(__file__))
os.environ.setdefault("HOMEPORT_BIN", os.path.join(HERE, "..", "..", "build", "bin"))

import backend_docker  # noqa: E402
import backend_process  # noqa: E402
import check  # noqa: E402
import harness as c  # noqa: E402
import load as l  # noqa: E402
import report  # noqa: E402
import sampler as s  # noqa: E402
import scenario as sc  # noqa: E402

BACKENDS = {"process": backend_process.ProcessBackend, "docker": backend_docker.DockerBackend}
AS = {"process": "as processes", "docker": "in containers"}
LATE_SECONDS = 2
VERIFY_SECONDS = 120
ORDER_SECONDS = 120


class Order(threading.Thread):
    """A command of an operator, who repeats it until it ends well."""

    def __init__(self, backend, command, tell):
        super().__init__(daemon=True)
        self.backend = backend
        self.tell = tell
        self.command = command
        self.give_up = float("inf")
        self.said = ""
        self.done = False
        self.start()

    def run(self):
        while not self.done and time.monotonic() < self.give_up:
            done = self.backend.homeport(*self.command.split(), timeout=ORDER_SECONDS)
            self.done = done.returncode == 0
            self.said = f"exit {done.returncode}: {(done.stdout + done.stderr).decode(errors='replace').strip()[-400:]}"
            if self.done:
                self.tell(f"homeport {self.command}: done")
            else:
                time.sleep(0.5)

    def end(self):
        """Findings. All is healed."""
        self.give_up = time.monotonic() + ORDER_SECONDS
        self.join(2 * ORDER_SECONDS)
        return [] if self.done else [f"order: homeport {self.command}: {self.said}"]


class Run:
    def __init__(self, scenario, backend, folder, seed):
        self.scenario = scenario
        self.backend = backend
        self.folder = folder
        self.seed = seed
        self.timeline = []
        self.findings = []
        self.orders = []
        self.lines = {}  # "sh>hk" -> its settings when the load began
        self.live = []  # the regions that were not taken over, at the end
        self.late = 0  # by how many seconds a fault came after its time
        self.began = time.monotonic()

    def tell(self, what):
        at = time.monotonic() - self.began
        self.timeline.append((at, what))
        print(f"  {at:6.1f} s  {what}", flush=True)

    def play(self):
        backend, scenario = self.backend, self.scenario
        print("            three regions are started", flush=True)
        backend.start()
        self.lay_lines()
        load = l.Load(backend, scenario, list(backend.regions), self.seed)
        self.began = time.monotonic()
        self.tell(f"load begins: {load.clients_count()} clients, {scenario.rate:g} messages/s, for {scenario.seconds:g} s")
        load.start()
        sampler = s.Sampler(backend, load.began)
        sampler.start()
        counts = {}
        try:
            for fault in scenario.faults:
                time.sleep(max(0, load.began + fault.at - time.monotonic()))
                self.late = max(self.late, time.monotonic() - load.began - fault.at)
                self.tell(str(fault))
                self.act(fault)
            time.sleep(max(0, load.began + scenario.seconds - time.monotonic()))
            self.tell("load ends; what is still broken is healed, and what is under way must be acknowledged")
            self.heal()
            load.end()
            self.findings += [finding for order in self.orders for finding in order.end()]
            backend.await_nodes()
            self.findings += check.serves(load, scenario)
            unanswered = check.unanswered(load)
            self.findings += unanswered[:5]
            self.findings += self.await_tails() + self.verify()
            self.tell("every inbox and every record is read")
            homes = {user: check.home_of(backend, region, user) for region, user, _ in load.users}
            inboxes = {user: check.inbox(home, user) for user, home in homes.items()}
            records = {user: check.records(home, user) for user, home in homes.items()}
            counts, wrong = check.compare(load, inboxes)
            counts["records"], stale = check.compare_records(load, records)
            counts["stale"] = len(stale)
            counts["unanswered"] = len(unanswered)
            self.findings += wrong + stale[:5]
            differing = self.read_everywhere(load, inboxes, records)
            counts["differing"] = len(differing)
            self.findings += differing[:5]
        except Exception as failed:  # whatever broke it, the report tells
            self.findings.append(f"failed: {failed}")
        finally:
            sampler.stop.set()
            sampler.join()
            self.end_for_good(load)
        self.report(load, sampler.samples, counts)
        return self.findings

    def end_for_good(self, load):
        """Also if the run broke: no client goes on into the next one."""
        try:
            load.end(patience=0)
        except Exception as failed:
            if not self.findings:
                self.findings.append(f"failed: {failed}")

    def act(self, fault):
        backend = self.backend
        if fault.do == "wan":
            backend.wan(fault.command)
            return
        if fault.do == "clock":
            region, seconds = fault.command.split()
            backend.set_clock(region, int(seconds))
            return
        if fault.do == "rejoin":
            for order in self.orders:  # first it must have been taken over
                c.wait_for(f"homeport {order.command} is done", lambda: order.done, ORDER_SECONDS)
            backend.rejoin(*fault.command.split())
            self.set_lines(self.lines)  # in containers the WAN box was started again
            return
        if fault.do == "convert":
            backend.convert(fault.command)
            self.set_lines(self.lines)  # The WAN emulator was restarted with the new paths.
            return
        if fault.do == "order":
            order = Order(backend, fault.command, self.tell)
            self.orders.append(order)
            if fault.wait:
                order.join(ORDER_SECONDS)
                c.check(order.done, f"homeport {order.command}: {order.said}")
            return
        do = {"kill": backend.kill, "start": backend.start_again, "pause": backend.pause, "resume": backend.resume,
              "lose_disk": backend.lose_disk, "fill_disk": backend.fill_disk, "free_disk": backend.free_disk,
              "unplug": backend.unplug, "plug": backend.plug, "stop": backend.terminate,
              "restart": backend.restart, "await_ready": backend.await_ready}[fault.do]
        for name in fault.target:
            do(name)

    def lay_lines(self):
        """The scenario's topology, over the usual one of the WAN box."""
        self.set_lines(self.scenario.topology)
        self.lines = {f"{line['from']}>{line['to']}": {key: round(line[key]) for key in sc.LINE_MAX}
                      for line in self.backend.wan("status")["lines"]}

    def set_lines(self, topology):
        for lines, settings in topology.items():
            words = " ".join(f"{key}={value}" for key, value in settings.items())
            self.backend.wan(f"set {lines} {words}")

    def heal(self):
        self.backend.heal()
        self.backend.wan("heal *<>*")
        self.set_lines(self.lines)

    def await_tails(self):
        """What only a dead region had is read from its disks, which are back."""
        def read():
            done = self.backend.homeport("status", "--output", "json", timeout=60)
            if done.returncode != 0:
                return False
            regions = json.loads(done.stdout)["regions"]
            self.live = [r["region"] for r in regions if "dead" not in r]
            dead = [r["dead"] for r in regions if "dead" in r]
            return all(one["tail_known"] and one["tail_left"] == 0 for one in dead)
        c.wait_for("what only the dead had is read", read, VERIFY_SECONDS)
        return []

    def verify(self):
        """That all regions come to rest and hold the same."""
        done = self.backend.homeport("verify", "--wait", str(VERIFY_SECONDS), timeout=VERIFY_SECONDS + 60)
        self.tell(f"homeport verify: {'all regions hold the same' if done.returncode == 0 else 'regions differ'}")
        if done.returncode == 0:
            return []
        said = (done.stdout + done.stderr).decode(errors="replace").strip()
        return [f"differing: verify says {said[-600:]}"]

    def read_everywhere(self, load, inboxes, records):
        """Findings. Only a user's home serves a sync, so all move to each region in turn."""
        findings = []
        with tempfile.NamedTemporaryFile("w") as names:
            names.writelines(f"{name}\n" for _, _, name in load.users)
            names.flush()
            for region in self.live:
                command = f"user migrate --via {region} --users {names.name} --to {region}"
                failed = Order(self.backend, command, lambda _: None).end()
                c.check(not failed, failed)
                for user in inboxes:
                    there = check.read_in(self.backend, region, user)
                    findings += check.differing(region, user, (inboxes[user], records[user]), there)
                self.tell(f"all users were moved to {region}, and read again there")
        return findings

    def report(self, load, samples, counts):
        if self.late > LATE_SECONDS:
            self.tell(f"faults came up to {self.late:.0f} s late: this machine is too busy for the times that the scenario asks for")
        end = load.ended - load.began
        regions = list(self.backend.regions)
        figures = {"counts": dict(counts),
                   "silence_ms_max": {region: round(1000 * load.silence(region)) for region in regions},
                   "acknowledged_per_s": round(counts.get("acknowledged", 0) / end, 1),
                   "replication_ms": s.replication_ms({name: self.backend.answers(region["http"], "/metrics")
                                                       for name, region in self.backend.regions.items()})}
        self.findings += s.late(figures["replication_ms"], self.scenario.replicated_ms)
        if self.scenario.catch_up:
            wanted = dict(self.scenario.catch_up)
            share_min = wanted.pop("share_min", 0)
            figures["catch_up"] = s.catch_up(samples, wanted.pop("region"), wanted.pop("at"), **wanted)
            if figures["catch_up"].get("share", 0) < share_min:
                self.findings.append(f"slow: it caught up with {figures['catch_up'].get('share', 0):.0%} of its lines, not {share_min:.0%}")
        commit = subprocess.run(["git", "-C", HERE, "rev-parse", "--short", "HEAD"], capture_output=True, text=True)
        per_second = {region: report.per_second(load, region, end) for region in regions}
        pairs = sorted({pair for x in samples for pair in x["lag"]})
        series = [("acknowledged per second", {r: [(i, n) for i, (n, _) in enumerate(p)] for r, p in per_second.items()}),
                  ("slowest acknowledgement of each second, ms",
                   {r: [(i, ms) for i, (_, ms) in enumerate(p)] for r, p in per_second.items()}),
                  ("lag, entries", {pair: [(x["at"], x["lag"][pair]) for x in samples if pair in x["lag"]]
                                    for pair in pairs})]
        report.write(self.folder, {"scenario": self.scenario.name, "what": self.scenario.what, "seed": self.seed,
                                   "secure": self.scenario.secure,
                                   "backend": self.backend.name, "commit": commit.stdout.strip(), "ok": not self.findings,
                                   "seconds": end, "findings": self.findings, "figures": figures, "timeline": self.timeline},
                     series, [(fault.at, str(fault)) for fault in self.scenario.faults])
        for line in report.told(figures):
            print(f"            {line}", flush=True)


def keep_metrics(backend, folder):
    for name, address in backend.metrics_addresses().items():
        with open(os.path.join(folder, f"{name}.metrics"), "w") as file:
            file.write(backend.answers(address, "/metrics") or "it does not answer\n")


def kind_of(scenario, options):
    return "process" if "process" in scenario.needs else options.backend


def knows_tls(programs: str) -> bool:
    """Returns whether the programs in that directory can run a secure cluster."""
    usage = subprocess.run([f"{programs}/homeport", "init", "--help"], capture_output=True,
                           timeout=60)
    return b"--secure" in usage.stdout + usage.stderr


def is_secure(options: argparse.Namespace) -> bool:
    """Returns whether the clusters of this run require TLS and tokens."""
    if options.secure or options.plain:
        return options.secure
    if options.backend != "docker":
        return False
    return not options.upgrade_from or knows_tls(options.upgrade_from)


def why_not(scenario, options):
    """What this machine lacks to run it."""
    if kind_of(scenario, options) == "process":
        if "root" in scenario.needs and os.geteuid() != 0:
            return "root"
        if "faketime" in scenario.needs and not os.path.exists(backend_process.FAKETIME):
            return "Debian's package libfaketime"
        if "docker" in scenario.needs:
            return "containers: --backend docker, or make docker-test"
    if scenario.bug and not os.path.exists(os.path.join(os.environ["HOMEPORT_BIN"], "homeportd-planted")):
        return "homeportd-planted: cmake --build build --target homeportd-planted"
    return None


def run_one(scenario, options):
    """Whether it went as it should; None: it was skipped."""
    why = why_not(scenario, options)
    if why:
        if why != "root" and not why.startswith("containers"):
            c.fail_in_ci(f"{scenario.name} needs {why}")
        print(f"== {scenario.name}: SKIPPED: it needs {why}", flush=True)
        return None
    kind = kind_of(scenario, options)
    folder = os.path.join(options.out, scenario.name)
    shutil.rmtree(folder, ignore_errors=True)
    os.makedirs(folder)
    cluster = c.Cluster(",".join(sc.REGIONS), nodes=scenario.nodes, secure=scenario.secure, shards=8,
                        wan=True, create=False, on_disk=True)
    backend = BACKENDS[kind](cluster, scenario, options.upgrade_from)
    security = "secure" if scenario.secure else "plain"
    print(f"== {scenario.name}, {AS[kind]}, {security}: {scenario.what}", flush=True)
    findings = ["it did not come to its end"]
    try:
        findings = Run(scenario, backend, folder, options.seed or 1).play()
    except (AssertionError, OSError, subprocess.SubprocessError) as failed:
        findings = [f"failed: {failed}"]
    finally:
        try:
            if findings:
                keep_metrics(backend, folder)
                backend.collect_logs()
        finally:
            backend.stop()
        if findings:
            shutil.copytree(backend.logs, os.path.join(folder, "logs"), dirs_exist_ok=True)
        shutil.rmtree(cluster.root, ignore_errors=True)
    for finding in findings:
        print(f"     {finding}")
    if scenario.finding:
        seen = any(re.match(scenario.finding, one) for one in findings)
        print(f"   {'AS IT SHOULD BE' if seen else 'FAILED'}: a protection is off, and it was {'' if seen else 'NOT '}seen ({scenario.finding})", flush=True)
        return seen
    print(f"   FAILED; logs, metrics and report are in {folder}" if findings else f"   HELD: {check.promise(scenario)}", flush=True)
    return not findings


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("files", nargs="*", metavar="FILE", help="docker/scenarios/*.toml")
    parser.add_argument("--backend", choices=BACKENDS, default="process")
    security = parser.add_mutually_exclusive_group()
    security.add_argument("--secure", action="store_true",
                          help="require TLS and tokens (the default in containers)")
    security.add_argument("--plain", action="store_true",
                          help="use neither (the default as processes)")
    parser.add_argument("--off", metavar="NAME", help="a protection of the one FILE that is switched off; all: each of them")
    parser.add_argument("--seed", type=int, help="a random mix of faults")
    parser.add_argument("--seconds", type=float, default=60, help="of the random mix")
    parser.add_argument("--upgrade-from", metavar="DIR", help="the programs of another build, that the cluster begins with")
    parser.add_argument("--out", default="scenario-runs", help="where reports go, and what a failed run leaves")
    options = parser.parse_args()
    try:
        scenarios = []
        for path in options.files:
            offs = [options.off]
            if options.off == "all":
                offs = list(sc.read(path).off)
            scenarios += [sc.read(path, off) for off in offs]
    except sc.BadScenario as bad:
        print(f"run.py: {bad}", file=sys.stderr)
        sys.exit(2)
    if options.seed is not None:
        scenarios.append(sc.random_mix(options.seed, options.seconds))
    if options.upgrade_from:
        scenarios = [sc.with_upgrade(scenario) for scenario in scenarios]
    if not scenarios:
        parser.error("name a FILE or a --seed")
    secure = is_secure(options)
    if secure and options.upgrade_from and not knows_tls(options.upgrade_from):
        parser.error(f"--secure: the programs in {options.upgrade_from} have no TLS")
    for scenario in scenarios:
        scenario.secure = secure
    began = time.monotonic()
    held = [run_one(scenario, options) for scenario in scenarios]
    skipped = held.count(None)
    print(f"{held.count(True)} of {len(held) - skipped} as they should be, {skipped} skipped, in {(time.monotonic() - began) / 60:.0f} min; "
          f"reports are in {options.out}")
    for scenario, good in zip(scenarios, held):
        if good is False:
            print(f"FAILED: {scenario.name}")
    sys.exit(1 if False in held else 0 if True in held else c.SKIPPED)


if __name__ == "__main__":
    main()
