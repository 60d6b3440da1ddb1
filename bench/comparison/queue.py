"""The quorum queue against the bare data path. Every run starts with an empty log."""

import json
from functools import partial

from baselines.processes import output_of, scratch_directory

from .figures import Figure, ratios
from .rounds import Rounds, Run
from .settings import Settings

SIZE_AND_IN_FLIGHT = {"100 B": (100, 1024), "1 KiB": (1024, 1024), "16 KiB": (16384, 256)}


def append(command: list[object], seconds: float, size: int, in_flight: int) -> Run:
    with scratch_directory() as root:
        return dict(json.loads(output_of(*command, "--dir", root, "--size", size,
                                         "--inflight", in_flight, "--seconds", seconds)))


def bare_path(settings: Settings, size: int, in_flight: int) -> Run:
    return append([settings.bin / "bare_quorum"], settings.seconds, size, in_flight)


def measure(settings: Settings, rounds: Rounds) -> list[Figure]:
    bench_queue = [settings.bin / "homeport", "--output", "json", "bench", "queue"]
    figures = []
    for label, load in SIZE_AND_IN_FLIGHT.items():
        rounds.in_turn({f"queue {label}": partial(append, bench_queue, settings.seconds, *load),
                        f"bare {label}": partial(bare_path, settings, *load)})
        queue = rounds.series(f"queue {label}", "entries_per_s")
        bare = rounds.series(f"bare {label}", "entries_per_s")
        figures += [Figure(f"{label}: queue, entries/s", queue),
                    Figure(f"{label}: bare path, entries/s", bare),
                    Figure(f"{label}: queue / bare path", ratios(queue, bare), at_least=0.85)]
    return figures
