#include "router/wire/account_names.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/check.h"
#include "core/input.h"

namespace homeport::router {

using core::Incarnation;

Incarnation NamePartitionHome(std::string_view name, uint16_t shards,
                              std::vector<Incarnation> incarnations) {
  CHECK(!incarnations.empty(), "a cluster has a region");
  std::sort(incarnations.begin(), incarnations.end());
  // A name's partition stays where it is when a region is added: its number stands after a gap.
  size_t made_with = 1;
  while (made_with < incarnations.size() &&
         incarnations[made_with] == incarnations[made_with - 1] + 1) {
    ++made_with;
  }
  return incarnations[core::ShardOfName(name, shards).value() % made_with];
}

Incarnation NamePartitionHome(std::string_view name, const core::ClusterConfig& config) {
  std::vector<Incarnation> incarnations;
  for (const core::RegionConfig* region : config.AllIncarnations()) {
    incarnations.push_back(region->incarnation);
  }
  return NamePartitionHome(name, config.shards, std::move(incarnations));
}

std::string Quoted(std::string_view name) {
  constexpr size_t kShown = 64;
  size_t end = std::min(name.size(), kShown);
  while (end > kShown - 3 && end < name.size() && (name[end] & 0xc0) == 0x80)
    --end;  // In a character.
  const std::string quoted = "'" + core::EscapeControls(name.substr(0, end));
  return quoted + (name.size() > kShown ? "...'" : "'");
}

}  // namespace homeport::router
