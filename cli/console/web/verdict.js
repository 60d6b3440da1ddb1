// The banner at the top of every view, which says whether anything is wrong and what to do first.
import { messageOf } from "./api.js";
import { el, update } from "./dom.js";
import { clock } from "./format.js";
import { alertGroups, orderOf, verdictOf } from "./health.js";
import { addressOf, symbol } from "./widgets.js";

/** @typedef {import("./types.js").Overview} Overview */

/** @param {Overview} overview */
function firstStep(overview) {
  const [alert] = alertGroups(overview);
  const blocked = overview.status.regions.find((region) => orderOf(region, "block"));
  if (blocked && alert?.level !== "bad") {
    const href = addressOf("actions", { action: "unblock", region: blocked.region });
    return el("a", { class: "button", href }, `Unblock ${blocked.region}…`);
  }
  if (!alert) return null;
  const href = alert.cause === "conflicts" ? addressOf("conflicts")
    : addressOf("runbook", { id: alert.runbook });
  return el("a", { class: "button primary", href }, "What to do");
}

/**
 * Updates the banner and the title of the tab. Stale data never counts as good news.
 * @param {HTMLElement} root
 * @param {import("./types.js").Reading<Overview>} reading
 */
export function showVerdict(root, { value, at, error }) {
  /** @type {ReturnType<typeof verdictOf>} */
  const { level, headline, impact } =
    error ? { level: "bad", headline: "The cluster's state is unknown", impact: messageOf(error) }
    : value ? verdictOf(value)
    : { level: "idle", headline: "Checking the cluster…", impact: "This takes a few seconds." };
  update(root, el("div", { class: `verdict ${level}` },
    symbol(level),
    el("div", { class: "grow", role: "status" }, el("strong", {}, headline), el("p", {}, impact)),
    el("small", {}, value && `${error ? "Last response" : "Checked"} at ${clock(at)}`),
    value && !error && firstStep(value)));
  document.title = `${headline} · Homeport`;
}
