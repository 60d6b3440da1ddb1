#include "core/messaging/values/reading_order.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "router/wire/views.h"

namespace homeport::router {
namespace {

using core::InReadingOrder;
using core::LateMessages;
using core::MessageId;
using core::Uin;

constexpr Uin kAlice{1};
constexpr Uin kBob{2};

SyncedMessage Message(uint64_t place, Uin sender, uint32_t move, uint64_t id,
                      const std::string& body) {
  SyncedMessage message;
  message.version = place;
  message.sender = sender;
  message.sender_epoch = {0, move};
  message.id = MessageId(id);
  message.body = body;
  return message;
}

std::vector<std::string> Bodies(const std::vector<SyncedMessage>& messages) {
  std::vector<std::string> bodies;
  for (const SyncedMessage& message : messages) bodies.push_back(message.body);
  return bodies;
}

// Alice moved to a home whose ids are lower; what she had sent last before that came last.
std::vector<SyncedMessage> Talk() {
  return {Message(1, kAlice, 0, 901, "a1"), Message(2, kAlice, 1, 101, "a3"),
          Message(3, kBob, 0, 501, "b1"), Message(4, kAlice, 1, 102, "a4"),
          Message(5, kAlice, 0, 902, "a2")};
}

TEST(ReadingOrderTest, EachSendersMessagesStandInTheOrderItSentThem) {
  EXPECT_EQ(Bodies(InReadingOrder(Talk())),
            (std::vector<std::string>{"a1", "a2", "b1", "a3", "a4"}));
}

TEST(ReadingOrderTest, IsTheSameHoweverTheMessagesAreGiven) {
  const auto expected = Bodies(InReadingOrder(Talk()));
  std::vector<SyncedMessage> messages = Talk();
  for (size_t i = 0; i < messages.size(); ++i) {
    std::rotate(messages.begin(), messages.begin() + 1, messages.end());
    EXPECT_EQ(Bodies(InReadingOrder(messages)), expected);
  }
}

// One device got it from a region that died, and again from its heir; another one only from that.
TEST(ReadingOrderTest, WhatCameTwiceCountsWhereItCameLast) {
  std::vector<SyncedMessage> messages = {Message(1, kAlice, 0, 901, "a"),
                                         Message(2, kBob, 0, 501, "b")};
  SyncedMessage again = messages[0];
  again.epoch = {1, 0};
  again.version = 2;
  messages.push_back(again);
  EXPECT_EQ(Bodies(InReadingOrder(messages)), (std::vector<std::string>{"b", "a"}));
}

TEST(ReadingOrderTest, EventsRecallsAndWhatIsGoneStay) {
  std::vector<SyncedMessage> messages = Talk();
  messages[0].event.kind = core::GroupEventKind::kJoined;
  messages[1].is_recall = true;
  messages[3].expired = true;
  messages[3].id = MessageId();
  EXPECT_EQ(Bodies(InReadingOrder(messages)), Bodies(messages));
}

TEST(ReadingOrderTest, TellsWhatIsLate) {
  LateMessages late;
  std::vector<bool> are_late;
  for (const SyncedMessage& message : Talk()) are_late.push_back(late.IsLate(message));
  EXPECT_EQ(are_late, (std::vector<bool>{false, false, false, false, true}));
  SyncedMessage in_group = Message(6, kAlice, 0, 903, "elsewhere");
  in_group.group = Uin(7);
  EXPECT_FALSE(late.IsLate(in_group)) << "another conversation";
  SyncedMessage recall = Talk()[0];
  recall.is_recall = true;
  EXPECT_FALSE(late.IsLate(recall)) << "it is news";
}

}  // namespace
}  // namespace homeport::router
