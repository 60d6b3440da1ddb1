"""Every recorded interface of each release still exists in the current build.

    interfaces_test.py BUILD_DIR
"""

import sys
from pathlib import Path

import recordings
from harness import check
from programs import built_sdk, scratch_directory
from releases import LATEST, RELEASES
from surface import build, package


def main() -> None:
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    with scratch_directory() as prefix:
        package.install(Path(sys.argv[1]), prefix, "programs", "queue", "client")
        current = build.observe(LATEST, prefix, built_sdk())
    problems = []
    for commit, release in RELEASES.items():
        released = recordings.load(release)
        found = [*recordings.gaps(released, recordings.load_reasons(release)),
                 *recordings.regressions(released, current)]
        problems += [f"{commit}: {problem}" for problem in found]
        print(f"{commit}: {sum(map(len, released.values()))} facts, {len(found)} problems")
    check(not problems, "\n" + "\n".join(problems))


if __name__ == "__main__":
    main()
