#include "router/client/seen_messages.h"

#include <gtest/gtest.h>

namespace homeport::router {
namespace {

// Each home gives it another id.
core::SyncMessage Message(uint64_t number, uint32_t takeover, uint64_t sender = 7) {
  core::SyncMessage message;
  message.id = core::MessageId(takeover * 100 + number);
  message.sender = core::Uin(sender);
  message.client_message = core::ClientMessageId(number);
  message.epoch.takeover = takeover;
  return message;
}
bool Admits(SeenMessages& seen, core::SyncMessage message) {
  return seen.Admit(&message);
}

TEST(SeenMessagesTest, WhatAnHeirDeliversAgainIsKeptBack) {
  SeenMessages seen(10, {});
  EXPECT_TRUE(Admits(seen, Message(1, 0)));
  EXPECT_FALSE(Admits(seen, Message(1, 1)));
  EXPECT_FALSE(Admits(seen, Message(1, 2)));
  EXPECT_TRUE(Admits(seen, Message(2, 2)));
  EXPECT_TRUE(Admits(seen, Message(1, 2, 8))) << "another sender's";
}

TEST(SeenMessagesTest, ARecallComesOnceAndNamesTheIdThatIsKnown) {
  SeenMessages seen(10, {});
  Admits(seen, Message(1, 0));
  core::SyncMessage recall = Message(1, 1);
  recall.is_recall = true;
  EXPECT_TRUE(seen.Admit(&recall));
  EXPECT_EQ(recall.id, Message(1, 0).id);
  recall.epoch.takeover = 2;
  EXPECT_FALSE(seen.Admit(&recall));
}

TEST(SeenMessagesTest, EventsOfGroupsAllPass) {
  SeenMessages seen(10, {});
  for (const uint32_t takeover : {0u, 1u}) {
    core::SyncMessage event = Message(0, takeover);
    event.event.kind = core::GroupEventKind::kRenamed;
    EXPECT_TRUE(seen.Admit(&event));
  }
}

TEST(SeenMessagesTest, TheLatestAreRememberedAndHandedOn) {
  SeenMessages seen(2, {});
  for (uint64_t number = 1; number <= 3; ++number) Admits(seen, Message(number, 0));
  EXPECT_EQ(seen.latest().size(), 2u);
  SeenMessages next(2, seen.latest());
  EXPECT_FALSE(Admits(next, Message(2, 1)));
  EXPECT_TRUE(Admits(next, Message(1, 1)));
}

}  // namespace
}  // namespace homeport::router
