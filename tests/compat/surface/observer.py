"""Notes the JSON keys of the commands that run on a cluster, and the metrics of its processes."""

import json
import select
import subprocess
from collections import defaultdict
from pathlib import Path
from typing import Any

from compare import json_facts
from harness import Cluster, check, wait_for
from surface import metrics

# The facts of each kind of interface, by the name of the recording that holds them.
Facts = defaultdict[str, set[str]]


class Observer:
    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.facts: Facts = defaultdict(set)

    def run(self, command: str, *args: object, **options: Any) -> Any:
        """Runs a command that prints one JSON object per line, and returns the last object."""
        output = self.cluster.run(*command.split(), *args, "--output", "json", **options)
        check(output, f"homeport {command} prints JSON")
        for line in output.splitlines():
            value = json.loads(line)
            self.note(command, value)
        return value

    def run_first_line(self, command: str, *args: object) -> None:
        """Runs a command that does not end by itself, until it has printed one object."""
        with subprocess.Popen(self.cluster.command((command, *args, "--output", "json")),
                              stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
            try:
                check(select.select([process.stdout], [], [], 60)[0], f"{command} prints JSON")
                self.note(command, json.loads(process.stdout.readline()))
            finally:
                process.kill()

    def note(self, source: str, value: Any) -> None:
        self.facts["command_output"] |= json_facts(source, value)

    def note_up_file(self) -> None:
        self.note("up.json", json.loads(Path(self.cluster.data, "up.json").read_text()))

    def scrape(self, role: str, address: str) -> None:
        self.facts["metrics"] |= metrics.observe(self.cluster, role, address)

    def scrape_all(self) -> None:
        """Notes the metrics of every process in cluster.toml that is running."""
        config = self.cluster.config()
        self.scrape("coordinator", config["coordination"]["http"])
        for region in config["region"]:
            for daemon in self.cluster.daemons(region["name"]):
                self.scrape("node" if "node" in region else "region", daemon["http"])
            for replica in region["replica"]:
                self.scrape("replica", replica["http"])

    def await_metric(self, role: str, address: str, name: str) -> None:
        """Waits for a metric that a process serves only after some event, and notes it."""
        def appears() -> bool:
            self.scrape(role, address)
            return any(fact.startswith(f"{role}: {name} ") for fact in self.facts["metrics"])
        wait_for(f"the {role} serves {name}", appears, 30)
