"""Observes the keys of cluster.toml by having homeportd parse the files in RELEASE/config.

Between them, the files set every key of the release to its smallest and to its largest value.
"""

import re
import subprocess
from collections.abc import Iterator
from pathlib import Path

from programs import program, scratch_directory

ABSENT_REGION = "absent"


def parse_error(file: Path, lines: list[str]) -> str | None:
    """Returns why homeportd rejects the configuration, or None if it accepts it.

    The daemon is asked for a region that the file lacks, so it exits before it opens any socket.
    """
    file.write_text("\n".join(lines) + "\n")
    done = subprocess.run([program("homeportd"), "--config", file, "--region", ABSENT_REGION],
                          capture_output=True, text=True, timeout=60)
    return None if f"--region {ABSENT_REGION}:" in done.stderr else done.stderr


def keys_in(lines: list[str]) -> dict[str, int]:
    """Returns the index of the first line that sets each key, by names like "region.http"."""
    keys: dict[str, int] = {}
    table = ""
    for index, line in enumerate(lines):
        if header := re.fullmatch(r"\[+([\w.]+)\]+", line):
            table = header[1] + "."
        elif key := re.match(r"(\w+) = ", line):
            keys.setdefault(table + key[1], index)
    return keys


def facts_of(sample: Path, scratch: Path) -> Iterator[str]:
    lines = sample.read_text().splitlines()
    if error := parse_error(scratch, lines):
        print(f"{sample.name} is rejected: {error}")
        return
    for key, index in keys_in(lines).items():
        before, after = lines[:index], lines[index + 1:]
        name, _, value = lines[index].partition(" = ")
        # No key takes a date. A parser that accepts one is ignoring the key.
        if name in (parse_error(scratch, [*before, f"{name} = 2000-01-01", *after]) or ""):
            yield f"{key}: accepts {value}"
        if parse_error(scratch, before + after) is None:
            yield f"{key}: is optional"


def observe(samples: Path) -> set[str]:
    with scratch_directory() as root:
        return {fact for sample in samples.glob("*.toml")
                for fact in facts_of(sample, root / "cluster.toml")}
