export { ChatClient, type ChatOptions } from "./chat_client.js";
export { HomeportError } from "./errors.js";
export type { ChatEvents, Status } from "./events.js";
export type { components, operations, paths } from "./generated/schema.js";
export { HttpClient, type CallOptions, type FeedOptions } from "./http_client.js";
export { IndexedDbStore } from "./indexeddb_store.js";
export { MemoryStore } from "./memory_store.js";
export {
  comparePositions,
  inReadingOrder,
  supersedes,
  type ChatMessage,
  type KeptNotice,
} from "./messages.js";
export { randomId } from "./platform.js";
export type { DeviceState, OutboxEntry, Range, Store, Table, Tables, Write } from "./store.js";
export type {
  Args,
  ConnectOptions,
  Content,
  Operation,
  Recipient,
  Result,
  Schemas,
} from "./types.js";
