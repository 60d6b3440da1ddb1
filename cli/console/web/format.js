// Formats numbers and times. Times are in UTC, as in the logs and on the command line.

const COUNT = new Intl.NumberFormat("en-US");
const MEASURE = new Intl.NumberFormat("en-US", { maximumSignificantDigits: 3 });
const COMPACT = new Intl.NumberFormat("en-US", {
  notation: "compact",
  maximumSignificantDigits: 4,
});
const BYTE_UNITS = ["B", "KiB", "MiB", "GiB", "TiB", "PiB"];

/** @param {number} value */
export function count(value) {
  return COUNT.format(value);
}

/**
 * @param {number} value
 * @param {string} one
 * @param {string} many
 */
export function plural(value, one, many = `${one}s`) {
  return `${count(value)} ${value === 1 ? one : many}`;
}

/** @param {number} value */
export function bytes(value) {
  const power = Math.min(Math.floor(Math.log2(Math.max(value, 1)) / 10), BYTE_UNITS.length - 1);
  return `${MEASURE.format(value / 1024 ** power)} ${BYTE_UNITS[power]}`;
}

/** @param {number} seconds */
export function duration(seconds) {
  if (seconds > 0 && seconds < 1) return `${MEASURE.format(seconds * 1000)} ms`;
  if (seconds < 120) return `${MEASURE.format(seconds)} s`;
  if (seconds < 2 * 3600) return `${Math.round(seconds / 60)} min`;
  if (seconds < 2 * 86400) return `${Math.round(seconds / 3600)} h`;
  return `${Math.round(seconds / 86400)} days`;
}

/**
 * @param {number} value
 * @param {string} unit The unit of a chart.
 */
export function measure(value, unit) {
  if (unit === "bytes") return bytes(value);
  if (unit === "seconds") return duration(value);
  const number = (value < 100 ? MEASURE : COMPACT).format(value);
  return unit === "per_second" ? `${number}/s` : number;
}

/**
 * Returns "2026-01-31 12:00:00".
 * @param {string | number} time RFC 3339, or milliseconds since 1970.
 */
export function dateTime(time) {
  const date = new Date(time);
  return Number.isNaN(date.getTime()) ? String(time)
    : date.toISOString().slice(0, 19).replace("T", " ");
}

/**
 * Returns "12:00:00 UTC".
 * @param {string | number} time RFC 3339, or milliseconds since 1970.
 */
export function clock(time) {
  return `${dateTime(time).slice(11)} UTC`;
}

/** @param {string} text */
export function capitalized(text) {
  return text.charAt(0).toUpperCase() + text.slice(1);
}
