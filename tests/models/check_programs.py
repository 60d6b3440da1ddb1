#!/usr/bin/env python3
"""Checks the C++ models, which `make models-test` has built: check_programs.py DIRECTORY

With all rules a model must find no violation, and with each listed mutation it must find one. The
seeds are fixed and the searches are bounded by counts, so the machine's speed has no effect.
"""

import os
import re
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

TIMEOUT_SECONDS = 600  # For one search. The models' own time limits are set higher.
EXHAUSTED = r" EXHAUSTED .*: no violation"


@dataclass(frozen=True)
class Model:
    command: str
    # A model exits with 0 whatever it finds. These patterns recognise its two reports.
    clean: str
    violated: str
    mutations: list[str]


def off(rules: str) -> list[str]:
    return [f"-off {rule}" for rule in rules.split()]


MODELS = (
    Model("stream n=200000 stop=1 secs=9999", r"^schedules 200000 .* violations 0 ",
          r" violations [1-9]", """
          fence_ge=0 fill_raises=0 fill_over=0 fill_check=0 append_check=0
          append_raises=0 read_committed=0 fill_quorum=0 inorder=0 fence_all=0
          same_group=0 highest_chain=0 collect_valid=0 hint_after_open=0 sync_reply=0
          hint_all=0 inc_check=0 fence_atomic=0 grp_snapshot=0 append_atomic=0
          promise_persist=0 fill_open_same=0 fence_q=1 commit_q=1 replace=1 recompute=1
          dup_epoch=1 cross_fill=1 replace=3 replace=4""".split()),
    Model("stream_exhaustive nw=2 secs=9999", EXHAUSTED, " stopped in ", """
          fence_q=1 commit_q=1 append_check=0 read_committed=0 fill_quorum=0
          hint_after_open=0""".split()),
    Model("stream_exhaustive nw=3 cap1=1 cap2=0 cap3=0 mend=0 secs=9999", EXHAUSTED, " stopped in ",
          ["fence_q=1"]),
    Model("mastership -n 60000", r"^runs 60000 bad 0 ", r"^runs \d+ bad [1-9]", off("""
          CUTMAX FREEZE FILLALL FLUSHANS DEPS VERORD EPTAKE HEIRADOPT INHERIT DEDUPE
          PARK RBASE RMSG RREC RCREATE TOKEP HOMETOK TRIMCONS TRIMFLUSH TRIMSTREAM RELAY
          BOOTRELAY WITHOUTDEAD CAP TRIMRELAYCONS FREEZEDUR JOINSER JOINKNOW""")),
    Model("mastership_names -n 60000", r"^runs 60000 bad 0 ", r"^runs \d+ bad [1-9]", off("""
          NASKF NREINS NRACC NTAIL NCANCEL NLOSTR""")),
)


def search(directory: Path, model: Model, mutation: str) -> str:
    """Returns an empty string if the result is the expected one, and a report otherwise."""
    program, *arguments = f"{model.command} {mutation}".split()
    try:
        output = subprocess.check_output([directory / program, *arguments], text=True,
                                         timeout=TIMEOUT_SECONDS)
    except (OSError, subprocess.SubprocessError) as error:
        return f"FAILED: {error}"
    if re.search(model.violated if mutation else model.clean, output, re.M):
        return ""
    return f"FAILED: expected {'a violation' if mutation else 'a complete, clean search'}\n{output}"


def main(directory: Path) -> int:
    with ThreadPoolExecutor(os.cpu_count()) as pool:
        cases = [(model, mutation) for model in MODELS for mutation in ["", *model.mutations]]
        failures = 0
        for (model, mutation), report in zip(cases, pool.map(
                lambda case: search(directory, *case), cases)):
            print(f"{model.command} {mutation}".strip(),
                  report or ("caught" if mutation else "no violation"), sep=": ", flush=True)
            failures += bool(report)
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main(Path(sys.argv[1]).resolve()) if len(sys.argv) == 2 else __doc__)
