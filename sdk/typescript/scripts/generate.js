// Writes src/generated from docs/openapi.yaml. With --check, fails if those files are out of date.
import { readFile, writeFile } from "node:fs/promises";
import openapiTS, { astToString } from "openapi-typescript";
import { parse } from "yaml";

const SOURCE = new URL("../../../docs/openapi.yaml", import.meta.url);
const HEADER = "// Generated from docs/openapi.yaml by `npm run generate`. Do not edit.\n\n";

/** Returns whether a repeat of the operation needs a key that its caller may leave out. */
function hasOptionalKey(file, operation) {
  const reference = operation.requestBody?.content["application/json"].schema.$ref;
  const body = file.components.schemas[reference?.split("/").pop()];
  if (body?.properties.client_message_id) return !body.required.includes("client_message_id");
  return (operation.parameters ?? []).some(({ $ref }) => $ref?.endsWith("/Once"));
}

function routeTable(file) {
  const rows = Object.entries(file.paths).flatMap(([path, methods]) =>
    Object.entries(methods).map(([method, operation]) => {
      const route = { method: method.toUpperCase(), path, keyed: hasOptionalKey(file, operation) };
      return `  ${operation.operationId}: ${JSON.stringify(route)},\n`;
    }),
  );
  return `export const routes = {\n${rows.join("")}};\n`;
}

const outputs = {
  "schema.ts": astToString(await openapiTS(SOURCE)),
  "routes.ts": routeTable(parse(await readFile(SOURCE, "utf8"))),
};
for (const [name, text] of Object.entries(outputs)) {
  const target = new URL(`../src/generated/${name}`, import.meta.url);
  if (!process.argv.includes("--check")) {
    await writeFile(target, HEADER + text);
  } else if ((await readFile(target, "utf8")) !== HEADER + text) {
    console.error(`src/generated/${name} is out of date: run npm run generate in sdk/typescript`);
    process.exitCode = 1;
  }
}
