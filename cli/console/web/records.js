// Shows journal records: as a table, and as the progress of commands that still run.
import { el } from "./dom.js";
import { bytes, clock, count } from "./format.js";
import { badge, section, table, time, userText } from "./widgets.js";

/** @typedef {import("./types.js").JournalRecord} JournalRecord */

/** @type {Record<string, import("./widgets.js").Level>} */
const LEVELS = { done: "ok", failed: "bad", stopped: "warn", running: "idle" };

/** @param {{state: string, silent?: boolean}} work A journal record or a job. */
export function stateBadge({ state, silent }) {
  return silent ? badge("warn", "no progress") : badge(LEVELS[state] ?? "idle", state);
}

/** @param {JournalRecord} record */
function keyOf({ number, kept_by, begun_at }) {
  return `${number} ${kept_by} ${begun_at}`;
}

/** @param {JournalRecord} record */
function commandOf({ kind, what }) {
  return el("span", {}, el("strong", {}, userText(kind)), " ", userText(what));
}

/** @param {JournalRecord} record */
function countsOf({ counts }) {
  return Object.entries(counts).filter(([name, value]) => value > 0 || name === "moved")
    .map(([name, value]) => name.endsWith("bytes")
      ? `${bytes(value)} ${name.replace(/_?bytes$/, "") || "in all"}`
      : `${count(value)} ${name.replaceAll("_", " ")}`).join(", ");
}

/**
 * Returns a table of records, newest first.
 * @param {JournalRecord[]} records Oldest first, as in the journal.
 */
export function recordTable(records) {
  return table(["No.", "Started (UTC)", "Command", "By", "State", "Result"],
    [...records].reverse().map((record) => ({
      key: keyOf(record),
      cells: [String(record.number), time(record.begun_at), commandOf(record), userText(record.by),
        stateBadge(record),
        [countsOf(record), record.lines.length > 0 && el("details", {},
          el("summary", {}, "Details"), record.lines.map((line) => el("p", {}, userText(line))))]],
    })));
}

/** @param {JournalRecord} record */
function progressOf(record) {
  // A drain or a migration counts moves, and an upgrade counts steps.
  const { moved, steps, left } = record.counts;
  const done = moved ?? steps ?? 0;
  const bar = left === undefined ? {} : { value: done, max: done + left };
  return el("div", { class: "card stack", "data-key": keyOf(record) },
    el("div", { class: "row spread" }, commandOf(record), stateBadge(record)),
    !record.silent && el("progress", { ...bar, "aria-label": "Progress" }),
    el("p", {}, countsOf(record)),
    el("small", {}, "Started by ", userText(record.by), ` at ${clock(record.begun_at)}. `,
      `Last report at ${clock(record.changed_at)}.`,
      record.silent && " The command was probably killed. Run it again to resume."));
}

/**
 * Returns a section with the progress of drains and other running commands, or null if none runs.
 * @param {import("./types.js").Journal} journal
 */
export function runningCommands({ history }) {
  // A killed command stays `running` for ever, so a later run of the same command replaces it.
  const latest = new Map(history.map((record) => [`${record.kind} ${record.what}`, record]));
  const running = history.filter((record) => record.state === "running" &&
    (!record.silent || latest.get(`${record.kind} ${record.what}`) === record));
  return running.length === 0 ? null
    : section("In progress", el("div", { class: "grid" }, running.map(progressOf)));
}
