import type { Schemas } from "./types.js";

/** A failed call. `code` is one of the server's error codes, or `CLOSED` or `REPLACED`. */
export class HomeportError extends Error {
  override readonly name = "HomeportError";

  constructor(
    readonly code: string,
    detail: string,
    /**
     * The server's response, or the one it would give if the client refused the request early. It
     * is absent for other errors that arose in the client or in the network.
     */
    readonly problem?: Schemas["Problem"],
  ) {
    super(`${code}: ${detail}`);
  }

  /**
   * Whether the same request may succeed later or elsewhere. Its outcome so far is unknown, unless
   * the code is `OVERLOADED`, which means that it had no effect.
   */
  get transient(): boolean {
    const isServerFault = (this.problem?.status ?? 0) >= 500;
    return isServerFault || ["MOVED", "OVERLOADED", "UNAVAILABLE"].includes(this.code);
  }
}

export function fromProblem(problem: Schemas["Problem"]): HomeportError {
  return new HomeportError(problem.title, problem.detail, problem);
}

export function unavailable(detail: string): HomeportError {
  return new HomeportError("UNAVAILABLE", detail);
}

/** Treats any other failure, such as one of the network or of a store, as `UNAVAILABLE`. */
export function toHomeportError(cause: unknown): HomeportError {
  if (cause instanceof HomeportError) return cause;
  return Object.assign(unavailable(cause instanceof Error ? cause.message : String(cause)), {
    cause,
  });
}
