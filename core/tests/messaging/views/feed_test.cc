// The change feed.
#include "core/tests/messaging/views/chat_world.h"

namespace homeport::core {
namespace {

class FeedTest : public ChatWorld {
 protected:
  // Reads one event at a time, from each region in turn.
  std::vector<FeedItem> Drain() {
    std::vector<FeedItem> items;
    for (bool more = true; more;) {
      const FeedItems page =
          ReadFeed(world.store(static_cast<int>(items.size() % 3)), context, cursor, {1}).value();
      items.insert(items.end(), page.items.begin(), page.items.end());
      cursor = page.next;
      more = page.more;
    }
    return items;
  }
  bool IsOrderedAcrossMoves() {
    for (int i = 0; i < 12; ++i) {
      Do(alice, PutRecord{alice, "notes", "key", std::to_string(i)});
      if (i % 3 == 0) Do(alice, MoveHome{alice, world.IncarnationOf((HomeOf(alice) + 2) % 3)});
    }
    std::vector<Stamp> versions;
    for (const FeedItem& item : Drain()) {
      if (item.change.key == "key") versions.push_back(item.change.version);
    }
    EXPECT_EQ(versions.size(), 12u);
    return std::ranges::is_sorted(versions);
  }

  std::string cursor;
};

TEST_F(FeedTest, KeepsAUsersOrderAcrossMoves) {
  EXPECT_TRUE(IsOrderedAcrossMoves());
}

TEST_F(FeedTest, TheOrderCheckFindsAReaderThatIgnoresMoves) {
  const ScopedPlantedBug bug("feed-ignores-moves");
  EXPECT_FALSE(IsOrderedAcrossMoves());
}

TEST_F(FeedTest, TellsALateConsumerWhatHasExpired) {
  world.Settle();
  EXPECT_EQ(Drain().size(), 3u);
  Do(alice, Send(alice, 1, bob, "missed"));
  world.Pass(std::chrono::hours(25));
  Do(alice, Send(alice, 2, bob, "kept"));
  RunJanitors();
  const std::vector<FeedItem> items = Drain();
  ASSERT_EQ(items.size(), 2u);
  EXPECT_EQ(items[0].change.type, FeedType::kGap);
  EXPECT_EQ(items[0].change.stream, world.StreamOf(1, ShardOf(bob, kShards)));
  EXPECT_EQ(items[1].message->body, "kept");
  cursor.clear();
  const std::vector<FeedItem> again = Drain();
  ASSERT_EQ(again.size(), 1u);
  EXPECT_EQ(again[0].change.id, items[1].change.id);
}

}  // namespace

}  // namespace homeport::core
