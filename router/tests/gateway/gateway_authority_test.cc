// The gateway enforces the issuer that each request declares.
#include <gtest/gtest.h>

#include <string>
#include <variant>
#include <vector>

#include "router/tests/three_regions.h"
#include "router/wire/client_peers.h"
#include "router/wire/request_traits.h"
#include "router/wire/sealed_identity.h"

namespace homeport::router {
namespace {

template <class... Alternatives>
std::vector<RequestBody> OneOfEach(const std::variant<Alternatives...>&) {
  return {RequestBody(Alternatives{})...};
}

ClientPeer OperatorPeer(uint64_t number) {
  const auto key = core::SnapshotKey::FromSecret(ThreeRegionsConfig().secret);
  return ClientPeerOf(NewSealedId(key, SealedRole::kOperator, number)).value();
}

// Returns the error with which the gateway responds at once, or OK.
core::Status ErrorFor(ThreeRegions& regions, ClientPeer peer, const RequestBody& request) {
  GatewayOutput out;
  regions.gateway(kSh).Receive(regions.now, peer, EncodeRequest(1, request), &out);
  if (out.replies.empty()) return {};
  const auto response = DecodeResponse(out.replies.front().bytes);
  const auto* error = std::get_if<core::Status>(&response->body);
  return error != nullptr ? *error : core::Status();
}

std::vector<RequestBody> AdminRequests() {
  const std::string endpoint = "tcp://127.0.0.1:1";
  return {core::ChangeCommand(core::MoveHome{}),
          core::ChangeCommand(core::ResolveConflict{}),
          core::OrderRegion{},
          core::WriteJournal{},
          core::EnableFormat{},
          AddQueueGroupRequest{2, {endpoint, endpoint, endpoint}},
          DrainQueueGroupRequest{1},
          JournalRequest{},
          ConflictsRequest{},
          RelayEntriesRequest{}};
}

TEST(GatewayAuthorityTest, OnlyAnOperatorMaySendAnAdminRequest) {
  for (const RequestBody& request : AdminRequests()) {
    SCOPED_TRACE(request.index());
    ThreeRegions regions;
    const core::Status error = ErrorFor(regions, ClientPeer(1), request);
    EXPECT_EQ(error.code(), core::Code::kRefused);
    EXPECT_NE(error.message().find("secret"), std::string::npos) << error;
    EXPECT_EQ(ErrorFor(regions, OperatorPeer(1), request).message().find("secret"),
              std::string::npos);
  }
}

TEST(GatewayAuthorityTest, EveryOtherRequestIsOpenToClients) {
  size_t restricted = 0;
  for (const auto& requests : {OneOfEach(RequestBody()), OneOfEach(core::ChangeCommand())}) {
    for (const RequestBody& request : requests) {
      restricted += IssuerOf(request) != core::Issuer::kClient ? 1 : 0;
    }
  }
  EXPECT_EQ(restricted, AdminRequests().size());
}

TEST(GatewayAuthorityTest, AnAdminCommandIsNotChargedToTheUserThatItConcerns) {
  core::ClusterConfig config = ThreeRegionsConfig();
  config.user_rate = 1;
  ThreeRegions regions({}, config);
  const core::Uin alice = regions.world.NewAccount(kSh, core::AccountKind::kUser, "alice");
  regions.world.Settle();
  const core::ChangeCommand resolve = core::ResolveConflict{alice, "row"};
  for (uint64_t number = 1; number <= 5; ++number) {
    EXPECT_NE(ErrorFor(regions, OperatorPeer(number), resolve).code(), core::Code::kOverloaded);
  }
  EXPECT_TRUE(ErrorFor(regions, ClientPeer(1), core::Send(alice, 1, alice, "hello")).ok());
  EXPECT_EQ(OwnWriterOf(resolve), std::nullopt) << "her home must not follow the operator";
}

}  // namespace
}  // namespace homeport::router
