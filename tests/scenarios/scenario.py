"""Scenarios: TOML files that say what is loaded, what is broken when, and what must hold. README.md has the keys."""

import dataclasses
import random
import re
import tomllib

REGIONS = ("sh", "hk", "ca")
ACTIONS = {"kill", "start", "pause", "resume", "wan", "lose_disk", "fill_disk", "free_disk", "order",
           "clock", "rejoin", "unplug", "plug", "stop", "restart", "await_ready", "convert"}
WITH_COMMAND = {"wan", "order", "clock", "rejoin", "convert"}  # instead of targets
LINE_MAX = {"delay_ms": 60_000, "jitter_ms": 60_000, "mbit_per_s": 100_000}  # as of the WAN box


class BadScenario(Exception):
    pass


@dataclasses.dataclass
class Fault:
    at: float  # seconds after the load began
    do: str
    target: list
    command: str = ""  # of the WAN box, or of the command line; a region and by how many seconds its clock is wrong; and with whose rows it begins
    wait: bool = False  # Later faults wait until this order has succeeded.

    def __str__(self):
        first, _, second = self.command.partition(" ")
        if self.do == "order":
            return f"homeport {self.command}"
        if self.do == "wan":
            return f"lines between regions: {self.command}"
        if self.do == "clock":
            return f"clocks of {first}: {'right again' if int(second) == 0 else f'{second} s'}"
        if self.do == "rejoin":
            return f"{first} begins a new life with what {second} has"
        if self.do == "convert":
            return f"{first} is converted to nodes"
        return f"{self.do.replace('_', ' ')}: {', '.join(self.target)}"


@dataclasses.dataclass
class Scenario:
    name: str
    what: str
    seconds: float
    rate: float
    users: int
    body_bytes: int
    faults: list
    serves: list  # (region, from, to)
    stalls: list  # regions that must have been silent for a while, or the faults did nothing
    needs: list  # "docker": only in containers; "process": only as processes; "root", "faketime": as processes only with that
    cluster: dict  # keys of cluster.toml
    catch_up: dict | None
    replicated_ms: dict = dataclasses.field(default_factory=dict)  # "sh<hk" -> from the writing of an entry to its rows being there, at the median
    new_ids: bool = False  # what a client without a memory would do: a retry is a new message
    off: dict = dataclasses.field(default_factory=dict)  # name -> its table
    bug: str = ""  # of the protection that is off, where it is one of the daemons' own: what homeportd-planted leaves out
    finding: str = ""  # of the protection that is off: what must be found
    topology: dict = dataclasses.field(default_factory=dict)  # "sh<>hk" -> {key of LINE_MAX: value}
    nodes: int = 0  # Each region begins with this many nodes, or as one daemon if it is 0.
    secure: bool = False  # The cluster requires TLS and tokens. The command line decides this.


def keys(table, where, **known):
    """The values of the known keys, each with its default; a key that is not known is refused."""
    for key in table:
        if key not in known:
            raise BadScenario(f"{where}: key {key} is unknown; the keys here are {', '.join(known)}")
    return [table.get(key, default) for key, default in known.items()]


def read_faults(tables, where):
    faults = []
    for number, table in enumerate(tables, 1):
        place = f"{where}: fault {number}"
        at, do, target, command, every, until, wait = keys(
            table, place, at=None, do=None, target=[], command="", every=0, until=0, wait=False)
        if at is None or do not in ACTIONS:
            raise BadScenario(f"{place}: needs at and do, one of {', '.join(sorted(ACTIONS))}")
        if (do in WITH_COMMAND) != bool(command) or (do not in WITH_COMMAND) != bool(target):
            raise BadScenario(f"{place}: wan, order, clock, rejoin and convert have a command, all else a target")
        if wait and do != "order":
            raise BadScenario(f"{place}: only an order can have wait")
        target = [target] if isinstance(target, str) else target
        while True:
            faults.append(Fault(at, do, target, command, wait))
            at += every
            if not every or at > until:
                break
    return faults


def read_topology(table, where):
    example = '"sh<>hk" = {delay_ms = 15}'
    if not isinstance(table, dict):
        raise BadScenario(f"{where}: must be a table, with lines as {example}")
    end = "|".join([*REGIONS, r"\*"])
    for lines, settings in table.items():
        place = f"{where}: {lines}"
        ends = re.fullmatch(f"({end})<?>({end})", lines)
        if not ends or ends[1] == ends[2] != "*":
            raise BadScenario(f"{place}: names no lines; write A<>B, or A>B for one direction, "
                              f"with two of {', '.join(REGIONS)}, or * for any")
        if not isinstance(settings, dict) or not settings:
            raise BadScenario(f"{place}: needs some of {', '.join(LINE_MAX)}, as in {example}")
        keys(settings, place, **LINE_MAX)
        for key, value in settings.items():
            if type(value) is not int or not 0 <= value <= LINE_MAX[key]:
                raise BadScenario(f"{place}: {key} is {value!r}, "
                                  f"and must be a whole number from 0 to {LINE_MAX[key]}")
    return table


def check_nodes(scenario: Scenario, where: str) -> None:
    """Raises BadScenario if a fault does not suit the shape that its region has at that time."""
    if scenario.nodes not in (0, 3):
        raise BadScenario(f"{where}: nodes is {scenario.nodes!r}, and must be 3 or left out")
    with_nodes = set(REGIONS if scenario.nodes else ())
    for fault in scenario.faults:
        place = f"{where}: the {fault.do} at {fault.at} s"
        if fault.do == "convert":
            if fault.command not in set(REGIONS) - with_nodes:
                raise BadScenario(f"{place}: {fault.command} is not a region that is one daemon")
            with_nodes.add(fault.command)
        if fault.do == "rejoin" and with_nodes:
            raise BadScenario(f"{place}: the runner cannot rejoin a region in a cluster with nodes")
        for name in fault.target:
            region, _, part = name.partition("-")
            if region not in with_nodes:
                if re.match("node|zone|etcd|store", part):
                    raise BadScenario(f"{place}: {name} needs nodes = 3, or an earlier convert")
            elif not re.fullmatch("(node|replica|etcd)-[123]|zone-[abc]|store|gateway", part):
                raise BadScenario(f"{place}: {region} has nodes, so there is no {name}; "
                                  f"write {region}-node-1 or {region}-zone-a, for example")
            elif part.startswith("etcd") and "docker" not in scenario.needs:
                raise BadScenario(f'{place}: {name} exists only with needs = ["docker"]')
            elif fault.do.endswith("_disk") and not part.startswith("replica"):
                if fault.do != "lose_disk" or not part.startswith("node"):
                    raise BadScenario(f"{place}: the runner cannot do that to the disk of {name}")


def read(path, off=None):
    """`off`: the name of a protection that is switched off in this run."""
    with open(path, "rb") as file:
        table = tomllib.load(file)
    what, load, fault, holds, needs, cluster, catch_up, offs, topology, nodes = keys(
        table, path, what="", load={}, fault=[], holds={}, needs=[], cluster={}, catch_up=None, off={},
        topology={}, nodes=0)
    seconds, rate, users, body_bytes = keys(load, f"{path}: load", seconds=20, rate=30, users=2, body_bytes=100)
    serves, stalls, replicated_ms = keys(holds, f"{path}: holds", serves=[], stalls=[], replicated_ms={})
    faults = read_faults(fault, path)
    scenario = Scenario(path.rsplit("/", 1)[-1].removesuffix(".toml"), what, seconds, rate, users, body_bytes, faults,
                        [tuple(one) for one in serves], stalls, needs, cluster, catch_up, replicated_ms, off=offs,
                        topology=read_topology(topology, f"{path}: topology"), nodes=nodes)
    if off is not None:
        if off not in offs:
            raise BadScenario(f"{path}: no protection {off} to switch off; there are {', '.join(offs) or 'none'}")
        _, scenario.finding, scenario.bug, more, drop, more_cluster, scenario.new_ids = keys(
            offs[off], f"{path}: off.{off}", what="", finding="", bug="", fault=[], drop=[], cluster={}, new_ids=False)
        scenario.faults = [f for f in faults if f.do not in drop] + read_faults(more, f"{path}: off.{off}")
        scenario.cluster = cluster | more_cluster
        if scenario.bug:
            scenario.needs = ["process", *needs]  # no image has homeportd-planted
        scenario.name += f"-without-{off}"
    scenario.faults.sort(key=lambda one: one.at)
    check_nodes(scenario, path)
    return scenario


def with_upgrade(scenario):
    """Of two builds: the coordination store is started again, too, by the newer one."""
    scenario.name += "-upgrade"
    scenario.faults += [Fault(scenario.seconds - 3, "kill", ["coordinator"]), Fault(scenario.seconds - 2, "start", ["coordinator"])]
    return scenario


def random_mix(seed, seconds):
    """Faults from a seed: at most one process of a region is away at a time, and every fault ends; but in every third mix that is long enough a
    region dies for good, and another one goes on for it."""
    chance = random.Random(seed)
    faults = []
    dead, dies = None, float("inf")
    if seconds >= 40 and chance.random() < 1 / 3:
        dead, heir = chance.sample(REGIONS, 2)
        dies = chance.uniform(0.3, 0.5) * seconds

    def add(at, do, target=None, command=""):
        faults.append(Fault(round(at, 1), do, [target] if target else [], command))

    if dead:
        every = [dead] + [f"{dead}-replica-{number}" for number in (1, 2, 3)]
        faults.append(Fault(round(dies, 1), "kill", every))
        add(dies + 2, "order", command=f"region failover apply {dead} --to {heir} --confirm={dead} --max-missing 1000000")
    for region in REGIONS:
        at = chance.uniform(2, 6)
        while at < (min(dies, seconds) if region == dead else seconds) - 8:
            lasts = chance.uniform(0.5, 5)
            if chance.random() < 0.1:
                add(at, "lose_disk", f"{region}-replica-{chance.randint(1, 3)}")
                at += chance.uniform(8, 12)
                continue
            target = chance.choice([f"{region}-replica-{chance.randint(1, 3)}"] * 3 + [region])
            begin, end = chance.choice([("kill", "start"), ("pause", "resume")])
            add(at, begin, target)
            add(at + lasts, end, target)
            at += lasts + chance.uniform(3, 8)
    at = chance.uniform(2, 6)
    while at < seconds - 8:
        lasts = chance.uniform(0.5, 5)
        a, b = chance.sample(REGIONS, 2)
        lines = f"{a}{chance.choice(['>', '<>'])}{b}"
        begin, end = chance.choice([(f"cut {lines}", f"heal {lines}"), (f"reset {lines}", ""),
                                    (f"stall {lines} {int(lasts * 1000)}", ""),
                                    (f"set {lines} mbit_per_s=1", f"set {lines} mbit_per_s=100"),
                                    (f"set {lines} jitter_ms=50", f"set {lines} jitter_ms=0")])
        add(at, "wan", command=begin)
        if end:
            add(at + lasts, "wan", command=end)
        at += lasts + chance.uniform(1, 5)
    faults.sort(key=lambda one: one.at)
    return Scenario(f"random-{seed}", f"A random mix of faults, from seed {seed}", seconds, 40, 2, 100, faults, [], [],
                    [], {}, None)
