#include "core/messaging/failover/tail_entry.h"

#include <gtest/gtest.h>

#include "core/messaging/entries/draft.h"
#include "core/messaging/failover/missed.h"
#include "core/messaging/model/keys.h"
#include "core/messaging/model/rows.h"
#include "core/store/memory_store.h"

namespace homeport::core {
namespace {

constexpr Incarnation kDead{3};
constexpr ShardId kShard{1};
const StreamId kStream(kDead, kShard);
const Stamp kStamp{{0, 0}, Version(4)};
constexpr uint32_t kTakeover = 7;
constexpr WallMs kNow{1000};
const Uin kAlice(5);
const Uin kBob(6);

TailEntry Read(const Draft& draft) {
  auto entry = ReadTailEntry(kStream, kTakeover, draft.Encode());
  EXPECT_TRUE(entry.ok()) << entry.status();
  return entry.ok() ? *std::move(entry) : TailEntry();
}

Intent Deliver(Uin sender, ClientMessageId number) {
  Intent intent;
  intent.kind = IntentKind::kDeliver;
  intent.message = {MessageId(9), sender, number, 1000, "hello"};
  return intent;
}
const Target kToBob{Incarnation(1), kShard, {0, 0}, {kBob}};

TEST(TailEntryTest, RowsThatClientsAskedForAreNewsOfTheirOwners) {
  Draft draft(kNow);
  draft.Put(RecordKey(kShard, kAlice, "table", "key"), kStamp, "value");
  draft.Delete(ContactKey(kShard, kBob, kAlice), kStamp);
  const TailEntry entry = Read(draft);
  EXPECT_EQ(entry.written_at, kNow);
  ASSERT_EQ(entry.news.size(), 2u);
  const TailNews& alice = entry.news.at(kAlice);
  EXPECT_EQ(alice.takeover, kTakeover);
  EXPECT_EQ(alice.written_at, kNow);
  EXPECT_EQ(
      alice.rows,
      (std::vector<TailRow>{{RecordKey(kShard, kAlice, "table", "key"), kStamp, false, "value"}}));
  ASSERT_EQ(entry.news.at(kBob).rows.size(), 1u);
  EXPECT_TRUE(entry.news.at(kBob).rows[0].deleted);
}

// Its heir counts anew, and delivers anew.
TEST(TailEntryTest, WhatFollowedFromIntentsIsLeftOut) {
  Draft draft(kNow);
  draft.Put(CountersKey(kShard, kAlice), kStamp, "counted");
  draft.Fanout("item", {0, 0}, {kAlice, kBob}, {1, 2});
  draft.Consumed(kDead, StreamId(Incarnation(1), kShard), {Seq(4), 1});
  const TailEntry entry = Read(draft);
  EXPECT_TRUE(entry.news.empty());
  EXPECT_TRUE(entry.rows.empty());
  EXPECT_TRUE(entry.intents.empty());
}

TEST(TailEntryTest, AMessageGoesWithItsSendersNewsWhenTheSenderSentItHere) {
  Draft draft(kNow);
  draft.Put(RememberedKey(kShard, kAlice, Uin(), ClientMessageId(1)), kStamp, "");
  draft.AddIntent(Deliver(kAlice, ClientMessageId(1)), {kToBob});
  draft.AddIntent(Deliver(kAlice, ClientMessageId(2)), {kToBob});  // of one who had moved
  const TailEntry entry = Read(draft);
  ASSERT_EQ(entry.news.size(), 1u);
  const TailNews& alice = entry.news.at(kAlice);
  ASSERT_EQ(alice.messages.size(), 1u);
  EXPECT_EQ(alice.messages[0].client_message, ClientMessageId(1));
  EXPECT_TRUE(entry.intents.empty());
}

TEST(TailEntryTest, ChangesOfContactsAreSentOn) {
  Intent contact;
  contact.kind = IntentKind::kContact;
  Draft draft(kNow);
  draft.AddIntent(contact, {kToBob});
  const TailEntry entry = Read(draft);
  ASSERT_EQ(entry.intents.size(), 1u);
  EXPECT_EQ(entry.intents[0].target.users, kToBob.users);
}

// An heir claims the names of its users anew by itself: if it dies, too, nobody asked for that.
TEST(TailEntryTest, NamesAreReadWhenTheirOwnersClaimedThem) {
  const Stamp before{{0, 0}, Version(3)};
  const std::string key = OwnedHandlesKey(kShard, kAlice);
  OwnedHandles owned;
  owned.handles = {{"harbour", "Harbour", 10, 1, {}, 1, before}};
  Draft anew(kNow);
  anew.Put(key, kStamp, EncodeOwnedHandles(owned));
  EXPECT_TRUE(Read(anew).news.empty());
  owned.handles.push_back({"lantern", "Lantern", 11, 1, {}, 1, kStamp});
  Draft claimed(kNow);
  claimed.Put(key, kStamp, EncodeOwnedHandles(owned));
  const TailEntry entry = Read(claimed);
  ASSERT_EQ(entry.news.size(), 1u);
  ASSERT_EQ(entry.news.at(kAlice).rows.size(), 1u);
  EXPECT_EQ(entry.news.at(kAlice).rows[0].key, key);
}

TEST(TailEntryTest, AKeyOfAnotherShardIsCorrupt) {
  Draft draft(kNow);
  draft.Put(RecordKey(ShardId(2), kAlice, "table", "key"), kStamp, "value");
  EXPECT_EQ(ReadTailEntry(kStream, kTakeover, draft.Encode()).status().code(), Code::kCorrupt);
  EXPECT_EQ(ReadTailEntry(kStream, kTakeover, "no entry").status().code(), Code::kCorrupt);
}

TEST(TailEntryTest, AnHeirHasReadAtLeastUpToTheCut) {
  Takeovers takeovers;
  ASSERT_TRUE(takeovers.Learn({1, {kDead}, Incarnation(1), {{kStream, Seq(10)}}}).ok());
  MemoryStore store;
  EXPECT_EQ(ReconciledThrough(store, takeovers, kStream), Seq(10));
  for (const auto& [read, through] : {std::pair(Seq(9), Seq(10)), {Seq(12), Seq(12)}}) {
    WriteBatch batch;
    batch.Put(ReconciledKey(kStream), EncodeNumber(read.value()));
    ASSERT_TRUE(store.Write(batch).ok());
    EXPECT_EQ(ReconciledThrough(store, takeovers, kStream), through);
  }
}

TEST(TailEntryTest, TheNextStepOfWhatAMemberMissedIsPassedOver) {
  const Missed missed{kAlice, 900, 1000, 2100};
  TailRow row = RowOf(kShard, kBob, missed);
  EXPECT_EQ(MissedOf(row), missed);
  Intent step;
  step.kind = IntentKind::kTail;
  step.tail.rows = {row};
  Draft draft(kNow);
  draft.AddIntent(step, {kToBob});
  EXPECT_TRUE(Read(draft).intents.empty());
  row.value.pop_back();
  EXPECT_EQ(MissedOf(row), std::nullopt);
}

}  // namespace
}  // namespace homeport::core
