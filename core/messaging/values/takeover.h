// The failovers of a cluster: which incarnations have failed, which region succeeded each of them,
// and how much of their streams counts. entries/takeovers.h has the invariants.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "core/ids.h"
#include "core/messaging/values/account.h"
#include "core/status.h"

namespace homeport::core {

// Of one cluster, for ever.
inline constexpr size_t kTakeoversMax = 1024;
inline constexpr Seq kNoCut = Seq(UINT64_MAX);

// The last entry of a dead stream that counts; 0: none does.
struct Cut {
  StreamId stream;
  Seq last;
  bool operator==(const Cut&) const = default;
};
struct Takeover {
  uint32_t number = 0;            // E
  std::vector<Incarnation> dead;  // ascending
  Incarnation heir;
  std::vector<Cut> cuts;  // by stream, ascending
  bool operator==(const Takeover&) const = default;

  bool Kills(Incarnation region) const;
  Seq CutOf(StreamId stream) const;  // 0 when it is not named
};

class Takeovers {
 public:
  // kBadRequest when it may not follow those that are known: the sentence says why.
  Status Learn(Takeover takeover);

  uint32_t count() const { return static_cast<uint32_t>(all_.size()); }
  const std::vector<Takeover>& all() const { return all_; }
  // The takeover in which it died; nullptr: it is alive.
  const Takeover* DeathOf(Incarnation region) const;
  bool IsDead(Incarnation region) const { return DeathOf(region) != nullptr; }
  // Who acts for `region` now: itself while it is alive.
  Incarnation HeirOf(Incarnation region) const;
  // kNoCut while its region is alive.
  Seq CutOf(StreamId stream) const;
  // Where a record, or an address, that names this home is served now, and with which epoch.
  HomeOf HomeNow(HomeOf recorded) const;
  // The first `count` of them.
  Takeovers Prefix(uint32_t count) const;
  bool operator==(const Takeovers&) const = default;

 private:
  std::vector<Takeover> all_;
};

}  // namespace homeport::core
