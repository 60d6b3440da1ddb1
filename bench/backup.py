#!/usr/bin/env python3
"""Measures what a backup costs, how small the next one is, and how fast a restore is.

    bench/backup.py [--bin build/bin] [--messages 2000000] [--rounds 5]

Each figure is a ratio within this run: the median of rounds that take turns with their baseline.
"""

import argparse
import json
import os
import shutil
import statistics
import subprocess
import tempfile
import threading
import time
from pathlib import Path
from typing import Any

FOREGROUND_SECONDS = 5


class Bench:
    def __init__(self, programs: Path, root: Path) -> None:
        self.homeport = str(programs / "homeport")
        self.root = root
        self.data = root / "data"

    def command(self, *args: object, data: Path | None = None) -> list[str]:
        return [self.homeport, *map(str, args), f"--data={data or self.data}", "--output=json"]

    def run(self, *args: object, data: Path | None = None) -> Any:
        done = subprocess.run(self.command(*args, data=data), check=True, capture_output=True)
        return json.loads(done.stdout)

    def send(self, *options: object) -> Any:
        return self.run("bench", "messages", "--from=sh", "--to=sh", *options)["runs"][0]

    def second_backup(self, messages: int, directory: Path) -> float:
        """Returns what a backup writes after 1 % more messages, as a share of a full backup."""
        self.run("backup", "create", "--to", directory, "--rate=0")
        self.send("--rate", messages // 200, "--seconds=2")
        second = self.run("backup", "create", "--to", directory, "--rate=0")
        return float(second["written_bytes"] / second["bytes"])

    def restore(self, directory: Path) -> float:
        """Returns the speed of a restore, as a share of that of `cp` and `sync`."""
        target = self.root / "target"
        seconds = []
        for command in (["cp", "-r", "--reflink=never", str(directory), str(target)],
                        self.command("backup", "restore", "--from", directory, data=target)):
            os.sync()
            began = time.monotonic()
            subprocess.run(command, check=True, capture_output=True)
            os.sync()
            seconds.append(time.monotonic() - began)
            shutil.rmtree(target)
        return seconds[0] / seconds[1]

    def back_up_until(self, stop: threading.Event) -> None:
        """Keeps a full backup running, at the default rate."""
        while not stop.is_set():
            directory = self.root / "running"
            with subprocess.Popen(self.command("backup", "create", "--to", directory),
                                  stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as backup:
                while backup.poll() is None and not stop.wait(0.05):
                    pass
                backup.terminate()
            shutil.rmtree(directory, ignore_errors=True)

    def saturated_rate(self, with_backup: bool) -> float:
        stop = threading.Event()
        backups = threading.Thread(target=self.back_up_until, args=(stop,))
        if with_backup:
            backups.start()
        rate = self.send("--inflight=1024", "--seconds", FOREGROUND_SECONDS)["messages_per_s"]
        stop.set()
        if with_backup:
            backups.join()
        return float(rate)

    def foreground(self, backup_first: bool) -> float:
        """Returns the message rate during a backup, as a share of the rate without one."""
        rates = {on: self.saturated_rate(on) for on in (backup_first, not backup_first)}
        return rates[True] / rates[False]


def report(name: str, ratios: list[float]) -> None:
    print(f"{name}: {statistics.median(ratios):.3f} (from {min(ratios):.3f} to {max(ratios):.3f})",
          flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--bin", type=Path, default=Path("build/bin"))
    parser.add_argument("--messages", type=int, default=2_000_000)
    parser.add_argument("--rounds", type=int, default=5)
    options = parser.parse_args()
    rounds = range(options.rounds)
    with tempfile.TemporaryDirectory(prefix="homeport-bench-") as root:
        bench = Bench(options.bin, Path(root))
        bench.run("up", "--detach", "--regions=sh")
        try:
            bench.send("--stored", options.messages, "--settle", "--seconds=1")
            backups = Path(root, "backups")
            report("second backup / full backup",
                   [bench.second_backup(options.messages, backups) for _ in rounds])
            bench.run("backup", "prune", "--from", backups, "--keep=1")
            size = bench.run("backup", "list", "--from", backups)["backups"][0]["bytes"]
            report(f"restore / copy, of {size >> 20} MiB", [bench.restore(backups) for _ in rounds])
            report("messages per second during a backup / without one",
                   [bench.foreground(number % 2 == 1) for number in rounds])
        finally:
            bench.run("down")


if __name__ == "__main__":
    main()
