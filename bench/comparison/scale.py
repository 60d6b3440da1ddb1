"""The mixed crowd with a million users against the same with 100,000."""

from . import region
from .figures import Figure, ratios
from .rounds import Rounds
from .settings import Settings


def measure(settings: Settings, rounds: Rounds) -> list[Figure]:
    with (region.running(settings, users=100_000) as small,
          region.running(settings, users=1_000_000) as large):
        large.create_users()
        small.create_users()
        rounds.in_turn({"small": small.crowd, "large": large.crowd})
        small_rate, large_rate = rounds.series("small"), rounds.series("large")
        return [Figure("100,000 users: messages/s", small_rate),
                Figure("1,000,000 users: messages/s", large_rate),
                Figure("1,000,000 / 100,000 users", ratios(large_rate, small_rate), at_least=0.8),
                small.memory("100,000 users"),
                large.memory("1,000,000 users")]
