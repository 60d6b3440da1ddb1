#include "core/io/directories.h"

#include <fmt/format.h>

#include <filesystem>
#include <functional>

#include "core/io/files.h"

namespace homeport::core {
namespace {

// Our own trees are shallower. The limit also ends a loop of symbolic links.
constexpr int kDepthMax = 8;

// Calls `visit` with the relative path of each entry that is not a directory, while it returns
// true.
Result<bool> VisitFiles(const std::string& root, const std::string& prefix, int depth,
                        const std::function<bool(const std::string&)>& visit) {
  const std::filesystem::path dir = std::filesystem::path(root) / prefix;
  ASSIGN_OR_RETURN(const std::vector<std::string> names, ListContents(dir.string()));
  for (const std::string& name : names) {
    std::error_code ignored;
    if (depth == kDepthMax || !std::filesystem::is_directory(dir / name, ignored)) {
      if (!visit(prefix + name)) return false;
      continue;
    }
    ASSIGN_OR_RETURN(const bool goes_on, VisitFiles(root, prefix + name + '/', depth + 1, visit));
    if (!goes_on) return false;
  }
  return true;
}

}  // namespace

Result<std::vector<std::string>> ListContents(const std::string& dir) {
  ASSIGN_OR_RETURN(std::vector<std::string> names, ListDirectory(dir));
  for (const char* own : {"lost+found", ".snapshot", ".snapshots", ".zfs"}) std::erase(names, own);
  return names;
}

Result<std::optional<std::string>> FindAnyFile(const std::string& dir) {
  std::optional<std::string> found;
  if (!Exists(dir)) return found;
  const auto note = [&](const std::string& file) {
    found = file;
    return false;
  };
  RETURN_IF_ERROR(VisitFiles(dir, "", 0, note).status());
  return found;
}

Status RemoveFiles(const std::string& dir) {
  if (!Exists(dir)) return {};
  Status removed;
  const auto remove = [&](const std::string& file) {
    std::error_code failed;
    std::filesystem::remove(dir + '/' + file, failed);
    if (failed)
      removed = Status::Io(fmt::format("cannot remove {}/{}: {}", dir, file, failed.message()));
    return removed.ok();
  };
  RETURN_IF_ERROR(VisitFiles(dir, "", 0, remove).status());
  return removed;
}

}  // namespace homeport::core
