#!/usr/bin/env python3
"""Runs one tier of the tests of a build directory with CTest.

    run_tests.py core|fast|all [--build DIR] [--filter REGEX]

`core` is every test without the label `slow`. `fast` adds one slice of the slow tests,
chosen by $HOMEPORT_COMMIT_SEED, so that all of them run in the course of many commits. With
--filter, the tests whose names match are run whatever their tier, and it is an error if none does.
"""

import argparse
import json
import os
import re
import subprocess
import sys
import tempfile
from dataclasses import dataclass
from pathlib import Path
from xml.etree import ElementTree

SLICE_SECONDS = 100  # The nominal length of one slice of the slow tier.
FAILURE_LINES = 8  # How much of a failed test's output is repeated at the end of the run.


@dataclass(frozen=True)
class Test:
    number: int  # CTest's, from 1.
    name: str
    labels: frozenset[str]
    seconds: float  # The nominal duration: the property COST.


def list_tests(build: str) -> list[Test]:
    listing = subprocess.run(["ctest", "--test-dir", build, "--show-only=json-v1"],
                             check=True, stdout=subprocess.PIPE).stdout
    tests = []
    for number, test in enumerate(json.loads(listing)["tests"], start=1):
        properties = {one["name"]: one["value"] for one in test.get("properties", [])}
        tests.append(Test(number, test["name"], frozenset(properties.get("LABELS", [])),
                          properties.get("COST", 0)))
    return tests


def slices_of(slow: list[Test]) -> list[list[Test]]:
    """Deals the tests into slices of about equal length."""
    count = max(1, min(len(slow), round(sum(test.seconds for test in slow) / SLICE_SECONDS)))
    slices: list[list[Test]] = [[] for _ in range(count)]
    for test in sorted(slow, key=lambda test: (-test.seconds, test.name)):
        min(slices, key=lambda part: sum(one.seconds for one in part)).append(test)
    return slices


def slice_for(tests: list[Test], seed: int) -> list[Test]:
    slices = slices_of([test for test in tests if "slow" in test.labels])
    chosen = slices[seed % len(slices)]
    print(f"Slice {seed % len(slices) + 1} of {len(slices)} of the slow tier: "
          + " ".join(test.name for test in chosen), flush=True)
    return chosen


def run(build: str, tests: list[Test]) -> int:
    # A CPU-bound test counts as two of CTest's slots and a test that mostly waits as one.
    slots = 2 * (os.cpu_count() or 1)
    with tempfile.TemporaryDirectory() as folder:
        numbers, report = Path(folder, "numbers"), Path(folder, "report.xml")
        numbers.write_text("0,0,0," + ",".join(str(test.number) for test in tests) + "\n")
        done = subprocess.run(
            ["ctest", "--test-dir", build, "--output-on-failure", "--no-tests=error",
             "--parallel", str(slots), "-I", numbers, "--output-junit", report,
             "--test-output-size-failed", str(1 << 24)])
        for case in ElementTree.parse(report).iter("testcase") if report.exists() else ():
            output = case.findtext("system-out", "")
            if case.find("failure") is not None:
                # CTest prints it too, but far from the end, which is all that some logs keep.
                print(f"{case.get('name')} ended with:")
                for line in output.splitlines()[-FAILURE_LINES:]:
                    print("    " + line[:500])
            elif case.find("skipped") is not None:
                reasons = re.findall(r"(?:SKIPPED:|Skipped\n) *(.*)", output)
                print(f"Skipped {case.get('name')}: {' '.join(reasons)}")
    return done.returncode


def main() -> int:
    parser = argparse.ArgumentParser(description="Run one tier of the tests.")
    parser.add_argument("tier", choices=("core", "fast", "all"))
    parser.add_argument("--build", default="build")
    parser.add_argument("--filter", default="", help="a regular expression")
    arguments = parser.parse_args()
    tests = [test for test in list_tests(arguments.build) if re.search(arguments.filter, test.name)]
    if not tests:
        print(f"run_tests.py: no test matches '{arguments.filter}'", file=sys.stderr)
        return 1
    if arguments.tier != "all" and not arguments.filter:
        seed = int(os.environ.get("HOMEPORT_COMMIT_SEED", "0"))
        extra = slice_for(tests, seed) if arguments.tier == "fast" else []
        tests = [test for test in tests if "slow" not in test.labels] + extra
    return run(arguments.build, tests)


if __name__ == "__main__":
    sys.exit(main())
