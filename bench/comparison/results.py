"""The results file: for each part, its figures, its runs, and how they were taken."""

import json
import os
import platform
import re
import time
from dataclasses import asdict
from pathlib import Path
from typing import Any

from .figures import Figure, table
from .rounds import Rounds
from .settings import Settings


def machine() -> dict[str, object]:
    model = re.search(r"model name\s*: (.*)", Path("/proc/cpuinfo").read_text())
    return {"cpu": model[1] if model else platform.machine(), "cores": len(os.sched_getaffinity(0)),
            "memory_bytes": os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE")}


class Results:
    def __init__(self, path: Path) -> None:
        """Reads the file if it exists. Raises ValueError if it is not a results file."""
        self.path = path
        self.parts: dict[str, Any] = json.loads(path.read_text()) if path.exists() else {}
        if not isinstance(self.parts, dict) or not all(
                isinstance(part, dict) and "figures" in part for part in self.parts.values()):
            raise ValueError("not a results file")
        path.parent.mkdir(parents=True, exist_ok=True)

    def save(self, part: str, settings: Settings, rounds: Rounds, figures: list[Figure]) -> None:
        """Replaces one part in the file and keeps the others."""
        self.parts[part] = {
            "taken": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime()), "machine": machine(),
            "settings": {key: value for key, value in asdict(settings).items()
                         if not isinstance(value, Path)},
            "busy_starts": rounds.busy_starts,
            "figures": [asdict(figure) for figure in figures], "runs": rounds.runs}
        self.path.write_text(json.dumps(self.parts, indent=1) + "\n")

    def report(self, part: str) -> str:
        entry = self.parts[part]
        report = table(part, [Figure(**figure) for figure in entry["figures"]]) + "\n"
        if entry["busy_starts"]:
            report += f"\n{entry['busy_starts']} of the runs began while the machine was busy.\n"
        return report
