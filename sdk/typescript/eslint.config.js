import { fileURLToPath } from "node:url";
import js from "@eslint/js";
import ts from "typescript-eslint";

const project = fileURLToPath(new URL("tsconfig.json", import.meta.url));
const testCalls = [{ from: "package", package: "node:test", name: "test" }];

export default ts.config(
  { ignores: ["**/build", "**/dist", "**/generated"] },
  js.configs.recommended,
  { rules: { "no-undef": "off", eqeqeq: "error" } }, // The compiler knows the globals.
  {
    files: ["**/*.ts"],
    extends: [ts.configs.recommendedTypeChecked],
    languageOptions: { parserOptions: { project } },
    rules: {
      "@typescript-eslint/no-floating-promises": ["error", { allowForKnownSafeCalls: testCalls }],
    },
  },
);
