// The audit log. It is read on request only, because each read asks every process.
import { ApiError, get, messageOf } from "./api.js";
import { el } from "./dom.js";
import { capitalized, count } from "./format.js";
import { ONCE, livePanel } from "./poll.js";
import {
  badge, empty, field, notice, table, textInput, time, userText, withCode,
} from "./widgets.js";

/**
 * @typedef {{time: string, process: string, who: string, from: string, what: string,
 *            outcome: string, refusal?: string, count?: number}} AuditRecord
 * @typedef {{records: AuditRecord[], missing: {process: string, why: string}[]}} AuditLog
 */

/** @returns {Promise<AuditLog | string>} The log, or the reason why this cluster keeps none. */
function load() {
  return get("audit").catch((error) => {
    if (error instanceof ApiError && error.status === 400) return messageOf(error);
    throw error;
  });
}

/** @param {AuditRecord} record */
function rowOf(record) {
  const { who, from, what, process, outcome, refusal, count: times = 1 } = record;
  const [code, ...reason] = outcome.split(": ");
  const notes = [reason.join(": ") || refusal, times > 1 && `${count(times)} times`];
  return { cells: [time(record.time), [userText(who), el("small", {}, from)], userText(what),
    process, [badge(refusal ? "bad" : code === "OK" ? "ok" : "warn", code),
      el("small", {}, userText(notes.filter(Boolean).join(", ")))]] };
}

/** @param {import("./types.js").Context} context */
export function auditView({ signal }) {
  const filter = textInput({ type: "search", name: "filter" });
  const reload = el("button", {}, "Reload");
  const panel = livePanel({ subject: "the audit log", load, periodMs: ONCE, signal }, (log) => {
    if (typeof log === "string") return empty(withCode(`${capitalized(log)}.`));
    const wanted = filter.value.trim().toLowerCase();
    const records = log.records.filter((record) =>
      Object.values(record).join(" ").toLowerCase().includes(wanted)).reverse();
    return [
      log.missing.length > 0 && notice("warn", "The logs of these processes are missing:",
        log.missing.map(({ process, why }) => el("p", {}, `${process}: ${why}`))),
      records.length === 0 ? empty(wanted ? "No record matches the filter." : "The log is empty.")
        : table(["Time (UTC)", "Who", "Request", "Process", "Outcome"], records.map(rowOf)),
    ];
  });
  filter.addEventListener("input", panel.redraw);
  reload.addEventListener("click", panel.refresh);
  return [el("div", { class: "heading" }, el("h1", {}, "Audit log"), field("Filter", filter),
    reload), panel];
}
