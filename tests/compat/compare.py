"""Compares what the current build does with what the release did. Additions are allowed."""

import json
from collections.abc import Iterator, Set
from typing import Any


def differences(released: Any, current: Any, path: str = "") -> Iterator[str]:
    """Yields each place where a JSON value differs from the release's, except for new keys."""
    if isinstance(released, dict) and isinstance(current, dict):
        for key, value in released.items():
            if key in current:
                yield from differences(value, current[key], f"{path}.{key}")
            else:
                yield f"{path}.{key} is missing"
    elif isinstance(released, list) and isinstance(current, list):
        if len(released) != len(current):
            yield f"{path} had {len(released)} elements and has {len(current)}"
        for index, (old, new) in enumerate(zip(released, current)):
            yield from differences(old, new, f"{path}[{index}]")
    elif type_name(released) != type_name(current) or released != current:
        yield f"{path} was {json.dumps(released)} and is {json.dumps(current)}"


def type_name(value: Any) -> str:
    return {dict: "object", list: "array", str: "string", bool: "boolean", int: "number",
            float: "number", type(None): "null"}[type(value)]


def json_facts(source: str, value: Any, path: str = "") -> set[str]:
    """Returns one line for each key in a JSON value, such as `user show: .epoch.move number`."""
    facts = {f"{source}: {path or '.'} {type_name(value)}"}
    if isinstance(value, dict):
        for key, member in value.items():
            facts |= json_facts(source, member, f"{path}.{key}")
    elif isinstance(value, list):
        for element in value:
            facts |= json_facts(source, element, f"{path}[]")
    return facts


def missing_facts(released: Set[str], current: Set[str]) -> list[str]:
    """Returns the release's facts that no longer hold. A key that was null may have any type."""
    keys = {fact.rpartition(" ")[0] for fact in current}
    return sorted(fact for fact in released - current
                  if not (fact.endswith(" null") and fact.removesuffix(" null") in keys))
