"""The mixed crowd over many WebSockets, with TLS and tokens against without."""

import resource
import sys
from functools import partial

from . import region
from .figures import Figure, ratios
from .rounds import Rounds
from .settings import Settings

SPARE_DESCRIPTORS = 1500  # A daemon reserves 1,000, and has its own files and sockets open.


def possible_connections(wanted: int) -> int:
    limit = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (limit, limit))
    possible = min(wanted, max(limit - SPARE_DESCRIPTORS, limit // 2))
    if possible < wanted:
        print(f"  Using {possible:,} WebSockets. {wanted:,} need `ulimit -Hn` to be at least "
              f"{wanted + SPARE_DESCRIPTORS}.", file=sys.stderr)
    return possible


def measure(settings: Settings, rounds: Rounds) -> list[Figure]:
    count = possible_connections(settings.websockets)
    with (region.running(settings, users=count) as plain,
          region.running(settings, users=count, secure=True) as secure):
        regions = {"plain": plain, "secure": secure}
        # A connection has one call in flight, so with skew the load would queue at a few of them.
        rounds.in_turn({name: partial(each.crowd, over="websocket", connections=count, skew=0)
                        for name, each in regions.items()})
        series = rounds.series
        figures = [Figure("connected WebSockets", series("secure", "connections"),
                          at_least=settings.websockets)]
        for name, each in regions.items():
            figures += [Figure(f"{name}: messages/s", series(name)),
                        Figure(f"{name}: median send, ms", series(name, "send.p50_ms")),
                        Figure(f"{name}: p99 send, ms", series(name, "send.p99_ms")),
                        Figure(f"{name}: failed sends", series(name, "send.failed"), at_most=0),
                        each.memory(name)]
        return [*figures, Figure("secure / plain", ratios(series("secure"), series("plain")))]
