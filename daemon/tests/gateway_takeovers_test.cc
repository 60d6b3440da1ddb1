// What gateways answer once a region is dead: who is served where, and what clients are told.
// docs/internals/failover.md.
#include "core/messaging/entries/takeovers.h"
#include "core/messaging/model/keys.h"
#include "core/messaging/model/operations.h"
#include "core/messaging/model/rows.h"
#include "daemon/coordination/region_takeovers.h"
#include "router/directory/directory.h"
#include "router/gateway/dead_regions.h"
#include "router/tests/three_regions.h"
#include "router/wire/client_peers.h"
#include "router/wire/sealed_identity.h"

namespace homeport::router {
namespace {

using core::AccountKind;
using core::Code;
using core::Incarnation;
using core::Status;
using core::Uin;

const Incarnation kDead(1), kHeir(2);

class GatewayTakeoversTest : public testing::Test {
 protected:
  GatewayTakeoversTest() {
    alice_ = t_.world.NewAccount(kSh, AccountKind::kUser, "alice");
    bob_ = t_.world.NewAccount(kCa, AccountKind::kUser, "bob");
    t_.world.Settle();
  }
  // hk goes on for sh, which ends where hk has it, or so many entries later. `acts`: whether the
  // region's shards act by it.
  void Learn(int region, bool acts, uint64_t later = 0) {
    core::Takeover takeover{1, {kDead}, kHeir, {}};
    for (uint16_t shard = 0; shard < kShards; ++shard) {
      const core::StreamId stream(kDead, core::ShardId(shard));
      takeover.cuts.push_back({stream, core::AppliedSeq(t_.world.store(kHk), stream) + later});
    }
    core::Takeovers takeovers;
    ASSERT_TRUE(takeovers.Learn(takeover).ok());
    core::WriteBatch batch;
    batch.Put(core::TakeoversKey(), core::EncodeTakeovers(takeovers));
    for (uint16_t shard = 0; acts && shard < kShards; ++shard) {
      batch.Put(core::ActsByKey(core::ShardId(shard)), core::EncodeNumber(1));
    }
    ASSERT_TRUE(t_.world.store(region).Write(batch).ok());
    // An evaluator goes by the takeovers there were when it was made.
    t_.world.Flush(region);
    t_.world.Crash(region, [](size_t most) { return most; });
    t_.now += std::chrono::seconds(1);
  }
  Status Refused(int region, const RequestBody& body) { return t_.Get<Status>(region, body); }

  ThreeRegions t_;
  Uin alice_, bob_;
};

TEST_F(GatewayTakeoversTest, UsersOfTheDeadAreSentToTheHeir) {
  Learn(kCa, true);
  const Status moved = Refused(kCa, SyncRequest{alice_, "", 0, 0, 0});
  EXPECT_EQ(moved.code(), Code::kMoved);
  EXPECT_EQ(moved.home(), kHeir);
  EXPECT_EQ(moved.epoch(), (core::MastershipEpoch{1, 0}));
  const auto shown = t_.Get<ResolvedAnswer>(kCa, ShowRequest{alice_});
  ASSERT_TRUE(shown.account);
  EXPECT_EQ(shown.account->home, kHeir);
}

TEST_F(GatewayTakeoversTest, TheHeirServesThemOnceItsShardActsAsOne) {
  Learn(kHk, false);
  const Status begins = Refused(kHk, SyncRequest{alice_, "", 0, 0, 0});
  EXPECT_EQ(begins.code(), Code::kUnavailable);
  EXPECT_NE(begins.message().find("hk is still completing the failover of sh"), std::string::npos)
      << begins;
  Learn(kHk, true);
  EXPECT_TRUE(t_.Get<SyncResult>(kHk, SyncRequest{alice_, "", 0, 0, 0}).account);
}

// The dead region's messages that the heir never had: its token is ahead of the inbox.
TEST_F(GatewayTakeoversTest, ASnapshotThatIsAheadIsTakenBackAndNothingIsSkipped) {
  t_.Get<SentAnswer>(kCa, core::Send(bob_, 1, alice_, "both have it"));
  t_.world.Settle();
  t_.Get<SentAnswer>(kCa, core::Send(bob_, 2, alice_, "only sh delivered it"));
  const core::ShardId shard = core::ShardOf(alice_, kShards);
  const auto deliver = [&](size_t region) {
    t_.world.Open(region, shard);
    while (t_.world.ConsumeNext(region, shard)) {
    }
    t_.world.Finish(region, shard);
    while (t_.world.Commit(region, shard)) {
    }
    while (t_.world.Apply(region, t_.world.StreamOf(region, shard))) {
    }
  };
  while (t_.world.Apply(kSh, t_.world.StreamOf(kCa, core::ShardOf(bob_, kShards)))) {
  }
  deliver(kSh);
  const auto ahead = t_.Get<SyncResult>(kSh, SyncRequest{alice_, "", 0, 0, 0});
  ASSERT_EQ(ahead.messages.size(), 2u);
  Learn(kHk, true);
  // At once, although there is nothing new: the client steps back.
  const auto back = t_.Get<SyncResult>(kHk, SyncRequest{alice_, ahead.snapshot, 0, 0, 30000});
  EXPECT_TRUE(back.messages.empty());
  EXPECT_NE(back.snapshot, ahead.snapshot);
  for (const std::string& token : {ahead.snapshot, back.snapshot}) {
    t_.Get<SentAnswer>(kHk, core::Send(alice_, token == back.snapshot ? 3 : 4, alice_, "new"));
    deliver(kHk);
    const auto next = t_.Get<SyncResult>(kHk, SyncRequest{alice_, token, 0, 0, 0});
    ASSERT_FALSE(next.messages.empty());
    EXPECT_EQ(next.messages.back().body, "new");
  }
}

TEST_F(GatewayTakeoversTest, ClientsHearWhoIsDeadWithEachAnswer) {
  Learn(kHk, true);
  GatewayOutput out;
  t_.gateway(kHk).Receive(t_.now, ClientPeer(9), EncodeRequest(0, HelloRequest{}), &out);
  const auto response = DecodeResponse(out.replies.at(0).bytes);
  ASSERT_TRUE(response.ok());
  EXPECT_EQ(response->blocked.number, 1u);
  EXPECT_EQ(response->blocked.regions, std::vector{kDead});
  const auto report = t_.Get<RegionReport>(kHk, StatusRequest{});
  EXPECT_TRUE(report.takeovers.IsDead(kDead));
}

TEST_F(GatewayTakeoversTest, NamesOfTheDeadAreKeptByTheHeir) {
  std::string name = "a";
  while (NamePartitionHome(name, ThreeRegionsConfig()) != kDead) ++name[0];
  EXPECT_EQ(Refused(kCa, core::ClaimName{AccountKind::kUser, name, bob_}).home(), kDead);
  Learn(kCa, true);
  const Status moved = Refused(kCa, core::ClaimName{AccountKind::kUser, name, bob_});
  EXPECT_EQ(moved.home(), kHeir);
  Learn(kHk, false);
  EXPECT_EQ(Refused(kHk, core::ClaimName{AccountKind::kUser, name, bob_}).code(),
            Code::kUnavailable);
  Learn(kHk, true);
  EXPECT_EQ(t_.Get<UinAnswer>(kHk, core::ClaimName{AccountKind::kUser, name, bob_}).uin, bob_);
}

TEST_F(GatewayTakeoversTest, TheHeirTellsWhetherTheDeadHadAUser) {
  const Uin nobody(core::MakeId(kDead, 4711));
  Learn(kCa, true);
  Learn(kHk, true);
  EXPECT_EQ(Refused(kCa, core::Send(bob_, 1, nobody, "hi")).code(), Code::kBadRequest);
  const Uin carol = t_.world.NewAccount(kHk, AccountKind::kUser, "carol");
  EXPECT_EQ(Refused(kHk, core::Send(carol, 1, nobody, "hi")).code(), Code::kBadRequest);
}

TEST_F(GatewayTakeoversTest, AnHeirThatStillReadsTheDeadSaysOfNobodyThatThereIsNone) {
  const Uin unknown(core::MakeId(kDead, 4711));
  Learn(kHk, true, 1);
  EXPECT_EQ(Refused(kHk, ShowRequest{unknown}).code(), Code::kUnavailable);
  const Uin carol = t_.world.NewAccount(kHk, AccountKind::kUser, "carol");
  t_.Get<SentAnswer>(kHk, core::Send(carol, 1, unknown, "hi"));
}

TEST_F(GatewayTakeoversTest, NobodyIsMovedToTheDead) {
  Learn(kCa, true);
  GatewayOutput out;
  const auto key = core::SnapshotKey::FromSecret(ThreeRegionsConfig().secret);
  const auto peer = *ClientPeerOf(NewSealedId(key, SealedRole::kOperator, 1));
  t_.gateway(kCa).Receive(t_.now, peer,
                          EncodeRequest(1, core::ChangeCommand(core::MoveHome{bob_, kDead})), &out);
  const auto response = DecodeResponse(out.replies.at(0).bytes);
  const Status refused = std::get<Status>(response->body);
  EXPECT_EQ(refused.code(), Code::kRefused);
  EXPECT_NE(refused.message().find("sh is dead, and its successor is hk"), std::string::npos);
}

TEST_F(GatewayTakeoversTest, TheLastThatLivesIsNotBlocked) {
  Learn(kCa, true);
  const auto block = [&](Incarnation region) {
    core::RegionState order;
    order.region = region;
    order.order = core::RegionOrder::kBlock;
    order.on = true;
    order.number = 1;
    const auto key = core::SnapshotKey::FromSecret(ThreeRegionsConfig().secret);
    const auto peer = *ClientPeerOf(NewSealedId(key, SealedRole::kOperator, region.value()));
    GatewayOutput out;
    t_.gateway(kCa).Receive(t_.now, peer, EncodeRequest(1, core::OrderRegion{order}), &out);
    t_.Execute(t_.now, kCa, &out);
    const auto response = DecodeResponse(out.replies.at(0).bytes);
    const auto* refused = std::get_if<Status>(&response->body);
    return refused != nullptr ? refused->code() : Code::kOk;
  };
  EXPECT_EQ(block(kHeir), Code::kOk);
  EXPECT_EQ(block(Incarnation(3)), Code::kRefused) << "only the dead one would be left";
}

// ---- what the journal keeps of a takeover

TEST_F(GatewayTakeoversTest, ThoseAreCountedWhoLivedInTheDeadRegion) {
  const Uin came = t_.world.NewAccount(kCa, AccountKind::kUser, "came");
  const Uin left = t_.world.NewAccount(kSh, AccountKind::kUser, "left");
  t_.world.NewAccount(kSh, AccountKind::kGroup, "group");
  t_.world.Run(kCa, core::MoveHome{came, kDead});
  t_.world.Run(kSh, core::MoveHome{left, Incarnation(3)});
  t_.world.Settle();
  Learn(kHk, true);
  const auto count = [&] {
    const core::StoreView& store = t_.world.store(kHk);
    return CountInherited(store, kShards, core::LoadTakeovers(store));
  };
  EXPECT_EQ(count(), 2u) << "alice, and who came";
  t_.Get<SentAnswer>(kHk, core::Send(alice_, 1, bob_, "from her new home"));
  EXPECT_TRUE(t_.world.Run(kHk, core::MoveHome{alice_, Incarnation(3)}).changed);
  EXPECT_EQ(count(), 2u) << "wherever they went since";
}

TEST(JournalOfTakeoversTest, ItHasTheCutOfEveryStream) {
  core::Takeover takeover{7, {kDead}, kHeir, {}};
  const auto add = [&](uint16_t shards) {
    for (auto s = static_cast<uint16_t>(takeover.cuts.size()); s < shards; ++s) {
      takeover.cuts.push_back({{kDead, core::ShardId(s)}, core::Seq(100u + s)});
    }
  };
  add(2);
  EXPECT_EQ(JournalLinesOf(ThreeRegionsConfig(), takeover),
            (std::vector<std::string>{"takeover 7", "sh/0 counts up to entry 100",
                                      "sh/1 counts up to entry 101"}));
  add(core::kShardsMax);
  core::JournalRecord record;
  record.id = 1;
  record.kind = "failover";
  record.lines = JournalLinesOf(ThreeRegionsConfig(), takeover);
  EXPECT_TRUE(core::CheckJournal(record).ok()) << core::CheckJournal(record);
  EXPECT_TRUE(record.lines.back().ends_with("sh/1023 to 1123")) << record.lines.back();
}

TEST(JournalOfTakeoversTest, WhatWasHeardOfBeyondTheCutsIsMissing) {
  replicator::RegionStatus status;
  const auto hear = [&](Incarnation region, uint16_t shard, uint64_t committed) {
    replicator::StreamLag& lag = status.streams.emplace_back();
    lag.stream = {region, core::ShardId(shard)};
    lag.committed = core::Seq(committed);
  };
  hear(kDead, 0, 12);
  hear(kDead, 1, 4);
  hear(kHeir, 0, 99);
  const core::Takeover takeover{
      1,
      {kDead},
      kHeir,
      {{{kDead, core::ShardId(0)}, core::Seq(10)}, {{kDead, core::ShardId(1)}, core::Seq(5)}}};
  EXPECT_EQ(MissingAfter(takeover, status), 2u);
}

TEST_F(GatewayTakeoversTest, RelayEntriesAreReadForOtherRegionsOnly) {
  const RelayEntriesRequest request{core::StreamId(kDead, core::ShardId(1)), core::Seq(3)};
  EXPECT_EQ(Refused(kHk, request).code(), Code::kRefused);
  GatewayOutput out;
  const auto key = core::SnapshotKey::FromSecret(ThreeRegionsConfig().secret);
  const auto peer = *ClientPeerOf(NewSealedId(key, SealedRole::kOperator, 1));
  t_.gateway(kHk).Receive(t_.now, peer, EncodeRequest(5, request), &out);
  ASSERT_EQ(out.relay_reads.size(), 1u);
  EXPECT_EQ(out.relay_reads[0].stream, request.stream);
  EXPECT_EQ(out.relay_reads[0].from, core::Seq(3));
  t_.gateway(kHk).OnRelayRead(t_.now, out.relay_reads[0].ticket, {"record", "body"}, &out);
  const auto response = DecodeResponse(out.replies.at(0).bytes);
  EXPECT_EQ(response->number, 5u);
  EXPECT_EQ(std::get<RelayEntriesAnswer>(response->body).body, "body");
}

}  // namespace
}  // namespace homeport::router
