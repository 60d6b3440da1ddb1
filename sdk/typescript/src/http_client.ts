import { Access } from "./access.js";
import { Attempts } from "./attempts.js";
import { HomeportError, fromProblem, toHomeportError } from "./errors.js";
import { routes } from "./generated/routes.js";
import { encodeRequest, waitOf } from "./json.js";
import { platform, randomId } from "./platform.js";
import { Backoff, sleep, timeoutToSend, within } from "./timing.js";
import type { Args, ConnectOptions, Operation, Result, Schemas } from "./types.js";

const FEED_WAIT_MS = 20_000;

export interface CallOptions {
  signal?: AbortSignal;
  /** Replaces the client's `retryMs` for this call. */
  retryMs?: number;
  /** Receives each failure after which the call is tried again. */
  onRetry?: (error: HomeportError) => void;
}

export interface FeedOptions extends CallOptions {
  /** A cursor from `checkpoint`, or "now". The default is the oldest retained event. */
  cursor?: string;
  /** If false, the iterator ends once it has caught up. The default is true. */
  follow?: boolean;
  /** The maximum number of events in a page, and thus between two checkpoints. */
  limit?: number;
  /** Receives the cursor to store, once the loop's body has finished with all events before it. */
  checkpoint?: (cursor: string) => void | Promise<void>;
}

interface HttpRequest {
  method: string;
  target: string;
  body?: string;
}

function pathSegment(name: string, value: string | undefined): string {
  // A URL parser removes dot segments, even escaped ones, which would select another route.
  if (value === undefined || /^\.{0,2}$/.test(value)) {
    throw new HomeportError("BAD_REQUEST", `${name} must not be missing, empty, "." or ".."`);
  }
  return encodeURIComponent(value);
}

function requestOf(operation: Operation, args: object): HttpRequest {
  const { method, path, keyed } = routes[operation];
  const rest = new Map<string, unknown>(
    Object.entries(args).filter(([, value]) => value !== undefined),
  );
  // Creating an account with a given uin is idempotent by itself, and takes no key.
  if (keyed && !rest.has("client_message_id") && !rest.has("uin"))
    rest.set("client_message_id", randomId());
  const target = path.replace(/{(\w+)}/g, (_, name: string) => {
    const value = String(rest.get(name));
    return pathSegment(name, rest.delete(name) ? value : undefined);
  });
  if (method === "POST" || method === "PUT") {
    return { method, target, body: encodeRequest(Object.fromEntries(rest)) };
  }
  const query = [...rest].map(([name, value]) => `${name}=${encodeURIComponent(String(value))}`);
  return { method, target: query.length > 0 ? `${target}?${query.join("&")}` : target };
}

function isNode18(): boolean {
  const { process } = globalThis as { process?: { version?: string } };
  return process?.version?.startsWith("v18.") ?? false;
}

async function exchange(
  url: string,
  { method, target, body }: HttpRequest,
  token: string | undefined,
  timeoutMs: number | undefined,
  signal: AbortSignal,
): Promise<unknown> {
  const headers = new Headers();
  if (token !== undefined) headers.set("Authorization", `Bearer ${token}`);
  if (body !== undefined) headers.set("Content-Type", "application/json");
  if (timeoutMs !== undefined) headers.set("Homeport-Timeout-Ms", String(timeoutMs));
  // `fetch` repeats a request once after status 421. With redirect "error", Node.js has not kept the
  // body for that, and reports a network failure instead of MOVED. Neither mode follows a redirect.
  const init: RequestInit = { method, headers, body, signal, redirect: "manual" };
  if (body !== undefined && isNode18()) {
    // Node.js 18 keeps the body in neither mode, but it does not repeat a streamed request.
    const blob = new Blob([body]);
    headers.set("Content-Length", String(blob.size));
    Object.assign(init, { body: blob.stream(), duplex: "half" });
  }
  const response = await fetch(url + target, init);
  if (response.ok) return response.json();
  if (response.headers.get("Content-Type")?.startsWith("application/problem+json")) {
    throw fromProblem((await response.json()) as Schemas["Problem"]);
  }
  throw new Error(`${url} returned HTTP status ${response.status}`);
}

/** Calls any route over HTTP. It holds no connection of its own and need not be closed. */
export class HttpClient {
  readonly #access: Access;
  /** The URL that served the last call, or to which a call was redirected. */
  #preferred?: string;
  /** The URLs that have shed a request, and are thus new enough to allow the timeout in CORS. */
  readonly #allowTimeout = new Set<string>();

  constructor(options: ConnectOptions | Access) {
    this.#access = options instanceof Access ? options : new Access(options);
  }

  /**
   * Calls a route by its `operationId`. Transient failures are retried over all URLs, under one
   * idempotency key. Rejects with a `HomeportError`, or with the reason of an aborted signal.
   */
  async call<O extends Operation>(
    operation: O,
    args: Args<O>,
    { signal, retryMs = this.#access.retryMs, onRetry }: CallOptions = {},
  ): Promise<Result<O>> {
    const { endpoints, backoffMaxMs } = this.#access;
    const request = requestOf(operation, args);
    const attempts = new Attempts(this.#access, operation, args, retryMs);
    const backoff = new Backoff(backoffMaxMs);
    rounds: for (;;) {
      for (const url of endpoints.round(() => this.#preferred)) {
        await attempts.admit(signal);
        try {
          const result = await attempts.record(this.#attempt(url, request, waitOf(args), signal));
          this.#preferred = url;
          return result as Result<O>;
        } catch (cause) {
          signal?.throwIfAborted();
          const error = toHomeportError(cause);
          if (error.problem?.shed_class) this.#allowTimeout.add(url);
          if (error.transient && error.code !== "OVERLOADED") {
            endpoints.failed(url);
            this.#allowTimeout.delete(url);
            this.#preferred = endpoints.learn(error.problem?.home?.api);
          }
          attempts.throwIfFinal(error);
          onRetry?.(error);
          // Every other URL leads to the same overloaded home.
          if (error.code === "OVERLOADED") continue rounds;
        }
      }
      await sleep(Math.min(backoff.next(), attempts.leftMs), signal);
    }
  }

  /**
   * Yields the change feed, at least once and in order for each subject. While following, it
   * outlasts any outage. It ends when `signal` is aborted, and throws if the request is refused.
   */
  async *feed(options: FeedOptions = {}): AsyncGenerator<Schemas["FeedEvent"], void> {
    const { follow = true, limit, signal, checkpoint } = options;
    const retryMs = options.retryMs ?? (follow ? Infinity : undefined);
    let cursor = options.cursor;
    try {
      const { regions } = await this.call("hello", {}, { ...options, retryMs });
      for (const { api } of regions) this.#access.endpoints.learn(api);
      for (;;) {
        // A held request for "now" would skip events if it had to be repeated.
        const wait_ms = follow && cursor !== "now" ? FEED_WAIT_MS : 0;
        const page = await this.call("feed", { cursor, limit, wait_ms }, { ...options, retryMs });
        yield* page.events;
        if (page.next !== cursor) await checkpoint?.(page.next);
        cursor = page.next;
        if (!follow && !page.more) return;
      }
    } catch (error) {
      if (!signal?.aborted || error !== signal.reason) throw error;
    }
  }

  /** Sends a request to one URL, and once more with a fresh token if the cached one is refused. */
  async #attempt(url: string, request: HttpRequest, waitMs: number, signal?: AbortSignal) {
    const withTimeout = !platform.enforcesCors || this.#allowTimeout.has(url);
    const timeoutMs = withTimeout ? timeoutToSend(this.#access.attemptMs, waitMs) : undefined;
    for (let mayRenew = this.#access.renewable; ; mayRenew = false) {
      const token = await this.#access.token(signal);
      signal?.throwIfAborted();
      const cancel = new AbortController();
      try {
        const response = exchange(url, request, token, timeoutMs, cancel.signal);
        return await within(
          this.#access.attemptMs + waitMs,
          `a request to ${url}`,
          response,
          signal,
        );
      } catch (error) {
        cancel.abort();
        if (toHomeportError(error).code !== "UNAUTHENTICATED") throw error;
        this.#access.discard(token);
        if (!mayRenew) throw error;
      }
    }
  }
}
