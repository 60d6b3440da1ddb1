// Restating: a dead region says from its store what the entries said that it has trimmed beyond the
// cut. It comes to that when all regions that had them are dead, too.
//
// The result is entries as its clients' commands would have left them, to be appended to its
// stream: the heir reads them as the rest of the tail. A store does not tell which entry wrote a
// row, so all is said that the dead had of their users; what the heir has already changes nothing.
//
// Pure but for the store it is given. docs/internals/return.md, "A tail that was trimmed".
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "core/ids.h"
#include "core/messaging/entries/takeovers.h"
#include "core/status.h"
#include "core/store/store.h"
#include "core/time.h"

namespace homeport::core {

// The rows of all shards come first: a group should have its members before its messages.
enum class Restated : uint8_t { kRows, kMessages };
inline constexpr Restated kRestatedInOrder[] = {Restated::kRows, Restated::kMessages};

using AppendEntry = std::function<Status(std::string payload)>;

// Ends with the first error of `append`. REQUIRES: `store` is that of the stream's region, which
// died in `death`, and has applied the stream to its end.
Status Restate(const StoreView& store, uint16_t shards, StreamId stream, const Takeover& death,
               Restated part, WallMs now, const AppendEntry& append);

}  // namespace homeport::core
