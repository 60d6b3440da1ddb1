"""Takes runs in turn and keeps what they measured."""

import os
import sys
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from .figures import Series

Run = dict[str, Any]  # The result of one run, as JSON.
SETTLE_SECONDS_MAX = 5
IDLE_CORES = 0.3  # The machine counts as idle while it uses fewer cores than this.


def busy_seconds() -> float:
    user, nice, system = map(int, Path("/proc/stat").read_text().split()[1:4])
    return (user + nice + system) / os.sysconf("SC_CLK_TCK")


def settle(seconds_max: float) -> bool:
    """Waits for the last run's compactions and dirty pages. Returns whether the machine is idle."""
    os.sync()
    interval = 0.2
    for _ in range(max(1, round(seconds_max / interval))):
        before = busy_seconds()
        time.sleep(interval)
        if busy_seconds() - before < IDLE_CORES * interval:
            return True
    return False


class Rounds:
    """Holds the result of each named run in each round."""

    def __init__(self, count: int, seconds: float) -> None:
        self.count = count
        self.settle_seconds = min(seconds, SETTLE_SECONDS_MAX)
        self.runs: dict[str, list[Run]] = {}
        self.busy_starts = 0  # Runs that began although the machine was not idle.

    def take(self, name: str, measure: Callable[[], Run], at_once: bool = False) -> Run:
        """Records one run. Unless `at_once`, it first waits for the machine to be idle."""
        if not at_once and not settle(self.settle_seconds):
            self.busy_starts += 1
        run = measure()
        self.runs.setdefault(name, []).append(run)
        rate = run.get("messages_per_s", run.get("entries_per_s"))
        print(f"  {name}, run {len(self.runs[name])}" + (f": {rate:,.0f}/s" if rate else ""),
              file=sys.stderr, flush=True)
        return run

    def in_turn(self, measures: dict[str, Callable[[], Run]]) -> None:
        """Takes every run in each round. Every second round is reversed, to cancel drift."""
        order = list(measures)
        for _ in range(self.count):
            for name in order:
                self.take(name, measures[name])
            order.reverse()

    def series(self, name: str, path: str = "messages_per_s") -> Series:
        """Returns one field of a run, such as `send.p99_ms`, for each round."""
        values: list[Any] = self.runs[name]
        for key in path.split("."):
            values = [value[key] for value in values]
        return values
