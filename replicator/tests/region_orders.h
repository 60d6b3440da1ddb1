// RegionOrders: operators of a World who drain regions and let users in again, and block regions
// for a while, as the commands do it; and what the regions' gateways make of it.
//
//   drain: ordered --> all who live there are moved, pass by pass --> nobody is left --> undrained
//   block: ordered of all regions ---------------------------------------------------> unblocked
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/messaging/model/operations.h"
#include "core/messaging/query/queries.h"
#include "replicator/tests/operators.h"
#include "replicator/tests/world.h"

namespace homeport::replicator {

class RegionOrders {
 public:
  using Everybody = std::function<std::vector<core::Uin>()>;

  // `everybody`: all who may live in a region that is drained.
  RegionOrders(World* world, Operators* operators, Everybody everybody)
      : world_(*world), operators_(*operators), everybody_(std::move(everybody)) {
    world_.SetDoor([this](size_t region, const core::Command& command) {
      return is_any_ ? Admit(region, command) : core::Status();
    });
  }

  // Not when one of them is closed already.
  void Drain(size_t region, size_t to) {
    const std::vector<core::RegionState> known = Known();
    if (region == to || !Answers(region) || !IsAlive(to) || IsClosed(known, to)) return;
    const core::RegionState* last =
        core::FindState(known, world_.incarnation(region), core::RegionOrder::kDrain);
    if (IsOn(last)) return;
    const uint64_t work = operators_.Begin("drain");
    core::RegionState order = NewOrder(region, core::RegionOrder::kDrain, true, last);
    order.to = {world_.incarnation(to)};
    Give(std::move(order), {region}, [=, this](bool is_given) {
      if (!is_given) return operators_.End(work, core::JournalState::kFailed);
      MoveAll(work, region, to);
    });
  }
  // Not the last one that serves.
  void Block(size_t region) {
    const std::vector<core::RegionState> known = Known();
    const auto is_open = [&](size_t other) {
      return other != region && Answers(other) && !Ordered(known, other, core::RegionOrder::kBlock);
    };
    bool leaves_one = false;
    for (size_t other = 0; other < world_.regions(); ++other) leaves_one |= is_open(other);
    if (!leaves_one || Ordered(known, region, core::RegionOrder::kBlock)) return;
    Switch(region, core::RegionOrder::kBlock, true);
  }
  // Nothing is ordered any more, once that has come through.
  void LiftAll() {
    for (const core::RegionState& state : Known()) {
      if (state.on) Switch(RegionOf(state), state.order, false);
    }
    world_.At(seconds(1), [this] { LiftAll(); });
  }
  // REQUIRES: LiftAll was called. All regions that live know that nothing is ordered.
  bool Done() const {
    for (size_t at = 0; at < world_.regions(); ++at) {
      if (!IsAlive(at)) continue;
      if (!Answers(at)) return false;
      for (const core::RegionState& state : core::LoadRegionStates(world_.rows(at))) {
        if (state.on && !world_.IsDead(RegionOf(state))) return false;
      }
    }
    return true;
  }
  uint64_t drained() const { return drained_; }
  uint64_t blocked() const { return blocked_; }
  // Commands that a gateway did not let in.
  uint64_t refused() const { return refused_; }

 private:
  using Told = std::function<void(bool is_given)>;

  size_t RegionOf(const core::RegionState& state) const { return state.region.value() - 1u; }
  bool IsAlive(size_t region) const { return world_.HasLived(region) && !world_.IsDead(region); }
  bool Answers(size_t region) const { return IsAlive(region) && world_.Answers(region); }
  static bool IsOn(const core::RegionState* state) { return state != nullptr && state->on; }
  bool Ordered(const std::vector<core::RegionState>& known, size_t region,
               core::RegionOrder order) const {
    return IsOn(core::FindState(known, world_.incarnation(region), order));
  }
  bool IsClosed(const std::vector<core::RegionState>& known, size_t region) const {
    return Ordered(known, region, core::RegionOrder::kDrain) ||
           Ordered(known, region, core::RegionOrder::kBlock);
  }
  // By all regions that answer.
  std::vector<core::RegionState> Known() const {
    std::vector<core::RegionState> known;
    for (size_t at = 0; at < world_.regions(); ++at) {
      if (!Answers(at)) continue;
      for (core::RegionState& state : core::LoadRegionStates(world_.rows(at))) {
        core::MergeState(std::move(state), &known);
      }
    }
    return known;
  }

  // ---- gateways

  // By what this region knows (router/admission.h).
  core::Status Admit(size_t at, const core::Command& command) {
    const std::vector<core::RegionState> known = core::LoadRegionStates(world_.rows(at));
    const auto refuse = [&](core::Status status) {
      ++refused_;
      return status;
    };
    if (const auto* move = std::get_if<core::MoveHome>(&command)) {
      const size_t to = move->to.value() - 1u;
      if (to == at || !IsClosed(known, to)) return {};
      return refuse(core::Status::Refused("nobody new is to live there"));
    }
    if (std::holds_alternative<core::OrderRegion>(command) ||
        std::holds_alternative<core::WriteJournal>(command)) {
      return {};
    }
    if (Ordered(known, at, core::RegionOrder::kBlock)) {
      return refuse(core::Status::Unavailable("the region is blocked"));
    }
    const bool is_birth = std::holds_alternative<core::NewUin>(command) ||
                          std::holds_alternative<core::CreateAccount>(command) ||
                          std::holds_alternative<core::CreateGroup>(command);
    if (!is_birth || !Ordered(known, at, core::RegionOrder::kDrain)) return {};
    return refuse(core::Status::Refused("nobody new is to live here"));
  }

  // ---- orders

  core::RegionState NewOrder(size_t region, core::RegionOrder order, bool on,
                             const core::RegionState* last) {
    core::RegionState state;
    state.region = world_.incarnation(region);
    state.order = order;
    state.on = on;
    state.number = last != nullptr ? last->number + 1 : 1;
    state.by = "ann@ops1";
    state.at_ms = static_cast<int64_t>(++orders_);  // two orders are not the same
    return state;
  }
  // To one region after the other: each is asked once, and one that refuses knows better.
  void Give(core::RegionState order, std::vector<size_t> at, Told told, bool is_given = false) {
    is_any_ = true;
    if (at.empty()) return told(is_given);
    const size_t first = at.front();
    at.erase(at.begin());
    world_.Try(first, core::OrderRegion{order}, [=, this](const core::CommandResult& result) {
      if (result.status.code() == core::Code::kRefused) return told(false);
      Give(order, at, told, is_given || result.status.ok());
    });
  }
  // The region that it is about is told last: it may be out of reach.
  void Switch(size_t region, core::RegionOrder order, bool on) {
    const std::vector<core::RegionState> known = Known();
    const core::RegionState* last = core::FindState(known, world_.incarnation(region), order);
    if (IsOn(last) == on) return;
    std::vector<size_t> at;
    for (size_t other = 0; other < world_.regions(); ++other) {
      if (other != region && IsAlive(other)) at.push_back(other);
    }
    at.push_back(region);
    const std::string kind = std::string(on ? "" : "un") + std::string(core::OrderName(order));
    const uint64_t work = operators_.Begin(kind);
    Give(NewOrder(region, order, on, last), std::move(at), [=, this](bool is_given) {
      blocked_ += is_given && on;
      operators_.End(work, is_given ? core::JournalState::kDone : core::JournalState::kFailed);
      if (is_given == on) LiftAfter(milliseconds(world_.Random(2500)), region, order);
    });
  }
  void LiftAfter(core::Duration after, size_t region, core::RegionOrder order) {
    world_.At(after, [=, this] { Switch(region, order, false); });
  }

  // ---- drains

  // Who lives there, or is on the way there, as the region itself has it.
  std::vector<core::Uin> WhoLivesIn(size_t region) const {
    std::vector<core::Uin> who;
    for (const core::Uin uin : everybody_()) {
      const core::HomeOf at = core::FindHome(world_.rows(region), world_.shards(), uin);
      if (at.home == world_.incarnation(region)) who.push_back(uin);
    }
    return who;
  }
  void MoveAll(uint64_t work, size_t region, size_t to) {
    const auto end = [=, this](core::JournalState state) {
      drained_ += state == core::JournalState::kDone;
      operators_.End(work, state);
      LiftAfter(milliseconds(world_.Random(2500)), region, core::RegionOrder::kDrain);
    };
    if (!IsAlive(region)) return end(core::JournalState::kFailed);
    if (!Answers(region)) {
      return world_.At(milliseconds(200), [=, this] { MoveAll(work, region, to); });
    }
    const auto known = core::LoadRegionStates(world_.rows(region));
    if (!Ordered(known, region, core::RegionOrder::kDrain)) {
      return end(core::JournalState::kStopped);
    }
    const std::vector<core::Uin> who = WhoLivesIn(region);
    if (who.empty()) return end(core::JournalState::kDone);
    const auto left = std::make_shared<size_t>(who.size());
    const auto moved = std::make_shared<size_t>(0);
    for (const core::Uin uin : who) {
      world_.Do(region, core::MoveHome{uin, world_.incarnation(to)},
                [=, this](const core::CommandResult& result) {
                  if (result.status.ok()) operators_.Moved(work);
                  *moved += result.status.ok();
                  if (--*left > 0) return;
                  if (*moved == 0) return end(core::JournalState::kFailed);
                  MoveAll(work, region, to);
                });
    }
  }

  World& world_;
  Operators& operators_;
  const Everybody everybody_;
  bool is_any_ = false;  // anything was ever ordered
  uint64_t orders_ = 0;
  uint64_t drained_ = 0;
  uint64_t blocked_ = 0;
  uint64_t refused_ = 0;
};

}  // namespace homeport::replicator
