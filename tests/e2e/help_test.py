#!/usr/bin/env python3
"""Checks the examples in the --help output of the programs in $HOMEPORT_BIN.

Every command must have an example, and a group shows one of its subcommands.
An example must invoke the command whose
help shows it, and may use only flags that this help or the program's own help lists. The examples
are never run.
"""

import os
import re
import shlex
import subprocess
from collections.abc import Iterator

import harness as c

HELP_SECONDS = 30
# CLI11 indents an option by two spaces, or by four in an option group. Descriptions that continue
# on another line are indented further.
OPTION = re.compile(r"^ {2,4}(-\S+)", re.MULTILINE)
ENTRY = re.compile(r"^  (\S.*)", re.MULTILINE)


def help_of(command: list[str]) -> str:
    program = os.path.join(os.environ["HOMEPORT_BIN"], command[0])
    return subprocess.run([program, *command[1:], "--help"], check=True, capture_output=True,
                          text=True, timeout=HELP_SECONDS).stdout


def entries_of(help_text: str, heading: str) -> list[str]:
    """Returns the first line of each entry in the sections with this heading."""
    sections = re.findall(rf"^{heading}:\n((?: .*\n?)*)", help_text, re.MULTILINE)
    return ENTRY.findall("".join(sections))


def subcommands_of(help_text: str) -> list[str]:
    return [entry.split()[0] for entry in entries_of(help_text, "Subcommands")]


def flags_of(help_text: str) -> set[str]:
    return {flag for names in OPTION.findall(help_text) for flag in names.split(",")}


def walk(command: list[str]) -> Iterator[tuple[list[str], str]]:
    """Yields the command and every command below it, each with its help."""
    help_text = help_of(command)
    yield command, help_text
    for subcommand in subcommands_of(help_text):
        yield from walk([*command, subcommand])


def problems_of(command: list[str], help_text: str, global_flags: set[str]) -> Iterator[str]:
    examples = entries_of(help_text, "Example")
    if not examples and command != ["homeport"]:
        yield "the help has no example"
    if ":value in" in help_text or "INT in [" in help_text:
        yield "the help shows the parser's own description of a check"
    for example in examples:
        words = shlex.split(example)
        if words[:len(command)] != command:
            yield f"the example invokes another command: {example}"
        if len(command) > 1 and subcommands_of(help_text):
            continue  # The flags are checked with the subcommand.
        used = {word.partition("=")[0] for word in words if word.startswith("-")}
        for flag in sorted(used - flags_of(help_text) - global_flags):
            yield f"the example uses {flag}, which the help does not list"


def main():
    visited = []
    problems = []
    for program in ("homeport", "homeportd"):
        global_flags = flags_of(help_of([program]))
        for command, help_text in walk([program]):
            name = " ".join(command)
            visited.append(name)
            problems += [f"{name}: {problem}"
                         for problem in problems_of(command, help_text, global_flags)]
    c.check("homeport region failover apply" in visited, "the walk reaches nested commands")
    c.check(not problems, "\n".join(problems))
    print(f"checked the help of {len(visited)} commands")


if __name__ == "__main__":
    main()
