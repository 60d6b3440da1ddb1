// Keeps data fresh, and says so when it is not.
import { messageOf } from "./api.js";
import { el, update } from "./dom.js";
import { clock } from "./format.js";
import { empty, notice, userText } from "./widgets.js";

/** @typedef {import("./dom.js").Child} Child */
/**
 * @template T
 * @typedef {import("./types.js").Reading<T>} Reading
 */

/** As a period: load once, and again only after a failure or a refresh. */
export const ONCE = Infinity;
const OVERDUE_MS = 12000;
const RETRY_MS = 5000;

/**
 * Calls `load` now and `periodMs` after each result, until `signal` is aborted. `show` gets every
 * result, and also an error if a response is overdue. Returns a function that loads again at once.
 * @template T
 * @param {() => Promise<T>} load
 * @param {number} periodMs
 * @param {AbortSignal} signal
 * @param {(reading: Reading<T>) => void} show
 */
export function poll(load, periodMs, signal, show) {
  /** @type {Reading<T>} */
  let reading = { value: null, at: 0, error: null };
  let latest = 0;

  async function refresh() {
    if (signal.aborted) return;
    const round = ++latest;
    /** @param {Partial<Reading<T>>} change */
    const report = (change) => {
      if (round === latest && !signal.aborted) show(reading = { ...reading, ...change });
    };
    const overdue = new Error(`No response has arrived for ${OVERDUE_MS / 1000} s. Still waiting.`);
    const overdueTimer = setTimeout(() => report({ error: overdue }), OVERDUE_MS);
    const outcome = await load().then(
      (value) => ({ value, at: Date.now(), error: null }), (error) => ({ error }));
    clearTimeout(overdueTimer);
    // A request that was refused would be refused again, and each refusal is audited.
    const isRefused = outcome.error?.status >= 400 && outcome.error.status < 500;
    const delay = periodMs === ONCE && outcome.error && !isRefused ? RETRY_MS : periodMs;
    if (delay !== ONCE) setTimeout(() => round === latest && refresh(), delay);
    report(outcome);
  }

  show(reading);
  refresh();
  return refresh;
}

/**
 * Returns the notice for a reading that has failed, or null.
 * @param {Reading<unknown>} reading
 * @param {string} subject What was loaded, as in "the journal".
 */
export function failureNotice({ value, at, error }, subject) {
  if (!error) return null;
  const headline = value ? `Out of date: this is ${subject} as of ${clock(at)}.`
    : `Cannot show ${subject}.`;
  const node = notice(value ? "warn" : "bad", el("strong", {}, headline),
    el("p", { class: "lines" }, userText(messageOf(error))));
  node.dataset.key = "failure";
  return node;
}

/**
 * Returns an element that shows polled data, or else that it is loading, missing or out of date.
 * Its `refresh` loads the data again, and its `redraw` renders the same data again.
 * @template T
 * @param {{subject: string, load: () => Promise<T>, periodMs: number, signal: AbortSignal}} source
 * @param {(value: T) => Child | Child[]} render
 */
export function livePanel({ subject, load, periodMs, signal }, render) {
  const panel = el("div");
  let redraw = () => {};
  const refresh = poll(load, periodMs, signal, (reading) => {
    const { value, error } = reading;
    redraw = () => update(panel, failureNotice(reading, subject), value
      ? el("div", { "data-key": "value", class: error ? "stale" : "" }, render(value))
      : !error && empty(`Loading ${subject}…`));
    redraw();
  });
  return Object.assign(panel, { refresh, redraw: () => redraw() });
}
