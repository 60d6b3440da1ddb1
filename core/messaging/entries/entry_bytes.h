// Entries as bytes of a stream: a Cap'n Proto Entry as it is, or as one zstd frame, which begins
// with other bytes than any message does. docs/reference/formats.md, "Stream entries".
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/codec.h"
#include "core/messaging/model/messaging.capnp.h"
#include "core/status.h"

namespace homeport::core {

inline constexpr uint64_t kEntryBytesMax = 64 << 20;

std::string PackEntry(std::string_view entry);
// The message's size, packed or not; 0 of what is neither.
uint64_t EntryBytes(std::string_view payload);
// nullopt: it is not packed. kCorrupt: nobody packed it.
Result<std::optional<std::string>> UnpackEntry(std::string_view payload);

// As Decode<wire::Entry>. REQUIRES: not empty, as a writer's Open is.
template <class Read>
Status DecodeEntry(std::string_view payload, Read&& read) {
  ASSIGN_OR_RETURN(const std::optional<std::string> unpacked, UnpackEntry(payload));
  return Decode<wire::Entry>(unpacked ? std::string_view(*unpacked) : payload,
                             std::forward<Read>(read));
}

}  // namespace homeport::core
