"""The releases that the current build must stay compatible with."""

from dataclasses import dataclass
from pathlib import Path


@dataclass(frozen=True, order=True)
class Release:
    """Releases compare by age, so `release >= SECOND` asks whether it has that one's features."""

    version: tuple[int, int]
    commit: str

    @property
    def directory(self) -> Path:
        return Path(__file__).resolve().parent / self.commit


FIRST = Release((0, 1), "9b9a805")
# It adds nodes, TLS, tokens, plans, backups, views, edits, deletion, the feed and the SDK.
SECOND = Release((0, 3), "7e245da")

RELEASES = {release.commit: release for release in (FIRST, SECOND)}
LATEST = max(RELEASES.values())
