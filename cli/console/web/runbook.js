// A section of the manual, below the active alerts that refer to it.
import { alertList } from "./alerts.js";
import { get } from "./api.js";
import { el, update } from "./dom.js";
import { alertGroups } from "./health.js";
import { renderMarkdown } from "./markdown.js";
import { ONCE, livePanel } from "./poll.js";
import { addressOf, section } from "./widgets.js";

const GENERAL_RUNBOOK = "operations.md#when-something-fails";
// The pages that cli/console/CMakeLists.txt compiles into the program.
const EMBEDDED_SECTION = /^(operations|zones|security_runbooks|monitoring)\.md#/;

/** @param {{id: string, title: string, markdown: string}} runbook */
function article({ id, title, markdown }) {
  /** @type {import("./markdown.js").MakeLink} */
  const makeLink = (target, label) => {
    const linked = target.startsWith("#") ? id.split("#")[0] + target : target;
    return EMBEDDED_SECTION.test(linked)
      ? el("a", { href: addressOf("runbook", { id: linked }) }, label)
      : el("span", {}, label, el("span", { class: "muted" }, ` (see ${linked})`));
  };
  return el("article", { class: "card prose", id: "runbook" },
    el("h1", {}, title.replaceAll("`", "")),
    el("small", {}, `From docs/operate/${id}. Its region names are examples: use your own.`),
    renderMarkdown(markdown, makeLink));
}

/** @param {import("./types.js").Context} context */
export function runbookView({ parameters, signal, onOverview }) {
  const id = parameters.get("id") ?? GENERAL_RUNBOOK;
  const alerts = el("div");
  onOverview(({ value, error }) => {
    const groups = value ? alertGroups(value).filter(({ runbook }) => runbook === id) : [];
    alerts.classList.toggle("stale", error !== null);
    update(alerts, groups.length > 0 &&
      section("Alerts with this runbook", alertList(groups, { hasLinks: false })));
  });
  const load = () => get("runbook", { id });
  return [alerts, livePanel({ subject: "the runbook", load, periodMs: ONCE, signal }, article)];
}
