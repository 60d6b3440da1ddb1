// Moves: sends users and groups of a Chat, or of a list, from home to home, each to wherever it
// happens to be sent.
#pragma once

#include <gtest/gtest.h>

#include "core/messaging/values/commands.h"
#include "replicator/tests/chat.h"
#include "replicator/tests/world.h"

namespace homeport::replicator {

class Moves {
 public:
  Moves(World* world, const Chat* chat) : world_(*world), chat_(chat) {}
  Moves(World* world, std::vector<Uin> uins) : world_(*world), uins_(std::move(uins)) {}

  void Schedule(Instant until) {
    if (world_.now() >= until) return;
    MoveOne();
    world_.At(milliseconds(world_.Random(400)), [=, this] { Schedule(until); });
  }
  uint64_t asked() const { return asked_; }
  uint64_t moved() const { return moved_; }
  bool Done() const { return answered_ == asked_; }

 private:
  Uin Pick() {
    if (chat_ == nullptr) return uins_[world_.Random(uins_.size())];
    const size_t people = chat_->people().size();
    const size_t who = world_.Random(people + chat_->groups().size());
    return who < people ? chat_->people()[who].uin : chat_->groups()[who - people].uin;
  }
  void MoveOne() {
    const Uin uin = Pick();
    const size_t asks = world_.Random(world_.regions());
    const size_t to = world_.Random(world_.regions());
    ++asked_;
    world_.Do(asks, core::MoveHome{uin, world_.incarnation(to)},
              [this, to](const core::CommandResult& result) {
                // Nobody is moved into a region that is drained, blocked or dead.
                const bool is_closed =
                    result.status.code() == Code::kRefused ||
                    (result.status.code() == Code::kBadRequest && world_.IsDead(to));
                EXPECT_TRUE(result.status.ok() || is_closed) << result.status;
                ++answered_;
                moved_ += result.changed;
              });
  }

  World& world_;
  const Chat* const chat_ = nullptr;
  const std::vector<Uin> uins_;
  uint64_t asked_ = 0;
  uint64_t answered_ = 0;
  uint64_t moved_ = 0;
};

}  // namespace homeport::replicator
