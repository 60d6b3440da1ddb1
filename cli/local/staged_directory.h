// Creates a cluster's or a region's directory so that it is either complete or unused, although the
// directory and its subdirectories may be mount points or symbolic links that cannot be renamed.
//
// The files are first made in a hidden staging directory and then copied into place. One file comes
// last, and nothing uses a directory that lacks it.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "core/status.h"

namespace homeport::cli {

// Returns a file that makes `dir` unfit for a new tree, or nullopt if there is none. The files of
// an interrupted CreateStaged do not count.
core::Result<std::optional<std::string>> FindFileInTheWay(const std::string& dir,
                                                          const std::string& last_file);

// Calls `fill` with an empty directory, in which it must create the subdirectory `tree`. Then
// copies the contents of that subdirectory into `dir`. REQUIRES: no file is in the way.
core::Status CreateStaged(const std::string& dir, const std::string& tree,
                          const std::string& last_file,
                          const std::function<core::Status(const std::string& staging)>& fill);

}  // namespace homeport::cli
