// Deadlines, priorities and admission levels at each hop of a request.
#include <gtest/gtest.h>

#include "core/messaging/values/revocation.h"
#include "router/api/forwarder.h"
#include "router/client/calls.h"
#include "router/front/gateway_door.h"
#include "router/nodes/dispatcher.h"
#include "router/overload/admission_controller.h"
#include "router/overload/command_window.h"
#include "router/overload/load_fields.h"
#include "router/tests/access/fake_tokens.h"
#include "router/tests/fake_cluster.h"
#include "router/wire/renumber.h"

namespace homeport::router {
namespace {

using core::Code;
using core::Status;
using core::Uin;

constexpr core::Incarnation kHome(1);
constexpr AdmissionLevel kOnlySyncs{2 * kRanksPerClass, 7, 1};
const Uin kUser(core::MakeId(kHome, 10));
const RequestBody kMessage = core::Send(kUser, 1, kUser, "hi");
const RequestBody kLaterSync = SyncRequest{kUser, "token"};

std::string WithTimeout(uint64_t number, const RequestBody& body, int64_t ms) {
  std::string bytes = EncodeRequest(number, body);
  SetDeadline(At(0), At(ms), &bytes);
  return bytes;
}
std::string ShedSend(uint64_t number) {
  return ShedResponse(number, RequestClass::kSend, kOnlySyncs);
}
Code CodeIn(std::string_view response) {
  return std::get<Status>(DecodeResponse(response)->body).code();
}

TEST(PriorityTest, FollowsFromTheRequestAndCanOnlyBeLowered) {
  EXPECT_EQ(PriorityOf(core::ChangeCommand(core::MoveHome{kUser, kHome})).request_class,
            RequestClass::kOperator);
  EXPECT_EQ(PriorityOf(kLaterSync).request_class, RequestClass::kSync);
  EXPECT_EQ(PriorityOf(kMessage).request_class, RequestClass::kSend);
  EXPECT_EQ(PriorityOf(core::SendMessage{kUser, {}, kUser, true, ""}).request_class,
            RequestClass::kGroupSend);
  EXPECT_EQ(PriorityOf(SyncRequest{kUser, ""}).request_class, RequestClass::kBulk);
  EXPECT_EQ(PriorityOf(kLaterSync, "", true).request_class, RequestClass::kBulk);
  const core::PutRecord revocation{kUser, std::string(core::kRevocationTable), "", ""};
  EXPECT_EQ(PriorityOf(core::ChangeCommand(revocation)).request_class, RequestClass::kOperator);
  EXPECT_NE(PriorityOf(kMessage, "own").sender, PriorityOf(kMessage, "forged").sender);
}

TEST(LoadFieldsTest, LeaveTheRestOfAMessageAlone) {
  std::string request = WithTimeout(9, kMessage, 250);
  EXPECT_FALSE(IsBulk(request));
  MarkAsBulk(&request);
  EXPECT_TRUE(IsBulk(request));
  EXPECT_EQ(DeadlineOf(At(1000), request), At(1250));
  EXPECT_EQ(EncodeRequest(9, DecodeRequest(request).body), EncodeRequest(9, kMessage));
  EXPECT_EQ(AdmissionLevelOf(ShedSend(9)), kOnlySyncs);
  EXPECT_EQ(AdmissionLevelOf(EncodeResponse(9, SentAnswer{})), std::nullopt);
  for (size_t size = 0; size < request.size(); ++size) {
    std::string cut = request.substr(0, size);
    SetDeadline(At(0), At(5), &cut);
    EXPECT_EQ(DeadlineOf(At(0), cut), core::Instant::max());
  }
}

TEST(AdmissionControllerTest, ShedsIfRequestsKeepExpiringInAQueueThatSometimesEmpties) {
  for (const int every : {2, 10}) {
    AdmissionController controller;
    for (int i = 0; i < 12; ++i) controller.EndInterval({.has_expired_work = i % every == 0});
    EXPECT_EQ(controller.is_shedding(), every == 2);
  }
}

class QueuedGatewayTest : public testing::Test {
 protected:
  static GatewayOptions Queued() {
    GatewayOptions options;
    options.queues_requests = true;
    return options;
  }
  void Ask(uint64_t number, const RequestBody& body, int64_t timeout_ms = 60'000) {
    gateway_.Receive(At(0), ClientPeer(1), WithTimeout(number, body, timeout_ms), &out_);
  }
  void StartAll(int64_t ms) {
    while (gateway_.StartNext(At(ms), &out_)) {
    }
  }

  ThreeRegions regions_{Queued()};
  Gateway& gateway_ = regions_.gateway(kSh);
  const Uin alice_ = regions_.world.NewAccount(kSh, core::AccountKind::kUser, "alice");
  const RequestBody send_ = core::Send(alice_, 1, alice_, "hi");
  GatewayOutput out_;
};

TEST_F(QueuedGatewayTest, StartsNeitherAnExpiredRequestNorItsRepeat) {
  Ask(1, send_, 10);
  Ask(1, send_);
  Ask(2, send_, 30);
  StartAll(20);
  ASSERT_EQ(out_.commands.size(), 1U);
  EXPECT_EQ(out_.commands[0].start_by, At(30));
  ASSERT_EQ(out_.replies.size(), 1U);
  EXPECT_EQ(out_.replies[0].code, Code::kOverloaded);
}

TEST_F(QueuedGatewayTest, OnlyMessagesStartAfterAStall) {
  Ask(1, core::ChangeCommand(core::DeleteContact{alice_, alice_ + 1}));
  Ask(2, send_);
  gateway_.StoodStill(At(5000));
  StartAll(5000);
  EXPECT_EQ(out_.replies.at(0).code, Code::kUnavailable);
  EXPECT_EQ(out_.commands.size(), 1U);
}

TEST_F(QueuedGatewayTest, ACancelReachesAQueuedRead) {
  Ask(1, SyncRequest{alice_, ""});
  Ask(1, CancelRequest{});
  StartAll(0);
  EXPECT_TRUE(out_.replies.empty());
}

TEST_F(QueuedGatewayTest, WhileCommandsAreStuckItShedsThemAndServesReadsAndHeartbeats) {
  for (uint64_t i = 0; i < CommandWindow::kSizeMax + 10; ++i) Ask(100 + i, send_);
  Ask(1, HelloRequest{});
  Ask(2, core::ChangeCommand(core::MoveHome{alice_, core::Incarnation(2)}));
  ASSERT_EQ(out_.replies.size(), 2U);
  EXPECT_EQ(out_.replies[1].code, Code::kRefused) << "the operators' class needs their authority";
  Ask(3, ShowRequest{alice_});
  StartAll(0);
  EXPECT_EQ(out_.replies.back().number, 3U);
  for (int ms = 0; ms < 2000; ms += 100) StartAll(ms);
  EXPECT_EQ(out_.commands.size(), CommandWindow::kSizeMax);
  EXPECT_EQ(gateway_.stats().shed_by_class[static_cast<size_t>(RequestClass::kSend)], 10U);
}

TEST(SenderShareTest, AUserHasOneShareWhateverAccountsItNames) {
  const auto tokens = std::make_shared<FakeTokens>();
  GatewayOptions options;
  options.queues_requests = true;
  options.tokens = tokens;
  core::ClusterConfig config = ThreeRegionsConfig();
  config.security.auth.issuer = "test";
  ThreeRegions regions(options, config);
  Gateway& gateway = regions.gateway(kSh);
  GatewayOutput out;
  uint64_t number = 0;
  const auto ask = [&](int64_t ms, const RequestBody& body, const std::string& user) {
    gateway.Receive(At(ms), ClientPeer(1),
                    EncodeRequest(++number, body, {}, {}, tokens->IssueToUser(user)), &out);
  };
  for (int ms = 0; ms <= 2000; ms += 100) ask(ms, kMessage, "alice");  // None of them starts.
  for (uint64_t i = 1; i <= 50; ++i) {
    ask(2000, ShowRequest{Uin(i)}, "eve");
    ask(2000, FindHandleRequest{"name"}, "eve");
  }
  EXPECT_GT(gateway.stats().shed_by_class[static_cast<size_t>(RequestClass::kSync)], 90U);
  out.replies.clear();
  ask(2000, ShowRequest{Uin(1)}, "bob");
  EXPECT_TRUE(out.replies.empty());
}

TEST(ShedCreationTest, IsNotReportedAsRefusedOnceItHasBoundTheName) {
  ThreeRegions* regions = nullptr;
  FakeCluster cluster(
      [&](int region, const RequestBody& request) {
        if (std::holds_alternative<core::CreateAccount>(request))
          regions->regions[region].accepts_writes = ShedError(RequestClass::kSend);
        return Act::kServe;
      },
      [&](ThreeRegions& made) { regions = &made; });
  ClientOptions options;
  options.connect_timeout = std::exchange(options.timeout, kRetryShedAfter);
  EXPECT_EQ(cluster.Connect(kSh, options)
                ->Create(core::AccountKind::kUser, "alice", "sh")
                .status()
                .code(),
            Code::kUnavailable);
}

class ShedForwarderTest : public testing::Test {
 protected:
  void Respond(int64_t ms, const ResponseBody& body) {
    forwarder_.Receive(At(ms), kHome, EncodeResponse(*NumberOf(out_.sends.back().bytes), body),
                       &out_);
  }
  Forwarder forwarder_{{.self = kHome, .regions = {kHome}}};
  ForwarderOutput out_;
};

TEST_F(ShedForwarderTest, RemembersAResendAcrossARedirect) {
  forwarder_.Ask(At(0), kMessage, WhenMoved::kForward, &out_);
  forwarder_.Tick(At(1000), &out_);
  Respond(1000, Status::Moved(kHome, {}, ""));
  Respond(1000, ShedError(RequestClass::kSend));
  EXPECT_EQ(std::get<Status>(out_.answered.at(0).body).code(), Code::kUnavailable);
}

TEST_F(ShedForwarderTest, TheWaitOfALongPollDoesNotUseUpItsTimeout) {
  forwarder_.Ask(At(0), AwaitNewsRequest{kUser, {}, "t", 60'000}, WhenMoved::kForward, &out_,
                 {.deadline = At(100)});
  Respond(5000, Status::Moved(kHome, {}, ""));
  EXPECT_TRUE(out_.answered.empty());
}

class ShedCallsTest : public testing::Test {
 protected:
  void Start(int64_t ms, const RequestBody& body, int64_t deadline_ms = 15'000) {
    calls_.Start(At(ms), {Route::Kind::kHome, {}, kUser, {}}, body, At(deadline_ms), &out_);
  }
  void ShedAll(int64_t ms) {
    for (const auto& sent : std::exchange(out_.sends, {}))
      calls_.Receive(At(ms), kHome, ShedSend(sent.number), &out_);
  }
  Calls calls_{{}, {{"sh", kHome, "tcp://sh:1"}, {"hk", core::Incarnation(9), "tcp://hk:1"}}};
  CallsOutput out_;
};

TEST_F(ShedCallsTest, RefusesEarlyUntilTheLevelExpires) {
  Start(0, kMessage);
  EXPECT_EQ(DeadlineOf(At(0), out_.sends[0].bytes), At(15'000));
  calls_.Receive(At(0), kHome, ShedSend(out_.sends[0].number), &out_);
  Start(1, kMessage, 500);
  EXPECT_TRUE(out_.finished.empty()) << "a callback that sends again must not spin";
  calls_.Tick(At(2), &out_);
  EXPECT_EQ(ShedClassOf(out_.finished.at(0).answer.status()), RequestClass::kSend);
  Start(1, kMessage);
  calls_.Tick(At(999), &out_);
  EXPECT_EQ(out_.sends.size(), 1U);
  calls_.Tick(At(1501), &out_);
  EXPECT_EQ(out_.sends.size(), 3U);
}

TEST_F(ShedCallsTest, LearnsTheLevelFromAResponseThatComesTooLate) {
  Start(0, kMessage, 500);
  calls_.Tick(At(500), &out_);
  calls_.Receive(At(600), kHome, ShedSend(out_.sends[0].number), &out_);
  Start(601, kMessage, 500);
  EXPECT_EQ(out_.sends.size(), 1U);
}

TEST(ShedUpstreamTest, LearnsTheLevelFromAResponseThatComesTooLate) {
  Upstream upstream({});
  UpstreamOutput out;
  const uint64_t late = upstream.Ask(At(0), kMessage, &out, {}, {.deadline = At(500)});
  upstream.Tick(At(600), &out);
  upstream.Receive(ShedSend(late), &out);
  out = {};
  upstream.Ask(At(601), kMessage, &out);
  EXPECT_TRUE(out.sends.empty());
}

TEST_F(ShedCallsTest, RetriesStayWithinTheBudget) {
  for (int i = 0; i < 500; ++i) Start(0, kMessage);
  ShedAll(0);
  Start(1500, kLaterSync);
  std::string still_shedding =
      EncodeResponse(std::exchange(out_.sends, {}).at(0).number, SyncResult{});
  SetAdmissionLevel({}, &still_shedding);
  calls_.Receive(At(1500), kHome, still_shedding, &out_);
  calls_.Tick(At(1500), &out_);
  EXPECT_EQ(out_.sends.size(), RetryBudget::kTokensMax);
  EXPECT_EQ(calls_.in_flight(), 500U);
}

TEST_F(ShedCallsTest, TheBudgetHoldsAfterTheLevelHasExpired) {
  for (int i = 0; i < 500; ++i) Start(0, kMessage);
  ShedAll(0);
  calls_.Tick(At(1500), &out_);
  EXPECT_EQ(out_.sends.size(), RetryBudget::kTokensMax);
}

TEST_F(ShedCallsTest, ResendsToARegionThatHasJustShedStayWithinTheBudget) {
  for (int i = 0; i < 500; ++i) Start(0, kMessage);
  out_.sends.resize(1);
  ShedAll(500);
  calls_.Tick(At(1000), &out_);
  EXPECT_EQ(std::exchange(out_.sends, {}).size(), RetryBudget::kTokensMax);
  calls_.Tick(At(5000), &out_);
  EXPECT_EQ(out_.sends.size(), 500U) << "a region that stays silent may have lost them";
}

TEST_F(ShedCallsTest, ACallThatIsShedOftenStaysWithItsHome) {
  Start(0, kMessage);
  for (int64_t ms = 0; ms < 12'000; ms += 1500) {
    ShedAll(ms);
    calls_.Tick(At(ms + 1500), &out_);
    ASSERT_EQ(out_.sends.at(0).region, kHome);
  }
}

TEST_F(ShedCallsTest, FollowsAUserWhoHasLeftTheRegionThatSheds) {
  for (int i = 0; i < 500; ++i) Start(0, kMessage);
  for (int64_t ms = 0; ms < 4500; ms += 1500) {
    ShedAll(ms);
    calls_.Tick(At(ms + 1500), &out_);
  }
  ASSERT_EQ(out_.inquiries.size(), RetryBudget::kTokensMax);
  const auto asked = std::exchange(out_, {}).inquiries[0];
  AccountView moved;
  moved.uin = kUser;
  moved.home = asked.region;
  moved.epoch = core::MastershipEpoch{0, 2};
  calls_.Receive(At(4500), asked.region, EncodeResponse(asked.number, ResolvedAnswer{moved, {}}),
                 &out_);
  EXPECT_EQ(out_.sends.at(0).region, asked.region);
}

TEST_F(ShedCallsTest, LongPollsResumeAlthoughNoResponseReturnsTheirTokens) {
  for (int i = 0; i < 500; ++i)
    calls_.Start(At(0), {Route::Kind::kHome, {}, kUser, At(60'000)}, kLaterSync, At(70'000), &out_);
  ShedAll(0);
  calls_.Tick(At(1500), &out_);
  calls_.Tick(At(3000), &out_);
  EXPECT_EQ(out_.sends.size(), 500U);
}

TEST_F(ShedCallsTest, AnEarlierRefusalDoesNotHideALaterError) {
  for (int i = 0; i < 500; ++i) Start(0, kLaterSync, 2000);
  ShedAll(0);
  for (int64_t ms = 1000; ms <= 2000; ms += 10) {
    calls_.Tick(At(ms), &out_);
    for (const auto& sent : std::exchange(out_.sends, {}))
      calls_.Receive(At(ms), sent.region, EncodeResponse(sent.number, Status::NoQuorum("")), &out_);
  }
  ASSERT_EQ(out_.finished.size(), 500U);
  for (const auto& call : out_.finished) ASSERT_EQ(call.answer.status().code(), Code::kNoQuorum);
}

TEST_F(ShedCallsTest, ABacklogDrainsOverASlowLinkOnceItIsAdmitted) {
  constexpr int64_t kRoundTripMs = 200;
  int64_t ms = 0;
  for (const ResponseBody& body : {ResponseBody(SentAnswer{}), {Status::BadRequest("no")}}) {
    for (int i = 0; i < 4000; ++i) Start(ms, kMessage, ms + 15'000);
    ShedAll(ms);
    std::map<int64_t, std::vector<CallsOutput::Send>> due;
    for (const int64_t end = ms + 8000; ms < end; ms += 10) {
      for (const auto& sent : due[ms])
        calls_.Receive(At(ms), kHome, EncodeResponse(sent.number, body), &out_);
      calls_.Tick(At(ms), &out_);
      due[ms + kRoundTripMs] = std::exchange(out_.sends, {});
    }
    EXPECT_EQ(calls_.in_flight(), 0U);
  }
}

TEST_F(ShedCallsTest, ARefusedResendLeavesTheOutcomeUnknown) {
  Start(0, kMessage, 1500);
  calls_.Tick(At(1000), &out_);
  calls_.Receive(At(1000), kHome, ShedSend(out_.sends[0].number), &out_);
  EXPECT_EQ(out_.finished.at(0).answer.status().code(), Code::kUnavailable);
}

TEST(ShedUpstreamTest, PassesTheDeadlineOnAndRefusesLowerClassesEarly) {
  Upstream upstream({});
  UpstreamOutput out;
  const uint64_t resent = upstream.Ask(At(0), kMessage, &out, {}, {.deadline = At(3000)});
  upstream.Tick(At(1000), &out);
  EXPECT_EQ(DeadlineOf(At(1000), out.sends.at(1)), At(3000));
  upstream.Receive(ShedSend(resent), &out);
  EXPECT_EQ(std::get<Status>(out.answered.at(0).body).code(), Code::kUnavailable);
  upstream.Ask(At(1001), kMessage, &out);
  EXPECT_EQ(ShedClassOf(std::get<Status>(out.answered.at(1).body)), RequestClass::kSend);
  upstream.Ask(At(1001), kLaterSync, &out);
  EXPECT_EQ(out.sends.size(), 3U);
}

TEST(ShedDoorTest, ReroutesOnlyWhatHasTimeLeft) {
  GatewayDoor door({.keeps_requests = true});
  DoorOutput out;
  door.OnRequest(At(0), ClientPeer(1), WithTimeout(1, kMessage, 100), &out);
  door.OnRequest(At(0), ClientPeer(1), WithTimeout(2, kMessage, 900), &out);
  door.Rerouted(&out, At(500));
  ASSERT_EQ(out.requests.size(), 3U);
  EXPECT_EQ(DeadlineOf(At(500), out.requests[2]), At(900));
  door.OnAnswer(ShedSend(*NumberOf(out.requests[2])), &out);
  EXPECT_EQ(CodeIn(out.replies.at(0).bytes), Code::kUnavailable);
}

TEST(ShedDoorTest, AReroutedReadKeepsItsRefusal) {
  GatewayDoor door({.keeps_requests = true});
  DoorOutput out;
  door.OnRequest(At(0), ClientPeer(1), EncodeRequest(1, kLaterSync), &out);
  door.Rerouted(&out, At(0));
  door.OnAnswer(ShedSend(*NumberOf(out.requests.at(1))), &out);
  EXPECT_EQ(CodeIn(out.replies.at(0).bytes), Code::kOverloaded);
}

TEST(ShedDispatcherTest, ANewPrimaryGetsOnlyWhatHasTimeLeftAndItsLevelIsUsed) {
  core::ClusterConfig config;
  config.shards = 1;
  Dispatcher dispatcher({}, &config, [](core::ShardId) { return Status::NoQuorum(""); });
  DispatcherOutput out;
  const auto ask = [&](int64_t ms, uint64_t number, int64_t timeout_ms) {
    dispatcher.Receive(At(ms), ClientPeer(1),
                       core::SharedBytes(WithTimeout(number, kMessage, timeout_ms)), &out);
  };
  dispatcher.SetPrimary(At(0), {}, {NodeNumber(1), core::WriterEpoch(1), 1}, &out);
  ask(0, 1, 100);
  ask(0, 2, 900);
  dispatcher.SetPrimary(At(500), {}, {NodeNumber(2), core::WriterEpoch(2), 1}, &out);
  dispatcher.Tick(At(500));
  NodeMessage resent = out.requests.at(2);
  EXPECT_EQ(DeadlineOf(At(500), resent.body.view()), At(900));
  resent.body = core::SharedBytes(ShedSend(2));
  dispatcher.OnResponse(resent, &out);
  EXPECT_EQ(CodeIn(out.responses.at(1).bytes.view()), Code::kUnavailable);
  ask(501, 3, 900);
  EXPECT_EQ(CodeIn(out.responses.at(2).bytes.view()), Code::kOverloaded);
  EXPECT_EQ(out.requests.size(), 3U);
}

}  // namespace
}  // namespace homeport::router
