// MakeRegion: one region more in a cluster on this machine: a number of its own, its directories,
// and its place in cluster.toml. It begins with what another region has
// (docs/internals/bootstrap.md).
#pragma once

#include <memory>
#include <string>

#include "core/config/config.h"
#include "core/io/files.h"
#include "core/status.h"

namespace homeport::cli {

// One command at a time changes the regions of a cluster on this machine: held from before its
// configuration is read until it is written. Waits for who has it; nullptr: the cluster is not up
// here.
core::Result<std::unique_ptr<core::DirectoryLock>> AwaitTurn(const std::string& data);

// An incarnation that nobody ever had, from the coordination store. It leaves a number out above
// those of `config`, so that names stay where they are.
core::Result<core::Incarnation> ClaimRegionNumber(const core::ClusterConfig& config,
                                                  const std::string& region);
// Makes the directories, at once by a rename, then writes the region into the configuration: that
// makes it one. What stood there of an addition that ended in between is replaced. `from`: the
// region that it begins with.
core::Status MakeRegion(const core::ClusterConfig& config, const core::RegionConfig& region,
                        const std::string& from);

// Only the directories of a region that `config` names already: for one on machines of its own.
// kBadRequest when there is something in its place.
core::Status MakeRegionDirectories(const core::ClusterConfig& config,
                                   const core::RegionConfig& region, const std::string& from);

// The same as MakeRegion where a dead region was: that one has the name and addresses of `renamed`
// from now on.
core::Status ReplaceRegion(const core::ClusterConfig& config, const core::RegionConfig& dead,
                           const core::RegionConfig& renamed, const core::RegionConfig& region,
                           const std::string& from);

// Makes the configuration file list the regions and removed incarnations of `config`. The tables of
// a region whose name is unchanged stay as they were written, and so does the rest of the file.
core::Status WriteRegions(const core::ClusterConfig& config);

// Replaces the [[region.node]] tables of `region` in the configuration file, and keeps the rest.
core::Status WriteNodes(const core::ClusterConfig& config, const core::RegionConfig& region,
                        const std::vector<core::NodeConfig>& nodes);

// Gives a region that is one daemon `count` nodes and an embedded regional store in the
// configuration file. The supervisor then converts it.
core::Status GiveNodes(const core::ClusterConfig& config, const core::RegionConfig& region,
                       size_t count);

// Returns kBadRequest unless a new region may be created in `dir`. It may be missing, or hold empty
// directories such as mount points.
core::Status CheckUnused(const std::string& dir);

}  // namespace homeport::cli
