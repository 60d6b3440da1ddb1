// The encoding of conflicts in rows and responses. Decoding returns nullopt for malformed bytes.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "core/messaging/values/conflict.h"

namespace homeport::core {

std::string EncodeConflict(const Conflict& conflict);
std::optional<Conflict> DecodeConflict(std::string_view bytes);

std::string EncodeListedConflict(const ListedConflict& conflict);
std::optional<ListedConflict> DecodeListedConflict(std::string_view bytes);

}  // namespace homeport::core
