// The journal of admin commands.
import { get } from "./api.js";
import { el } from "./dom.js";
import { livePanel } from "./poll.js";
import { recordTable, runningCommands } from "./records.js";
import { empty, field, section, textInput } from "./widgets.js";

const PERIOD_MS = 3000;
const RECORDS_SHOWN = 200;

/** @param {import("./types.js").Context} context */
export function journalView({ signal }) {
  const filter = textInput({ type: "search", name: "filter" });

  /** @param {import("./types.js").Journal} journal */
  function render(journal) {
    if (journal.history.length === 0) {
      return empty("The journal is empty. Migrations, drains, failovers and other admin commands ",
        "appear here.");
    }
    const wanted = filter.value.trim().toLowerCase();
    const records = journal.history.filter(({ kind, what, by, state }) =>
      `${kind} ${what} ${by} ${state}`.toLowerCase().includes(wanted));
    return [runningCommands(journal), section("Records",
      records.length === 0 ? empty("No record matches the filter.")
        : recordTable(records.slice(-RECORDS_SHOWN)),
      records.length > RECORDS_SHOWN &&
        empty(`These are the newest ${RECORDS_SHOWN} records. The filter finds older ones.`))];
  }

  const panel = livePanel(
    { subject: "the journal", load: () => get("journal"), periodMs: PERIOD_MS, signal }, render);
  filter.addEventListener("input", panel.redraw);
  return [el("div", { class: "heading" }, el("h1", {}, "Journal"), field("Filter", filter)), panel];
}
