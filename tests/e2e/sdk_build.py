"""Builds the TypeScript SDK for the tests that run it."""

import contextlib
import pathlib
import shutil
import subprocess

import cluster as c

ROOT = pathlib.Path(__file__).resolve().parents[2]
SDK = ROOT / "sdk" / "typescript"


def build():
    if not shutil.which("node") or not shutil.which("npm"):
        c.skip("no node and npm here (Debian: nodejs, npm)")
    subprocess.run([SDK / "scripts" / "build.sh"], check=True)


@contextlib.contextmanager
def node(*args, **options):
    """Runs a Node.js program with pipes for its input and output, and ends it after the block."""
    with subprocess.Popen(["node", *map(str, args)], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                          text=True, **options) as process:
        try:
            yield process
        finally:
            process.terminate()
