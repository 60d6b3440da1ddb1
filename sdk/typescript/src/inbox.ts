import { callPatiently } from "./connection.js";
import { HomeportError, toHomeportError } from "./errors.js";
import type { Emitter } from "./events.js";
import type { KeptNotice } from "./messages.js";
import { randomId } from "./platform.js";
import type { Socket } from "./socket.js";
import { Batch, type DeviceState, type Store } from "./store.js";
import { applyItem, type Change } from "./timeline.js";
import type { Schemas } from "./types.js";
import { applyNotices } from "./undelivered.js";

export interface InboxOptions {
  /** The user's uin. */
  user: string;
  /** The device number to use instead of registering one. Device 0 acknowledges nothing. */
  device?: number;
  /** The name under which the device is registered. */
  deviceName?: string;
  /** How often an idle client syncs, to detect a dead connection. The default is 15,000. */
  heartbeatMs?: number;
}

/** Syncs a device into its store. A page and its token are committed before they are announced. */
export class Inbox {
  readonly #options: InboxOptions;
  readonly #store: Store;
  readonly #events: Emitter;
  #state: DeviceState;
  #lastSocket?: Socket;

  static async open(options: InboxOptions, store: Store, events: Emitter): Promise<Inbox> {
    const { user, device } = options;
    let state = (await store.get("device", "self")) ?? { user, install: randomId(), snapshot: "" };
    if (state.user !== user) {
      throw new HomeportError(
        "BAD_REQUEST",
        `the store belongs to user ${state.user}, not ${user}`,
      );
    }
    if (device !== undefined && device !== state.device) state = { ...state, device, snapshot: "" };
    const inbox = new Inbox(options, store, events, state);
    await inbox.#save({});
    return inbox;
  }

  private constructor(options: InboxOptions, store: Store, events: Emitter, state: DeviceState) {
    this.#options = options;
    this.#store = store;
    this.#events = events;
    this.#state = state;
  }

  get undelivered(): KeptNotice[] {
    return [...(this.#state.undelivered ?? [])];
  }

  /** Registers the device, unless it has a number. */
  async register(socket: Socket): Promise<void> {
    // If a failover lost the registration, the successor may have reassigned its number.
    const isContested = this.#lastSocket?.error?.code === "REPLACED";
    if (this.#options.device !== undefined) return;
    if (this.#state.device !== undefined && !isContested) return;
    const { user, install } = this.#state;
    const name = this.#options.deviceName;
    const { device } = await callPatiently(socket, "register_device", { user, install, name });
    if (device !== this.#state.device) await this.#save({ device, snapshot: "" });
  }

  /** Syncs until the socket closes. Calls `online` after each page. */
  async run(socket: Socket, online: () => void): Promise<void> {
    this.#lastSocket = socket;
    for (;;) {
      const page = await this.#fetch(socket);
      if (page.snapshot !== this.#state.snapshot) await this.#apply(page);
      online();
      if (!page.more) await socket.awaitNews(this.#position(), this.#options.heartbeatMs ?? 15_000);
    }
  }

  #position() {
    const { user, device, snapshot } = this.#state;
    return { user, device, snapshot };
  }

  async #fetch(socket: Socket): Promise<Schemas["Page"]> {
    try {
      return await callPatiently(socket, "sync", this.#position());
    } catch (error) {
      const { code } = toHomeportError(error);
      if (code === "RESYNC") {
        await this.#save({ snapshot: "" });
        this.#events.emit("gap");
      } else if (code === "BAD_REQUEST") {
        // The device was evicted, or its registration was lost with a failed region.
        await this.#save({ device: this.#options.device, snapshot: "" });
        await this.register(socket);
      } else {
        throw error;
      }
      return callPatiently(socket, "sync", this.#position());
    }
  }

  async #apply(page: Schemas["Page"]): Promise<void> {
    const { account, devices, lost_names, contacts, conversations, memberships = [] } = page;
    const batch = new Batch(this.#store);
    if (account) batch.set("account", "self", { account, devices, lost_names });
    for (const row of contacts) batch.set("contacts", row.peer, row);
    for (const row of conversations) batch.set("conversations", row.with, row);
    for (const row of memberships) batch.set("memberships", row.group, row);
    const changes: Change[] = [];
    for (const item of page.messages) {
      const change = await applyItem(batch, item);
      if (change) changes.push(change);
    }
    const { user, undelivered } = this.#state;
    const { updated, kept } = await applyNotices(batch, user, page.undelivered ?? [], undelivered);
    await this.#save({ snapshot: page.snapshot, ...(kept && { undelivered: kept }) }, batch);

    if (account) this.#events.emit("account", account);
    for (const row of contacts) this.#events.emit("contact", row);
    for (const row of conversations) this.#events.emit("conversation", row);
    for (const row of memberships) this.#events.emit("membership", row);
    for (const [event, message] of changes) this.#events.emit(event, message);
    for (const message of updated) this.#events.emit("update", message);
    for (const notice of page.undelivered ?? []) this.#events.emit("undelivered", notice);
  }

  async #save(change: Partial<DeviceState>, batch = new Batch(this.#store)): Promise<void> {
    const state = { ...this.#state, ...change };
    batch.set("device", "self", state);
    await batch.commit();
    this.#state = state;
  }
}
