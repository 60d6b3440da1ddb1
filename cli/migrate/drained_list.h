// DrainedList: who lived in a region when it was drained, so that the same ones can be brought
// back.
//
// A file of uins, one a line: users, groups and partitions of names. They are in it before they are
// asked to move, so whatever dies, nobody who has left is missing; it is emptied when all are back.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "cli/common/cluster.h"
#include "core/ids.h"

namespace homeport::cli {

// The size limit of a file that lists users.
inline constexpr uint64_t kListBytesMax = 1 << 30;

// `named`, or without it drained-REGION.txt beside the configuration file.
Result<std::string> FindDrainedList(const Globals& globals, const std::string& region,
                                    const std::string& named);
// kBadRequest when a line is no uin.
Result<std::set<core::Uin>> ReadDrainedList(const std::string& path);
// Adds to those that are there, durably; makes the file. With nobody: whether it can be written.
Status AddToDrainedList(const std::string& path, const std::vector<core::Uin>& who);
// Instead of those that are there, durably.
Status WriteDrainedList(const std::string& path, const std::set<core::Uin>& who);

}  // namespace homeport::cli
