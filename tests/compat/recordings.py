"""Reads and writes the recorded interfaces of a release, and checks a build against them."""

import tomllib
from collections.abc import Iterator, Mapping, Set

from compare import missing_facts
from releases import SECOND, Release
from surface.command_line import commands_in

KINDS = ("command_line", "command_output", "config_keys", "http", "metrics", "package")

Recordings = Mapping[str, Set[str]]


def kinds_of(release: Release) -> tuple[str, ...]:
    return (*KINDS, "sdk_types") if release >= SECOND else KINDS


def load(release: Release) -> dict[str, set[str]]:
    return {kind: set((release.directory / "interfaces" / f"{kind}.txt").read_text().splitlines())
            for kind in kinds_of(release)}


def save(release: Release, recordings: Recordings) -> None:
    for kind in kinds_of(release):
        lines = "".join(f"{fact}\n" for fact in sorted(recordings[kind]))
        (release.directory / "interfaces" / f"{kind}.txt").write_text(lines)


def load_reasons(release: Release) -> dict[str, str]:
    """Returns why each command without a recording of its JSON output has none."""
    file = release.directory / "interfaces" / "unrecorded_commands.toml"
    return tomllib.loads(file.read_text())


def gaps(released: Recordings, reasons: Mapping[str, str]) -> Iterator[str]:
    """Yields each way in which the recordings are incomplete or the reasons are out of date."""
    for kind in released:
        if not released[kind]:
            yield f"{kind}.txt is empty"
    recorded = {fact.partition(":")[0] for fact in released["command_output"]}
    unrecorded = commands_in(released["command_line"]) - recorded
    for command in sorted(unrecorded):
        if not reasons.get(command):
            yield f"`{command}` has no recording of its JSON output, and no reason for that"
    for command in sorted(reasons.keys() - unrecorded):
        yield f"`{command}` has a reason, but is not an unrecorded command"


def regressions(released: Recordings, current: Recordings) -> Iterator[str]:
    """Yields each fact of the release that does not hold for the current build."""
    for kind in released:
        for fact in missing_facts(released[kind], current[kind]):
            yield f"{kind}.txt: no longer true: {fact}"
