import "fake-indexeddb/auto";
import assert from "node:assert/strict";
import { test } from "node:test";
import { IndexedDbStore, MemoryStore, randomId, type Store, type Write } from "../src/node.js";

const row = (key: string, value?: string): Write => ({ table: "timeline", key, value });
const stores: Record<string, () => Promise<Store>> = {
  MemoryStore: () => Promise.resolve(new MemoryStore()),
  IndexedDbStore: () => IndexedDbStore.open(randomId()),
};

for (const [name, open] of Object.entries(stores)) {
  test(`${name} lists a prefix of one table in key order`, async () => {
    const store = await open();
    await store.commit([row("1/c", "C"), row("1/a", "A"), row("1/b", "B"), row("11/a", "other")]);
    await store.commit([row("1/b"), { table: "senders", key: "1/z", value: "other" }]);
    const list = async (last?: number) =>
      (await store.list("timeline", { prefix: "1/", last })).flat();
    assert.deepEqual(await list(), ["1/a", "A", "1/c", "C"]);
    assert.deepEqual(await list(1), ["1/c", "C"]);
    assert.deepEqual(await list(0), []);
  });

  test(`${name} applies nothing of a commit that fails`, async () => {
    const store = await open();
    const unstorable = Symbol() as unknown as string;
    await assert.rejects(async () => store.commit([row("a", "A"), row("b", unstorable)]));
    assert.equal(await store.get("timeline", "a"), undefined);
  });
}
