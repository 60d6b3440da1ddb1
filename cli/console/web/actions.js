// Changes to the cluster: plan, confirm, apply, and then watch the job.
import { ActionForm } from "./action_form.js";
import { get, messageOf, post } from "./api.js";
import { el, onSubmit, update } from "./dom.js";
import { clock } from "./format.js";
import { planForm } from "./plan.js";
import { livePanel, poll } from "./poll.js";
import { runningCommands, stateBadge } from "./records.js";
import { empty, facts, notice, section, userText } from "./widgets.js";

const JOBS_PERIOD_MS = 1500;
const JOURNAL_PERIOD_MS = 3000;

/** @param {import("./types.js").Job} job */
function jobCard(job) {
  const figures = Object.entries(job.result ?? {}).filter(([, value]) => typeof value === "number");
  return el("article", { class: "card stack job", "data-key": job.job, "data-state": job.state },
    el("div", { class: "row spread" }, el("code", {}, userText(job.command)),
      el("div", { class: "row" }, el("small", {}, clock(job.begun_at)), stateBadge(job))),
    figures.length > 0 && facts(figures.map(([name, value]) =>
      [name.replaceAll("_", " "), Number(value).toLocaleString("en-US")])),
    job.messages && el("pre", {}, userText(job.messages.trim())));
}

/** @param {{jobs: import("./types.js").Job[]}} list */
function jobList({ jobs }) {
  return jobs.length > 0 ? el("div", { class: "stack" }, jobs.map(jobCard))
    : empty("Nothing has been applied since this console started. The journal has all commands.");
}

/** @param {import("./types.js").Context} context */
export function actionsView({ session, parameters, signal, onOverview }) {
  const form = new ActionForm(session, parameters);
  onOverview(({ value }) => value && form.offer(value.status.regions));
  const jobs = livePanel({ subject: "the list of jobs", load: () => get("jobs"),
    periodMs: JOBS_PERIOD_MS, signal }, jobList);
  jobs.tabIndex = -1;
  const running = el("div");
  poll(() => get("journal"), JOURNAL_PERIOD_MS, signal, ({ value, error }) => {
    running.classList.toggle("stale", error !== null);
    update(running, value && runningCommands(value));
  });

  // A plan on the screen always matches the form: any edit discards it, even one in flight.
  const planArea = el("div", { class: "spaced" });
  let edits = 0;
  const discardPlan = () => {
    edits += 1;
    planArea.replaceChildren();
  };
  const handlers = {
    onApplied() {
      discardPlan();
      jobs.refresh();
      jobs.focus();
    },
    onCancel() {
      discardPlan();
      form.button.focus();
    },
  };
  form.element.addEventListener("input", discardPlan);
  onSubmit(form.element, async () => {
    discardPlan();
    const planned = edits;
    planArea.append(empty("Planning…"));
    const outcome = await post("plan", form.request()).then((plan) => planForm(plan, handlers),
      (error) => notice("bad", el("strong", {}, "Cannot plan this action."),
        el("p", { class: "lines" }, userText(messageOf(error)))));
    if (planned !== edits) return;
    planArea.replaceChildren(outcome);
    outcome.focus();
  });
  return [el("h1", {}, "Actions"), form.element, planArea, running,
    section("Applied from this console", jobs)];
}
