// The card of a region: its state, and the health and version of its processes by zone.
import { el } from "./dom.js";
import { dateTime, plural } from "./format.js";
import { orderOf, stateOf } from "./health.js";
import { addressOf, badge, userText } from "./widgets.js";

/** @typedef {import("./types.js").Region} Region */
/** @typedef {import("./widgets.js").Level} Level */

/** @type {Record<string, Level>} */
const NODE_LEVELS = { ready: "ok", drained: "idle", down: "bad" };

/**
 * @param {Region} region
 * @param {import("./types.js").ProcessVersion[]} versions
 */
function zoneTable(region, versions) {
  /**
   * @param {string} name The name of the process, without its region.
   * @param {HTMLElement} state
   * @param {...(string | false)} notes
   */
  const process = (name, state, ...notes) => {
    const fullName = `${region.directory ?? region.region}-${name}`;
    const version = versions.find((one) => one.process === fullName)?.version;
    return el("div", { "data-process": `${region.region}-${name}` }, state,
      el("small", {}, [version && `v${version}`, ...notes].filter(Boolean).join(" · ")));
  };
  /** @param {string} zone */
  const nodesIn = (zone) => region.nodes.filter((node) => node.zone === zone).map((node) =>
    process(`node-${node.node}`,
      badge(NODE_LEVELS[node.state] ?? "warn", `#${node.node} ${node.state}`),
      node.up && plural(node.primary_of.length, "shard"),
      node.state === "catching up" && `${plural(node.lag_entries, "entry", "entries")} behind`));
  /** @param {string} zone */
  const replicasIn = (zone) => region.replicas.filter((one) => one.zone === zone).map((one) =>
    process(`replica-${one.replica}`,
      badge(one.up ? "ok" : "bad", `#${one.replica} ${one.up ? "up" : "down"}`)));

  const zones = [...new Set([...region.nodes, ...region.replicas].map(({ zone }) => zone))].sort();
  const hasNodes = region.nodes.length > 0;
  const daemon = !hasNodes &&
    process("node", region.up ? badge("ok", "daemon up") : badge("bad", "daemon down"));
  return el("div", { class: "zones" }, daemon, el("table", {},
    el("thead", {}, el("tr", {}, ["Zone", hasNodes && "Node", "Replica"].map((text) =>
      text && el("th", { scope: "col" }, text)))),
    el("tbody", {}, zones.map((zone) => el("tr", {},
      el("th", { scope: "row" }, zone || "–"),
      hasNodes && el("td", {}, nodesIn(zone)),
      el("td", {}, replicasIn(zone)))))));
}

/**
 * @param {Region} region
 * @param {boolean} hasSuccessor Whether some region could take its users.
 */
function remarksOf(region, hasSuccessor) {
  const { dead } = region;
  if (dead) {
    const tail = !dead.tail_known ? "Keep its disks: they hold the only copy of its last writes."
      : dead.tail_left === 0 ? "Its last writes have been reconciled."
      : `Still to be reconciled: ${plural(dead.tail_left, "entry", "entries")}.`;
    return [el("p", {}, `${dead.heir} has inherited its users. ${tail}`)];
  }
  const orders = /** @type {const} */ (["block", "drain"]).map((kind) => {
    const order = orderOf(region, kind);
    const href = addressOf("actions", { action: `un${kind}`, region: region.region });
    return order && el("p", {}, kind === "block" ? "Blocked by " : "Drain ordered by ",
      userText(order.by), ` at ${dateTime(order.at)} UTC. `, el("a", { href }, `Un${kind}…`));
  });
  const failover = addressOf("actions", { action: "failover", region: region.region });
  return [...orders, region.writes_refused && el("p", {}, region.writes_refused),
    !region.up && hasSuccessor && el("p", {}, "If it cannot be restarted in time, ",
      el("a", { href: failover }, "plan a failover"), ".")];
}

/**
 * @param {Region} region
 * @param {import("./types.js").Status} status
 */
export function regionCard(region, { regions, versions }) {
  const { level, text } = stateOf(region);
  return el("article", { class: "card region", "data-key": region.region },
    el("div", { class: "row spread" }, el("h3", {}, region.region), badge(level, text)),
    remarksOf(region, regions.some(({ up, dead }) => up && !dead)),
    !region.dead && zoneTable(region, versions));
}
