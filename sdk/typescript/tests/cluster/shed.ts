// Users keep sending while their region is flooded. Once a sender has been shed, this prints a line
// and waits for the end of its input, which is the end of the flood. Then it checks the inbox.
import assert from "node:assert/strict";
import { once } from "node:events";
import { setTimeout } from "node:timers/promises";
import { ChatClient, HomeportError, MemoryStore, type ChatMessage } from "../../src/node.js";
import { until } from "../support.js";
import { accessAs, createUser, service } from "./world.js";

const SENDERS = 8;
const ROUND_MS = 100;
const PENDING_MAX = 20;
const REFUSALS_WANTED = 20;

async function connect(name: string): Promise<ChatClient> {
  const user = await createUser(name, "sh");
  const client = await ChatClient.open({ ...accessAs(), user, store: new MemoryStore() });
  client.on("failed", (_, error) => assert.fail(error));
  client.start();
  await until(`${name} is online`, () => client.status.state === "online");
  return client;
}

const receiver = await connect("receiver");
const inbox: ChatMessage[] = [];
receiver.on("message", (message) => inbox.push(message));
const senders = await Promise.all(
  Array.from({ length: SENDERS }, async (_, n) => ({
    client: await connect(`sender${n}`),
    keys: [] as string[],
  })),
);

/** The texts of the probes that were shed. The outbox hides refusals, and a single call does not. */
const refused = new Set<string | undefined>();
let probes = 0;

async function probe(from: string) {
  const id = String(++probes);
  const send = { from, to: receiver.user, client_message_id: id, text: `probe ${id}` };
  try {
    await service.call("send", send, { retryMs: 0 });
  } catch (error) {
    assert(error instanceof HomeportError && error.transient, String(error));
    if (error.problem?.shed_class === "send") refused.add(send.text);
  }
}

console.log("ready");
while (refused.size < REFUSALS_WANTED) {
  for (const { client, keys } of senders) {
    if (client.pending.length >= PENDING_MAX) continue;
    keys.push(await client.send({ to: receiver.user }, { text: "queued" }));
  }
  await Promise.all([setTimeout(ROUND_MS), ...senders.map(({ client }) => probe(client.user))]);
}
console.log("shed");
await once(process.stdin.resume(), "end");

for (const { client, keys } of senders) {
  keys.push(await client.send({ to: receiver.user }, { text: "queued" }));
  const arrived = () =>
    inbox
      .filter(({ sender, text }) => sender === client.user && text === "queued")
      .map(({ key }) => key);
  await until("the last message arrives", () => arrived().at(-1) === keys.at(-1));
  assert.deepEqual(arrived(), keys);
  await client.close();
}
assert(!inbox.some(({ text }) => refused.has(text)), "a refused message never arrives");
await receiver.close();
