#include "cli/migrate/drained_list.h"

#include <fmt/format.h>

#include <charconv>
#include <filesystem>

#include "core/input.h"
#include "core/io/files.h"

namespace homeport::cli {

using core::Uin;

Result<std::string> FindDrainedList(const Globals& globals, const std::string& region,
                                    const std::string& named) {
  if (!named.empty()) return AbsolutePath(named);
  ASSIGN_OR_RETURN(const std::string config, FindConfigFile(globals));
  const std::string file = fmt::format("drained-{}.txt", region);
  return (std::filesystem::path(config).parent_path() / file).string();
}

Result<std::set<Uin>> ReadDrainedList(const std::string& path) {
  ASSIGN_OR_RETURN(const std::string text, core::ReadTextFile(path, kListBytesMax));
  std::set<Uin> who;
  for (const core::TextLine& numbered : core::LinesOf(text)) {
    const std::string_view line = core::Trimmed(numbered.text);
    uint64_t uin = 0;
    const char* end = line.data() + line.size();
    const auto read = std::from_chars(line.data(), end, uin);
    if (read.ec != std::errc() || read.ptr != end) {
      return Status::BadRequest(
          fmt::format("{} is not a list of drained users: {} is not a uin (line {})", path,
                      Printable(line.substr(0, 40)), numbered.number));
    }
    who.insert(Uin(uin));
  }
  return who;
}

Status AddToDrainedList(const std::string& path, const std::vector<Uin>& who) {
  std::set<Uin> all;
  const bool is_there = core::Exists(path);
  if (is_there) {
    ASSIGN_OR_RETURN(all, ReadDrainedList(path));
  }
  const size_t before = all.size();
  all.insert(who.begin(), who.end());
  if (is_there && !who.empty() && all.size() == before) return {};
  return WriteDrainedList(path, all);
}

Status WriteDrainedList(const std::string& path, const std::set<Uin>& who) {
  std::string text;
  for (const Uin uin : who) text += fmt::format("{}\n", uin.value());
  return core::WriteFileAtomically(path, text);
}

}  // namespace homeport::cli
