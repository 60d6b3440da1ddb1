// TailNews: what one entry of a dead region's stream, beyond the cut of its takeover, says of one
// user or group. It goes to that one's home as an intent.
//
// Pure values. Design section 6, rule 5; docs/internals/return.md.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/ids.h"
#include "core/messaging/model/rows.h"
#include "core/time.h"

namespace homeport::core {

// A row as an entry puts it.
struct TailRow {
  std::string key;
  Stamp stamp;
  bool deleted = false;
  std::string value;
  bool operator==(const TailRow&) const = default;
};
struct TailNews {
  uint32_t takeover = 0;  // in which the region died that wrote it
  WallMs written_at{0};
  std::vector<TailRow> rows;      // as its commands left them, in order
  std::vector<Message> messages;  // that it sent; each one's remembered row is among `rows`

  bool HasAccount() const;
  uint64_t bytes() const;  // about, of its wire form; 0: it says nothing
};
TailRow ReadTailRow(wire::Put::Reader from);
void FillTailNews(const TailNews& from, wire::TailNews::Builder to);
TailNews ReadTailNews(wire::TailNews::Reader from);

}  // namespace homeport::core
