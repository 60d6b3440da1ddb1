"""tests/models/check_programs.py passes only if the models are clean and catch their mutations."""

import unittest

from support import TreeTest

# For each model: its last argument without a mutation, and its two reports.
SECS = "secs=9999"
MASTERSHIP = ("60000", "runs 60000 bad 0 first 0", "runs 7 bad 1 first 7")
REPORTS = {
    "stream": (SECS, "schedules 200000 (seeds) violations 0 in", "(seeds) violations 1"),
    "stream_exhaustive": (SECS, "9 EXHAUSTED in 1 s: no violation", "depth 9 stopped in 1 s"),
    "mastership": MASTERSHIP,
    "mastership_names": MASTERSHIP,
}


class ModelsTest(TreeTest):
    def check(self, **changed):
        for name, (last, plain, mutated) in (REPORTS | changed).items():
            self.program(name, f"case $* in *{last}) echo '{plain}';; *) echo '{mutated}';; esac")
        return self.script("../tests/models/check_programs.py", self.root / "bin")[0]

    def test_expected_results_pass(self):
        self.assertEqual(self.check(), 0)

    def test_a_violation_or_a_missed_mutation_fails(self):
        for name, (last, *reports) in REPORTS.items():
            for report in reports:
                self.assertEqual(self.check(**{name: (last, report, report)}), 1, report)

    def test_an_incomplete_search_fails(self):
        cut = (SECS, "depth 9 CUT (not exhausted) in 1 s: no violation", "depth 9 stopped in 1 s")
        self.assertEqual(self.check(stream_exhaustive=cut), 1)


if __name__ == "__main__":
    unittest.main()
