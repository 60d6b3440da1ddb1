// Recallers: users of a World who send to one another, through any region, and take half of it
// back. In the end the receiver has once what was not taken back, and no word of what was.
#pragma once

#include <gtest/gtest.h>

#include <map>
#include <set>
#include <string>
#include <vector>

#include "replicator/tests/world.h"

namespace homeport::replicator {

class Recallers {
 public:
  explicit Recallers(World* world) : world_(*world) {}

  void Start(const std::vector<core::Uin>& users, Instant until) {
    users_ = users;
    until_ = until;
    busy_ = users.size();
    for (const core::Uin user : users) Next(user);
  }
  bool Done() const { return busy_ == 0; }
  uint64_t recalled() const { return recalled_; }

  void Check(size_t region) {
    for (const core::Uin user : users_) {
      std::multiset<std::string> bodies;
      std::multiset<core::MessageId> blank;
      std::multiset<core::MessageId> told;
      for (const core::SyncMessage& message : Inbox(world_, region, user)) {
        if (message.group != core::Uin()) continue;
        if (!message.body.empty()) bodies.insert(message.body);
        if (message.recalled) blank.insert(message.id);
        if (message.is_recall) told.insert(message.id);
      }
      EXPECT_EQ(bodies, standing_[user]) << user;
      EXPECT_EQ(told, blank) << user << " is told once of each that it may have seen";
    }
  }

 private:
  void Next(core::Uin user) {
    if (world_.now() >= until_) {
      --busy_;
      return;
    }
    const core::Uin to = users_[world_.Random(users_.size())];
    const core::ClientMessageId id(++sent_);
    const std::string body = std::to_string(sent_);
    DoSoon(core::SendMessage{user, id, to, false, body}, [=, this] {
      if (world_.Chance(500)) {
        standing_[to].insert(body);
        return Next(user);
      }
      ++recalled_;
      DoSoon(core::RecallMessage{user, id}, [=, this] { Next(user); });
    });
  }
  void DoSoon(const core::Command& command, const std::function<void()>& then) {
    world_.At(milliseconds(world_.Random(200)), [=, this] {
      world_.Do(world_.Random(world_.regions()), command, [=](const core::CommandResult& result) {
        EXPECT_TRUE(result.status.ok()) << result.status;
        then();
      });
    });
  }

  World& world_;
  std::vector<core::Uin> users_;
  Instant until_{};
  size_t busy_ = 0;
  uint64_t sent_ = 0;
  uint64_t recalled_ = 0;
  std::map<core::Uin, std::multiset<std::string>> standing_;  // by receiver
};

}  // namespace homeport::replicator
