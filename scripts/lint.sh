#!/bin/sh
# Looks for mistakes that compile: a few rules of our own, and cppcheck, if it is installed.
#
#   lint.sh [rules]    rules: only our own, which take no time; they are a test, too
set -eu
export LC_ALL=C.UTF-8  # a character is not a byte
cd "$(dirname "$0")/.."
if ! git rev-parse --is-inside-work-tree >/dev/null; then
  echo "lint: needs git to know which files are ours: skipped" >&2
  exit 77
fi

failed=0
complain() {
  echo "lint: $1" >&2
  failed=1
}

# Protocol code has no clock, randomness, or thread (docs/architecture.md). It is all of these folders but the
# drivers, so that a new file is protocol code until it is named here.
drivers='coordination/(blocking|call_queue|coordination_server|embedded_client|etcd_client|http_transfers)
quorum_queue/(local_grant_store|queue_keeper|queue_reader|queue_writer|replica_server|segment_pool|segment_scrubber)
replicator/relay_log
router/(account_maker|bootstrap|client|client_calls|client_impl|client_names|front_hub|gateway_host|http_front|pulse|region_coordination|region_host|shard_digester|snapshot_lender|store_flusher)'
protocol=$(git ls-files 'coordination/*.cc' 'coordination/*.h' 'quorum_queue/*.cc' 'quorum_queue/*.h' 'replicator/*.cc' 'replicator/*.h' 'router/*.cc' \
    'router/*.h' 'core/messaging/*.cc' 'core/messaging/*.h' |
  grep -vE '/(tests|example)/' | grep -vE "^($(echo "$drivers" | tr '\n' '|' | sed 's/|$//'))\.(cc|h)$")
for word in 'std::thread' 'std::mutex' '<random>' 'steady_clock::now' 'system_clock' 'getenv' 'SteadyNow('; do
  # shellcheck disable=SC2086  # a list of files
  if found=$(grep -nF -- "$word" $protocol); then complain "$word in protocol code:
$found"; fi
done

if found=$(git ls-files '*.h' | xargs grep -L '^#pragma once'); [ -n "$found" ]; then
  complain "headers without #pragma once: $found"
fi

# clang-format leaves comments alone, also long ones.
if found=$(git grep -nE '^.{101,}$' -- '*.h' '*.cc' | grep -v 'R"('); then
  complain "lines of more than 100 columns:
$found"
fi

if [ "${1:-}" = rules ]; then exit $failed; fi
if command -v cppcheck >/dev/null 2>&1; then
  # shellcheck disable=SC2046
  cppcheck --quiet --std=c++20 --language=c++ --enable=warning,portability --inline-suppr --error-exitcode=1 \
    --suppress=preprocessorErrorDirective --suppress=syntaxError --suppress=unknownMacro \
    --suppress=internalAstError --suppress=accessMoved --suppress=constStatement -I . -j 2 \
    $(git ls-files '*.cc') || failed=1
else
  echo "lint: cppcheck is not installed: skipped" >&2
fi
exit $failed
