"""scripts/phases.py keeps the order of the phases, reports each, and loses no failure."""

import unittest

from support import TreeTest


class PhasesTest(TreeTest):
    def phases(self, expected_code, *words):
        code, said = self.script("phases.py", *words, cwd=self.root)
        self.assertEqual(code, expected_code, said)
        return said

    def test_the_run_ends_with_the_time_of_each_phase(self):
        said = self.phases(0, "--require", "a", "touch x", "--check", "b", "rm x")
        time = r" +\d+ min \d\d s"
        self.assertRegex(said, f"\na{time}  passed\nb{time}  passed\ntotal{time}\n$")

    def test_only_a_failed_requirement_stops_the_run(self):
        for kind, result in (("--require", "not run"), ("--check", "passed")):
            said = self.phases(1, kind, "a", "false", "--check", "b", "true")
            self.assertRegex(said, f"\na .* FAILED\nb .* {result}\n")

    def test_a_background_phase_overlaps_only_the_next_one_and_yields_to_it(self):
        self.phases(0, "--require", "setup", "mkfifo pipe",
                    "--background", "a", "timeout 60 cat pipe && sleep 0.2 && nice > priority",
                    "--check", "b", "timeout 60 sh -c 'echo > pipe'",
                    "--check", "c", "grep -x 19 priority")

    def test_a_failure_in_the_background_is_shown_and_fails_the_run(self):
        for rest in ((), ("--check", "b", "true")):
            self.assertIn("why\n", self.phases(1, "--background", "a", "echo why; false", *rest))

    def test_bad_arguments_are_refused(self):
        for words in ((), ("--check", "a"), ("--typo", "a", "true")):
            self.phases(2, *words)


if __name__ == "__main__":
    unittest.main()
