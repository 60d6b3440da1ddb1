// How a command changes the regions of a running cluster: it publishes the new membership in the
// coordination store, and the nodes adopt it (daemon/coordination/membership_watch.h).
#pragma once

#include <string>

#include "cli/common/cluster.h"

namespace homeport::cli {

// Merges the published membership into `config` and its file. Returns whether they have changed.
Result<bool> PullMembership(ClusterConfig* config, int tries = 3);
// The same, but it leaves the file as it is.
Result<bool> MergePublishedMembership(ClusterConfig* config, int tries = 1);
// Publishes the membership of `config`, merged with what is already published.
Status PublishMembership(ClusterConfig config);

// Returns the newest format that the cluster may use, or 0 if it was never finalized.
Result<int> FinalizedFormatOf(const ClusterConfig& config);
// Records that every process has this program's formats, which rules out a rollback.
Status FinalizeFormat(const ClusterConfig& config, int format);
// Returns kRefused, naming `what`, unless the cluster may use this program's formats.
Status CheckFinalized(const ClusterConfig& config, const std::string& what);

// Returns a name such as "sh-5" that no incarnation in `config` has as its name or directory,
// except for the directory of `number` itself.
std::string NumberedName(const ClusterConfig& config, const std::string& region,
                         core::Incarnation number);

}  // namespace homeport::cli
