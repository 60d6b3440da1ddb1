/** @import { ChatClient, ChatMessage, Schemas } from "@homeport/client" */
/** @typedef {{ uin: string, kind: "user" | "group", title: string }} Peer */
import { comparePositions, inReadingOrder, supersedes } from "@homeport/client";
import { Composer } from "./composer.js";
import { byId, element, showError, updateChildren } from "./dom.js";
import { describeNotice, nameOf, textOf, timeOf } from "./format.js";

const PAGE = 30;
const NEAR_END_PX = 80;

/** The open conversation: stored messages, pages of history and the outbox, merged by key. */
export class Thread {
  /** @type {Map<string, ChatMessage>} */
  #messages = new Map();
  /** @type {Map<string, string>} The texts that were queued here, until sync returns them. */
  #outgoing = new Map();
  #markedPlace = "";
  #isOpen = true;
  #composer;
  #removers;

  /**
   * @param {ChatClient} client
   * @param {Peer} peer
   */
  constructor(client, peer) {
    this.client = client;
    this.peer = peer;
    const recipient = peer.kind === "group" ? { group: peer.uin } : { to: peer.uin };
    this.#composer = new Composer(client, recipient, () => this.#render(0));
    this.#removers = [
      client.on("message", (message) => message.with === peer.uin && this.#add([message])),
      client.on("update", (message) => this.#messages.has(message.key) && this.#add([message])),
      client.on("failed", ({ key }) => this.#outgoing.delete(key) && this.#render()),
      client.on("undelivered", () => this.#render()),
      client.watch(peer.uin, (signals) => this.#showSignals(signals)),
    ];
    document.onvisibilitychange = () => this.#render();
    byId("title").textContent = peer.title;
    byId("signals").textContent = "";
    byId("earlier").hidden = true;
    byId("messages").replaceChildren();
    client.messages(peer.uin, PAGE).then((stored) => this.#add(stored), showError);
    this.#loadHistory().catch(() => this.#offerHistory(undefined));
  }

  close() {
    this.#isOpen = false;
    for (const remove of this.#removers) remove();
  }

  /** @param {string} [before] */
  async #loadHistory(before) {
    const { messages, next } = await this.client.history(this.peer.uin, { before, limit: PAGE });
    const fromEnd = distanceFromEnd();
    this.#offerHistory(next);
    this.#add(messages, fromEnd);
  }

  /** @param {string | null | undefined} before Null if there are no earlier messages. */
  #offerHistory(before) {
    if (!this.#isOpen) return;
    byId("earlier").hidden = before === null;
    byId("earlier").onclick = () => this.#loadHistory(before ?? undefined).catch(showError);
  }

  /**
   * @param {ChatMessage[]} messages
   * @param {number} [fromEnd]
   */
  #add(messages, fromEnd) {
    for (const message of messages) {
      const shown = this.#messages.get(message.key);
      if (!shown || !supersedes(shown, message)) this.#messages.set(message.key, message);
    }
    this.#render(fromEnd);
  }

  /** Scrolls to `fromEnd` pixels above the end. By default, only a reader at the end follows it. */
  #render(fromEnd = distanceFromEnd() < NEAR_END_PX ? 0 : undefined) {
    if (!this.#isOpen) return;
    const messages = inReadingOrder(this.#messages.values());
    const bubbles = messages.map((message) => this.#bubble(message));
    for (const notice of this.client.undelivered.reverse()) {
      if (notice.to !== this.peer.uin) continue;
      const next = messages.findIndex(({ sent_at }) => sent_at > notice.received_at);
      bubbles.splice(next < 0 ? messages.length : next, 0, this.#refusedBubble(notice));
    }
    updateChildren(byId("messages"), [...bubbles, ...this.#pendingBubbles()]);
    if (fromEnd !== undefined) byId("scroller").scrollTop += distanceFromEnd() - fromEnd;
    if (!document.hidden) this.#markRead();
  }

  #markRead() {
    const received = [...this.#messages.values()].filter(
      ({ sender }) => sender !== this.client.user,
    );
    const newest = received.sort((a, b) => comparePositions(a.place, b.place)).at(-1);
    if (!newest || newest.place === this.#markedPlace) return;
    this.#markedPlace = newest.place;
    this.client.markRead(newest).catch(showError);
  }

  #pendingBubbles() {
    for (const { key, operation, args } of this.client.pending) {
      if (operation === "send" && (args.to ?? args.group) === this.peer.uin) {
        this.#outgoing.set(key, args.text ?? "");
      }
    }
    for (const key of this.#messages.keys()) this.#outgoing.delete(key);
    const refused = new Set(this.client.undelivered.map((notice) => this.#keyOf(notice)));
    const waiting = [...this.#outgoing].filter(([key]) => !refused.has(key));
    return waiting.map(([, text]) => bubbleOf("own pending", text, "Sending…"));
  }

  /** @param {Schemas["Undelivered"]} notice */
  #keyOf(notice) {
    return `${this.client.user}:${notice.client_message_id}`;
  }

  /**
   * Sync never returns a refused post, so its text is known only if it was typed here.
   * @param {Schemas["Undelivered"]} notice
   */
  #refusedBubble(notice) {
    const bubble = bubbleOf("own", this.#outgoing.get(this.#keyOf(notice)) ?? "", "");
    bubble.append(warningOf(notice));
    return bubble;
  }

  /** @param {ChatMessage} message */
  #bubble(message) {
    if (message.event) return element("small", "event", textOf(message));
    const isOwn = message.sender === this.client.user;
    const note = timeOf(message) + (message.edited_at && !message.recalled ? " · edited" : "");
    const bubble = bubbleOf(isOwn ? "own" : "", textOf(message), note);
    bubble.dataset.key = message.key;
    bubble.classList.toggle("recalled", message.recalled === true);
    if (message.group && !isOwn)
      bubble.prepend(element("small", "name", nameOf(message.sender_name)));
    if (isOwn && !message.recalled) {
      const edit = element("button", "edit", "Edit");
      const recall = element("button", "recall", "Recall");
      edit.onclick = () => this.#composer.begin(message);
      recall.onclick = () => this.client.recall(message.key).catch(showError);
      bubble.append(edit, recall);
    }
    if (message.undelivered) bubble.append(warningOf(message.undelivered));
    return bubble;
  }

  /** @param {Schemas["Signals"]} signals */
  #showSignals({ online, typing, state }) {
    const names = typing.filter(({ user }) => user !== this.client.user).map(({ name }) => name);
    let text = "";
    if (names.length > 0) text = `${names.join(", ")} ${names.length > 1 ? "are" : "is"} typing…`;
    else if (state && this.peer.kind === "user") text = online ? "Online" : "Offline";
    byId("signals").textContent = text;
    byId("signals").classList.toggle("active", online || names.length > 0);
  }
}

/** @param {Schemas["Undelivered"]} notice */
function warningOf(notice) {
  return element("small", "undelivered", describeNotice(notice));
}

function distanceFromEnd() {
  const { scrollHeight, scrollTop, clientHeight } = byId("scroller");
  return scrollHeight - scrollTop - clientHeight;
}

/**
 * @param {string} classes
 * @param {string} text
 * @param {string} note
 */
function bubbleOf(classes, text, note) {
  const body = Object.assign(element("p", "text", text), { dir: "auto" });
  return element("div", `message ${classes}`, body, element("small", "", note));
}
