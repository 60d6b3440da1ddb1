#include "daemon/bootstrap/snapshot_files.h"

#include <fmt/format.h>
#include <xxhash.h>

#include <algorithm>
#include <cctype>
#include <filesystem>
#include <fstream>

#include "core/config/config.h"
#include "core/io/files.h"
#include "core/messaging/entries/entry.h"
#include "core/messaging/model/keys.h"
#include "core/os/rocks_store.h"

namespace homeport::router {
namespace {

constexpr uint64_t kHashedEndBytes = 64 << 10;
constexpr size_t kStoreFileNameMax = 64;

core::Result<std::string> ReadPart(const std::string& path, uint64_t offset, uint64_t size) {
  std::ifstream file(path, std::ios::binary);
  std::string bytes(size, '\0');
  if (file.seekg(static_cast<std::streamoff>(offset))) {
    file.read(bytes.data(), static_cast<std::streamsize>(size));
  }
  if (file.fail() && !file.eof()) return core::Status::Io("cannot read " + path);
  bytes.resize(static_cast<size_t>(file.gcount()));
  return bytes;
}

}  // namespace

bool IsStoreFileName(std::string_view name) {
  return !name.empty() && name.size() <= kStoreFileNameMax && name.front() != '.' &&
         std::ranges::all_of(
             name, [](unsigned char c) { return std::isalnum(c) != 0 || c == '.' || c == '-'; });
}

core::Status ListSnapshotFiles(const std::string& dir, const SnapshotFiles& request,
                               SnapshotAnswer* response) {
  ASSIGN_OR_RETURN(const std::vector<std::string> names, core::ListDirectory(dir));
  for (const std::string& name : names) {
    const std::string path = fmt::format("{}/{}", dir, name);
    std::error_code error;
    const uint64_t size = std::filesystem::file_size(path, error);
    if (error) return core::Status::Io(fmt::format("cannot read {}: {}", path, error.message()));
    ASSIGN_OR_RETURN(const std::string end,
                     ReadPart(path, size - std::min(size, kHashedEndBytes), kHashedEndBytes));
    response->files.push_back({name, size, XXH3_64bits(end.data(), end.size())});
  }
  ASSIGN_OR_RETURN(const auto store, core::RocksStore::OpenReadOnly(dir));
  response->failovers = core::LoadTakeovers(*store).count();
  for (uint16_t shard = 0; shard < std::min(request.shards, core::kShardsMax); ++shard) {
    const std::string prefix = core::TablePrefix(core::ShardId(shard), core::Table::kApplied);
    store->Scan(prefix, core::PrefixEnd(prefix), [&](std::string_view key, std::string_view) {
      const core::StreamId stream = core::StreamOfAppliedKey(key);
      response->positions[stream] = core::AppliedSeq(*store, stream);
      return true;
    });
  }
  return {};
}

core::Status ReadSnapshotBytes(const std::string& dir, const SnapshotBytes& request,
                               SnapshotAnswer* response) {
  if (!IsStoreFileName(request.name)) return core::Status::BadRequest("invalid file name");
  ASSIGN_OR_RETURN(response->bytes,
                   ReadPart(dir + '/' + request.name, request.offset, kSnapshotPageBytes));
  return {};
}

}  // namespace homeport::router
