#include "core/messaging/entries/takeovers.h"

#include <algorithm>
#include <utility>

#include "core/check.h"
#include "core/codec.h"
#include "core/config/config.h"
#include "core/messaging/entries/entry.h"
#include "core/messaging/model/keys.h"
#include "core/messaging/model/rows.h"

namespace homeport::core {

// ---- bytes

std::string EncodeTakeoverEntry(const Takeover& takeover, WallMs now) {
  return Encode<wire::Entry>([&](wire::Entry::Builder entry) {
    entry.setVersion(kEntryVersion);
    entry.setWrittenAtMs(now.count());
    FillTakeover(takeover, entry.initTakeover());
  });
}

// ---- rows

Takeovers LoadTakeovers(const StoreView& store) {
  const std::optional<std::string> bytes = store.Get(TakeoversKey());
  if (!bytes.has_value()) return {};
  std::optional<Takeovers> takeovers = DecodeTakeovers(*bytes);
  CHECK(takeovers.has_value(), "takeovers are written in this format", bytes->size());
  return std::move(*takeovers);
}

Takeovers ActingBy(const StoreView& store, ShardId shard) {
  Takeovers known = LoadTakeovers(store);
  if (known.count() == 0) return known;
  const uint64_t acts_by = ReadNumber(store, ActsByKey(shard));
  return acts_by < known.count() ? known.Prefix(static_cast<uint32_t>(acts_by)) : known;
}

uint32_t MayActBy(const Takeovers& known, Incarnation self, uint32_t taken) {
  while (taken < known.count() && known.all()[taken].heir != self) ++taken;
  return taken;
}

std::optional<Position> FirstMissing(const StoreView& store, const Takeovers& takeovers,
                                     const std::vector<Position>& deps) {
  for (const Position& dep : deps) {
    const Seq needed = std::min(dep.seq, takeovers.CutOf(dep.stream));
    if (AppliedSeq(store, dep.stream) < needed) return Position{dep.stream, needed};
  }
  return std::nullopt;
}

void ResolveHome(const StoreView& store, const Takeovers& takeovers, AccountInfo* account) {
  if (!takeovers.IsDead(account->home)) return;
  const HomeOf now = takeovers.HomeNow({account->home, account->epoch});
  account->home = now.home;
  account->epoch = now.epoch;
  account->adopted = account->adopted && !FirstMissing(store, takeovers, account->deps).has_value();
}

}  // namespace homeport::core
