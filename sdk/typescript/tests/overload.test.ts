import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { AdmissionLevels, priorityOf } from "../src/admission.js";
import {
  ChatClient,
  HttpClient,
  MemoryStore,
  type ChatOptions,
  type Schemas,
} from "../src/node.js";
import { platform } from "../src/platform.js";
import { RetryBudget } from "../src/retry_budget.js";
import { jittered, timeoutToSend } from "../src/timing.js";
import { FakeGateway, problem } from "./fake_gateway.js";
import { until } from "./support.js";

const SEND = { from: "1", to: "2", client_message_id: "1", text: "hello" };
const OVERLOADED = { code: "OVERLOADED" };
const LONG_MS = 600_000;

function refused(retry_after_ms: number, shed_class?: string) {
  return problem("OVERLOADED", 429, { retry_after_ms, shed_class });
}

function level(ms: number, shedClass: string) {
  return refused(ms, shedClass).error as Schemas["Problem"];
}

async function online(t: TestContext, { url }: FakeGateway, options: Partial<ChatOptions> = {}) {
  const usual = { user: "1", store: new MemoryStore(), heartbeatMs: 20, backoffMaxMs: 20 };
  const client = await ChatClient.open({ urls: [url], ...usual, ...options });
  t.after(() => client.close());
  client.start();
  await until("it is online", () => client.status.state === "online");
  return client;
}

function firstPauseMs(gateway: FakeGateway, name: string): number {
  const [first, second] = gateway.seen(name, "at");
  return Number(second) - Number(first);
}

test("a level covers its class and lower ones, for one user, until it expires", () => {
  const levels = new AdmissionLevels();
  levels.learn(0, priorityOf("send", SEND), level(100, "send"));
  levels.learn(0, priorityOf("send", SEND), level(300, "group_send"));
  const requests = [
    priorityOf("sync", { user: "1", snapshot: "s" }),
    priorityOf("add_member", { by: "2", user: "1" }),
    priorityOf("send", SEND),
    priorityOf("send", { from: "1", group: "3" }),
    priorityOf("sync", { user: "1", snapshot: "" }),
  ];
  const waits = (now: number) =>
    requests.map((request) => levels.refusal(now, request)?.problem?.retry_after_ms ?? 0);
  assert.deepEqual(waits(10), [0, 0, 90, 290, 290]);
  assert.deepEqual(waits(100), [0, 0, 0, 200, 200]);
  assert.deepEqual(waits(300), [0, 0, 0, 0, 0]);
});

test("the oldest of too many levels is forgotten", () => {
  const levels = new AdmissionLevels();
  const of = (user: number) => priorityOf("send", { from: String(user) });
  for (let user = 0; user <= 10_000; user++) levels.learn(0, of(user), level(100, "send"));
  assert(!levels.refusal(0, of(0)) && levels.refusal(0, of(1)));
});

test("the budget is earned by successes and by time, up to a limit", () => {
  const budget = new RetryBudget();
  const drain = (now: number) => Array.from({ length: 99 }).filter(() => budget.take(now)).length;
  assert.deepEqual([drain(0), drain(999), drain(2000)], [10, 0, 2]);
  for (let i = 0; i < 30; i++) budget.earn({ tookToken: false });
  budget.earn({ tookToken: true });
  assert.deepEqual([drain(2000), drain(LONG_MS)], [4, 10]);
});

test("jitter only lengthens a pause", () => {
  const tenths = new Set(Array.from({ length: 2000 }, () => Math.floor(jittered(1000) / 100)));
  assert.deepEqual([...tenths].sort(), [10, 11, 12, 13, 14]);
});

test("only a known shed_class makes later calls fail without the network", async (t) => {
  const script = [refused(LONG_MS), refused(LONG_MS, "future"), refused(LONG_MS, "send")];
  const gateway = await FakeGateway.start(t, { http: (_, n) => script[n - 1] });
  const http = new HttpClient({ urls: [gateway.url] });
  for (let i = 0; i < 5; i++) await assert.rejects(http.call("send", SEND), OVERLOADED);
  assert.equal(gateway.seen("http").length, 3);
  await http.call("send", { ...SEND, from: "9" });
  await http.call("groups", { user: "1" });
});

test("a retry waits for retry_after_ms, and stays at its URL", async (t) => {
  const gateway = await FakeGateway.start(t, { http: (_, n) => (n === 1 ? refused(300) : {}) });
  const other = await FakeGateway.start(t);
  await new HttpClient({ urls: [gateway.url, other.url] }).call("send", SEND);
  assert(firstPauseMs(gateway, "http") >= 300);
});

test("many refused calls share one budget", async (t) => {
  const gateway = await FakeGateway.start(t, { http: () => refused(1) });
  const http = new HttpClient({ urls: [gateway.url], retryMs: 1000, backoffMaxMs: 1 });
  const start = performance.now();
  await Promise.all(
    Array.from({ length: 30 }, () => assert.rejects(http.call("send", SEND), OVERLOADED)),
  );
  assert(gateway.seen("http").length <= 30 + 10 + (performance.now() - start) / 1000);
});

test("a backlog far beyond the budget drains once the overload ends", async (t) => {
  const { url } = await FakeGateway.start(t, {
    http: (_, n) => (n === 1 ? refused(200, "send") : {}),
  });
  const http = new HttpClient({ urls: [url] });
  await assert.rejects(http.call("send", SEND, { retryMs: 0 }), OVERLOADED);
  await Promise.all(Array.from({ length: 200 }, () => http.call("send", SEND)));
});

for (const [name, first, code] of [
  ["a lost response", "drop", "UNAVAILABLE"],
  ["NO_QUORUM", problem("NO_QUORUM", 503), "NO_QUORUM"],
  ["MOVED", problem("MOVED", 421), "OVERLOADED"],
] as const) {
  test(`a call that is refused after ${name} reports ${code}`, async (t) => {
    const script = (_: unknown, n: number) => (n === 1 ? first : refused(LONG_MS));
    const client = await online(t, await FakeGateway.start(t, { http: script, groups: script }));
    await assert.rejects(client.http.call("send", SEND), { code });
    await assert.rejects(client.groups(), { code });
  });
}

test("an empty budget does not hide an unknown outcome", async (t) => {
  const { url } = await FakeGateway.start(t, { http: (_, n) => (n === 1 ? "drop" : refused(0)) });
  const http = new HttpClient({ urls: [url], retryMs: 800, backoffMaxMs: 1 });
  await assert.rejects(http.call("send", SEND), { code: "UNAVAILABLE" });
});

test("the outbox keeps its order through shedding and an empty budget", async (t) => {
  const gateway = await FakeGateway.start(t, {
    send: (_, n) => (n <= 11 ? refused(1, "group_send") : {}),
  });
  const client = await online(t, gateway, { retryMs: 0, heartbeatMs: LONG_MS });
  await client.send({ group: "3" }, { text: "a" });
  await client.send({ to: "2" }, { text: "b" });
  await client.flush();
  assert.equal(gateway.seen("send", "text").join(""), "a".repeat(12) + "b");
});

test("a level outlasts a connection, and closing keeps the waiting entry", async (t) => {
  const gateway = await FakeGateway.start(t, { send: () => refused(LONG_MS, "send") });
  const client = await online(t, gateway);
  await client.send({ to: "2" }, { text: "a" });
  await until("it is shed", () => gateway.seen("send").length);
  gateway.handlers.groups = (_, n) => (n === 1 ? "drop" : {});
  await client.groups();
  client.setTyping({ to: "2" });
  await client.groups();
  await assert.rejects(client.http.call("send", SEND), OVERLOADED);
  await client.close();
  assert.deepEqual([gateway.seen("send").length, gateway.seen("typing").length], [1, 0]);
  assert.equal((await client.store.list("outbox")).length, 1);
});

test("aborting ends a call that is waiting out a refusal", async (t) => {
  const { url } = await FakeGateway.start(t, { http: () => refused(LONG_MS, "send") });
  const http = new HttpClient({ urls: [url], retryMs: Infinity });
  const stop = new AbortController();
  const options = { signal: stop.signal, onRetry: () => void setImmediate(() => stop.abort()) };
  await assert.rejects(http.call("send", SEND, options), { name: "AbortError" });
});

for (const name of ["auth", "sync", "subscribe"]) {
  test(`a refused ${name} is repeated after retry_after_ms`, async (t) => {
    const gateway = await FakeGateway.start(t, {
      [name]: (_, n) => (n === 1 ? refused(200) : undefined),
    });
    await online(t, gateway, { token: "fixed", heartbeatMs: LONG_MS });
    await until("it is repeated", () => gateway.seen(name).length > 1);
    assert(firstPauseMs(gateway, name) >= 200);
  });
}

test("a timeout is an integer in the server's range, and absent by default", () => {
  assert.equal(timeoutToSend(12_000, 0), undefined);
  assert.equal(timeoutToSend(0.5, 0), 1);
  assert.equal(timeoutToSend(500.5, 20_000), 20_500);
  assert.equal(timeoutToSend(500, 1e9), 3_600_000);
});

test("a short attemptMs is sent on both transports", async (t) => {
  const gateway = await FakeGateway.start(t);
  const client = await online(t, gateway, { attemptMs: 9000 });
  await Promise.all([client.groups(), client.http.call("hello", {})]);
  assert.deepEqual(gateway.seen("groups", "timeout_ms"), [9000]);
  assert.deepEqual(gateway.seen("http", "timeout_ms"), ["9000"]);
});

test("a server that rejects timeout_ms gets it only in the first hello", async (t) => {
  const gateway = await FakeGateway.start(t, {
    hello: ({ timeout_ms }) => (timeout_ms ? problem("BAD_REQUEST", 400) : {}),
  });
  const client = await online(t, gateway, { attemptMs: 9000 });
  await client.send({ to: "2" }, { text: "a" });
  await client.flush();
  assert.deepEqual(gateway.seen("hello", "timeout_ms"), [9000, undefined]);
  for (const name of ["register_device", "sync", "send"])
    assert.equal(gateway.seen(name, "timeout_ms").join(""), "");
});

test("a browser sends the header from a shed request until the URL fails", async (t) => {
  platform.enforcesCors = true;
  t.after(() => (platform.enforcesCors = false));
  const script = [refused(1, "send"), "drop"] as const;
  const gateway = await FakeGateway.start(t, { http: (_, n) => script[n - 1] });
  await new HttpClient({ urls: [gateway.url], attemptMs: 9000 }).call("send", SEND);
  assert.deepEqual(gateway.seen("http", "timeout_ms"), [undefined, "9000", undefined]);
});
