/** @import { Schemas } from "@homeport/client" */

const REASONS = new Map([
  ["not_member", "you were not a member"],
  ["blocked", "the recipient blocks you"],
  ["no_account", "the account does not exist"],
  ["key_reused", "it was lost in a failover"],
  ["contacts_full", "the recipient has too many requests"],
]);

/** @param {Schemas["Undelivered"]} notice */
export function describeNotice({ id, revision, reason }) {
  let what = id ? "Message" : "Contact request";
  if (revision) what = "Edit";
  return `${what} not delivered: ${REASONS.get(reason) ?? reason}`;
}

/** @param {string | undefined} name */
export function nameOf(name) {
  return name || "Deleted account";
}

/** @param {Schemas["Message"]} message */
export function textOf(message) {
  const { event } = message;
  if (message.recalled) return "Message recalled";
  if (!event) return message.text ?? "Binary message";
  const action = `${nameOf(message.sender_name)} ${event}`;
  if (event === "added" || event === "removed") return `${action} ${nameOf(message.subject_name)}`;
  return `${action} the group`;
}

/** @param {Schemas["Message"]} message */
export function timeOf(message) {
  const date = new Date(message.sent_at);
  const isToday = date.toDateString() === new Date().toDateString();
  return date.toLocaleString([], isToday ? { timeStyle: "short" } : { dateStyle: "medium" });
}
