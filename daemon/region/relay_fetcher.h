// RelayFetcher: asks gateways of other regions for entries of their relay logs, which a takeover
// needs (docs/internals/failover.md). With the cluster's secret, as operators give orders.
//
// Each question is answered once: with nothing when that region has no such entry, or says nothing
// in time. Connects to a region when it is first asked. Used by the region's thread.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "core/config/config.h"
#include "core/messaging/values/snapshot.h"
#include "core/net/socket.h"
#include "core/time.h"
#include "replicator/takeover_events.h"
#include "router/client/region_link.h"
#include "router/nodes/relay_answer.h"

namespace homeport::router {

class RelayFetcher {
 public:
  // `context` and `config` outlive it.
  RelayFetcher(core::Context& context, const core::ClusterConfig* config, core::Incarnation self);

  // True: there is a new socket, so AddTo must be called for a new poller.
  bool Ask(core::Instant now, const replicator::FetchRelay& wanted);
  void AddTo(core::Poller* poller) const;
  // Like AddTo, and also adds every socket that is opened later. `poller` must outlive its use.
  void KeepAddingTo(core::Poller* poller);
  std::vector<replicator::RelayFetched> Take(core::Instant now);
  std::optional<core::Instant> NextDeadline() const;

 private:
  struct Question {
    replicator::FetchRelay wanted;
    core::Instant deadline;
  };
  void Send(uint64_t number, const replicator::FetchRelay& wanted);

  core::Context& context_;
  const core::ClusterConfig* config_;
  const core::Incarnation self_;
  const core::SnapshotKey key_;
  std::map<core::Incarnation, std::unique_ptr<RegionLink>> links_;
  core::Poller* poller_ = nullptr;
  std::map<uint64_t, Question> questions_;  // by number; their deadlines ascend with it
  uint64_t last_number_ = 0;
};

// Reverses RelayAnswerOf. An empty answer is an empty run; kCorrupt when it is no record of entries
// of `stream` from `from` on, whole and with their
// checksum.
core::Result<quorum_queue::EntryRun> RunOfRelayAnswer(const RelayEntriesAnswer& answer,
                                                      core::StreamId stream, core::Seq from);

}  // namespace homeport::router
