import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { ChatClient, MemoryStore, type Schemas } from "../src/node.js";
import { FakeGateway } from "./fake_gateway.js";
import { item, until } from "./support.js";

const own = item(1, { sender: "1", to: "2" });
const blocked = { to: "2", reason: "blocked", id: "1", client_message_id: "1" };
const edit = (n: number) => ({ messages: [{ ...own, edit: true, revision: `0.0.${n}` }] });
const refusal = (n: number) => ({ undelivered: [{ ...blocked, revision: `0.0.${n}` }] });

/** Syncs the user's own message and then `pages`, and restarts the client. */
async function restartAfter(t: TestContext, ...later: Partial<Schemas["Page"]>[]) {
  const pages = [{ messages: [own] }, ...later];
  const gateway = await FakeGateway.start(t, {
    sync: ({ snapshot }) => ({
      contacts: [],
      conversations: [],
      messages: [],
      ...pages[Number(snapshot)],
      snapshot: String(Math.min(Number(snapshot) + 1, pages.length)),
    }),
    messages: () => ({ messages: [own], next: null }),
  });
  const options = { urls: [gateway.url], user: "1", store: new MemoryStore(), heartbeatMs: 20 };
  const first = await ChatClient.open(options);
  t.after(() => first.close());
  const updates: unknown[] = [];
  first.on("update", (message) => updates.push(message.undelivered));
  first.start();
  await until("it has all pages", () =>
    gateway.seen("sync", "snapshot").includes(`${pages.length}`),
  );
  await first.close();
  const client = await ChatClient.open(options);
  t.after(() => client.close());
  return { client, updates, marks: (await client.messages("2")).map((one) => one.undelivered) };
}

test("a notice marks its message once, in the store and in history", async (t) => {
  const { client, updates, marks } = await restartAfter(
    t,
    { undelivered: [blocked, blocked] },
    { messages: [own] },
  );
  assert.deepEqual([updates, marks, client.undelivered], [[blocked], [blocked], []]);
  client.start();
  assert.deepEqual((await client.history("2")).messages[0]?.undelivered, blocked);
});

test("a later edit clears the notice of an edit, but not that of the message", async (t) => {
  for (const [pages, expected] of [
    [[edit(1), refusal(1)], refusal(1).undelivered],
    [[refusal(2), refusal(1), edit(1)], refusal(2).undelivered],
    [[edit(1), refusal(1), edit(2)], [undefined]],
    [[edit(2), refusal(1)], [undefined]],
    [[{ undelivered: [blocked] }, refusal(1), edit(2)], [blocked]],
  ] as [Partial<Schemas["Page"]>[], unknown][]) {
    assert.deepEqual((await restartAfter(t, ...pages)).marks, expected);
  }
});

test("a notice does not mark another message with the same client message id", async (t) => {
  const second = { ...blocked, id: "2" };
  const { client, marks } = await restartAfter(t, {
    messages: [item(2, { sender: "1", to: "2", client_message_id: "1" })],
    undelivered: [second, { ...blocked, id: "9", reason: "key_reused" }],
  });
  assert.deepEqual(marks, [undefined, second]);
  assert.deepEqual(
    client.undelivered.map(({ id }) => id),
    ["9"],
  );
});

test("the last 100 notices without a message are kept, once each", async (t) => {
  const ids = Array.from({ length: 100 }, (_, n) => `${n + 10}`);
  const posts = ids.map((id) => ({ to: "7", reason: "not_member", id, client_message_id: id }));
  const request = { to: "3", reason: "contacts_full" };
  const { client } = await restartAfter(
    t,
    { undelivered: posts },
    { undelivered: [request, request] },
  );
  assert.deepEqual(
    client.undelivered.map(({ id }) => id),
    [...ids.slice(1), undefined],
  );
});
