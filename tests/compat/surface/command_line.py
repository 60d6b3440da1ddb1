"""Observes commands, flags and positional arguments by walking the programs' --help output."""

import re
from collections.abc import Iterator, Set

from programs import program, run

# CLI11 indents an entry by two spaces. The description follows after at least two more.
ENTRY = re.compile(r"^  (\S.*?)(?:  .*)?$")


def entries(help_text: str) -> Iterator[tuple[str, str]]:
    """Yields the section and the text of each entry, such as ("Options", "--to TEXT REQUIRED")."""
    section = ""
    for line in help_text.splitlines():
        if line and not line.startswith(" "):
            section = line.removesuffix(":")
        elif entry := ENTRY.match(line):
            yield section, entry[1]


def option_facts(command: str, entry: str) -> Iterator[str]:
    names, _, details = entry.partition(" ")
    takes_value = re.match(r"(?!Needs:|Excludes:)[A-Z]", details)
    choices = re.search(r":\{([\w,-]+)\}", details)
    for name in names.split(","):
        yield f"{command}: {name} {'takes a value' if takes_value else 'is a switch'}"
        if "REQUIRED" not in details:
            yield f"{command}: {name} is optional"
        for choice in choices[1].split(",") if choices else []:
            yield f"{command}: {name} accepts {choice}"


def facts_of(command: str) -> set[str]:
    """Returns the facts of a command, such as "homeport user", and of all its subcommands."""
    name, *words = command.split()
    facts = set()
    positionals = 0
    is_leaf = True
    for section, entry in entries(run([program(name), *words, "--help"])):
        if section == "Subcommands":
            facts |= facts_of(f"{command} {entry.split()[0]}")
            is_leaf = False
        elif section == "Positionals":
            positionals += 1
            facts.add(f"{command}: argument {positionals} exists")
            if "REQUIRED" not in entry:
                facts.add(f"{command}: argument {positionals} is optional")
        elif entry.startswith("-") and not (words and "--help" in entry):
            facts.update(option_facts(command, entry))
    if is_leaf:
        facts.add(f"{command}: runs")
    return facts


def observe() -> set[str]:
    return facts_of("homeport") | facts_of("homeportd")


def commands_in(facts: Set[str]) -> set[str]:
    """Returns the commands of `homeport` that the facts name, such as "user create"."""
    return {match[1] for fact in facts if (match := re.fullmatch(r"homeport (.*): runs", fact))}
