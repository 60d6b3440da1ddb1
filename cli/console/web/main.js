// Starts the page, polls the cluster's state, and shows the view that the address names.
import { askForKey, takeKeyFromAddress } from "./access.js";
import { actionsView } from "./actions.js";
import { apiEvents, get } from "./api.js";
import { auditView } from "./audit.js";
import { backupsView } from "./backups.js";
import { conflictsView } from "./conflicts.js";
import { curvesView } from "./curves.js";
import { byId, el, update } from "./dom.js";
import { journalView } from "./journal.js";
import { overviewView } from "./overview.js";
import { ONCE, poll } from "./poll.js";
import { runbookView } from "./runbook.js";
import { userView } from "./user.js";
import { showVerdict } from "./verdict.js";
import { addressOf, userText } from "./widgets.js";

/** @typedef {import("./types.js").Session} Session */
/** @typedef {import("./types.js").Reading<import("./types.js").Overview>} OverviewReading */

const OVERVIEW_PERIOD_MS = 2000;
const VIEWS = [
  { name: "", title: "Overview", build: overviewView },
  { name: "curves", title: "Curves", build: curvesView },
  { name: "users", title: "Users", build: userView },
  { name: "actions", title: "Actions", build: actionsView },
  { name: "journal", title: "Journal", build: journalView },
  { name: "audit", title: "Audit", build: auditView },
  { name: "conflicts", title: "Conflicts", build: conflictsView },
  { name: "backups", title: "Backups & drills", build: backupsView },
  { name: "runbook", title: "Runbooks", build: runbookView },
];

/** @type {Session | null} */
let session = null;
/** @type {OverviewReading} */
let overview = { value: null, at: 0, error: null };
/** @type {(reading: OverviewReading) => void} */
let viewListener = () => {};
let pageLifetime = new AbortController();
let viewLifetime = new AbortController();

function showView() {
  if (!session) return;
  viewLifetime.abort();
  viewLifetime = new AbortController();
  viewListener = () => {};
  const [, name, query] = /^#\/([a-z]*)\??(.*)$/.exec(location.hash) ?? [];
  const view = VIEWS.find((one) => one.name === name) ?? VIEWS[0];
  update(byId("navigation"), VIEWS.map((one) =>
    el("a", { href: addressOf(one.name), "aria-current": one === view && "page" }, one.title)));
  byId("view").replaceChildren(...view.build({
    session,
    parameters: new URLSearchParams(query),
    signal: viewLifetime.signal,
    onOverview(show) {
      viewListener = show;
      show(overview);
    },
  }));
}

function navigate() {
  const focusedId = document.activeElement?.id ?? "";
  showView();
  const root = byId("view");
  const target = root.querySelector("[autofocus]") ?? document.getElementById(focusedId);
  (target instanceof HTMLElement ? target : root).focus({ preventScroll: true });
  scrollTo(0, 0);
}

/** @param {Session} shown */
function showSession({ who, role, read_only, cluster, version }) {
  update(byId("identity"), userText(who), role && el("span", { class: "tag" }, role),
    read_only && el("span", { class: "tag" }, "read-only"));
  update(byId("about"), `Cluster ${cluster} · Console ${version}`);
}

function stop() {
  pageLifetime.abort();
  viewLifetime.abort();
  session = null;
  for (const id of ["navigation", "identity", "verdict", "view", "about"]) update(byId(id));
}

function start() {
  stop();
  pageLifetime = new AbortController();
  const { signal } = pageLifetime;
  const reloadSession = poll(() => get("session"), ONCE, signal, ({ value }) => {
    if (!value || JSON.stringify(value) === JSON.stringify(session)) return;
    session = value;
    showSession(value);
    showView();
  });
  poll(() => get("overview"), OVERVIEW_PERIOD_MS, signal, (reading) => {
    // A console that is back may have been restarted with another role or other options.
    if (overview.error && !reading.error) reloadSession();
    overview = reading;
    showVerdict(byId("verdict"), reading);
    viewListener(reading);
  });
}

apiEvents.addEventListener("unauthorized", () => {
  if (pageLifetime.signal.aborted) return;
  stop();
  document.title = "Access key needed · Homeport";
  askForKey(byId("view"), start);
});
addEventListener("hashchange", () => takeKeyFromAddress() ? start() : navigate());
takeKeyFromAddress();
start();
