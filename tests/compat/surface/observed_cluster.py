"""A cluster that notes the JSON keys of each command it runs, and the metrics it is asked for."""

import contextlib
import json
import subprocess
from collections import defaultdict
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

from compare import json_facts
from harness import Cluster, check, program, wait_for
from surface import metrics

# The facts of each kind of interface, by the name of the recording that holds them.
Facts = defaultdict[str, set[str]]


class ObservedCluster(Cluster):
    def __init__(self, data: Path) -> None:
        # Benchmarks put their own temporary files beside the cluster.
        super().__init__(data, {"TMPDIR": str(data.parent)})
        self.facts: Facts = defaultdict(set)

    def __enter__(self) -> "ObservedCluster":
        return self

    def observe(self, command: str, *args: object, stdin: bytes = b"",
                codes: Sequence[int] = (0,)) -> Any:
        """Runs a command that prints one JSON object per line, and returns the last object."""
        output = self.run(*command.split(), *args, stdin=stdin, codes=codes)
        check(output, f"homeport {command} prints JSON")
        for line in output.splitlines():
            value = json.loads(line)
            self.note(command, value)
        return value

    def note(self, source: str, value: Any) -> None:
        self.facts["command_output"] |= json_facts(source, value)

    def observe_metrics(self) -> None:
        """Notes the metrics of every process in cluster.toml that is running."""
        config = self.config()
        addresses = [("coordinator", config["coordination"]["http"])]
        for region in config["region"]:
            addresses.append(("region", region["http"]))
            addresses += [("replica", replica["http"]) for replica in region["replica"]]
        for role, address in addresses:
            self.facts["metrics"] |= metrics.observe(role, address)

    def await_metric(self, role: str, address: str, name: str) -> None:
        """Waits for a metric that a process serves only after some event, and notes it."""
        def appears() -> bool:
            self.facts["metrics"] |= metrics.observe(role, address)
            return any(fact.startswith(f"{role}: {name} ") for fact in self.facts["metrics"])
        wait_for(f"the {role} serves {name}", appears, 30)

    @contextlib.contextmanager
    def background(self, name: str, *args: object) -> Iterator["subprocess.Popen[bytes]"]:
        """Runs a program on this cluster until the block ends. Its stdin and stdout are pipes."""
        command = [str(word) for word in (program(name), *args, "--config", self.config_file)]
        with (open(self.data.parent / "background.log", "ab") as log,
              subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                               stderr=log) as process):
            try:
                yield process
            finally:
                process.kill()
