"""Runs the programs that need no cluster."""

import contextlib
import os
import shutil
import subprocess
import tempfile
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path

from harness import check, skip

SDK = Path(__file__).resolve().parents[2] / "sdk" / "typescript"


def program(name: str) -> Path:
    return Path(os.environ["HOMEPORT_BIN"]).resolve() / name


def run(command: Sequence[object], stdin: bytes = b"", env: Mapping[str, str] | None = None) -> str:
    """Runs a command and returns its output. Fails unless it exits with 0."""
    words = [str(word) for word in command]
    done = subprocess.run(words, input=stdin, capture_output=True, timeout=300, env=env)
    output = done.stdout.decode(errors="replace")
    check(done.returncode == 0, f"{' '.join(words)}: exit code {done.returncode}\n"
          f"{output[-4000:]}\n{done.stderr.decode(errors='replace')[-4000:]}")
    return output


def built_sdk() -> Path:
    """Builds this tree's SDK unless it is current, and returns its directory."""
    if not shutil.which("npm"):
        skip("the Debian package npm is not installed")
    run([SDK / "scripts" / "build.sh"])
    return SDK


@contextlib.contextmanager
def scratch_directory() -> Iterator[Path]:
    with tempfile.TemporaryDirectory(dir=os.environ.get("HOMEPORT_TMP")) as name:
        yield Path(name)
