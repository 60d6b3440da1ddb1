"""Installs, uses, upgrades and purges the Debian packages on a fresh Debian 12.

    deb_test.py PACKAGES_DIR [--base DIR]

The machine has no checkout and no network but its own loopback. The tests build on each other and
run in the order of their names. They need root. Those of the units are skipped, with the reason, if
systemd-nspawn cannot boot here; with CI=true that is a failure.
"""

import argparse
import os
import re
import shlex
import shutil
import sys
import tempfile
import unittest
from pathlib import Path

from machine import Machine, run, wait_until

HERE = Path(__file__).resolve().parent
VERSION = re.search(r'kVersion = "(.+?)"', (HERE.parents[1] / "core/version.h").read_text())[1]
INSTALL = "apt-get install -y -qq --no-install-recommends"
EXAMPLES = "/usr/share/doc/homeport/examples"
TOPOLOGY = """shards = 2
[[region]]
name = "sh"
zones = { a = "127.0.0.1", b = "127.0.0.1", c = "127.0.0.1" }
"""
OPERATOR = "homeport --config plan/cluster.toml --timeout 60"

machine = None


def sh(script):
    return machine.sh(script)


def show(unit, name):
    return sh(f"systemctl show --value --property {name} {unit}")


def instances():
    return sh("ls /etc/systemd/system/homeport.target.wants").split()


def main_pids():
    return {unit: show(unit, "MainPID") for unit in instances()}


def instance_of(kind):
    return next(unit for unit in instances() if kind in unit)


def wait_for_instances():
    wait_until(lambda: all(show(unit, "ActiveState") == "active" for unit in instances()),
               "every instance is ready", 300)


def bash_completions(line):
    """Returns what Bash offers at the end of the line."""
    words = re.findall(r"[^ =]+|=", line) + ([""] if line.endswith(" ") else [])
    current = "" if words[-1] == "=" else words[-1]
    return sh(f"""set +e
        source /usr/share/bash-completion/bash_completion
        _completion_loader {words[0]}
        COMP_WORDS=({shlex.join(words)}) COMP_CWORD={len(words) - 1}
        $(complete -p {words[0]} | cut -d' ' -f3) {shlex.join([words[0], current, words[-2]])}
        echo "${{COMPREPLY[@]}}" """).split()


class PackagesTest(unittest.TestCase):
    def needs_systemd(self):
        if machine.why_no_systemd:
            self.assertNotEqual(os.environ.get("CI"), "true", machine.why_no_systemd)
            self.skipTest(f"systemd cannot boot here: {machine.why_no_systemd}")

    def assert_delivers(self, homeport, text):
        sh(f"{homeport} send --from alice --to bob {text}")
        wait_until(lambda: text in sh(f"{homeport} sync bob"), "the message has arrived")

    def test_01_installs_with_only_its_dependencies(self):
        sh(f"{INSTALL} ./homeport_*.deb")
        for program in ("homeport", "homeportd"):
            self.assertEqual(sh(f"{program} --version"), f"{program} {VERSION}")
            self.assertNotIn(".symtab", run(["readelf", "-S", machine.path(f"/usr/bin/{program}")]))
        self.assertEqual(sh("dpkg --verify homeport"), "")
        self.assertEqual(sh("stat -c '%U:%G %a' /var/lib/homeport"), "homeport:homeport 750")
        self.assertEqual(sh("systemctl is-enabled homeport.target"), "enabled")
        sh("test -s /usr/share/doc/homeport/docs/operate/operations.md\n"
           "test -s /usr/share/homeport/prometheus/alerts.yml\n"
           "test -s /usr/share/homeport/grafana/homeport.json")

    def test_02_runs_a_cluster_with_unicode_handles(self):
        # Only these handles need ICU, which dpkg-shlibdeps cannot see.
        homeport = "runuser -u homeport -- homeport --data /tmp/local --timeout 60"
        sh(f"{homeport} init --regions sh,hk --shards 2")
        config = machine.sh("cat /tmp/local/cluster.toml")
        self.assertIn("[names]", config)
        sh(rf"""sed -i 's/^\[names\]$/&\nalphabet = "unicode"/' /tmp/local/cluster.toml
            {homeport} up --detach
            {homeport} user create alice --home sh --handle алисочка
            {homeport} user create bob --home hk""")
        self.assert_delivers(homeport, "across-regions")
        sh(f"{homeport} down")

    def test_03_every_command_has_a_man_page_with_all_its_options(self):
        pending = ["homeport", "homeportd"]
        for command in pending:
            help_text = sh(f"{command} --help")
            page = sh(f"MANWIDTH=200 man --warnings {command.replace(' ', '-')} 2>&1")
            self.assertNotIn("warning:", page)
            for option in re.findall(r"(?m)^ {2,4}(?:-\w,)?(--[\w-]+)", help_text):
                self.assertRegex(page, rf"(?m)^ {{7}}(-\w, )?{option}\b", command)
            listed = help_text.partition("\nSubcommands:\n")[2].partition("\n\n")[0]
            pending += [f"{command} {name}" for name in re.findall(r"(?m)^  ([\w-]+)", listed)]
        self.assertIn("homeport region failover apply", pending)
        self.assertIn("Create a user", sh("man homeport user-create"))

    def test_04_bash_completes_commands_options_and_values(self):
        for line, expected in {
                "homeport us": ["user"],
                "homeport --data user --verbose user cr": ["create"],
                "homeport --output=json region failover ap": ["apply"],
                "homeport user create alice --ho": ["--home"],
                "homeport user create --outp": ["--output"],
                "homeport user create --home ": [],
                "homeport read bob --wi": ["--with"],
                "homeport status --output ": ["json", "table"],
                "homeport status --output=": ["json", "table"],
                "homeportd --log-level d": ["debug"]}.items():
            self.assertEqual(bash_completions(line), expected, line)

    def test_05_the_examples_are_valid(self):
        sh(f"homeport cluster plan {EXAMPLES}/topology.toml --out example-plan")
        self.assertEqual(len(sh("ls example-plan/hosts/*.bundle").split()), 9)
        # A commented key is valid, too.
        sh(rf"""sed -E 's/^#([a-z[])/\1/' {EXAMPLES}/topology.toml >all-keys.toml
            homeport cluster plan all-keys.toml --out all-keys-plan
            sed -E 's/^#([a-z[])/\1/' {EXAMPLES}/cluster.toml >all-keys.toml
            homeport config check --offline all-keys.toml""")

    def test_06_the_units_are_valid_and_hardened(self):
        self.assertEqual(sh("systemd-analyze verify homeport@sh-node-1.service homeport.target "
                            "2>&1"), "")
        sh("systemd-analyze security --offline=true --threshold=16 "
           "/usr/lib/systemd/system/homeport@.service")

    def test_07_host_setup_starts_a_cluster_on_a_mounted_disk(self):
        self.needs_systemd()
        machine.path("/root/topology.toml").write_text(TOPOLOGY)
        sh(f"""{INSTALL} etcd-server etcd-client
            systemctl disable --now etcd
            mkdir /srv/disk /var/lib/homeport/sh
            echo '/srv/disk /var/lib/homeport/sh none bind' >>/etc/fstab
            systemctl daemon-reload
            mount /var/lib/homeport/sh
            homeport cluster plan topology.toml --out plan
            homeport host setup plan/hosts/127.0.0.1.bundle""")
        wait_for_instances()
        self.assertEqual(show(instance_of("node"), "StatusText"), "ready")
        self.assertNotEqual(sh("ls /srv/disk"), "")
        sh(f"{OPERATOR} user create alice --home sh\n{OPERATOR} user create bob --home sh")
        self.assert_delivers(OPERATOR, "under-systemd")

    def test_08_the_processes_are_confined(self):
        self.needs_systemd()
        for unit, pid in main_pids().items():
            status = sh(f"cat /proc/{pid}/status")
            for line in (f"Uid:\t{sh('id -u homeport')}\t", "CapBnd:\t0000000000000000",
                         "NoNewPrivs:\t1", "Seccomp:\t2"):
                self.assertIn(line, status, unit)
            for path, mode in {"/etc/homeport": "ro", "/usr": "ro", "/var/lib": "ro",
                               "/var/lib/homeport": "rw", "/var/lib/homeport/sh": "rw"}.items():
                options = sh(f"findmnt --task {pid} -n -o VFS-OPTIONS --target {path} | tail -1")
                self.assertEqual(options.split(",")[0], mode, f"{unit}: {path}")

    def test_09_a_reload_signals_homeportd_and_spares_etcd(self):
        self.needs_systemd()
        before = main_pids()
        node = instance_of("node")
        sh(f"systemctl reload {instance_of('etcd')}\nsystemctl reload homeport.target")
        wait_until(lambda: "Hangup" in sh(f"journalctl --unit {node}"), "the node has reloaded")
        self.assert_delivers(OPERATOR, "after-reload")
        self.assertEqual(main_pids(), before)

    def test_10_a_process_is_restarted_after_a_kill_or_a_clean_exit(self):
        self.needs_systemd()
        for kind, signal in (("node", "KILL"), ("replica", "TERM"), ("etcd", "KILL")):
            unit = instance_of(kind)
            pid = show(unit, "MainPID")
            sh(f"kill -{signal} {pid}")
            wait_until(lambda: show(unit, "MainPID") not in (pid, "0"), f"{unit} has restarted")
            wait_for_instances()
        self.assert_delivers(OPERATOR, "after-restarts")

    def test_11_a_process_that_is_not_in_the_cluster_is_not_restarted(self):
        self.needs_systemd()
        unit = "homeport@sh-node-9.service"
        sh(f"systemctl start --no-block {unit}")
        wait_until(lambda: show(unit, "ActiveState") == "failed", "the unit has failed", 30)
        self.assertEqual((show(unit, "ExecMainStatus"), show(unit, "NRestarts")), ("78", "0"))
        sh(f"systemctl reset-failed {unit}")

    def test_12_an_upgrade_starts_and_restarts_nothing(self):
        self.needs_systemd()
        stopped = instance_of("replica")
        sh(f"systemctl stop {stopped}")
        before = main_pids()
        sh("dpkg --install homeport_*.deb")  # This runs the same scripts as an upgrade.
        self.assertEqual(main_pids(), before)
        self.assertIn("(deleted)", sh(f"readlink /proc/{before[instance_of('node')]}/exe"))
        sh(f"systemctl start {stopped}")

    def test_13_the_cluster_returns_after_a_reboot(self):
        self.needs_systemd()
        machine.stop()
        machine.start()
        wait_for_instances()
        self.assertIn("under-systemd", sh(f"{OPERATOR} sync bob"))
        self.assert_delivers(OPERATOR, "after-reboot")

    def test_14_the_target_stops_and_starts_every_process(self):
        self.needs_systemd()
        sh("systemctl stop homeport.target")
        wait_until(lambda: set(main_pids().values()) == {"0"}, "every instance has stopped")
        self.assertEqual({unit: show(unit, "Result") for unit in instances()},
                         dict.fromkeys(instances(), "success"))
        sh("systemctl start homeport.target")
        wait_for_instances()

    def test_15_removal_stops_the_processes_and_a_purge_keeps_the_data(self):
        units = [] if machine.why_no_systemd else instances()
        sh("echo kept >/var/lib/homeport/marker\napt-get remove -y -qq homeport")
        for unit in units:
            self.assertEqual(show(unit, "MainPID"), "0", unit)
        listing = "find /var/lib/homeport /etc -path '*/homeport/*' -printf '%p %u %s\\n' | sort"
        before = sh(listing)
        sh("apt-get purge -y -qq homeport")
        self.assertEqual(sh(listing), before)
        self.assertIn("/var/lib/homeport/marker", before)
        self.assertEqual(sh("find /usr /etc/systemd /var/lib/systemd -name '*homeport*'"), "")

    def test_16_a_program_uses_the_queue(self):
        sh(f"""{INSTALL} ./libhomeport-dev_*.deb cmake g++ make
            cmake -S /usr/share/doc/libhomeport-dev/examples/queue -B queue-build
            cmake --build queue-build --target append_and_read""")
        self.assertIn("read 6: five", sh("queue-build/append_and_read /tmp/queue"))

    def test_17_a_program_uses_the_client(self):
        sh(f"""cmake -S client_program -B client-build
            cmake --build client-build
            {INSTALL} ./homeport_*.deb
            homeport up --data /tmp/client --regions sh --shards 2 --base-port 9100 --detach""")
        self.assertEqual(sh("timeout 120 client-build/hello tcp://127.0.0.1:9100"), "sender: hello")
        sh("homeport down --data /tmp/client\napt-get purge -y -qq homeport libhomeport-dev")
        self.assertEqual(sh("find /usr -iname '*homeport*'"), "")


def main():
    global machine
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("packages", type=Path)
    parser.add_argument("--base", type=Path, help="copy this root instead of running debootstrap")
    arguments = parser.parse_args()
    if os.geteuid() != 0:
        print("SKIPPED: debootstrap and systemd-nspawn need root")
        return 0

    work = Path(tempfile.mkdtemp(prefix="homeport-deb-test-", dir="/var/tmp"))
    machine = Machine(work / "root")
    if arguments.base:
        run(["cp", "--archive", arguments.base, machine.root])
    else:
        machine.create()
    packages = [shutil.copy(package, machine.path("/root")) for name in
                ("homeport", "libhomeport-dev")
                for package in arguments.packages.glob(f"{name}_{VERSION}-*.deb")]
    if len(packages) != 2:
        shutil.rmtree(work)
        parser.error(f"{arguments.packages} must have both packages of version {VERSION}")
    shutil.copytree(HERE / "client_program", machine.path("/root/client_program"))
    machine.download(*(f"/root/{Path(package).name}" for package in packages),
                     "etcd-server", "etcd-client", "cmake", "g++", "make")
    try:
        machine.start()
        result = unittest.main(argv=sys.argv[:1], exit=False, verbosity=2, failfast=True).result
        if not result.wasSuccessful() and not machine.why_no_systemd:
            print(sh("journalctl --lines 60 --unit 'homeport@*' || true"))
    finally:
        machine.stop()
    if not result.wasSuccessful():
        print(f"The machine's files are kept in {work}")
        return 1
    shutil.rmtree(work)
    return 0


if __name__ == "__main__":
    sys.exit(main())
