import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { ChatClient, MemoryStore, type ChatOptions, type Write } from "../src/node.js";
import { FakeGateway, problem } from "./fake_gateway.js";
import { item, until } from "./support.js";

const PEER = { to: "2" };

async function start(t: TestContext, gateway: FakeGateway, options: Partial<ChatOptions> = {}) {
  const usual = { user: "1", store: new MemoryStore(), heartbeatMs: 20, backoffMaxMs: 20 };
  const client = await ChatClient.open({ urls: [gateway.url], ...usual, ...options });
  t.after(() => client.close());
  const log: unknown[] = [];
  client.on("message", ({ text }) => log.push(text));
  client.on("gap", () => log.push("gap"));
  client.on("failed", (_, { code }) => log.push(code));
  client.start();
  return { client, log };
}

function onlineAt(client: ChatClient, { url }: FakeGateway) {
  return until(
    `online at ${url}`,
    () => client.status.state === "online" && client.status.url === url,
  );
}

test("the outbox survives a restart, and repeats a request under its id", async (t) => {
  const { client: offline } = await start(t, await FakeGateway.start(t, { hello: () => "drop" }));
  await Promise.all(["a", "b"].map((text) => offline.send(PEER, { text })));
  await offline.close();
  await assert.rejects(offline.flush(), { code: "CLOSED" });
  const script = ["drop", problem("NO_QUORUM", 503), problem("OVERLOADED", 429)] as const;
  const gateway = await FakeGateway.start(t, { send: (_, n) => script[n - 1] });
  const { client } = await start(t, gateway, { store: offline.store });
  await client.flush();
  assert.deepEqual(gateway.seen("send", "text"), ["a", "a", "a", "a", "b"]);
  assert.equal(new Set(gateway.seen("send", "client_message_id")).size, 2);
  assert.deepEqual(await client.store.list("outbox"), []);
});

test("a bad message does not block the outbox", async (t) => {
  const gateway = await FakeGateway.start(t, {
    send: (_, n) => (n === 1 ? problem("REFUSED", 403) : {}),
  });
  const { client, log } = await start(t, gateway);
  await assert.rejects(client.send(PEER, { text: "x".repeat(600_000) }), { code: "TOO_LARGE" });
  await assert.rejects(client.recall("2:1"), { code: "REFUSED" });
  await client.send(PEER, { text: "refused" });
  await client.send(PEER, { text: "🙂🙂".slice(0, 3) });
  await client.flush();
  assert.deepEqual(log, ["REFUSED"]);
  assert.deepEqual(gateway.seen("send", "text"), ["refused", "🙂\uFFFD"]);
});

test("a page that cannot be stored is neither acknowledged nor announced", async (t) => {
  let full = true;
  class FullStore extends MemoryStore {
    override async commit(writes: readonly Write[]) {
      if (full && writes.some(({ table }) => table === "messages")) throw new Error("disk full");
      await super.commit(writes);
    }
  }
  const gateway = await FakeGateway.start(t);
  gateway.inbox.push(item(1));
  const { client, log } = await start(t, gateway, { store: new FullStore() });
  await until("it has retried", () => gateway.seen("sync").length >= 3);
  assert.equal(gateway.seen("sync", "snapshot").join(""), "");
  assert.deepEqual([log, gateway.seen("subscribe")], [[], []]);
  full = false;
  await onlineAt(client, gateway);
  assert.deepEqual(log, ["m1"]);
});

test("an expired sync token and a lost device repeat no message", async (t) => {
  const script = [undefined, problem("RESYNC", 410), undefined, problem("BAD_REQUEST", 400)];
  const gateway = await FakeGateway.start(t, { sync: (_, n) => script[n - 1] });
  gateway.inbox.push(item(1));
  const { log } = await start(t, gateway);
  await until("the new device has synced", () => gateway.seen("subscribe", "device").includes(2));
  assert.deepEqual(log, ["m1", "gap"]);
});

test("a device whose number went to another one registers again", async (t) => {
  const gateway = await FakeGateway.start(t, {
    subscribe: ({ device }) => (device === 1 ? { replaced: {} } : {}),
  });
  await start(t, gateway);
  await until("the new device has synced", () => gateway.seen("subscribe", "device").includes(2));
});

test("the client follows a move to a home that has not heard of it yet", async (t) => {
  const old = await FakeGateway.start(t);
  const redirect = problem("MOVED", 421, { home: { api: old.url } });
  const home = await FakeGateway.start(t, { sync: (_, n) => (n < 3 ? redirect : undefined) });
  old.handlers.subscribe = () => ({ moved: { api: home.url } });
  await onlineAt((await start(t, old)).client, home);
});

test("the client leaves a silent region for one that it has discovered", async (t) => {
  const other = await FakeGateway.start(t);
  const silent = await FakeGateway.start(t, {
    hello: () => ({ regions: [{ api: other.url }] }),
    sync: (_, n) => (n > 1 ? "silence" : undefined),
  });
  await onlineAt((await start(t, silent, { attemptMs: 500 })).client, other);
});

test("the client outlasts a token provider that fails and a token that is refused", async (t) => {
  const gateway = await FakeGateway.start(t, {
    auth: ({ token }) => (token === "t2" ? problem("UNAUTHENTICATED", 401) : {}),
  });
  let calls = 0;
  const token = () => (++calls === 1 ? Promise.reject(new Error("offline")) : `t${calls}`);
  await onlineAt((await start(t, gateway, { token })).client, gateway);
  assert.deepEqual(gateway.seen("auth", "token"), ["t2", "t3"]);
});

test("a token is renewed on the same connection", async (t) => {
  const now = Date.now();
  t.mock.method(Date, "now", () => now);
  const gateway = await FakeGateway.start(t, {
    auth: () => ({ expires_at: new Date(now + 1500) }),
  });
  let calls = 0;
  await start(t, gateway, { token: () => `t${++calls}` });
  await until("the second token", () => gateway.seen("auth", "token").includes("t2"));
  assert.equal(gateway.seen("hello").length, 1);
});

for (const [code, handlers] of Object.entries({
  UNAUTHENTICATED: { auth: () => problem("UNAUTHENTICATED", 401) },
  BAD_REQUEST: { sync: () => problem("BAD_REQUEST", 400) },
  REPLACED: { subscribe: () => ({ replaced: {} }) },
})) {
  test(`a lasting ${code} closes the client`, async (t) => {
    const { client } = await start(t, await FakeGateway.start(t, handlers), { token: "fixed" });
    await until("it closes", () => client.status.state === "closed");
    await assert.rejects(client.conversations(), { code });
  });
}

test("many watchers leave room for messages, and keystrokes share a signal", async (t) => {
  const gateway = await FakeGateway.start(t, {
    signals: ({ wait_ms }) => (wait_ms ? "silence" : { state: "s" }),
  });
  const { client } = await start(t, gateway);
  await onlineAt(client, gateway);
  for (let peer = 0; peer < 40; peer++) client.watch(String(peer), () => {});
  for (const typing of [true, true, true, false, false]) client.setTyping(PEER, typing);
  await client.send(PEER, { text: "hello" });
  await client.flush();
  assert.deepEqual(gateway.seen("typing", "typing"), [true, false]);
  assert.equal(gateway.seen("hello").length, 1);
});

test("another user's store is refused", async (t) => {
  const gateway = await FakeGateway.start(t);
  const { store } = (await start(t, gateway)).client;
  await assert.rejects(start(t, gateway, { store, user: "9" }), /belongs to user 1/);
});
