"""Observes the types that the TypeScript SDK exports."""

from pathlib import Path

from programs import run

SCRIPT = Path(__file__).resolve().parents[1] / "sdk" / "types.mjs"


def observe(sdk: Path) -> set[str]:
    """Returns the facts of the built package in the directory `sdk`."""
    return set(run(["node", SCRIPT, sdk]).splitlines())
