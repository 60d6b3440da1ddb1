// Turns inbox items, which may repeat, into stored messages that do not.
import {
  comparePositions,
  inReadingOrder,
  sortable,
  supersedes,
  toChatMessage,
  type ChatMessage,
} from "./messages.js";
import type { Batch, Store } from "./store.js";
import type { Schemas } from "./types.js";

export type Change = [event: "message" | "update", message: ChatMessage];

function timelineKey(message: ChatMessage): string {
  return `${message.with}/${sortable(message.place)}`;
}

/** Returns the failover numbers of the reader's home and of the sender's home. */
function failoversOf({ place, sent = "0" }: ChatMessage): string {
  return `${parseInt(place)}/${parseInt(sent)}`;
}

/** Adds to the server's copy of a message what only the store knows, and returns both. */
function paired(copy: ChatMessage, known?: ChatMessage): [ChatMessage, ChatMessage | undefined] {
  // A withheld post hides every revision that the device has had, so none of them brings it back.
  if (copy.withheld && known?.revision) copy.revision = known.revision;
  const notice = known?.undelivered;
  if (notice && (!notice.revision || comparePositions(copy.revision, notice.revision) <= 0)) {
    copy.undelivered = notice;
  }
  return [copy, known];
}

/**
 * Returns an item as a message with its final key, and the stored copy of that message.
 *
 * Only a failover gives a message a second id. Without one, another id means that the sender has
 * reused an expired client message id for a new message, which needs a key of its own.
 */
export async function identify(
  store: Pick<Store, "get">,
  item: Schemas["Message"],
): Promise<[ChatMessage, ChatMessage | undefined]> {
  const copy = toChatMessage(item);
  const known = await store.get("messages", copy.key);
  if (!known || known.id === copy.id) return paired(copy, known);
  const key = `${copy.key}:${copy.id}`;
  const reused = await store.get("messages", key);
  const isRepeat = !reused && known.with === copy.with && failoversOf(known) !== failoversOf(copy);
  return isRepeat ? paired(copy, known) : paired({ ...copy, key }, reused);
}

async function add(batch: Batch, message: ChatMessage): Promise<Change> {
  if (message.sent) {
    const thread = `${message.with}/${message.sender}`;
    if (comparePositions(message.sent, await batch.get("senders", thread)) < 0) message.late = true;
    else batch.set("senders", thread, message.sent);
  }
  batch.set("messages", message.key, message);
  batch.set("timeline", timelineKey(message), message.key);
  return ["message", message];
}

/** Adds an inbox item to `batch`, and returns what it changes for the application, if anything. */
export async function applyItem(
  batch: Batch,
  item: Schemas["Message"],
): Promise<Change | undefined> {
  if (item.expired) return undefined;
  const [copy, known] = await identify(batch, item);
  const isNotice = item.edit || item.recall;
  // The server rewrites the original too, so a notice that has no message yet loses nothing.
  if (!known) return isNotice ? undefined : add(batch, copy);

  let message = known;
  if (supersedes(copy, known)) {
    const { text, base64, content_type, revision, edited_at, recalled } = copy;
    message = { ...message, text, base64, content_type, revision, edited_at, recalled };
    if (!copy.undelivered) delete message.undelivered;
    if (copy.withheld) message.withheld = true;
    else delete message.withheld;
  }
  if (!isNotice && comparePositions(copy.place, known.place) > 0) {
    // Read positions and receipts now refer to this copy, which is all that other devices have.
    message = { ...message, id: copy.id, place: copy.place, seq: copy.seq, sent: copy.sent };
    batch.set("timeline", timelineKey(known), undefined);
    batch.set("timeline", timelineKey(message), message.key);
  }
  if (message === known) return undefined;
  batch.set("messages", message.key, message);
  return ["update", message];
}

/** Returns the `last` stored messages of a conversation, in reading order. */
export async function readTimeline(
  store: Store,
  peer: string,
  last?: number,
): Promise<ChatMessage[]> {
  const rows = await store.list("timeline", { prefix: `${peer}/`, last });
  const messages = await Promise.all(rows.map(([, key]) => store.get("messages", key)));
  return inReadingOrder(messages.filter((message) => message !== undefined));
}
