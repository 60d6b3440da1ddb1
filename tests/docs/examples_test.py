#!/usr/bin/env python3
"""Runs the manual's examples of the HTTP API, tokens, backups and deletion, in one terminal.

The blocks follow the rules of tests/e2e/tutorial_test.py.
"""

import pathlib
import re
import runpy
import shutil

import harness as c

ROOT = pathlib.Path(__file__).resolve().parents[2]
TUTORIAL = runpy.run_path(str(ROOT / "tests/e2e/tutorial_test.py"))
Step = TUTORIAL["Step"]


def section(page, title):
    """Returns the steps between a heading and the next one, with paths that `follow` cleans up."""
    text = re.search(rf"(?ms)^#+ {title}\n(.*?)^##", (ROOT / "docs" / page).read_text())[1]
    text = text.replace("/srv/backups", "./backups").replace("./restored", "./cluster")
    steps = TUTORIAL["read_steps"](text)
    c.check(steps, f"{page} has commands under '{title}'")
    return steps


def main():
    for tool in ("curl", "jq"):
        if not shutil.which(tool):
            c.skip(f"the examples need {tool}")
    TUTORIAL["follow"]([
        *section("build/gateway.md", "Example"),
        *section("build/conversations.md", "Example"),
        *section("operate/security.md", "Quick start"),
        *section("operate/backup.md", "Taking backups"),
        *section("operate/backup.md", "Pruning")[:1],  # The next block needs an object store.
        Step("homeport group create team --home sh\n"),
        *section("build/deletion.md", "Example"),
        Step("homeport down\nrm -r cluster\n"),
        *section("operate/backup.md", "On one machine"),
        Step("homeport sync bob\n", ["alice", "hello, Bob"]),
        Step("homeport down\n"),
    ])


if __name__ == "__main__":
    main()
