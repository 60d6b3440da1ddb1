#!/usr/bin/env python3
"""Prints the reports of a folder as Markdown tables: table.py scenario-runs

A scenario that failed is named on stderr and gets no row."""

import glob
import json
import os
import sys

HERE = os.path.dirname(os.path.abspath(__file__))

import check  # noqa: E402

SCENARIOS = os.path.join(HERE, "..", "..", "docker", "scenarios")
AS = {"process": "processes", "docker": "containers"}
# How the tables begin. The first two cells of a row say what it is about.
HELD = "| scenario | as | acknowledged | wrong | silence `sh`, `hk`, `ca`, s | commit |"
REPLICATED = "| from | to | median, ms | p99, ms | commit |"
CAUGHT_UP = "| scenario | as | entries | in s | entries/s | share of its lines | commit |"


def rows(report):
    """{how its table begins: [cells]}"""
    figures, commit = report["figures"], report["commit"]
    name = report["scenario"].replace("random-", "homeport-chaos --seed ")
    what = [f"`{name}`", AS[report["backend"]]]
    counts = figures["counts"]
    silence = ", ".join(f"{ms / 1000:.1f}" for ms in figures["silence_ms_max"].values())
    result = {HELD: [[*what, counts["acknowledged"], sum(counts[kind] for kind in check.WRONG), silence, commit]]}
    if report["scenario"] == "quiet":
        result[REPLICATED] = [[f"`{pair.split('<')[1]}`", f"`{pair.split('<')[0]}`", p50, p99, commit]
                              for pair, (p50, p99) in figures["replication_ms"].items()]
    if figures.get("catch_up", {}).get("entries"):
        caught = figures["catch_up"]
        result[CAUGHT_UP] = [[*what, f"{caught['entries']:.0f}", caught["seconds"], caught["entries_per_s"], f"{caught['share']:.0%}", commit]]
    return result


def tables(reports):
    """The Markdown tables that have any rows."""
    text = []
    for head in (HELD, REPLICATED, CAUGHT_UP):
        lines = sorted("| " + " | ".join(map(str, cells)) + " |" for report in reports for cells in rows(report).get(head, []))
        if lines:
            text.append("\n".join([head, "|---" * (head.count("|") - 1) + "|", *lines]) + "\n")
    return "\n".join(text)


def main():
    reports = []
    for path in sorted(glob.glob(os.path.join(sys.argv[1], "**", "report.json"), recursive=True)):
        with open(path) as file:
            report = json.load(file)
        name = report["scenario"].removesuffix("-upgrade")
        if not name.startswith("random-") and not os.path.exists(os.path.join(SCENARIOS, name + ".toml")):
            continue  # a protection was off
        if not report["ok"]:
            print(f"{report['scenario']} did not hold: {report['findings']}", file=sys.stderr)
            continue
        reports.append(report)
    print(tables(reports), end="")


if __name__ == "__main__":
    main()
