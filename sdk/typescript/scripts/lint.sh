#!/bin/sh
# Checks the OpenAPI file, the generated files, the SDK and its examples. Run it as `npm run lint`.
set -eu
REDOCLY_TELEMETRY=off REDOCLY_SUPPRESS_UPDATE_NOTICE=true redocly lint ../../docs/openapi.yaml
node scripts/generate.js --check
prettier --config package.json --check . ../../examples/web-chat ../../examples/feed-consumer
cd ../..  # ESLint sees only the files below its working directory.
eslint --config sdk/typescript/eslint.config.js sdk/typescript examples
