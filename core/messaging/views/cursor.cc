#include "core/messaging/views/cursor.h"

#include <fmt/format.h>
#include "core/messaging/model/rows.h"
#include "core/text.h"

namespace homeport::core {

std::string SealCursor(const SnapshotKey& key, std::string_view purpose,
                       std::string_view position) {
  const uint64_t mac = key.Seal(fmt::format("cursor of {}\n{}", purpose, position));
  return Base64Url(std::string(position) + EncodeNumber(mac));
}

Result<std::string> OpenCursor(const SnapshotKey& key, std::string_view purpose,
                               std::string_view cursor) {
  std::string position = FromBase64Url(cursor).value_or("");
  position.resize(position.size() - std::min(position.size(), sizeof(uint64_t)));
  const auto is_sealed_by = [&](const SnapshotKey& one) {
    return SealCursor(one, purpose, position) == cursor;
  };
  if (key.Accepts(is_sealed_by)) return position;
  return key.Refusal(Status::BadRequest(
      "the cursor was not issued for this request; pass `next` from the previous page unchanged"));
}

}  // namespace homeport::core
