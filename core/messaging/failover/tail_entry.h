// TailEntry: what an entry of a dead region's stream, beyond the cut of its takeover, says that its
// own clients had asked for. All else in it followed from intents, which its heir consumes anew.
//
// Pure values. Design section 6, rule 5; docs/internals/return.md.
#pragma once

#include <cstdint>
#include <map>
#include <string_view>
#include <vector>

#include "core/ids.h"
#include "core/messaging/entries/intents.h"
#include "core/messaging/entries/tail.h"
#include "core/messaging/entries/takeovers.h"
#include "core/status.h"
#include "core/store/store.h"

namespace homeport::core {

struct TailEntry {
  WallMs written_at{0};
  std::map<Uin, TailNews> news;  // by owner
  std::vector<TailRow> rows;     // of nobody: names, journal records
  // Changes of contacts, receipts, news of another tail, and what was kept for regions that were
  // away: again they do no harm.
  std::vector<AddressedIntent> intents;
};
// kCorrupt when the payload is no entry. REQUIRES: it is not empty: that is a writer's Open.
Result<TailEntry> ReadTailEntry(StreamId stream, uint32_t takeover, std::string_view payload);

// Up to where its heir has read the stream of a dead region, by this store: at least the cut.
Seq ReconciledThrough(const StoreView& store, const Takeovers& takeovers, StreamId stream);

}  // namespace homeport::core
