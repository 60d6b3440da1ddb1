import { callPatiently } from "./connection.js";
import { HomeportError, toHomeportError } from "./errors.js";
import type { Emitter } from "./events.js";
import { encodeRequest } from "./json.js";
import { sortable } from "./messages.js";
import type { Socket } from "./socket.js";
import type { OutboxEntry, Store } from "./store.js";
import { Condition } from "./timing.js";

const ENTRIES_MAX = 10_000;

/**
 * A durable queue of idempotent requests. Only the first is in flight, because a later one could
 * otherwise succeed while an earlier one is still being retried.
 */
export class Outbox {
  readonly #store: Store;
  readonly #events: Emitter;
  readonly #rows: [key: string, entry: OutboxEntry][];
  readonly #added = new Condition();
  #lastNumber: number;
  #lastWrite: Promise<unknown> = Promise.resolve();

  constructor(store: Store, events: Emitter, rows: [string, OutboxEntry][]) {
    this.#store = store;
    this.#events = events;
    this.#rows = rows;
    this.#lastNumber = Number(rows.at(-1)?.[0] ?? 0);
  }

  get entries(): OutboxEntry[] {
    return this.#rows.map(([, entry]) => entry);
  }

  /** Resolves once the entry is stored. Entries keep the order of the calls. */
  add(entry: OutboxEntry): Promise<void> {
    const write = this.#lastWrite.then(async () => {
      encodeRequest(entry); // This throws if the entry could never be sent.
      if (this.#rows.length >= ENTRIES_MAX) {
        throw new HomeportError("OVERLOADED", `the outbox already holds ${ENTRIES_MAX} entries`);
      }
      const key = sortable(String(++this.#lastNumber));
      await this.#store.commit([{ table: "outbox", key, value: entry }]);
      this.#rows.push([key, entry]);
      this.#added.notify();
    });
    this.#lastWrite = write.catch(() => {});
    return write;
  }

  /** Resolves once all earlier calls of `add` have finished. */
  async stored(): Promise<void> {
    await this.#lastWrite;
  }

  /** Sends entries until the socket closes. Rejects if another connection should be tried. */
  async run(socket: Socket): Promise<void> {
    while (!socket.error) {
      const first = this.#rows[0];
      if (first) await this.#send(socket, ...first);
      else await this.#added.wait(Infinity, socket.closed);
    }
  }

  async #send(socket: Socket, key: string, entry: OutboxEntry): Promise<void> {
    const error = await callPatiently(socket, entry.operation, entry.args).then(
      () => undefined,
      toHomeportError,
    );
    if (error?.transient) throw error;
    await this.#store.commit([{ table: "outbox", key, value: undefined }]);
    this.#rows.shift();
    if (error) this.#events.emit("failed", entry, error);
    else this.#events.emit("sent", entry);
  }
}
