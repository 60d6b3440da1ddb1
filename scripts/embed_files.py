#!/usr/bin/env python3
"""Writes the C++ source of cli/console/embedded_files.h, with the contents of the given files.

    embed_files.py OUTPUT FILE...
"""

import sys
from pathlib import Path


def literal(content: bytes) -> str:
    plain = set(range(0x20, 0x7f)) - set(b'"\\?')
    return '"' + "".join(chr(byte) if byte in plain else f"\\{byte:03o}" for byte in content) + '"'


def main(output: str, files: list[str]) -> None:
    cases = []
    for path in map(Path, files):
        content = path.read_bytes()
        cases.append(f'  if (name == "{path.name}") '
                     f"return std::string_view({literal(content)}, {len(content)});\n")
    Path(output).write_text(
        '#include "cli/console/embedded_files.h"\n'
        "std::optional<std::string_view> homeport::cli::EmbeddedFile(std::string_view name) {\n"
        + "".join(cases) + "  return std::nullopt;\n}\n")


if __name__ == "__main__":
    main(sys.argv[1], sys.argv[2:])
