// Calls the console's JSON routes, with the access key if there is one.

const KEY_ITEM = "homeport-console-key";
const TIMEOUT_MS = 60000;

/** A failed call. `status` is the HTTP status, or 0 if no response arrived. */
export class ApiError extends Error {
  /**
   * @param {number} status
   * @param {string} message
   */
  constructor(status, message) {
    super(message);
    this.status = status;
  }
}

/** Dispatches "unauthorized" whenever the console rejects the access key. */
export const apiEvents = new EventTarget();

/** @param {string} key */
export function storeKey(key) {
  sessionStorage.setItem(KEY_ITEM, key);
}

export function hasKey() {
  return sessionStorage.getItem(KEY_ITEM) !== null;
}

/**
 * @param {string} path
 * @param {object} [body]
 * @returns {Promise<any>}
 */
async function call(path, body) {
  const headers = new Headers(body ? { "Content-Type": "application/json" } : {});
  const key = sessionStorage.getItem(KEY_ITEM);
  // A header holds bytes, and the console compares them with the UTF-8 of its key.
  const keyBytes = String.fromCharCode(...new TextEncoder().encode(key ?? ""));
  if (key !== null) headers.set("Authorization", `Bearer ${keyBytes}`);
  const abort = new AbortController();
  const timer = setTimeout(() => abort.abort(), TIMEOUT_MS);
  let response;
  let json;
  try {
    response = await fetch(`api/${path}`, { method: body ? "POST" : "GET", headers,
      body: body && JSON.stringify(body), signal: abort.signal });
    json = await response.json().catch(() => null);
  } catch {
    throw new ApiError(0, "The console does not respond. Check that it runs and is reachable.");
  } finally {
    clearTimeout(timer);
  }
  if (response.ok && json) return json;
  if (response.status === 401) apiEvents.dispatchEvent(new Event("unauthorized"));
  throw new ApiError(response.status,
    json?.message || `The response is unreadable (HTTP status ${response.status}).`);
}

/**
 * Returns the JSON of a route, or throws an ApiError.
 * @param {string} route
 * @param {Record<string, string>} [parameters]
 */
export function get(route, parameters) {
  return call(parameters ? `${route}?${new URLSearchParams(parameters)}` : route);
}

/**
 * Returns the JSON of a route, or throws an ApiError.
 * @param {string} route
 * @param {object} body
 */
export function post(route, body) {
  return call(route, body);
}

/**
 * Returns what an error says, without the prefix and the general hint of the command line.
 * @param {unknown} error
 */
export function messageOf(error) {
  return (error instanceof Error ? error.message : String(error))
    .replace(/^homeport: [a-z ]+ failed: ([A-Z_]+: )?/, "")
    .replace(/\n *try: see `homeport --help`.*$/, "");
}
