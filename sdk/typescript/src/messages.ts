import type { Schemas } from "./types.js";

const UINT64_DIGITS = 20;

/** A message or a group event, with its edits and its recall applied. */
export interface ChatMessage extends Omit<Schemas["Message"], "edit" | "recall"> {
  /** Identifies the message for good. Its `id` and `place` can change in a failover. */
  key: string;
  /** The uin of the peer or group. */
  with: string;
  /** Set if a later message of the same sender arrived first, after a move or a failover. */
  late?: boolean;
  /**
   * Set on a `recalled` post until the notice of its recall arrives. The post may only have been
   * edited while the user was not a member, and then a later edit brings it back.
   */
  withheld?: boolean;
  /** Set if the recipient did not get this message or, with `revision`, its latest edit. */
  undelivered?: Schemas["Undelivered"];
}

/** A notice that has no stored message, with the time at which this device received it. */
export type KeptNotice = Schemas["Undelivered"] & { received_at: string };

/** Returns a number or a position such as "0.1.17" in a form that sorts as text. */
export function sortable(position: string): string {
  return position.replace(/\d+/g, (number) => number.padStart(UINT64_DIGITS, "0"));
}

/** Compares two values of `place`, `sent` or `revision`. An absent one is the lowest. */
export function comparePositions(a = "", b = ""): number {
  if (a === b) return 0;
  return sortable(a) < sortable(b) ? -1 : 1;
}

/** Returns whether `copy` has newer content than `known`. A recall is final, unless `withheld`. */
export function supersedes(copy: ChatMessage, known: ChatMessage): boolean {
  if (known.recalled && !known.withheld) return false;
  if (copy.recalled && !copy.withheld) return true;
  const order = comparePositions(copy.revision, known.revision);
  return order === 0 ? !known.recalled && copy.recalled === true : order > 0;
}

export function messageKey(sender: string, clientMessageId = "0"): string {
  return `${sender}:${clientMessageId}`;
}

function keyOf(item: Schemas["Message"]): string {
  if (item.expired) return `${item.group}:${item.seq}:expired`;
  if (item.event) return `${item.group}:${item.seq}:${item.event}:${item.subject}`;
  return messageKey(item.sender, item.client_message_id);
}

export function toChatMessage(item: Schemas["Message"]): ChatMessage {
  const message: ChatMessage & Schemas["Message"] = {
    ...item,
    key: keyOf(item),
    with: item.group ?? item.to ?? item.sender,
  };
  if (item.recall) message.recalled = true;
  else if (item.recalled && item.group) message.withheld = true;
  delete message.edit;
  delete message.recall;
  return message;
}

/**
 * Returns messages in inbox order, except that each sender's messages in a conversation fill their
 * positions in the order in which they were sent. All of a user's devices get the same result.
 */
export function inReadingOrder(messages: Iterable<ChatMessage>): ChatMessage[] {
  const inbox = [...messages].sort((a, b) => comparePositions(a.place, b.place));
  const threadOf = (message: ChatMessage) =>
    message.sent ? `${message.with}/${message.sender}` : message.key;
  const newestFirst = new Map(
    inbox.map((message): [string, ChatMessage[]] => [threadOf(message), []]),
  );
  for (const message of [...inbox].sort((a, b) => comparePositions(b.sent, a.sent))) {
    newestFirst.get(threadOf(message))?.push(message);
  }
  return inbox.map((message) => newestFirst.get(threadOf(message))?.pop() ?? message);
}
