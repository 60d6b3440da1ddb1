import { Condition, jittered } from "./timing.js";

/** The balance is kept in milliseconds of refill: a token takes this long to accrue. */
const TOKEN = 1000;
const BALANCE_MAX = 10 * TOKEN;
const EARNED_BY_SUCCESS = TOKEN / 10;

/** A token bucket that limits a client's retries after `OVERLOADED`. It starts full. */
export class RetryBudget {
  readonly #earned = new Condition();
  #balance = BALANCE_MAX;
  #refilledAt = 0;

  /** Takes a token, or returns false if there is none. */
  take(now: number): boolean {
    this.#balance = Math.min(BALANCE_MAX, this.#balance + (now - this.#refilledAt));
    this.#refilledAt = now;
    if (this.#balance < TOKEN) return false;
    this.#balance -= TOKEN;
    return true;
  }

  /** Credits a success. A retry gets its token back, so a backlog drains once the overload ends. */
  earn({ tookToken }: { tookToken: boolean }): void {
    const earned = EARNED_BY_SUCCESS + (tookToken ? TOKEN : 0);
    this.#balance = Math.min(BALANCE_MAX, this.#balance + earned);
    for (let left = this.#balance; left >= TOKEN; left -= TOKEN) this.#earned.notifyOne();
  }

  /** Resolves when `take` is worth another try, after `ms`, or once `signal` is aborted. */
  wait(ms: number, signal?: AbortSignal): Promise<void> {
    return this.#earned.wait(Math.min(ms, jittered(TOKEN)), signal);
  }
}
