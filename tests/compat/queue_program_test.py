"""A project written against the release's installed package builds and runs with the current one.

    queue_program_test.py BUILD_DIR COMPILER [FLAG...]

The flags go to the compiler and the linker. A build with a sanitizer needs its -fsanitize flag.
"""

import sys
from pathlib import Path

import recordings
from harness import check
from programs import run, scratch_directory
from releases import FIRST, LATEST
from surface import package

PARTS = ["replicas", "append", "two replicas", "fencing", "read"]


def check_headers_compile(compiler: str, prefix: Path) -> None:
    """The released headers need no header that is not installed."""
    marker = "file: include/homeport/"
    source = "".join(f'#include "{fact.removeprefix(marker)}"\n'
                     for fact in sorted(recordings.load(LATEST)["package"]) if marker in fact)
    check(source, "the recording has headers")
    (prefix / "headers.cc").write_text(source)
    run([compiler, "-std=c++20", "-fsyntax-only", "-I", prefix / "include" / "homeport",
         prefix / "headers.cc"])


def main() -> None:
    if len(sys.argv) < 3:
        sys.exit(__doc__)
    build, compiler, *flags = sys.argv[1:]
    with scratch_directory() as root:
        package.install(Path(build), root / "prefix", "queue")
        run(["cmake", "-S", FIRST.directory / "queue_program", "-B", root / "build",
             f"-DCMAKE_PREFIX_PATH={root / 'prefix'}", f"-DCMAKE_CXX_COMPILER={compiler}",
             "-DCMAKE_BUILD_TYPE=None", f"-DCMAKE_CXX_FLAGS={' '.join(['-O0', *flags])}"])
        cache = (root / "build" / "CMakeCache.txt").read_text()
        check(f"Homeport_DIR:PATH={root / 'prefix'}/" in cache, "CMake found the new package")
        run(["cmake", "--build", root / "build"])
        (root / "queue").mkdir()
        output = run([root / "build" / "queue_program", root / "queue"])
        check(output.splitlines() == [f"ok: {part}" for part in PARTS], output)
        package.install(Path(build), root / "prefix", "client")
        check_headers_compile(compiler, root / "prefix")
    print(output, end="")


if __name__ == "__main__":
    main()
