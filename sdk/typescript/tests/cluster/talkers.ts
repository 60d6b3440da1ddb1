// Alice in sh and Bob in hk send numbered messages to each other and to a group, while a service
// reads the feed. Each line of standard input names a step, which ends with a line of JSON.
import assert from "node:assert/strict";
import { createInterface } from "node:readline";
import { ChatClient, MemoryStore, type ChatMessage, type Recipient } from "../../src/node.js";
import { until } from "../support.js";
import { accessAs, createGroup, createUser, service } from "./world.js";

const SEND_EVERY_MS = 80;
const PENDING_MAX = 20;

interface Device {
  name: string;
  client: ChatClient;
  /** Every `message` event, across restarts of the client. */
  announced: ChatMessage[];
}

/** What one user has sent to one recipient. */
interface Thread {
  from: Device;
  recipient: Recipient;
  keys: string[];
}

async function connect(name: string, user: string, former?: Device): Promise<Device> {
  const store = former?.client.store ?? new MemoryStore();
  const announced = former?.announced ?? [];
  const client = await ChatClient.open({ ...accessAs("--user", name), user, store });
  client.on("message", (message) => announced.push(message));
  client.on("failed", (_, error) => assert.fail(error));
  client.on("status", (status) => {
    console.error(name, status.state, "url" in status ? status.url : status.error?.message);
    if (status.state === "closed") assert.equal(status.error.code, "CLOSED");
  });
  client.start();
  return { name, client, announced };
}

const alice = await connect("alice", await createUser("alice", "sh"));
const bob = await connect("bob", await createUser("bob", "hk"));
const tablet = await connect("alice", alice.client.user);
const devices = [alice, bob, tablet];
const group = await createGroup(alice.client.user, bob.client.user);
await until("all are in the group", () => devices.every(({ announced }) => announced.length > 0));

const threads: Thread[] = [
  { from: alice, recipient: { to: bob.client.user }, keys: [] },
  { from: bob, recipient: { to: alice.client.user }, keys: [] },
  { from: alice, recipient: { group }, keys: [] },
  { from: bob, recipient: { group }, keys: [] },
];
const sending = setInterval(() => {
  for (const { from, recipient, keys } of threads) {
    if (from.client.pending.length >= PENDING_MAX) continue;
    void from.client.send(recipient, { text: `${keys.length}` }).then((key) => keys.push(key));
  }
}, SEND_EVERY_MS);

const inFeed = new Set<string>();
const stopFeed = new AbortController();
const readingFeed = (async () => {
  for await (const event of service.feed({ signal: stopFeed.signal })) {
    if (event.type !== "message.created") continue;
    inFeed.add(`${event.data.sender}:${event.data.message?.client_message_id}`);
  }
})();

function partOf(thread: Thread, messages: ChatMessage[]): ChatMessage[] {
  return messages.filter(
    ({ event, sender, group }) =>
      !event && sender === thread.from.client.user && group === (thread.recipient.group ?? null),
  );
}

/** Waits until every device has a message of every thread that is sent from now on. */
async function flow() {
  for (const [thread, count] of threads.map((one) => [one, one.keys.length] as const)) {
    for (const { name, announced } of devices) {
      await until(`${name} hears from ${thread.from.name}`, () =>
        partOf(thread, announced).some(({ text }) => Number(text) > count + 3),
      );
    }
  }
}

/** Waits until both homes have acknowledged more messages, whether or not those arrive. */
async function accept() {
  for (const { keys } of threads) {
    const count = keys.length;
    await until("messages are accepted", () => keys.length > count + PENDING_MAX);
  }
}

async function checkThread(thread: Thread, { name, client, announced }: Device) {
  const what = `${name} has all from ${thread.from.name} to ${JSON.stringify(thread.recipient)}`;
  const keysOf = (messages: ChatMessage[]) => partOf(thread, messages).map(({ key }) => key);
  await until(what, () => new Set(keysOf(announced)).size >= thread.keys.length).catch(
    console.error,
  );
  const arrived = partOf(thread, announced);
  const numbers = arrived.map(({ key }) => thread.keys.indexOf(key));
  assert.deepEqual(
    [...numbers].sort((a, b) => a - b),
    [...thread.keys.keys()],
    `${what}, once: ${numbers.join()}`,
  );
  const overtaken = numbers.map((number, at) => number < Math.max(...numbers.slice(0, at)));
  assert.deepEqual(
    arrived.map(({ late }) => late === true),
    overtaken,
  );
  assert.deepEqual(keysOf(await client.messages(arrived[0]?.with ?? "")), thread.keys);
}

/** Edits a message from before the faults, and recalls one from after them. */
async function checkChanges({ from, recipient, keys: [first = ""] }: Thread) {
  await from.client.edit(first, { text: "edited" });
  const last = await from.client.send(recipient, { text: "mistake" });
  await from.client.recall(last);
  for (const { store } of devices.map(({ client }) => client)) {
    await until("the edit", async () => (await store.get("messages", first))?.text === "edited");
    await until("the recall", async () => (await store.get("messages", last))?.recalled);
  }
}

async function finish() {
  clearInterval(sending);
  await until("the outboxes drain", () => devices.every(({ client }) => !client.pending.length));
  for (const thread of threads) {
    for (const device of devices) await checkThread(thread, device);
    await until("the feed has every message", () => thread.keys.every((key) => inFeed.has(key)));
    await checkChanges(thread);
  }
  stopFeed.abort();
  await Promise.all([readingFeed, ...devices.map(({ client }) => client.close())]);
}

async function restart() {
  await tablet.client.close();
  Object.assign(tablet, await connect(tablet.name, tablet.client.user, tablet));
}

const steps: Record<string, () => Promise<void>> = { flow, accept, restart, finish };
for await (const step of createInterface({ input: process.stdin })) {
  assert(steps[step], `${step} is not a step`);
  await steps[step]();
  const all = devices.flatMap(({ announced }) => announced);
  const urls = devices.map(({ client: { status } }) => ("url" in status ? status.url : null));
  const late = all.filter((message) => message.late).length;
  console.log(JSON.stringify({ step, urls, messages: all.length, late }));
}
