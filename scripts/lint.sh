#!/bin/sh
# Checks the few rules of our own that hold for every C++ file. scripts/check_layers.py checks the
# layers, and scripts/lint.py runs the linters.
set -eu
export LC_ALL=C.UTF-8  # a character is not a byte
cd "$(dirname "$0")/.."
if ! git rev-parse --is-inside-work-tree >/dev/null; then
  echo "lint: needs git to know which files are ours: skipped" >&2
  exit 77
fi

no_recordings=':!tests/compat/7e245da'
failed=0
complain() {
  echo "lint: $1" >&2
  failed=1
}

if found=$(git ls-files '*.h' "$no_recordings" | xargs grep -L '^#pragma once'); [ -n "$found" ]; then
  complain "headers without #pragma once: $found"
fi

# clang-format leaves comments alone, also long ones.
if found=$(git grep -nE '^.{101,}$' -- '*.h' '*.cc' "$no_recordings" | grep -v 'R"('); then
  complain "lines of more than 100 columns:
$found"
fi
exit $failed
