// Data directories as operators provide them: a directory may be a mount point, hold a file
// system's lost+found, or be a symbolic link, and so may each directory inside it. Never rename or
// remove such a directory. Work on what it contains.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/status.h"

namespace homeport::core {

// Returns the sorted names in `dir`, without those that a file system creates by itself.
Result<std::vector<std::string>> ListContents(const std::string& dir);

// Returns the path, relative to `dir`, of some file in it or in its subdirectories. Returns nullopt
// if `dir` is missing or holds only directories, which may be volumes that are ready for use.
Result<std::optional<std::string>> FindAnyFile(const std::string& dir);

// Removes the files in `dir` and in its subdirectories, and keeps the directories.
Status RemoveFiles(const std::string& dir);

}  // namespace homeport::core
