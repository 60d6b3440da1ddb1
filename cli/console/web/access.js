// Gets the access key from the link that `homeport console` printed, or from the operator.
import { hasKey, storeKey } from "./api.js";
import { el, onSubmit } from "./dom.js";
import { field, notice } from "./widgets.js";

const MARK = "#key=";

/** @param {string} link */
function keyIn(link) {
  const key = link.slice(link.indexOf(MARK) + MARK.length);
  try {
    return decodeURIComponent(key).replace(/\p{Cc}/gu, "");
  } catch {
    return key;
  }
}

/** Moves a key from the address bar into this tab's storage, and returns whether there was one. */
export function takeKeyFromAddress() {
  if (!location.hash.startsWith(MARK)) return false;
  storeKey(keyIn(location.hash));
  history.replaceState(null, "", location.pathname + location.search);
  return true;
}

/**
 * Replaces the content of `root` with a form that asks for the key.
 * @param {HTMLElement} root
 * @param {() => void} onKey Called when a key has been stored.
 */
export function askForKey(root, onKey) {
  const input = el("input", { type: "password", name: "key", required: true, autocomplete: "off" });
  const form = el("form", { class: "card narrow stack", id: "access" },
    el("h1", {}, "Enter the access key"),
    hasKey() && notice("bad", "The console did not accept the key. Unless it has a key file, ",
      "it makes a new key each time it starts."),
    el("p", {}, "The key is in the link that ", el("code", {}, "homeport console"),
      " printed, or in its ", el("code", {}, "--key-file"), "."),
    field("Access key, or the whole link", input),
    el("div", {}, el("button", { class: "primary" }, "Open the console")));
  onSubmit(form, () => {
    const text = input.value.trim();
    storeKey(text.includes(MARK) ? keyIn(text) : text);
    onKey();
  });
  root.replaceChildren(form);
  input.focus();
}
