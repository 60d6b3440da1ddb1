// The encoding of failovers in entries, rows and responses.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "core/messaging/model/messaging.capnp.h"
#include "core/messaging/values/takeover.h"
#include "core/status.h"

namespace homeport::core {

void FillTakeover(const Takeover& takeover, wire::Takeover::Builder builder);
// kCorrupt when it is none, whoever wrote it. Throws kj::Exception when it is malformed: call it
// within Decode.
Result<Takeover> ReadTakeover(wire::Takeover::Reader reader);

std::string EncodeTakeovers(const Takeovers& takeovers);
std::optional<Takeovers> DecodeTakeovers(std::string_view bytes);

}  // namespace homeport::core
