// RegionLeases: `fence = lease` in a World: a coordination store, and in the process of each region
// the lease that it keeps there, on a clock of its own that runs up to 9 % too fast or too slow.
#pragma once

#include <gtest/gtest.h>

#include <chrono>
#include <deque>
#include <memory>
#include <string>
#include <utility>
#include <variant>

#include "coordination/registry/region_lease.h"
#include "coordination/store/memory_coordination.h"
#include "coordination/tests/ask_at_once.h"
#include "replicator/tests/world.h"

namespace homeport::router {

// What is left out of the fence, to see that it is noticed.
enum class PlantedFenceBug {
  kNone,
  kNoFence,        // whoever lacks its lease goes on
  kDeadWithLease,  // a region is declared dead though it holds its lease
};

class RegionLeases {
 public:
  RegionLeases(replicator::World* world, PlantedFenceBug bug)
      : world_(*world), bug_(bug), begun_(world->now()), store_({.cluster = "feed"}, begun_) {
    for (size_t region = 0; region < world_.regions(); ++region) {
      Holder& holder = holders_.emplace_back();
      holder.client = store_.NewClient();
      holder.drift = static_cast<int>(world_.Random(181)) - 90;
      Turn(region);
    }
  }

  // As of the moment that it is asked.
  core::Status AcceptsWrites(size_t region) const {
    const Holder& holder = holders_[region];
    if (bug_ == PlantedFenceBug::kNoFence) return {};
    const bool is_of_this_life = holder.life == world_.life(region);
    if (is_of_this_life && holder.lease->Holds(ClockOf(region))) return {};
    return core::Status::Unavailable("it does not hold its lease");
  }
  // What the region and the store say to one another is lost.
  void SetCut(size_t region, bool cut) { holders_[region].is_cut = cut; }
  void RestartStore() { store_.Restart(); }
  // Declares it dead for good, unless it holds its lease.
  bool MarkDead(size_t region) {
    if (bug_ == PlantedFenceBug::kDeadWithLease) return true;
    const std::string key = coordination::IncarnationKey(world_.incarnation(region));
    const auto known = Ask<coordination::Rows>(coordination::Get{key});
    if (known.rows.empty()) return false;  // it never came so far
    const auto terms =
        coordination::MarkTerms(known.rows[0], coordination::IncarnationState::kDead, {});
    EXPECT_TRUE(terms.ok()) << terms.status();
    return Ask<coordination::Compared>(coordination::CompareAndSet{NewToken(), *terms}).done;
  }

 private:
  static constexpr std::chrono::seconds kTime{9};
  static constexpr core::Duration kTurnEvery = std::chrono::milliseconds(50);
  static constexpr core::Duration kCallTimeout = std::chrono::seconds(2);

  struct Holder {
    std::unique_ptr<coordination::CoordinationStore> client;
    std::unique_ptr<coordination::RegionLease> lease;
    uint64_t life = 0;  // of the region's process that keeps it
    uint64_t asked = 0;
    int drift = 0;  // per mille
    bool is_cut = false;
  };

  core::Instant ClockOf(size_t region) const {
    const core::Duration since = world_.now() - begun_;
    return core::Instant(std::chrono::seconds(77)) + since + since / 1000 * holders_[region].drift;
  }
  coordination::Token NewToken() { return coordination::Token(last_token_ += 100'000); }

  // A process that stands still finds what came when it goes on.
  void Turn(size_t region) {
    store_.Advance(world_.now());
    if (world_.Answers(region)) Keep(region);
    world_.At(kTurnEvery, [this, region] { Turn(region); });
  }
  void Keep(size_t region) {
    Holder& holder = holders_[region];
    const core::Instant now = ClockOf(region);
    if (holder.life != world_.life(region)) {
      holder.life = world_.life(region);
      holder.asked = 0;
      const coordination::IncarnationRecord self{world_.incarnation(region),
                                                 "r" + std::to_string(region + 1),
                                                 coordination::IncarnationState::kLive,
                                                 {}};
      holder.lease = std::make_unique<coordination::RegionLease>(self, kTime, NewToken());
    }
    uint64_t number = 0;
    coordination::Answer answer;
    while (holder.client->Take(&number, &answer)) {
      if (number != holder.asked) continue;  // of the life before
      holder.asked = 0;
      holder.lease->OnAnswer(now, answer);
    }
    if (holder.asked != 0) return;
    auto request = holder.lease->Next(now);
    if (!request) return;
    store_.set_fault(holder.is_cut ? coordination::NetworkFault::kLosesRequests
                                   : coordination::NetworkFault::kNone);
    store_.set_answer_delay(std::chrono::milliseconds(world_.Random(100)));
    holder.asked = holder.client->Begin(std::move(*request), kCallTimeout);
  }
  template <class Wanted>
  Wanted Ask(coordination::Request request) {
    store_.Advance(world_.now());
    store_.set_fault(coordination::NetworkFault::kNone);
    store_.set_answer_delay(core::Duration(0));
    const auto client = store_.NewClient();
    return std::get<Wanted>(coordination::AskAtOnce(*client, std::move(request)));
  }

  replicator::World& world_;
  const PlantedFenceBug bug_;
  const core::Instant begun_;
  coordination::MemoryCoordination store_;
  std::deque<Holder> holders_;  // before the store goes
  uint64_t last_token_ = 0;
};

}  // namespace homeport::router
