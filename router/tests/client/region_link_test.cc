#include "router/client/region_link.h"

#include <gtest/gtest.h>

#include <chrono>
#include <memory>
#include <set>
#include <string>
#include <thread>

#include "core/io/clock.h"
#include "router/tests/must.h"

namespace homeport::router {
namespace {

// A link to a region of one node. The test plays the node.
class RegionLinkTest : public testing::Test {
 protected:
  void Connect(const std::string& second_address) {
    RegionLinkOptions options;
    options.address = {"sh", core::Incarnation(1), node_->endpoint(), {second_address}};
    options.new_identity =
        SealedIdentities(core::SnapshotKey::FromSecret("secret"), SealedRole::kFront);
    options.watch = [this](core::DealerSocket& socket, core::Reconnects&) { socket_ = &socket; };
    link_ = Must(RegionLink::Connect(context_, std::move(options)));
  }

  // Answers the pings that wait, and returns true if `request` has arrived.
  bool Serve(const std::string& request) {
    bool has_arrived = false;
    core::PeerId peer;
    core::Frames frames;
    while (node_->Receive(&peer, &frames)) {
      const DecodedRequest decoded = DecodeRequest(frames.at(0).view());
      has_arrived |= frames[0].view() == request;
      if (!decoded.number || !std::holds_alternative<HelloRequest>(decoded.body)) continue;
      pinged_by_.insert(peer);
      node_->Send(peer, {core::SharedBytes(EncodeResponse(*decoded.number, hello_))});
    }
    return has_arrived;
  }

  core::Context context_;
  const std::unique_ptr<core::RouterSocket> node_ =
      Must(core::RouterSocket::Bind(context_, "tcp://127.0.0.1:0", 1 << 20));
  std::unique_ptr<RegionLink> link_;
  core::DealerSocket* socket_ = nullptr;
  HelloAnswer hello_;
  std::set<core::PeerId> pinged_by_;
};

// ZeroMQ reports a handshake a moment before the socket takes messages. A full queue makes the
// socket refuse a request in the same way, and does not depend on timing.
TEST_F(RegionLinkTest, ARequestThatTheSocketRefusesIsAskedForAgain) {
  const core::Instant end = core::SteadyNow() + std::chrono::seconds(60);
  Connect(node_->endpoint());
  while (!link_->Turn().is_rerouted) ASSERT_LT(core::SteadyNow(), end);
  const core::SharedBytes filler(std::string(100, 'x'));
  std::string request;
  for (uint64_t number = 1;; ++number) {
    ASSERT_LT(core::SteadyNow(), end);
    if (socket_->Send({filler})) continue;
    const uint64_t dropped = link_->dropped();
    request = EncodeRequest(number, StatusRequest{});
    link_->Send(core::SharedBytes(std::string(request)));
    if (link_->dropped() > dropped) break;
  }
  core::SharedBytes response;
  while (!Serve(request)) {
    ASSERT_LT(core::SteadyNow(), end) << "the request is lost";
    while (link_->Receive(&response)) continue;
    if (link_->Turn().is_rerouted) link_->Send(core::SharedBytes(std::string(request)));
  }
}

TEST_F(RegionLinkTest, TwoAddressesOfOneNodeGetTwoIdentities) {
  const std::string port = node_->endpoint().substr(node_->endpoint().rfind(':'));
  Connect("tcp://localhost" + port);
  hello_.avoid = true;  // This makes the link try every address.
  const core::Instant end = core::SteadyNow() + std::chrono::seconds(60);
  core::SharedBytes response;
  while (pinged_by_.size() < 2) {
    ASSERT_LT(core::SteadyNow(), end) << "the sockets take each other's place";
    while (link_->Receive(&response)) continue;
    link_->Turn();
    link_->Send(core::SharedBytes(EncodeRequest(1, StatusRequest{})));
    Serve("");
    std::this_thread::sleep_for(std::chrono::milliseconds(5));
  }
}

}  // namespace
}  // namespace homeport::router
