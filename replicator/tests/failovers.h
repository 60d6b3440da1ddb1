// Failovers: the coordination store of a World as far as it is about takeovers, and the coordinator
// that takes an attempt from step to step. Regions hear of each state late, more than once, and not
// while they are cut off from the store.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "core/messaging/failover/takeover_attempt.h"
#include "replicator/tests/world.h"

namespace homeport::replicator {

// A rule of the coordinator that is left out: to prove that the checks notice.
enum class PlantedClerkBug { kNone, kCutsAtTheLowest, kLeavesOneOut };

class Failovers {
 public:
  explicit Failovers(World* world, PlantedClerkBug bug = PlantedClerkBug::kNone);

  // False when one is under way, or it may not be.
  bool Begin(std::vector<size_t> dead, size_t heir);
  void Abort();
  // Nothing is committed before this says of each of the dead that it may be declared so.
  void CommitWhen(std::function<bool(size_t dead)> may) { may_commit_ = std::move(may); }
  // What this region and the store say to one another is lost.
  void SetCut(size_t region, bool cut);
  const core::TakeoverState& state() const { return state_; }
  uint64_t aborted() const { return aborted_; }

 private:
  void Hear(size_t region, const RegionEffect& said);
  void GoOn();
  void TellAll();
  void TellLater(size_t region);
  bool All(const std::set<size_t>& have) const;

  World& world_;
  const PlantedClerkBug bug_;
  core::TakeoverState state_;
  uint64_t last_attempt_ = 0;
  uint64_t aborted_ = 0;
  std::set<size_t> cut_;
  std::function<bool(size_t dead)> may_commit_ = [](size_t) { return true; };
  // Of the attempt.
  std::map<size_t, std::vector<core::Cut>> answers_;
  std::set<size_t> confirmed_;
};

}  // namespace homeport::replicator
