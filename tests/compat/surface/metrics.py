"""Observes the names, types and label names of the metrics that a process serves."""

import http.client
import re


def get(address: str, path: str) -> tuple[int, str]:
    """Returns the status and the body of a GET request. The status is 0 if nothing listens."""
    connection = http.client.HTTPConnection(address, timeout=60)
    try:
        connection.request("GET", path)
        response = connection.getresponse()
        return response.status, response.read().decode()
    except ConnectionError:
        return 0, ""
    finally:
        connection.close()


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


def observe(role: str, address: str) -> set[str]:
    """Returns the facts of the monitoring endpoint of a process with this role."""
    facts = facts_in(role, get(address, "/metrics")[1])
    for path in ("/metrics", "/healthz", "/readyz"):
        if get(address, path)[0] == 200:
            facts.add(f"{role}: GET {path} succeeds")
    return facts
