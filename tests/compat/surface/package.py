"""Observes the programs, headers and CMake targets that `cmake --install` installs."""

import re
from pathlib import Path

from harness import run, scratch_directory


def observe(build: Path) -> set[str]:
    with scratch_directory() as prefix:
        for component in ("programs", "queue"):
            run(["cmake", "--install", build, "--prefix", prefix, "--component", component])
        facts = {f"file: {path.relative_to(prefix)}"
                 for path in [*prefix.glob("bin/*"), *prefix.glob("include/**/*.h")]}
        for script in prefix.glob("**/cmake/Homeport/*.cmake"):
            targets = re.findall(r"add_library\((Homeport::\w+)", script.read_text())
            facts.update(f"target: {target}" for target in targets)
    return facts
