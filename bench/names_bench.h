// The benchmark of unique names and ids: claims through a running cluster, each of a name of its
// own; ids in blocks, and out of a block.
//
// A claim counts when its owner's home has written it.
#pragma once

#include <cstddef>
#include <string>

#include "bench/message_traffic.h"
#include "core/config/config.h"
#include "core/status.h"

namespace homeport::bench {

struct NamesBenchOptions {
  core::ClusterConfig config;  // of a running cluster
  std::string region;          // home of the users, and where the client connects
  std::string at;              // only names whose partition was born there; empty: any
  size_t users = 5'000;        // each claims as many as one may have
  size_t in_flight = 256;
  double lookup_seconds = 2;
};
struct NamesBenchResult {
  size_t claims = 0;
  double claims_per_s = 0;
  Latencies claimed;
  double lookups_per_s = 0;  // of the claimed names, in the copy of `region`
};
core::Result<NamesBenchResult> RunNamesBench(const NamesBenchOptions& options);

struct IdsBenchOptions {
  core::ClusterConfig config;
  std::string region;
  uint32_t block = 1'000;
  double seconds = 5;
};
struct IdsBenchResult {
  double ids_per_s = 0;         // through the daemon, one block after the other
  double from_block_per_s = 0;  // in this process, by IdSource
};
core::Result<IdsBenchResult> RunIdsBench(const IdsBenchOptions& options);

}  // namespace homeport::bench
