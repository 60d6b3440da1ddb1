"""scripts/check_layers.py finds each kind of violation in a small tree."""

import unittest

from support import TreeTest


class CheckLayersTest(TreeTest):
    def setUp(self):
        super().setUp()
        self.write("cmake/layers.txt", "# Bottom first.\nlow pure\nlow/disk io\nhigh pure\n")
        for folder in ("low", "low/disk", "high"):
            self.write(f"{folder}/README.md", "A folder.\n")

    def assert_finds(self, name, text, complaint):
        self.write(name, text)
        code, said = self.script("check_layers.py", self.root)
        self.assertEqual(code, 1)
        self.assertIn(complaint, said)

    def test_accepts_downward_includes_and_anything_in_tests(self):
        self.write("high/a.cc", '#include <sys/types.h>\n#include "low/a.h"\n#include "high/a.h"\n')
        self.write("low/tests/a_test.cc", '#include "high/a.h"\nstd::thread thread;\n')
        self.assertEqual(self.script("check_layers.py", self.root), (0, ""))

    def test_finds_an_upward_include(self):
        self.assert_finds("low/a.h", '#include "high/a.h"\n', "low/a.h: includes high/a.h")

    def test_finds_an_upward_include_in_angle_brackets(self):
        self.assert_finds("low/a.h", "#  include <high/a.h>\n", "in a higher layer")

    def test_finds_a_relative_include(self):
        self.assert_finds("low/a.h", '#include "../high/a.h"\n', "in no layer")

    def test_finds_an_include_of_a_test(self):
        self.assert_finds("high/a.cc", '#include "low/tests/a.h"\n', "in no layer")

    def test_finds_io_in_a_pure_folder(self):
        self.assert_finds("high/a.cc", '#include "low/disk/a.h"\n', "which does I/O")
        self.assert_finds("high/b.cc", "std::thread thread;\n", "uses std::thread")

    def test_finds_an_unlisted_folder(self):
        self.assert_finds("high/new/a.cc", "", "not listed")

    def test_finds_a_crowded_folder(self):
        for number in range(25):
            self.write(f"high/{number}.cc", "")
        self.assert_finds("high/last.cc", "", "has 26 source files")


if __name__ == "__main__":
    unittest.main()
