// In a real product, a backend with a service token does what this file does, and signs users in.
import { HttpClient } from "@homeport/client";
import { urls } from "./config.js";

const service = new HttpClient({ urls });

export function describeCluster() {
  return service.call("hello", {});
}

/**
 * Returns the uin of an account, which is created if it does not exist.
 * @param {"user" | "group"} kind
 * @param {string} name
 * @param {string} [home]
 */
export async function findOrCreate(kind, name, home) {
  const { account } = await service.call("find", { kind, name });
  if (account) return account.uin;
  const created = await service.call("create", { kind, name, home });
  if ("account" in created && created.account) return created.account.uin;
  throw new Error(`The account ${name} could not be created.`);
}
