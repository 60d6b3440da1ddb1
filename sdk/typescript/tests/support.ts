import assert from "node:assert/strict";
import { setTimeout } from "node:timers/promises";
import type { Schemas } from "../src/node.js";

/** Waits until `condition` holds. */
export async function until(what: string, condition: () => unknown, seconds = 90): Promise<void> {
  const deadline = performance.now() + seconds * 1000;
  while (!(await condition())) {
    assert(performance.now() < deadline, `not within ${seconds} s: ${what}`);
    await setTimeout(20);
  }
}

/** Returns the inbox item of user 2's message number `n`. */
export function item(n: number, fields: Partial<Schemas["Message"]> = {}): Schemas["Message"] {
  const positions = {
    seq: n,
    place: `0.0.${n}`,
    sent: `0.0.${n}`,
    sent_at: "2030-01-01T00:00:00Z",
  };
  const ids = { id: `${n}`, client_message_id: `${n}`, sender: "2", group: null };
  return { ...ids, ...positions, text: `m${n}`, ...fields };
}
