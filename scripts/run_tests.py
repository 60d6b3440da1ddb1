#!/usr/bin/env python3
"""Runs one tier of the tests of a build directory with CTest.

    run_tests.py core|fast|all [--build DIR] [--filter REGEX] [--part parallel|serial]

`core` is every test without the label `slow`. `fast` adds one slice of the slow tests,
chosen by $HOMEPORT_COMMIT_SEED, so that all of them run in the course of many commits. With
--filter, the tests whose names match are run whatever their tier, and it is an error if none does.
--part serial runs only the tests that need the whole machine, and --part parallel only the others.

The chosen core tests of one GoogleTest suite share a process, and are reported as `Suite.*`.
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
from typing import Any
from xml.etree import ElementTree

SLICE_SECONDS = 100  # The nominal length of one slice of the slow tier.
FAILURE_LINES = 8  # How much of a failed test's output is repeated at the end of the run.
SUITE_TIMEOUTS = 3  # A suite may take this many times as long as one of its tests may.
GTEST_FILTER = "--gtest_filter="
# A suite inherits these from its tests. A test with another property, such as a label, runs alone.
SUITE_PROPERTIES = ("PROCESSORS", "TIMEOUT", "WORKING_DIRECTORY")
# A suite drops this one, with which a skipped test would hide the failure of another.
SKIP_PROPERTY = "SKIP_REGULAR_EXPRESSION"


@dataclass(frozen=True)
class Test:
    number: int  # CTest's, from 1.
    name: str
    labels: frozenset[str]
    seconds: float  # The nominal duration: the property COST.
    command: list[str]
    properties: dict[str, Any]

    def gtest_name(self) -> str:
        """Returns GoogleTest's name for a test that CMake discovered, or else an empty string."""
        discovered = self.command[2:] == ["--gtest_also_run_disabled_tests"]
        return self.command[1].removeprefix(GTEST_FILTER) if discovered else ""


def list_tests(build: str) -> list[Test]:
    listing = subprocess.run(["ctest", "--test-dir", build, "--show-only=json-v1"],
                             check=True, stdout=subprocess.PIPE).stdout
    tests = []
    for number, test in enumerate(json.loads(listing)["tests"], start=1):
        properties = {one["name"]: one["value"] for one in test.get("properties", [])}
        tests.append(Test(number, test["name"], frozenset(properties.get("LABELS", [])),
                          properties.get("COST", 0), test.get("command", []), properties))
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


def suites_of(tests: list[Test]) -> list[list[Test]]:
    """Returns the groups of tests that can share a process."""
    suites: dict[tuple[str, str], list[Test]] = {}
    for test in tests:
        if test.gtest_name() and set(test.properties) <= {*SUITE_PROPERTIES, SKIP_PROPERTY, "COST"}:
            suites.setdefault((test.command[0], test.gtest_name().split(".")[0]), []).append(test)
    return [suite for suite in suites.values() if len(suite) > 1]


def declare(suites: list[list[Test]]) -> str:
    """Returns the lines of a CTestTestfile.cmake that has one test for each suite."""
    names = [suite[0].gtest_name().split(".")[0] + ".*" for suite in suites]
    text = ""
    for name, suite in zip(names, suites):
        program, properties = suite[0].command[0], suite[0].properties
        if names.count(name) > 1:
            name += f"({Path(program).name})"
        properties = properties | {"TIMEOUT": SUITE_TIMEOUTS * properties.get("TIMEOUT", 0)}
        values = " ".join(f"{key} [[{properties[key]}]]"
                          for key in SUITE_PROPERTIES if key in properties)
        members = ":".join(test.gtest_name() for test in suite)
        text += (f"add_test([[{name}]] [[{program}]] [[{GTEST_FILTER}{members}]])\n"
                 f"set_tests_properties([[{name}]] PROPERTIES {values})\n")
    return text


def print_failures_and_skips(report: Path) -> None:
    for case in ElementTree.parse(report).iter("testcase"):
        output = case.findtext("system-out", "")
        if case.find("failure") is not None:
            # CTest prints it too, but far from the end, which is all that some logs keep.
            print(f"{case.get('name')} ended with:")
            first_failure = re.search(r"^\[  FAILED  \].*", output, re.M)  # Within a suite.
            output = output[:first_failure.end()] if first_failure else output
            for line in output.splitlines()[-FAILURE_LINES:]:
                print("    " + line[:500])
        elif skips := re.findall(r"Skipped\n(.*?)\[  SKIPPED \] ([^\s,]+)", output, re.S):
            for reason, name in skips:
                print(f"Skipped {name}: {reason.strip()}")
        elif case.find("skipped") is not None:
            print(f"Skipped {case.get('name')}: {' '.join(re.findall('SKIPPED: *(.*)', output))}")


def run(build: str, tests: list[Test]) -> int:
    # A CPU-bound test counts as two of CTest's slots and a test that mostly waits as one.
    slots = 2 * (os.cpu_count() or 1)
    suites = suites_of(tests)
    single = {test.number for test in tests} - {test.number for suite in suites for test in suite}
    # CTest numbers the suites first, and then all tests of the build directory.
    chosen = [*range(1, len(suites) + 1), *(len(suites) + number for number in sorted(single))]
    logs = Path(build, "Testing").resolve()
    logs.mkdir(exist_ok=True)
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "Testing").symlink_to(logs)
        Path(folder, "CTestTestfile.cmake").write_text(
            f"{declare(suites)}subdirs([[{Path(build).resolve()}]])\n")
        numbers, report = Path(folder, "numbers"), Path(folder, "report.xml")
        numbers.write_text("0,0,0," + ",".join(map(str, chosen)) + "\n")
        done = subprocess.run(
            ["ctest", "--test-dir", folder, "--output-on-failure", "--no-tests=error",
             "--parallel", str(slots), "-I", numbers, "--output-junit", report,
             "--test-output-size-failed", str(1 << 24), "--test-output-size-passed", str(1 << 20)])
        if report.exists():
            print_failures_and_skips(report)
    return done.returncode


def main() -> int:
    parser = argparse.ArgumentParser(description="Run one tier of the tests.")
    parser.add_argument("tier", choices=("core", "fast", "all"))
    parser.add_argument("--build", default="build")
    parser.add_argument("--filter", default="", help="a regular expression")
    parser.add_argument("--part", choices=("parallel", "serial"))
    arguments = parser.parse_args()
    tests = [test for test in list_tests(arguments.build) if re.search(arguments.filter, test.name)]
    if not tests:
        print(f"run_tests.py: no test matches '{arguments.filter}'", file=sys.stderr)
        return 1
    if arguments.tier != "all" and not arguments.filter:
        seed = int(os.environ.get("HOMEPORT_COMMIT_SEED", "0"))
        extra = slice_for(tests, seed) if arguments.tier == "fast" else []
        tests = [test for test in tests if "slow" not in test.labels] + extra
    if arguments.part:
        tests = [test for test in tests
                 if test.properties.get("RUN_SERIAL", False) == (arguments.part == "serial")]
    return run(arguments.build, tests)


if __name__ == "__main__":
    sys.exit(main())
