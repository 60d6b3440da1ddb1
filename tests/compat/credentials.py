"""Keeps private keys out of the archives, and keeps their certificates from expiring.

An archive has the release's certificates without their keys. A test signs each one again for a new
key, which preserves the identity, the hosts and the other extensions that the release wrote.
"""

import base64
import contextlib
import json
from collections.abc import Iterator
from pathlib import Path

from harness import Cluster
from programs import run


@contextlib.contextmanager
def bundles_following(data: Path) -> Iterator[None]:
    """If the block changes a file of a plan, its copies in the bundles change in the same way."""
    def encoded(file: Path) -> str:
        return base64.b64encode(file.read_bytes()).decode()

    files = [data / "cluster.toml", *data.glob("certs/**/*.*")]
    origins = {encoded(file): file for file in files}
    yield
    for bundle in data.glob("hosts/*.bundle"):
        text = bundle.read_text()
        for content in json.loads(text)["files"].values():
            text = text.replace(content, encoded(origins[content]))
        bundle.write_text(text)


def remove_keys(data: Path) -> None:
    for key in data.glob("certs/**/*.key"):
        key.write_text(f"A test generates {key.relative_to(data)}.\n")


def renew(cluster: Cluster) -> None:
    """Generates the keys that `remove_keys` removed. Validity starts at the cluster's time."""
    certs = cluster.certs
    for cert in sorted(certs.rglob("*.crt"), key=lambda cert: cert.name != "ca.crt"):
        key = cert.with_suffix(".key")
        ca = next(folder / "ca.crt" for folder in cert.parents if (folder / "ca.crt").exists())
        run(["openssl", "genpkey", "-algorithm", "EC", "-pkeyopt", "group:P-256", "-out", key])
        x509 = ["openssl", "x509", "-copy_extensions", "copyall"]
        request = run([*x509, "-x509toreq", "-in", cert, "-key", key])
        signer = ["-key", key] if cert == ca else ["-CA", ca, "-CAkey", ca.with_suffix(".key")]
        run([*x509, "-req", "-days", 365, *signer, "-out", cert], stdin=request.encode(),
            env=cluster.env)
    if (certs / "token.key").exists():
        for file in certs.glob("token.*"):
            file.unlink()
        cluster.run("cert", "create", "--token-key")
