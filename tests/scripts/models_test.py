"""tests/models/check_programs.py passes only if the models are clean and catch their mutations."""

import unittest

from support import TreeTest

# For each model: the number of arguments without a mutation, and its two reports.
MASTERSHIP = (2, "runs 60000 bad 0 first 0", "runs 7 bad 1 first 7")
REPORTS = {
    "stream": (3, "schedules 200000 (seeds) violations 0 in", "schedules 7 (seeds) violations 1"),
    "stream_exhaustive": (3, "depth 9 EXHAUSTED in 1 s: no violation", "depth 9 stopped in 1 s"),
    "mastership": MASTERSHIP,
    "mastership_names": MASTERSHIP,
}


class ModelsTest(TreeTest):
    def check(self, **changed):
        for name, (count, plain, mutated) in (REPORTS | changed).items():
            self.program(name, f"[ $# = {count} ] && echo '{plain}' || echo '{mutated}'")
        return self.script("../tests/models/check_programs.py", self.root / "bin")[0]

    def test_expected_results_pass(self):
        self.assertEqual(self.check(), 0)

    def test_a_violation_or_a_missed_mutation_fails(self):
        for name, (count, *reports) in REPORTS.items():
            for report in reports:
                self.assertEqual(self.check(**{name: (count, report, report)}), 1, report)

    def test_an_incomplete_search_fails(self):
        cut = (3, "depth 9 CUT (not exhausted) in 1 s: no violation", "depth 9 stopped in 1 s")
        self.assertEqual(self.check(stream_exhaustive=cut), 1)


if __name__ == "__main__":
    unittest.main()
