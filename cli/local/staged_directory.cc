#include "cli/local/staged_directory.h"

#include <fmt/format.h>

#include <filesystem>
#include <vector>

#include "core/io/directories.h"
#include "core/io/files.h"

namespace homeport::cli {
namespace {

namespace fs = std::filesystem;
using core::Result;
using core::Status;

std::string StagingOf(const std::string& dir) {
  return dir + "/.making";
}

// Returns the relative paths of the staged files. It is empty if there is no such tree.
std::vector<fs::path> FilesOf(const fs::path& tree) {
  std::vector<fs::path> files;
  std::error_code missing;
  for (const fs::directory_entry& entry : fs::recursive_directory_iterator(tree, missing)) {
    if (!entry.is_directory()) files.push_back(entry.path().lexically_relative(tree));
  }
  return files;
}

Status Install(const fs::path& tree, const fs::path& file, const fs::path& dir) {
  ASSIGN_OR_RETURN(const std::string bytes, core::ReadFile((tree / file).string()));
  RETURN_IF_ERROR(core::MakeDirectories((dir / file).parent_path().string()));
  const bool is_public =
      (fs::status(tree / file).permissions() & fs::perms::group_read) != fs::perms::none;
  return core::WriteFileAtomically((dir / file).string(), bytes,
                                   is_public ? core::Readers::kEverybody : core::Readers::kOwner);
}

Status InstallAll(const fs::path& tree, const fs::path& dir, const fs::path& last_file) {
  for (const fs::path& file : FilesOf(tree)) {
    if (file != last_file) RETURN_IF_ERROR(Install(tree, file, dir));
  }
  return Install(tree, last_file, dir);
}

// Removes the staged tree and whatever was copied from it.
void Undo(const fs::path& tree, const fs::path& dir) {
  std::error_code ignored;
  for (const fs::path& file : FilesOf(tree)) {
    fs::remove(dir / file, ignored);
    fs::remove((dir / file).concat(".tmp"), ignored);
  }
  fs::remove_all(tree, ignored);
}

}  // namespace

Result<std::optional<std::string>> FindFileInTheWay(const std::string& dir,
                                                    const std::string& last_file) {
  if (core::Exists(dir + '/' + last_file)) return std::optional(last_file);
  if (core::Exists(StagingOf(dir))) return std::optional<std::string>();
  return core::FindAnyFile(dir);
}

Status CreateStaged(const std::string& dir, const std::string& tree, const std::string& last_file,
                    const std::function<Status(const std::string& staging)>& fill) {
  const bool existed = core::Exists(dir);
  const std::string staging = StagingOf(dir);
  const fs::path staged = fs::path(staging) / tree;
  RETURN_IF_ERROR(core::MakeDirectories(staging));
  ASSIGN_OR_RETURN(const auto lock, core::DirectoryLock::Take(staging));
  std::error_code ignored;
  if (core::Exists(dir + '/' + last_file)) {
    fs::remove_all(staging, ignored);
    return Status::BadRequest(fmt::format("another command has just created {}", dir));
  }
  Undo(staged, dir);
  Status status = fill(staging);
  if (status.ok()) status = InstallAll(staged, dir, last_file);
  if (!status.ok()) Undo(staged, dir);
  fs::remove_all(status.ok() || existed ? staging : dir, ignored);
  return status;
}

}  // namespace homeport::cli
