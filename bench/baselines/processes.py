"""Runs commands, and servers that end with the benchmark."""

import contextlib
import shlex
import signal
import socket
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator
from pathlib import Path

LOOPBACK = "127.0.0.1"


class BenchError(Exception):
    """A measurement could not be taken."""


def output_of(*command: object) -> str:
    """Returns the standard output of a command. Raises BenchError if the command fails."""
    words = [str(word) for word in command]
    done = subprocess.run(words, stdin=subprocess.DEVNULL, capture_output=True, text=True)
    if done.returncode != 0:
        raise BenchError(f"{shlex.join(words)}: exit code {done.returncode}\n"
                         f"{(done.stderr or done.stdout)[-2000:]}")
    return done.stdout


def free_ports(count: int) -> list[int]:
    with contextlib.ExitStack() as stack:
        ports = [stack.enter_context(socket.create_server((LOOPBACK, 0))).getsockname()[1]
                 for _ in range(count)]
    return ports


def wait_until(what: str, condition: Callable[[], bool], seconds: float = 60) -> None:
    deadline = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > deadline:
            raise BenchError(f"not within {seconds} s: {what}")
        time.sleep(0.1)


@contextlib.contextmanager
def scratch_directory() -> Iterator[Path]:
    with tempfile.TemporaryDirectory(prefix="homeport-bench-") as name:
        yield Path(name)


@contextlib.contextmanager
def server(*command: object, log: Path, ready: str,
           stop: signal.Signals = signal.SIGKILL) -> Iterator[None]:
    """Starts a server, waits until it prints `ready`, and sends it `stop` after the block."""
    with log.open("w") as output:
        process = subprocess.Popen([str(word) for word in command], cwd=log.parent,
                                   stdin=subprocess.DEVNULL, stdout=output, stderr=output)

    def is_ready() -> bool:
        if process.poll() is not None:
            raise BenchError(f"the server has ended. {log.name}:\n{log.read_text()[-2000:]}")
        return ready in log.read_text()

    try:
        wait_until(f"{log.name} says '{ready}'", is_ready)
        yield
    finally:
        process.send_signal(stop)
        process.wait()
