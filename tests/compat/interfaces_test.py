"""Every recorded interface of the release still exists in the current build.

    interfaces_test.py BUILD_DIR
"""

import sys
from pathlib import Path

import recordings
from harness import check
from surface import build


def main() -> None:
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    released = recordings.load()
    problems = list(recordings.gaps(released, recordings.load_reasons()))
    problems += recordings.regressions(released, build.observe(Path(sys.argv[1])))
    check(not problems, "\n" + "\n".join(problems))
    for kind, facts in released.items():
        print(f"ok: {len(facts)} facts in {kind}.txt")


if __name__ == "__main__":
    main()
