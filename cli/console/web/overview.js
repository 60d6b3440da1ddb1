// The first view: alerts, running commands, regions and replication lag.
import { alertList } from "./alerts.js";
import { get } from "./api.js";
import { el, update } from "./dom.js";
import { clock } from "./format.js";
import { alertGroups } from "./health.js";
import { lagTable } from "./lag.js";
import { poll } from "./poll.js";
import { runningCommands } from "./records.js";
import { regionCard } from "./regions.js";
import { notice, section, withCode } from "./widgets.js";

const JOURNAL_PERIOD_MS = 5000;

/**
 * Returns what an operator should know although it raises no alert.
 * @param {import("./types.js").Status} status
 */
function warningsOf({ warnings, versions }) {
  const running = [...new Set(versions.map(({ version }) => version).filter(Boolean))].sort();
  const differing = versions.filter((one) => one.config_differs.length > 0);
  return [
    running.length > 1 && `The processes run different versions: ${running.join(", ")}.`,
    differing.length > 0 && "These processes run with another configuration than the console's: " +
      differing.map(({ process }) => process).join(", ") + ". Run `homeport config check`.",
    ...warnings,
  ].flatMap((text) => text ? [notice("warn", withCode(text))] : []);
}

/** @param {import("./types.js").Context} context */
export function overviewView({ signal, onOverview }) {
  const [failure, alerts, running, cluster] = [el("div"), el("div"), el("div"), el("div")];
  onOverview(({ value, at, error }) => {
    if (!value) return;
    update(failure, error && notice("warn",
      el("strong", {}, `Out of date: this is the cluster as of ${clock(at)}.`)));
    for (const part of [alerts, cluster]) part.classList.toggle("stale", error !== null);
    const groups = alertGroups(value);
    update(alerts, groups.length > 0 && section("Alerts", alertList(groups, { hasLinks: true })));
    const { status } = value;
    const lag = lagTable(status);
    const warnings = warningsOf(status);
    update(cluster,
      section("Regions", el("div", { class: "grid" },
        status.regions.map((region) => regionCard(region, status)))),
      lag && section("Replication lag", lag),
      warnings.length > 0 && section("Warnings", warnings));
  });
  poll(() => get("journal"), JOURNAL_PERIOD_MS, signal, ({ value, error }) => {
    running.classList.toggle("stale", error !== null);
    update(running, value && runningCommands(value));
  });
  return [el("h1", { class: "unseen" }, "Overview"), failure, alerts, running, cluster];
}
