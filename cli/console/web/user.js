// Looks up a user's home, devices and moves. It shows no messages, records or profile.
import { get, messageOf } from "./api.js";
import { el, onSubmit } from "./dom.js";
import { count } from "./format.js";
import { ONCE, livePanel } from "./poll.js";
import { recordTable } from "./records.js";
import {
  addressOf, empty, facts, field, notice, section, table, textInput, time, userBytes, userText,
} from "./widgets.js";

/**
 * @typedef {object} Lookup
 * @property {{name: string, uin: string, home: string, created_at: string,
 *             epoch: {move: number}}} user
 * @property {{device: number, name: string, registered_at: string, seen_at: string}[] | null}
 *   devices
 * @property {string} [devices_error]
 * @property {import("./types.js").JournalRecord[]} moves
 */

/** @param {Lookup} lookup */
function devicesOf({ devices, devices_error }) {
  if (!devices) {
    return notice("warn", "Cannot list the devices: ", userText(messageOf(devices_error)));
  }
  if (devices.length === 0) return empty("This user has registered no device.");
  return table(["Device", "Name", "Registered (UTC)", "Last seen (UTC, to the hour)"],
    devices.map((one) => ({ cells: [String(one.device), userBytes(one, "name"),
      time(one.registered_at), time(one.seen_at)] })));
}

/** @param {Lookup} lookup */
function account(lookup) {
  const { user, moves } = lookup;
  const migrate = addressOf("actions", { action: "migrate", user: user.name });
  return [
    el("article", { class: "card stack", id: "account" },
      el("div", { class: "row spread" }, el("h3", {}, userBytes(user, "name")),
        el("a", { class: "button", href: migrate }, "Migrate…")),
      facts([["Home", user.home], ["Uin", user.uin], ["Created (UTC)", time(user.created_at)],
        ["Moves", count(user.epoch.move)]])),
    section("Devices", devicesOf(lookup)),
    section("Moves", moves.length > 0 ? recordTable(moves)
      : empty("The journal has no move that names this user. Drains, bulk migrations and ",
        "failovers do not name the users that they move.")),
  ];
}

/** @param {import("./types.js").Context} context */
export function userView({ parameters, signal }) {
  const name = parameters.get("name") ?? "";
  const input = textInput({ name: "name", value: name, required: true, autofocus: !name });
  const form = el("form", { class: "heading", role: "search" }, el("h1", {}, "Users"),
    field("Account name", input), el("button", { class: "primary" }, "Look up"));
  const panel = !name ? null : livePanel(
    { subject: "this user", load: () => get("user", { name }), periodMs: ONCE, signal }, account);
  onSubmit(form, () => {
    if (input.value === name) panel?.refresh();
    else location.hash = addressOf("users", { name: input.value });
  });
  return [form, panel ?? empty("Enter an exact account name to see the user's home, devices and ",
    "moves. The console never shows messages.")];
}
