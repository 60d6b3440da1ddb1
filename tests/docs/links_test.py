#!/usr/bin/env python3
"""Checks every relative link and anchor in Markdown, and every page that another file names.

A link must lead to a tracked file, or to a directory that contains one, so that it also works in a
fresh clone. An anchor must name a heading of the target page, spelled as GitHub spells it. Links
with a scheme, such as https:, are not followed.

Source comments, messages, alert rules, the console and packaging cite a page by its path, which may
be followed by an #anchor, or by a comma and a section's title in quotes. Both must exist.

Outside a git checkout the test is skipped.
"""

import collections
import pathlib
import posixpath
import re
import runpy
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

CITATION = re.compile(r'(?<![\w./*{}$-])([\w./-]*\w\.md)\b(?:#([\w-]+)|, "([A-Z][^"\n]*)")?')
# A line break inside a comment, or an escaped one inside a string.
CONTINUATION = re.compile(r"(\\)\n *|\n *(?://|#|\*) +")
WEB_ADDRESS = re.compile(r"https?://\S+")
INSTALLED_ROOT = re.compile(r".*share/doc/homeport/")
# Recordings of a release describe that release, and tests of checkers make up their pages.
NOT_CITING = re.compile(r"tests/compat/[0-9a-f]{7}/|tests/docs/|tests/scripts/|.*\.md$")
ABSENT_ON_PURPOSE = "no-such-section"


def blank(pattern, text):
    """Returns the text without the matches, with line numbers unchanged."""
    return pattern.sub(lambda match: "\n" * match[0].count("\n"), text)


def slug_of(heading):
    words = re.sub(r"\[([^\]]*)\]\([^)]*\)", r"\1", heading)
    return re.sub(r"[^\w\- ]", "", words.lower()).replace(" ", "-")


def anchors_of(markdown):
    text = blank(FENCE, markdown)
    anchors = set(HTML_ANCHOR.findall(text))
    seen = collections.Counter()
    for heading in HEADING.findall(text):
        slug = slug_of(heading)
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


def broken_citations(sources, pages):
    """Returns one message per missing page or section. Both arguments map paths to text.

    A cited path starts at the citing file's folder, at the root or, as the console's runbook ids
    do, at docs/operate/.
    """
    anchors = {path: anchors_of(markdown) for path, markdown in pages.items()}
    problems = []
    for source, text in sorted(sources.items()):
        text = CONTINUATION.sub(lambda match: "" if match[1] else " ", WEB_ADDRESS.sub("", text))
        for citation in CITATION.finditer(text):
            path = INSTALLED_ROOT.sub("", citation[1]).lstrip("/")
            candidates = (posixpath.normpath(posixpath.join(folder, path))
                          for folder in (posixpath.dirname(source), "", "docs/operate"))
            page = next((candidate for candidate in candidates if candidate in pages), None)
            anchor = citation[2] or slug_of(citation[3] or "")
            if not page:
                problems.append(f"{source}: {citation[0]}: git tracks no such page")
            elif anchor not in {"", ABSENT_ON_PURPOSE, *anchors[page]}:
                problems.append(f"{source}: {citation[0]}: no such heading")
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


class CitationCheckerTest(unittest.TestCase):
    def problems(self, text):
        return broken_citations({"src/a.cc": text},
                                {"docs/a.md": "## A full disk\n", "src/README.md": "",
                                 "docs/operate/b.md": "## Down"})

    def test_accepts_pages_and_sections(self):
        self.assertEqual([], self.problems(
            '// README.md, ../docs/a.md and docs/a.md, "A full\n// disk". "b.md#down"\n'
            "file:///usr/share/doc/homeport/docs/a.md#a-full-disk"))

    def test_ignores_patterns_and_web_addresses(self):
        self.assertEqual([], self.problems("docs/*.md ${page}.md https://example.org/no.md"))

    def test_finds_each_kind_of_broken_citation(self):
        for text in ("// See docs/no.md.", '"no.md"', "src/a.md", '"b.md#no"', '(docs/a.md, "No")',
                     '// docs/a.md,\n// "A full\n// log"', '"docs/a.md\\\n  #no"',
                     "file:///usr/share/doc/homeport/docs/a.md#no"):
            with self.subTest(text):
                self.assertEqual(1, len(self.problems(text)))


class RepositoryTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.files = cls.listed_by_git("ls-files", "-z")
        cls.pages = cls.read(path for path in cls.files if path.endswith(".md"))

    @staticmethod
    def listed_by_git(*arguments):
        listed = subprocess.check_output(["git", *arguments], cwd=ROOT, text=True)
        return [path for path in listed.split("\0") if path and (ROOT / path).exists()]

    @staticmethod
    def read(paths):
        return {path: (ROOT / path).read_text(encoding="utf-8") for path in paths}

    def test_every_link_leads_somewhere(self):
        self.assertIn("README.md", self.pages)
        if problems := broken_links(self.pages, self.files):
            self.fail("broken links:\n" + "\n".join(problems))

    def test_every_cited_page_and_section_exists(self):
        citing = self.listed_by_git("grep", "-zlIF", ".md")
        sources = self.read(path for path in citing if not NOT_CITING.match(path))
        self.assertIn("docker/prometheus/alerts.yml", sources)
        if problems := broken_citations(sources, self.pages):
            self.fail("broken citations:\n" + "\n".join(problems))

    def test_the_package_keeps_the_paths_and_anchors_of_the_last_release(self):
        installed = runpy.run_path(str(ROOT / "packaging/manual.py"))["files"]()
        pages = {path: page.decode() for path, page in installed.items() if path.endswith(".md")}
        self.assertEqual([], broken_citations(self.read(["tests/docs/released_links.txt"]), pages))
        self.assertEqual([], broken_links(pages, [*self.files, *installed]))


if __name__ == "__main__":
    if not (ROOT / ".git").exists():
        print("SKIPPED: not a git checkout")
        sys.exit(SKIPPED)
    unittest.main()
