#!/usr/bin/env -S python3 -B
"""Measures Homeport against its targets and beside other systems. See bench/README.md."""

import argparse
import dataclasses
import math
import os
import signal
import sys
from pathlib import Path

from baselines.processes import BenchError
from comparison import chart, overload, queue, scale, systems, websockets
from comparison.results import Results
from comparison.rounds import Rounds
from comparison.settings import Settings

BUILD = Path(__file__).resolve().parent.parent / "build"
PARTS = {"systems": systems.measure, "queue": queue.measure, "scale": scale.measure,
         "websockets": websockets.measure, "overload": overload.measure}


def assignment(text: str) -> tuple[str, str]:
    key, equals, value = text.partition("=")
    if not key or not equals:
        raise argparse.ArgumentTypeError(f"'{text}' is not of the form NAME=VALUE")
    return key.lstrip("-").replace("-", "_"), value


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    add = parser.add_argument
    add("--only", nargs="+", choices=PARTS, default=list(PARTS), metavar="PART",
        help="the parts to run: %(choices)s (default: all)")
    add("--rounds", type=int, default=3, help="how often each run is taken (default: 3)")
    add("--seconds", type=float, default=6, help="the measured time of a run (default: 6)")
    add("--nodes", type=int, help="the number of nodes in the region (default: a single daemon)")
    add("--websockets", type=int, default=20_000, metavar="N",
        help="the connections in the part `websockets` (default: 20000)")
    add("--config", type=assignment, action="append", default=[], metavar="KEY=VALUE",
        help="a top-level key of cluster.toml, such as api_threads=2; repeatable")
    add("--crowd", type=assignment, action="append", default=[], metavar="OPTION=VALUE",
        help="an option of `homeport bench crowd`, such as size=4096, for the runs that do not "
        "set it themselves; repeatable")
    add("--bin", type=Path, default=os.environ.get("HOMEPORT_BIN", BUILD / "bin"), metavar="DIR",
        help="the programs to measure (default: $HOMEPORT_BIN or build/bin)")
    add("--before", type=Path, metavar="DIR",
        help="the programs of an earlier build, to compare the rate of 256 senders with")
    add("--results", type=Path, default=BUILD / "bench.json", metavar="PATH",
        help="the JSON file that is updated after each part (default: build/bench.json)")
    add("--chart", type=Path, metavar="PATH", help="draw the part `systems` into this SVG file")
    add("--redraw", action="store_true",
        help="measure nothing, and take the tables and the chart from the results file")
    arguments = parser.parse_args()
    arguments.config, arguments.crowd = dict(arguments.config), dict(arguments.crowd)
    for name in ("rounds", "seconds", "nodes", "websockets"):
        if (value := getattr(arguments, name)) is not None and not 0 < value < math.inf:
            parser.error(f"--{name} must be positive")
    if {"users", "size"} & set(arguments.crowd) and "systems" in arguments.only:
        parser.error("the baselines have a fixed workload; use --only to leave out `systems`")
    if "users" in arguments.crowd and "scale" in arguments.only:
        parser.error("the part `scale` chooses its own users; use --only to leave it out")
    return arguments


def measure(parts: list[str], settings: Settings, results: Results) -> bool:
    """Runs the parts, also after one has failed. Returns whether all of them completed."""
    completed = True
    for part in parts:
        print(f"Measuring {part}", file=sys.stderr, flush=True)
        rounds = Rounds(settings.rounds, settings.seconds)
        try:
            results.save(part, settings, rounds, PARTS[part](settings, rounds))
            print(results.report(part), flush=True)
        except (BenchError, OSError) as error:
            print(f"The part {part} failed: {error}", file=sys.stderr, flush=True)
            completed = False
    return completed


def main() -> int:
    arguments = parse_arguments()
    for ending in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):  # Unwinding stops the servers.
        signal.signal(ending, lambda number, _: sys.exit(128 + number))
    try:
        results = Results(arguments.results)
    except (OSError, ValueError) as error:
        sys.exit(f"Cannot use {arguments.results}: {error}")
    completed = True
    if not arguments.redraw:
        settings = Settings(**{field.name: getattr(arguments, field.name)
                               for field in dataclasses.fields(Settings)})
        completed = measure(arguments.only, settings, results)
    elif parts := [part for part in arguments.only if part in results.parts]:
        print("\n".join(map(results.report, parts)))
    else:
        sys.exit(f"{arguments.results} has no results to show. Run without --redraw first.")
    if arguments.chart and "systems" in results.parts:
        arguments.chart.parent.mkdir(parents=True, exist_ok=True)
        arguments.chart.write_text(chart.draw(results.parts["systems"]))
    elif arguments.chart:
        print("No chart was drawn, because `systems` has not been measured.", file=sys.stderr)
    return 0 if completed else 1


if __name__ == "__main__":
    sys.exit(main())
