// RegionIds: numbers for a region's ids, reserved at the coordination store, so that a directory
// that is put back from an old copy gives out none again (docs/internals/names.md, "Ids").
//
//   has a range --(half of it is given out)--> reserves the next, twice as long --> has that
//                                                  \--(the store is away)--> goes on past its end
//
// Used by the region's thread.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "coordination/protocol/coordination_store.h"
#include "coordination/registry/registry.h"
#include "core/config/config.h"
#include "core/messaging/evaluate/evaluator.h"
#include "core/net/socket.h"
#include "core/time.h"

namespace homeport::router {

// Of a life's first range, for each shard: four blocks of the greatest size.
inline constexpr uint64_t kFirstIds = 1 << 22;

class RegionIds {
 public:
  // `range`: what the region's start got; without an end it got none. Both others outlive it.
  RegionIds(core::Context& context, const core::ClusterConfig* config, core::Incarnation self,
            const core::IdRange& range);
  // About once a second. `through`: the highest number that one of its shards has given out.
  void Look(core::Instant now, uint64_t through);
  // Takes over a range that another node of the region has reserved.
  void Adopt(const core::IdRange& range) {
    if (range.last != range_.last) range_ = range;
  }
  // Goes on with what is under way. Where ids are to come from now on, if that is new.
  std::optional<core::IdRange> Turn(core::Instant now);
  // What is left of the range above `through`, as of Look. Shards that go on from there stay close
  // together, so that ids rise in the whole region.
  core::IdRange Above(uint64_t through) const;

 private:
  bool IsDue(core::Instant now, uint64_t through) const;
  std::optional<core::IdRange> End(core::Instant now);
  std::optional<core::IdRange> GoOnWithout(const core::Status& why);

  core::Context& context_;
  const core::ClusterConfig* config_;
  const core::Incarnation self_;
  core::IdRange range_;
  uint64_t next_size_;
  std::unique_ptr<coordination::CoordinationClient> client_;  // from the first time on
  std::unique_ptr<coordination::ReserveIds> reserve_;         // under way
  uint64_t asked_ = 0;                                        // number of the call; 0: none
  core::Instant given_up_at_;                                 // of reserve_
  core::Instant again_at_;
};

}  // namespace homeport::router
