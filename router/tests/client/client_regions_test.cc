// Regions that a client hears of while it lives.
#include <gtest/gtest.h>

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "router/client/client_impl.h"

namespace homeport::router {
namespace {

constexpr Incarnation kSh(1), kHk(2);
const Uin kAlice(core::MakeId(kSh, 10));  // born in sh

// Of hk, which cannot be connected to at first, sh says that everybody is home there.
class SendsToHk : public ClientLinks {
 public:
  explicit SendsToHk(int refusals) : refusals_(refusals) {}
  core::Instant Now() const override { return now_; }
  Status Connect(const GatewayAddress& region) override {
    if (region.incarnation == kHk && refusals_-- > 0) return Status::Io("too many open files");
    connected_.insert(region.incarnation);
    return {};
  }
  bool Send(Incarnation region, std::string bytes) override {
    if (!connected_.contains(region)) return false;
    asked_.emplace_back(region, std::move(bytes));
    return true;
  }
  void Wait(core::Duration wait) override {
    now_ += std::max<core::Duration>(wait, std::chrono::milliseconds(1));
  }
  void Receive(Calls* calls, CallsOutput* out) override {
    HelloAnswer hello;
    hello.regions = {{"sh", kSh, "tcp://sh:1"}, {"hk", kHk, "tcp://hk:1"}};
    calls->Receive(now_, kSh, EncodeResponse(0, hello), out);
    for (const auto& [region, bytes] : std::exchange(asked_, {})) {
      const DecodedRequest request = DecodeRequest(bytes);
      ResponseBody answer = SentAnswer{};
      if (region == kSh) answer = Status::Moved(kHk, core::MastershipEpoch{}, "elsewhere");
      calls->Receive(now_, region, EncodeResponse(request.number.value(), answer), out);
    }
  }

 private:
  core::Instant now_{std::chrono::seconds(1)};
  int refusals_;
  std::set<Incarnation> connected_ = {kSh};
  std::vector<std::pair<Incarnation, std::string>> asked_;
};

core::Status SendWith(int refusals, std::vector<std::string>* moves) {
  ClientOptions options;
  options.on_moved = [&](const std::string& from, const std::string& to, Uin) {
    moves->push_back(from + " to " + to);
  };
  ClientImpl::Connected connected;
  connected.hello.shards = 1;
  connected.regions = {{"sh", kSh, "tcp://sh:1"}};
  connected.links = std::make_unique<SendsToHk>(refusals);
  ClientImpl client(options, std::move(connected));
  return client.Send(kAlice, client.NewClientMessageId(), kAlice, false, "hi").status();
}

TEST(ClientRegionsTest, IsSentToARegionThatItCannotConnectTo) {
  std::vector<std::string> moves;
  EXPECT_FALSE(SendWith(1'000'000, &moves).ok());
  ASSERT_FALSE(moves.empty());
  EXPECT_EQ(moves[0], "sh to incarnation 2");
}

TEST(ClientRegionsTest, TriesToConnectAgain) {
  std::vector<std::string> moves;
  EXPECT_TRUE(SendWith(3, &moves).ok());
}

}  // namespace
}  // namespace homeport::router
