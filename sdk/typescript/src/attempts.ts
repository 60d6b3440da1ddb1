import type { Access } from "./access.js";
import { priorityOf, type Priority } from "./admission.js";
import { toHomeportError, type HomeportError } from "./errors.js";
import { Backoff, jittered, sleep } from "./timing.js";
import type { Operation } from "./types.js";

/** The attempts of one call: when overload allows the next one, and which error ends the call. */
export class Attempts {
  readonly #access: Access;
  readonly #priority: Priority;
  readonly #deadline: number;
  readonly #backoff: Backoff;
  /** The `OVERLOADED` that the call is waiting out, and when its pause ends. */
  #refused?: { error: HomeportError; retryAt: number };
  /** The error of the last attempt that may have had an effect. */
  #unknownOutcome?: HomeportError;
  #tookToken = false;

  constructor(access: Access, operation: Operation, args: object, retryMs: number) {
    this.#access = access;
    this.#priority = priorityOf(operation, args);
    this.#deadline = performance.now() + retryMs;
    this.#backoff = new Backoff(access.backoffMaxMs);
  }

  /** How much longer the call may be retried. */
  get leftMs(): number {
    return this.#deadline - performance.now();
  }

  /**
   * Resolves once the next attempt may be sent, or `signal` is aborted. Rejects with the call's
   * final error if the admission level or the retry budget allows no attempt in time.
   */
  async admit(signal?: AbortSignal): Promise<void> {
    const { levels, budget } = this.#access;
    while (!signal?.aborted) {
      const now = performance.now();
      if (this.#refused && now < this.#refused.retryAt) {
        await sleep(this.#refused.retryAt - now, signal);
        continue;
      }
      const refusal = levels.refusal(now, this.#priority);
      if (refusal) {
        this.#pauseAfter(refusal);
        this.throwIfFinal(refusal);
        continue;
      }
      if (!this.#refused) return;
      if (budget.take(now)) {
        this.#refused = undefined;
        this.#tookToken = true;
        return;
      }
      if (now >= this.#deadline) throw this.#unknownOutcome ?? this.#refused.error;
      await budget.wait(this.leftMs, signal);
    }
  }

  /** Settles as `attempt` does, and updates the admission levels and the budget by its outcome. */
  async record<T>(attempt: Promise<T>): Promise<T> {
    try {
      const result = await attempt;
      this.#access.budget.earn({ tookToken: this.#tookToken });
      return result;
    } catch (cause) {
      const error = toHomeportError(cause);
      if (error.code === "OVERLOADED") {
        this.#access.levels.learn(performance.now(), this.#priority, error.problem);
        this.#pauseAfter(error);
      } else if (!error.transient) {
        // The server admitted the request, which is all that matters to the budget.
        this.#access.budget.earn({ tookToken: this.#tookToken });
      } else if (error.code !== "MOVED") {
        this.#unknownOutcome = error;
      }
      throw error;
    }
  }

  /**
   * Throws if `error` is permanent or leaves no time for a retry. `OVERLOADED` promises that the
   * call had no effect, so an earlier error with an unknown outcome takes its place.
   */
  throwIfFinal(error: HomeportError): void {
    if (error.transient && (error.problem?.retry_after_ms ?? 0) < this.leftMs) return;
    throw error.code === "OVERLOADED" ? (this.#unknownOutcome ?? error) : error;
  }

  /** Schedules the retry. The deadline may shorten the jitter, but never `retry_after_ms`. */
  #pauseAfter(error: HomeportError): void {
    const leastMs = error.problem?.retry_after_ms ?? 0;
    const pauseMs = Math.min(jittered(leastMs) + this.#backoff.next(), this.leftMs);
    this.#refused = { error, retryAt: performance.now() + Math.max(leastMs, pauseMs) };
  }
}
