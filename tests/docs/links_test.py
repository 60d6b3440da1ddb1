#!/usr/bin/env python3
"""Checks every relative link and anchor in the Markdown files that git tracks.

A link must lead to a tracked file, or to a directory that contains one, so that it also works in a
fresh clone. An anchor must name a heading of the target page, spelled as GitHub spells it. Links
with a scheme, such as https:, are not followed. Outside a git checkout the test is skipped.
"""

import collections
import pathlib
import posixpath
import re
import subprocess
import sys
import unittest
import urllib.parse

ROOT = pathlib.Path(__file__).resolve().parents[2]
SKIPPED = 77  # CTest's SKIP_RETURN_CODE

FENCE = re.compile(r"(?ms)^[ \t]*(`{3,}|~{3,})[^`\n]*\n.*?^[ \t]*\1[`~]*[ \t]*$")
CODE_SPAN = re.compile(r"(?<!`)(`+)(?!`)(?:[^\n]|\n(?!\n))+?(?<!`)\1(?!`)")
HEADING = re.compile(r"(?m)^#{1,6} +(.*?)(?: +#+)? *$")
HTML_ANCHOR = re.compile(r'<a +(?:id|name)="([^"]+)"')
LINKS = (
    re.compile(r'\]\(\s*<?([^\s<>)]+)>?(?:\s+"[^"]*")?\s*\)'),  # [text](target "title")
    re.compile(r"(?m)^ {0,3}\[[^\]^][^\]]*\]: +<?([^\s<>]+)"),  # [label]: target
    re.compile(r'<(?:a|img) [^>]*?(?:href|src)="([^"]+)"'),
)


def blank(pattern, text):
    """Returns the text without the matches, with line numbers unchanged."""
    return pattern.sub(lambda match: "\n" * match[0].count("\n"), text)


def anchors_of(markdown):
    text = blank(FENCE, markdown)
    anchors = set(HTML_ANCHOR.findall(text))
    seen = collections.Counter()
    for heading in HEADING.findall(text):
        words = re.sub(r"\[([^\]]*)\]\([^)]*\)", r"\1", heading)
        slug = re.sub(r"[^\w\- ]", "", words.lower()).replace(" ", "-")
        anchors.add(f"{slug}-{seen[slug]}" if seen[slug] else slug)
        seen[slug] += 1
    return anchors


def links_of(markdown):
    """Returns (line number, target) for each link outside code."""
    text = blank(CODE_SPAN, blank(FENCE, markdown))
    return sorted((text.count("\n", 0, match.start()) + 1, match[1])
                  for pattern in LINKS for match in pattern.finditer(text))


def broken_links(pages, files):
    """Returns one message per broken link. `pages` maps paths to Markdown; `files` is all paths."""
    targets = set(files)
    targets.update(str(parent) for path in files for parent in pathlib.PurePosixPath(path).parents)
    anchors = {path: anchors_of(markdown) for path, markdown in pages.items()}
    problems = []
    for page, markdown in sorted(pages.items()):
        for line, link in links_of(markdown):
            url = urllib.parse.urlsplit(link)
            if url.scheme or url.netloc:
                continue
            path, anchor = urllib.parse.unquote(url.path), urllib.parse.unquote(url.fragment)
            target = posixpath.join(posixpath.dirname(page), path) if path else page
            target = posixpath.normpath(target)
            if target not in targets:
                problems.append(f"{page}:{line}: {link}: git tracks no such file")
            elif anchor and target in anchors and anchor not in anchors[target]:
                problems.append(f"{page}:{line}: {link}: no such heading")
    return problems


class CheckerTest(unittest.TestCase):
    def problems(self, markdown):
        pages = {"docs/a.md": markdown,
                 "README.md": "# Top\n## `[[path]]` and more\n## Top\n```\n# comment\n```\n"}
        return broken_links(pages, [*pages, "src/main.cc"])

    def test_accepts_files_directories_and_headings(self):
        self.assertEqual([], self.problems(
            "# Here\n[a](#here) [b](../src) [c](../src/main.cc#L3) [d](https://example.org/x)\n"
            "[e](../README.md#path-and-more) [f](../README.md#top-1)"))

    def test_ignores_code(self):
        self.assertEqual([], self.problems("`[a](no.md)`\n  ```cpp\n  [this](int x)\n  ```\n"))

    def test_reports_file_and_line(self):
        self.assertEqual(["docs/a.md:5: no.md: git tracks no such file"],
                         self.problems("```\nx\n```\n[wrapped\n`text`](no.md)"))

    def test_finds_each_kind_of_broken_link(self):
        for markdown in ("[a](#no)", "[a](../README.md#comment)", "[a](../README.md#top-2)",
                         "![a](no.svg)", '[a](no.md "title")', "[a]: no.md", '<img src="no.png">',
                         "[a](../../README.md)"):
            with self.subTest(markdown):
                self.assertEqual(1, len(self.problems(markdown)))


class RepositoryTest(unittest.TestCase):
    def test_every_link_leads_somewhere(self):
        listed = subprocess.check_output(["git", "ls-files", "-z"], cwd=ROOT, text=True)
        files = [path for path in listed.split("\0") if path and (ROOT / path).exists()]
        pages = {path: (ROOT / path).read_text(encoding="utf-8")
                 for path in files if path.endswith(".md")}
        self.assertIn("README.md", pages)
        if problems := broken_links(pages, files):
            self.fail("broken links:\n" + "\n".join(problems))


if __name__ == "__main__":
    if not (ROOT / ".git").exists():
        print("SKIPPED: not a git checkout")
        sys.exit(SKIPPED)
    unittest.main()
