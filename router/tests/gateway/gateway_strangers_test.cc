// What is for receivers that are not known here: the region that must know them is asked first.
#include <functional>

#include "router/requests/strangers.h"
#include "router/tests/three_regions.h"

namespace homeport::router {
namespace {

using core::AccountKind;
using core::Code;
using core::Status;
using core::Uin;
using std::chrono::seconds;

class GatewayStrangersTest : public testing::Test {
 protected:
  GatewayStrangersTest() {
    alice_ = t_.world.NewAccount(kSh, AccountKind::kUser, "alice");
    group_ = t_.world.NewAccount(kSh, AccountKind::kGroup, "group");
    t_.world.Settle();
  }
  // Nothing is carried out, and nobody is asked, before Execute.
  void Send(uint64_t number, Uin to) {
    t_.gateway(kSh).Receive(t_.now, ClientPeer(5),
                            EncodeRequest(number, core::Send(alice_, number, to, "hi")), &out_);
  }
  // By the gateway's order.
  std::vector<uint64_t> Sent() const {
    std::vector<uint64_t> numbers;
    for (const auto& execute : out_.commands) {
      numbers.push_back(std::get<core::SendMessage>(execute.command).client_message.value());
    }
    return numbers;
  }
  Code Answered(size_t i) const {
    const auto response = DecodeResponse(out_.replies.at(i).bytes);
    const auto* status = std::get_if<Status>(&response->body);
    return status != nullptr ? status->code() : Code::kOk;
  }

  ThreeRegions t_;
  Uin alice_;
  Uin group_;
  const Uin nobody_{core::MakeId(core::Incarnation(kHk + 1), 4711)};
  GatewayOutput out_;
};

TEST_F(GatewayStrangersTest, NobodyIsNoReceiverWhereverItsIdIsFrom) {
  const Uin nobody_here(core::MakeId(core::Incarnation(kSh + 1), 4711));
  for (const auto& [uin, region] : {std::pair{nobody_, "hk"}, std::pair{nobody_here, "sh"}}) {
    for (const RequestBody& request :
         {RequestBody(core::Send(alice_, 1, uin, "hi")), RequestBody(core::JoinGroup{group_, uin}),
          RequestBody(core::ChangeCommand(core::AddMember{group_, alice_, uin})),
          RequestBody(core::ChangeCommand(core::CreateGroup{t_.world.NewUinAt(kSh), "g", uin, ""})),
          RequestBody(core::ChangeCommand(core::AskContact{alice_, uin, "hi"}))}) {
      const Status refused = t_.Get<Status>(kSh, request);
      EXPECT_EQ(refused.code(), Code::kBadRequest) << refused;
      EXPECT_NE(
          refused.message().find(std::string("region ") + region + ", which has no such account"),
          std::string::npos)
          << refused;
    }
  }
}

TEST_F(GatewayStrangersTest, WhoWasBornAMomentAgoIsAReceiver) {
  const Uin bob = t_.world.NewAccount(kHk, AccountKind::kUser, "bob");
  Send(1, bob);
  EXPECT_TRUE(out_.commands.empty()) << "sh has not heard of him";
  ASSERT_EQ(out_.inquiries.size(), 1u);
  EXPECT_EQ(out_.inquiries[0].region, t_.world.IncarnationOf(kHk));
  t_.Execute(t_.now, kSh, &out_);
  EXPECT_EQ(Answered(0), Code::kOk);
  t_.world.Settle();
  Send(2, bob);
  EXPECT_EQ(Sent(), std::vector<uint64_t>{2}) << "who is known costs no question";
}

TEST_F(GatewayStrangersTest, OneQuestionServesAllWhoWriteToHim) {
  for (const uint64_t number : {1, 2, 3, 2}) Send(number, nobody_);
  EXPECT_EQ(out_.inquiries.size(), 1u);
  EXPECT_EQ(t_.gateway(kSh).stats().repeated, 1u);
  EXPECT_TRUE(Sent().empty());
  t_.gateway(kSh).OnWord(t_.now, nobody_, false, &out_);
  EXPECT_EQ(Sent(), (std::vector<uint64_t>{1, 2, 3}));
  EXPECT_TRUE(out_.replies.empty());
}

TEST_F(GatewayStrangersTest, WhatOneSendsIsNotOvertakenByWhatHeSendsNext) {
  const Uin bob = t_.world.NewAccount(kHk, AccountKind::kUser, "bob");
  Send(1, bob);
  t_.world.Settle();
  Send(2, bob);
  EXPECT_TRUE(Sent().empty()) << "he is known by now, but the first one still waits";
  t_.gateway(kSh).OnWord(t_.now, bob, false, &out_);
  EXPECT_EQ(Sent(), (std::vector<uint64_t>{1, 2}));
}

TEST_F(GatewayStrangersTest, AboutManyItIsAskedAtOnce) {
  const Uin bob = t_.world.NewAccount(kHk, AccountKind::kUser, "bob");
  const Uin carol = t_.world.NewAccount(kHk, AccountKind::kUser, "carol");
  Send(1, bob);
  Send(2, carol);
  Send(3, bob);
  EXPECT_EQ(out_.inquiries.size(), 2u);
  t_.gateway(kSh).OnWord(t_.now, carol, false, &out_);
  EXPECT_TRUE(Sent().empty()) << "the first one still waits";
  t_.gateway(kSh).OnWord(t_.now, bob, false, &out_);
  EXPECT_EQ(Sent(), (std::vector<uint64_t>{1, 2, 3}));
}

TEST_F(GatewayStrangersTest, WhatWasSaidCountsForAWhile) {
  Send(1, nobody_);
  t_.gateway(kSh).OnWord(t_.now, nobody_, true, &out_);
  Send(2, nobody_);
  EXPECT_EQ(Answered(0), Code::kBadRequest);
  EXPECT_EQ(Answered(1), Code::kBadRequest);
  EXPECT_EQ(out_.inquiries.size(), 1u);
  t_.now += seconds(5);
  Send(3, nobody_);
  EXPECT_EQ(out_.inquiries.size(), 2u) << "he may have been born meanwhile";
}

TEST_F(GatewayStrangersTest, WithoutAWordInTimeItIsAccepted) {
  Send(1, nobody_);
  ASSERT_TRUE(t_.gateway(kSh).NextDeadline().has_value());
  t_.now = *t_.gateway(kSh).NextDeadline();
  t_.gateway(kSh).Tick(t_.now, &out_);
  EXPECT_EQ(Sent(), std::vector<uint64_t>{1});
  Send(2, nobody_);
  EXPECT_EQ(Sent(), (std::vector<uint64_t>{1, 2})) << "nobody waits for the same again";
  EXPECT_FALSE(t_.gateway(kSh).NextDeadline().has_value());
}

TEST_F(GatewayStrangersTest, ARegionThatIsSilentIsNotAsked) {
  t_.regions[kSh].silent = t_.world.IncarnationOf(kHk);
  Send(1, nobody_);
  EXPECT_TRUE(out_.inquiries.empty());
  EXPECT_EQ(Sent(), std::vector<uint64_t>{1});
}

TEST_F(GatewayStrangersTest, ARegionThatIsNotReadySaysNothing) {
  t_.regions[kHk].not_ready = {core::ShardOf(nobody_, kShards)};
  Send(1, nobody_);
  t_.Execute(t_.now, kSh, &out_);
  EXPECT_EQ(Answered(0), Code::kOk);
}

// alice posts to a group of hk, and sh does not know her as a member.
class GatewayNewMemberTest : public GatewayStrangersTest {
 protected:
  GatewayNewMemberTest() {
    const Uin bob = t_.world.NewAccount(kHk, AccountKind::kUser, "bob");
    t_.world.Run(kHk, core::CreateGroup{club_, "club", bob, ""});
    t_.world.Settle();
  }
  void Post() {
    t_.gateway(kSh).Receive(t_.now, ClientPeer(5),
                            EncodeRequest(1, core::Post(alice_, 1, club_, "hi")), &out_);
  }
  void TellNews() { t_.gateway(kSh).OnNews(t_.now, {{alice_}, {}}, &out_); }
  const Uin club_ = t_.world.NewUinAt(kHk);
};

TEST_F(GatewayNewMemberTest, APostWaitsForTheJoiningThatItHasOvertaken) {
  t_.world.Run(kHk, core::JoinGroup{club_, alice_});
  Post();
  Send(2, alice_);
  TellNews();
  ASSERT_TRUE(Sent().empty());
  t_.world.Settle();
  TellNews();
  EXPECT_EQ(Sent(), (std::vector<uint64_t>{1, 2}));
  t_.Execute(t_.now, kSh, &out_);
  EXPECT_EQ(Answered(0), Code::kOk);
}

TEST_F(GatewayNewMemberTest, AnEditAndARecallStayBehindTheirHeldPost) {
  t_.world.Run(kHk, core::JoinGroup{club_, alice_});
  Post();
  const core::ChangeCommand edit = core::EditMessage{alice_, core::ClientMessageId(1), "hello"};
  const core::ChangeCommand recall = core::RecallMessage{alice_, core::ClientMessageId(1)};
  t_.gateway(kSh).Receive(t_.now, ClientPeer(5), EncodeRequest(2, edit), &out_);
  t_.gateway(kSh).Receive(t_.now, ClientPeer(5), EncodeRequest(3, recall), &out_);
  TellNews();
  ASSERT_TRUE(out_.commands.empty());
  t_.world.Settle();
  TellNews();
  ASSERT_EQ(out_.commands.size(), 3u);
  EXPECT_TRUE(std::holds_alternative<core::SendMessage>(out_.commands[0].command));
  EXPECT_TRUE(std::holds_alternative<core::EditMessage>(out_.commands[1].command));
  EXPECT_TRUE(std::holds_alternative<core::RecallMessage>(out_.commands[2].command));
}

TEST_F(GatewayNewMemberTest, AnEditWaitsForItsAuthorsRejoining) {
  t_.world.Run(kHk, core::JoinGroup{club_, alice_});
  t_.world.Settle();
  t_.world.Run(kSh, core::Post(alice_, 1, club_, "hi"));
  t_.world.Run(kHk, core::LeaveGroup{club_, alice_});
  t_.world.Settle();
  t_.world.Run(kHk, core::JoinGroup{club_, alice_});
  const core::ChangeCommand edit = core::EditMessage{alice_, core::ClientMessageId(1), "hello"};
  t_.gateway(kSh).Receive(t_.now, ClientPeer(5), EncodeRequest(2, edit), &out_);
  ASSERT_TRUE(out_.commands.empty());
  t_.world.Settle();
  TellNews();
  EXPECT_EQ(out_.commands.size(), 1u);
}

TEST_F(GatewayNewMemberTest, WhoHasNotJoinedIsRefusedWhateverOtherNewsComes) {
  Post();
  for (int i = 0; i < 10; ++i) {
    t_.now += std::chrono::milliseconds(100);
    TellNews();
  }
  t_.Execute(t_.now, kSh, &out_);
  EXPECT_EQ(Answered(0), Code::kRefused);
}

TEST_F(GatewayNewMemberTest, WhoHasNotJoinedIsRefusedWithoutAnyNews) {
  Post();
  t_.now += seconds(1);
  t_.gateway(kSh).Tick(t_.now, &out_);
  t_.Execute(t_.now, kSh, &out_);
  EXPECT_EQ(Answered(0), Code::kRefused);
}

TEST(StrangersTest, HoldsAndRemembersSoMany) {
  Strangers strangers({.held_max = 3, .held_of_sender_max = 2, .remembered_max = 10});
  EXPECT_TRUE(strangers.Expect(At(0), Uin(1)));
  EXPECT_FALSE(strangers.Expect(At(0), Uin(1)));
  strangers.Hold(At(0), Uin(1), Uin(7), [] {});
  EXPECT_FALSE(strangers.HasMany(Uin(7)));
  strangers.Hold(At(0), Uin(1), Uin(7), [] {});
  EXPECT_TRUE(strangers.HasMany(Uin(7)));
  EXPECT_EQ(strangers.WaitsFor(Uin(7)), Uin(1));
  EXPECT_FALSE(strangers.full());
  strangers.Hold(At(0), Uin(1), Uin(), [] {});
  EXPECT_TRUE(strangers.full());
  EXPECT_EQ(strangers.OnWord(At(1), Uin(1), true).size(), 3u);
  EXPECT_FALSE(strangers.WaitsFor(Uin(7)) || strangers.HasMany(Uin(7)));
  EXPECT_FALSE(strangers.full());
  size_t remembered = 0;
  for (uint64_t n = 2; n <= 100; ++n) strangers.OnWord(At(1), Uin(n), true);
  for (uint64_t n = 1; n <= 100; ++n) remembered += strangers.IsNobody(At(2), Uin(n)) ? 1 : 0;
  EXPECT_GE(remembered, 5u);
  EXPECT_LE(remembered, 10u);
}

}  // namespace
}  // namespace homeport::router
