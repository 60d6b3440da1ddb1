"""What a scenario changes of a compose file in docker/: a second compose file, which docker-compose lays over it."""

import json

import nodes

IMAGE = "homeport:latest"
TEST_IMAGE = "homeport-test:latest"  # the same, and libfaketime
OLD_IMAGE = "homeport-old:latest"  # of another build, with which an upgrade begins
FAKETIME = "/usr/lib/libfaketimeMT.so.1"  # in TEST_IMAGE
DISKS = "disks"  # the service that holds small disks
CONFIG = "/etc/homeport"
DISK_MIB = 600  # of a replica whose disk is to become full


def processes(region, with_nodes=False):
    return [*(nodes.names(region) if with_nodes else [region]),
            *(f"{region}-replica-{number}" for number in (1, 2, 3)), f"{region}-gateway"]


def of(scenario, regions, is_upgrade=False):
    """For the whole of a run."""
    # What all containers read is written in that of the WAN box.
    overlay = {"version": "3.8", "services": {"wan": {"volumes": [f"config:{CONFIG}"]}}, "volumes": {}}
    services = overlay["services"]
    if scenario.cluster:
        services["init"] = {"environment": {"HOMEPORT_SETTINGS": "".join(f"{key} = {json.dumps(value)}\n" for key, value in scenario.cluster.items())}}
    if is_upgrade:
        services |= {name: {"image": OLD_IMAGE} for region in regions for name in processes(region, scenario.nodes)}
        services.setdefault("init", {})["image"] = OLD_IMAGE  # it knows which keys the old build understands
    for region in {fault.command.split()[0] for fault in scenario.faults if fault.do == "clock"}:
        # Without that file it has the right time.
        clock = {"LD_PRELOAD": FAKETIME, "FAKETIME_TIMESTAMP_FILE": f"{CONFIG}/clock-{region}", "FAKETIME_NO_CACHE": "1",
                 "FAKETIME_DONT_FAKE_MONOTONIC": "1"}
        services |= {name: {"image": TEST_IMAGE, "environment": clock} for name in processes(region, scenario.nodes)}
    add_small_disks(overlay, sorted({name for fault in scenario.faults if fault.do == "fill_disk" for name in fault.target}))
    return overlay


def add_small_disks(overlay, names):
    """Each a file system in memory. It is there only while a container uses it, so one does all the time."""
    if not names:
        return
    overlay["volumes"] |= {name: {"driver_opts": {"type": "tmpfs", "device": "tmpfs", "o": f"size={DISK_MIB}m"}} for name in names}
    overlay["services"][DISKS] = {"image": IMAGE, "user": "root", "network_mode": "none", "command": ["sleep", "infinity"], "stop_signal": "SIGKILL",
                                  "healthcheck": {"disable": True}, "volumes": [f"{name}:/{DISKS}/{name}" for name in names]}
    overlay["services"].setdefault("init", {})["depends_on"] = {DISKS: {"condition": "service_started"}}


def add_lives(overlay, lives, home, source):
    """The services of two lives of the region `home`, as cluster.toml has them: the next one, which begins with the rows of `source`, and the one before.
    Returns {name of the process: service}."""
    following, former = lives
    directory = following["directory"]
    make = f"{directory}-make"
    parts = {"": "", **{f"-replica-{number}": f"/replica-{number}" for number in (1, 2, 3)}}
    overlay["volumes"] |= {directory + part: {} for part in parts}
    overlay["services"][make] = {
        "image": IMAGE, "user": "root", "network_mode": "none", "healthcheck": {"disable": True},
        "command": ["sh", "-c", f"homeport region make {home} --from {source} && cp -a /data/{directory}/. /made/ && chown -R homeport: /made"],
        "volumes": [f"config:{CONFIG}:ro", *(f"{directory}{part}:/made{path}" for part, path in parts.items())]}
    services = {}
    for life in lives:
        volume = life.get("directory", life["name"])
        for part, path in parts.items():
            name = f"{home}-{life['incarnation']}{part}"
            services[life["name"] + part] = name
            number = part.removeprefix("-replica-")
            role = ["--role", "replica", "--replica", number] if part else ["--role", "region"]
            door = life["replica"][int(number) - 1] if part else life
            overlay["services"][name] = {
                "image": IMAGE, "restart": "unless-stopped", "environment": {"HOMEPORT_HTTP": door["http"]},
                "group_add": [home + part] if part else [f"{home}-node", "etcd-client"],
                "command": ["homeportd", "--config", f"{CONFIG}/cluster.toml", "--region", life["name"], *role],
                "volumes": [f"config:{CONFIG}:ro", f"{volume}{part}:/data/{volume}{path}"],
                "networks": networks(home, door["http"].split(":")[0], number)}
    for part in parts:
        overlay["services"][services[following["name"] + part]]["depends_on"] = {make: {"condition": "service_completed_successfully"}}
    return services


def networks(region, address, replica):
    """A replica is in its zone, a daemon in all three and in that of the coordination store."""
    if replica:
        return {f"{region}-{'abc'[int(replica) - 1]}": {"ipv4_address": address}}
    a, b, place, who = address.split(".")
    zones = {f"{region}-{zone}": {"ipv4_address": f"{a}.{b}.{int(place) + number}.{who}"} for number, zone in enumerate("abc")}
    return zones | {"coordination": {"ipv4_address": f"{a}.{b}.40.{int(place) - 1 + (int(who) - 10) // 2}"}}


def add_nodes(overlay: dict, region: str, hosts: list[str], etcd_hosts: list[str]) -> None:
    """Adds the nodes and the etcd of a region of compose.daemons.yaml that is being converted.

    `hosts` has the `http` address of each node. Node 1 takes the daemon's volume and its key.
    """
    members = {"SUBNET": etcd_hosts[0].rpartition(".")[0],
               "HOSTS": " ".join(host.rpartition(".")[2] for host in etcd_hosts)}
    for number, name, host in zip(nodes.NUMBERS, nodes.etcd_members(region), etcd_hosts):
        overlay["volumes"][name] = {}
        overlay["services"][name] = {
            "image": "homeport-etcd:latest", "restart": "unless-stopped",
            "environment": members | {"MEMBER": number},
            "volumes": [f"config:{CONFIG}:ro", f"{name}:/var/lib/etcd"],
            "networks": {f"{region}-a": {"ipv4_address": host}}}
    for number, name, http in zip(nodes.NUMBERS, nodes.names(region), hosts):
        if number > 1:
            overlay["volumes"][name] = {}
        overlay["services"][name] = {
            "image": IMAGE, "restart": "unless-stopped", "environment": {"HOMEPORT_HTTP": http},
            "group_add": [name if number > 1 else f"{region}-node", "etcd-client"],
            "command": ["homeportd", "--region", region, "--role", "node", "--node", str(number)],
            "volumes": [f"config:{CONFIG}:ro",
                        f"{name}:/data" if number > 1 else f"{region}:/data/{region}"],
            "networks": networks(region, http.split(":")[0], "")}
