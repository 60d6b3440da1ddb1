#!/bin/sh
# Installs the dependencies, builds the SDK and its tests, and links the examples to it. It changes
# nothing if all of that is current, so tests that run side by side may each call it.
set -eu
cd "$(dirname "$0")/.."
exec 9<.
flock 9

[ node_modules/.package-lock.json -nt package-lock.json ] || npm ci --ignore-scripts --prefer-offline

sources=$(find src tests ./*.json -type f | LC_ALL=C sort | xargs sha256sum | sha256sum)
if [ ! -d dist ] || [ "$sources" != "$(cat build/sources 2>/dev/null)" ]; then
  rm -rf build dist
  npm run --silent build
  npm run --silent build:tests
  echo "$sources" >build/sources
fi

cd ../../examples
[ -e node_modules/@homeport/client ] || npm install --silent --ignore-scripts
