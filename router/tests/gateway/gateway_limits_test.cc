// How fast a connection and a user may be at a gateway.
#include <gtest/gtest.h>

#include <string>

#include "router/gateway/gateway.h"
#include "router/tests/three_regions.h"
#include "router/wire/sealed_identity.h"

namespace homeport::router {
namespace {

using core::AccountKind;
using core::Code;
using core::Status;
using core::Uin;

core::ClusterConfig Limited(uint32_t connection_rate, uint32_t user_rate) {
  core::ClusterConfig config = ThreeRegionsConfig();
  config.connection_rate = connection_rate;
  config.user_rate = user_rate;
  return config;
}

// The code of the answer to `body` of `peer`; kOk when it was let in.
Code CodeOf(ThreeRegions& t, ClientPeer peer, uint64_t number, const RequestBody& body) {
  GatewayOutput out;
  t.gateway(kSh).Receive(t.now, peer, EncodeRequest(number, body), &out);
  t.Execute(t.now, kSh, &out);
  EXPECT_EQ(out.replies.size(), 1u);
  const auto response = DecodeResponse(out.replies.at(0).bytes);
  const auto* status = std::get_if<Status>(&response->body);
  return status != nullptr ? status->code() : Code::kOk;
}

TEST(GatewayRatesTest, OfAConnection) {
  ThreeRegions t({}, Limited(1, 0));
  EXPECT_EQ(CodeOf(t, ClientPeer(1), 1, HelloRequest{}), Code::kOk);
  EXPECT_EQ(CodeOf(t, ClientPeer(1), 2, HelloRequest{}), Code::kOk);
  EXPECT_EQ(CodeOf(t, ClientPeer(1), 3, HelloRequest{}), Code::kOverloaded);
  EXPECT_EQ(CodeOf(t, ClientPeer(2), 1, HelloRequest{}), Code::kOk);
  EXPECT_EQ(t.gateway(kSh).stats().limited, 1u);
  t.now += std::chrono::seconds(1);
  EXPECT_EQ(CodeOf(t, ClientPeer(1), 4, HelloRequest{}), Code::kOk);
}

TEST(GatewayRatesTest, OfAUserOverAllConnections) {
  ThreeRegions t({}, Limited(0, 1));
  const Uin alice = t.world.NewAccount(kSh, AccountKind::kUser, "alice");
  const Uin bob = t.world.NewAccount(kSh, AccountKind::kUser, "bob");
  t.world.Settle();
  for (uint64_t n = 1; n <= 2; ++n) {
    EXPECT_EQ(CodeOf(t, ClientPeer(n), 1, core::Send(alice, n, bob, "x")), Code::kOk);
  }
  EXPECT_EQ(CodeOf(t, ClientPeer(3), 1, core::Send(alice, 3, bob, "x")), Code::kOverloaded);
  EXPECT_EQ(CodeOf(t, ClientPeer(3), 2, core::Send(bob, 1, alice, "x")), Code::kOk);
}

TEST(GatewayRatesTest, WhatIsMalformedCountsForItsConnection) {
  ThreeRegions t({}, Limited(1, 0));
  GatewayOutput out;
  for (int i = 0; i < 2; ++i) t.gateway(kSh).Receive(t.now, ClientPeer(1), "nonsense", &out);
  EXPECT_EQ(CodeOf(t, ClientPeer(1), 1, HelloRequest{}), Code::kOverloaded);
}

// They counted for the group: a stranger could keep its owner from removing anybody.
TEST(GatewayRatesTest, CommandsForAGroupCountForWhoGivesThem) {
  ThreeRegions t({}, Limited(0, 1));
  const Uin alice = t.world.NewAccount(kSh, AccountKind::kUser, "alice");
  const Uin eve = t.world.NewAccount(kSh, AccountKind::kUser, "eve");
  const Uin group = t.world.NewAccount(kSh, AccountKind::kGroup, "room");
  t.world.Settle();
  uint64_t peer = 0;
  const auto is_limited = [&](const core::ChangeCommand& command) {
    return CodeOf(t, ClientPeer(++peer), 1, command) == Code::kOverloaded;
  };
  for (int i = 0; i < 2; ++i) EXPECT_FALSE(is_limited(core::RenameGroup{group, eve, "mine"}));
  EXPECT_TRUE(is_limited(core::RenameGroup{group, eve, "mine"}));
  EXPECT_TRUE(is_limited(core::CreateGroup{group + 1, "other", eve, ""}));
  EXPECT_FALSE(is_limited(core::RemoveMember{group, alice, eve}));
}

TEST(GatewayRatesTest, FourReadsOfAUserAreAsMuchAsACommand) {
  ThreeRegions t({}, Limited(0, 1));
  const Uin alice = t.world.NewAccount(kSh, AccountKind::kUser, "alice");
  t.world.Settle();
  const SyncRequest sync{alice, "", 0, 0, 0};
  const RecordsRequest records{alice, "drafts", "", 0, 0, 0};
  const AwaitNewsRequest news{alice, {}, "", 0};
  uint64_t number = 0;
  const auto ask = [&](const RequestBody& request) {
    return CodeOf(t, ClientPeer(++number), 1, request);
  };
  EXPECT_EQ(ask(core::Send(alice, 1, alice, "x")), Code::kOk);
  for (const RequestBody& read : {RequestBody(sync), RequestBody(news), RequestBody(sync)}) {
    EXPECT_EQ(ask(read), Code::kOk);
  }
  EXPECT_NE(ask(records), Code::kOverloaded);
  for (const RequestBody& read : {RequestBody(sync), RequestBody(news), RequestBody(records)}) {
    EXPECT_EQ(ask(read), Code::kOverloaded);
  }
  t.now += std::chrono::milliseconds(250);
  EXPECT_EQ(ask(sync), Code::kOk);
}

TEST(GatewayRatesTest, AFrontOrAnOperatorIsNotOneConnection) {
  for (const SealedRole role : {SealedRole::kFront, SealedRole::kOperator}) {
    ThreeRegions t({}, Limited(1, 1));
    const Uin alice = t.world.NewAccount(kSh, AccountKind::kUser, "alice");
    const auto key = core::SnapshotKey::FromSecret(ThreeRegionsConfig().secret);
    const auto peer = ClientPeerOf(NewSealedId(key, role, 0));
    ASSERT_TRUE(peer);
    for (uint64_t n = 1; n <= 5; ++n) EXPECT_EQ(CodeOf(t, *peer, n, HelloRequest{}), Code::kOk);
    const auto send = [&](uint64_t n) {
      return CodeOf(t, *peer, n, core::Send(alice, n, alice, "x"));
    };
    EXPECT_EQ(send(6), Code::kOk);
    EXPECT_EQ(send(7), Code::kOk);
    EXPECT_EQ(send(8), Code::kOverloaded) << "the user is one all the same";
  }
}

TEST(FrontIdentityTest, OnlyTheClustersKeyMakesOne) {
  const auto key = core::SnapshotKey::FromSecret(std::string(64, 'a'));
  const auto other = core::SnapshotKey::FromSecret(std::string(64, 'b'));
  for (const uint64_t random : {uint64_t{0}, uint64_t{1} << 20, ~uint64_t{0}}) {
    core::PeerId id = NewSealedId(key, SealedRole::kFront, random);
    EXPECT_EQ(id.size(), kPeerBytesMax);
    EXPECT_TRUE(IsFront(key, *ClientPeerOf(id)));
    EXPECT_FALSE(IsFront(other, *ClientPeerOf(id)));
    for (size_t i = 0; i < id.size(); ++i) {
      core::PeerId changed = id;
      changed[i] = static_cast<char>(changed[i] ^ 1);
      EXPECT_FALSE(IsFront(key, *ClientPeerOf(changed))) << i;
    }
  }
  EXPECT_FALSE(IsFront(key, *ClientPeerOf(std::string("\0\0\0\0\1", 5))));
}

}  // namespace
}  // namespace homeport::router
