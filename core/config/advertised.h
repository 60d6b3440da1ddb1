// Replaces wildcard addresses in a configuration by ones that can be told to clients.
#pragma once

#include <string>

#include "core/config/config.h"

namespace homeport::core {

// A region's `gateway` or `api` may be a wildcard such as 0.0.0.0. Returns a configuration in which
// the region still listens there, but advertises another of its hosts that is neither a wildcard
// nor a loopback address, or else `this_machine`.
ClusterConfig WithAdvertisedHosts(ClusterConfig config, const std::string& this_machine);

}  // namespace homeport::core
