"""Observes the names, types and label names of the metrics that a process serves."""

import re

from harness import Cluster


def facts_in(role: str, page: str) -> set[str]:
    """Returns the facts of a page in the Prometheus text format."""
    facts = set()
    family = ""
    for line in page.splitlines():
        if declared := re.fullmatch(r"# TYPE (\w+) (\w+)", line):
            family = declared[1]
            facts.add(f"{role}: {family} is a {declared[2]}")
        elif not line.startswith("#"):
            labels = re.findall(r'(\w+)="(?:[^"\\]|\\.)*"', line)
            facts.update(f"{role}: {family} has label {label}" for label in labels)
    return facts


def observe(cluster: Cluster, role: str, address: str) -> set[str]:
    """Returns the facts of the monitoring endpoint of a process with this role."""
    facts = set()
    for path in ("/metrics", "/healthz", "/readyz"):
        status, page = cluster.fetch(address, path)
        if status == 200:
            facts.add(f"{role}: GET {path} succeeds")
            if path == "/metrics":
                facts |= facts_in(role, page)
    return facts
