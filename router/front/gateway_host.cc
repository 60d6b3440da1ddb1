#include "router/front/gateway_host.h"

#include <fmt/format.h>
#include <prometheus/counter.h>
#include <prometheus/gauge.h>
#include <prometheus/registry.h>

#include <algorithm>
#include <mutex>
#include <utility>

#include "core/config/advertised.h"
#include "core/io/clock.h"
#include "core/io/files.h"
#include "core/io/log.h"
#include "core/io/socket_address.h"
#include "core/net/zmtp_router.h"
#include "core/os/http.h"
#include "router/client/region_link.h"
#include "router/front/client_listener.h"
#include "router/front/gateway_door.h"
#include "router/front/http_front.h"
#include "router/wire/access_rule.h"
#include "router/wire/client_peers.h"
#include "router/wire/renumber.h"
#include "router/wire/sealed_identity.h"
#include "router/wire/wire.h"

namespace homeport::router {

using core::Duration;
using core::Instant;
using core::Result;
using core::Status;
using core::SteadyNow;

namespace {

constexpr int kTakenPerTurn = 1000;
constexpr Duration kStopLookedAtEvery = std::chrono::milliseconds(50);
constexpr Duration kLookEvery = std::chrono::seconds(1);
constexpr Duration kSilentMax = std::chrono::seconds(5);
constexpr uint64_t kClientQueueBytesMax = 4 << 20;  // replies (region_host.cc)
constexpr uint64_t kUnsentBytesMax = 64 << 20;      // requests
// Requests of its own count from here, and those that it passes on count from 1.
constexpr uint64_t kFirstOwnNumber = uint64_t{1} << 63;

class GatewayHostImpl final : public GatewayHost {
 public:
  explicit GatewayHostImpl(GatewayHostOptions options)
      : options_(std::move(options)),
        door_({.connection_rate = options_.config.connection_rate,
               .keeps_requests = !options_.config.FindRegion(options_.region)->nodes.empty()}) {}

  Status Connect(core::Context& context) {
    const std::string& upstream = options_.config.FindRegion(options_.region)->gateway;
    RETURN_IF_ERROR(CheckProcessSecurity(options_.config));
    ASSIGN_OR_RETURN(clients_, ListenForClients(options_.endpoint));
    RegionLinkOptions link =
        LinkBetween(options_.config, options_.region, *options_.config.FindRegion(options_.region));
    link.new_identity = SealedIdentities(sealing_key_, SealedRole::kFront);
    link.watch = WatchWith(&poller_);
    ASSIGN_OR_RETURN(upstream_, RegionLink::Connect(context, std::move(link)));
    poller_.Add(clients_->pollable());
    HttpFrontOptions front;
    front.config = options_.config;
    front.region = options_.region;
    front.address = options_.api;
    front.gateway = upstream;
    front.registry = registry_;
    ASSIGN_OR_RETURN(front_, HttpFront::Start(context, std::move(front)));
    ASSIGN_OR_RETURN(http_, core::HttpServer::Start(
                                options_.http, registry_, [] { return core::Health{}; },
                                [this] { return Ready(); }));
    core::LogInfo("gateway_started", {{"region", options_.region},
                                      {"gateway", endpoint()},
                                      {"api", api()},
                                      {"http", http()},
                                      {"upstream", upstream}});
    return {};
  }

  void Run(const std::atomic<bool>& stop) override {
    while (!stop) {
      poller_.Wait(std::chrono::ceil<std::chrono::microseconds>(kStopLookedAtEvery).count());
      const Instant now = SteadyNow();
      Turn(now);
      if (now >= next_look_) Look(now);
    }
  }
  const std::string& endpoint() const override { return clients_->endpoint(); }
  const std::string& api() const override { return front_->address(); }
  const std::string& http() const override { return http_->address(); }

 private:
  void Turn(Instant now) {
    core::PeerId id;
    core::Frames frames;
    core::SharedBytes response;
    for (int i = 0; i < kTakenPerTurn && clients_->Receive(&id, &frames); ++i) {
      const auto peer = ClientPeerOf(id);
      const bool sane = peer && frames.size() == 1;
      VouchIfProven(security_, sealing_key_, id, frames, clients_.get());
      if (sane && RefusesToken(*peer, frames[0].view())) continue;
      door_.SetCongested(*unsent_bytes_ >= kUnsentBytesMax);
      door_.OnRequest(now, peer.value_or(ClientPeer()),
                      sane ? std::string(frames[0].view()) : std::string(), &output_);
      SendRequests();
    }
    for (int i = 0; i < kTakenPerTurn && upstream_->Receive(&response); ++i) {
      heard_ = now.time_since_epoch().count();
      std::string bytes(response.view());
      if (NumberOf(bytes) >= kFirstOwnNumber) {
        TakeReport(bytes);
      } else {
        door_.OnAnswer(std::move(bytes), &output_);
      }
    }
    const RegionLink::Change change = upstream_->Turn();
    if (change.is_reconnected) door_.Reconnected(&output_);
    if (change.is_rerouted) door_.Rerouted(&output_, now);
    SendRequests();
    SendReplies();
    output_ = {};
  }
  // A request without a token would be taken for this process's own, so it is not passed on.
  bool RefusesToken(ClientPeer peer, std::string_view bytes) {
    if (security_.tokens == nullptr) return false;
    // The door counts and refuses a malformed request.
    if (!NumberOf(bytes) || FateOf(bytes) == RequestFate::kUnreadable) return false;
    const DecodedRequest request = DecodeRequest(bytes);
    if (request.status.ok() && RuleOf(request.body).is_public) return false;
    const Status why =
        request.status.ok() ? security_.tokens->Verify(request.token).status() : request.status;
    if (why.ok()) return false;
    if (const auto refusal = core::RefusalOf(why)) {
      security_.Refuse(*refusal, *clients_->caller(),
                       DescribeRequest(request.body, options_.config), why.ToString());
    }
    output_.replies.push_back({peer, EncodeResponse(request.number.value_or(0), why)});
    return true;
  }
  void TakeReport(const std::string& bytes) {
    const auto response = DecodeResponse(bytes);
    const auto* report = response.ok() ? std::get_if<RegionReport>(&response->body) : nullptr;
    if (report == nullptr) return;
    core::Health health;
    if (!report->problems.empty() && report->problems[0].stops_writes) {
      health = {false, fmt::format("{}{}: {}", core::kNoWritesPrefix, report->problems[0].cause,
                                   report->problems[0].detail)};
    } else if (!report->ready) {
      health = {false, fmt::format("region {} is not ready", options_.region)};
    }
    const std::lock_guard lock(mutex_);
    region_health_ = std::move(health);
  }
  // What cannot be sent is asked for again by the client. ZeroMQ bounds its queue by the number of
  // messages alone; it lets go of their bytes when they are written.
  void SendRequests() {
    for (std::string& bytes : std::exchange(output_.requests, {})) {
      *unsent_bytes_ += bytes.size();
      const auto release = [unsent = unsent_bytes_](const std::string* sent) {
        *unsent -= sent->size();
        delete sent;
      };
      const std::shared_ptr<const std::string> owner(new std::string(std::move(bytes)), release);
      upstream_->Send(core::SharedBytes(owner, *owner));
    }
  }
  // What is dropped is asked for again by the client.
  void SendReplies() {
    for (DoorOutput::Reply& reply : output_.replies) {
      clients_->Send(PeerIdOf(reply.peer), {core::SharedBytes(std::move(reply.bytes))},
                     kClientQueueBytesMax);
    }
    clients_->Flush();
  }
  void Look(Instant now) {
    next_look_ = now + kLookEvery;
    door_.Tick(now);
    upstream_->Send(core::SharedBytes(EncodeRequest(next_own_number_++, StatusRequest{})));
    const DoorStats& stats = door_.stats();
    RaiseTo("requests_total", "Requests forwarded or refused.", stats.requests);
    RaiseTo("answers_total", "Responses returned to clients.", stats.answers);
    RaiseTo("malformed_total", "Messages that could not be decoded.", stats.malformed);
    RaiseTo("malformed_connections_total",
            "Connections closed because they sent a malformed message.", clients_->malformed());
    RaiseTo("limited_total", "Requests refused by the rate limit.", stats.limited);
    RaiseTo("overloaded_total", "Requests refused because too many were in flight.",
            stats.overloaded);
    RaiseTo("dropped_total", "Messages that could not be sent.",
            clients_->dropped() + upstream_->dropped());
    prometheus::BuildGauge()
        .Name("homeport_door_waiting")
        .Help("Requests in flight.")
        .Register(*registry_)
        .Add({{"region", options_.region}})
        .Set(static_cast<double>(door_.waiting()));
  }
  void RaiseTo(const std::string& name, const std::string& help, uint64_t total) {
    prometheus::Counter& counter = prometheus::BuildCounter()
                                       .Name("homeport_door_" + name)
                                       .Help(help)
                                       .Register(*registry_)
                                       .Add({{"region", options_.region}});
    counter.Increment(static_cast<double>(total) - counter.Value());
  }
  // From the HTTP server's threads.
  core::Health Ready() const {
    const int64_t heard = heard_;
    if (heard != 0 && SteadyNow().time_since_epoch() - Duration(heard) < kSilentMax) {
      const std::lock_guard lock(mutex_);
      return region_health_;
    }
    return {false, fmt::format("the gateway of region {} does not respond", options_.region)};
  }

  const GatewayHostOptions options_;
  const core::Security security_ = core::ProcessSecurity();
  const core::SnapshotKey sealing_key_ = core::SealingKeyOf(options_.config);
  const std::shared_ptr<prometheus::Registry> registry_ = std::make_shared<prometheus::Registry>();
  GatewayDoor door_;
  DoorOutput output_;
  // Shared with ZeroMQ's thread, which may outlive this.
  const std::shared_ptr<std::atomic<uint64_t>> unsent_bytes_ =
      std::make_shared<std::atomic<uint64_t>>(0);
  std::unique_ptr<core::ZmtpRouter> clients_;
  std::unique_ptr<RegionLink> upstream_;
  core::Poller poller_;
  std::atomic<int64_t> heard_ = 0;
  mutable std::mutex mutex_;
  core::Health region_health_;  // As the region last reported it. Guarded by mutex_.
  uint64_t next_own_number_ = kFirstOwnNumber;
  Instant next_look_;
  std::unique_ptr<HttpFront> front_;
  std::unique_ptr<core::HttpServer> http_;  // last: its threads ask the above
};

}  // namespace

Result<std::unique_ptr<GatewayHost>> GatewayHost::Open(core::Context& context,
                                                       GatewayHostOptions options) {
  if (options.config.FindRegion(options.region) == nullptr) {
    return Status::BadRequest(
        fmt::format("{} has no region {}", options.config.file, options.region));
  }
  options.config =
      core::WithAdvertisedHosts(std::move(options.config), core::AddressOfThisMachine());
  auto host = std::make_unique<GatewayHostImpl>(std::move(options));
  RETURN_IF_ERROR(host->Connect(context));
  return std::unique_ptr<GatewayHost>(std::move(host));
}

}  // namespace homeport::router
