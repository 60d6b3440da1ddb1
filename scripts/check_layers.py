#!/usr/bin/env python3
"""Checks the source folders against cmake/layers.txt.

    check_layers.py [ROOT]

Prints one line for each violation and exits with 1 if there is any.
"""

import re
import sys
from collections.abc import Iterator
from pathlib import Path

FILES_MAX = 25  # Source files in one folder.
INCLUDE = re.compile(r'^\s*#\s*include\s*["<]([^">]+)[">]', re.M)
IMPURE = ("std::thread", "std::jthread", "std::mutex", "<random>", "<fstream>",
          "steady_clock::now", "system_clock", "getenv", "SteadyNow(")
# The write buffer's worker thread. Simulators configure the buffer without it.
PURITY_EXCEPTIONS = ("core/store/background_job.h", "core/store/background_job.cc")
# Include paths of release 9b9a805, which only applications may use.
FORWARDING_HEADERS = ("router/client.h", "router/session.h", "router/id_source.h")


def read_layers(root: Path) -> dict[str, bool]:
    """Returns the folders from the bottom layer to the top, and for each whether it is pure."""
    rows = (line.split() for line in (root / "cmake/layers.txt").read_text().splitlines())
    return {row[0]: row[1] == "pure" for row in rows if row and not row[0].startswith("#")}


def product_sources(root: Path, layers: dict[str, bool]) -> Iterator[Path]:
    for top in sorted({folder.split("/")[0] for folder in layers}):
        for path in sorted((root / top).rglob("*")):
            name = path.relative_to(root)
            if (name.suffix in (".h", ".cc", ".capnp") and str(name) not in FORWARDING_HEADERS
                    and not {"tests", "example"} & set(name.parts)):
                yield name


def check_includes(name: Path, text: str, layers: dict[str, bool]) -> Iterator[str]:
    order = list(layers)
    ours = {folder.split("/")[0] for folder in layers} | {"tests", "examples", ".", ".."}
    folder = str(name.parent)
    for header in INCLUDE.findall(text):
        used = header.rpartition("/")[0]
        if header.split("/")[0] not in ours:
            continue
        if used not in layers:
            yield f"{name}: includes {header}, which is in no layer"
        elif order.index(used) > order.index(folder):
            yield f"{name}: includes {header}, which is in a higher layer"
        elif layers[folder] and not layers[used]:
            yield f"{name}: is in a pure folder but includes {header}, which does I/O"


def violations(root: Path) -> Iterator[str]:
    layers = read_layers(root)
    counts = dict.fromkeys(layers, 0)
    for name in product_sources(root, layers):
        folder = str(name.parent)
        if folder not in layers:
            yield f"{name}: its folder is not listed in cmake/layers.txt"
            continue
        counts[folder] += 1
        text = (root / name).read_text(encoding="utf-8")
        yield from check_includes(name, text, layers)
        if layers[folder] and str(name) not in PURITY_EXCEPTIONS:
            yield from (f"{name}: is in a pure folder but uses {word}"
                        for word in IMPURE if word in text)
    for folder, count in counts.items():
        if count > FILES_MAX:
            yield f"{folder}: has {count} source files, and the limit is {FILES_MAX}"
        if not (root / folder / "README.md").exists():
            yield f"{folder}: has no README.md"


def main() -> int:
    root = Path(sys.argv[1]) if len(sys.argv) > 1 else Path(__file__).resolve().parent.parent
    found = list(violations(root))
    for violation in found:
        print(violation)
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
