// Runs the web chat on a new local cluster until it is interrupted. See README.md.
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs, promisify } from "node:util";
import { serve } from "./server.js";

const { values: flags } = parseArgs({
  options: { data: { type: "string" }, nodes: { type: "string" }, open: { type: "boolean" } },
});
const program = join(process.env.HOMEPORT_BIN ?? "", "homeport");
const data = flags.data ?? (await mkdtemp(join(tmpdir(), "homeport-chat-")));

/** @param {string[]} args */
function homeport(...args) {
  return promisify(execFile)(program, ["--data", data, ...args]);
}

/**
 * Creates a cluster that accepts requests from the page, and returns its API URLs.
 * @param {string} origin
 */
async function createCluster(origin) {
  await homeport("init", "--regions", "sh,hk", "--shards", "3", "--nodes", flags.nodes ?? "3");
  const file = join(data, "cluster.toml");
  const config = await readFile(file, "utf8");
  await writeFile(file, `api_origins = "${origin}"\n${config}`);
  return new Set([...config.matchAll(/^api = "(.+)"$/gm)].map((match) => `http://${match[1]}`));
}

async function createAccounts() {
  for (const [name, home] of Object.entries({ alice: "sh", bob: "hk", carol: "hk" })) {
    await homeport("user", "create", name, "--home", home);
  }
  await homeport(
    "group",
    "create",
    "crew",
    "--home",
    "hk",
    "--owner",
    "carol",
    "--title",
    "Launch crew",
  );
  for (const name of ["alice", "bob"]) {
    await homeport("group", "join", "crew", "--user", name);
    await homeport("send", "--from", "carol", "--to", name, `Welcome aboard, ${name}!`);
  }
  await homeport("send", "--from", "carol", "--group", "crew", "The failover drill is today.");
}

/** @param {string} origin */
function announce(origin) {
  console.log(`Open these in two windows:
  ${origin}/?user=alice
  ${origin}/?user=bob
Keep talking while you break things:
  ${program} --data ${data} zone kill sh/a
  ${program} --data ${data} region kill sh
  ${program} --data ${data} region failover apply sh --to hk --confirm=sh
Press Ctrl-C to stop.`);
  if (!flags.open) return;
  const opener = spawn("xdg-open", [`${origin}/?user=alice`], { stdio: "ignore", detached: true });
  opener.on("error", () => {}).unref(); // Without a desktop, the printed links are enough.
}

async function main() {
  const interrupted = Promise.race(
    ["SIGINT", "SIGTERM", "SIGHUP"].map((name) => once(process, name)),
  );
  /** @type {string[]} */
  const urls = [];
  const { server, origin } = await serve(urls);
  try {
    console.error("Starting the regions sh and hk...");
    urls.push(...(await createCluster(origin)));
    await homeport("up", "--detach", ...(flags.nodes === "0" ? [] : ["--processes"]));
    await createAccounts();
    announce(origin);
    await interrupted;
  } finally {
    server.close();
    server.closeAllConnections();
    if (urls.length > 0) await homeport("down");
    if (!flags.data) await rm(data, { recursive: true });
  }
}

main().catch((error) => {
  console.error(error.message);
  process.exitCode = 1;
});
