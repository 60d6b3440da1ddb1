import { Access } from "./access.js";
import { Connection, supervise } from "./connection.js";
import { HomeportError } from "./errors.js";
import { Emitter, type ChatEvents, type Listener, type Status } from "./events.js";
import { HttpClient } from "./http_client.js";
import { Inbox, type InboxOptions } from "./inbox.js";
import { messageKey, type ChatMessage, type KeptNotice } from "./messages.js";
import { Outbox } from "./outbox.js";
import { randomId } from "./platform.js";
import { Signals } from "./signals.js";
import type { OutboxEntry, Store } from "./store.js";
import { identify, readTimeline } from "./timeline.js";
import type { ConnectOptions, Content, Recipient, Schemas } from "./types.js";

export interface ChatOptions extends ConnectOptions, InboxOptions {
  store: Store;
}

interface PageOptions {
  before?: string;
  limit?: number;
}

/** One device of one user: it syncs into a store and sends from an outbox, over one WebSocket. */
export class ChatClient {
  readonly user: string;
  readonly store: Store;
  /** Calls any other route, with the same URLs and token. */
  readonly http: HttpClient;
  readonly #events: Emitter;
  readonly #connection: Connection;
  readonly #inbox: Inbox;
  readonly #outbox: Outbox;
  readonly #signals: Signals;
  #running?: Promise<void>;

  /**
   * Loads the device's state without using the network. Add listeners, and then call `start`.
   * Rejects with `BAD_REQUEST` if the store belongs to another user.
   */
  static async open(options: ChatOptions): Promise<ChatClient> {
    const { store } = options;
    const events = new Emitter();
    const inbox = await Inbox.open(options, store, events);
    const outbox = new Outbox(store, events, await store.list("outbox"));
    return new ChatClient(options, events, inbox, outbox);
  }

  private constructor(options: ChatOptions, events: Emitter, inbox: Inbox, outbox: Outbox) {
    const access = new Access(options);
    this.user = options.user;
    this.store = options.store;
    this.http = new HttpClient(access);
    this.#events = events;
    this.#connection = new Connection(access, events);
    this.#inbox = inbox;
    this.#outbox = outbox;
    this.#signals = new Signals(this.user, this.#connection);
  }

  get status(): Status {
    return this.#connection.status;
  }

  /** The requests that the user's home has not confirmed yet, oldest first. */
  get pending(): OutboxEntry[] {
    return this.#outbox.entries;
  }

  /**
   * The last 100 notices that have no stored message, such as those of refused posts and contact
   * requests, oldest first. Any other notice is in its message's `undelivered`.
   */
  get undelivered(): KeptNotice[] {
    return this.#inbox.undelivered;
  }

  /** Adds a listener, and returns the function that removes it. */
  on<E extends keyof ChatEvents>(event: E, listener: Listener<E>): () => void {
    return this.#events.on(event, listener);
  }

  /** Connects in the background, and stays connected until the status is `closed`. */
  start(): void {
    this.#running ??= this.#connection.run(async (socket, online) => {
      // Only a user with a device gets copies of their own messages, so this precedes any send.
      await this.#inbox.register(socket);
      await supervise(socket, this.#inbox.run(socket, online), this.#outbox.run(socket));
    });
  }

  /** Disconnects for good, and resolves once the store is free. Pending requests stay in it. */
  async close(): Promise<void> {
    this.#connection.close();
    await Promise.all([this.#running, this.#outbox.stored()]);
  }

  /**
   * Stores a message in the outbox, and returns the `key` that it will have in the `message` event.
   * The event `sent` or `failed` reports the outcome. Rejects if the outbox cannot take it.
   */
  async send(recipient: Recipient, content: Content): Promise<string> {
    const args = { ...recipient, ...content, from: this.user, client_message_id: randomId() };
    const key = messageKey(this.user, args.client_message_id);
    await this.#enqueue({ key, operation: "send", args });
    return key;
  }

  /** Queues an edit of a message, which may be pending. Rejects if it is not the user's own. */
  async edit(key: string, content: Content): Promise<void> {
    const args = {
      ...content,
      from: this.user,
      message: this.#ownId(key),
      client_message_id: randomId(),
    };
    await this.#enqueue({ key, operation: "edit", args });
  }

  /** Queues the recall of a message, which may be pending. Rejects if it is not the user's own. */
  async recall(key: string): Promise<void> {
    const args = { from: this.user, client_message_id: this.#ownId(key) };
    await this.#enqueue({ key, operation: "recall", args });
  }

  /** Queues marking a conversation as read, up to and including this message's `place`. */
  async markRead(message: ChatMessage): Promise<void> {
    const args = { user: this.user, with: message.with, through: message.place };
    await this.#enqueue({ key: message.key, operation: "mark_read", args });
  }

  /** Resolves once the outbox is empty. Rejects if the client closes first. */
  async flush(): Promise<void> {
    await this.#outbox.stored();
    const empty = new AbortController();
    const check = () => {
      if (this.pending.length === 0) empty.abort();
    };
    const removers = [this.on("sent", check), this.on("failed", check)];
    check();
    while (!empty.signal.aborted) {
      this.#connection.throwIfClosed();
      await this.#connection.pause(Infinity, empty.signal);
    }
    for (const remove of removers) remove();
  }

  /** Returns the stored messages with a user or group, or the `last` of them, in reading order. */
  messages(peer: string, last?: number): Promise<ChatMessage[]> {
    return readTimeline(this.store, peer, last);
  }

  /** Fetches a page of the conversation list, newest first, with unread counts. */
  conversations(page: PageOptions = {}): Promise<Schemas["Conversations"]> {
    return this.#connection.call("conversations", { ...page, user: this.user });
  }

  /** Fetches a page of the history with a user or group, newest first, without storing it. */
  async history(
    peer: string,
    page: PageOptions = {},
  ): Promise<{ messages: ChatMessage[]; next: string | null }> {
    const args = { ...page, user: this.user, with: peer };
    const { messages, next } = await this.#connection.call("messages", args);
    const retained = messages.filter((item) => !item.expired);
    const identified = await Promise.all(retained.map((item) => identify(this.store, item)));
    return { messages: identified.map(([message]) => message), next };
  }

  /** Fetches a page of the user's groups. */
  groups(page: { after?: string; limit?: number } = {}): Promise<Schemas["Groups"]> {
    return this.#connection.call("groups", { ...page, user: this.user });
  }

  /** Signals typing. Call it on every keystroke: it sends at most one signal every 3 s. */
  setTyping(recipient: Recipient, typing = true): void {
    this.#signals.setTyping(recipient, typing);
  }

  /**
   * Reports each change of presence and typing in a conversation, and returns the function that
   * stops doing so. While neither is known, `state` is empty and the peer appears offline.
   */
  watch(peer: string, listener: (signals: Schemas["Signals"]) => void): () => void {
    const stop = new AbortController();
    void this.#signals.watch(peer, listener, stop.signal);
    return () => stop.abort();
  }

  #enqueue(entry: OutboxEntry): Promise<void> {
    this.#connection.throwIfClosed();
    return this.#outbox.add(entry);
  }

  #ownId(key: string): string {
    const [sender, clientMessageId] = key.split(":");
    if (sender === this.user && clientMessageId) return clientMessageId;
    throw new HomeportError("REFUSED", `${key} is not the key of one of this user's messages`);
  }
}
