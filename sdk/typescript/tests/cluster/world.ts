// What the programs in this folder share. tests/e2e/sdk_test.py runs them on real clusters.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { HttpClient, type ConnectOptions } from "../../src/node.js";

interface Settings {
  urls: string[];
  /** The command that prints a token, if the cluster needs tokens. */
  issuer?: [string, ...string[]];
}

const { urls, issuer } = JSON.parse(process.argv[2] ?? "") as Settings;

export function accessAs(...identity: string[]): ConnectOptions {
  const options = { urls, backoffMaxMs: 1000, retryMs: 90_000 };
  if (!issuer) return options;
  const [program, ...args] = [...issuer, ...identity];
  return {
    ...options,
    token: async () => (await promisify(execFile)(program, args)).stdout.trim(),
  };
}

export const service = new HttpClient(accessAs("--service"));

export async function createUser(name: string, home: string): Promise<string> {
  const created = await service.call("create", { kind: "user", name, home });
  assert("account" in created && created.account);
  return created.account.uin;
}

export async function createGroup(owner: string, member: string): Promise<string> {
  const created = await service.call("create_group", { name: "team", home: "sh", owner });
  assert("account" in created && created.account);
  await service.call("add_member", { group: created.account.uin, by: owner, user: member });
  return created.account.uin;
}
