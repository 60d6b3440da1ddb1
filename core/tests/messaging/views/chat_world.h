// Three regions in format 6, with alice, bob and carol at home in one each.
#pragma once

#include <gtest/gtest.h>
#include "core/messaging/query/queries.h"
#include "core/messaging/views/conversations.h"
#include "core/messaging/views/feed.h"
#include "core/messaging/views/janitor.h"
#include "core/planted.h"
#include "core/tests/messaging/evaluator_test.h"

namespace homeport::core {

class ChatWorld : public ::testing::Test {
 protected:
  static MessagingOptions Options() {
    MessagingOptions options;
    options.format = kChatFormat;
    return options;
  }

  int HomeOf(Uin uin) { return FindHome(world.store(0), kShards, uin).home.value() - 1; }
  // Runs the command at the account's home, and replicates all its effects.
  void Do(Uin at, const Command& command) {
    world.Pass(std::chrono::milliseconds(1));
    const Status status = world.Run(HomeOf(at), command).status;
    EXPECT_TRUE(status.ok()) << status;
    world.Settle();
  }
  Code Outcome(Uin at, const Command& command) {
    return world.Run(HomeOf(at), command).status.code();
  }
  Uin NewGroup(Uin owner, const std::string& name = "team") {
    const Uin group = world.NewUinAt(2);
    Do(group, CreateGroup{group, name, owner, "Team"});
    return group;
  }
  // Applies all of one region's streams at another.
  void Replay(int from, int at) {
    for (ShardId shard(0); shard.value() < kShards; ++shard) {
      while (world.Apply(at, world.StreamOf(from, shard))) {
      }
    }
  }
  // Lets the regions 0 and 1 settle, while region 2 hears nothing.
  void SettleWithoutThird() {
    for (int step = 0; step < 16; ++step) {
      const int region = step % 2;
      Replay(1 - region, region);
      for (ShardId shard(0); shard.value() < kShards; ++shard) {
        world.AdoptArriving(region, shard);
        while (world.ConsumeNext(region, shard)) {
        }
        world.Finish(region, shard);
        while (world.Commit(region, shard)) {
        }
      }
      Replay(region, region);
    }
  }
  void RunJanitors() {
    for (int region = 0; region < world.regions(); ++region) {
      Janitor janitor(&world.store(region), kShards, Options());
      for (int step = 0; step < 200; ++step)
        janitor.Step(Instant(std::chrono::seconds(step)), WallMs(world.now_ms()));
    }
  }
  // Counts the rows of all regions that contain the text.
  int RowsWith(std::string_view text) {
    int rows = 0;
    for (int region = 0; region < world.regions(); ++region) {
      world.store(region).Scan("", "", [&](std::string_view key, std::string_view value) {
        rows +=
            key.find(text) != std::string_view::npos || value.find(text) != std::string_view::npos;
        return true;
      });
    }
    return rows;
  }
  int RowsIn(Table table) {
    int rows = 0;
    world.store(0).Scan("", "", [&](std::string_view key, std::string_view) {
      rows += TableOf(key) == table;
      return true;
    });
    return rows;
  }
  // These read region 0, in pages of three.
  std::vector<std::string> History(Uin user, Uin with) {
    const ConversationIndex index(&world.store(0), kShards, user);
    std::vector<std::string> bodies;
    Page<SyncMessage> page;
    do {
      page = ReadHistory(world.store(0), context, index, with, page.next, {3}).value();
      for (const SyncMessage& message : page.items) bodies.push_back(message.body);
    } while (!page.next.empty());
    return bodies;
  }
  std::vector<ConversationSummary> List(Uin user) {
    const ConversationIndex index(&world.store(0), kShards, user);
    std::vector<ConversationSummary> all;
    Page<ConversationSummary> page;
    do {
      page = ListConversations(world.store(0), context, index, page.next, {3}).value();
      all.insert(all.end(), page.items.begin(), page.items.end());
    } while (!page.next.empty());
    return all;
  }

  World world{3, kShards, Options()};
  const SyncContext context{kShards, SnapshotKey::FromSecret("secret")};
  const Uin alice = world.NewAccount(0, AccountKind::kUser, "alice");
  const Uin bob = world.NewAccount(1, AccountKind::kUser, "bob");
  const Uin carol = world.NewAccount(2, AccountKind::kUser, "carol");
};

}  // namespace homeport::core
