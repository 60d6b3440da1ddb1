// Lists alerts, each with its cause and a link to its runbook.
import { el } from "./dom.js";
import { addressOf, symbol, withCode } from "./widgets.js";

const DETAILS_SHOWN = 3;

/** @param {import("./health.js").AlertGroup} group */
function linksOf({ cause, runbook, title }) {
  return el("div", { class: "row" },
    cause === "conflicts" && el("a", { class: "button", href: addressOf("conflicts") }, "Compare"),
    el("a", { class: "button", href: addressOf("runbook", { id: runbook }),
      "aria-label": `Runbook: ${title}` }, "Runbook"));
}

/**
 * @param {import("./health.js").AlertGroup[]} groups
 * @param {{hasLinks: boolean}} options
 */
export function alertList(groups, { hasLinks }) {
  return el("ul", { class: "card flush alerts" }, groups.map((group) => {
    const { cause, region, level, title } = group;
    const details = group.details.map((detail) => el("p", {}, withCode(detail)));
    const more = details.splice(DETAILS_SHOWN);
    return el("li", { "data-key": `${cause} ${region}`, "data-cause": cause },
      symbol(level),
      el("div", { class: "grow" },
        el("div", { class: "row" }, el("strong", {}, title),
          region && el("span", { class: "tag" }, region), el("code", { class: "muted" }, cause)),
        details,
        more.length > 0 && el("details", {}, el("summary", {}, `${more.length} more`), more)),
      hasLinks && linksOf(group));
  }));
}
