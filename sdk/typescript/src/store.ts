import type { ChatMessage, KeptNotice } from "./messages.js";
import type { Args, Schemas } from "./types.js";

export interface DeviceState {
  user: string;
  /** The random number under which this store registers its device. */
  install: string;
  device?: number;
  /** The sync token that covers exactly the stored data. */
  snapshot: string;
  /** See `ChatClient.undelivered`. They are here because custom stores have fixed tables. */
  undelivered?: KeptNotice[];
}

type Queued = "send" | "edit" | "recall" | "mark_read";

/** A request that waits in the outbox. `key` is that of the message that it concerns. */
export type OutboxEntry = { [O in Queued]: { key: string; operation: O; args: Args<O> } }[Queued];

/** The value type of each table. Keys are ASCII, and values survive a round trip through JSON. */
export interface Tables {
  /** One row, under the key "self". */
  device: DeviceState;
  /** One row, under the key "self". */
  account: Pick<Schemas["Page"], "account" | "devices" | "lost_names">;
  /** By the peer's uin. */
  contacts: Schemas["Contact"];
  /** By the uin of the peer or group. */
  conversations: Schemas["Conversation"];
  /** By the group's uin. */
  memberships: Schemas["Membership"];
  /** By the message's `key`. */
  messages: ChatMessage;
  /** The `key` of a message, by conversation and inbox position. */
  timeline: string;
  /** The highest send position, by conversation and sender. */
  senders: string;
  /** By sequence number. */
  outbox: OutboxEntry;
}

export type Table = keyof Tables;

/** Sets a row, or deletes it if `value` is undefined. */
export interface Write<T extends Table = Table> {
  table: T;
  key: string;
  value: Tables[T] | undefined;
}

export interface Range {
  prefix?: string;
  /** Return only this many rows, those with the highest keys. */
  last?: number;
}

/** An ordered key-value store with one device's data. Only one client may use it at a time. */
export interface Store {
  get<T extends Table>(table: T, key: string): Promise<Tables[T] | undefined>;
  /** Returns rows in ascending order of their keys. */
  list<T extends Table>(table: T, range?: Range): Promise<[key: string, value: Tables[T]][]>;
  /** Applies all writes or none, and resolves once they are durable. */
  commit(writes: readonly Write[]): Promise<void>;
}

/** Collects writes for one commit. Its reads see those writes. */
export class Batch {
  readonly #writes = new Map<string, Write>();

  constructor(readonly store: Store) {}

  async get<T extends Table>(table: T, key: string): Promise<Tables[T] | undefined> {
    const write = this.#writes.get(`${table}/${key}`) as Write<T> | undefined;
    return write ? write.value : this.store.get(table, key);
  }

  set<T extends Table>(table: T, key: string, value: Tables[T] | undefined): void {
    this.#writes.set(`${table}/${key}`, { table, key, value });
  }

  commit(): Promise<void> {
    return this.store.commit([...this.#writes.values()]);
  }
}
