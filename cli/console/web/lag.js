// The table of the replication lag between each pair of regions.
import { el } from "./dom.js";
import { duration, plural } from "./format.js";
import { badge } from "./widgets.js";

// A pair is marked before the cluster reports the problem `lag`, which it does after 30 s.
const NOTABLE_SECONDS = 5;
const PROBLEM_SECONDS = 30;

/** @param {import("./types.js").Lag | undefined} lag */
function lagCell(lag) {
  if (!lag) return [badge("idle", "unknown")];
  const behind = el("small", {}, `${plural(lag.entries, "entry", "entries")} behind`);
  if (lag.heard_ms_ago < 0) return [badge("warn", "never heard"), behind];
  const silence = Math.round(lag.heard_ms_ago / 1000);
  const worst = Math.max(silence, lag.seconds);
  const level = worst > PROBLEM_SECONDS ? "bad" : worst > NOTABLE_SECONDS ? "warn" : "ok";
  if (silence > NOTABLE_SECONDS) return [badge(level, `silent for ${duration(silence)}`), behind];
  return [badge(level, lag.entries === 0 ? "in step" : duration(lag.seconds)), behind];
}

/**
 * Returns null if there are not two live regions.
 * @param {import("./types.js").Status} status
 */
export function lagTable({ regions, lag }) {
  const names = regions.filter(({ dead }) => !dead).map(({ region }) => region);
  if (names.length < 2) return null;
  return el("div", { class: "card flush scrolls", tabindex: 0, role: "group", "aria-label": "Lag" },
    el("table", { id: "lag" },
      el("thead", {}, el("tr", {}, el("td"),
        names.map((of) => el("th", { scope: "col" }, `Writes of ${of}`)))),
      el("tbody", {}, names.map((at) => el("tr", {},
        el("th", { scope: "row" }, `Applied in ${at}`),
        names.map((of) => el("td", {}, at === of ? el("span", { class: "muted" }, "–")
          : lagCell(lag.find((one) => one.at === at && one.of === of)))))))));
}
