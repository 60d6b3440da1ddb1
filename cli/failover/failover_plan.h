// FailoverPlan: what would be missing if a region were taken over now, by all that can be asked.
// Pure. docs/internals/failover.md, docs/operate/operations.md.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "core/ids.h"
#include "core/json.h"
#include "daemon/failover/dead_region.h"
#include "router/wire/views.h"

namespace homeport::cli {

using router::DeadRegion;

struct FailoverFacts {
  std::vector<DeadRegion> dead;
  std::string heir;
  std::vector<router::RegionReport> live;                   // that answer; the heir is among them
  std::map<core::ShardId, std::vector<std::string>> users;  // names of those at home in the dead
  int64_t now_ms = 0;
};

struct ShardPlan {
  core::StreamId stream;
  std::string name;      // "sh/3"
  uint64_t heir = 0;     // applied there
  uint64_t highest = 0;  // applied by a live region: what the others are filled up to
  std::string highest_at;
  uint64_t committed = 0;  // the highest that anybody knows of
  uint64_t missing() const { return committed > highest ? committed - highest : 0; }
  // From when the last entry that is there was written to the last word of the stream; 0: none is
  // known to be missing.
  double seconds = 0;
  uint64_t users = 0;  // whose entries may be among the missing ones
};
struct FailoverPlan {
  std::vector<ShardPlan> shards;
  uint64_t missing = 0;
  double seconds = 0;
  std::vector<std::string> users;  // of shards that miss something; sorted
  // Since a live region heard of the dead last; what was committed after that nobody can tell.
  // Below 0: never.
  double silent_s = -1;
  bool drains_first = false;  // its replicas give what is missing
  std::vector<std::string> remarks;
};
FailoverPlan MakeFailoverPlan(const FailoverFacts& facts);

core::Json ToJson(const FailoverFacts& facts, const FailoverPlan& plan);
void Print(const FailoverFacts& facts, const FailoverPlan& plan);

}  // namespace homeport::cli
