#!/usr/bin/env python3
"""Installs what accompanies the programs: units, man pages, completion, examples and the manual.

Both `cmake --install` and build_deb.py use this. It prints the path of each installed file.
"""

import argparse
import os
import re
import time
from collections.abc import Iterator
from pathlib import Path

import help_text
import man_pages
import manual
import shell_completion

PACKAGING = Path(__file__).resolve().parent
PROJECT = PACKAGING.parent
PROGRAMS = ("homeport", "homeportd")


def project_version() -> str:
    return str(re.findall(r'kVersion = "(.+?)"', (PROJECT / "core/version.h").read_text())[0])


def source_time() -> time.struct_time:
    """Returns the time to record in generated files: $SOURCE_DATE_EPOCH, or else the present."""
    return time.gmtime(int(os.environ.get("SOURCE_DATE_EPOCH") or time.time()))


def generated_files(programs: Path, bindir: Path) -> Iterator[tuple[str, str]]:
    unit = (PACKAGING / "systemd/homeport@.service").read_text()
    executable = str(bindir / "homeport").replace("%", "%%")
    yield "lib/systemd/system/homeport@.service", unit.replace(
        "/usr/bin/homeport", f'"{executable}"' if " " in executable else executable)

    trees = [help_text.read_command(programs / name) for name in PROGRAMS]
    version, date = project_version(), time.strftime("%Y-%m-%d", source_time())
    for command in (command for tree in trees for command in tree.walk()):
        section = man_pages.section_of(command.words)
        yield (f"share/man/man{section}/{'-'.join(command.words)}.{section}",
               man_pages.render(command, version, date))
    for name in PROGRAMS:  # bash-completion loads the file that has the name of the program.
        yield f"share/bash-completion/completions/{name}", shell_completion.bash(trees)
    yield "share/zsh/site-functions/_homeport", shell_completion.zsh(trees)


def copied_files() -> Iterator[tuple[str, Path]]:
    yield "lib/systemd/system/homeport.target", PACKAGING / "systemd/homeport.target"
    yield "lib/sysusers.d/homeport.conf", PACKAGING / "systemd/sysusers.conf"
    yield "share/homeport/prometheus/alerts.yml", PROJECT / "docker/prometheus/alerts.yml"
    yield "share/homeport/grafana/homeport.json", PROJECT / "docker/grafana/homeport.json"
    for example in sorted(PACKAGING.glob("examples/*")):
        yield f"share/doc/homeport/examples/{example.name}", example


def write(path: Path, content: bytes) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_bytes(content)


def install(programs: Path, prefix: Path, bindir: Path, destdir: str) -> list[Path]:
    """Writes the files below destdir + prefix, and returns their paths without destdir.

    `programs` holds the programs whose help is read. `bindir` is where the unit will find them.
    """
    files = {prefix / name: text.encode() for name, text in generated_files(programs, bindir)}
    files |= {prefix / name: source.read_bytes() for name, source in copied_files()}
    files |= {prefix / "share/doc/homeport" / name: page for name, page in manual.files().items()}
    for path, content in files.items():
        write(Path(f"{destdir}{path}"), content)
    return list(files)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--programs", type=Path, required=True, metavar="DIR",
                        help="the directory with the built programs")
    parser.add_argument("--prefix", type=Path, required=True, metavar="DIR",
                        help="the installation prefix; $DESTDIR is put before it")
    parser.add_argument("--bindir", default="bin", metavar="DIR",
                        help="where the programs are installed, relative to the prefix")
    arguments = parser.parse_args()
    os.umask(0o022)
    prefix = arguments.prefix.absolute()
    print(*install(arguments.programs.absolute(), prefix, prefix / arguments.bindir,
                   os.environ.get("DESTDIR", "")), sep="\n")


if __name__ == "__main__":
    main()
