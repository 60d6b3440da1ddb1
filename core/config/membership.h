// The membership of a cluster is its list of regions and removed incarnations. Commands that change
// it publish it in the coordination store, from where running processes learn of it.
//
// Membership only grows: an incarnation is added, then perhaps renamed when its region rejoins, and
// finally removed. Two versions can therefore be merged without knowing which one is newer.
#pragma once

#include <string>
#include <string_view>

#include "core/config/config.h"

namespace homeport::core {

// The row of the coordination store, and the file in the data directory that keeps a copy of it.
inline constexpr std::string_view kMembershipKey = "membership";
inline constexpr const char* kMembershipFile = "membership.toml";

// Returns a configuration file that has the membership of `config`, and no secret.
std::string FormatMembership(const ClusterConfig& config);
// Adds to `config` what `membership` knows beyond it. A region that both have under the same name
// keeps its addresses. Returns whether `config` has changed, or kBadRequest, naming `source`, if
// the text is invalid or belongs to another cluster.
Result<bool> MergeMembership(const std::string& membership, const std::string& source,
                             ClusterConfig* config);

// Returns whether a removed incarnation was still bootstrapping. It then has no streams and no
// successor, and is listed only so that no merge brings it back.
inline bool WasAbandoned(const RegionConfig& removed) {
  return !removed.bootstrap_from.empty();
}
// Returns the table [[removed]] of an incarnation.
std::string FormatRemoved(const RegionConfig& region);
// Moves a region of `config` to the removed ones, under a name such as "eu-5" that leaves its own
// name free for later use.
void RemoveRegion(Incarnation incarnation, ClusterConfig* config);

// Makes the paths of etcd's credentials relative if they are below the configuration file's
// directory, so that the formatted configuration works on every machine.
ClusterConfig WithRelativePaths(ClusterConfig config);

}  // namespace homeport::core
