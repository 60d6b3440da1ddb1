#!/usr/bin/env python3
"""Brings the figures of docs/reliability.md up to date from the reports of a folder: table.py scenario-runs

What was not run keeps its rows; what did not hold is told, and not taken."""

import glob
import json
import os
import sys

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(HERE, "..", "e2e"))

import check  # noqa: E402

DOC = os.path.join(HERE, "..", "..", "docs", "reliability.md")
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


def merge(text, head, new):
    """`text` with these rows in the table that begins so, in place of those about the same."""
    before, rest = text.split(head + "\n")
    line, rest = rest.split("\n", 1)
    table, after = rest.split("\n\n", 1)
    lines = table.splitlines() + ["| " + " | ".join(map(str, cells)) + " |" for cells in new]
    by_key = {tuple(one.split(" | ")[:2]): one for one in lines}
    return "\n".join([before + head, line, *(by_key[key] for key in sorted(by_key))]) + "\n\n" + after


def main():
    with open(DOC) as file:
        text = file.read()
    for path in sorted(glob.glob(os.path.join(sys.argv[1], "**", "report.json"), recursive=True)):
        with open(path) as file:
            report = json.load(file)
        name = report["scenario"].removesuffix("-upgrade")
        if not name.startswith("random-") and not os.path.exists(os.path.join(SCENARIOS, name + ".toml")):
            continue  # a protection was off
        if not report["ok"]:
            print(f"{report['scenario']} did not hold: {report['findings']}", file=sys.stderr)
            continue
        for head, new in rows(report).items():
            text = merge(text, head, new)
    with open(DOC, "w") as file:
        file.write(text)


if __name__ == "__main__":
    main()
