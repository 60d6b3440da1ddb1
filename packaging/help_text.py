"""Reads the commands of a program, with their options, from its --help output."""

import re
import subprocess
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path

# CLI11 indents an entry by two spaces, and starts its description in this column.
DESCRIPTION_COLUMN = 30


@dataclass
class Entry:
    """An option, a positional argument or a subcommand."""

    names: list[str]
    details: str  # What follows the names, such as "UINT=8" or "FILE REQUIRED".
    description: str

    @property
    def value_name(self) -> str:
        """Returns a name such as "FILE", or "" if the option takes no value."""
        match = re.match(r"(?!REQUIRED|Needs:|Excludes:)[A-Z][A-Z_]*(:PORT)?", self.details)
        return match[0] if match else ""

    @property
    def choices(self) -> list[str]:
        """Returns the values that the option accepts, or nothing if it does not list them."""
        match = re.search(r":(?:value in )?\{(.*?)\}", self.details)
        return [choice.partition("->")[0] for choice in match[1].split(",")] if match else []

    @property
    def explanation(self) -> str:
        """Returns the description, followed by CLI11's notation turned into sentences."""
        sentences = [self.description.removesuffix(".")]
        if self.choices and not self.names[0].startswith("-"):
            sentences.append(f"One of: {', '.join(self.choices)}")
        for pattern, sentence in ((r"(REQUIRED)", "Required"),
                                  (r" in \[(\S+) - (\S+)\]", "From {} to {}"),
                                  (r":([\d.]+)\.\.([\d.]+)", "From {} to {}"),
                                  (r"=(?!\[\])(\S+)", "Default: {}"),
                                  (r"\(Env:(\w+)\)", "Can also be set with ${}"),
                                  (r"Needs:((?: -\S+)+)", "Needs{}"),
                                  (r"Excludes:((?: -\S+)+)", "Cannot be combined with{}")):
            if match := re.search(pattern, self.details):
                sentences.append(sentence.format(*match.groups()))
        return " ".join(f"{sentence}." for sentence in sentences if sentence)


@dataclass
class Command:
    words: list[str]  # Such as ["homeport", "user", "create"].
    summary: str
    usage: str  # What follows the words in the usage line.
    sections: dict[str, list[Entry]] = field(default_factory=dict)
    footer: list[str] = field(default_factory=list)  # The lines after the last section.
    subcommands: list["Command"] = field(default_factory=list)

    @property
    def options(self) -> list[Entry]:
        return [entry for entries in self.sections.values() for entry in entries
                if entry.names[0].startswith("-")]

    def walk(self) -> Iterator["Command"]:
        """Yields this command and all commands below it."""
        yield self
        for subcommand in self.subcommands:
            yield from subcommand.walk()


def parse_entries(lines: list[str]) -> list[Entry]:
    entries: list[Entry] = []
    for line in lines:
        if line.startswith("   "):
            entries[-1].description = f"{entries[-1].description} {line.strip()}".strip()
            continue
        # The description starts on the next line if the names and details reach its column.
        is_short = line[DESCRIPTION_COLUMN - 1:DESCRIPTION_COLUMN] == " " and (
            line[DESCRIPTION_COLUMN - 2] == " " or line[DESCRIPTION_COLUMN:][:2].istitle()
            and not re.match(r"Needs:|Excludes:|\(", line[DESCRIPTION_COLUMN:]))
        end = DESCRIPTION_COLUMN if is_short else len(line)
        names, _, details = line[:end].strip().partition(" ")
        # A flag with a default value is shown as --flag{false}.
        names = re.sub(r"\{.*?\}", "", names).rstrip(",")
        entries.append(Entry(names.split(","), details.strip(), line[end:].strip()))
    return entries


def flatten_group(match: re.Match[str]) -> str:
    """Turns an option group, which CLI11 indents further, into a section of its own."""
    rule = re.search(r"(?m)^  \[(.*)\]$", match[2])
    entries = re.findall(r"(?m)^  (  +\S.*\n)", match[2])
    return f"\n{rule[1] if rule else match[1]}:\n{''.join(entries)}"


def parse(words: list[str], text: str) -> Command:
    """Parses the help of one command. Raises ValueError if it has no usage line."""
    text = re.sub(r"(?m)^\[Option Group: (.*)\]\n((?: .*\n)+)", flatten_group, text)
    match = re.search(r"(?m)^Usage: .*?(\[OPTIONS\].*)$", text)
    if not match:
        raise ValueError(f"the help of `{' '.join(words)}` has no usage line")
    command = Command(words, " ".join(text[:match.start()].split()), match[1])
    for paragraph in text[match.end():].strip("\n").split("\n\n"):
        title, *lines = paragraph.strip("\n").split("\n")
        is_section = title in ("Positionals:", "Subcommands:") or (
            title.endswith(":") and lines and lines[0].startswith("  -"))
        if is_section and not command.footer:
            command.sections[title.removesuffix(":")] = parse_entries(lines)
        else:
            command.footer += [title, *lines, ""]
    return command


def read_command(program: Path, *words: str) -> Command:
    """Runs the program with --help for the command and, recursively, for its subcommands."""
    text = subprocess.run([program, *words, "--help"], check=True, stdout=subprocess.PIPE,
                          encoding="utf-8").stdout
    command = parse([program.name, *words], text)
    command.subcommands = [read_command(program, *words, entry.names[0])
                           for entry in command.sections.get("Subcommands", [])]
    return command
