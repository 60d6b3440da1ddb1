// Backups and zone drills: the evidence that the cluster can survive a loss.
import { get } from "./api.js";
import { el } from "./dom.js";
import { bytes, duration, plural } from "./format.js";
import { livePanel } from "./poll.js";
import { recordTable } from "./records.js";
import { badge, empty, section, table, time } from "./widgets.js";

/**
 * A backup whose manifest cannot be read has only `id` and `error`.
 * @typedef {{id: string, error?: string, taken_at: string, archived_until: string | null,
 *            source: string, bytes: number, written_bytes: number, missing_entries: number,
 *            unreachable: string[]}} Backup
 */

const PERIOD_MS = 15000;
const RECORDS_SHOWN = 10;

/** @param {Backup} backup */
function cellsOf(backup) {
  const { id, error, taken_at, archived_until, missing_entries, unreachable } = backup;
  if (error) return [id, "–", "–", "–", [badge("bad", "damaged"), el("small", {}, error)]];
  const age = Math.max(1, Math.round((Date.now() - Date.parse(taken_at)) / 1000));
  const gaps = [missing_entries > 0 && `${plural(missing_entries, "entry", "entries")} missing`,
    unreachable.length > 0 && `${unreachable.join(", ")} unreachable`].filter(Boolean);
  return [[id, el("small", {}, `from ${backup.source}`)],
    [time(taken_at), el("small", {}, `${duration(age)} ago`)],
    [bytes(backup.bytes), el("small", {}, `${bytes(backup.written_bytes)} new`)],
    archived_until ? time(archived_until) : "–",
    gaps.length > 0 ? badge("warn", gaps.join(", ")) : badge("ok", "complete")];
}

/** @param {{backups: Backup[] | null}} list */
function storedBackups({ backups }) {
  if (!backups) {
    return empty("To list the stored backups, start the console with ",
      el("code", {}, "--backups DIR"), ".");
  }
  if (backups.length === 0) return empty("The directory holds no backup.");
  return table(["Backup", "Taken (UTC)", "Size", "Archived until (UTC)", "State"],
    [...backups].reverse().map((backup) => ({ key: backup.id, cells: cellsOf(backup) })));
}

/** @param {import("./types.js").Journal} journal */
function recentRuns({ history }) {
  return [
    ["Recent backup runs", "backup", "homeport backup create --to DIR"],
    ["Recent zone drills", "zone drill", "homeport zone drill REGION"],
  ].map(([title, kind, command]) => {
    const records = history.filter((record) => record.kind === kind).slice(-RECORDS_SHOWN);
    return section(title, records.length > 0 ? recordTable(records)
      : empty(`The journal has no ${kind}. To start one, run `, el("code", {}, command), "."));
  });
}

/** @param {import("./types.js").Context} context */
export function backupsView({ signal }) {
  const source = { periodMs: PERIOD_MS, signal };
  return [el("h1", {}, "Backups and drills"),
    section("Stored backups",
      livePanel({ subject: "the backups", load: () => get("backups"), ...source }, storedBackups)),
    livePanel({ subject: "the journal", load: () => get("journal"), ...source }, recentRuns)];
}
