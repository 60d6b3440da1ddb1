"""scripts/run_tests.py picks the right tests, and nothing passes by being skipped or unmatched."""

import os
import subprocess
import sys
import unittest
from pathlib import Path

from support import PROJECT, TreeTest

SLOW = {f"slow{number}" for number in range(6)}


class TiersTest(TreeTest):
    def setUp(self):
        super().setUp()
        tests = {"quick": "", **dict.fromkeys(SLOW, "slow")}
        self.write("CTestTestfile.cmake", "".join(
            f"add_test({name} touch {name}.ran)\n"
            f'set_tests_properties({name} PROPERTIES LABELS "{label}" COST 50)\n'
            for name, label in tests.items()))

    def ran(self, *arguments, seed=0):
        code, said = self.script("run_tests.py", *arguments, "--build", self.root,
                                 env={**os.environ, "HOMEPORT_COMMIT_SEED": str(seed)})
        self.assertEqual(code, 0, said)
        marks = list(self.root.glob("*.ran"))
        for mark in marks:
            mark.unlink()
        return {mark.stem for mark in marks}

    def test_each_tier_runs_its_tests(self):
        self.assertEqual(self.ran("core"), {"quick"})
        self.assertEqual(self.ran("all"), {"quick"} | SLOW)

    def test_the_slices_of_all_seeds_cover_the_slow_tier(self):
        runs = [self.ran("fast", seed=seed) for seed in range(6)]
        self.assertEqual(set().union(*runs), {"quick"} | SLOW)
        for run in runs:
            self.assertIn("quick", run)
            self.assertLess(len(run), len(SLOW))

    def test_the_two_parts_make_up_the_tier(self):
        with open(self.root / "CTestTestfile.cmake", "a") as tests:
            tests.write("set_tests_properties(quick PROPERTIES RUN_SERIAL TRUE)\n")
        self.assertEqual(self.ran("all", "--part", "serial"), {"quick"})
        self.assertEqual(self.ran("all", "--part", "parallel"), SLOW)

    def test_a_filter_reaches_every_tier(self):
        self.assertEqual(self.ran("fast", "--filter", "w[35]"), {"slow3", "slow5"})

    def test_a_filter_that_matches_nothing_fails(self):
        code, said = self.script("run_tests.py", "fast", "--filter", "typo", "--build", self.root)
        self.assertEqual(code, 1)
        self.assertIn("no test matches 'typo'", said)

    def test_the_last_selected_test_runs(self):
        self.write("CTestTestfile.cmake",
                   "".join(f"add_test(t{number} touch t{number}.ran)\n" for number in range(1, 25)))
        self.assertEqual(self.ran("all", "--filter", "t3|t24"), {"t3", "t24"})

    def test_the_run_ends_with_the_cause_of_a_failure(self):
        self.write("CTestTestfile.cmake", 'add_test(broken sh -c "seq 100 && echo why && false")\n')
        said = self.script("run_tests.py", "fast", "--build", self.root)[1]
        self.assertIn("    100\n    why\n", said.split("broken ended with:")[1])

    def test_a_failing_test_fails_the_run(self):
        self.write("CTestTestfile.cmake", "add_test(broken false)\n")
        self.assertNotEqual(self.script("run_tests.py", "fast", "--build", self.root)[0], 0)


class SuitesTest(TreeTest):
    def setUp(self):
        super().setUp()
        program = self.program("gtest", 'echo "${1#*=}" >> calls')
        tests = {"A.x": "", "A.y": "", "A.slow": "LABELS slow", "A.off": "DISABLED TRUE", "B.x": ""}
        self.write("CTestTestfile.cmake", "".join(
            f"add_test({name} {program} --gtest_filter={name} --gtest_also_run_disabled_tests)\n"
            f"set_tests_properties({name} PROPERTIES SKIP_REGULAR_EXPRESSION SKIPPED {more})\n"
            for name, more in tests.items()))

    def processes(self, *arguments):
        calls = self.write("calls", "")
        code, said = self.script("run_tests.py", *arguments, "--build", self.root)
        self.assertEqual(code, 0, said)
        return sorted(calls.read_text().split())

    def test_the_chosen_core_tests_of_a_suite_share_a_process(self):
        self.assertEqual(self.processes("all", "--filter", "x"), ["A.x", "B.x"])
        self.assertEqual(self.processes("core"), ["A.x:A.y", "B.x"])
        self.assertEqual(self.processes("all"), ["A.slow", "A.x:A.y", "B.x"])

    def test_a_skipped_test_is_reported_and_hides_no_failure(self):
        skip = r"printf 'a.cc:1: Skipped\nno root\n[  SKIPPED ] A.x (0 ms)\n'"
        arguments = ("run_tests.py", "all", "--filter", "A.[xy]", "--build", self.root)
        self.program("gtest", skip)
        self.assertIn("Skipped A.x: no root", self.script(*arguments)[1])
        self.program("gtest", skip + "; echo why; echo '[  FAILED  ] A.y'; seq 50; false")
        code, said = self.script(*arguments)
        self.assertNotEqual(code, 0)
        self.assertIn("why", said.split("A.* ended with:")[1])


class SkipTest(unittest.TestCase):
    def exit_code(self, ci, *command, **environment):
        return subprocess.run(command, capture_output=True, cwd=PROJECT / "tests/e2e",
                              env={**os.environ, "CI": ci, **environment}).returncode

    def probe(self, ci, tests):
        program = Path(os.environ["HOMEPORT_BIN"], "skip_probe")
        return self.exit_code(ci, program, f"--gtest_filter={tests}")

    def test_a_python_test_that_lacks_a_package_fails_only_in_ci(self):
        command = (sys.executable, PROJECT / "tests/e2e/failover_on_etcd_test.py")
        self.assertEqual(self.exit_code("", *command, PATH="/nonexistent"), 77)
        self.assertEqual(self.exit_code("true", *command, PATH="/nonexistent"), 1)

    def test_a_python_test_that_lacks_outside_data_skips_in_ci(self):
        command = (sys.executable, "-c", "import harness; harness.skip('no data', optional=True)")
        self.assertEqual(self.exit_code("true", *command), 77)

    def test_a_googletest_that_lacks_a_package_fails_only_in_ci(self):
        self.assertEqual(self.probe("", "*.LacksAPackage"), 0)
        self.assertEqual(self.probe("true", "*.LacksAPackage"), 1)
        self.assertEqual(self.probe("true", "*.LacksAPrivilege"), 0)

    def test_a_googletest_filter_that_matches_nothing_fails(self):
        self.assertEqual(self.probe("", "Typo.*"), 1)


if __name__ == "__main__":
    unittest.main()
