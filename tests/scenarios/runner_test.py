"""The runner's own parts: the check sees what it is for, scenarios are read or refused, a seed makes the same mix."""

import glob
import os
import shutil
import socket
import tempfile
import threading
import tomllib
import types
import unittest
import unittest.mock
from unittest import mock

HERE = os.path.dirname(os.path.abspath(__file__))

import backend_docker  # noqa: E402
import check  # noqa: E402
import harness  # noqa: E402
import next_life  # noqa: E402
import nodes  # noqa: E402
import overlay  # noqa: E402
import report  # noqa: E402
import run  # noqa: E402
import sampler  # noqa: E402
import scenario as sc  # noqa: E402
import table  # noqa: E402
from backend_docker import elsewhere  # noqa: E402
from load import Client, Load, Op  # noqa: E402


def empty_cluster(test):
    cluster = harness.Cluster(create=False, secure=False)
    test.addCleanup(shutil.rmtree, cluster.root)
    return cluster


def a_load():
    """a sends 1 to b, 2 to the group and 3 to b; 4 was never acknowledged."""
    load = Load.__new__(Load)
    ops = [Op("a", 1, "b", 0, 1), Op("a", 2, "g", 1, 2), Op("a", 3, "b", 2, 3), Op("a", 4, "b", 3)]
    load.group = "g"
    load.began, load.ended = 0, 10
    load.clients = [types.SimpleNamespace(ops=ops, born="sh", user="a", moved=lambda: False, puts={})]
    return load


def got(number, is_group=False, text=0):
    return ("a", number, is_group, text)


GOOD = {"a": [], "b": [got(1), got(2, True), got(3)]}
KINDS = ("lost", "doubled", "altered", "out_of_order", "strange")


class RemovalTest(unittest.TestCase):
    def remove_all(self, error):
        backend = unittest.mock.Mock(project="ours")
        backend.compose.side_effect = AssertionError(error)
        backend.docker.side_effect = lambda *args: b"disk" if args[:2] == ("volume", "ls") else b""
        backend_docker.DockerBackend.remove_all(backend)
        return backend

    def test_a_network_that_the_engine_keeps_fails_no_run_and_keeps_no_data(self):
        self.remove_all("network ours has active endpoints").docker.assert_called_with("volume", "rm", "disk")

    def test_other_errors_do(self):
        self.assertRaises(AssertionError, self.remove_all, "no engine")


class CheckTest(unittest.TestCase):
    def kinds(self, **inboxes):
        counts, findings = check.compare(a_load(), GOOD | inboxes)
        self.assertEqual(bool(findings), any(counts[k] for k in KINDS))
        return {kind for kind in KINDS if counts[kind]}

    def test_all_is_well(self):
        self.assertEqual(self.kinds(), set())
        counts, _ = check.compare(a_load(), GOOD)
        self.assertEqual((counts["acknowledged"], counts["without_outcome"]), (3, 1))

    def test_without_an_acknowledgement_both_are_right(self):
        self.assertEqual(self.kinds(b=GOOD["b"] + [got(4)]), set())

    def test_lost(self):
        self.assertEqual(self.kinds(b=GOOD["b"][1:]), {"lost"})
        self.assertEqual(self.kinds(b=[m for m in GOOD["b"] if not m[2]]), {"lost"})

    def test_doubled(self):
        self.assertEqual(self.kinds(b=GOOD["b"] + [got(3)]), {"doubled"})

    def test_out_of_order(self):
        self.assertEqual(self.kinds(b=[got(3), got(2, True), got(1)]), {"out_of_order"})

    def test_who_moved_has_no_order(self):
        load = a_load()
        load.clients[0].moved = lambda: True
        counts, _ = check.compare(load, GOOD | {"b": [got(3), got(2, True), got(1)]})
        self.assertEqual((counts["out_of_order"], counts["moved"]), (0, 1))

    def test_messages_tell_their_order_whoever_moved(self):
        load = a_load()
        load.clients[0].moved = lambda: True
        late = [(*got(3), (0, 1, 5)), (*got(1), (0, 0, 8)), (*got(2, True), (0, 0, 9))]
        self.assertEqual(check.compare(load, GOOD | {"b": late})[0]["out_of_order"], 0)
        late[0] = (*got(3), (0, 0, 5))
        self.assertEqual(check.compare(load, GOOD | {"b": late})[0]["out_of_order"], 1)

    def test_strange(self):
        self.assertEqual(self.kinds(a=[got(1)]), {"strange"})
        self.assertEqual(self.kinds(b=GOOD["b"] + [got(9)]), {"strange"})

    def test_altered(self):
        self.assertEqual(self.kinds(b=GOOD["b"][:2] + [got(3, text=7)]), {"altered"})

    def test_unanswered(self):
        load = a_load()
        load.clients[0].puts = {"k": [(1, False), (2, True)], "l": [(3, False)]}
        self.assertEqual(check.unanswered(load), ["unanswered: message 4 of a, after 0 attempts", "unanswered: record l of a, number 3"])

    def test_silence(self):
        load = a_load()
        self.assertEqual(load.silence("sh"), 7)
        scenario = types.SimpleNamespace(serves=[("sh", 0, 2), ("sh", 4, 9)], stalls=["sh"])
        self.assertEqual(check.serves(load, scenario), ["silent: sh acknowledged nothing from 4 s to 9 s"])
        load.clients.append(types.SimpleNamespace(ops=[Op("d", 1, "b", 1, 2)], born="sh", user="d"))
        load.clients.append(types.SimpleNamespace(ops=[Op("e", 1, "b", 1, 5)], born="sh", user="e"))
        self.assertEqual(check.serves(load, scenario), ["silent: sh acknowledged nothing to e from 0 s to 2 s",
                                                        "silent: sh acknowledged nothing to a, d from 4 s to 9 s"])
        scenario = types.SimpleNamespace(serves=[], stalls=["hk"])
        load.clients.append(types.SimpleNamespace(ops=[Op("c", n, "b", n, n) for n in range(1, 10)], born="hk"))
        self.assertEqual(len(check.serves(load, scenario)), 1)


class RecordsTest(unittest.TestCase):
    def test_a_record_is_what_was_acknowledged_last_or_later(self):
        load = a_load()
        load.clients[0].puts = {"k": [(1, True), (4, True), (6, False)]}
        self.assertEqual(check.compare_records(load, {"a": {"k": 4}}), (2, []))
        self.assertEqual(check.compare_records(load, {"a": {"k": 6}}), (2, []))
        for wrong in ({"k": 1}, {"k": 7}, {}):
            self.assertEqual(len(check.compare_records(load, {"a": wrong})[1]), 1, wrong)


class EverywhereTest(unittest.TestCase):
    def findings(self, in_hk):
        backend = mock.Mock()
        backend.homeport.return_value = types.SimpleNamespace(returncode=0, stdout=b"", stderr=b"")
        rows = {"sh": (GOOD["b"], {"k": 1}), "hk": in_hk}

        def read_in(_backend, region, _user):
            self.assertEqual(backend.homeport.call_args.args[-2:], ("--to", region))
            return rows[region]

        this = run.Run(None, backend, "", 1)
        this.live = list(rows)
        load = types.SimpleNamespace(users=[("sh", "b", "bob")])
        with mock.patch.object(check, "read_in", read_in), mock.patch.object(this, "tell"):
            return this.read_everywhere(load, {"b": GOOD["b"]}, {"b": {"k": 1}})

    def test_the_same_everywhere(self):
        self.assertEqual(self.findings((GOOD["b"], {"k": 1})), [])

    def test_a_difference_is_reported(self):
        self.assertEqual(self.findings((GOOD["b"][1:], {"k": 2})),
                         ["differing: hk has other messages of b (2) than its home (3)",
                          "differing: hk has other records of b (1) than its home (1)"])
        self.assertEqual(len(self.findings((GOOD["b"][::-1], {"k": 1}))), 1)


class ClientTest(unittest.TestCase):
    def test_follows_the_newest_home(self):
        client = Client(None, "sh", "a", "1", 7)
        self.assertFalse(client.moved())
        told = lambda region, move: {"region": region, "epoch": {"takeover": 0, "move": move}}  # noqa: E731
        self.assertEqual(client.follow(told("hk", 2)), 0)
        self.assertGreater(client.follow(told("sh", 1)), 0, "the old home is named by who has not heard")
        self.assertEqual((client.region, client.moved()), ("hk", True))

    def test_who_is_served_elsewhere_has_moved(self):
        client = Client(None, "sh", "a", "1", 7)
        client.connection = types.SimpleNamespace(request=lambda *_: (200, {}))
        client.attempt("POST", "/v1/send", {})
        self.assertFalse(client.moved())
        client.at = "hk"
        client.attempt("POST", "/v1/send", {})
        self.assertTrue(client.moved())


    def test_who_is_not_let_in_tries_every_door(self):
        doors = {"sh": ["1", "2"], "hk": ["3"]}
        load = types.SimpleNamespace(chat=[["hello"]], backend=types.SimpleNamespace(regions=doors, doors=doors.get))
        client = Client(load, "sh", "a", "1", 7)
        tried = []
        for _ in range(4):
            tried.append(doors[client.at][client.door % len(doors[client.at])])
            client.try_next_door()
        self.assertEqual((set(tried[:2]), tried[2], client.at), ({"1", "2"}, "3", "sh"))


class BrokenRunTest(unittest.TestCase):
    def test_it_ends_its_clients_and_reports(self):
        class Broken:
            name = "process"
            regions = {"sh": {"http": ""}}

            def kill(self, name):
                raise AssertionError("no such process")

            def wan(self, _):
                return {"lines": []}

            def __getattr__(self, _):
                return lambda *args, **more: None

        stopped = []
        fake = types.SimpleNamespace(ended=None, began=0, users=[], clients=[], clients_count=lambda: 0, start=lambda: None,
                                     silence=lambda _: 0, end=lambda patience=9: stopped.append(patience) or setattr(fake, "ended", 1))
        scenario = sc.Scenario("broken", "", 0, 1, 1, 1, [sc.Fault(-1e9, "kill", ["x"])], [], [], [], {}, None)
        with tempfile.TemporaryDirectory() as folder, mock.patch.object(run.l, "Load", lambda *_: fake):
            findings = run.Run(scenario, Broken(), folder, 1).play()
            self.assertEqual((findings, stopped), (["failed: no such process"], [0]))
            with open(os.path.join(folder, "report.json")) as file:
                self.assertIn("s late: this machine is too busy", file.read())
            self.assertTrue(os.path.exists(os.path.join(folder, "report.html")))


class OrderTest(unittest.TestCase):
    def test_a_region_rejoins_when_it_was_taken_over(self):
        class Failover:
            command = "region failover"
            looks = 0

            @property
            def done(self):
                self.looks += 1
                return self.looks > 2

        failover, rejoined = Failover(), []
        this = run.Run(None, types.SimpleNamespace(rejoin=lambda *which: rejoined.append((which, failover.looks))), "", 1)
        this.orders = [failover]
        this.act(sc.Fault(0, "rejoin", [], "sh hk"))
        self.assertEqual(rejoined, [(("sh", "hk"), 3)])


class SamplerTest(unittest.TestCase):
    def test_who_dies_while_it_answers_has_not_answered(self):
        with socket.create_server(("127.0.0.1", 0)) as server:
            def answer():
                with server.accept()[0] as client:
                    client.recv(4096)
                    client.sendall(b"HTTP/1.0 200 OK\r\nContent-Length: 9\r\n\r\nab")
            thread = threading.Thread(target=answer)
            thread.start()
            backend = run.backend_process.ProcessBackend(empty_cluster(self), sc.random_mix(1, 60))
            self.assertIsNone(backend.answers(f"127.0.0.1:{server.getsockname()[1]}", "/metrics"))
            thread.join()

    def test_late(self):
        self.assertEqual(sampler.late({"sh<hk": [24.0, 90]}, {"sh<hk": 25}), [])
        self.assertEqual(len(sampler.late({"sh<hk": [26.0, 90]}, {"sh<hk": 25, "hk<sh": 25})), 2)

    def test_catch_up(self):
        samples = [{"at": at, "lag": {"sh<hk": lag, "hk<sh": 50}, "bytes_out": {"hk>sh": sent, "sh>hk": 0}}
                   for at, lag, sent in ((0, 0, 0), (1, 900, 0), (2, 1000, 0), (3, 400, 500_000), (4, 10, 1_000_000))]
        self.assertEqual(sampler.catch_up(samples, "sh", 2),
                         {"entries": 1000, "seconds": 2, "entries_per_s": 500, "share": 0.04, "mbit_per_s": {"hk>sh": 4.0}})
        self.assertEqual(sampler.catch_up(samples[:1], "sh", 0), {"entries": 0, "seconds": 0})

    def test_replication(self):
        head = 'homeport_region_replication_seconds_bucket{from="hk",region="sh",le='
        text = "\n".join(f'{head}"{le}"}} {count}' for le, count in (("0.01", 0), ("0.02", 50), ("0.03", 98), ("+Inf", 100)))
        self.assertEqual(sampler.replication_ms({"sh": text, "hk": None}), {"sh<hk": [20.0, 30.0]})


class ScenarioTest(unittest.TestCase):
    def read(self, text, off=None):
        with tempfile.NamedTemporaryFile("w", suffix=".toml") as file:
            file.write(text)
            file.flush()
            return sc.read(file.name, off)

    def test_every_scenario_of_docker_can_be_read(self):
        files = glob.glob(os.path.join(HERE, "..", "..", "docker", "scenarios", "*.toml"))
        self.assertGreater(len(files), 10)
        for path in files:
            scenario = sc.read(path)
            self.assertTrue(scenario.what, path)
            self.assertLess(max([f.at for f in scenario.faults], default=0), scenario.seconds, path)
            for off in scenario.off:
                self.assertTrue(sc.read(path, off).finding, path)

    def test_the_topology_is_laid_and_healing_restores_it(self):
        line = {"from": "sh", "to": "hk", "delay_ms": 15.0, "jitter_ms": 2.0, "mbit_per_s": 20.0}
        backend = mock.Mock(**{"wan.return_value": {"lines": [line]}})
        scenario = self.read('[topology]\n"sh<>*" = {jitter_ms = 2, mbit_per_s = 20}\n')
        this = run.Run(scenario, backend, "", 1)
        this.lay_lines()
        this.heal()
        self.assertEqual([call.args[0] for call in backend.wan.call_args_list],
                         ["set sh<>* jitter_ms=2 mbit_per_s=20", "status", "heal *<>*",
                          "set sh>hk delay_ms=15 jitter_ms=2 mbit_per_s=20"])

    def test_a_bad_topology_is_refused(self):
        for text, words in (("1", "must be a table"),
                            ('{"sh<>tk" = {delay_ms = 1}}', "sh<>tk: names no lines"),
                            ('{"sh>sh" = {delay_ms = 1}}', "names no lines"),
                            ('{"sh>hk" = 1}', "needs some of delay_ms"),
                            ('{"sh>hk" = {loss = 1}}', "key loss is unknown"),
                            ('{"sh>hk" = {delay_ms = -1}}', "from 0 to 60000"),
                            ('{"sh>hk" = {mbit_per_s = 0.5}}', "a whole number")):
            with self.assertRaisesRegex(sc.BadScenario, f"topology: .*{words}"):
                self.read(f"topology = {text}\n")

    def test_repeats_a_fault(self):
        scenario = self.read('[[fault]]\nat = 1\ndo = "kill"\ntarget = "sh"\nevery = 2\nuntil = 5\n')
        self.assertEqual([(f.at, f.target) for f in scenario.faults], [(1, ["sh"]), (3, ["sh"]), (5, ["sh"])])

    def test_a_protection_that_is_off(self):
        text = ('[[fault]]\nat = 1\ndo = "kill"\ntarget = "sh"\n[[fault]]\nat = 2\ndo = "start"\ntarget = "sh"\n'
                '[off.start]\nfinding = "silent"\ndrop = ["start"]\n')
        scenario = self.read(text, "start")
        self.assertEqual(([f.do for f in scenario.faults], scenario.finding), (["kill"], "silent"))
        with self.assertRaises(sc.BadScenario):
            self.read(text, "stop")

    def test_a_bug_is_for_processes(self):
        scenario = self.read('[off.forward]\nfinding = "lost"\nbug = "forwards-nothing"\n', "forward")
        self.assertEqual((scenario.bug, scenario.needs), ("forwards-nothing", ["process"]))

    def test_what_is_not_known_is_refused(self):
        for text in ("colour = 1\n", "load = {colour = 1}\n", "[[fault]]\nat = 1\n", '[[fault]]\nat = 1\ndo = "dance"\n',
                     '[[fault]]\nat = 1\ndo = "kill"\n', '[[fault]]\nat = 1\ndo = "wan"\ntarget = "sh"\n'):
            with self.assertRaises(sc.BadScenario, msg=text):
                self.read(text)

    def test_a_seed_makes_one_mix_and_every_fault_ends(self):
        ends = {"kill": "start", "pause": "resume"}
        taken_over = 0
        for seed in range(200):
            mix = sc.random_mix(seed, 60)
            self.assertEqual(mix.faults, sc.random_mix(seed, 60).faults)
            away = {}  # region: target
            for fault in mix.faults:
                self.assertLess(fault.at, 60)
                if fault.do in ("wan", "lose_disk"):
                    continue
                if fault.do == "order":
                    taken_over += 1
                    continue
                if len(fault.target) > 1:  # all of a region, for good
                    self.assertNotIn(fault.target[0], away)
                    continue
                target, = fault.target
                region = target.split("-")[0]
                if fault.do in ends:
                    self.assertNotIn(region, away, f"seed {seed}: two are away in {region}")
                    away[region] = (target, ends[fault.do])
                else:
                    self.assertEqual(away.pop(region), (target, fault.do))
            self.assertEqual(away, {})
        self.assertTrue(40 < taken_over < 100)


# Of one replica per region.
CLUSTER = """
[[region]]
name = "sh"
incarnation = 1
gateway = "tcp://10.78.11.10:7100"
http = "10.78.11.10:7101"

[[region.replica]]
endpoint = "tcp://10.78.11.11:7103"
http = "10.78.11.11:7104"

[[region]]
name = "hk"
incarnation = 2
gateway = "tcp://10.78.21.10:7109"

[[path]]
from = "sh"
to = "tcp://10.78.21.10:7109"
via = "tcp://10.78.11.2:7130"

[[path]]
from = "hk"
to = "tcp://10.78.11.11:7103"
via = "tcp://10.78.21.2:7131"
"""


class ContainersTest(unittest.TestCase):
    def test_every_scenario_runs_in_containers(self):
        options = types.SimpleNamespace(backend="docker")
        with mock.patch.object(run.os, "geteuid", lambda: 1000), mock.patch.object(run.backend_process, "FAKETIME", "/none"):
            for path in glob.glob(os.path.join(table.SCENARIOS, "*.toml")):
                scenario = sc.read(path)
                self.assertEqual((run.kind_of(scenario, options), run.why_not(scenario, options)), ("docker", None), path)

    def test_only_what_a_scenario_needs_is_changed(self):
        def of(*faults, **more):
            scenario = types.SimpleNamespace(faults=list(faults), cluster={}, nodes=0, **more)
            return overlay.of(scenario, ("sh", "hk"))

        self.assertEqual(set(of(sc.Fault(1, "kill", ["sh"]))["services"]), {"wan"})
        clocks = of(sc.Fault(1, "clock", [], "hk -60"))["services"]
        self.assertEqual(set(clocks), {"wan", "hk", "hk-replica-1", "hk-replica-2", "hk-replica-3", "hk-gateway"})
        disks = of(sc.Fault(1, "fill_disk", ["sh-replica-2"]))
        self.assertEqual((set(disks["services"]), set(disks["volumes"])), ({"wan", "init", "disks"}, {"sh-replica-2"}))

    def test_a_region_has_two_lives(self):
        text, former = next_life.begin(CLUSTER, "sh", elsewhere)
        config = tomllib.loads(next_life.add_paths(text, "sh", former, elsewhere))
        lives = {one["name"]: one for one in config["region"]}
        self.assertEqual(list(lives), ["sh", "hk", "sh-1"])
        self.assertEqual([(lives[name]["incarnation"], lives[name]["directory"], lives[name]["gateway"], lives[name]["replica"][0]["endpoint"])
                          for name in ("sh", "sh-1")],
                         [(4, "sh-4", "tcp://10.78.11.10:7100", "tcp://10.78.11.21:7103"), (1, "sh", "tcp://10.78.11.20:7100", "tcp://10.78.11.11:7103")])
        self.assertEqual([tuple(path.values()) for path in config["path"][2:]],
                         [("sh-1", "tcp://10.78.21.10:7109", "tcp://10.78.11.2:7132"), ("hk", "tcp://10.78.11.21:7103", "tcp://10.78.21.2:7133")])

    def test_addresses_are_given_once(self):
        """Of a daemon and its former life, in all of its networks."""
        taken = [one["ipv4_address"] for region, place in (("sh", 11), ("hk", 21), ("ca", 31)) for who in (10, 20)
                 for one in overlay.networks(region, f"10.78.{place}.{who}", "").values()]
        taken += [f"10.78.40.1{number}" for number in (1, 2, 3)]  # etcd
        self.assertEqual(len(set(taken)), 3 * 2 * 4 + 3)
        self.assertIn("10.78.40.20", taken)


class SecurityTest(unittest.TestCase):
    def test_containers_are_secure_unless_told_or_too_old(self) -> None:
        for given, expected in (({}, True), ({"plain": True}, False),
                                ({"upgrade_from": "new"}, True), ({"upgrade_from": "old"}, False),
                                ({"backend": "process"}, False),
                                ({"backend": "process", "secure": True}, True)):
            usual = {"backend": "docker", "secure": False, "plain": False, "upgrade_from": None}
            with mock.patch.object(run, "knows_tls", lambda programs: programs == "new"):
                self.assertEqual(run.is_secure(types.SimpleNamespace(**usual | given)), expected,
                                 given)

    def test_a_user_sends_its_own_token_and_not_that_of_the_service(self) -> None:
        cluster = empty_cluster(self)
        self.assertEqual(cluster.api("h:1").always, {})
        cluster.service = "service"
        self.assertEqual(cluster.api("h:1", "user").always, {"Authorization": "Bearer user"})
        self.assertEqual(cluster.api("h:1").always, {"Authorization": "Bearer service"})


class NodesTest(unittest.TestCase):
    def read(self, *faults: str, head: str = "nodes = 3") -> sc.Scenario:
        tables = ", ".join(f"{{at = {at}, {fault}}}" for at, fault in enumerate(faults))
        return ScenarioTest().read(f"{head}\nfault = [{tables}]\n")

    def test_a_fault_must_suit_the_shape_of_its_region(self) -> None:
        for head, fault, words in (
                ("nodes = 2", 'do = "kill", target = "wan"', "must be 3"),
                ("", 'do = "kill", target = "sh-node-1"', "needs nodes = 3"),
                ("", 'do = "convert", command = "tk"', "not a region that is one daemon"),
                ("", 'do = "kill", target = "sh", wait = true', "only an order"),
                ("nodes = 3", 'do = "kill", target = "sh"', "there is no sh;"),
                ("nodes = 3", 'do = "kill", target = "sh-zone-d"', "there is no sh-zone-d"),
                ("nodes = 3", 'do = "kill", target = "sh-etcd-1"', "only with needs"),
                ("nodes = 3", 'do = "lose_disk", target = "sh-zone-a"', "the disk of"),
                ("nodes = 3", 'do = "fill_disk", target = "sh-node-1"', "the disk of"),
                ("nodes = 3", 'do = "convert", command = "sh"', "not a region that is one daemon"),
                ("nodes = 3", 'do = "rejoin", command = "sh hk"', "cannot rejoin")):
            with self.assertRaisesRegex(sc.BadScenario, words):
                self.read(fault, head=head)

    def test_a_region_has_nodes_from_its_conversion_on(self) -> None:
        convert, kill = 'do = "convert", command = "sh"', 'do = "kill", target = "sh-node-2"'
        self.assertEqual(str(self.read(convert, kill, head="").faults[0]),
                         "sh is converted to nodes")
        self.assertRaises(sc.BadScenario, self.read, kill, convert, head="")

    def test_a_zone_is_killed_with_one_command(self) -> None:
        with mock.patch.object(backend_docker.DockerBackend, "docker") as docker:
            backend = backend_docker.DockerBackend(empty_cluster(self), self.read())
            backend.containers = {name: name for name in (
                *overlay.processes("sh", with_nodes=True), *nodes.etcd_members("sh"))}
            backend.kill("sh-zone-a")
            backend.pause("sh-zone-b")
        self.assertEqual([call.args for call in docker.call_args_list],
                         [("kill", "sh-node-1", "sh-replica-1", "sh-etcd-1", "sh-gateway"),
                          ("pause", "sh-node-2", "sh-replica-2", "sh-etcd-2")])

    def test_the_embedded_regional_store_is_in_no_zone(self) -> None:
        backend = run.backend_process.ProcessBackend(empty_cluster(self), self.read())
        self.assertEqual(backend.members("hk-zone-c"), ["hk-node-3", "hk-replica-3"])

    def test_clients_know_all_nodes_and_the_gateway(self) -> None:
        backend = run.backend_process.ProcessBackend(empty_cluster(self), self.read())
        backend.regions = {"sh": {"api": "1", "node": [{"api": api} for api in "123"]}}
        backend.gateway_apis = {name: name for name in backend.gateways}
        self.assertEqual(backend.doors("sh"), ["1", "2", "3", "sh-gateway"])

    def test_an_order_that_is_waited_for_is_done_before_the_next_fault(self) -> None:
        backend = mock.Mock()
        backend.homeport.side_effect = [
            types.SimpleNamespace(returncode=code, stdout=b"", stderr=b"") for code in (1, 0)]
        this = run.Run(None, backend, "", 1)
        with mock.patch.object(this, "tell"):
            this.act(self.read('do = "order", command = "node drain sh/2", wait = true').faults[0])
        self.assertTrue(this.orders[0].done)

    def test_a_conversion_adds_nodes_and_paths_to_one_region(self) -> None:
        addresses = [{"gateway": "tcp://10.78.11.10:7100"}, {"gateway": "b"}, {"gateway": "c"}]
        path = '[[path]]\nfrom = "hk"\nto = "tcp://10.78.11.10:7100"\nvia = "wan"\n'
        numbers = iter("12")
        config = tomllib.loads(nodes.add_to_config(CLUSTER + path, "sh", {"kind": "etcd"},
                                                   addresses, lambda via: via + next(numbers)))
        sh, hk = config["region"]
        self.assertEqual([tuple(node.values()) for node in sh["node"]],
                         [(1, "a", "tcp://10.78.11.10:7100"), (2, "b", "b"), (3, "c", "c")])
        self.assertEqual((sh["store"], "node" in hk), ({"kind": "etcd"}, False))
        self.assertEqual([tuple(path.values()) for path in config["path"][3:]],
                         [("hk", "b", "wan1"), ("hk", "c", "wan2")])


class ToldTest(unittest.TestCase):
    def test_an_operator_reads_what_was_done(self):
        self.assertEqual([str(sc.Fault(0, do, target, command)) for do, target, command in (
            ("kill", ["sh", "hk"], ""), ("lose_disk", ["sh-replica-1"], ""), ("clock", [], "sh -60"), ("clock", [], "sh 0"), ("rejoin", [], "sh hk"),
            ("order", [], "region failback sh"))],
            ["kill: sh, hk", "lose disk: sh-replica-1", "clocks of sh: -60 s", "clocks of sh: right again", "sh begins a new life with what hk has",
             "homeport region failback sh"])

    def test_figures(self):
        figures = TableTest.report["figures"]
        self.assertEqual(report.told(figures), ["acknowledged: 7 messages, 0 records",
                                                "longest time without an acknowledgement to users of sh 1.2 s, hk 0.1 s, ca 0.1 s",
                                                "caught up with 9 entries in 2 s"])
        self.assertEqual(len(report.told({"counts": {}, "silence_ms_max": {"sh": 1}})), 1, "of a run that broke")


class TableTest(unittest.TestCase):
    report = {"scenario": "quiet", "backend": "process", "commit": "abc", "figures": {
        "counts": dict.fromkeys(check.WRONG, 0) | {"acknowledged": 7}, "silence_ms_max": {"sh": 1234, "hk": 100, "ca": 50},
        "replication_ms": {"hk<sh": [20, 30]}, "catch_up": {"entries": 9.0, "seconds": 2, "entries_per_s": 5, "share": 0.5}}}

    def test_a_report_gives_its_rows(self):
        text = table.tables([self.report])
        for row in ("| `quiet` | processes | 7 | 0 | 1.2, 0.1, 0.1 | abc |", "| `sh` | `hk` | 20 | 30 | abc |",
                    "| `quiet` | processes | 9 | 2 | 5 | 50% | abc |"):
            self.assertIn(f"\n{row}\n", text)
        self.assertEqual(text.count("\n| `sh` | `hk` |"), 1)
        self.assertEqual(text.count("\n| `quiet` | processes |"), 2, "held, and caught up")
        self.assertEqual(table.tables([]), "")

    def test_a_random_mix_has_a_row(self):
        chaos = self.report | {"scenario": "random-7", "backend": "docker"}
        text = table.tables([chaos])
        self.assertIn("\n| `homeport-chaos --seed 7` | containers | 7 | 0 | 1.2, 0.1, 0.1 | abc |\n", text)

    def test_each_scenario_is_told_of(self):
        with open(os.path.join(table.HERE, "..", "..", "docs/internals/testing.md")) as file:
            text = file.read()
        for path in glob.glob(os.path.join(table.SCENARIOS, "*.toml")):
            self.assertRegex(text, rf"(?m)^\| .*`{os.path.basename(path)[:-5]}`.* \| .* \| .* \|$")


if __name__ == "__main__":
    unittest.main()
