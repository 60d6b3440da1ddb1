import type { Access } from "./access.js";
import { Attempts } from "./attempts.js";
import { HomeportError, toHomeportError, unavailable } from "./errors.js";
import type { Emitter, Status } from "./events.js";
import { Socket } from "./socket.js";
import { Backoff, Condition, jittered, sleep } from "./timing.js";
import type { Args, Operation, Result } from "./types.js";

/** A connection that was online for this long resets the backoff. */
const STABLE_MS = 5000;
/** A delayed subscription from this client's last connection can replace the present one. */
const REPLACEMENTS_TOLERATED = 2;
const REPLACEMENT_WINDOW_MS = 60_000;
const RENEW_AT_FRACTION = 0.6;
const RENEW_MS_MIN = 1000;

/** Calls on one socket, and waits for as long as the server returns `OVERLOADED`. */
export async function callPatiently<O extends Operation>(
  socket: Socket,
  operation: O,
  args: Args<O>,
): Promise<Result<O>> {
  const attempts = new Attempts(socket.access, operation, args, Infinity);
  for (;;) {
    await attempts.admit(socket.closed);
    try {
      return await attempts.record(socket.call(operation, args));
    } catch (cause) {
      if (toHomeportError(cause).code !== "OVERLOADED") throw cause;
    }
  }
}

/** Runs tasks until all have ended. The first failure closes the socket, which ends the others. */
export async function supervise(socket: Socket, ...tasks: Promise<void>[]): Promise<void> {
  await Promise.all(
    tasks.map((task) => task.catch((error) => socket.close(toHomeportError(error)))),
  );
}

/** Uses a socket until it closes, and calls `online` whenever the user's home has responded. */
type Serve = (socket: Socket, online: () => void) => Promise<void>;

/** Keeps one authenticated socket open to a URL that serves the user. */
export class Connection {
  readonly #access: Access;
  readonly #events: Emitter;
  readonly #changed = new Condition();
  readonly #stopped = new AbortController();
  #status: Status = { state: "connecting" };
  #socket?: Socket;
  /** The token that was last presented on the socket. */
  #token?: string;
  #onlineSince = Infinity;
  #replacedAt: number[] = [];

  constructor(access: Access, events: Emitter) {
    this.#access = access;
    this.#events = events;
  }

  get status(): Status {
    return this.#status;
  }

  /** Connects and reconnects until `close` is called or a failure is permanent. */
  async run(serve: Serve): Promise<void> {
    const { endpoints, backoffMaxMs } = this.#access;
    const backoff = new Backoff(backoffMaxMs);
    let hint: string | undefined;
    while (!this.#stopped.signal.aborted) {
      for (const url of endpoints.round(() => hint)) {
        const error = await this.#use(url, serve).catch(toHomeportError);
        if (this.#isPermanent(error)) return this.close(error);
        this.#setStatus({ state: "connecting", error });
        if (error.code === "OVERLOADED") {
          await sleep(jittered(error.problem?.retry_after_ms), this.#stopped.signal);
        }
        // Another URL is of no use if the token is the problem.
        const tryAnother = error.transient && this.#socket !== undefined;
        if (tryAnother) endpoints.failed(url);
        hint = tryAnother ? endpoints.learn(error.problem?.home?.api) : url;
        const wasStable = performance.now() - this.#onlineSince >= STABLE_MS;
        if (wasStable) backoff.reset();
        if (wasStable || !tryAnother) break;
      }
      await sleep(backoff.next(), this.#stopped.signal);
    }
  }

  /** Makes an idempotent call once the client is online, and retries it for `retryMs`. */
  async call<O extends Operation>(
    operation: O,
    args: Args<O>,
    retryMs = this.#access.retryMs,
  ): Promise<Result<O>> {
    const attempts = new Attempts(this.#access, operation, args, retryMs);
    const backoff = new Backoff(this.#access.backoffMaxMs);
    for (;;) {
      await attempts.admit(this.#stopped.signal);
      this.throwIfClosed();
      try {
        if (this.#status.state !== "online" || !this.#socket)
          throw unavailable("the client is offline");
        return await attempts.record(this.#socket.call(operation, args));
      } catch (cause) {
        this.throwIfClosed();
        const error = toHomeportError(cause);
        attempts.throwIfFinal(error);
        if (error.code !== "OVERLOADED")
          await this.pause(Math.min(attempts.leftMs, backoff.next()));
      }
    }
  }

  /** Resolves after `ms`, when the status changes, or once `signal` is aborted. */
  async pause(ms: number, signal?: AbortSignal): Promise<void> {
    if (this.#status.state !== "closed") await this.#changed.wait(ms, signal);
  }

  throwIfClosed(): void {
    if (this.#status.state === "closed") throw this.#status.error;
  }

  close(error = new HomeportError("CLOSED", "the client was closed")): void {
    this.#stopped.abort();
    this.#socket?.close(error);
    this.#setStatus({ state: "closed", error });
  }

  #setStatus(status: Status): void {
    if (this.#status.state === "closed") return;
    this.#status = status;
    this.#changed.notify();
    this.#events.emit("status", status);
  }

  #isPermanent(error: HomeportError): boolean {
    if (error.code === "UNAUTHENTICATED") return !this.#access.renewable;
    if (error.code !== "REPLACED") return !error.transient;
    const now = performance.now();
    this.#replacedAt = [...this.#replacedAt.filter((at) => now - at < REPLACEMENT_WINDOW_MS), now];
    return this.#replacedAt.length > REPLACEMENTS_TOLERATED;
  }

  /** Serves the user through one URL for as long as possible, and returns why that ended. */
  async #use(url: string, serve: Serve): Promise<HomeportError> {
    this.#socket = undefined;
    this.#onlineSince = Infinity;
    this.#token = await this.#access.token(this.#stopped.signal);
    this.throwIfClosed();
    const socket = (this.#socket = new Socket(url, this.#access));
    const online = () => {
      if (this.#status.state === "online" || socket.error) return;
      this.#onlineSince = performance.now();
      this.#setStatus({ state: "online", url });
    };
    // The token is queued first, and the other calls follow without waiting for its response.
    await supervise(
      socket,
      this.#stayAuthenticated(socket),
      this.#discover(socket),
      serve(socket, online),
    );
    if (socket.error?.code === "UNAUTHENTICATED") this.#access.discard(this.#token);
    return toHomeportError(socket.error);
  }

  async #discover(socket: Socket): Promise<void> {
    // An edge may serve this user although the region that it asks for `hello` is down.
    const hello = await socket.hello().catch(() => undefined);
    for (const { api } of hello?.regions ?? []) this.#access.endpoints.learn(api);
  }

  async #stayAuthenticated(socket: Socket): Promise<void> {
    while (this.#token !== undefined) {
      const { expires_at } = await socket.authenticate(this.#token);
      const leftMs = expires_at ? Date.parse(expires_at) - Date.now() : 0;
      // If the local clock is too far off, the server closes the socket at expiry instead.
      if (!this.#access.renewable || leftMs <= 0) return;
      await sleep(Math.max(RENEW_MS_MIN, leftMs * RENEW_AT_FRACTION), socket.closed);
      if (socket.error) return;
      this.#access.discard(this.#token);
      // If no token can be fetched, the old one serves until the next, earlier attempt.
      this.#token = await this.#access.token(socket.closed).catch(() => this.#token);
    }
  }
}
