"""A three-member etcd on loopback."""

import contextlib
import os
import random
import socket
import subprocess

MEMBERS = 3


def free_ports(count):
    """Returns free loopback ports below those that `homeport init` and outgoing connections use."""
    ports = []
    for port in range(random.randrange(1100, 9700), 10000):
        with contextlib.suppress(OSError), socket.create_server(("127.0.0.1", port)):
            ports.append(port)
        if len(ports) == count:
            return ports
    raise AssertionError(f"there are no {count} free ports")


class Etcd:
    """Three members on this machine, for as long as the block runs."""

    def __init__(self, root):
        ports = free_ports(2 * MEMBERS)
        self.endpoints = [f"http://127.0.0.1:{port}" for port in ports[:MEMBERS]]
        peers = [f"http://127.0.0.1:{port}" for port in ports[MEMBERS:]]
        initial = ",".join(f"m{n}={peer}" for n, peer in enumerate(peers))
        self.members = []
        for n, (client, peer) in enumerate(zip(self.endpoints, peers)):
            with open(os.path.join(root, f"etcd-{n}.log"), "wb") as log:
                self.members.append(subprocess.Popen(
                    ["etcd", "--name", f"m{n}", "--data-dir", os.path.join(root, f"etcd-{n}"),
                     "--listen-client-urls", client, "--advertise-client-urls", client,
                     "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer,
                     "--initial-cluster", initial],
                    stdout=log, stderr=log))

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for n in range(MEMBERS):
            self.kill(n)

    def kill(self, n):
        self.members[n].kill()
        self.members[n].wait()
