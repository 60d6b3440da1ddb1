"""Regions with nodes: the names of their processes, and the conversion of cluster.toml."""

import json
import re
from collections.abc import Callable

NUMBERS = (1, 2, 3)
ZONES = "abc"


def names(region: str) -> list[str]:
    """Returns the names of the region's nodes."""
    return [f"{region}-node-{number}" for number in NUMBERS]


def etcd_members(region: str) -> list[str]:
    """Returns the names of the containers that form the region's store."""
    return [f"{region}-etcd-{number}" for number in NUMBERS]


def zone_members(name: str, with_etcd: bool) -> list[str]:
    """Returns the processes of a zone such as `sh-zone-b`, or nothing if `name` is no zone."""
    region, _, zone = name.partition("-zone-")
    if not zone:
        return []
    roles = ["node", "replica", "etcd"] if with_etcd else ["node", "replica"]
    members = [f"{region}-{role}-{ZONES.index(zone) + 1}" for role in roles]
    return members + [f"{region}-gateway"] if zone == "a" else members


def table(heading: str, keys: dict[str, object]) -> str:
    """Returns a TOML table. The values are numbers, strings or lists of strings."""
    return heading + "\n" + "".join(f"{k} = {json.dumps(v)}\n" for k, v in keys.items()) + "\n"


def add_to_config(text: str, region: str, store: dict[str, object],
                  addresses: list[dict[str, str]], vias: Callable[[str], str]) -> str:
    """Returns cluster.toml with a regional store and nodes for `region`, which is one daemon.

    `addresses` has the `gateway`, `http` and `api` of each node, and node 1 must have the daemon's.
    Each path to the daemon is repeated for the other nodes, through the address that `vias` returns
    when it is given that path's `via`.
    """
    tables = table("[region.store]", store) + "".join(
        table("[[region.node]]", {"node": number, "zone": zone, **keys})
        for number, zone, keys in zip(NUMBERS, ZONES, addresses))
    at = text.index("[[region.replica]]", text.index(f'name = "{region}"\n'))
    daemon = re.escape(addresses[0]["gateway"])
    paths = [table("[[path]]", {"from": source, "to": node["gateway"], "via": vias(via)})
             for source, via in re.findall(rf'from = "(.+)"\nto = "{daemon}"\nvia = "(.+)"', text)
             for node in addresses[1:]]
    return text[:at] + tables + text[at:] + "\n" + "".join(paths)
