"""The archives of what a release has stored, and of what it read from that.

An archive holds `recording.json` and `data/`, which is a plan or a cluster directory with sparse
segment files. It may also hold the cluster's `backups/`.
"""

import glob
import json
import re
import tarfile
import tempfile
import time
from datetime import datetime, timedelta, timezone
from pathlib import Path
from typing import Any

import credentials
from harness import Cluster, check, free_ports, skip
from programs import run

CLUSTER, PLAN = "cluster.tar.xz", "plan.tar.xz"
ARCHIVE_BYTES_MAX = 1_000_000
WRITTEN_AT = datetime(2025, 1, 1, tzinfo=timezone.utc)
READ_AT = WRITTEN_AT + timedelta(minutes=30)


def clock_at(moment: datetime) -> dict[str, str]:
    """Returns the environment in which the wall clock of all processes runs on from `moment`.

    Skips the test if libfaketime is not installed.
    """
    libraries = glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1")
    if not libraries:
        skip("the Debian package libfaketime is not installed")
    # An offset keeps the processes in step. An absolute time would restart with each process.
    return {"LD_PRELOAD": libraries[0],
            "FAKETIME": f"{round(moment.timestamp() - time.time()):+d}",
            "FAKETIME_DONT_FAKE_MONOTONIC": "1"}


def pack(archive: Path, recording: dict[str, Any], *directories: Path) -> None:
    """Writes an archive without private keys. One of the directories is a stopped `data`."""
    with tempfile.TemporaryDirectory() as name:
        staging = Path(name)
        run(["cp", "--recursive", "--sparse=always", *directories, staging])
        with credentials.bundles_following(staging / "data"):
            credentials.remove_keys(staging / "data")
        (staging / "recording.json").write_text(json.dumps(recording, indent=1) + "\n")
        run(["tar", "--create", "--xz", "--sparse", "--sort=name", "--owner=0", "--group=0",
             "--numeric-owner", f"--mtime={WRITTEN_AT.isoformat()}", "--exclude=data/logs",
             "--file", archive, "--directory", staging,
             *sorted(path.name for path in staging.iterdir())])
    check(archive.stat().st_size < ARCHIVE_BYTES_MAX, "the archive is smaller than 1 MB")
    print(f"{archive}: {archive.stat().st_size} bytes")


def extract(archive: Path, root: Path) -> Any:
    """Extracts an archive as it is, and returns the recording."""
    with tarfile.open(archive) as files:
        files.extractall(root)
    return json.loads((root / "recording.json").read_text())


def unpack(archive: Path, cluster: Cluster) -> Any:
    """Makes an archive the cluster's directory, with free ports and keys. Returns the recording."""
    recording = extract(archive, Path(cluster.root))
    with credentials.bundles_following(Path(cluster.data)):
        text = re.sub(r'(?m)^data = "/.*$', 'data = "."', cluster.config_file.read_text())
        address = re.compile(r"(127\.[\d.]+):(\d+)")
        old = sorted({port for _, port in address.findall(text)})
        new = dict(zip(old, free_ports(len(old))))
        cluster.config_file.write_text(address.sub(lambda at: f"{at[1]}:{new[at[2]]}", text))
        credentials.renew(cluster)
    return recording
