"""A project written against the release's installed package builds and runs with the current one.

    queue_program_test.py BUILD_DIR COMPILER [FLAG...]

The flags go to the compiler and the linker. A build with a sanitizer needs its -fsanitize flag.
"""

import sys

from harness import RELEASE, check, run, scratch_directory

PARTS = ["replicas", "append", "two replicas", "fencing", "read"]


def main() -> None:
    if len(sys.argv) < 3:
        sys.exit(__doc__)
    build, compiler, *flags = sys.argv[1:]
    with scratch_directory() as root:
        run(["cmake", "--install", build, "--prefix", root / "prefix", "--component", "queue"])
        run(["cmake", "-S", RELEASE / "queue_program", "-B", root / "build",
             f"-DCMAKE_PREFIX_PATH={root / 'prefix'}", f"-DCMAKE_CXX_COMPILER={compiler}",
             "-DCMAKE_BUILD_TYPE=None", f"-DCMAKE_CXX_FLAGS={' '.join(['-O0', *flags])}"])
        cache = (root / "build" / "CMakeCache.txt").read_text()
        check(f"Homeport_DIR:PATH={root / 'prefix'}/" in cache, "CMake found the new package")
        run(["cmake", "--build", root / "build"])
        (root / "queue").mkdir()
        output = run([root / "build" / "queue_program", root / "queue"])
        check(output.splitlines() == [f"ok: {part}" for part in PARTS], output)
    print(output, end="")


if __name__ == "__main__":
    main()
