// What clients and gateways must agree on about an account's name: the region that holds it, and
// how error messages quote it.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/config/config.h"
#include "core/ids.h"

namespace homeport::router {

// The home of a name's partition: one of the regions that the cluster was made with. Their
// incarnations follow one another; those that came later stand after a gap
// (docs/internals/bootstrap.md).
// REQUIRES: incarnations is not empty.
core::Incarnation NamePartitionHome(std::string_view name, uint16_t shards,
                                    std::vector<core::Incarnation> incarnations);
core::Incarnation NamePartitionHome(std::string_view name, const core::ClusterConfig& config);

// Name, escaped and shortened so that it can stand in a sentence: it may be any bytes.
std::string Quoted(std::string_view name);

}  // namespace homeport::router
