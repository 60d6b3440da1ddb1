// What a region and its driver tell one another about takeovers: the driver hands in all that the
// coordination store says, and carries answers there; regions fetch entries of the dead from one
// another.
//
// Events and effects of region.h. docs/internals/failover.md.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/ids.h"
#include "core/messaging/failover/takeover_attempt.h"
#include "core/time.h"
#include "quorum_queue/protocol/messages.h"

namespace homeport::replicator {

struct TakeoverOptions {
  // The streams of the dead are pulled on until nothing has come for so long: what their replicas
  // still give is not lost. Silence before the attempt counts, once it was three times as long:
  // then each replica was asked.
  core::Duration quiet = std::chrono::seconds(2);
  core::Duration drain_max = std::chrono::seconds(30);  // but no longer than this
  core::Duration tell_every = std::chrono::seconds(2);
};

// ---- events

// A state that the coordination store goes through: in order, also repeated; none is left out
// after which more is committed than was before, for each holds all that is.
struct TakeoverStateKnown {
  core::TakeoverState state;
};
// Answer to FetchRelay: entries from the asked seq on, in order. Empty: that region has none, or it
// could not be asked.
struct RelayFetched {
  core::StreamId stream;
  core::Seq from;  // as it was asked for
  quorum_queue::EntryRun run;
};

// ---- effects

// This region pulls nothing of the dead any more, and has their streams up to here on its disk: one
// position per dead stream, ascending. Told again now and then until the state moves on.
struct AnswerTakeover {
  uint64_t attempt = 0;
  std::vector<core::Cut> positions;
};
// This region has on its disk everything up to the attempt's cuts. Told again, as an answer is.
struct ConfirmTakeover {
  uint64_t attempt = 0;
};
// Ask region `at` for raw entries of its relay log, from `from` on: it serves what it has on its
// disk. Each is answered by one RelayFetched; one at a time per stream.
struct FetchRelay {
  core::Incarnation at;
  core::StreamId stream;
  core::Seq from;
};

// ---- status

// A role of a dead region that this one plays: what was addressed to the dead is consumed here.
struct RoleStatus {
  core::Incarnation dead;
  bool ready = false;  // all shards know what the dead had not consumed
};
// What a dead region had beyond the cut, as its heir has read it.
struct TailStatus {
  core::StreamId stream;
  core::Seq reconciled;  // up to here, and what followed from it is done; at least the cut
  core::Seq committed;   // its end, as its replicas say; 0: none has answered
  bool operator==(const TailStatus&) const = default;
};
struct TakeoverStatus {
  uint32_t known = 0;                   // how many takeovers this region acts by
  uint64_t attempt = 0;                 // the one that it takes part in; 0: none
  std::vector<core::Incarnation> dead;  // of the attempt: nothing of them is pulled
  std::string waits_for;                // "its store to be flushed", ...; empty: for the others
  std::vector<core::Cut> missing;       // dead streams that are applied here, and end below the cut
  std::vector<RoleStatus> roles;
  std::vector<TailStatus> tails;  // by stream
};

}  // namespace homeport::replicator
