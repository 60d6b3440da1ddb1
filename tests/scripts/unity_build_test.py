"""Sources that scripts/unity_build.py has combined behave as they do when compiled alone."""

import subprocess
import unittest

from support import TreeTest

MAIN = "int A();\nint B();\nint main() { return 10 * A() + B(); }\n"


class UnityBuildTest(TreeTest):
    def build_and_run(self, a, b):
        """Returns the number of units and the exit code of the program, which is 10 * A() + B()."""
        sources = [self.write("a.cc", a), self.write("b.cc", b), self.write("main.cc", MAIN)]
        code, said = self.script("unity_build.py", self.root, self.root / "unit", *sources)
        self.assertEqual(code, 0, said)
        units = said.split(";")
        subprocess.run(["c++", "-std=c++20", "-Wshadow", "-Werror", "-I", self.root, *units,
                        "-o", self.root / "program"], check=True)
        return len(units), subprocess.run(self.root / "program").returncode

    def test_files_with_the_same_private_names_share_a_unit(self):
        source = ("namespace {\nconstexpr int kValue = %d;\nstruct Options { int n = kValue; };\n"
                  "}\nint %s() { return Options().n; }\n")
        self.assertEqual(self.build_and_run(source % (1, "A"), source % (2, "B")), (1, 12))

    def test_a_private_overload_does_not_capture_the_call_of_another_file(self):
        self.write("pick.h", "#pragma once\ninline int Pick(long) { return 2; }\n")
        a = '#include "pick.h"\nstatic int Pick(int) { return 1; }\nint A() { return Pick(0); }\n'
        b = '#include "pick.h"\nint B() { return Pick(0); }\n'
        self.assertEqual(self.build_and_run(a, b), (2, 12))

    def test_a_private_name_is_not_shadowed_by_a_local_of_another_file(self):
        a = "namespace {\nint total = 1;\n}\nint A() { return total; }\n"
        b = "int B() {\n  int total = 2;\n  return total;\n}\n"
        self.assertEqual(self.build_and_run(a, b), (1, 12))

    def test_different_using_declarations_of_one_name_stay_apart(self):
        source = ("namespace {0} {{ inline int N() {{ return {1}; }} }}\n"
                  "using {0}::N;\nint {2}() {{ return N(); }}\n")
        self.assertEqual(self.build_and_run(source.format("x", 1, "A"), source.format("y", 2, "B")),
                         (2, 12))


if __name__ == "__main__":
    unittest.main()
