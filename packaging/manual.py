"""Selects the files of the installed manual."""

import posixpath
import re
from pathlib import Path

PROJECT = Path(__file__).resolve().parent.parent
# The pages keep their relative paths, so that the links between them work.
PATTERNS = ("README.md", "docs/**/*.md", "docs/*.yaml", "docs/images/*", "bench/README.md",
            "bench/baselines/README.md", "docker/README.md", "quorum_queue/README.md",
            "tests/models/README.md", "CHANGELOG.md", "packaging/examples/cluster.toml")
MOVED_ROW = re.compile(r"(?m)^\| `(\S+)` \| \[.*\]\((\S+)\) \|$")
RELATIVE_LINK = re.compile(r"(?<=\]\()[\w./-]+(?=[#)])")


def moved_up(markdown: str, folder: str) -> str:
    """Returns a page of docs/FOLDER with its links rewritten for a copy in docs/."""
    return RELATIVE_LINK.sub(lambda link: posixpath.normpath(f"{folder}/{link[0]}"), markdown)


def files() -> dict[str, bytes]:
    """Returns the content of each file, by its path below share/doc/homeport.

    A page that docs/moved.md lists also appears at its former path, which released alerts link to.
    """
    manual = {str(path.relative_to(PROJECT)): path.read_bytes()
              for pattern in PATTERNS for path in sorted(PROJECT.glob(pattern))}
    for former, page in MOVED_ROW.findall(manual["docs/moved.md"].decode()):
        markdown = moved_up(manual[f"docs/{page}"].decode(), posixpath.dirname(page))
        manual[f"docs/{former}"] = markdown.encode()
    return manual
