// Serves the page, the SDK and the cluster's URLs. Chat traffic does not pass through here.
import { createHash } from "node:crypto";
import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { createServer } from "node:http";
import { createRequire } from "node:module";
import { pathToFileURL } from "node:url";

const PUBLIC = new URL("public/", import.meta.url);
const SDK = pathToFileURL(createRequire(import.meta.url).resolve("@homeport/client"));
const FILE = /^\/(sdk\/)?((?:\w+\/)?\w+\.(html|css|js))$/;

/** Returns a policy that allows no inline script except the import map. */
async function securityPolicy() {
  const page = await readFile(new URL("index.html", PUBLIC), "utf8");
  const importMap = /<script type="importmap">([^<]*)</.exec(page)?.[1] ?? "";
  const hash = createHash("sha256").update(importMap).digest("base64");
  return `default-src 'self'; script-src 'self' 'sha256-${hash}'; img-src data:; connect-src * ws:`;
}

/**
 * Listens on a free loopback port, and returns the server and its origin.
 * @param {string[]} urls The cluster's API URLs, which are read at each request.
 */
export async function serve(urls) {
  const policy = await securityPolicy();
  const server = createServer(async (request, response) => {
    const [path = ""] = (request.url ?? "").split("?");
    if (path === "/config.js") {
      response.setHeader("Content-Type", "text/javascript");
      return response.end(`export const urls = ${JSON.stringify(urls)};\n`);
    }
    const [, inSdk, name, suffix] = FILE.exec(path === "/" ? "/index.html" : path) ?? [];
    const body = name && (await readFile(new URL(name, inSdk ? SDK : PUBLIC)).catch(() => null));
    if (!body) return response.writeHead(404).end();
    response.setHeader("Content-Type", `text/${suffix === "js" ? "javascript" : suffix}`);
    response.setHeader("Content-Security-Policy", policy);
    response.end(body);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = /** @type {import("node:net").AddressInfo} */ (server.address());
  return { server, origin: `http://127.0.0.1:${port}` };
}
