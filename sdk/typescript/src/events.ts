import type { HomeportError } from "./errors.js";
import type { ChatMessage } from "./messages.js";
import type { OutboxEntry } from "./store.js";
import type { Schemas } from "./types.js";

/** `url` serves the client. `error` says why the last connection ended. */
export type Status =
  | { state: "connecting"; error?: HomeportError }
  | { state: "online"; url: string }
  | { state: "closed"; error: HomeportError };

/** The arguments of each event. An event about data follows the commit that stored the data. */
export interface ChatEvents {
  status: [status: Status];
  /** A message or a group event that this store has not had before, including the user's own. */
  message: [message: ChatMessage];
  /** A known message was edited, recalled or not delivered, or a failover changed its position. */
  update: [message: ChatMessage];
  account: [account: Schemas["Account"]];
  contact: [contact: Schemas["Contact"]];
  /** The read position or the receipts of a conversation changed. */
  conversation: [conversation: Schemas["Conversation"]];
  membership: [membership: Schemas["Membership"]];
  /** The recipient's home refused a message, an edit or a contact request that had been sent. */
  undelivered: [notice: Schemas["Undelivered"]];
  /** The device was away for longer than messages are retained, so it may have missed some. */
  gap: [];
  /** The user's home has committed an outbox entry. */
  sent: [entry: OutboxEntry];
  /** An outbox entry can never succeed, and was dropped. */
  failed: [entry: OutboxEntry, error: HomeportError];
}

export type Listener<E extends keyof ChatEvents> = (...args: ChatEvents[E]) => void;

/** Runs application code. If it throws, the error is reported as uncaught and the SDK continues. */
export function isolated(callback: () => void): void {
  try {
    callback();
  } catch (error) {
    queueMicrotask(() => {
      throw error;
    });
  }
}

export class Emitter {
  readonly #listeners: { [E in keyof ChatEvents]: Set<Listener<E>> } = {
    status: new Set(),
    message: new Set(),
    update: new Set(),
    account: new Set(),
    contact: new Set(),
    conversation: new Set(),
    membership: new Set(),
    undelivered: new Set(),
    gap: new Set(),
    sent: new Set(),
    failed: new Set(),
  };

  on<E extends keyof ChatEvents>(event: E, listener: Listener<E>): () => void {
    this.#listeners[event].add(listener);
    return () => void this.#listeners[event].delete(listener);
  }

  emit<E extends keyof ChatEvents>(event: E, ...args: ChatEvents[E]): void {
    for (const listener of [...this.#listeners[event]]) isolated(() => listener(...args));
  }
}
