#!/usr/bin/env python3
"""Combines the C++ sources of one target into a few large translation units.

    unity_build.py ROOT OUTPUT_PREFIX FILE...

Writes OUTPUT_PREFIX_0.cc and so on, and prints their paths as a CMake list. Compiling files
together saves instantiating the same templates again, but it also lets each file see the private
names of the others. If another file mentions such a name, the unit renames it with a macro, so that
`Options` in send.cc becomes `Options_in_send`. Where that is not safe, the two files go into
different units. Either way, every name means what it means when its file is compiled alone.
"""

import functools
import re
import sys
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path

UNIT_BYTES_MAX = 160_000  # Of sources. Larger units need more memory and rebuild more slowly.

INCLUDE = re.compile(r'^#include ([<"].+[>"])', re.M)
NOT_CODE = re.compile(
    r'//[^\n]*|/\*.*?\*/|R"(\w*)\(.*?\)\1"|"(?:\\.|[^"\\\n])*"'
    r"|(?<![0-9a-fA-F])'(?:\\.|[^'\\\n])+'|^#(?:\\\n|[^\n])*", re.S | re.M)
NAMESPACE = re.compile(r"\s*namespace\s*([\w:]*)\s*")
USING = re.compile(r"\s*using\s+([\w:]*::(\w+))\s*")
TYPE = re.compile(r"\s*(?:struct|class|union|enum(?: class)?|using|concept)\s+(\w+)\b(?!::)")
DECLARED = re.compile(r"[^(=\[]*[\s*&](\w+)\s*(?:[(=\[]|$)")  # A type, then an unqualified name.
UNQUALIFIED = re.compile(r"(?<![\w.])(?<!->)(?<!::)[A-Za-z_]\w*")
QUALIFIED = re.compile(r"(?:\.|->|::)\s*(\w+)")
COMMENT = re.compile(r"//[^\n]*")


@dataclass
class Unit:
    """What one file, or a group of files, declares and mentions."""

    text: str = ""  # The lines that stand for it in a generated file.
    size: int = 0
    private: set[str] = field(default_factory=set)
    mentioned: set[str] = field(default_factory=set)
    imported: dict[str, str] = field(default_factory=dict)  # From `using a::B;`: B -> a::B.
    opens_namespace: bool = False  # It has a using-directive, which may bring in any name.

    def clashes_with(self, other: "Unit") -> bool:
        return bool(
            self.opens_namespace or other.opens_namespace
            or self.private & (other.mentioned | set(other.imported))
            or other.private & (self.mentioned | set(self.imported))
            or any(other.imported.get(name, full) != full for name, full in self.imported.items()))

    def absorb(self, other: "Unit") -> None:
        self.text += other.text
        self.size += other.size
        self.private |= other.private
        self.mentioned |= other.mentioned
        self.imported |= other.imported


def declarations(code: str) -> Iterator[tuple[str, bool]]:
    """Yields the head of each declaration at namespace scope, and whether that is anonymous."""
    anonymous: list[bool] = []  # One item for each enclosing namespace.
    depth = 0  # Of the braces that are not namespaces.
    for text, delimiter in re.findall(r"([^{};]*)([{};])", code):
        namespace = NAMESPACE.fullmatch(text)
        if depth == 0 and delimiter == "{" and namespace:
            anonymous.append(not namespace[1])
        elif depth == 0 and delimiter == "}":
            del anonymous[-1:]
        else:
            if depth == 0:
                yield text, any(anonymous)
            depth += {"{": 1, "}": -1, ";": 0}[delimiter]


def without_template_arguments(text: str) -> str:
    while (shorter := re.sub(r"<[^<>]*>|\[\[.*?\]\]|\btemplate\b", " ", text)) != text:
        text = shorter
    return text.strip()


def scan(source: str) -> Unit:
    code = NOT_CODE.sub(" ", source)
    unit = Unit(size=len(source), mentioned=set(UNQUALIFIED.findall(code)))
    for head, is_anonymous in declarations(code):
        head = without_template_arguments(head)
        if using := USING.fullmatch(head):
            unit.imported[using[2]] = using[1]
        elif head.startswith("using namespace") and not head.endswith("literals"):
            unit.opens_namespace = True
        elif head.startswith("using namespace") or "operator" in head:
            continue
        elif named_type := TYPE.match(head):
            unit.private.add(named_type[1])
        elif declared := DECLARED.match(head):
            is_local = is_anonymous or head.startswith(("static ", "constexpr "))
            if is_local or (head.startswith("const ") and "(" not in head):
                unit.private.add(declared[1])
    return unit


@functools.cache
def read_header(root: Path, header: str) -> dict[str, str]:
    """Returns the text of one of our headers and of all those that it includes, by name."""
    path = root / header.strip('"')
    if not path.is_file():  # A system header, or a generated one.
        return {}
    source = path.read_text(encoding="utf-8")
    return {header: source} | headers_of(root, source)


def headers_of(root: Path, source: str) -> dict[str, str]:
    return {name: text for header in INCLUDE.findall(source)
            for name, text in read_header(root, header).items()}


def safe_to_rename(root: Path, source: str, names: set[str]) -> set[str]:
    """Returns the names that can only mean the file's own private declaration."""
    if not names or re.search(r"^(TEST|#if|#define)", source, re.M):  # Macros may make any name.
        return set()
    headers = COMMENT.sub("", "".join(headers_of(root, source).values()))
    return names.difference(QUALIFIED.findall(NOT_CODE.sub(" ", source)),
                            re.findall(r"\w+", headers))


def units_of(root: Path, paths: list[Path]) -> list[Unit]:
    sources = [path.read_text(encoding="utf-8") for path in paths]
    units = [scan(source) for source in sources]
    for source, unit in zip(sources, units):
        # Test harnesses declare names in the namespace of the tests, as the tests themselves do.
        for name, text in headers_of(root, source).items():
            if "tests/" in name:
                unit.mentioned |= scan(text).private - unit.private
    renamed = [
        safe_to_rename(root, source, {name for other in units if other is not unit
                                      for name in unit.private & other.mentioned})
        for source, unit in zip(sources, units)]
    for path, source, unit, names in zip(paths, sources, units, renamed):
        # The path is relative so that ccache can share the result between clones.
        lines = [f'#include "{path.relative_to(root)}"']
        if names:  # The file's headers come first, where the macros cannot reach them.
            lines = [*(f"#include {header}" for header in INCLUDE.findall(source)),
                     *(f"#define {name} {name}_in_{path.stem}" for name in sorted(names)),
                     *lines,
                     *(f"#undef {name}" for name in sorted(names))]
        unit.text = "".join(line + "\n" for line in lines)
        unit.private -= names
        unit.mentioned -= names
    return units


def combine(units: list[Unit]) -> list[Unit]:
    """Adds each unit to the first group that has room for it and does not clash with it."""
    groups: list[Unit] = []
    for unit in units:
        for group in groups:
            if group.size + unit.size <= UNIT_BYTES_MAX and not group.clashes_with(unit):
                group.absorb(unit)
                break
        else:
            groups.append(unit)
    return groups


def main() -> None:
    root, prefix, *files = sys.argv[1:]
    units = units_of(Path(root).resolve(), [Path(name).resolve() for name in files])
    outputs = []
    for number, group in enumerate(combine(units)):
        output = Path(f"{prefix}_{number}.cc")
        if not output.exists() or output.read_text() != group.text:
            output.write_text(group.text)
        outputs.append(str(output))
    print(";".join(outputs), end="")


if __name__ == "__main__":
    main()
