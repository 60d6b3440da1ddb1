"""Builds the TypeScript SDK for the tests that run it."""

import contextlib
import json
import os
import pathlib
import shutil
import subprocess

import harness as c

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


def trusting(cluster):
    """Returns an environment in which Node.js trusts the cluster's CA."""
    return os.environ | {"NODE_EXTRA_CA_CERTS": str(cluster.certs / "ca.crt")}


def program(cluster, name, urls, token_options=()):
    """Runs a program of the SDK's tests/cluster, as `node` does."""
    settings = {"urls": urls, "issuer": cluster.command(["token", *token_options])}
    return node(SDK / "build/tests/cluster" / name, json.dumps(settings), env=trusting(cluster))
