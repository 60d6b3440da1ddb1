import type { Access } from "./access.js";
import { HomeportError, fromProblem, toHomeportError, unavailable } from "./errors.js";
import { encodeRequest, waitOf } from "./json.js";
import { platform } from "./platform.js";
import { Condition, jittered, sleep, timeoutToSend } from "./timing.js";
import type { Args, Operation, Result, Schemas } from "./types.js";

const IN_FLIGHT_MAX = 16; // The server's limit.
const CONNECT_MS_MAX = 5000;
const CLOSE_UNAUTHENTICATED = 4401;

interface Frame {
  id?: number;
  error?: Schemas["Problem"];
  moved?: Schemas["Problem"]["home"];
  [name: string]: unknown;
}

interface Call {
  id: number;
  name: string;
  text: string;
  waitMs: number;
  timer?: ReturnType<typeof setTimeout>;
  resolve(result: unknown): void;
  reject(error: HomeportError): void;
}

/** One WebSocket. It matches responses to calls, and closes if a response is overdue. */
export class Socket {
  readonly #socket: WebSocket;
  readonly #closed = new AbortController();
  readonly #queued: Call[] = [];
  readonly #inFlight = new Map<number, Call>();
  readonly #news = new Condition();
  readonly #connectTimer: ReturnType<typeof setTimeout>;
  #nextId = 1;
  /** Whether the server is known to accept `timeout_ms`. */
  #acceptsTimeout = false;
  /** When the pause after a refused subscription ends. */
  #resubscribeAt = 0;
  #error?: HomeportError;

  constructor(
    readonly url: string,
    readonly access: Access,
  ) {
    this.#socket = platform.openSocket(`${url.replace(/^http/, "ws")}/v1/stream`);
    const fail = () => this.close(unavailable(`the connection to ${url} failed`));
    this.#connectTimer = setTimeout(fail, Math.min(access.attemptMs, CONNECT_MS_MAX));
    this.#socket.onerror = (event) => {
      const reason = "message" in event ? `: ${String(event.message)}` : ""; // Browsers hide it.
      this.close(unavailable(`the connection to ${url} failed${reason}`));
    };
    this.#socket.onopen = () => {
      clearTimeout(this.#connectTimer);
      this.#flush();
    };
    this.#socket.onclose = ({ code }) => {
      const kind = code === CLOSE_UNAUTHENTICATED ? "UNAUTHENTICATED" : "UNAVAILABLE";
      this.close(new HomeportError(kind, `the connection to ${url} closed with code ${code}`));
    };
    this.#socket.onmessage = ({ data }) => {
      try {
        this.#receive(JSON.parse(String(data)) as Frame);
      } catch (error) {
        this.close(toHomeportError(error));
      }
    };
  }

  /** Aborted once the socket is closed. */
  get closed(): AbortSignal {
    return this.#closed.signal;
  }

  /** Why the socket closed, if it has. */
  get error(): HomeportError | undefined {
    return this.#error;
  }

  call<O extends Operation>(operation: O, args: Args<O>): Promise<Result<O>> {
    return this.#request(operation, args, { withTimeout: this.#acceptsTimeout });
  }

  /**
   * Calls `hello`, and learns from it whether later calls may carry `timeout_ms`. An older server
   * rejects that key with `BAD_REQUEST`, which would make the outbox drop a message.
   */
  async hello(): Promise<Result<"hello">> {
    try {
      const hello = await this.#request<Result<"hello">>("hello", {}, { withTimeout: true });
      this.#acceptsTimeout = true;
      return hello;
    } catch (error) {
      if (toHomeportError(error).code !== "BAD_REQUEST") throw error;
      return this.call("hello", {});
    }
  }

  authenticate(token: string): Promise<Schemas["StreamAuthenticated"]["auth"]> {
    return this.#request("auth", { token }, { withTimeout: false });
  }

  /** Acknowledges a sync token, and resolves when there is newer data, after `ms`, or on close. */
  async awaitNews(subscribe: Schemas["AwaitNews"], ms: number): Promise<void> {
    if (this.#error) return;
    this.#socket.send(encodeRequest({ subscribe }));
    await this.#news.wait(ms, this.closed);
    while (!this.closed.aborted && performance.now() < this.#resubscribeAt) {
      await sleep(this.#resubscribeAt - performance.now(), this.closed);
    }
  }

  /** Closes the socket. Unfinished calls fail with `UNAVAILABLE`, as their outcome is unknown. */
  close(error: HomeportError): void {
    if (this.#error) return;
    this.#error = error;
    clearTimeout(this.#connectTimer);
    for (const call of [...this.#inFlight.values(), ...this.#queued.splice(0)]) {
      clearTimeout(call.timer);
      call.reject(unavailable(`the connection ended (${error.message})`));
    }
    this.#inFlight.clear();
    this.#socket.close(1000);
    this.#closed.abort();
  }

  #request<T>(name: string, args: object, { withTimeout }: { withTimeout: boolean }): Promise<T> {
    return new Promise((resolve, reject) => {
      if (this.#error) throw unavailable(`the connection ended (${this.#error.message})`);
      const id = this.#nextId++;
      const waitMs = waitOf(args);
      const timeout_ms = withTimeout ? timeoutToSend(this.access.attemptMs, waitMs) : undefined;
      const text = encodeRequest({ id, timeout_ms, [name]: args });
      this.#queued.push({ id, name, text, waitMs, resolve, reject });
      this.#flush();
    });
  }

  #flush(): void {
    while (this.#socket.readyState === this.#socket.OPEN && this.#inFlight.size < IN_FLIGHT_MAX) {
      const call = this.#queued.shift();
      if (!call) return;
      const expire = () => this.close(unavailable(`${this.url} did not respond to ${call.name}`));
      call.timer = setTimeout(expire, this.access.attemptMs + call.waitMs);
      this.#inFlight.set(call.id, call);
      this.#socket.send(call.text);
    }
  }

  #receive(frame: Frame): void {
    if (frame.error?.title === "UNAUTHENTICATED") return this.close(fromProblem(frame.error));
    if (frame.id === undefined) return this.#notified(frame);
    const call = this.#inFlight.get(frame.id);
    if (!call) return;
    clearTimeout(call.timer);
    this.#inFlight.delete(call.id);
    if (frame.error) call.reject(fromProblem(frame.error));
    else call.resolve(frame[call.name]);
    this.#flush();
  }

  #notified({ news, moved, replaced, error }: Frame): void {
    if (news) {
      this.#news.notify();
    } else if (error?.title === "OVERLOADED") {
      this.#resubscribeAt = performance.now() + jittered(error.retry_after_ms);
      this.#news.notify();
    } else if (moved) {
      const detail = `the user's home is ${moved.region}`;
      this.close(
        fromProblem({
          type: "urn:homeport:MOVED",
          title: "MOVED",
          status: 421,
          detail,
          home: moved,
        }),
      );
    } else if (replaced) {
      this.close(new HomeportError("REPLACED", "another client has subscribed as this device"));
    } else if (error) {
      // The first sync on the next connection shows whether the cause is permanent.
      this.close(unavailable(`the subscription ended (${error.title}: ${error.detail})`));
    }
  }
}
