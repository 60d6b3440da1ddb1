// The conflicts that a failover left, and the two values of each.
import { get } from "./api.js";
import { el } from "./dom.js";
import { dateTime } from "./format.js";
import { ONCE, livePanel } from "./poll.js";
import { addressOf, empty, table, userBytes } from "./widgets.js";

/**
 * @typedef {{deleted: boolean, written_at?: string, written_after?: string, value?: string}} Side
 * @typedef {{id: string, owner: string, what: string, takeover: number, old: Side,
 *            new: Side}} Conflict
 */

const PERIOD_MS = 10000;

/** @param {Side} side */
function changeOf({ deleted, written_at, written_after }) {
  const when = written_at ? ` at ${dateTime(written_at)} UTC`
    : written_after ? ` after ${dateTime(written_after)} UTC` : "";
  return (deleted ? "Deleted" : "Written") + when;
}

/**
 * @param {Conflict} conflict
 * @param {"old" | "new"} which
 */
function sideCard(conflict, which) {
  const side = conflict[which];
  return el("article", { class: "card stack", "data-side": which },
    el("h3", {}, which === "old" ? "Old: the failed region's value" : "New: the current value"),
    el("small", {}, changeOf(side)),
    side.deleted ? empty("The row was deleted.")
      : side.value === "" ? empty("The value is empty, or your credential lacks the right to read ",
        el("code", {}, "bodies"), ".")
      : el("pre", {}, userBytes(side, "value")),
    el("small", {}, "To keep this one, an admin runs:"),
    el("code", {}, `homeport conflict resolve ${conflict.id} --keep ${which}`));
}

/** @param {Conflict} conflict */
function comparison(conflict) {
  return [el("h2", {}, userBytes(conflict, "what"), " of ", userBytes(conflict, "owner")),
    el("div", { class: "grid" }, sideCard(conflict, "old"), sideCard(conflict, "new"))];
}

/** @param {{conflicts: Conflict[]}} list */
function listing({ conflicts }) {
  if (conflicts.length === 0) {
    return empty("There are no unresolved conflicts. A conflict is a row that a failed region ",
      "changed, and that was also changed after the failover.");
  }
  return table(["Owner", "Row", "In the failed region", "Since the failover", "Values"],
    conflicts.map((one) => ({ key: one.id,
      cells: [userBytes(one, "owner"), userBytes(one, "what"), changeOf(one.old), changeOf(one.new),
        el("a", { href: addressOf("conflicts", { id: one.id }) }, "Compare")] })));
}

/** @param {import("./types.js").Context} context */
export function conflictsView({ parameters, signal }) {
  const id = parameters.get("id");
  const heading = el("div", { class: "heading" }, el("h1", {}, "Conflicts"),
    id && el("a", { href: addressOf("conflicts") }, "All conflicts"));
  return [heading, id
    ? livePanel({ subject: "the conflict", load: () => get("conflict", { id }), periodMs: ONCE,
      signal }, comparison)
    : livePanel({ subject: "the conflicts", load: () => get("conflicts"), periodMs: PERIOD_MS,
      signal }, listing)];
}
