#!/usr/bin/env python3
"""Runs the linters and type checkers on every file that did not exist in release 9b9a805.

    lint.py [--root DIR] [--build DIR]

C++ gets clang-format and clang-tidy. Python gets flake8 and, outside of tests, mypy. A TypeScript
file gets the scripts `lint` and `typecheck` of its npm package. JavaScript below a jsconfig.json
gets ESLint and tsc. Vendored files are skipped. cmake/released_sources.tsv lists the older files.
clang-tidy needs the generated headers of the build directory, and its clean results are cached
under $XDG_CACHE_HOME/homeport/clang-tidy.
"""

import argparse
import hashlib
import os
import re
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "homeport"
VENDORED = ("cli/console/uPlot.", "cli/console/web/uPlot.")


def output_of(*command: str) -> str:
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout


def passes(*command: str, name: str = "") -> bool:
    """Runs a checker and prints what it said if it fails."""
    done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    if done.returncode != 0:
        print(f"{done.stdout}lint: {name or command[0]} failed", flush=True)
    return done.returncode == 0


def new_files() -> list[str]:
    rows = Path("cmake/released_sources.tsv").read_text().splitlines()
    released = {row.split("\t")[1] for row in rows if row and not row.startswith("#")}
    with tempfile.TemporaryDirectory() as empty:  # This works in an unpacked archive, too.
        output_of("git", "init", "--quiet", "--bare", empty)
        names = output_of("git", f"--git-dir={empty}", "--work-tree=.",
                          "ls-files", "-z", "--others", "--exclude-standard")
    return sorted(name for name in set(names.split("\0")) - released
                  if Path(name).is_file() and not name.startswith(VENDORED))


class ClangTidy:
    """Checks new sources, and each new header as a part of a new source or else by itself."""

    def __init__(self, files: list[str], build: str) -> None:
        self.files = files
        self.flags = [
            "-x", "c++", "-std=c++20", "-I.", "-isystem", f"{build}/schemas",
            "-I", f"{build}/released_headers", "-DHOMEPORT_PLANTED_BUGS",
            '-DHOMEPORT_SOURCE_DIR="."', '-DTEST_SERVER=""']
        self.settings = output_of("clang-tidy", "--version") + Path(".clang-tidy").read_text()

    def inputs_of(self, unit: str) -> list[str]:
        """Returns the unit and all headers that it includes, directly or not."""
        rule = output_of("c++", "-M", "-w", *self.flags, unit)
        return [os.path.normpath(name) for name in rule.split()[1:] if name != "\\"]

    def check(self, unit: str, inputs: list[str]) -> bool:
        checked = sorted(set(inputs) & set(self.files))
        headers = "|".join(map(re.escape, checked))
        command = ["clang-tidy", "--quiet", f"--header-filter=({headers})$", unit,
                   "--", "-Wno-pragma-once-outside-header", *self.flags]
        digest = hashlib.sha256(repr((self.settings, command)).encode())
        for name in inputs:
            digest.update(Path(name).read_bytes())
        clean = CACHE / "clang-tidy" / digest.hexdigest()
        if not clean.exists():
            if not passes(*command):
                return False
            clean.parent.mkdir(parents=True, exist_ok=True)
            clean.touch()
        return True

    def run(self) -> bool:
        units = {name: self.inputs_of(name) for name in self.files if name.endswith(".cc")}
        for name in self.files:
            if not any(name in inputs for inputs in units.values()):
                units[name] = self.inputs_of(name)
        with ThreadPoolExecutor(os.cpu_count()) as pool:
            return all(list(pool.map(self.check, units, units.values())))


def check_cpp(files: list[str], build: str) -> bool:
    return all([passes("clang-format", "--dry-run", "--Werror", *files),
                ClangTidy(files, build).run()])


def check_python(files: list[str]) -> bool:
    sources = [name for name in files if "tests" not in Path(name).parts]
    return all([passes("flake8", "--max-line-length=100", *files),
                not sources or passes("mypy", "--strict", "--follow-imports=silent",
                                      f"--cache-dir={CACHE / 'mypy'}", *sources)])


def check_typescript(files: list[str]) -> bool:
    packages = set()
    for name in files:
        package = next((at for at in Path(name).parents if (at / "package.json").exists()), None)
        if package is None:
            print(f"lint: {name} belongs to no npm package, so nothing checks it")
            return False
        packages.add(str(package))
    return all([passes("npm", "--prefix", package, *step) for package in sorted(packages)
                for step in (["ci"], ["run", "lint"], ["run", "typecheck"])])


def jsconfig_of(name: str) -> Path | None:
    configs = (folder / "jsconfig.json" for folder in Path(name).parents)
    return next((config for config in configs if config.exists()), None)


def check_javascript(files: list[str]) -> bool:
    # A Node.js that is not Debian's needs NODE_PATH to find the modules of Debian's ESLint. The
    # default output format needs a package that Debian only recommends.
    eslint = ["env", "NODE_PATH=/usr/share/nodejs", "eslint", "--format=unix"]
    configs = sorted({str(jsconfig_of(name)) for name in files})
    return all([passes(*eslint, *files, name="eslint"),
                *(passes("tsc", "--project", config) for config in configs)])


def main() -> int:
    parser = argparse.ArgumentParser(description="Lint the files that are newer than the release.")
    parser.add_argument("--root", default=Path(__file__).resolve().parent.parent)
    parser.add_argument("--build", default="build", help="relative to the root")
    arguments = parser.parse_args()
    os.chdir(arguments.root)
    files = new_files()
    cpp, python, typescript = ([name for name in files if name.endswith(suffixes)]
                               for suffixes in ((".h", ".cc"), (".py",), (".ts", ".tsx")))
    javascript = [name for name in files if name.endswith(".js") and jsconfig_of(name)]
    clean = all([not cpp or check_cpp(cpp, arguments.build),
                 not python or check_python(python),
                 not javascript or check_javascript(javascript),
                 check_typescript(typescript)])
    print(f"lint: {len(cpp)} C++, {len(python)} Python, {len(javascript)} JavaScript and "
          f"{len(typescript)} TypeScript files: " + ("clean" if clean else "FAILED"))
    return 0 if clean else 1


if __name__ == "__main__":
    sys.exit(main())
