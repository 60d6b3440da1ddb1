// Stores the notices about what the user sent and its recipient did not get.
import { comparePositions, messageKey, type ChatMessage, type KeptNotice } from "./messages.js";
import type { Batch } from "./store.js";
import type { Schemas } from "./types.js";

const KEPT_MAX = 100;
const FIELDS = ["to", "reason", "id", "client_message_id", "revision"] as const;

type Notice = Schemas["Undelivered"];

/** Compares ids too, because the client message id may since have been used for another message. */
async function findMessage(batch: Batch, user: string, notice: Notice) {
  const key = messageKey(user, notice.client_message_id);
  for (const candidate of [key, `${key}:${notice.id}`]) {
    const message = await batch.get("messages", candidate);
    if (message && message.id === notice.id) return message;
  }
  return undefined;
}

/** A refusal of the whole message outranks that of an edit, and a later edit an earlier one. */
function isNews(notice: Notice, { undelivered, revision }: ChatMessage): boolean {
  if (undelivered && !undelivered.revision) return false;
  if (!notice.revision) return true;
  return (
    comparePositions(notice.revision, revision) >= 0 &&
    comparePositions(notice.revision, undelivered?.revision) > 0
  );
}

/**
 * Puts each notice on its message in `batch`. Returns the messages that changed, and `kept` with
 * the notices added that have no stored message.
 */
export async function applyNotices(
  batch: Batch,
  user: string,
  notices: Notice[],
  kept: KeptNotice[] | undefined,
): Promise<{ updated: ChatMessage[]; kept: KeptNotice[] | undefined }> {
  const updated: ChatMessage[] = [];
  for (const notice of notices) {
    const known = await findMessage(batch, user, notice);
    if (!known) {
      if (kept?.some((one) => FIELDS.every((field) => one[field] === notice[field]))) continue;
      const received_at = new Date().toISOString();
      kept = [...(kept ?? []), { ...notice, received_at }].slice(-KEPT_MAX);
    } else if (isNews(notice, known)) {
      const message = { ...known, undelivered: notice };
      batch.set("messages", message.key, message);
      updated.push(message);
    }
  }
  return { updated, kept };
}
