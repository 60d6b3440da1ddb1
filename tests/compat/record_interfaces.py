"""Writes RELEASE/interfaces. $HOMEPORT_BIN must hold that release's programs.

    record_interfaces.py RELEASE SOURCE_DIR PREFIX

SOURCE_DIR is the release's checkout, with its SDK built. PREFIX is where the release is installed.
"""

import re
import sys
from collections.abc import Iterator
from pathlib import Path

import recordings
from releases import RELEASES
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
    if len(sys.argv) != 4:
        sys.exit(__doc__)
    release = RELEASES[sys.argv[1]]
    source, prefix = map(Path, sys.argv[2:])
    kinds = recordings.kinds_of(release)
    runs = [build.observe(release, prefix, source / "sdk" / "typescript") for _ in range(RUNS)]
    stable = {kind: set.intersection(*(run[kind] for run in runs)) for kind in kinds}
    for kind in kinds:
        for fact in sorted(set.union(*(run[kind] for run in runs)) - stable[kind]):
            print(f"left out, because it depends on timing: {fact}")

    gaps = list(recordings.gaps(stable, recordings.load_reasons(release)))
    called = {fact.partition(":")[0] for fact in stable["http"]}
    gaps += [f"no tour calls {route}"
             for route in routes_in((source / "docs" / "openapi.yaml").read_text())
             if route not in called]
    if gaps:
        sys.exit("\n".join(gaps))
    recordings.save(release, stable)


if __name__ == "__main__":
    main()
