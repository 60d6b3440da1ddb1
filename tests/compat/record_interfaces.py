"""Writes 9b9a805/interfaces. $HOMEPORT_BIN must hold the programs of release 9b9a805.

    record_interfaces.py SOURCE_DIR BUILD_DIR

The two directories are the release's checkout and its build.
"""

import re
import sys
from collections.abc import Iterator
from pathlib import Path

import recordings
from surface import build

# Only facts that hold in every run are recorded. That leaves out keys that depend on timing.
RUNS = 3


def routes_in(openapi: str) -> Iterator[str]:
    path = ""
    for line in openapi.splitlines():
        if match := re.fullmatch(r"  (/\S+):", line):
            path = match[1]
        elif match := re.fullmatch(r"    (get|put|post|delete):", line):
            yield f"{match[1].upper()} {path}"


def main() -> None:
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    source, build_dir = map(Path, sys.argv[1:])
    runs = [build.observe(build_dir) for _ in range(RUNS)]
    stable = {kind: set.intersection(*(run[kind] for run in runs)) for kind in recordings.KINDS}
    for kind in recordings.KINDS:
        for fact in sorted(set.union(*(run[kind] for run in runs)) - stable[kind]):
            print(f"left out, because it depends on timing: {fact}")

    gaps = list(recordings.gaps(stable, recordings.load_reasons()))
    called = {fact.partition(":")[0] for fact in stable["http"]}
    gaps += [f"no tour calls {route}"
             for route in routes_in((source / "docs" / "openapi.yaml").read_text())
             if route not in called]
    if gaps:
        sys.exit("\n".join(gaps))
    recordings.save(stable)


if __name__ == "__main__":
    main()
