"""A three-member etcd on loopback."""

import os
import subprocess

from .process import free_ports

MEMBERS = 3


class Etcd:
    """Three members on this machine, for as long as the block runs.

    Every member gets the `flags`. With the scheme "https", they must name its certificate.
    """

    def __init__(self, root, flags=(), scheme="http"):
        ports = free_ports(2 * MEMBERS)
        self.root = root
        self.flags = [str(flag) for flag in flags]
        self.endpoints = [f"{scheme}://127.0.0.1:{port}" for port in ports[:MEMBERS]]
        self.peers = [f"http://127.0.0.1:{port}" for port in ports[MEMBERS:]]
        self.members = [None] * MEMBERS
        for n in range(MEMBERS):
            self.start(n)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for n in range(MEMBERS):
            self.kill(n)

    def start(self, n):
        client, peer = self.endpoints[n], self.peers[n]
        initial = ",".join(f"m{k}={one}" for k, one in enumerate(self.peers))
        with open(os.path.join(self.root, f"etcd-{n}.log"), "ab") as log:
            self.members[n] = subprocess.Popen(
                ["etcd", "--name", f"m{n}", "--data-dir", os.path.join(self.root, f"etcd-{n}"),
                 "--listen-client-urls", client, "--advertise-client-urls", client,
                 "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer,
                 "--initial-cluster", initial, *self.flags],
                stdout=log, stderr=log)

    def kill(self, n):
        self.members[n].kill()
        self.members[n].wait()
