"""A release's backup and the streams archived after it restore to the state that it had.

    backup_test.py RELEASE
"""

import sys
from pathlib import Path
from typing import Any

import chat_story
import fixture
import stored_data_test as stored
from harness import Cluster, check
from releases import RELEASES, Release

CORRUPT, RESYNC = 20, 22
USER_DATA = {"sync", "conversation", "contact", "device", "record", "user", "group"}
# A restored cluster refuses old cursors, and has new incarnations, which an export names.
NOT_COMPARED = {"--snapshot", "--before", "export"}
NEW_VALUES = {"snapshot", "epoch"}


def lasting(value: Any) -> Any:
    if isinstance(value, dict):
        return {key: lasting(member) for key, member in value.items() if key not in NEW_VALUES}
    return [lasting(element) for element in value] if isinstance(value, list) else value


def check_damage_is_noticed(cluster: Cluster, backups: Path) -> None:
    file = max(backups.glob("objects/*"), key=lambda file: file.stat().st_size)
    file.write_bytes(file.read_bytes()[::-1])
    cluster.run("backup", "verify", "--from", backups, codes=[CORRUPT])


def main(release: Release) -> None:
    env = fixture.clock_at(fixture.READ_AT)
    with Cluster(create=False, processes=False, env=env) as cluster:
        original = Path(cluster.root, "original")
        recording = fixture.extract(release.directory / fixture.CLUSTER, original)
        backups = original / "backups"
        check(cluster.json("backup", "verify", "--from", backups)["ok"], "the backup is intact")
        cluster.run("backup", "restore", "--from", backups)
        cluster.up()
        cluster.settle()
        reads = [lasting(read) for read in recording["reads"]
                 if read["command"][0] in USER_DATA and NOT_COMPARED.isdisjoint(read["command"])]
        stored.check_reads_are_unchanged(cluster, reads + recording["sends"])
        cluster.run(*recording["latest_tokens"][0], codes=[RESYNC])
        stored.check_ids_are_not_reused(cluster, recording)
        chat_story.check_absences_are_remembered(cluster)
        chat_story.check_old_messages_can_change(cluster)
        check_damage_is_noticed(cluster, backups)
    print(f"ok: {len(reads)} reads of the restored cluster, new writes")


if __name__ == "__main__":
    main(RELEASES[sys.argv[1]])
