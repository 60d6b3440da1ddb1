// Prints one line for each change in a cluster, and resumes where it stopped. See README.md.
import { existsSync } from "node:fs";
import { open, readFile, rename } from "node:fs/promises";
import { parseArgs } from "node:util";
import { HttpClient } from "@homeport/client";

const USAGE = "usage: consumer.js --cursor-file FILE [--token-file FILE] [--no-follow] URL...";

/** @param {import("@homeport/client").Schemas["FeedEvent"]} event */
function describe({ type, data }) {
  switch (type) {
    case "message.created":
    case "message.edited":
    case "message.recalled":
      return `${data.sender} to ${data.subject}: ${JSON.stringify(data.message?.text ?? null)}`;
    case "member.added":
    case "member.removed":
      return `user ${data.user} in group ${data.subject}`;
    case "record.put":
    case "record.deleted":
      return `user ${data.subject}: ${JSON.stringify([data.table, data.key])}`;
    case "feed.gap":
      return `missed entries ${data.first_entry} to ${data.last_entry} of ${data.region}/${data.shard}`;
    default:
      return `${data.kind} ${data.subject}`;
  }
}

/**
 * Replaces a file so that a crash leaves either the old or the new text.
 * @param {string} path
 * @param {string} text
 */
async function replaceFile(path, text) {
  const file = await open(`${path}.new`, "w");
  await file.writeFile(text);
  await file.sync();
  await file.close();
  await rename(`${path}.new`, path);
}

async function main() {
  const { values, positionals: urls } = parseArgs({
    allowPositionals: true,
    options: {
      "cursor-file": { type: "string" },
      "token-file": { type: "string" },
      "no-follow": { type: "boolean" },
    },
  });
  const { "cursor-file": cursorFile, "token-file": tokenFile } = values;
  if (!cursorFile || urls.length === 0) throw new Error(USAGE);

  const stop = new AbortController();
  for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => stop.abort());
  const token = tokenFile ? async () => (await readFile(tokenFile, "utf8")).trim() : undefined;
  const feed = new HttpClient({ urls, token }).feed({
    cursor: existsSync(cursorFile) ? await readFile(cursorFile, "utf8") : undefined,
    checkpoint: (cursor) => replaceFile(cursorFile, cursor),
    follow: !values["no-follow"],
    signal: stop.signal,
    onRetry: (error) => console.error(`retrying after ${error.message}`),
  });
  // An event can arrive twice. A consumer with side effects uses its id as an idempotency key.
  for await (const event of feed) console.log(event.id, event.type, describe(event));
}

main().catch((error) => {
  console.error(error.message);
  process.exitCode = 1;
});
