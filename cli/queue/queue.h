// What the verbs of `homeport queue` share: names of streams, the replicas of a region, and asking
// them directly, so that everything works while the daemon is down.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cli/common/verbs.h"
#include "daemon/failover/ask_replicas.h"
#include "quorum_queue/client/queue_endpoint.h"

namespace homeport::cli {

// A stream as people name it, region/shard, as in "sh/3".
struct NamedStream {
  const core::RegionConfig* region = nullptr;
  core::StreamId id;
  std::string name;
};
// Returns a name such as "sh/3", or "sh/3-relay" for a relay stream. ParseStream accepts both.
std::string NameOfStream(std::string_view region, core::StreamId stream);
// kBadRequest says what is wrong with it.
Result<NamedStream> ParseStream(const ClusterConfig& config, std::string_view name);

using router::AskReplicas;
using router::ReplicasOf;

// "1", "2", "3" of group 1: as replicas are numbered in directories, logs and options.
size_t ReplicaNumber(quorum_queue::ReplicaSlot slot);

// --timeout, or so many seconds.
core::Duration TimeoutOf(const Globals& globals, std::chrono::seconds otherwise);

// ---- the verbs
void AddQueueStatus(CommandLine& line, flags::App* noun);
void AddQueueInspect(CommandLine& line, flags::App* noun);
void AddQueueDump(CommandLine& line, flags::App* noun);
void AddQueueGroup(CommandLine& line, flags::App* queue);

}  // namespace homeport::cli
