#!/usr/bin/env python3
"""Makes the Debian packages homeport and libhomeport-dev from a finished build.

It compiles nothing and does not need root. `make deb` builds the programs and then runs it.
"""

import argparse
import gzip
import hashlib
import os
import re
import shutil
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from string import Template

import support_files
from support_files import PACKAGING, PROGRAMS, PROJECT, write

MAINTAINER = "Homeport developers <developers@homeport.example>"
# The Debian packages whose code ends up in our files, from static libraries or from headers.
CODE_IN_LIBRARIES = ("libcapnp-dev", "libfmt-dev", "libspdlog-dev", "libtomlplusplus-dev",
                     "libxxhash-dev", "nlohmann-json3-dev")
CODE_IN_PROGRAMS = (*CODE_IN_LIBRARIES, "libboost1.81-dev", "libcli11-dev",
                    "libgoogle-perftools-dev", "librocksdb-dev", "libzstd-dev")


def output_of(*command: str | Path, cwd: Path | None = None) -> str:
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True,
                          cwd=cwd).stdout.strip()


def compressed(content: bytes) -> bytes:
    return gzip.compress(content, mtime=0)


def linked_libraries(root: Path) -> str:
    """Returns the packages of the shared libraries that the programs link, as in Depends."""
    with tempfile.TemporaryDirectory() as work:  # dpkg-shlibdeps insists on a source package.
        write(Path(work, "debian/control"), b"Source: homeport\n")
        (root / "DEBIAN").mkdir(exist_ok=True)
        output = output_of("dpkg-shlibdeps", "-O", "--warnings=0",
                           *(root / "usr/bin" / name for name in PROGRAMS), cwd=Path(work))
    return output.removeprefix("shlibs:Depends=")


def icu_package(program: Path) -> str:
    """Returns the package of the ICU library, which the program loads with dlopen."""
    match = re.search(rb"libicui18n\.so\.(\d+)", program.read_bytes())
    if not match:
        sys.exit(f"build_deb.py: {program} no longer loads ICU, so remove that dependency")
    return f"libicu{match[1].decode()}"


def built_using() -> str:
    sources = output_of("dpkg-query", "--show", "--showformat",
                        "${source:Package} (= ${source:Version})\n", *CODE_IN_PROGRAMS)
    return ", ".join(sorted(set(sources.splitlines())))


def stage_programs(root: Path, programs: Path) -> None:
    (root / "usr/bin").mkdir(parents=True)
    for name in PROGRAMS:
        output_of("strip", "--remove-section=.comment", "-o", root / "usr/bin" / name,
                  programs / name)
    support_files.install(root / "usr/bin", Path("/usr"), Path("/usr/bin"), str(root))
    for page in list(root.glob("usr/share/man/*/*")):
        write(page.with_name(f"{page.name}.gz"), compressed(page.read_bytes()))
        page.unlink()
    # Debian's Zsh looks for site-functions only below /usr/local.
    (root / "usr/share/zsh/site-functions").rename(root / "usr/share/zsh/vendor-completions")
    write(root / "etc/needrestart/conf.d/homeport.conf",
          (PACKAGING / "debian/needrestart.conf").read_bytes())


def stage_libraries(root: Path, build: Path) -> None:
    for component in ("queue", "client"):
        output_of("cmake", "--install", build, "--component", component, "--prefix", root / "usr")
    output_of("strip", "--strip-debug", "--enable-deterministic-archives", *root.rglob("*.a"))
    for example in (PROJECT / "quorum_queue/example").iterdir():
        if example.is_file():
            write(root / "usr/share/doc/libhomeport-dev/examples/queue" / example.name,
                  example.read_bytes())


def stage_notices(root: Path, version: str, third_party: tuple[str, ...]) -> None:
    directory = root / "usr/share/doc" / root.name
    write(directory / "copyright", (PACKAGING / "debian/copyright").read_bytes())
    for package in third_party:
        write(directory / "third-party" / f"{package}.gz",
              compressed(Path("/usr/share/doc", package, "copyright").read_bytes()))
    date = time.strftime("%a, %d %b %Y %H:%M:%S +0000", support_files.source_time())
    write(directory / "changelog.Debian.gz", compressed(
        f"homeport ({version}) bookworm; urgency=medium\n\n"
        f"  * Build the packages from the source tree.\n\n -- {MAINTAINER}  {date}\n".encode()))


def pack(root: Path, fields: dict[str, str], out: Path) -> Path:
    """Adds the control files to the staged package `root`, and returns the path of its archive."""
    files = sorted(path for path in root.rglob("*") if path.is_file())
    size = sum((path.stat().st_size + 1023) // 1024 for path in files)
    control = root / "DEBIAN"
    control.mkdir(exist_ok=True)
    for source in (PACKAGING / "debian" / root.name).iterdir():
        shutil.copyfile(source, control / source.name)
        (control / source.name).chmod(0o755 if source.name.startswith(("pre", "post")) else 0o644)
    template = Template((control / "control").read_text())
    (control / "control").write_text(template.substitute(fields, size=size))
    (control / "md5sums").write_text("".join(
        f"{hashlib.md5(path.read_bytes()).hexdigest()}  {path.relative_to(root)}\n"
        for path in files if not path.is_relative_to(root / "etc")))
    archive = root.with_name(f"{root.name}_{fields['version']}_{fields['architecture']}.deb")
    output_of("dpkg-deb", "--root-owner-group", "--build", root, archive)
    for earlier in out.glob(f"{root.name}_*.deb"):
        earlier.unlink()
    return Path(shutil.move(archive, out))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build", type=Path, default=PROJECT / "build", metavar="DIR",
                        help="the CMake build directory (default: build)")
    parser.add_argument("--programs", type=Path, metavar="DIR",
                        help="take homeport and homeportd from here (default: BUILD/bin)")
    parser.add_argument("--out", type=Path, metavar="DIR",
                        help="replace the packages in this directory (default: BUILD/packages)")
    parser.add_argument("--revision", default="1",
                        help="the Debian revision, which follows the version (default: 1)")
    arguments = parser.parse_args()
    programs = arguments.programs or arguments.build / "bin"
    out = arguments.out or arguments.build / "packages"
    for needed in (arguments.build / "cmake_install.cmake", *(programs / n for n in PROGRAMS)):
        if not needed.exists():
            parser.error(f"{needed} does not exist; run `make build` first")
    if not re.fullmatch(r"[A-Za-z0-9+.~]+", arguments.revision):
        parser.error("a revision consists of letters, digits and the characters + . ~")

    os.umask(0o022)
    os.environ.pop("DESTDIR", None)
    out.mkdir(parents=True, exist_ok=True)
    version = f"{support_files.project_version()}-{arguments.revision}"
    with tempfile.TemporaryDirectory(dir=out.absolute()) as work:
        main_root, dev_root = Path(work, "homeport"), Path(work, "libhomeport-dev")
        stage_libraries(dev_root, arguments.build)
        stage_notices(dev_root, version, CODE_IN_LIBRARIES)
        stage_programs(main_root, programs)
        stage_notices(main_root, version, CODE_IN_PROGRAMS)
        write(main_root / "usr/share/doc/homeport/third-party/uplot.gz",
              compressed((arguments.build / "cli/console/uPlot.LICENSE.txt").read_bytes()))
        icu = icu_package(main_root / "usr/bin/homeportd")
        fields = {"version": version, "maintainer": MAINTAINER, "icu": icu,
                  "architecture": output_of("dpkg", "--print-architecture"),
                  "libraries": f"{linked_libraries(main_root)}, {icu}",
                  "built_using": built_using()}
        for root in (main_root, dev_root):
            print(pack(root, fields, out))


if __name__ == "__main__":
    try:
        main()
    except (OSError, subprocess.CalledProcessError) as error:
        sys.exit(f"build_deb.py: {error}")
