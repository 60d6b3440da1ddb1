// The curves of all regions, over a range that the operator picks.
import { get } from "./api.js";
import { ChartCard } from "./chart.js";
import { el, update } from "./dom.js";
import { dateTime } from "./format.js";
import { failureNotice, poll } from "./poll.js";
import { addressOf } from "./widgets.js";

/** @type {[label: string, seconds: number][]} */
const RANGES = [["5 min", 300], ["15 min", 900], ["1 h", 3600], ["6 h", 6 * 3600],
  ["24 h", 86400], ["7 days", 7 * 86400], ["30 days", 30 * 86400]];
const DEFAULT_SECONDS = 900;
const RECENT_PERIOD_MS = 3000;
const PROMETHEUS_PERIOD_MS = 30000;

/**
 * @param {import("./types.js").Series} series
 * @param {import("./types.js").Session} session
 */
function sourceOf({ source, times }, session) {
  if (source === "prometheus") return "From Prometheus. Times are in UTC.";
  const since = times.length > 0 ? `, since ${dateTime(times[0] * 1000)}` : "";
  return `From the console's own samples${since}. Times are in UTC.` +
    (session.prometheus ? "" : " For longer ranges, start the console with --prometheus URL.");
}

/** @param {import("./types.js").Context} context */
export function curvesView({ session, parameters, signal }) {
  /** @param {number} seconds */
  const isOffered = (seconds) => session.prometheus || seconds <= session.window_seconds;
  const range = RANGES.map(([, seconds]) => seconds).filter(isOffered)
    .find((seconds) => String(seconds) === parameters.get("range")) ?? DEFAULT_SECONDS;
  const picker = el("div", { class: "picker", role: "group", "aria-label": "Range" },
    RANGES.map(([label, seconds]) => el("button",
      { value: seconds, disabled: !isOffered(seconds), "aria-pressed": String(seconds === range),
        id: `range-${seconds}`, title: !isOffered(seconds) && "This range needs Prometheus." },
      label)));
  picker.addEventListener("click", ({ target }) => {
    if (!(target instanceof HTMLButtonElement)) return;
    location.hash = addressOf("curves", { range: target.value });
  });

  const failure = el("div");
  const source = el("p", { class: "muted", id: "source" }, "Loading the curves…");
  const grid = el("div", { class: "grid charts" });
  /** @type {Map<string, ChartCard>} */
  const cards = new Map();
  /** @returns {Promise<import("./types.js").Series>} */
  const load = () => get("series", { range: String(range) });
  const periodMs = range > session.window_seconds ? PROMETHEUS_PERIOD_MS : RECENT_PERIOD_MS;
  poll(load, periodMs, signal, (reading) => {
    const { value, error } = reading;
    update(failure, failureNotice(reading, "the history of the metrics"));
    grid.classList.toggle("stale", error !== null);
    if (value || error) source.textContent = value ? sourceOf(value, session) : "";
    if (!value) return;
    const labels = value.charts.flatMap(({ series }) => series.map(({ label }) => label));
    const regions = [...new Set(labels)].sort();
    for (const chart of value.charts) {
      if (cards.has(chart.id)) continue;
      const card = new ChartCard(chart, signal);
      cards.set(chart.id, card);
      grid.append(card.element);
    }
    for (const chart of value.charts) cards.get(chart.id)?.show(chart, value.times, regions);
  });
  return [el("div", { class: "heading" }, el("h1", {}, "Curves"), picker), failure, source, grid];
}
