// The small pieces from which the views are made.
import { el } from "./dom.js";
import { dateTime } from "./format.js";

/** @typedef {import("./dom.js").Child} Child */
/** @typedef {"ok" | "warn" | "bad" | "idle"} Level */

// Each level has a shape as well as a colour.
const SYMBOLS = { ok: "✓", warn: "!", bad: "✕", idle: "–" };
// Control characters other than tab and newline, and those that change the direction of text.
const INVISIBLE = /(?![\t\n])[\p{Cc}\u202a-\u202e\u2066-\u2069]/gu;

/** @param {Level} level */
export function symbol(level) {
  return el("span", { class: `symbol ${level}`, "aria-hidden": "true" }, SYMBOLS[level]);
}

/**
 * @param {Level} level
 * @param {string} text
 */
export function badge(level, text) {
  return el("span", { class: `badge ${level}` }, symbol(level), text);
}

/**
 * Shows text that a user may have chosen, so that it cannot hide or reorder what surrounds it.
 * @param {string} text
 */
export function userText(text) {
  return el("bdi", {}, text.replace(INVISIBLE, (character) =>
    `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`));
}

/**
 * Shows a key of a command's JSON that is `KEY_base64` if its bytes are not UTF-8.
 * @param {Record<string, any>} object
 * @param {string} key
 */
export function userBytes(object, key) {
  const encoded = object[`${key}_base64`];
  return userText(encoded === undefined ? object[key] ?? "" : `${encoded} (base64)`);
}

/**
 * Shows a sentence of the command line, in which backquotes surround commands.
 * @param {string} text
 */
export function withCode(text) {
  return text.split(/`([^`]+)`/).map((part, i) => i % 2 === 0 ? part : el("code", {}, part));
}

/** @param {string} when */
export function time(when) {
  return el("time", { datetime: when }, dateTime(when));
}

/**
 * Returns the address of a view.
 * @param {string} view
 * @param {Record<string, string>} parameters
 */
export function addressOf(view, parameters = {}) {
  const query = String(new URLSearchParams(parameters));
  return `#/${view}${query && "?"}${query}`;
}

/**
 * @param {string} title
 * @param {...(Child | Child[])} children
 */
export function section(title, ...children) {
  return el("section", { "data-key": title }, el("h2", {}, title), ...children);
}

/**
 * @param {string} label
 * @param {HTMLElement} input
 * @param {string} [hint]
 */
export function field(label, input, hint) {
  return el("label", { class: "field" }, el("span", {}, label), input,
    hint && el("small", {}, hint));
}

/** @param {import("./dom.js").Attributes} attributes */
export function textInput(attributes) {
  return el("input", { type: "text", autocomplete: "off", autocapitalize: "none",
    spellcheck: "false", ...attributes });
}

/**
 * @param {Level} level
 * @param {...(Child | Child[])} children
 */
export function notice(level, ...children) {
  return el("div", { class: `notice ${level}`, role: level === "bad" ? "alert" : undefined },
    symbol(level), el("div", {}, ...children));
}

/** @param {...(Child | Child[])} children */
export function empty(...children) {
  return el("p", { class: "empty" }, ...children);
}

/** @param {[string, Child | Child[]][]} pairs */
export function facts(pairs) {
  return el("dl", { class: "facts" }, pairs.map(([name, value]) =>
    el("div", {}, el("dt", {}, name), el("dd", {}, value))));
}

/**
 * Returns a table whose rows become labelled blocks on a narrow screen.
 * @param {string[]} headings
 * @param {{key?: string, cells: (Child | Child[])[]}[]} rows
 */
export function table(headings, rows) {
  return el("div", { class: "card flush" }, el("table", { class: "stacks" },
    el("thead", {}, el("tr", {}, headings.map((text) => el("th", { scope: "col" }, text)))),
    el("tbody", {}, rows.map(({ key, cells }) => el("tr", { "data-key": key },
      cells.map((cell, i) => el("td", { "data-label": headings[i] }, el("div", {}, cell))))))));
}
