// The form in which a gateway sends relayed entries to another region during a failover.
#pragma once

#include <string>

#include "quorum_queue/replica/log_record.h"
#include "router/wire/wire.h"

namespace homeport::router {

// Returns the entries as a record of the relay log, or an empty response if there are none.
inline RelayEntriesAnswer RelayAnswerOf(core::StreamId stream, const quorum_queue::EntryRun& run) {
  if (run.empty()) return {};
  return {quorum_queue::EncodeLogRecord(quorum_queue::Relay{stream, run}),
          std::string(run.body.view())};
}

}  // namespace homeport::router
