"""Follows docs/operate/deployment.md on nine hosts and an operator's machine, then operates them.

    deployment_test.py PACKAGES_DIR [--base DIR]

The topology and the commands come from the page, and run as written. The first line of a block of
commands says where it runs. The machines are containers with the real package, systemd and ssh, on
a network of their own. The tests build on each other and run in the order of their names. They need
root, and are skipped if systemd-nspawn cannot boot here; with CI=true that is a failure.
"""

import argparse
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import tomllib
import unittest
from pathlib import Path

from fleet import Fleet, on_all, prepare
from machine import Machine, run

PAGE = Path(__file__).resolve().parents[2] / "docs/operate/deployment.md"
OPERATOR = "10.0.0.1"
EVERYWHERE = "# On every machine:\n"
AT_OPERATOR = "# On the operator's machine:\n"
# The example of a standalone gateway runs in the foreground, on a host that the plan does not have.
NOT_EXECUTED = {"Processes"}
SETUP_HOOK = "--hook 'ssh $HOMEPORT_HOST sudo homeport host setup -'"


def blocks_of(language):
    """Returns the page's code blocks in this language, by the heading that they are under."""
    blocks = {}
    for match in re.finditer(r"(?ms)^#+ ([^\n]+)$|^```(\w*)\n(.*?)^```$", PAGE.read_text()):
        if match[1]:
            heading = match[1]
        elif match[2] == language:
            blocks.setdefault(heading, []).append(match[3])
    return blocks


COMMANDS = blocks_of("sh")
TOPOLOGY, = blocks_of("toml")["2. Describe the cluster"]
ZONES = {region["name"]: region["zones"] for region in tomllib.loads(TOPOLOGY)["region"]}

fleet = None
followed = set()
delivered = []


def sh(script):
    return fleet.at(OPERATOR).user_sh(script)


def ask(command):
    return json.loads(sh(f"homeport {command} --output json"))


def running():
    return [host for host in fleet.hosts if host.process is not None]


def hosts_of(region):
    return [fleet.at(address) for address in ZONES[region].values()]


def follow(heading, machines=None):
    """Executes the commands under a heading, and returns what each block printed."""
    followed.add(heading)
    outputs = []
    for block in COMMANDS[heading]:
        if block.startswith(EVERYWHERE):
            outputs.append(on_all(machines or running(), lambda host: host.user_sh(block)))
        elif block.startswith(AT_OPERATOR):
            outputs.append(sh(block))
        else:
            raise AssertionError(f"this block does not say where it runs:\n{block}")
    return outputs


def eventually(script, seconds=300):
    """Repeats a script at the operator's machine until it succeeds."""
    deadline = time.monotonic() + seconds
    while True:
        try:
            return sh(script)
        except AssertionError:
            if time.monotonic() > deadline:
                raise
            time.sleep(1)


def wait_until_whole():
    eventually("homeport status --check")


def processes_of(hosts):
    """Returns the main pid of each unit that runs on the hosts, by process name."""
    shown = "\n\n".join(on_all(hosts, lambda host: host.sh(
        "systemctl show --property Id,MainPID --state active,activating 'homeport@*'")))
    return {re.search(r"Id=homeport@(.+)\.service", unit)[1]: re.search(r"MainPID=(\d+)", unit)[1]
            for unit in shown.split("\n\n") if unit}


def install_new_machine(address):
    host = fleet.add(address)
    host.power_on()
    follow("1. Install the package", [host])
    return host


class DeploymentTest(unittest.TestCase):
    def assert_delivers(self, text):
        """Sends a message, and checks that bob has it and all earlier ones exactly once."""
        sh(f"homeport send --timeout 60 --from alice --to bob {text}")
        delivered.append(text)
        eventually(f"homeport sync bob | grep {text}")
        self.assertEqual([message["text"] for message in ask("sync bob")["messages"]], delivered)

    def test_01_the_package_is_installed(self):
        follow("1. Install the package")
        for host in running():
            self.assertEqual(host.sh("systemctl is-active etcd || true"), "inactive")

    def test_02_the_plan_is_what_the_page_shows(self):
        sh(f"cat >topology.toml <<'END'\n{TOPOLOGY}END")
        printed, = follow("3. Plan it")
        sample, = blocks_of("")["3. Plan it"]
        self.assertTrue(printed.startswith(sample.removesuffix("...\n")), printed)
        ports = set(re.findall(r':(\d+)"', sh("cat plan/cluster.toml")))
        self.assertEqual(ports, set(re.findall(r"(?m)^\| (\d+) \|", PAGE.read_text())))

    def test_03_the_hosts_are_set_up(self):
        follow("4. Set up the hosts")
        status, = follow("5. Check it")
        for region in ZONES:
            self.assertRegex(status, rf"(?m)^{region} +ready\b")
        wait_until_whole()

    def test_04_a_message_crosses_regions(self):
        _, looked_up = follow("6. Send a message")
        self.assertEqual(json.loads(looked_up)["account"]["home"], "sh")
        delivered.append("Hello from sh")
        self.assert_delivers("second")

    def test_05_the_cluster_is_secure(self):
        curl = "curl --silent --max-time 20 --output /dev/null --write-out '%{http_code}'"
        host = ZONES["sh"]["a"]
        lookup = f"{host}:7103/v1/names/user/bob"
        self.assertEqual(sh(f"{curl} --cacert plan/certs/ca.crt https://{lookup}"), "401")
        self.assertNotEqual(sh(f"{curl} http://{lookup} || true"), "200")
        etcd = f"{curl} --cacert plan/certs/etcd/ca.crt https://{host}:7106/version"
        self.assertEqual(sh(f"{etcd} || true"), "000")
        self.assertEqual(sh(f"{etcd} --cert plan/certs/etcd/client.crt "
                            "--key plan/certs/etcd/client.key"), "200")
        for host in (host for region in ZONES for host in hosts_of(region)):
            own = {f"{name}.key" for name in processes_of([host]) if "etcd" not in name}
            keys = host.sh("find /etc/homeport -name '*.key' -printf '%f\\n'").split()
            self.assertEqual(set(keys), own | {"client.key"})
            self.assertEqual(host.sh("find /etc/homeport -type f -perm /o+r"), "")

    def test_06_a_rolling_restart_applies_a_setting(self):
        hosts = [host for region in ZONES for host in hosts_of(region)]
        before = processes_of(hosts)
        sh("sed -i '1a user_rate = 50' plan/cluster.toml")
        self.assertFalse(ask("status")["configs_agree"])
        follow("Changing a setting")
        self.assertTrue(ask("status")["configs_agree"])
        after = processes_of(hosts)
        self.assertEqual({name for name in before if after[name] != before[name]},
                         {name for name in before if "etcd" not in name})
        self.assert_delivers("after-the-restart")

    def test_07_a_wiped_host_is_replaced(self):
        address = ZONES["sh"]["a"]
        fleet.at(address).power_off()
        self.assert_delivers("without-a-zone")
        install_new_machine(address)
        with self.assertRaisesRegex(AssertionError, "has run before"):
            sh(f"homeport cluster apply --host {address} {SETUP_HOOK}")
        follow("With the same address")
        wait_until_whole()
        eventually("homeport zone check sh/b")  # It passes only if zone a can stand in.
        self.assert_delivers("on-the-new-host")

    def test_08_a_host_is_replaced_under_a_new_address(self):
        fleet.at(ZONES["ca"]["c"]).power_off()
        ZONES["ca"]["c"] = install_new_machine("10.0.3.4").address
        follow("With a new address")
        wait_until_whole()
        eventually("homeport zone check ca/a")
        sh("homeport config check --strict")
        self.assert_delivers("at-the-new-address")

    def test_09_a_region_fails_over_and_comes_back(self):
        others = hosts_of("hk") + hosts_of("ca")
        before = processes_of(others)
        # A second operator has only the files that the page lists.
        sh("""homeport cert issue ben --role admin --out ben
            cd plan
            cp --parents cluster.toml certs/ca.crt certs/etcd/{ca.crt,client.crt,client.key} ~/ben
            """)
        as_ben = "homeport --config ben/cluster.toml --cert ben/ben.crt"
        on_all(hosts_of("sh"), lambda host: host.power_off())
        sh(f"{as_ben} region failover apply sh --to hk --confirm=sh")
        self.assert_delivers("from-the-successor")

        on_all(hosts_of("sh"), lambda host: host.power_on())
        former = ask(f"region rejoin sh {SETUP_HOOK}")["former"]
        sh("homeport region failback sh")
        sh(f"homeport region remove {former} --confirm={former} {SETUP_HOOK}")
        wait_until_whole()
        self.assertEqual(ask("user show alice")["home"], "sh")
        self.assert_delivers("home-again")
        self.assertEqual(processes_of(others), before)
        self.assertEqual([name for name in processes_of(hosts_of("sh"))
                          if re.fullmatch(r"sh-[a-z]+-\d", name)], [])
        self.assertTrue(ask("verify")["equal"])
        sh(f"{as_ben} config pull")
        eventually(f"{as_ben} config check", 120)  # The nodes learn of the removal by themselves.

    def test_10_no_command_of_the_page_was_left_out(self):
        self.assertEqual(followed, set(COMMANDS) - NOT_EXECUTED)


def run_tests(work):
    """Boots the machines and runs the tests. Returns the exit status."""
    global fleet
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    fleet = Fleet(work / "machines", Machine(work / "base"))
    try:
        try:
            fleet.add(OPERATOR).power_on()
        except (AssertionError, OSError) as error:
            print(f"SKIPPED: systemd cannot boot here: {error}")
            return 1 if os.environ.get("CI") == "true" else 0
        on_all([fleet.add(address) for zones in ZONES.values() for address in zones.values()],
               lambda host: host.power_on())
        result = unittest.main(argv=sys.argv[:1], exit=False, verbosity=2, failfast=True).result
        if result.wasSuccessful():
            return 0
        for host in running():
            (work / f"{host.address}.log").write_text(host.sh("journalctl"))
        return 1
    finally:
        fleet.close()


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("packages", type=Path)
    parser.add_argument("--base", type=Path, help="copy this root instead of running debootstrap")
    parser.add_argument("--inside", type=Path, help=argparse.SUPPRESS)
    arguments = parser.parse_args()
    if arguments.inside:
        return run_tests(arguments.inside)
    if os.geteuid() != 0:
        print("SKIPPED: debootstrap and systemd-nspawn need root")
        return 0
    packages = list(arguments.packages.glob("homeport_*.deb"))
    if len(packages) != 1:
        parser.error(f"{arguments.packages} must have one homeport_*.deb; run `make deb`")

    work = Path(tempfile.mkdtemp(prefix="homeport-deployment-test-", dir="/var/tmp"))
    base = Machine(work / "base")
    if arguments.base:
        run(["cp", "--archive", arguments.base, base.root])
    else:
        base.create()
    prepare(base, packages[0])
    # The bridge and the overlays end with these namespaces, and no machine can reach the outside.
    if subprocess.call(["unshare", "--net", "--mount", sys.executable, "-B", *sys.argv,
                        "--inside", work]) != 0:
        print(f"The machines' files and journals are kept in {work}")
        return 1
    shutil.rmtree(work)
    return 0


if __name__ == "__main__":
    sys.exit(main())
