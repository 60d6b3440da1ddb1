"""The options that the parts share. `bench/compare.py --help` describes them."""

from dataclasses import dataclass
from pathlib import Path


@dataclass(frozen=True)
class Settings:
    bin: Path
    before: Path | None
    rounds: int
    seconds: float
    nodes: int | None
    websockets: int
    config: dict[str, str]
    crowd: dict[str, str]

    @property
    def trial_seconds(self) -> float:
        """The length of a run that only warms up or chooses a client count."""
        return max(0.1, self.seconds / 3)
