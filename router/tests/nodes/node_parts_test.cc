// The parts of a node, one at a time. node_worlds_test.cc runs them together.
#include <gtest/gtest.h>

#include "coordination/registry/region_lease.h"
#include "coordination/store/memory_coordination.h"
#include "coordination/tests/ask_at_once.h"
#include "core/planted.h"
#include "replicator/node/election.h"
#include "replicator/node/queue_watch.h"
#include "router/client/node_choice.h"
#include "router/nodes/dispatcher.h"

namespace homeport::router {
namespace {

namespace qq = quorum_queue;
using namespace std::chrono_literals;
using core::Code;
using core::Instant;
using core::ShardId;
using core::WriterEpoch;
using replicator::CopyId;
using replicator::RegionRecord;
using replicator::Round;

constexpr Instant kStart{100s};
constexpr core::Incarnation kRegion{1};
constexpr NodeNumber kOne{1};
constexpr NodeNumber kTwo{2};
constexpr NodeNumber kThree{3};

RegionRecord ThreeNodes() {
  RegionRecord record;
  record.grants.incarnation = kRegion;
  qq::Group& group = record.grants.groups.emplace_back();
  group.id = record.grants.last_group = qq::GroupId(1);
  for (uint8_t i = 0; i < 3; ++i) {
    group.disks[i] = core::DiskId(10 + i);
    const std::string zone(1, static_cast<char>('a' + i));
    record.nodes.push_back({NodeNumber(i + 1), zone, "tcp://" + zone, "", "", CopyId(i + 1)});
  }
  return record;
}

// ---- The region's record.

TEST(RegionRecordTest, SurvivesEncodingAndRefusesEveryTruncation) {
  RegionRecord record = *WithZoneBlocked(*WithDrained(ThreeNodes(), kTwo, true), "c", true);
  record.over = "failed over";
  const std::string bytes = EncodeRegionRecord(record);
  EXPECT_EQ(*replicator::DecodeRegionRecord(bytes), record);
  for (size_t size = 0; size < bytes.size(); ++size) {
    EXPECT_EQ(replicator::DecodeRegionRecord(bytes.substr(0, size)).status().code(),
              Code::kCorrupt);
  }
}

TEST(RegionRecordTest, RefusesChangesThatEndangerTheRegion) {
  const RegionRecord record = ThreeNodes();
  EXPECT_EQ(WithNode(record, {NodeNumber(4), "a", "tcp://d"}).status().code(), Code::kRefused);
  EXPECT_EQ(WithNode(record, {NodeNumber(4), "d", "tcp://a"}).status().code(), Code::kRefused);
  EXPECT_EQ(WithoutNode(record, kOne, {kOne}).status().code(), Code::kRefused);
  EXPECT_TRUE(WithoutNode(record, kOne, {kTwo}).ok());
  const RegionRecord blocked = *WithZoneBlocked(record, "a", true);
  EXPECT_EQ(WithoutNode(*WithDrained(blocked, kTwo, true), kThree, {kOne, kTwo}).status().code(),
            Code::kRefused);
  EXPECT_EQ(WithNode(blocked, {kOne, "d", "tcp://a"})->blocked_zone, "");
  EXPECT_EQ(WithZoneBlocked(blocked, "b", true).status().code(), Code::kRefused);
  EXPECT_EQ(WithDrained(*WithDrained(blocked, kTwo, true), kThree, true).status().code(),
            Code::kRefused);
  EXPECT_EQ(WithoutCopy(*WithoutCopy(record, CopyId(1)), CopyId(2)).status().code(),
            Code::kRefused);
}

TEST(RegionRecordTest, ARemovedNodeReturnsOnlyIfItIsAddedAgain) {
  const replicator::NodeEntry node = ThreeNodes().nodes[0];
  const RegionRecord without = *WithoutNode(ThreeNodes(), kOne, {kTwo});
  EXPECT_EQ(WithCopy(without, node).status().code(), Code::kRefused);
  EXPECT_TRUE(WithCopy(*WithNode(without, node), node)->nodes[0].is_listed());
}

TEST(RegionRecordTest, GrantsStayInsideTheReservedBlockAndKeepersOnlyGetNewer) {
  RegionRecord record = ThreeNodes();
  record.grants.reserved_through = 10;
  EXPECT_EQ(WithGrantAbove(record, qq::MakeEpoch(9, 5))->grants.counter, 10U);
  EXPECT_EQ(WithGrantAbove(record, qq::MakeEpoch(10, 0)).status().code(), Code::kUnavailable);
  EXPECT_EQ(WithKeeper(*WithKeeper(record, WriterEpoch(7)), WriterEpoch(6)).status().code(),
            Code::kFenced);
}

TEST(PlacementTest, TheShardsOfALostNodeAreSharedOut) {
  const auto order = [](core::Placement placement, uint16_t shard) {
    return replicator::PreferenceOf(ThreeNodes(), placement, ShardId(shard));
  };
  EXPECT_EQ(order(core::Placement::kSpread, 0), (std::vector{kOne, kTwo, kThree}));
  EXPECT_EQ(order(core::Placement::kSpread, 3), (std::vector{kOne, kThree, kTwo}));
  EXPECT_EQ(order(core::Placement::kSpread, 1).front(), kTwo);
  EXPECT_EQ(order(core::Placement::kTogether, 1), (std::vector{kOne, kTwo, kThree}));
}

// ---- The read index.

struct Confirmation {
  const char* bug = "";  // The planted bug with which the round would wrongly count.
  std::function<void(qq::Grant*, qq::StatusAnswer*)> spoil;  // Changes the second response.
};

bool IsConfirmed(const Confirmation& with) {
  const core::StreamId stream(kRegion, ShardId(0));
  const RegionRecord record = ThreeNodes();
  qq::Grant grant{qq::MakeEpoch(5, 1), record.grants.groups};
  replicator::QueueWatch watch(kRegion, 1, 1000, 0);
  watch.SetGrants(record.grants);
  const Round round = watch.WantRound();
  std::vector<replicator::RegionEffect> effects;
  replicator::RegionStats stats;
  uint64_t tokens = 0;
  replicator::Outbox out(&effects, &stats, &tokens);
  watch.EndOfTurn(kStart, &out);
  for (uint8_t replica = 0; replica < 2; ++replica) {
    qq::StatusAnswer answer{core::DiskId(10 + replica), {{}}};
    answer.nonce =
        std::get<qq::StatusRequest>(std::get<replicator::SendToQueue>(effects[replica]).request)
            .nonce;
    answer.streams[0].stream = stream;
    answer.streams[0].promised = grant.epoch;
    if (replica == 1) with.spoil(&grant, &answer);
    watch.Answer(kStart, replica, answer);
  }
  return watch.ConfirmedRound(stream, grant) >= round;
}

TEST(QueueWatchTest, OnlyTwoVotingReplicasOfAnActiveGroupConfirmAPrimary) {
  EXPECT_TRUE(IsConfirmed({"", [](auto*, auto*) {}}));
  const std::vector<Confirmation> spoiled = {
      {"", [](auto*, auto* answer) { answer->streams[0].promised = qq::MakeEpoch(6, 1); }},
      {"", [](auto*, auto* answer) { answer->disk = core::DiskId(99); }},
      {"", [](auto*, auto* answer) { --answer->nonce; }},
      {"unadmitted-replica-confirms", [](auto*, auto* answer) { answer->admitted = false; }},
      {"unadmitted-replica-confirms", [](auto*, auto* answer) { answer->recovering = true; }},
      {"draining-group-confirms",
       [](auto* grant, auto*) { grant->groups[0].state = qq::GroupState::kDraining; }}};
  for (const Confirmation& one : spoiled) {
    EXPECT_FALSE(IsConfirmed(one)) << one.bug;
    const core::ScopedPlantedBug bug(one.bug);
    EXPECT_EQ(IsConfirmed(one), *one.bug != 0) << one.bug;
  }
}

// ---- The dispatcher.

class DispatcherTest : public testing::Test {
 protected:
  static core::ClusterConfig OneShard() {
    core::ClusterConfig config;
    config.shards = 1;
    return config;
  }
  void Ask(uint64_t number, const RequestBody& body, Instant now = kStart) {
    dispatcher_.Receive(now, ClientPeer(1), core::SharedBytes(EncodeRequest(number, body)), &out_);
  }
  void Lead(NodeNumber node, uint64_t term, Instant now = kStart) {
    dispatcher_.SetPrimary(now, ShardId(0), {node, WriterEpoch(term), 1}, &out_);
  }
  std::vector<uint64_t> TakeSentTo(NodeNumber node) {
    std::vector<uint64_t> numbers;
    for (const NodeMessage& request : std::exchange(out_.requests, {})) {
      EXPECT_EQ(request.node, node);
      numbers.push_back(request.number);
    }
    return numbers;
  }
  void Respond(uint64_t number, uint64_t term) {
    dispatcher_.OnResponse(
        {NodeMessage::Kind::kResponse, kOne, ClientPeer(1), number, ShardId(0), WriterEpoch(term)},
        &out_);
  }

  const core::ClusterConfig config_ = OneShard();
  Dispatcher dispatcher_{
      {.requests_max = 4}, &config_, [](ShardId) { return core::Status::NoQuorum("no primary"); }};
  DispatcherOutput out_;
  const RequestBody read_ = ShowRequest{core::Uin(7)};
};

TEST_F(DispatcherTest, ANewPrimaryGetsTheWaitingRequestsInOrderAndOnlyItsResponsesCount) {
  for (const uint64_t number : {9, 3, 5}) Ask(number, read_);
  EXPECT_TRUE(out_.requests.empty());
  Lead(kOne, 1);
  EXPECT_EQ(TakeSentTo(kOne), (std::vector<uint64_t>{9, 3, 5}));
  Respond(3, 1);
  Lead(kTwo, 2);
  EXPECT_EQ(TakeSentTo(kTwo), (std::vector<uint64_t>{9, 5}));
  Respond(9, 1);
  Respond(5, 2);
  Respond(5, 2);
  ASSERT_EQ(out_.responses.size(), 2U);
  EXPECT_EQ(out_.responses[1].number, 5U);
  EXPECT_EQ(dispatcher_.waiting(), 1U);
}

TEST_F(DispatcherTest, RefusesWhenItIsFullOrTheShardStaysWithoutAPrimary) {
  Lead(NodeNumber(), 0);
  for (uint64_t number = 1; number <= 5; ++number) Ask(number, read_);
  ASSERT_EQ(out_.responses.size(), 1U);
  EXPECT_EQ(out_.responses[0].refusal, Code::kOverloaded);
  Lead(NodeNumber(), 0, kStart + 3s);
  ASSERT_EQ(out_.responses.size(), 5U);
  EXPECT_EQ(out_.responses[4].refusal, Code::kNoQuorum);
  EXPECT_EQ(dispatcher_.waiting(), 0U);
}

TEST_F(DispatcherTest, AfterAStandstillOldChangesAreNotCarriedOut) {
  Ask(1, core::ChangeCommand(core::PutRecord{core::Uin(7), "notes", "key", "old"}));
  Ask(2, read_);
  dispatcher_.StoodStill(kStart + 5s, &out_);
  Lead(kOne, 1, kStart + 5s);
  EXPECT_EQ(TakeSentTo(kOne), std::vector<uint64_t>{2});
  ASSERT_EQ(out_.responses.size(), 1U);
  EXPECT_EQ(out_.responses[0].refusal, Code::kUnavailable);
}

TEST(NodeHeadersTest, OnlyNodesOfTheSameRegionAndSecretAreHeard) {
  core::ClusterConfig config;
  config.shards = 2;
  config.secret = std::string(core::kSecretDigits, '1');
  const NodeMessage message{
      NodeMessage::Kind::kRequest, kTwo, ClientPeer(8), 9, ShardId(1), WriterEpoch(4)};
  const std::string header = NodeHeaders(config, kRegion).Encode(message, kOne);
  const std::optional<NodeMessage> read = NodeHeaders(config, kRegion).Decode(header);
  EXPECT_TRUE(read && read->node == kOne && read->number == 9 && read->term == message.term);
  EXPECT_FALSE(NodeHeaders(config, core::Incarnation(2)).Decode(header));
  config.secret[0] = '2';
  EXPECT_FALSE(NodeHeaders(config, kRegion).Decode(header));
}

// ---- A caller's choice of node.

class NodeChoiceTest : public testing::Test {
 protected:
  enum State { kHealthy, kSilent, kAvoided };
  NodeChoiceTest() {
    for (size_t node = 0; node < states_.size(); ++node) {
      choice_.Add();
      choice_.SetConnected(now_, node, true);
    }
    Pass(1s);
    choice_.TakeRerouted();
  }
  // The caller sends a request every 10 ms.
  void Pass(core::Duration span) {
    for (const Instant end = now_ + span; now_ < end; now_ += 10ms) {
      choice_.Sent(now_);
      if (states_[choice_.current()] != kSilent) choice_.Heard(now_);
      for (const size_t node : choice_.Turn(now_)) {
        if (states_[node] != kSilent) choice_.Pong(now_, node, states_[node] == kAvoided);
      }
    }
  }

  std::array<State, 3> states_{};
  NodeChoice choice_;
  Instant now_ = kStart;
};

TEST_F(NodeChoiceTest, LeavesAHangingNodeAndReturnsWhenItHasRecovered) {
  states_ = {kSilent, kSilent, kHealthy};
  Pass(520ms);
  EXPECT_EQ(choice_.current(), 2U);
  EXPECT_TRUE(choice_.TakeRerouted());
  Pass(20s);
  EXPECT_FALSE(choice_.TakeRerouted());
  states_[0] = kHealthy;
  Pass(6s);
  EXPECT_EQ(choice_.current(), 0U);
}

TEST_F(NodeChoiceTest, LeavesANodeThatHangsJustAfterTheCallerHasReturnedToIt) {
  states_[0] = kSilent;
  Pass(2s);
  states_[0] = kHealthy;
  for (int i = 0; i < 600 && choice_.current() != 0; ++i) Pass(10ms);
  ASSERT_EQ(choice_.current(), 0U);
  states_[0] = kSilent;
  Pass(520ms);
  EXPECT_NE(choice_.current(), 0U);
}

TEST_F(NodeChoiceTest, LeavesAtOnceWhenTheConnectionCloses) {
  states_[0] = kSilent;
  choice_.SetConnected(now_, 0, false);
  Pass(10ms);
  EXPECT_EQ(choice_.current(), 1U);
}

TEST_F(NodeChoiceTest, UsesANodeThatIsOutOfServiceOnlyIfNoOtherResponds) {
  states_ = {kAvoided, kSilent, kSilent};
  Pass(2s);
  EXPECT_EQ(choice_.current(), 0U);
  states_[2] = kHealthy;
  Pass(300ms);
  EXPECT_EQ(choice_.current(), 2U);
}

// ---- The region's lease.

// Three nodes start one after another, and two of them die. Returns whether some node held the
// lease at a time when the store had no row for it, so that another region could have taken over.
bool HoldsWithoutARow() {
  coordination::MemoryCoordination store({.cluster = "c"}, kStart);
  const auto client = store.NewClient();
  std::vector<std::unique_ptr<coordination::RegionLease>> nodes;
  bool holds = false;
  for (uint64_t step = 0; step < 300; ++step, store.Advance(store.now() + 100ms)) {
    if (step < 30 && step % 10 == 0) {
      const coordination::IncarnationRecord region{
          kRegion, "sh", coordination::IncarnationState::kLive, {}};
      nodes.push_back(std::make_unique<coordination::RegionLease>(
          region, 3s, coordination::Token(1 + 1'000'000 * step), true));
    }
    if (step == 100) nodes.resize(1);
    holds = false;
    for (const auto& node : nodes) {
      while (auto request = node->Next(store.now())) {
        node->OnAnswer(store.now(), coordination::AskAtOnce(*client, std::move(*request)));
      }
      holds |= node->Holds(store.now());
    }
    const auto row =
        coordination::AskAtOnce(*client, coordination::Get{coordination::LeaseKey(kRegion)});
    if (holds && std::get<coordination::Rows>(row).rows.empty()) return true;
  }
  EXPECT_TRUE(holds);
  return false;
}

TEST(SharedLeaseTest, TheRowStaysWhileAnyNodeHoldsTheLease) {
  EXPECT_FALSE(HoldsWithoutARow());
  const core::ScopedPlantedBug bug("lease-per-node");
  EXPECT_TRUE(HoldsWithoutARow());
}

}  // namespace
}  // namespace homeport::router
