#include "core/messaging/entries/entry_bytes.h"

#include <zstd.h>

#include "core/compression.h"

namespace homeport::core {

std::string PackEntry(std::string_view entry) {
  return Compress(entry, Effort::kLeast);
}

uint64_t EntryBytes(std::string_view payload) {
  if (!LooksCompressed(payload)) return payload.size();
  const unsigned long long size = ZSTD_getFrameContentSize(payload.data(), payload.size());
  return size <= kEntryBytesMax ? size : 0;  // the codes of errors are higher
}

Result<std::optional<std::string>> UnpackEntry(std::string_view payload) {
  if (!LooksCompressed(payload)) return std::optional<std::string>();
  const uint64_t size = EntryBytes(payload);
  if (size == 0) return Status::Corrupt("a packed entry that does not declare its size");
  Result<std::string> entry = Decompress(payload, size);
  if (!entry.ok()) return Status::Corrupt(entry.status().message());
  return std::optional(std::move(entry).value());
}

}  // namespace homeport::core
