/** @import { Peer } from "./thread.js" */
import { ChatClient, IndexedDbStore, MemoryStore } from "@homeport/client";
import { describeCluster, findOrCreate } from "./accounts.js";
import { urls } from "./config.js";
import { ConversationList } from "./conversation_list.js";
import { byId, inputById, onSubmit, showError } from "./dom.js";
import { describeNotice } from "./format.js";
import { Thread } from "./thread.js";

/**
 * @param {string} cluster
 * @param {string} user
 */
async function openClient(cluster, user) {
  // A second tab cannot share the database, so it syncs into memory as the anonymous device.
  const storage = await IndexedDbStore.open(`chat/${cluster}/${user}`).then(
    (store) => ({ store, deviceName: "web chat" }),
    () => ({ store: new MemoryStore(), device: 0 }),
  );
  return ChatClient.open({ urls, user, backoffMaxMs: 3000, ...storage });
}

/** @param {ChatClient} client */
async function showStatus(client) {
  const home = (await client.store.get("account", "self"))?.account?.home;
  const { status } = client;
  const texts = {
    online: `Connected · home ${home}`,
    connecting: "Reconnecting…",
    closed: "Signed out",
  };
  byId("app").dataset.state = status.state;
  byId("status").textContent = texts[status.state];
  if (status.state === "closed") showError(status.error);
}

/**
 * Looks up a user, or joins a room if the name starts with "#".
 * @param {ChatClient} client
 * @param {string} name
 * @returns {Promise<Peer>}
 */
async function findPeer(client, name) {
  if (name.startsWith("#")) {
    const group = await findOrCreate("group", name.slice(1));
    await client.http.call("join", { group, user: client.user });
    return { uin: group, kind: "group", title: name.slice(1) };
  }
  const { account } = await client.http.call("find", { kind: "user", name });
  if (!account) throw new Error(`There is no user named ${name}.`);
  return { uin: account.uin, kind: "user", title: name };
}

/** @param {ChatClient} client */
function showChat(client) {
  const list = new ConversationList(client, select);
  /** @type {Thread | undefined} */
  let thread;

  /** @param {Peer} [peer] */
  function select(peer) {
    byId("app").classList.toggle("talking", peer !== undefined);
    thread?.close();
    thread = peer && new Thread(client, peer);
    list.highlight(peer?.uin);
  }

  byId("back").onclick = () => select();
  onSubmit("find", async () => {
    select(await findPeer(client, inputById("find-name").value.trim()));
    inputById("find-name").value = "";
  });
  client.on("status", () => showStatus(client));
  client.on("account", () => showStatus(client));
  client.on("failed", ({ operation }, error) => {
    if (operation !== "mark_read") showError(error);
  });
  client.on("undelivered", (notice) => {
    if (notice.to !== thread?.peer.uin) showError(new Error(describeNotice(notice)));
  });
  client.start();
  byId("app").hidden = false;
}

async function main() {
  const { user: name, home } = Object.fromEntries(new URLSearchParams(location.search));
  const { cluster, regions } = await describeCluster();
  byId("regions").append(...regions.map(({ region }) => new Option(region)));
  if (!name) return;
  byId("me").textContent = name;
  document.title = `${name} · Homeport chat`;
  showChat(await openClient(cluster, await findOrCreate("user", name, home)));
}

await main().catch(showError);
byId("sign-in").hidden = !byId("app").hidden;
