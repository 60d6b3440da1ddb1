// Uses each feature of the SDK once, between two regions.
import assert from "node:assert/strict";
import { ChatClient, MemoryStore, type Schemas } from "../../src/node.js";
import { until } from "../support.js";
import { accessAs, createGroup, createUser, service } from "./world.js";

async function connect(name: string, home: string): Promise<ChatClient> {
  const user = await createUser(name, home);
  // The heartbeat is too slow to stand in for a notification that is lost.
  const options = { user, store: new MemoryStore(), heartbeatMs: 600_000 };
  const client = await ChatClient.open({ ...accessAs("--user", name), ...options });
  client.start();
  return client;
}

const [alice, bob] = await Promise.all([connect("alice", "sh"), connect("bob", "hk")]);
const toBob = { to: bob.user };

function bobReads(texts: string): Promise<void> {
  return until(`bob reads ${texts}`, async () => {
    const messages = await bob.messages(alice.user);
    return messages.map((one) => (one.recalled ? "recalled" : one.text)).join() === texts;
  });
}

async function editsAndRecalls() {
  const first = await alice.send(toBob, { text: "one", content_type: "text/markdown" });
  const second = await alice.send(toBob, { text: "two" });
  await alice.send(toBob, { text: "three" });
  await bobReads("one,two,three");
  await alice.edit(first, { text: "*one*" });
  await alice.recall(second);
  await bobReads("*one*,recalled,three");
  assert.equal((await bob.store.get("messages", first))?.content_type, "text/markdown");
}

async function views() {
  const unread = async () => (await bob.conversations()).conversations.map((one) => one.unread);
  assert.deepEqual(await unread(), [3]);
  const { messages, next } = await bob.history(alice.user, { limit: 2 });
  const [newest] = messages;
  assert(next && newest);
  messages.push(...(await bob.history(alice.user, { before: next })).messages);
  assert.deepEqual(
    messages.map(({ text }) => text),
    ["three", "", "*one*"],
  );
  await assert.rejects(bob.history(alice.user, { before: "forged" }), { code: "BAD_REQUEST" });
  await bob.markRead(newest);
  await bob.flush();
  assert.deepEqual(await unread(), [0]);
  await until(
    "the receipt",
    async () => (await alice.store.get("conversations", bob.user))?.peer_read === newest.id,
  );
}

async function groups() {
  const group = await createGroup(alice.user, bob.user);
  await until("bob's groups", async () => (await bob.groups()).groups[0]?.uin === group);
  const room = await service.call("create", { kind: "group", name: "lobby", home: "sh" });
  assert("account" in room && room.account);
  const { uin } = room.account;
  await bob.http.call("join", { group: uin, user: bob.user });
  await until("the membership", async () => (await bob.store.get("memberships", uin))?.member);
}

async function records() {
  const record = { user: bob.user, table: "notes", key: "a/b ü" };
  const create = () => bob.http.call("put_record", { ...record, value: "v", expects: "0.0.0" });
  await create();
  await assert.rejects(create(), { code: "REFUSED" });
  const read = await bob.http.call("get_record", record);
  assert.equal(read.record?.value, "v");
  await bob.http.call("delete_record", { ...record, expects: read.version });
}

async function signals() {
  let seen: Schemas["Signals"] | undefined;
  const stop = bob.watch(alice.user, (signals) => (seen = signals));
  await until("alice types", () => {
    alice.setTyping(toBob);
    return seen?.online && seen.typing[0]?.name === "alice";
  });
  alice.setTyping(toBob, false);
  await until("alice stops", () => seen?.typing.length === 0);
  stop();
}

async function deletion() {
  assert((await alice.http.call("export", { user: alice.user })).rows.length > 0);
  await service.call("delete_user", { user: alice.user });
  await until("the deleted user's client closes", () => alice.status.state === "closed");
}

for (const step of [editsAndRecalls, views, groups, records, signals, deletion]) {
  await step();
  console.log(`ok: ${step.name}`);
}
await bob.close();
