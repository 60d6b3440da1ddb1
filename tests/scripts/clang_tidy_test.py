"""What scripts/lint.py hands to clang-tidy. lint_test.py runs the real tools."""

import os
import re
import unittest

from support import TreeTest

TIDY = """[ "$1" = --version ] && exit
{ echo "$@"; cat "$1"; } > "$(mktemp call.XXXXXX)"
"""
PREPROCESSOR = """for unit; do :; done
echo unit.o: "$unit" $(grep '^#include' "$unit" | cut -d '"' -f 2)"""


class ClangTidyTest(TreeTest):
    def setUp(self):
        super().setUp()
        self.write(".clang-tidy", "")
        self.write("cmake/released_sources.tsv", "a/old.cc\ta/old.cc\n")
        self.program("clang-tidy", TIDY)
        self.program("c++", PREPROCESSOR)
        for name in ("a/old.cc", "a/x.cc", "a/y.cc", "b/z.cc"):
            self.write(name, "namespace {\nstruct Options {};\n}\n")

    def batches(self, *arguments, expected_code=0):
        """Returns the files whose findings each run of clang-tidy reports."""
        code, self.said = self.script(
            "lint.py", "--root", self.root, "--tidy", "only", *arguments,
            env={**os.environ, "PATH": f"{self.root}/bin:{os.environ['PATH']}",
                 "XDG_CACHE_HOME": str(self.root / "cache")})
        self.assertEqual(code, expected_code, self.said)
        self.calls = ""
        for call in self.root.glob("call.*"):
            self.calls += call.read_text().replace("\\", "")
            call.unlink()
        return sorted(re.findall(r"--header-filter=\((.*?)\)", self.calls))

    def test_a_folder_is_one_batch_with_its_private_names_kept_apart(self):
        self.assertEqual(self.batches(), ["a/x.cc|a/y.cc", "b/z.cc"])
        self.assertIn("#define Options Options_in_x", self.calls)
        self.assertEqual(self.calls.count("--checks=-clang-analyzer-*"), 2)
        self.assertIn("[2/2, ", self.said)

    def test_the_analyzer_gets_single_files_even_after_a_clean_run_without_it(self):
        self.batches()
        self.assertEqual(self.batches("--analyze"), ["a/x.cc", "a/y.cc", "b/z.cc"])
        self.assertNotIn("--checks", self.calls)

    def test_only_a_changed_batch_is_checked_again(self):
        self.batches()
        self.assertEqual(self.batches(), [])
        self.write("a/y.cc", "int y;\n")
        self.assertEqual(self.batches(), ["a/x.cc|a/y.cc"])

    def test_a_folder_with_its_own_settings_is_checked_in_place(self):
        self.write("a/.clang-tidy", "")
        self.assertEqual(self.batches("a"), ["a/x.cc", "a/y.cc"])

    def test_paths_narrow_the_run_and_must_exist(self):
        self.assertEqual(self.batches("./a/x.cc", "a/old.cc", "b/"), ["a/x.cc", "b/z.cc"])
        self.assertEqual(self.batches("a/typo.cc", expected_code=2), [])

    def test_a_batch_that_does_not_compile_is_checked_file_by_file(self):
        self.program("clang-tidy", TIDY + 'grep -q include "$1" || exit 0\n'
                     'echo "[clang-diagnostic-error]"; exit 1')
        self.assertEqual(self.batches("a"), ["a/x.cc", "a/x.cc|a/y.cc", "a/y.cc"])

    def test_a_silent_failure_fails_every_run(self):
        self.program("clang-tidy", TIDY + "exit 1")
        for _ in range(2):
            self.assertEqual(self.batches("a", expected_code=1), ["a/x.cc|a/y.cc"])


if __name__ == "__main__":
    unittest.main()
