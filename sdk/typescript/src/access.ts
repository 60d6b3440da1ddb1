import { AdmissionLevels } from "./admission.js";
import { Endpoints } from "./endpoints.js";
import { RetryBudget } from "./retry_budget.js";
import type { ConnectOptions } from "./types.js";
import { within } from "./timing.js";

/** What a client needs to reach a cluster: its URLs, the current token and its limits. */
export class Access {
  readonly endpoints: Endpoints;
  readonly levels = new AdmissionLevels();
  readonly budget = new RetryBudget();
  readonly attemptMs: number;
  readonly retryMs: number;
  readonly backoffMaxMs: number;
  readonly #source: ConnectOptions["token"];
  #token?: string;
  #fetching?: Promise<string>;

  constructor(options: ConnectOptions) {
    this.endpoints = new Endpoints(options.urls, options.discover ?? true);
    this.attemptMs = options.attemptMs ?? 12_000;
    this.retryMs = options.retryMs ?? 30_000;
    this.backoffMaxMs = options.backoffMaxMs ?? 10_000;
    this.#source = options.token;
  }

  get renewable(): boolean {
    return typeof this.#source === "function";
  }

  /** Returns the cached token, or fetches one. Concurrent callers share one fetch. */
  async token(signal?: AbortSignal): Promise<string | undefined> {
    if (typeof this.#source !== "function") return this.#source;
    if (this.#token !== undefined) return this.#token;
    const fetching = (this.#fetching ??= Promise.resolve(this.#source()));
    try {
      return (this.#token = await within(this.attemptMs, "fetching a token", fetching, signal));
    } finally {
      if (this.#fetching === fetching) this.#fetching = undefined;
    }
  }

  /** Drops `token` from the cache, unless a newer one has replaced it. */
  discard(token: string | undefined): void {
    if (this.#token === token) this.#token = undefined;
  }
}
