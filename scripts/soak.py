#!/usr/bin/env python3
"""Runs the simulated failover worlds with many fresh seeds, and can be interrupted and resumed.

Progress is kept in BUILD/soak.json. It is discarded when a test program or the first seed changes,
because a clean run of other code proves nothing. The script stops at the first seed that fails.
"""

import argparse
import hashlib
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

SEEDS_PER_RUN = 25


@dataclass(frozen=True)
class Suite:
    name: str
    program: str
    share: int  # It runs one seed for so many of --seeds.


SUITES = (Suite("RandomTakeoversTest", "replicator_test", 1),
          Suite("GatewayWorldsTest", "gateway_worlds_test", 15),
          Suite("RandomNodesTest", "nodes_test", 1),
          Suite("ReferenceModelTest", "nodes_test", 3))


def run_seeds(program: Path, suite: Suite, seeds: range) -> str:
    """Returns an empty string if all seeds pass, and a report otherwise."""
    done = subprocess.run(
        [program, f"--gtest_filter={suite.name}.*"], stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT, text=True, errors="replace",
        env={**os.environ, "HOMEPORT_SEED": str(seeds.start), "HOMEPORT_SEEDS": str(len(seeds))})
    if done.returncode == 0 and re.search(r"PASSED +\] [1-9]", done.stdout):
        return ""
    named = re.search(r"HOMEPORT_SEED=\d+", done.stdout)
    again = named[0] if named else f"HOMEPORT_SEED={seeds.start} HOMEPORT_SEEDS={len(seeds)}"
    return (f"{done.stdout[-4000:]}\nsoak: {suite.name} failed. To repeat it:\n"
            f"  {again} build/tests/{suite.program} --gtest_filter='{suite.name}.*'")


def soak(suite: Suite, build: Path, seeds: range, jobs: int) -> bool:
    """Runs those of `seeds` that have not passed yet. Returns whether all of them have passed."""
    record = build / "soak.json"
    progress = json.loads(record.read_text()) if record.exists() else {}
    with tempfile.TemporaryDirectory(dir=build) as directory, ThreadPoolExecutor(jobs) as pool:
        # A copy, so that a rebuild does not change the program in the middle of the run.
        program = Path(shutil.copy(build / "tests" / suite.program, directory))
        run = f"{hashlib.sha256(program.read_bytes()).hexdigest()} from {seeds.start}"
        earlier = progress.get(suite.name, {})
        passed = earlier["passed"] if earlier.get("run") == run else 0
        while passed < len(seeds):
            batch = seeds[passed:passed + SEEDS_PER_RUN * jobs]
            parts = [batch[i:i + SEEDS_PER_RUN] for i in range(0, len(batch), SEEDS_PER_RUN)]
            for report in pool.map(lambda part: run_seeds(program, suite, part), parts):
                if report:
                    print(report, file=sys.stderr)
                    return False
            passed += len(batch)
            progress[suite.name] = {"run": run, "passed": passed}
            record.with_suffix(".new").write_text(json.dumps(progress, indent=2) + "\n")
            record.with_suffix(".new").replace(record)
            print(f"soak: {suite.name}: {passed} of {len(seeds)} seeds", flush=True)
    print(f"soak: {suite.name}: seeds {seeds.start} to {seeds.stop - 1} passed")
    return True


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build", type=Path, default=Path("build"), help="the build directory")
    parser.add_argument("--first", type=int, default=1_000_000, help="the first seed")
    parser.add_argument("--seeds", type=int, default=15_000, help="the number of failover worlds")
    parser.add_argument("--jobs", type=int, default=os.cpu_count() or 1, help="parallel processes")
    args = parser.parse_args()
    if min(args.first, args.seeds, args.jobs) < 1:
        parser.error("--first, --seeds and --jobs must be at least 1")
    for suite in SUITES:
        seeds = range(args.first, args.first + max(1, args.seeds // suite.share))
        if not soak(suite, args.build.resolve(), seeds, args.jobs):
            return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
