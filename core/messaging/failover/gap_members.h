// GapMembers: picks, out of the entries behind the gap of a trimmed tail, who joined and left
// groups in the gap. The heir takes that ahead of all messages.
//
// Pure; not thread safe. docs/internals/return.md, "Members first".
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "core/ids.h"
#include "core/time.h"

namespace homeport::core {

// The entry with which a dead region says that all members are restated. Applied, it does nothing.
std::string EncodeMembersMark(StreamId stream, WallMs now);

class GapMembers {
 public:
  explicit GapMembers(StreamId stream) : stream_(stream) {}

  // An entry with only those rows; empty when there are none. nullopt: no more will come, since
  // this is the mark, or cannot be read.
  // REQUIRES: called with the entries behind the gap, in order.
  std::optional<std::string> Pick(std::string_view payload);

 private:
  StreamId stream_;
  std::optional<WallMs> gap_end_;
};

}  // namespace homeport::core
