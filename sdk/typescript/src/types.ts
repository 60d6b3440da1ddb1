import type { components, operations } from "./generated/schema.js";

export type Schemas = components["schemas"];

/** The `operationId` of a route. */
export type Operation = Exclude<keyof operations, "stream">;

type Json<T> = T extends { content: { "application/json": infer Body } } ? Body : never;
type IfAny<T> = [NonNullable<T>] extends [never] ? object : NonNullable<T>;

/** The path parameters, the query parameters and the body of a request, as one object. */
export type Args<O extends Operation> = O extends unknown
  ? IfAny<operations[O]["parameters"]["path"]> &
      IfAny<operations[O]["parameters"]["query"]> &
      IfAny<Json<operations[O]["requestBody"]>>
  : never;

export type Result<O extends Operation> = Json<operations[O]["responses"][200]>;

/** The uin of a user or of a group. */
export type Recipient = { to: string; group?: never } | { group: string; to?: never };

export type Content = ({ text: string } | { base64: string }) & { content_type?: string };

export interface ConnectOptions {
  /** The HTTP or HTTPS URLs of edges, gateways or nodes, in order of preference. */
  urls: readonly string[];
  /** A token, or a function that fetches a fresh one. Omit it if the cluster has no `[auth]`. */
  token?: string | (() => string | Promise<string>);
  /** If false, URLs that the cluster announces are not used. The default is true. */
  discover?: boolean;
  /** How long one attempt may take, beyond its `wait_ms`. The default is 12,000. */
  attemptMs?: number;
  /** How long a call is retried. The default is 30,000. Sync and the outbox never give up. */
  retryMs?: number;
  /** The longest pause between two rounds over the URLs. The default is 10,000. */
  backoffMaxMs?: number;
}
