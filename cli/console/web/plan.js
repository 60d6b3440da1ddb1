// Shows a plan, and applies it once the operator has typed its confirmation word.
import { ApiError, messageOf, post } from "./api.js";
import { el, onSubmit, update } from "./dom.js";
import { count, duration, plural } from "./format.js";
import { facts, field, notice, textInput, userText, withCode } from "./widgets.js";

/**
 * The output of `homeport region failover plan`.
 * @typedef {{missing: number, missing_users: number, may_miss: string[], silent_s: number | null,
 *            remarks: string[], dead: {replicas: number, replicas_up: number}[]}} FailoverFacts
 */

const NAMES_SHOWN = 20;

/** @param {FailoverFacts} plan */
function failoverFacts({ missing, missing_users, may_miss, silent_s, remarks, dead: [region] }) {
  return [
    facts([["Entries known to be missing", count(missing)],
      ["Last heard from", silent_s === null ? "never" : `${duration(silent_s)} ago`],
      ["Its replicas that are up", `${region.replicas_up} of ${region.replicas}`]]),
    missing_users > 0 && notice("bad",
      `Writes of ${plural(missing_users, "user")} may be missing: `,
      may_miss.slice(0, NAMES_SHOWN).flatMap((name, i) => [i > 0 && ", ", userText(name)]),
      missing_users > NAMES_SHOWN && " and others"),
    ...remarks.map((remark) => notice("warn", withCode(remark))),
  ];
}

/**
 * @param {import("./types.js").Plan} plan
 * @param {{onApplied: () => void, onCancel: () => void}} handlers
 */
export function planForm(plan, { onApplied, onCancel }) {
  const isHarmful = plan.action === "failover" || plan.action === "block";
  const word = textInput({ name: "confirm" });
  const apply = el("button",
    { class: isHarmful ? "danger" : "primary", id: "apply", disabled: true }, "Apply");
  const cancel = el("button", { type: "button" }, "Cancel");
  const failure = el("div");
  const form = el("form", { class: "card stack plan", id: "confirmation", tabindex: -1 },
    el("h3", {}, "Plan: nothing has changed yet"),
    el("p", {}, userText(plan.summary)),
    plan.action === "failover" && failoverFacts(plan.facts),
    el("pre", {}, userText(plan.command)),
    el("div", { class: "row ends" },
      field(`To confirm, type ${plan.confirm}`, word), apply, cancel),
    failure);
  word.addEventListener("input", () => {
    apply.disabled = word.value.trim() !== plan.confirm;
  });
  cancel.addEventListener("click", onCancel);
  onSubmit(form, () => {
    apply.disabled = true;
    post("apply", { plan: plan.plan, confirm: word.value.trim() }).then(onApplied, (error) => {
      const isUnknown = error instanceof ApiError && error.status === 0;
      update(failure, notice("bad", messageOf(error),
        isUnknown && " The action may have started. Check the journal before you repeat it."));
      apply.disabled = false;
    });
  });
  return form;
}
