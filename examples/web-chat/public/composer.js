/** @import { ChatClient, ChatMessage, Recipient } from "@homeport/client" */
import { byId, inputById, onSubmit } from "./dom.js";

/** The input line, which writes a new message or edits an earlier one. */
export class Composer {
  #draft = inputById("draft");
  /** @type {ChatMessage | undefined} */
  #editing;

  /**
   * @param {ChatClient} client
   * @param {Recipient} recipient
   * @param {() => void} onQueued
   */
  constructor(client, recipient, onQueued) {
    this.#draft.oninput = () => client.setTyping(recipient, this.#draft.value !== "");
    byId("cancel").onclick = () => this.begin();
    onSubmit("composer", async () => {
      const text = this.#draft.value.trim();
      if (!text) return;
      const key = this.#editing?.key;
      this.begin();
      client.setTyping(recipient, false);
      await (key ? client.edit(key, { text }) : client.send(recipient, { text }));
      onQueued();
    });
    this.begin();
  }

  /** @param {ChatMessage} [editing] The message to edit. Without it, a new one begins. */
  begin(editing) {
    this.#editing = editing;
    this.#draft.value = editing?.text ?? "";
    this.#draft.focus();
    byId("cancel").hidden = !editing;
    byId("submit").textContent = editing ? "Save" : "Send";
  }
}
