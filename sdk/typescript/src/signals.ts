import type { Connection } from "./connection.js";
import { toHomeportError } from "./errors.js";
import { isolated } from "./events.js";
import { jittered } from "./timing.js";
import type { Recipient, Schemas } from "./types.js";

const TYPING_REPEAT_MS = 3000;
/** A held request cannot be cancelled, and takes one of the socket's 16 slots until it ends. */
const HELD_MAX = 8;
const HOLD_MS = 15_000;
const POLL_MS = 2000;
const REFUSED_POLL_MS = 30_000;
const UNKNOWN: Schemas["Signals"] = { online: false, typing: [], state: "" };

/** Typing and presence. Both are best effort, and neither is stored. */
export class Signals {
  readonly #user: string;
  readonly #connection: Connection;
  /** When typing was last signalled, by conversation. */
  readonly #typedAt = new Map<string, number>();
  #held = 0;

  constructor(user: string, connection: Connection) {
    this.#user = user;
    this.#connection = connection;
  }

  setTyping(recipient: Recipient, typing: boolean): void {
    const peer = recipient.to ?? recipient.group;
    if (typing) {
      if (performance.now() - (this.#typedAt.get(peer) ?? -Infinity) < TYPING_REPEAT_MS) return;
      this.#typedAt.set(peer, performance.now());
    } else if (!this.#typedAt.delete(peer)) {
      return;
    }
    this.#connection.call("typing", { from: this.#user, ...recipient, typing }, 0).catch(() => {});
  }

  async watch(
    peer: string,
    listener: (signals: Schemas["Signals"]) => void,
    stop: AbortSignal,
  ): Promise<void> {
    const isActive = () => !stop.aborted && this.#connection.status.state !== "closed";
    let state = UNKNOWN.state;
    while (isActive()) {
      const { signals, pauseMs } = await this.#poll(peer, state);
      if (isActive() && signals.state !== state) isolated(() => listener(signals));
      state = signals.state;
      await this.#connection.pause(pauseMs, stop);
    }
  }

  async #poll(peer: string, state: string) {
    const holds = this.#held < HELD_MAX;
    if (holds) this.#held++;
    try {
      const args = { user: this.#user, with: peer, state, wait_ms: holds ? HOLD_MS : 0 };
      const signals = await this.#connection.call("signals", args, 0);
      return { signals, pauseMs: holds ? 0 : POLL_MS };
    } catch (error) {
      const { transient, problem } = toHomeportError(error);
      const pauseMs = (transient ? POLL_MS : REFUSED_POLL_MS) + jittered(problem?.retry_after_ms);
      return { signals: UNKNOWN, pauseMs };
    } finally {
      if (holds) this.#held--;
    }
  }
}
