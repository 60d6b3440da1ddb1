/** @import { ChatClient, Schemas } from "@homeport/client" */
/** @import { Peer } from "./thread.js" */
import { byId, element, showError, updateChildren } from "./dom.js";
import { nameOf, textOf, timeOf } from "./format.js";

const PAGE = 30;

/** The conversation list. The server orders it and counts unread messages. */
export class ConversationList {
  /** @type {Schemas["ListedConversation"][]} */
  #rows = [];
  #wanted = PAGE;
  #selected = "";
  #isStale = false;
  #isLoading = false;

  /**
   * @param {ChatClient} client
   * @param {(peer: Peer) => void} onSelect
   */
  constructor(client, onSelect) {
    this.client = client;
    this.onSelect = onSelect;
    for (const event of /** @type {const} */ (["status", "message", "update", "conversation"])) {
      client.on(event, () => this.#refresh());
    }
    byId("more").onclick = () => {
      this.#wanted += PAGE;
      this.#refresh();
    };
  }

  highlight(uin = "") {
    this.#selected = uin;
    this.#render();
  }

  /** Reloads the list. All changes that arrive during one load cause only one more. */
  async #refresh() {
    this.#isStale = true;
    if (this.#isLoading) return;
    this.#isLoading = true;
    while (this.#isStale && this.client.status.state === "online") {
      this.#isStale = false;
      await this.#load().catch((error) => error.transient || showError(error));
    }
    this.#isLoading = false;
  }

  async #load() {
    let page = await this.client.conversations({ limit: PAGE });
    const rows = page.conversations;
    while (page.next && rows.length < this.#wanted) {
      page = await this.client.conversations({ limit: PAGE, before: page.next });
      rows.push(...page.conversations);
    }
    this.#rows = rows;
    byId("more").hidden = !page.next;
    this.#render();
  }

  #render() {
    updateChildren(
      byId("conversations"),
      this.#rows.map((row) => this.#button(row)),
    );
  }

  /** @param {Schemas["ListedConversation"]} row */
  #button({ with: uin, with_name, kind, unread, last_message, ...row }) {
    const title = nameOf(row.title || with_name);
    const avatar = element("span", "avatar", kind === "group" ? "#" : ([...title][0] ?? ""));
    avatar.style.setProperty("--hue", String(title.charCodeAt(0) * 137));
    const button = element(
      "button",
      "conversation",
      avatar,
      element("bdi", "name", title),
      element("small", "", timeOf(last_message)),
      element("bdi", "preview", textOf(last_message)),
    );
    if (unread > 0) button.append(element("span", "unread", String(unread)));
    button.dataset.uin = uin;
    button.setAttribute("aria-current", String(uin === this.#selected));
    button.onclick = () => this.onSelect({ uin, kind, title });
    return button;
  }
}
