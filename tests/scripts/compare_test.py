"""The arithmetic, the results file and the chart of bench/compare.py. No server is started."""

import sys
import tomllib
import unittest
from unittest import mock
from xml.etree import ElementTree

from support import PROJECT, TreeTest

sys.path.insert(0, str(PROJECT / "bench"))

from comparison import chart  # noqa: E402
from comparison.figures import Figure, ratios  # noqa: E402
from comparison.region import with_keys  # noqa: E402
from comparison.results import Results  # noqa: E402
from comparison.rounds import Rounds  # noqa: E402
from comparison.settings import Settings  # noqa: E402


class CompareTest(TreeTest):
    def save(self, part, runs):
        settings = Settings(bin=self.root, before=None, rounds=1, seconds=1, nodes=None,
                            websockets=1, config={}, crowd={})
        rounds = Rounds(count=1, seconds=1)
        rounds.runs = runs
        Results(self.root / "results.json").save(part, settings, rounds, [Figure("rate", [1])])

    def redraw(self):
        return self.script("../bench/compare.py", "--redraw", "--results", "results.json",
                           "--chart", "chart.svg", cwd=self.root,
                           env={"PYTHONDONTWRITEBYTECODE": "1"})

    def test_the_median_of_the_ratios_decides_and_not_the_ratio_of_the_medians(self):
        figure = Figure("ratio", ratios([1, 4, 9], [2, 1, 10]), at_least=1)
        self.assertEqual(figure.cells(), ("ratio", "0.9", "0.5 to 4", ">= 1", "MISSED"))

    def test_a_target_of_zero_is_checked(self):
        verdicts = [Figure("promotions", [count], at_most=0).cells()[-1] for count in (0, 1)]
        self.assertEqual(verdicts, ["met", "MISSED"])

    def test_an_undefined_round_misses_the_target(self):
        self.assertEqual(Figure("p99", ratios([1, 1], [1, 0]), at_most=5).cells()[-1], "MISSED")

    def test_every_second_round_is_reversed(self):
        rounds, run = Rounds(count=3, seconds=1), ({"at": at} for at in range(6)).__next__
        with mock.patch("comparison.rounds.settle"), mock.patch("sys.stderr"):
            rounds.in_turn({"first": run, "second": run})
        self.assertEqual(rounds.series("first", "at"), [0, 3, 4])

    def test_only_top_level_keys_are_replaced(self):
        config = with_keys("rate = 1\n\n[auth]\nrate = 2\n", {"rate": "3", "on": "false"})
        self.assertEqual(tomllib.loads(config), {"rate": 3, "on": False, "auth": {"rate": 2}})

    def test_the_chart_is_redrawn_after_another_part_was_saved(self):
        run = {"messages_per_s": 1234, "entries_per_s": 1e6, "version": "<1>", "users": 10}
        self.save("systems", {bar.run: [run] for bar in chart.BARS})
        self.save("queue", {})
        code, output = self.redraw()
        self.assertEqual(code, 0, output)
        svg = ElementTree.parse(self.root / "chart.svg").getroot()
        self.assertLessEqual({"1,230", "1,000,000", *(bar.acknowledged for bar in chart.BARS)},
                             set(svg.itertext()))
        for box in svg.findall("{*}rect"):
            self.assertLess(float(box.get("x")) + float(box.get("width")), chart.WIDTH)

    def test_another_json_file_is_refused(self):
        self.write("results.json", '{"name": "other"}')
        self.assertEqual(self.redraw(), (1, "Cannot use results.json: not a results file\n"))


if __name__ == "__main__":
    unittest.main()
