import assert from "node:assert/strict";
import { test } from "node:test";
import { Endpoints } from "../src/endpoints.js";
import { HttpClient } from "../src/node.js";
import { Backoff } from "../src/timing.js";
import { FakeGateway, problem } from "./fake_gateway.js";
import { until } from "./support.js";

const RECORD = { user: "1", table: "notes", key: "a/b c" };

test("a change is repeated at the next URL under the same key", async (t) => {
  const dying = await FakeGateway.start(t, { http: () => "drop" });
  const live = await FakeGateway.start(t);
  await new HttpClient({ urls: [dying.url, live.url] }).call("delete_record", RECORD);
  assert.deepEqual(live.seen("http", "target"), dying.seen("http", "target"));
  assert.match(live.seen("http", "target").join(), /notes\/a%2Fb%20c\?client_message_id=\d+$/);
});

test("a path argument cannot select another route", async (t) => {
  const http = new HttpClient({ urls: [(await FakeGateway.start(t)).url] });
  await assert.rejects(http.call("delete_record", { ...RECORD, key: ".." }), {
    code: "BAD_REQUEST",
  });
  // @ts-expect-error The key is required.
  await assert.rejects(http.call("get_record", { user: "1", table: "t" }), { code: "BAD_REQUEST" });
});

test("a refused token is renewed once", async (t) => {
  const gateway = await FakeGateway.start(t, { http: () => problem("UNAUTHENTICATED", 401) });
  let issued = 0;
  const http = new HttpClient({ urls: [gateway.url], token: () => `t${++issued}` });
  await assert.rejects(http.call("get_record", RECORD), { code: "UNAUTHENTICATED" });
  assert.deepEqual(gateway.seen("http", "token"), ["Bearer t1", "Bearer t2"]);
});

test("a call gives up on a silent server", async (t) => {
  const { url } = await FakeGateway.start(t, { http: () => "silence" });
  const http = new HttpClient({ urls: [url], attemptMs: 20, retryMs: 100 });
  await assert.rejects(http.call("hello", {}), { code: "UNAVAILABLE" });
});

test("the feed checkpoints a page only after all of its events", async (t) => {
  const { url } = await FakeGateway.start(t, {
    http: (_, n) =>
      n === 3
        ? problem("NO_QUORUM", 503)
        : { regions: [], events: [{ id: `${n}a` }, { id: `${n}b` }], next: `c${n}` },
  });
  const log: string[] = [];
  const checkpoint = (cursor: string) => void log.push(cursor);
  for await (const { id } of new HttpClient({ urls: [url] }).feed({ checkpoint })) {
    if (log.push(id) === 4) break;
  }
  assert.deepEqual(log, ["2a", "2b", "c2", "4a"]);
});

test("aborting ends a feed that is waiting", async (t) => {
  const gateway = await FakeGateway.start(t, { http: () => "silence" });
  const stop = new AbortController();
  const next = new HttpClient({ urls: [gateway.url] }).feed({ signal: stop.signal }).next();
  await until("the request is held", () => gateway.seen("http").length);
  stop.abort();
  assert((await next).done);
});

test("a round tries the hint first and a failed URL last", () => {
  const endpoints = new Endpoints(["https://a", "https://b/", "https://c"], true);
  endpoints.failed("https://a");
  assert.deepEqual(
    [...endpoints.round(() => "https://c")],
    ["https://c", "https://b", "https://a"],
  );
});

test("an announced URL is ignored if it lacks TLS or discovery is off", () => {
  assert.equal(new Endpoints(["https://a"], true).learn("http://b"), undefined);
  assert.equal(new Endpoints(["https://a"], false).learn("https://b"), undefined);
});

test("pauses are spread over the whole range below the limit", () => {
  const backoff = new Backoff(1000);
  const tenths = new Set(Array.from({ length: 2000 }, () => Math.floor(backoff.next() / 100)));
  assert.deepEqual([...tenths].sort(), [0, 1, 2, 3, 4, 5, 6, 7, 8, 9]);
});

test("a request with a body follows MOVED", async (t) => {
  const home = await FakeGateway.start(t);
  const moved = problem("MOVED", 421, { home: { api: home.url } });
  const { url } = await FakeGateway.start(t, { http: () => moved });
  await new HttpClient({ urls: [url] }).call("put_record", { ...RECORD, value: "v" });
  assert.equal(home.seen("http").length, 1);
});
