// The authentication of a WebSocket. The test plays both the client and the gateway.
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "router/api/stream_session.h"
#include "router/tests/access/fake_tokens.h"
#include "router/tests/three_regions.h"

namespace homeport::router {
namespace {

class StreamAuthTest : public testing::Test {
 protected:
  StreamAuthTest() { Reconnect(); }

  void Reconnect() {
    session_ = std::make_unique<StreamSession>(StreamOptions(), &config_, ConnectionBucket(0));
    session_->RequireToken(now_, &tokens_);
  }
  StreamOutput Say(const std::string& text) {
    StreamOutput out;
    session_->OnText(now_, text, &out);
    return out;
  }
  StreamOutput SayAuth(const std::string& token) {
    return Say(R"({"id": 1, "auth": {"token": ")" + token + "\"}}");
  }
  StreamOutput Respond(uint64_t ask, const ResponseBody& body) {
    StreamOutput out;
    session_->OnAnswer(now_, ask, body, &out);
    return out;
  }
  StreamOutput Pass(core::WallMs span) {
    now_ += span;
    tokens_.Pass(span);
    StreamOutput out;
    session_->Tick(now_, &out);
    return out;
  }
  ResolvedAnswer FoundAlice() const {
    ResolvedAnswer found;
    found.account.emplace(AccountView()).uin = alice_;
    return found;
  }
  // Returns the number of the request that watches the token.
  uint64_t LogIn(const std::string& token) {
    return Respond(SayAuth(token).asks.at(0).token, FoundAlice()).asks.at(0).token;
  }

  // Returns the JSON text at a pointer in the first message to the client.
  static std::string Told(const StreamOutput& out, const char* pointer) {
    if (out.sends.empty()) return "nothing";
    nlohmann::json message = nlohmann::json::parse(out.sends[0]);
    return message[nlohmann::json::json_pointer(pointer)].dump();
  }
  static int CloseCode(const StreamOutput& out) { return out.close ? out.close->code : 0; }
  static bool Counts(const StreamOutput& out, core::Refusal reason) {
    return out.refusal && core::RefusalOf(*out.refusal) == reason;
  }
  static bool Cancels(const StreamOutput& out, uint64_t ask) {
    return std::find(out.cancels.begin(), out.cancels.end(), ask) != out.cancels.end();
  }

  const core::Uin alice_{core::MakeId(core::Incarnation(1), 7)};
  const core::ClusterConfig config_ = ThreeRegionsConfig();
  core::Instant now_ = At(1000);
  FakeTokens tokens_;
  std::unique_ptr<StreamSession> session_;
};

TEST_F(StreamAuthTest, AValidTokenIsConfirmedAndGoesWithEveryRequest) {
  const std::string token = tokens_.IssueToUser("alice");
  EXPECT_TRUE(session_->needs_token());
  const StreamOutput asked = SayAuth(token);
  EXPECT_FALSE(session_->needs_token());
  EXPECT_EQ(session_->bearer_token(), token);
  ASSERT_EQ(asked.asks.size(), 1U);
  EXPECT_EQ(std::get<ResolveRequest>(asked.asks[0].request).name, "alice");

  const StreamOutput confirmed = Respond(asked.asks[0].token, FoundAlice());
  EXPECT_EQ(Told(confirmed, "/id"), "1");
  EXPECT_EQ(Told(confirmed, "/auth/user"), '"' + std::to_string(alice_.value()) + '"');
  EXPECT_EQ(confirmed.sends.at(0).find(token), std::string::npos);
  const auto& watch = std::get<AwaitNewsRequest>(confirmed.asks.at(0).request);
  EXPECT_EQ(watch.user, alice_);
  EXPECT_TRUE(watch.watches_token);
  EXPECT_EQ(Say(R"({"show": {"uin": "7"}})").asks.size(), 1U);
}

TEST_F(StreamAuthTest, AServiceIsConfirmedWithoutALookUp) {
  const StreamOutput out = Say(R"({"id": 1, "auth": ")" + tokens_.IssueToService("shop") + "\"}");
  EXPECT_EQ(Told(out, "/id"), "1");
  EXPECT_NE(Told(out, "/auth/expires_at"), "null");
  EXPECT_TRUE(out.asks.empty());
  EXPECT_EQ(CloseCode(out), 0);
}

TEST_F(StreamAuthTest, AnyOtherFirstMessageClosesTheConnection) {
  const std::string token = tokens_.IssueToUser("alice");
  const std::vector<std::string> messages = {"",
                                             "not JSON",
                                             "{}",
                                             R"({"hello": {}})",
                                             R"({"sync": {"user": "7"}})",
                                             R"({"subscribe": {"user": "7"}})",
                                             R"({"auth": {}})",
                                             R"({"auth": 7})",
                                             R"({"auth": {"token": null}})",
                                             R"({"hello": {}, "auth": ")" + token + "\"}"};
  for (const std::string& message : messages) {
    Reconnect();
    const StreamOutput out = Say(message);
    EXPECT_EQ(Told(out, "/error/status"), "401") << message;
    EXPECT_EQ(CloseCode(out), 4401) << message;
    EXPECT_TRUE(Counts(out, core::Refusal::kNoToken)) << message;
    EXPECT_TRUE(out.asks.empty()) << message;
    EXPECT_TRUE(SayAuth(token).asks.empty()) << "it stays closed after " << message;
  }
}

TEST_F(StreamAuthTest, AnInvalidOrExpiredTokenClosesTheConnection) {
  const StreamOutput invalid = SayAuth("made up");
  EXPECT_EQ(CloseCode(invalid), 4401);
  EXPECT_TRUE(Counts(invalid, core::Refusal::kBadToken));
  Reconnect();
  const StreamOutput expired = SayAuth(tokens_.IssueToUser("alice", core::WallMs(0)));
  EXPECT_EQ(CloseCode(expired), 4401);
  EXPECT_TRUE(Counts(expired, core::Refusal::kExpired));
}

TEST_F(StreamAuthTest, AClientHasTenSecondsToAuthenticate) {
  EXPECT_TRUE(session_->NextDeadline() == now_ + std::chrono::seconds(10));
  EXPECT_EQ(CloseCode(Pass(core::WallMs(9999))), 0);
  const StreamOutput late = Pass(core::WallMs(1));
  EXPECT_EQ(CloseCode(late), 4401);
  EXPECT_TRUE(Counts(late, core::Refusal::kNoToken));
}

TEST_F(StreamAuthTest, TheConnectionEndsWhenItsTokenExpires) {
  const uint64_t watch = LogIn(tokens_.IssueToUser("alice", std::chrono::seconds(30)));
  EXPECT_TRUE(session_->NextDeadline() == now_ + std::chrono::seconds(30));
  EXPECT_EQ(CloseCode(Pass(core::WallMs(29'999))), 0);
  const StreamOutput ended = Pass(core::WallMs(1));
  EXPECT_EQ(CloseCode(ended), 4401);
  EXPECT_TRUE(Counts(ended, core::Refusal::kExpired));
  EXPECT_TRUE(Cancels(ended, watch));
}

TEST_F(StreamAuthTest, ARenewalExtendsTheConnectionAndItsSubscription) {
  const uint64_t watch = LogIn(tokens_.IssueToUser("alice", std::chrono::seconds(30)));
  const uint64_t news = Say(R"({"subscribe": {"user": "7", "snapshot": "t"}})").asks.at(0).token;
  const uint64_t earlier = Say(R"({"id": 2, "show": {"uin": "7"}})").asks.at(0).token;
  const std::string next = tokens_.IssueToUser("alice", std::chrono::seconds(90));
  const StreamOutput renewed = SayAuth(next);
  EXPECT_EQ(session_->bearer_token(), next);
  EXPECT_TRUE(Cancels(renewed, watch));
  EXPECT_TRUE(Cancels(renewed, news));
  ASSERT_EQ(renewed.asks.size(), 2U);
  EXPECT_EQ(std::get<AwaitNewsRequest>(renewed.asks[1].request).snapshot, "t");
  EXPECT_EQ(Told(Respond(renewed.asks[0].token, FoundAlice()), "/id"), "1");
  EXPECT_EQ(CloseCode(Pass(std::chrono::seconds(60))), 0);

  // A request that went with the old token fails alone.
  const StreamOutput failed = Respond(earlier, core::TokenExpired());
  EXPECT_EQ(Told(failed, "/id"), "2");
  EXPECT_EQ(CloseCode(failed), 0);
  EXPECT_EQ(CloseCode(Pass(std::chrono::seconds(30))), 4401);
}

TEST_F(StreamAuthTest, ARenewalCannotChangeTheUser) {
  LogIn(tokens_.IssueToUser("alice"));
  const StreamOutput out = SayAuth(tokens_.IssueToUser("bob"));
  EXPECT_EQ(CloseCode(out), 4401);
  EXPECT_TRUE(Counts(out, core::Refusal::kForbidden));
  EXPECT_TRUE(out.asks.empty());
}

TEST_F(StreamAuthTest, TheTokenIsWatchedAcrossTimeoutsAndOutagesUntilItIsRevoked) {
  uint64_t watch = LogIn(tokens_.IssueToUser("alice"));
  watch = Respond(watch, NewsAnswer{}).asks.at(0).token;
  const StreamOutput outage = Respond(watch, core::Status::Unavailable("restarting"));
  EXPECT_EQ(CloseCode(outage), 0);
  EXPECT_TRUE(outage.sends.empty());
  watch = Pass(std::chrono::seconds(1)).asks.at(0).token;

  const StreamOutput ended =
      Respond(watch, core::Unauthenticated(core::Refusal::kRevoked, "revoked"));
  EXPECT_EQ(Told(ended, "/error/status"), "401");
  EXPECT_EQ(CloseCode(ended), 4401);
  EXPECT_FALSE(ended.refusal.has_value()) << "the gateway has counted it";
}

TEST_F(StreamAuthTest, AForbiddenRequestFailsAlone) {
  LogIn(tokens_.IssueToUser("alice"));
  const uint64_t ask = Say(R"({"id": 2, "sync": {"user": "8"}})").asks.at(0).token;
  const StreamOutput out = Respond(ask, core::Status::Refused("the token belongs to another user"));
  EXPECT_EQ(Told(out, "/error/status"), "403");
  EXPECT_EQ(CloseCode(out), 0);
}

TEST_F(StreamAuthTest, AClusterWithoutAuthAcceptsTheMessageAndSetsNoDeadline) {
  session_ = std::make_unique<StreamSession>(StreamOptions(), &config_, ConnectionBucket(0));
  EXPECT_FALSE(session_->NextDeadline().has_value());
  const StreamOutput out = SayAuth("anything");
  EXPECT_EQ(Told(out, "/auth"), "{}");
  EXPECT_EQ(CloseCode(out), 0);
}

}  // namespace
}  // namespace homeport::router
