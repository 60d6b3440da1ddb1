"""Runs the programs in $HOMEPORT_BIN against a cluster in a temporary directory."""

import contextlib
import json
import os
import random
import re
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
import tomllib
from collections.abc import Callable, Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any, NoReturn

RELEASE = Path(__file__).resolve().parent / "9b9a805"
SKIPPED = 77

# A test that is told to end unwinds, and so stops its clusters.
signal.signal(signal.SIGTERM, lambda *_: sys.exit("terminated"))


def skip(reason: str) -> NoReturn:
    if os.environ.get("CI") == "true":
        sys.exit(f"With CI=true this test may not skip: {reason}")
    print(f"SKIPPED: {reason}")
    sys.exit(SKIPPED)


def check(condition: object, claim: object) -> None:
    if not condition:
        raise AssertionError(claim)


def wait_for(claim: str, condition: Callable[[], object], seconds: float = 60) -> None:
    """Polls `condition` until it is true. Fails after `seconds`."""
    deadline = time.monotonic() + seconds
    while not condition():
        check(time.monotonic() < deadline, f"not within {seconds} s: {claim}")
        time.sleep(0.05)


def program(name: str) -> Path:
    return Path(os.environ["HOMEPORT_BIN"]).resolve() / name


def run(command: Sequence[object], stdin: bytes = b"", codes: Sequence[int] = (0,),
        env: Mapping[str, str] | None = None) -> str:
    """Runs a command and returns its output. Fails unless its exit code is one of `codes`."""
    words = [str(word) for word in command]
    done = subprocess.run(words, input=stdin, capture_output=True, timeout=300,
                          env={**os.environ, **(env or {})})
    output = done.stdout.decode(errors="replace")
    check(done.returncode in codes, f"{' '.join(words)}: exit code {done.returncode}\n"
          f"{output[-4000:]}\n{done.stderr.decode(errors='replace')[-4000:]}")
    return output


def free_ports(count: int) -> list[int]:
    """Returns free loopback ports below those that `homeport init` and outgoing connections use.

    They are adjacent, so that tests that start together rarely choose the same one.
    """
    ports: list[int] = []
    for port in range(random.randrange(1100, 9700), 10000):
        with socket.socket() as probe, contextlib.suppress(OSError):
            probe.bind(("127.0.0.1", port))
            ports.append(port)
        if len(ports) == count:
            return ports
    raise AssertionError(f"there are no {count} free ports")


@contextlib.contextmanager
def scratch_directory() -> Iterator[Path]:
    """Yields a temporary directory, which is removed unless the block fails."""
    root = Path(tempfile.mkdtemp(prefix="homeport-compat-", dir=os.environ.get("HOMEPORT_TMP")))
    try:
        yield root
    except BaseException:
        print(f"FAILED; the files are kept in {root}", flush=True)
        raise
    shutil.rmtree(root)


class Cluster:
    """A cluster directory and the command line for it. Leaving a `with` block stops it."""

    def __init__(self, data: Path, env: Mapping[str, str] | None = None) -> None:
        self.data = data
        self.config_file = data / "cluster.toml"
        self.env = dict(env or {})

    def __enter__(self) -> "Cluster":
        return self

    def __exit__(self, *_: object) -> None:
        subprocess.run([program("homeport"), "down", "--data", self.data], capture_output=True,
                       timeout=120)

    def run(self, *args: object, stdin: bytes = b"", codes: Sequence[int] = (0,)) -> str:
        """Runs `homeport ARGS --output json` on this cluster and returns its output."""
        command = [program("homeport"), "--data", self.data, "--output", "json", *args]
        return run(command, stdin, codes, self.env)

    def json(self, *args: object, stdin: bytes = b"", codes: Sequence[int] = (0,)) -> Any:
        return json.loads(self.run(*args, stdin=stdin, codes=codes))

    def config(self) -> dict[str, Any]:
        return tomllib.loads(self.config_file.read_text())

    def region(self, name: str) -> Any:
        """Returns the region's table in cluster.toml."""
        return next(region for region in self.config()["region"] if region["name"] == name)

    def set_keys(self, table: str = "", **keys: object) -> None:
        """Adds keys to a table of cluster.toml, by default to the top-level table."""
        lines = "".join(f"{key} = {json.dumps(value)}\n" for key, value in keys.items())
        text = self.config_file.read_text()
        header = f"[{table}]\n" if table else ""
        check(header in text, f"cluster.toml has the table {table}")
        self.config_file.write_text(text.replace(header, header + lines, 1))

    def relocate(self) -> None:
        """Points cluster.toml at the directory that holds it, and at ports that are free now."""
        text = self.config_file.read_text()
        text, count = re.subn(r"(?m)^data = .*$", 'data = "."', text)
        check(count == 1, "cluster.toml names one data directory")
        address = re.compile(r"127\.0\.0\.1:(\d+)")
        old = sorted(set(address.findall(text)))
        new = dict(zip(old, free_ports(len(old))))
        self.config_file.write_text(address.sub(lambda port: f"127.0.0.1:{new[port[1]]}", text))

    def up(self, *options: str) -> Any:
        """Starts the cluster, and returns the output of `homeport up` once it is ready."""
        return self.json("up", "--detach", *options)

    def settle(self) -> None:
        """Waits until replication is idle. Fails if the regions hold different rows."""
        check(self.json("verify", "--wait", 60)["equal"], "all regions hold the same rows")
