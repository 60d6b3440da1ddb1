// One device with an IndexedDbStore. It reads its task as JSON, and prints its result as JSON.
//
//   node device.mjs SDK_DIR record   Syncs a new store, fills the outbox offline, and dumps it.
//   node device.mjs SDK_DIR resume   Opens a dump, and goes online until the outbox has arrived.
import { createRequire } from "node:module";
import { json } from "node:stream/consumers";

const [sdk, action] = process.argv.slice(2);
createRequire(`${sdk}/`)("fake-indexeddb/auto");
const { ChatClient, IndexedDbStore } = await import(`${sdk}/dist/node.js`);
const { url, token, user, peers, databases } = await json(process.stdin);

function resultOf(request) {
  return new Promise((resolve, reject) => {
    request.onsuccess = () => resolve(request.result);
    request.onerror = () => reject(request.error);
  });
}

/** Reads IndexedDB without the SDK, so that the dump also has the layout. */
async function dump({ name, version }) {
  const database = await resultOf(indexedDB.open(name));
  const stores = {};
  for (const store of database.objectStoreNames) {
    const rows = database.transaction(store).objectStore(store);
    const [keys, values] = await Promise.all([rows.getAllKeys(), rows.getAll()].map(resultOf));
    stores[store] = keys.map((key, index) => [key, values[index]]);
  }
  return { name, version, stores };
}

async function load({ name, version, stores }) {
  const request = indexedDB.open(name, version);
  request.onupgradeneeded = () => {
    for (const [store, rows] of Object.entries(stores)) {
      const created = request.result.createObjectStore(store);
      for (const [key, value] of rows) created.put(value, key);
    }
  };
  (await resultOf(request)).close();
}

/** Returns what an application shows before it connects. */
async function offlineView(client) {
  const view = { pending: client.pending };
  for (const peer of peers) view[peer] = await client.messages(peer);
  for (const table of ["device", "account", "contacts", "conversations", "memberships"])
    view[table] = await client.store.list(table);
  return view;
}

/** Goes online until a new message has come back through sync, and returns that message's key. */
async function roundTrip(client, text) {
  const key = await client.send({ to: peers[0] }, { text });
  await new Promise((resolve, reject) => {
    client.on("message", (message) => message.key === key && resolve());
    client.on("failed", (_, error) => reject(error));
    client.on("status", ({ error }) => error && console.error(error.message));
    client.start();
  });
  await client.flush();
  await client.close();
  return key;
}

async function record(options) {
  const key = await roundTrip(await ChatClient.open(options), "sent online");
  const client = await ChatClient.open(options);
  await client.edit(key, { text: "edited offline" });
  await client.send({ to: peers[0] }, { text: "sent offline", content_type: "text/plain" });
  await client.recall(await client.send({ to: peers[0] }, { text: "recalled offline" }));
  await client.markRead((await client.messages(peers[0])).findLast((one) => one.sender !== user));
  const view = await offlineView(client);
  return {
    user,
    peers,
    view,
    databases: await Promise.all((await indexedDB.databases()).map(dump)),
  };
}

async function resume(options) {
  const client = await ChatClient.open(options);
  const view = await offlineView(client);
  const announced = [];
  client.on("message", (message) => announced.push(message.key));
  const key = await roundTrip(client, "resumed");
  return { view, announced, key };
}

await Promise.all((databases ?? []).map(load));
const options = { urls: [url], token, user, store: await IndexedDbStore.open("chat") };
console.log(JSON.stringify(await { record, resume }[action](options)));
options.store.close();
