#!/usr/bin/env python3
"""Runs shell commands as named phases, in order, and prints the time that each took.

    phases.py (--require|--check|--background NAME COMMAND)...

If a --require phase fails, the run ends. If a --check phase fails, the later phases still run. A
--background phase is a check that runs at the lowest priority beside the next phase; the one after
that waits for both. Its output is shown only if it fails. The exit code is 1 if any phase failed.
"""

import os
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor, wait
from dataclasses import dataclass, field

KINDS = ("--require", "--check", "--background")
PROGRESS_SECONDS = 60


def duration(seconds: float) -> str:
    return "{} min {:02} s".format(*divmod(round(seconds), 60))


@dataclass
class Phase:
    kind: str
    name: str
    command: str
    seconds: float = 0
    result: str = "not run"
    output: list[str] = field(default_factory=list)  # Only that of a background phase.

    @property
    def in_background(self) -> bool:
        return self.kind == "--background"

    def run(self) -> None:
        started = time.monotonic()
        if self.in_background:
            with subprocess.Popen(["nice", "-n", "19", "sh", "-c", self.command], errors="replace",
                                  stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as process:
                for line in process.stdout or ():
                    self.output.append(line.rstrip())
            code = process.returncode
        else:
            code = subprocess.call(self.command, shell=True)
        self.seconds = time.monotonic() - started
        self.result = "passed" if code == 0 else "FAILED"


def run_together(phases: list[Phase]) -> None:
    print("==> " + " beside ".join(phase.name for phase in phases), flush=True)
    started = time.monotonic()
    with ThreadPoolExecutor(len(phases)) as pool:
        jobs = {pool.submit(phase.run): phase for phase in phases}
        while running := wait(jobs, PROGRESS_SECONDS).not_done:
            for job in running:
                print(f"==> {jobs[job].name}: running for {duration(time.monotonic() - started)}",
                      *jobs[job].output[-1:], sep="; ", flush=True)
    for job, phase in jobs.items():
        job.result()
        if phase.result != "passed" and phase.output:
            print(*phase.output, sep="\n")
        print(f"==> {phase.name}: {phase.result} in {duration(phase.seconds)}", flush=True)


def main(words: list[str]) -> int:
    if not words or len(words) % 3 or not set(words[::3]) <= set(KINDS):
        print(__doc__, file=sys.stderr)
        return 2
    os.environ["PYTHONUNBUFFERED"] = "1"  # Progress must also reach a log file at once.
    phases = list(map(Phase, words[::3], words[1::3], words[2::3]))
    started = time.monotonic()
    together: list[Phase] = []
    for phase in phases:
        together.append(phase)
        if phase.in_background and phase is not phases[-1]:
            continue
        run_together(together)
        together = []
        if phase.kind == "--require" and phase.result != "passed":
            break
    print()
    for phase in phases:
        print(f"{phase.name:<18}{duration(phase.seconds):>13}  {phase.result}"
              + (" (in the background)" if phase.in_background else ""))
    print(f"{'total':<18}{duration(time.monotonic() - started):>13}")
    return 0 if all(phase.result == "passed" for phase in phases) else 1


if __name__ == "__main__":
    try:
        sys.exit(main(sys.argv[1:]))
    except KeyboardInterrupt:
        sys.exit(130)
