// A restored cluster begins with a history of failovers, which its new coordination store must hold
// before any region serves. Each region's directory therefore has a file SEED with the store's
// first rows, and whichever region starts first writes them. See docs/operate/backup.md.
#pragma once

#include <atomic>
#include <map>
#include <string>

#include "core/config/config.h"
#include "core/net/socket.h"

namespace homeport::router {

inline constexpr const char* kSeedFile = "SEED";

struct Seed {
  std::string cluster;
  std::map<std::string, std::string> rows;
};
std::string EncodeSeed(const Seed& seed);
// Returns kCorrupt if the file is not a seed, and kBadRequest if it is another cluster's.
core::Result<Seed> ReadSeed(const std::string& file, const core::ClusterConfig& config);

// If the region has a SEED file, writes the rows that the store lacks and then removes the file.
// Waits for the store until `stop` is set.
core::Status SeedCoordination(core::Context& context, const core::ClusterConfig& config,
                              const core::RegionConfig& region, const std::atomic<bool>& stop);

}  // namespace homeport::router
