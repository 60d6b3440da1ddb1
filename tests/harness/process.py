"""Processes that a test starts by itself, and the ports and files that they need."""

import contextlib
import os
import pathlib
import random
import re
import signal
import socket
import subprocess

from . import checks as c


def free_ports(count):
    """Returns free loopback ports below those that `homeport init` and outgoing connections use."""
    ports = []
    for port in range(random.randrange(1100, 9700), 10000):
        if len(ports) == count:
            return ports
        with contextlib.suppress(OSError), socket.create_server(("127.0.0.1", port)):
            ports.append(port)
    raise AssertionError(f"there are no {count} free ports")


def replace_file(path, content):
    """Replaces the file atomically."""
    new = pathlib.Path(f"{path}.new")
    new.write_bytes(content if isinstance(content, bytes) else content.encode())
    os.replace(new, path)


@contextlib.contextmanager
def paused(*pids):
    """Stops the processes for the time of the block."""
    c.check(pids and min(pids) > 0, f"the processes to pause run: {pids}")
    try:
        for pid in pids:
            os.kill(pid, signal.SIGSTOP)
        yield
    finally:
        for pid in pids:
            os.kill(pid, signal.SIGCONT)


class Process(subprocess.Popen):
    """Writes to the files `out` and `err`. The end of a `with` block stops it in order."""

    def __init__(self, command, stem, env):
        self.out, self.err = pathlib.Path(f"{stem}.out"), pathlib.Path(f"{stem}.err")
        with self.out.open("wb") as out, self.err.open("wb") as err:
            super().__init__(list(map(str, command)), stdin=subprocess.DEVNULL, stdout=out,
                             stderr=err, env=env)

    def __exit__(self, *_):
        self.end()

    def end(self, how=signal.SIGTERM):
        """Sends the signal, and returns the exit code."""
        self.send_signal(how)
        return self.wait(120)

    def said(self):
        return self.err.read_text(errors="replace")

    def wait_for(self, what, condition):
        """Waits for a condition, but fails at once if the process ends without it."""
        def holds():
            has_ended, value = self.poll() is not None, condition()
            if has_ended:
                c.check(value, f"the process has ended before {what}: {self.said()[-2000:]}")
            return value

        return c.wait_for(what, holds, 120)

    def await_log(self, pattern):
        """Returns the first match in the process's stderr."""
        return self.wait_for(f"{self.err} has {pattern!r}", lambda: re.search(pattern, self.said()))
