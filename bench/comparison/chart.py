"""Draws the results of the part `systems` as an SVG bar chart.

The chart has its own opaque background, so it is readable on light and dark pages.
"""

import statistics
from dataclasses import dataclass
from html import escape
from typing import Any

from baselines.workload import BODY

WIDTH, MARGIN, TOP, ROW_HEIGHT = 880, 24, 104, 50
BARS_LEFT, BARS_WIDTH, BAR_HEIGHT = 440, 330, 22
PAPER, INK, MUTED, BLUE, GREY = "#ffffff", "#1f2328", "#59636e", "#2f81f7", "#afb8c1"
HOMEPORT_ACKNOWLEDGES = "Flushed on 2 of 3 replicas; deduplicated"


@dataclass(frozen=True)
class Bar:
    run: str
    label: str  # May name fields of the run in braces.
    acknowledged: str
    color: str = GREY
    rate: str = "messages_per_s"
    sets_scale: bool = True  # If not, a bar that is too long is drawn with a break.


BARS = (
    Bar("pairs", "Homeport, C++ client", HOMEPORT_ACKNOWLEDGES, BLUE),
    Bar("http", "Homeport, HTTP", HOMEPORT_ACKNOWLEDGES, BLUE),
    Bar("postgres", "PostgreSQL {version}, inbox table", "Flushed on 2 of 3 servers; deduplicated"),
    Bar("nats", "NATS JetStream {version}", "Written on 2 of 3 servers, not flushed; deduplicated"),
    Bar("redis", "Redis {version}, streams", "Flushed on 1 server, no replica; not deduplicated"),
    Bar("bare", "Bare data path", "Flushed on 2 of 3 replicas; only a log, without inboxes",
        rate="entries_per_s", sets_scale=False),
)


def text(x: float, y: float, words: str, size: int = 13, bold: bool = False) -> str:
    style = f'font-weight="600" fill="{INK}"' if bold else f'fill="{MUTED}"'
    return f'<text x="{x:.0f}" y="{y:.0f}" font-size="{size}" {style}>{escape(words)}</text>'


def draw_bar(bar: Bar, runs: list[dict[str, Any]], y: int, full_scale: float) -> list[str]:
    rates = [run[bar.rate] for run in runs]
    median = statistics.median(rates)
    low, middle, high = (BARS_LEFT + round(BARS_WIDTH * min(1, rate / full_scale))
                         for rate in (min(rates), median, max(rates)))
    if median > full_scale:
        mark = (f'<path d="M{middle - 20} {y - 3}l-8 {BAR_HEIGHT + 6}" stroke="{PAPER}" '
                'stroke-width="6"/>')
    else:
        mark = f'<path d="M{low} {y + BAR_HEIGHT // 2}H{high}" stroke="{INK}" stroke-width="2"/>'
    return [text(MARGIN, y + 8, bar.label.format(**runs[0]), size=14, bold=True),
            text(MARGIN, y + 26, bar.acknowledged),
            f'<rect x="{BARS_LEFT}" y="{y}" width="{middle - BARS_LEFT}" height="{BAR_HEIGHT}" '
            f'fill="{bar.color}"/>', mark,
            text(high + 8, y + 16, f"{float(f'{median:.3g}'):,.0f}", size=14, bold=True)]


def draw(systems: dict[str, Any]) -> str:
    """Returns the SVG for the entry `systems` of a results file."""
    runs, machine = systems["runs"], systems["machine"]
    full_scale = 1.15 * max(run[bar.rate] for bar in BARS if bar.sets_scale
                            for run in runs[bar.run])
    bottom = TOP + ROW_HEIGHT * len(BARS)
    title, height = "Acknowledged messages per second", bottom + 48
    return "\n".join([
        f'<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" height="{height}" role="img" '
        f'viewBox="0 0 {WIDTH} {height}" font-family="Helvetica, Arial, sans-serif">',
        f"<title>{title}</title>",
        f'<rect x="0.5" y="0.5" width="{WIDTH - 1}" height="{height - 1}" rx="8" fill="{PAPER}" '
        f'stroke="{GREY}"/>',
        text(MARGIN, 36, title, size=18, bold=True),
        text(MARGIN, 58, f"{len(BODY)}-byte messages between random pairs of "
             f"{runs['pairs'][0]['users']:,} users."),
        text(MARGIN, 76, "The line below each name says what an acknowledgement means."),
        *(shape for row, bar in enumerate(BARS)
          for shape in draw_bar(bar, runs[bar.run], TOP + ROW_HEIGHT * row, full_scale)),
        text(MARGIN, bottom + 10, f"Median and range of {len(runs['pairs'])} runs of "
             f"{systems['settings']['seconds']:g} s. A bar with a break is not to scale.", size=12),
        text(MARGIN, bottom + 28, f"Servers and clients share one disk and {machine['cores']} "
             f"cores ({machine['cpu']}).", size=12),
        "</svg>\n"])
