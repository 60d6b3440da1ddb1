"""The stored-data fixture: a cluster directory, and what the release read from it.

The archive holds `data/`, the cluster directory with sparse segment files, and `recording.json`.
"""

import glob
import json
import tarfile
import time
from datetime import datetime, timezone
from pathlib import Path
from typing import Any

from harness import RELEASE, check, run, skip

ARCHIVE = RELEASE / "cluster.tar.xz"
ARCHIVE_BYTES_MAX = 1_000_000
WRITTEN_AT = datetime(2025, 1, 1, tzinfo=timezone.utc)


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


def pack(data: Path, recording: dict[str, Any], staging: Path) -> None:
    """Writes the archive from a stopped cluster's directory. `staging` is an empty directory."""
    run(["cp", "--recursive", "--sparse=always", data, staging / "data"])
    (staging / "recording.json").write_text(json.dumps(recording, indent=1) + "\n")
    run(["tar", "--create", "--xz", "--sparse", "--sort=name", "--owner=0", "--group=0",
         "--numeric-owner", f"--mtime={WRITTEN_AT.isoformat()}", "--exclude=data/logs",
         "--file", ARCHIVE, "--directory", staging, "data", "recording.json"])
    check(ARCHIVE.stat().st_size < ARCHIVE_BYTES_MAX, "the archive is smaller than 1 MB")


def unpack(root: Path) -> Any:
    """Extracts the cluster directory to `root`/data, and returns the recording."""
    with tarfile.open(ARCHIVE) as archive:
        archive.extractall(root)
    return json.loads((root / "recording.json").read_text())
