import { unavailable } from "./errors.js";

const TIMER_MS_MAX = 2 ** 31 - 1;
const BACKOFF_FIRST_MS = 200;
const SERVER_TIMEOUT_MS = 10_000;
const SERVER_TIMEOUT_MS_MAX = 3_600_000;

/** Lets any number of tasks wait for the next notification. */
export class Condition {
  readonly #waiters = new Set<() => void>();

  /** Resolves at the next `notify`, after `ms`, or once `signal` is aborted. It never rejects. */
  wait(ms: number, signal?: AbortSignal): Promise<void> {
    if (signal?.aborted) return Promise.resolve();
    return new Promise((resolve) => {
      const wake = () => {
        clearTimeout(timer);
        signal?.removeEventListener("abort", wake);
        this.#waiters.delete(wake);
        resolve();
      };
      const timer = setTimeout(wake, Math.min(Math.max(ms, 0), TIMER_MS_MAX));
      signal?.addEventListener("abort", wake);
      this.#waiters.add(wake);
    });
  }

  notify(): void {
    for (const wake of this.#waiters) wake();
  }

  /** Wakes only the task that has waited longest. */
  notifyOne(): void {
    const [wake] = this.#waiters;
    wake?.();
  }
}

/** Resolves after `ms`, or once `signal` is aborted. */
export function sleep(ms: number, signal?: AbortSignal): Promise<void> {
  return new Condition().wait(ms, signal);
}

/** Settles as `work` does, but fails with `UNAVAILABLE` after `ms` or once `signal` is aborted. */
export function within<T>(
  ms: number,
  what: string,
  work: Promise<T>,
  signal?: AbortSignal,
): Promise<T> {
  const settled = new Condition();
  const expiry = settled.wait(ms, signal).then(() => {
    throw unavailable(`${what} did not finish within ${ms} ms`);
  });
  return Promise.race([work, expiry]).finally(() => settled.notify());
}

/** Returns the timeout to send with a request, or nothing if the server's default ends first. */
export function timeoutToSend(attemptMs: number, waitMs: number): number | undefined {
  if (attemptMs >= SERVER_TIMEOUT_MS) return undefined;
  return Math.min(Math.max(Math.floor(attemptMs + waitMs), 1), SERVER_TIMEOUT_MS_MAX);
}

/** Returns a random pause of 1 to 1.5 times a refusal's `retry_after_ms`. */
export function jittered(retryAfterMs = 0): number {
  return retryAfterMs * (1 + Math.random() / 2);
}

/** Exponential backoff with full jitter, so that clients that fail together return apart. */
export class Backoff {
  #failures = 0;

  constructor(readonly maxMs: number) {}

  next(): number {
    return Math.random() * Math.min(this.maxMs, BACKOFF_FIRST_MS * 2 ** this.#failures++);
  }

  reset(): void {
    this.#failures = 0;
  }
}
