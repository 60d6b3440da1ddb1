#!/usr/bin/env python3
"""Runs the linters and type checkers on every file that did not exist in release 9b9a805.

    lint.py [--root DIR] [--build DIR] [--tidy yes|no|only] [--analyze] [PATH...]

C++ gets clang-format and clang-tidy. Python gets flake8 and, outside of tests, mypy. A TypeScript
file gets the scripts `lint` and `typecheck` of its npm package. JavaScript below a jsconfig.json
gets ESLint and tsc. cmake/released_sources.tsv lists the older files.
clang-tidy needs the generated headers of the build directory, and its clean results are cached
under $XDG_CACHE_HOME/homeport/clang-tidy.
"""

import argparse
import os
import subprocess
import sys
import tempfile
from pathlib import Path

from clang_tidy import ClangTidy

CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "homeport"
RECORDINGS = "tests/compat/7e245da/"  # These files must stay as the release wrote them.


def output_of(*command: str) -> str:
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout


def passes(*command: str, name: str = "") -> bool:
    """Runs a checker and prints what it said if it fails."""
    print(f"lint: running {name or command[0]}", flush=True)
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
                  if Path(name).is_file() and not name.startswith(RECORDINGS))


def check_python(files: list[str]) -> bool:
    sources = [name for name in files
               if "tests" not in Path(name).parts or name.startswith("tests/models/")]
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
    return all([passes("npm", "--prefix", package, *step, name=f"npm {' '.join(step)} in {package}")
                for package in sorted(packages)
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
                *(passes("npm", "--prefix", os.path.dirname(config), "ci") for config in configs
                  if Path(config).with_name("package-lock.json").exists()),
                *(passes("tsc", "--project", config) for config in configs)])


def main() -> int:
    parser = argparse.ArgumentParser(description="Lint the files that are newer than the release.")
    parser.add_argument("--root", default=Path(__file__).resolve().parent.parent)
    parser.add_argument("--build", default="build", help="relative to the root")
    parser.add_argument("--tidy", choices=("yes", "no", "only"), default="yes",
                        help="whether to run clang-tidy, which takes most of the time")
    parser.add_argument("--analyze", action="store_true",
                        help="add clang-tidy's path-sensitive analyzer, which is much slower")
    parser.add_argument("paths", nargs="*", metavar="PATH",
                        help="check only these files and folders, relative to the root")
    arguments = parser.parse_args()
    os.chdir(arguments.root)
    paths = [os.path.relpath(path) for path in arguments.paths or ["."]]
    if missing := [path for path in paths if not os.path.exists(path) or path.startswith("..")]:
        parser.error(f"not in the project: {' '.join(missing)}")
    files = [name for name in new_files() if any(map(Path(name).is_relative_to, paths))]
    if arguments.tidy == "only":
        files = [name for name in files if name.endswith((".h", ".cc"))]
    cpp, python, typescript = ([name for name in files if name.endswith(suffixes)]
                               for suffixes in ((".h", ".cc"), (".py",), (".ts", ".tsx")))
    typescript = [name for name in typescript if not (name.endswith(".d.ts") and jsconfig_of(name))]
    javascript = [name for name in files if name.endswith(".js") and jsconfig_of(name)]
    clean = all([not cpp or arguments.tidy == "only"
                 or passes("clang-format", "--dry-run", "--Werror", *cpp),
                 not python or check_python(python),
                 not javascript or check_javascript(javascript),
                 check_typescript(typescript)])
    if cpp and arguments.tidy != "no":
        clean &= ClangTidy(cpp, arguments.build, CACHE / "clang-tidy", arguments.analyze).run()
    print(f"lint: {len(cpp)} C++, {len(python)} Python, {len(javascript)} JavaScript and "
          f"{len(typescript)} TypeScript files: " + ("clean" if clean else "FAILED"))
    return 0 if clean else 1


if __name__ == "__main__":
    sys.exit(main())
