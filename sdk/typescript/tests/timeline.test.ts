import assert from "node:assert/strict";
import { test } from "node:test";
import { MemoryStore, comparePositions, supersedes, type Schemas } from "../src/node.js";
import { toChatMessage } from "../src/messages.js";
import { Batch } from "../src/store.js";
import { applyItem, readTimeline } from "../src/timeline.js";
import { item } from "./support.js";

async function receive(...items: Schemas["Message"][]) {
  const batch = new Batch(new MemoryStore());
  const events = [];
  for (const one of items) events.push((await applyItem(batch, one))?.[0] ?? "-");
  await batch.commit();
  const messages = await readTimeline(batch.store, items[0]?.group ?? "2");
  return { events: events.join(" "), messages, texts: messages.map(({ text }) => text) };
}

test("positions compare as numbers of 64 bits", () => {
  assert.equal(comparePositions("0.0.9", "0.0.10"), -1);
  assert.equal(comparePositions("1.0.1", "0.7.99"), 1);
  assert.equal(comparePositions("0.0.18446744073709551615", "0.0.18446744073709551614"), 1);
});

test("a message that a successor delivers under another id stays one message", async () => {
  const again = item(1, { id: "900", place: "1.0.1", sent: "1.0.900" });
  const recall = { ...again, place: "1.0.2", recall: true, text: "" };
  const { events, messages } = await receive(item(1), again, again, recall);
  assert.equal(events, "message update - update");
  assert.deepEqual(
    messages.map((one) => [one.key, one.place, one.recalled]),
    [["2:1", "1.0.1", true]],
  );
});

test("a client message id that is reused without a failover is a new message", async () => {
  const reuse = item(2, { client_message_id: "1" });
  const edit = { ...reuse, edit: true, revision: "0.0.1", text: "new" };
  const { events, texts } = await receive(item(1), reuse, reuse, edit);
  assert.equal(events, "message message - update");
  assert.deepEqual(texts, ["m1", "new"]);
});

test("the highest revision wins", async () => {
  const edit = (n: number) => item(1, { edit: true, revision: `0.0.${n}`, text: `v${n}` });
  assert.deepEqual((await receive(item(1), edit(10), edit(9), item(1))).texts, ["v10"]);
});

test("nothing brings a recalled body back", async () => {
  const later = item(1, { place: "1.0.1", revision: "1.0.1" });
  assert.deepEqual((await receive(item(1), item(1, { recall: true, text: "" }), later)).texts, [
    "",
  ]);
});

const blank = item(1, { group: "7", recalled: true, text: "" });
const edited = (n: number) => item(1, { group: "7", revision: `0.0.${n}`, text: `v${n}` });

test("a post that was withheld from a former member returns with a later edit", async () => {
  const { events, messages } = await receive(blank, blank, { ...edited(2), edit: true });
  assert.equal(events, "message - update");
  assert.deepEqual(
    messages.map((one) => [one.text, one.recalled, one.withheld]),
    [["v2", undefined, undefined]],
  );
  assert(!supersedes(toChatMessage(blank), toChatMessage(edited(2))));
});

test("a successor's older copy does not bring a withheld post back", async () => {
  assert.deepEqual((await receive(blank, item(1, { group: "7", place: "1.0.1" }))).texts, [""]);
  assert.deepEqual((await receive(edited(1), blank, { ...edited(1), place: "1.0.1" })).texts, [""]);
});

test("the recall of a post is final with its notice, and that of a direct message at once", async () => {
  const notice = item(1, { group: "7", recall: true, text: "" });
  assert.deepEqual((await receive(blank, notice, blank, edited(2))).texts, [""]);
  const direct = [blank, edited(2)].map((one) => ({ ...one, group: null }));
  assert.deepEqual((await receive(...direct)).texts, [""]);
});

test("a post that release 0.3.0 stored as recalled stays recalled", async () => {
  const batch = new Batch(new MemoryStore());
  batch.set("messages", "2:1", { ...blank, key: "2:1", with: "7" });
  assert.equal(await applyItem(batch, edited(2)), undefined);
});

test("a notice without its message and an expired item show nothing", async () => {
  const items = [item(1, { recall: true }), item(2, { edit: true }), item(3, { expired: true })];
  assert.equal((await receive(...items)).events, "- - -");
});

test("a late message is marked, and is read among its sender's in the order sent", async () => {
  const own = item(3, { sender: "1", to: "2" });
  const { messages, texts } = await receive(item(2), own, item(1, { place: "0.0.4" }));
  assert.deepEqual(texts, ["m1", "m3", "m2"]);
  assert.deepEqual(
    messages.map(({ late }) => late),
    [true, undefined, undefined],
  );
});

test("group events have no ids and still appear once each", async () => {
  const noIds = { id: "0", client_message_id: undefined, sent: undefined };
  const event = (n: number) => item(n, { ...noIds, group: "7", event: "renamed" });
  assert.equal((await receive(event(1), event(2), event(1))).events, "message message -");
});
