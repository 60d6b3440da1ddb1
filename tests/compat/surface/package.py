"""Observes the programs, headers and CMake targets that `cmake --install` installs."""

import re
from pathlib import Path

from programs import run


def install(build: Path, prefix: Path, *components: str) -> None:
    for component in components:
        run(["cmake", "--install", build, "--prefix", prefix, "--component", component])


def observe(prefix: Path) -> set[str]:
    facts = {f"file: {path.relative_to(prefix)}"
             for path in [*prefix.glob("bin/*"), *prefix.glob("include/**/*.h")]}
    for script in prefix.glob("**/cmake/Homeport/*.cmake"):
        # The targets below Homeport::parts:: are not public.
        targets = re.findall(r"add_library\((Homeport::\w+) ", script.read_text())
        facts.update(f"target: {target}" for target in targets)
    return facts
