// One chart, drawn by uPlot, with a legend that gives each region's value as text.
import { el, update } from "./dom.js";
import { dateTime, measure } from "./format.js";
import uPlot from "./uPlot.esm.js";

/** @typedef {import("./types.js").Chart} Chart */

const HEIGHT = 170;
// Lines differ in their dashes as well as in their colour. console.css draws the same in legends.
const DASHES = [[], [7, 4], [2, 3]];
const COLOURS = 6;
const BYTE_STEPS = Array.from({ length: 51 }, (_, power) => 2 ** power);
const WHOLE_STEPS = Array.from({ length: 12 }, (_, power) => [1, 2, 5].map((n) => n * 10 ** power))
  .flat();

/** @param {string} name A custom property of console.css, read at each draw to follow the theme. */
function colour(name) {
  return () => getComputedStyle(document.documentElement).getPropertyValue(name).trim();
}

/** @type {uPlot.Axis.DynamicValues} */
function timeLabels(_plot, ticks, _axis, _space, step) {
  const [from, to] = step >= 86400 ? [5, 10] : step >= 60 ? [11, 16] : [11, 19];
  return ticks.map((seconds) => dateTime(seconds * 1000).slice(from, to));
}

/**
 * Returns the indexes of the values between two gaps, which a line would not show.
 * @param {uPlot} plot
 * @param {number} series
 */
function isolatedPoints(plot, series) {
  /** @param {number} index */
  const has = (index) => typeof plot.data[series][index] === "number";
  return Array.from(plot.data[0], (_, i) => i).filter((i) => has(i) && !has(i - 1) && !has(i + 1));
}

export class ChartCard {
  /**
   * @param {Chart} chart
   * @param {AbortSignal} signal Releases the chart.
   */
  constructor(chart, signal) {
    this.chart = chart;
    /** @type {uPlot | null} */
    this.plot = null;
    /** @type {number[]} The line style of each series. */
    this.styles = [];
    this.canvas = el("div", { class: "plot", "aria-hidden": "true" });
    this.legend = el("div", { class: "row legend" });
    this.element = el("article", { class: "card chart", "data-chart": chart.id },
      el("h3", {}, chart.title), this.canvas, this.legend);
    const observer = new ResizeObserver(() => this.plot?.setSize(this.size()));
    observer.observe(this.canvas);
    matchMedia("(prefers-color-scheme: dark)")
      .addEventListener("change", () => this.plot?.redraw(), { signal });
    signal.addEventListener("abort", () => {
      observer.disconnect();
      this.plot?.destroy();
    });
  }

  /**
   * @param {Chart} chart
   * @param {number[]} times
   * @param {string[]} regions All regions, so that each has the same style in every chart.
   */
  show(chart, times, regions) {
    this.chart = chart;
    const styles = chart.series.map(({ label }) => regions.indexOf(label));
    /** @type {uPlot.AlignedData} */
    const data = [times, ...chart.series.map(({ values }) => values)];
    if (this.plot && String(styles) === String(this.styles)) {
      this.plot.setData(data);
    } else {
      this.styles = styles;
      this.plot?.destroy();
      this.plot = null;
      this.canvas.replaceChildren();
      if (styles.length > 0) this.plot = new uPlot(this.options(), data, this.canvas);
      else this.canvas.append(el("p", { class: "muted" }, "No values in this range."));
    }
    this.showLegend();
  }

  /** @private */
  size() {
    return { width: this.canvas.clientWidth, height: HEIGHT };
  }

  /**
   * @private
   * @returns {uPlot.Options}
   */
  options() {
    const { unit } = this.chart;
    const axis = { stroke: colour("--muted"), font: "11px system-ui, sans-serif",
      grid: { stroke: colour("--line"), width: 1 }, ticks: { show: false } };
    const steps = unit === "bytes" ? BYTE_STEPS : unit === "count" ? WHOLE_STEPS : undefined;
    return {
      ...this.size(),
      padding: [12, 24, 0, 0],
      legend: { show: false },
      cursor: { y: false, drag: { x: false, y: false }, sync: { key: "curves" } },
      tzDate: (seconds) => uPlot.tzDate(new Date(seconds * 1000), "Etc/UTC"),
      scales: {
        x: { range: (_plot, min, max) => [Math.min(min, max - 10), max] },
        y: { range: (_plot, _min, max) => [0, max > 0 ? max * 1.15 : 1] },
      },
      axes: [{ ...axis, size: 26, space: 75, values: timeLabels },
        { ...axis, size: 58, ...(steps && { incrs: steps }),
          values: (_plot, ticks) => ticks.map((value) => measure(value, unit)) }],
      series: [{}, ...this.styles.map((style) => ({
        stroke: colour(`--series-${style % COLOURS}`), width: 2,
        points: { show: false, filter: isolatedPoints, size: 5 },
        dash: DASHES[style % DASHES.length].map((length) => length * devicePixelRatio) }))],
      hooks: { setCursor: [() => this.showLegend()] },
    };
  }

  /**
   * Shows the values under the cursor, or else the latest.
   * @private
   */
  showLegend() {
    const index = this.plot?.cursor.idx ?? -1;
    const seconds = index < 0 ? undefined : this.plot?.data[0][index];
    update(this.legend, this.chart.series.map(({ label, values }, i) => {
      const value = values.at(index);
      return el("span", {}, el("i", { class: `line series-${this.styles[i] % COLOURS}` }),
        `${label} `,
        el("strong", {}, typeof value === "number" ? measure(value, this.chart.unit) : "–"));
    }), this.plot && el("small", {}, seconds ? dateTime(seconds * 1000).slice(5) : "latest"));
  }
}
