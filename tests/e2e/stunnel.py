"""Runs stunnel as a client, so that a program without TLS reaches a port that requires it."""

import contextlib
import os
import shutil
import subprocess

import harness as c
from harness import free_ports
from tls_probes import is_listening


@contextlib.contextmanager
def tunnels(directory, ca, addresses, holder=None):
    """Yields a clear-text endpoint for each address. `holder` is a certificate without `.crt`."""
    program = shutil.which("stunnel4") or shutil.which("stunnel")
    if program is None:
        c.skip("no stunnel here: apt-get install stunnel4")
    entrances = [f"127.0.0.1:{port}" for port in free_ports(len(addresses))]
    lines = ["foreground = yes", "syslog = no", "pid =", "client = yes", f"CAfile = {ca}",
             "verifyChain = yes", "checkIP = 127.0.0.1"]
    if holder is not None:
        lines += [f"cert = {holder}.crt", f"key = {holder}.key"]
    for number, (entrance, address) in enumerate(zip(entrances, addresses)):
        lines += [f"[tunnel-{number}]", f"accept = {entrance}", f"connect = {address}"]
    stem = os.path.join(directory, "stunnel-" + entrances[0].rsplit(":", 1)[1])
    with open(f"{stem}.conf", "w") as config:
        config.write("\n".join(lines) + "\n")
    with open(f"{stem}.log", "ab") as log:
        process = subprocess.Popen([program, f"{stem}.conf"], stdout=log, stderr=log)
    try:
        c.wait_for("stunnel listens", lambda: all(map(is_listening, entrances)))
        yield [f"tcp://{entrance}" for entrance in entrances]
    finally:
        process.kill()
        process.wait()
