// Judges the state of the cluster and of its regions. Nothing here touches the page.
import { capitalized, plural } from "./format.js";

/** @typedef {import("./types.js").Region} Region */
/** @typedef {import("./types.js").Overview} Overview */
/** @typedef {import("./widgets.js").Level} Level */
/**
 * The alerts of one cause in one region.
 * @typedef {{cause: string, region: string | null, level: Level, title: string, details: string[],
 *            runbook: string}} AlertGroup
 */

// The causes of docs/operate/monitoring.md, the most urgent first. Others are shown last, by their
// name.
/** @type {[cause: string, level: Level, title: string][]} */
const CAUSES = [
  ["entry_lost", "bad", "A committed entry is on no replica"],
  ["region_down", "bad", "A region does not respond"],
  ["no_quorum", "bad", "Too few replicas respond to commit writes"],
  ["store_failing", "bad", "The row store refuses writes"],
  ["replicas_full", "bad", "The replicas' disks are full"],
  ["relay_log_full", "bad", "The relay log's disk is full"],
  ["lease_lost", "bad", "A region has lost its lease"],
  ["loop_stuck", "bad", "A daemon is stuck"],
  ["needs_bootstrap", "bad", "A region needs a bootstrap"],
  ["past_retention", "bad", "A region is past the retention limit"],
  ["not_ready", "bad", "A shard does not serve"],
  ["node_down", "warn", "A node is down"],
  ["replica_down", "warn", "A replica is down"],
  ["replica_full", "warn", "A replica's disk is full"],
  ["regional_store", "warn", "The regional store is in trouble"],
  ["coordination_down", "warn", "The coordination store is in trouble"],
  ["lag", "warn", "Replication is behind"],
  ["node_behind", "warn", "A node is behind"],
  ["clock", "warn", "A clock is wrong"],
  ["zone_blocked", "warn", "A zone is blocked"],
  ["conflicts", "warn", "A failover left conflicts"],
  ["tls_files_invalid", "warn", "New TLS files are invalid"],
  ["token_keys_stale", "warn", "The token keys are out of date"],
  ["certificate_expiring", "warn", "A certificate expires soon"],
];

/**
 * Returns the alerts grouped by cause and region, the most urgent first.
 * @param {Overview} overview
 */
export function alertGroups({ alerts }) {
  /** @type {Map<string, AlertGroup & {rank: number}>} */
  const groups = new Map();
  for (const { cause, region, detail, runbook } of alerts) {
    const known = CAUSES.findIndex(([name]) => name === cause);
    const [, level, title] = CAUSES[known] ?? [cause, "warn", cause.replaceAll("_", " ")];
    const key = `${cause} ${region}`;
    const group = groups.get(key) ?? { cause, region, level, title: capitalized(title), runbook,
      details: [], rank: known < 0 ? CAUSES.length : known };
    groups.set(key, { ...group, details: [...group.details, detail] });
  }
  return [...groups.values()].sort((a, b) => a.rank - b.rank);
}

/**
 * Returns the drain or block command that is in force for a region, if any.
 * @param {Region} region
 * @param {"drain" | "block"} kind
 */
export function orderOf(region, kind) {
  return region.dead ? undefined : region.orders.find(({ order, on }) => on && order === kind);
}

/**
 * Returns the zones in which every node and replica is down.
 * @param {Region} region
 */
export function lostZones({ nodes, replicas }) {
  const members = [...nodes, ...replicas];
  return [...new Set(nodes.map(({ zone }) => zone))]
    .filter((zone) => members.every((member) => member.zone !== zone || !member.up));
}

/**
 * @param {Region} region
 * @returns {{level: Level, text: string}} The text completes "The region is".
 */
export function stateOf(region) {
  if (region.dead) return { level: "idle", text: "failed over" };
  if (!region.up) return { level: "bad", text: "down" };
  if (orderOf(region, "block")) return { level: "bad", text: "blocked" };
  if (!region.accepts_writes) return { level: "bad", text: "refusing writes" };
  if (!region.ready) return { level: "bad", text: "not ready" };
  const isWhole = region.nodes.every(({ state }) => state === "ready") &&
    region.replicas.every(({ up }) => up);
  if (!isWhole) return { level: "warn", text: "degraded" };
  return orderOf(region, "drain") ? { level: "idle", text: "drained" }
    : { level: "ok", text: "healthy" };
}

/**
 * Says in two sentences whether anything is wrong, and whether users notice it.
 * @param {Overview} overview
 * @returns {{level: Level, headline: string, impact: string}}
 */
export function verdictOf(overview) {
  const live = overview.status.regions.filter(({ dead }) => !dead);
  const failing = live.filter((region) => stateOf(region).level === "bad");
  if (live.every(({ up }) => !up)) {
    return { level: "bad", headline: "No region responds",
      impact: "The cluster is down, or the console's machine cannot reach it." };
  }
  if (failing.length > 0) {
    const states = failing.map((region) => `${region.region} is ${stateOf(region).text}`);
    const others = live.length - failing.length;
    return { level: "bad", headline: `Region ${states.join(", and ")}`,
      impact: "Users whose home is there are affected. " + (others === 0 ? "No other region serves."
        : `${plural(others, "other region serves", "other regions serve")} as usual.`) };
  }
  const groups = alertGroups(overview);
  const serving = "Every region serves and accepts writes.";
  if (groups.length === 0) return { level: "ok", headline: "No problems", impact: serving };
  const [{ level, title, region }] = groups;
  const zones = live.flatMap((one) => lostZones(one).map((zone) => `${one.region}/${zone}`));
  const headline = level === "bad" || zones.length === 0 ? title + (region ? ` (${region})` : "")
    : zones.length === 1 ? `Zone ${zones[0]} is down` : `Zones ${zones.join(", ")} are down`;
  return { level, headline,
    impact: `${serving} ${plural(groups.length, "alert needs", "alerts need")} an operator.` };
}
