// The form in which the operator chooses an action and its arguments.
import { el, update } from "./dom.js";
import { stateOf } from "./health.js";
import { field, notice, textInput } from "./widgets.js";

/** @typedef {import("./types.js").Session} Session */

/** @type {{name: string, title: string, effect: string, fields: string[]}[]} */
const ACTIONS = [
  { name: "migrate", title: "Migrate a user", effect: "Move one user to another region.",
    fields: ["user", "to"] },
  { name: "drain", title: "Drain", effect: "Move all users out of a region.",
    fields: ["region", "targets"] },
  { name: "undrain", title: "Undrain", effect: "Let a region accept users again.",
    fields: ["region"] },
  { name: "block", title: "Block", effect: "Stop a region from serving clients.",
    fields: ["region"] },
  { name: "unblock", title: "Unblock", effect: "Let a region serve clients again.",
    fields: ["region"] },
  { name: "failover", title: "Fail over", effect: "Give up a failed region for good.",
    fields: ["region", "to", "max_missing"] },
];

/**
 * Returns why the operator may not take an action, or "". The cluster has the last word.
 * @param {Session} session
 * @param {string} action
 */
function obstacleTo({ read_only, role }, action) {
  if (read_only) return "The console was started with --read-only.";
  const needed = action === "failover" ? "admin" : "operator";
  return role === null || role === "admin" || role === needed ? ""
    : `This needs the role ${needed}, and yours is ${role}.`;
}

export class ActionForm {
  /**
   * @param {Session} session
   * @param {URLSearchParams} preset The initial `action`, `region` and `user`.
   */
  constructor(session, preset) {
    this.presetRegion = preset.get("region");
    /** @type {import("./types.js").Region[]} */
    this.regions = [];
    this.region = el("select", { name: "region", required: true });
    this.to = el("select", { name: "to", required: true });
    this.targets = el("div", { class: "row" });
    /** @type {Record<string, HTMLElement>} */
    this.fields = {
      user: field("Account name",
        textInput({ name: "user", required: true, value: preset.get("user") ?? "" })),
      region: field("Region", this.region),
      to: field("Move to", this.to),
      targets: el("fieldset", { class: "field" }, el("legend", {}, "Move to"), this.targets),
      max_missing: field("Missing entries to accept",
        el("input", { type: "number", name: "max_missing", min: 0, value: 0, required: true })),
    };
    const allowed = ACTIONS.filter(({ name }) => !obstacleTo(session, name));
    const chosen = allowed.find(({ name }) => name === preset.get("action")) ?? allowed[0];
    const choices = ACTIONS.map(({ name, title, effect }) => el("label", { class: "choice" },
      el("input", { type: "radio", name: "action", value: name, checked: name === chosen?.name,
        disabled: obstacleTo(session, name) !== "" }),
      el("span", {}, el("strong", {}, title),
        el("small", {}, obstacleTo(session, name) || effect))));
    this.button = el("button", { class: "primary", id: "plan" }, "Show the plan");
    this.element = el("form", { class: "card stack", id: "action" },
      el("fieldset", { class: "choices" }, el("legend", { class: "unseen" }, "Action"), choices),
      chosen ? el("div", { class: "row ends" }, Object.values(this.fields), this.button)
        : notice("idle", "You can look, but not act. ", obstacleTo(session, "migrate")));
    this.element.addEventListener("change", () => this.arrange());
    this.arrange();
  }

  /**
   * Updates the regions on offer, and keeps what the operator has chosen.
   * @param {import("./types.js").Region[]} regions
   */
  offer(regions) {
    this.regions = regions.filter(({ dead }) => !dead);
    update(this.region, this.optionsBut(""));
    if (this.regions.some(({ region }) => region === this.presetRegion)) {
      this.region.value = this.presetRegion ?? "";
    }
    this.presetRegion = null;
    this.arrange();
  }

  /** Returns the body of a request for /api/plan. */
  request() {
    const data = new FormData(this.element);
    return { ...Object.fromEntries(data), to: data.getAll("to").join(","),
      max_missing: Number(data.get("max_missing")) };
  }

  /**
   * @private
   * @param {string} excluded
   */
  optionsBut(excluded) {
    return [el("option", { value: "" }, "Choose…"),
      ...this.regions.filter(({ region }) => region !== excluded).map((one) =>
        el("option", { value: one.region, "data-key": one.region },
          `${one.region} (${stateOf(one).text})`))];
  }

  /**
   * Shows and enables only the fields of the chosen action.
   * @private
   */
  arrange() {
    const action = new FormData(this.element).get("action");
    const wanted = ACTIONS.find(({ name }) => name === action)?.fields ?? [];
    const source = wanted.includes("region") ? this.region.value : "";
    update(this.to, this.optionsBut(source));
    update(this.targets, this.regions.filter(({ region }) => region !== source).map(({ region }) =>
      el("label", { class: "check", "data-key": region },
        el("input", { type: "checkbox", name: "to", value: region }), region)));
    for (const [name, part] of Object.entries(this.fields)) {
      part.hidden = !wanted.includes(name);
      for (const input of part.querySelectorAll("input, select")) {
        input.toggleAttribute("disabled", part.hidden);
      }
    }
  }
}
