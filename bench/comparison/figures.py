"""Measured figures, their targets, and the table that shows them."""

import math
import statistics
from collections.abc import Sequence
from dataclasses import dataclass

# A value for each round. None is undefined, like the latency of a run that acknowledged nothing.
Series = Sequence[float | None]


def ratios(numerators: Series, denominators: Series) -> Series:
    return [above / below if above is not None and below else None
            for above, below in zip(numerators, denominators, strict=True)]


def percentages(parts: Series, wholes: Series) -> Series:
    return [None if ratio is None else 100 * ratio for ratio in ratios(parts, wholes)]


def number(value: float) -> str:
    return f"{value:,.0f}" if value >= 100 else f"{round(value, 3):.4g}"


@dataclass(frozen=True)
class Figure:
    """A row of the table. The median of `values` must be within the bounds that are given."""

    name: str
    values: Series
    at_least: float | None = None
    at_most: float | None = None

    def cells(self) -> tuple[str, ...]:
        """Returns the name, the median, the range, the target and the verdict."""
        known = [value for value in self.values if value is not None]
        median = statistics.median(known) if len(known) == len(self.values) else math.nan
        bounds = {}
        if self.at_least is not None:
            bounds[f">= {number(self.at_least)}"] = median >= self.at_least
        if self.at_most is not None:
            bounds[f"<= {number(self.at_most)}"] = median <= self.at_most
        verdict = "met" if all(bounds.values()) else "MISSED"
        return (self.name, "undefined" if math.isnan(median) else number(median),
                f"{number(min(known))} to {number(max(known))}" if len(known) > 1 else "",
                ", ".join(bounds), verdict if bounds else "")


def table(title: str, figures: list[Figure]) -> str:
    """Returns an aligned Markdown table."""
    rows = [(title, "median", "range", "target", "verdict"), *(each.cells() for each in figures)]
    widths = [max(map(len, column)) for column in zip(*rows)]
    rows.insert(1, tuple("-" * width for width in widths))
    return "\n".join("| " + " | ".join(map(str.ljust, row, widths)) + " |" for row in rows)
