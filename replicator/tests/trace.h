// A readable history of a simulated world, for finding out why a seed fails. With HOMEPORT_TRACE=1
// the world prints every appended entry and every failover to stdout. Filter the output by a uin or
// a handle.
#pragma once

#include "core/messaging/values/takeover.h"
#include "core/status.h"
#include "core/time.h"
#include "quorum_queue/protocol/messages.h"

namespace homeport::replicator {

// Prints the rows and intents of each entry in `append`. An entry that is never committed appears
// too, so a position may be printed again under a later writer.
void TraceAppend(core::Instant now, const quorum_queue::Append& append);
void TraceTakeover(core::Instant now, const core::Takeover& takeover);
// Prints why `region` refused a command that will be retried.
void TraceRetry(core::Instant now, size_t region, const core::Status& why);

}  // namespace homeport::replicator
