// Joining: what the driver of a new region does, step by step, with the faults of the world. The
// machines of a dead region come back in the same way, as a new one.
//
//   the others start again --(all know it)--> copy of a store --(page by page)--> it starts
#pragma once

#include <gtest/gtest.h>

#include <functional>
#include <utility>

#include "core/messaging/entries/takeovers.h"
#include "core/messaging/failover/region_snapshot.h"
#include "replicator/tests/world.h"

namespace homeport::replicator {

// What is left out, to see that it is noticed.
enum class LeftOut {
  kNothing,
  kMembership,  // the snapshot is taken before the others know the new region
  kRelay,       // the relay log is not filled with what the snapshot holds
};

class Joining {
 public:
  Joining(World* world, size_t from, LeftOut left_out = LeftOut::kNothing)
      : world_(*world), from_(from), left_out_(left_out), at_(world->AddRegion()) {
    for (size_t region = 0; region < at_; ++region) {
      world_.At(milliseconds(200 + world_.Random(1500)),
                [this, region] { world_.RestartRegion(region); });
    }
    world_.At(milliseconds(1), [this] { AwaitMembership(); });
  }
  // It lives from the end of its bootstrap on, and not while another is being taken over.
  void LivesWhen(std::function<bool()> may_live) { may_live_ = std::move(may_live); }
  size_t region() const { return at_; }
  bool Serves() const { return world_.Runs(at_) && world_.region(at_).ready(); }
  // Its process dies; it is not the region yet.
  void Crash() {
    if (!pulling_) return;
    auto& store = world_.store(at_);
    store.Crash(world_.Random(store.unflushed() + 1));
    ++crashes_;
  }
  int crashes() const { return crashes_; }

 private:
  static constexpr uint64_t kPageBytes = 700;  // a few rows

  void AwaitMembership() {
    bool all_know = true;
    for (size_t region = 0; region < at_; ++region) {
      all_know = all_know && (world_.IsDead(region) || world_.Knows(region, at_));
    }
    if (!all_know && left_out_ != LeftOut::kMembership) {
      world_.At(milliseconds(50), [this] { AwaitMembership(); });
      return;
    }
    if (left_out_ != LeftOut::kMembership) world_.Counts(at_);
    TakeSnapshot();
  }
  // Of a region that knows all takeovers.
  void TakeSnapshot() {
    while (world_.IsDead(from_)) from_ = (from_ + 1) % at_;
    takeovers_ = world_.takeovers();
    if (core::LoadTakeovers(world_.rows(from_)).count() != takeovers_) {
      world_.At(milliseconds(50), [this] { TakeSnapshot(); });
      return;
    }
    snapshot_ = world_.store(from_);
    EXPECT_TRUE(snapshot_.Flush().ok());
    pulling_ = true;
    Pull();
  }
  void Pull() {
    auto& store = world_.store(at_);
    const core::SnapshotPage page =
        core::ReadSnapshotPage(snapshot_, core::InstalledThrough(store), kPageBytes);
    // A full disk: later again.
    const bool written = core::InstallSnapshotPage(page.rows, &store).ok();
    if (!written || !page.is_last) {
      world_.At(milliseconds(1 + world_.Random(15)), [this] { Pull(); });
      return;
    }
    if (left_out_ != LeftOut::kRelay) {
      if (!core::FinishSnapshot(world_.shards(), world_.incarnation(from_), world_.incarnation(at_),
                                &store)
               .ok()) {
        world_.At(milliseconds(50), [this] { Pull(); });
        return;
      }
    }
    pulling_ = false;
    EXPECT_TRUE(store.Flush().ok());
    Live();
  }
  void Live() {
    // A store that did not take part in a takeover is of no use.
    if (takeovers_ != world_.takeovers()) {
      world_.store(at_) = FullableStore();
      return TakeSnapshot();
    }
    if (may_live_ && !may_live_()) {
      world_.At(milliseconds(50), [this] { Live(); });
      return;
    }
    world_.FirstStart(at_);
  }

  World& world_;
  size_t from_;
  const LeftOut left_out_;
  const size_t at_;
  std::function<bool()> may_live_;
  core::MemoryStore snapshot_;
  uint32_t takeovers_ = 0;  // that the snapshot knows of
  bool pulling_ = false;
  int crashes_ = 0;
};

}  // namespace homeport::replicator
