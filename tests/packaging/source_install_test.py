"""Clones the last commit from a local git URL, builds and installs it, and uses the result.

    source_install_test.py [--configure-only]

The clone is deleted before the installed files are used, so that they cannot depend on it.
"""

import argparse
import os
import re
import shutil
import tempfile
from pathlib import Path

from machine import run

HERE = Path(__file__).resolve().parent
BUILD_SECONDS = 4 * 3600


def check(condition, what):
    if not condition:
        raise AssertionError(what)
    print(f"ok: {what}", flush=True)


def install_and_use(clone, work):
    prefix = work / "prefix"
    version = re.search(r'kVersion = "(.+?)"', (clone / "core/version.h").read_text())[1]
    run(["cmake", "--install", clone / "build", "--prefix", prefix])
    manifest = (clone / "build/install_manifest.txt").read_text().splitlines()
    check(set(map(Path, manifest)) == {path for path in prefix.rglob("*") if path.is_file()},
          "the manifest lists exactly the installed files")
    shutil.rmtree(clone)

    for program in ("homeport", "homeportd"):
        check(run([prefix / "bin" / program, "--version"]) == f"{program} {version}",
              f"{program} has version {version}")
    unit = (prefix / "lib/systemd/system/homeport@.service").read_text()
    check(f"\nExecStart={prefix}/bin/homeport host run %i\n" in unit, "the unit names the prefix")
    for name in ("share/man/man1/homeport-user-create.1", "share/man/man8/homeportd.8",
                 "share/bash-completion/completions/homeport", "lib/sysusers.d/homeport.conf"):
        check((prefix / name).is_file(), f"{name} is installed")

    run(["cmake", "-S", HERE / "client_program", "-B", work / "client",
         f"-DCMAKE_PREFIX_PATH={prefix}"])
    run(["cmake", "--build", work / "client"])
    homeport = [prefix / "bin/homeport", "--data", work / "cluster"]
    try:
        run([*homeport, "up", "--regions", "sh", "--shards", "2", "--base-port", "0", "--detach"])
        gateway = re.search(r'gateway = "(.+)"', (work / "cluster/cluster.toml").read_text())[1]
        check(run([work / "client/hello", gateway], 120) == "sender: hello",
              "a program that links Homeport::client sends a message")
    finally:
        run([*homeport, "down"])


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--configure-only", action="store_true", help="stop before the build")
    arguments = parser.parse_args()
    with tempfile.TemporaryDirectory() as directory:
        work = Path(directory)
        clone = work / "clone"
        run(["git", "clone", "--quiet", "--depth", "1", HERE.parents[1].as_uri(), clone])
        run(["cmake", "-S", clone, "--preset", "release"])
        print("ok: the clone configures", flush=True)
        if not arguments.configure_only:
            run(["cmake", "--build", clone / "build", "--parallel", str(os.cpu_count()),
                 "--target", "homeport", "homeportd"], BUILD_SECONDS)
            install_and_use(clone, work)


if __name__ == "__main__":
    main()
