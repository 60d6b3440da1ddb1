"""scripts/lint.py finds planted mistakes in new files and leaves released files alone."""

import os
import shutil
import unittest

from support import PROJECT, TreeTest

CLEAN = "#pragma once\n\ninline double Half(int n) {\n  return n / 2.0;\n}\n"
BUGPRONE = CLEAN.replace("2.0", "2 * 1.0")
UNTYPED = "def half(n):\n    return n / 2\n"


class LintTest(TreeTest):
    def setUp(self):
        super().setUp()
        for name in (".clang-format", ".clang-tidy"):
            shutil.copy(PROJECT / name, self.root)
        self.write(".gitignore", "/cache/\n")
        self.write("cmake/released_sources.tsv", "old.h\tmoved/old.h\nold.py\told.py\n")

    def lint(self, *arguments):
        return self.script("lint.py", "--root", self.root, *arguments,
                           env={**os.environ, "XDG_CACHE_HOME": str(self.root / "cache")})

    def assert_finds(self, complaint, *arguments):
        code, said = self.lint(*arguments)
        self.assertEqual(code, 1, said)
        self.assertIn(complaint, said)

    def test_skips_released_files_even_if_they_moved(self):
        self.write("moved/old.h", BUGPRONE + "int  badly_formatted;\n")
        self.write("old.py", "import os\n")
        self.write("new.cc", '#include "moved/old.h"\n')
        self.assertEqual(self.lint()[0], 0)

    def test_a_cached_result_does_not_hide_a_change_in_a_header(self):
        self.write("new.cc", '#include "new.h"\n')
        self.write("new.h", CLEAN)
        self.assertEqual(self.lint()[0], 0)
        self.assertTrue(any((self.root / "cache").rglob("clang-tidy/*")))
        self.write("new.h", BUGPRONE)
        for _ in range(2):  # A failure is never cached.
            self.assert_finds("bugprone-integer-division")

    def test_checks_a_header_that_no_new_source_includes(self):
        self.write("tests/new.h", BUGPRONE)
        self.assert_finds("bugprone-integer-division")

    def test_finds_a_mistake_in_any_source_of_a_batch(self):
        clean, bugprone = (text.replace("#pragma once\n\ninline", "static")
                           for text in (CLEAN, BUGPRONE))
        for name in ("a/x.cc", "a/y.cc"):
            self.write(name, clean)
        code, said = self.lint()
        self.assertEqual(code, 0, said)
        self.assertNotIn("do not compile together", said)
        for name in ("a/x.cc", "a/y.cc"):
            self.write(name, bugprone)
            self.assert_finds(f"{name}:2:")

    def test_the_analyzer_follows_the_paths_of_every_source(self):
        self.write("a/x.cc", "int x;\n")
        self.write("a/y.cc", "int Read() {\n  int* at = nullptr;\n  return *at;\n}\n")
        self.assert_finds("clang-analyzer-core.NullDereference", "--analyze")

    def test_checks_the_format(self):
        self.write("new.cc", "int  badly_formatted;\n")
        self.assert_finds("clang-format failed")

    def test_python_tests_are_linted_but_need_no_types(self):
        self.write("tests/new_test.py", UNTYPED)
        self.assertEqual(self.lint()[0], 0)
        self.write("tests/new_test.py", "import os\n")
        self.assert_finds("F401")

    def test_python_sources_need_types(self):
        self.write("new.py", UNTYPED)
        self.assert_finds("mypy failed")

    def test_typescript_outside_a_package_is_an_error(self):
        self.write("new.ts", "export {};\n")
        self.assert_finds("belongs to no npm package")


if __name__ == "__main__":
    unittest.main()
