#include "router/client/client.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/check.h"
#include "core/io/clock.h"
#include "core/io/files.h"
#include "core/net/socket.h"
#include "core/tls/security.h"
#include "router/client/client_impl.h"
#include "router/client/region_link.h"
#include "router/wire/sealed_identity.h"

namespace homeport::router {

using core::Duration;
using core::Instant;
using core::SteadyNow;

namespace {

// Sent to a region that says nothing; past that nothing more is queued for it.
constexpr uint64_t kUnheardBytesMax = 64 << 20;
// Messages taken from one socket before the others have their turn.
constexpr int kReceivedPerTurn = 1024;
// Waits are many and long; what one misses when its gateway dies, it asks for then.
constexpr Duration kNewsAgainAfter = std::chrono::seconds(30);
constexpr Duration kHelloAgainAfter = std::chrono::milliseconds(500);
// What the preferred gateway is given at most before the others are asked too.
constexpr Duration kPreferredAloneMax = std::chrono::seconds(2);
constexpr size_t kRegionsMax = 1024;
constexpr size_t kRegionsMetMax = 64;  // that are added while a client lives

// For Poller, which takes a negative time as for ever.
int64_t Microseconds(Duration duration) {
  return std::max<int64_t>(0, std::chrono::ceil<std::chrono::microseconds>(duration).count());
}

// Answer to one of the hellos sent on `socket`, if it is there.
std::optional<HelloAnswer> ReceiveHello(core::DealerSocket& socket, BlockedRegions* blocked) {
  core::Frames frames;
  while (socket.Receive(&frames)) {
    if (frames.size() != 1) continue;
    Result<Response> response = DecodeResponse(frames[0].view());
    if (!response.ok()) continue;
    auto* hello = std::get_if<HelloAnswer>(&response->body);
    if (hello == nullptr) continue;
    *blocked = std::move(response->blocked);
    return std::move(*hello);
  }
  return std::nullopt;
}

Status CheckHello(const HelloAnswer& hello, const GatewayAddress& from) {
  const auto is_itself = [&](const GatewayAddress& region) {
    return region.region == hello.region && region.incarnation == hello.incarnation;
  };
  if (hello.shards == 0 || hello.regions.size() > kRegionsMax ||
      std::count_if(hello.regions.begin(), hello.regions.end(), is_itself) != 1) {
    return Status::BadRequest(
        fmt::format("the gateway at {} does not describe a cluster it belongs to", from.endpoint));
  }
  if (!from.region.empty() && from.region != hello.region) {
    return Status::BadRequest(fmt::format("the gateway at {} belongs to region {}, not to {}",
                                          from.endpoint, hello.region, from.region));
  }
  return {};
}

// The regions a gateway told of, itself first, reached where it was reached.
std::vector<GatewayAddress> RegionsOf(const HelloAnswer& hello, const std::string& endpoint) {
  std::vector<GatewayAddress> regions;
  regions.push_back({hello.region, hello.incarnation, endpoint});
  for (const GatewayAddress& region : hello.regions) {
    if (region.incarnation != hello.incarnation) {
      regions.push_back(region);
    } else {
      regions.front().nodes = region.nodes;
    }
  }
  return regions;
}

Status NoGateway(const ClientOptions& options, const core::Tls* tls, Duration timeout) {
  std::string asked;
  for (const GatewayAddress& gateway : options.gateways) {
    asked += (asked.empty() ? "" : ", ") + gateway.endpoint;
    const std::string failure = tls != nullptr ? tls->FailureAt(gateway.endpoint) : "";
    if (!failure.empty()) {
      return Status::Unavailable(
          fmt::format("no gateway responded; TLS to {} failed: {}", gateway.endpoint, failure));
    }
  }
  return Status::Unavailable(
      fmt::format("no gateway responded within {} ms (asked: {}); is the cluster running?",
                  std::chrono::duration_cast<std::chrono::milliseconds>(timeout).count(), asked));
}

// One RegionLink per region, and real time.
class SocketLinks : public ClientLinks {
 public:
  SocketLinks(const ClientOptions& options, std::shared_ptr<core::Tls> tls)
      : operator_secret_(options.operator_secret),
        given_(options.gateways),
        is_pinned_(options.is_pinned),
        context_(std::move(tls)) {}

  Result<std::unique_ptr<core::DealerSocket>> NewSocket(const std::string& endpoint) {
    return core::DealerSocket::Connect(context_, endpoint, kResponseBytesMax,
                                       core::WhenDown::kQueue, NewIdentity(), nullptr,
                                       {core::ExpectedPeer::Kind::kGateway});
  }
  // `socket`, if given, is connected to the region's endpoint.
  Status Add(const GatewayAddress& region, std::unique_ptr<core::DealerSocket> socket) {
    RegionLinkOptions options{region, core::WhenDown::kQueue, [this] { return NewIdentity(); }};
    options.watch = [this](core::DealerSocket& watched, core::Reconnects& reconnects) {
      WatchWith (&poller_)(watched, reconnects);
      descriptors_.insert(descriptors_.end(), {watched.fd(), reconnects.fd()});
    };
    options.token = [this] { return token_ != nullptr ? *token_ : ""; };
    // Nodes that the caller names may be reachable only at those addresses.
    const auto given = std::ranges::find(given_, region.region, &GatewayAddress::region);
    if (is_pinned_) {
      options.address.nodes.clear();
    } else if (given != given_.end() && !given->nodes.empty()) {
      options.address.nodes = given->nodes;
    } else {
      options.reach = [](const std::string& endpoint) { return endpoint; };
    }
    ASSIGN_OR_RETURN(auto link,
                     RegionLink::Connect(context_, std::move(options), std::move(socket)));
    links_[region.incarnation].link = std::move(link);
    return {};
  }

  void SetToken(const std::shared_ptr<const std::string>& token) override { token_ = token; }
  Instant Now() const override { return SteadyNow(); }
  Status Connect(const GatewayAddress& region) override {
    return links_.contains(region.incarnation) ? Status() : Add(region, nullptr);
  }
  bool Send(Incarnation region, std::string bytes) override {
    const auto at = links_.find(region);
    if (at == links_.end()) return false;
    Link& link = at->second;
    if (link.bytes_unheard + bytes.size() > kUnheardBytesMax) return false;
    const size_t size = bytes.size();
    if (!link.link->Send(core::SharedBytes(std::move(bytes)))) return false;
    link.bytes_unheard += size;
    return true;
  }
  void Wait(Duration wait) override {
    for (const auto& [incarnation, link] : links_) {
      if (link.link->has_nodes()) wait = std::min(wait, link.link->NextDeadline() - Now());
    }
    poller_.Wait(Microseconds(wait));
  }
  Duration QuietFor() override {
    Duration quiet = poller_.Wait(0) ? Duration(0) : std::chrono::seconds(1);
    for (const auto& [incarnation, link] : links_) {
      if (link.link->has_nodes()) quiet = std::min(quiet, link.link->NextDeadline() - Now());
    }
    return quiet;
  }
  std::vector<int> descriptors() const override { return descriptors_; }

  void Receive(Calls* calls, CallsOutput* out) override {
    core::SharedBytes response;
    for (auto& [incarnation, link] : links_) {
      for (int i = 0; i < kReceivedPerTurn && link.link->Receive(&response); ++i) {
        link.bytes_unheard = 0;
        calls->Receive(Now(), incarnation, response.view(), out);
      }
      const RegionLink::Change change = link.link->Turn();
      if (change.is_lost) calls->Disconnected(Now(), incarnation);
      if (change.is_reconnected) calls->Reconnected(Now(), incarnation, out);
      if (!change.is_rerouted) continue;
      link.bytes_unheard = 0;
      calls->Rerouted(Now(), incarnation, out);
    }
  }

 private:
  struct Link {
    std::unique_ptr<RegionLink> link;
    uint64_t bytes_unheard = 0;  // sent since anything came back
  };

  core::PeerId NewIdentity() const {
    if (operator_secret_.empty()) return {};
    return NewSealedId(core::SnapshotKey::FromSecret(operator_secret_), SealedRole::kOperator,
                       core::RandomBits());
  }

  const std::string operator_secret_;
  const std::vector<GatewayAddress> given_;
  const bool is_pinned_;
  core::Context context_;
  std::map<Incarnation, Link> links_;
  core::Poller poller_;
  std::vector<int> descriptors_;
  std::shared_ptr<const std::string> token_;
};

// Returns the addresses to greet: each gateway as it was given, followed by its nodes.
std::vector<GatewayAddress> WithNodes(const std::vector<GatewayAddress>& gateways) {
  std::vector<GatewayAddress> all;
  for (const GatewayAddress& gateway : gateways) {
    all.push_back(gateway);
    for (const std::string& node : gateway.nodes) {
      if (node != gateway.endpoint) all.push_back({gateway.region, gateway.incarnation, node});
    }
  }
  return all;
}

// Says hello to the gateways given, the preferred one first; whoever answers first is taken.
Result<ClientImpl::Connected> SayHello(const ClientOptions& options,
                                       const std::vector<GatewayAddress>& given_gateways) {
  ClientImpl::Connected connected;
  std::shared_ptr<core::Tls> tls = core::ProcessSecurity().tls;
  if (!options.tls.ca.empty()) {
    ASSIGN_OR_RETURN(tls, core::Tls::Open({options.tls}));
  }
  auto links = std::make_unique<SocketLinks>(options, tls);
  const std::vector<GatewayAddress> gateways = WithNodes(given_gateways);
  const size_t preferred = WithNodes({given_gateways.front()}).size();
  const Duration timeout = options.connect_timeout.value_or(options.timeout);
  const Instant start = SteadyNow();
  const Instant others_at = start + std::min(kPreferredAloneMax, timeout / 3);
  std::vector<std::unique_ptr<core::DealerSocket>> sockets;
  core::Poller poller;
  Instant next_hello = start;
  for (uint64_t number = 1; SteadyNow() < start + timeout;) {
    const bool alone = SteadyNow() < others_at;
    while (sockets.size() < (alone ? preferred : gateways.size())) {
      ASSIGN_OR_RETURN(auto socket, links->NewSocket(gateways[sockets.size()].endpoint));
      poller.Add(socket->pollable());
      sockets.push_back(std::move(socket));
      next_hello = SteadyNow();
    }
    if (SteadyNow() >= next_hello) {
      for (const auto& socket : sockets) {
        socket->Send(
            {core::SharedBytes(EncodeRequest(number++, HelloRequest{}, {}, {}, options.token))});
      }
      next_hello = SteadyNow() + kHelloAgainAfter;
    }
    poller.Wait(
        Microseconds(std::min(next_hello, alone ? others_at : start + timeout) - SteadyNow()));
    for (size_t i = 0; i < sockets.size(); ++i) {
      auto hello = ReceiveHello(*sockets[i], &connected.blocked);
      if (!hello) continue;
      RETURN_IF_ERROR(CheckHello(*hello, gateways[i]));
      connected.regions = RegionsOf(*hello, gateways[i].endpoint);
      for (GatewayAddress& region : connected.regions) {
        if (region.incarnation == hello->incarnation && !region.nodes.empty()) continue;
        const auto given = std::find_if(gateways.begin(), gateways.end(), [&](const auto& one) {
          return one.region == region.region && &one != &gateways[i];
        });
        if (given != gateways.end()) region.endpoint = given->endpoint;
      }
      RETURN_IF_ERROR(links->Add(connected.regions.front(), std::move(sockets[i])));
      connected.links = std::move(links);
      connected.hello = std::move(*hello);
      return connected;
    }
  }
  return NoGateway(options, tls.get(), timeout);
}

}  // namespace

Result<std::unique_ptr<Client>> Client::Connect(ClientOptions options) {
  if (options.gateways.empty()) {
    return Status::BadRequest("no gateway was given; name the address of a region's gateway");
  }
  std::vector<GatewayAddress> gateways = options.gateways;
  const auto preferred =
      std::find_if(gateways.begin(), gateways.end(), [&](const GatewayAddress& gateway) {
        return options.region.empty() || gateway.region == options.region;
      });
  if (preferred == gateways.end()) {
    return Status::BadRequest(
        fmt::format("no gateway of region {} is among those given", options.region));
  }
  if (options.token.empty()) options.token = core::ProcessSecurity().token;
  std::rotate(gateways.begin(), preferred, preferred + 1);
  ASSIGN_OR_RETURN(ClientImpl::Connected connected, SayHello(options, gateways));
  connected.random = core::RandomBits();
  for (const GatewayAddress& region : connected.regions) {
    RETURN_IF_ERROR(connected.links->Connect(region));
  }
  return std::unique_ptr<Client>(
      std::make_unique<ClientImpl>(std::move(options), std::move(connected)));
}

ClientImpl::ClientImpl(ClientOptions options, Connected connected)
    : options_(std::move(options)),
      regions_(std::move(connected.regions)),
      shards_(connected.hello.shards),
      links_(std::move(connected.links)),
      calls_({.homes_from_ids = options_.homes_from_ids,
              .seed = connected.random,
              .is_bulk = options_.is_bulk},
             regions_),
      next_client_message_(connected.random) {
  calls_.Learn(Now(), connected.blocked);
  regions_.reserve(regions_.size() + kRegionsMetMax);
  ClientImpl::SetToken(options_.token);
}

void ClientImpl::SetToken(std::string token) {
  token_ = std::make_shared<const std::string>(std::move(token));
  calls_.set_token(token_);
  links_->SetToken(token_);
}

void ClientImpl::Meet(const std::vector<GatewayAddress>& regions) {
  for (const GatewayAddress& region : regions) {
    const auto known = std::find_if(regions_.begin(), regions_.end(), [&](const auto& one) {
      return one.incarnation == region.incarnation;
    });
    if (known != regions_.end()) {
      known->region = region.region;
      continue;
    }
    GatewayAddress to = region;
    for (const GatewayAddress& given : options_.gateways) {
      if (given.region == to.region) to.endpoint = given.endpoint;
    }
    if (regions_.size() == regions_.capacity()) continue;
    if (links_->Connect(to).ok()) {
      regions_.push_back(to);
    } else {
      unmet_.push_back(region);
    }
  }
}

// Returns how many calls finished.
size_t ClientImpl::CarryOut() {
  // Callbacks may start calls: what they ask to send is carried out too.
  size_t finished = 0;
  Meet(std::exchange(unmet_, {}));
  while (!output_.sends.empty() || !output_.finished.empty() || !output_.redirects.empty() ||
         !output_.greet.empty() || !output_.regions.empty() || !output_.inquiries.empty()) {
    CallsOutput output = std::exchange(output_, {});
    Meet(output.regions);
    for (const Incarnation region : output.greet) {
      links_->Send(region, EncodeRequest(0, HelloRequest{}, {}, {}, *token_));
    }
    for (CallsOutput::Send& inquiry : output.inquiries) {
      links_->Send(inquiry.region, std::move(inquiry.bytes));
    }
    for (CallsOutput::Send& send : output.sends) {
      if (!links_->Send(send.region, std::move(send.bytes))) {
        calls_.SendRefused(Now(), send.number);
      }
    }
    for (const CallsOutput::Redirect& redirect : output.redirects) {
      if (options_.on_moved) {
        options_.on_moved(RegionName(redirect.from), RegionName(redirect.to), redirect.subject);
      }
    }
    for (CallsOutput::Finished& call : output.finished) {
      ++finished;
      if (awaited_ == call.call) {
        awaited_answer_ = std::move(call.answer);
        continue;
      }
      const auto at = callbacks_.find(call.call);
      if (at == callbacks_.end()) continue;
      const auto callback = std::move(at->second);
      callbacks_.erase(at);
      callback(call.answer);
    }
  }
  return finished;
}

size_t ClientImpl::Turn(Duration wait) {
  size_t finished = CarryOut();
  const Instant now = Now();
  if (const auto next = calls_.NextDeadline()) wait = std::min(wait, *next - now);
  if (!later_.empty()) wait = std::min(wait, later_.begin()->first - now);
  links_->Wait(finished > 0 ? Duration(0) : wait);
  links_->Receive(&calls_, &output_);
  calls_.Tick(Now(), &output_);
  finished += DoWhatIsDue();
  return finished + CarryOut();
}

size_t ClientImpl::DoWhatIsDue() {
  const Instant now = Now();
  size_t done = 0;
  for (; !later_.empty() && later_.begin()->first <= now; ++done) {
    const auto due = later_.extract(later_.begin());
    due.mapped()();
  }
  return done;
}

Result<ResponseBody> ClientImpl::AskAny(const Route& route, RequestBody body, Instant deadline) {
  CHECK(!awaited_, "a callback calls nothing that blocks");
  awaited_ = calls_.Start(Now(), route, std::move(body), deadline, &output_);
  while (!awaited_answer_) Turn(std::chrono::seconds(1));
  awaited_.reset();
  Result<ResponseBody> answer = std::move(*awaited_answer_);
  awaited_answer_.reset();
  return answer;
}

void ClientImpl::SendAsync(Uin from, ClientMessageId id, Uin to, bool to_group,
                           std::string_view body, SentCallback callback) {
  SendMessageAsync({from, id, to, to_group, std::string(body)}, std::move(callback));
}

void ClientImpl::SendMessageAsync(core::SendMessage message, SentCallback callback) {
  const Route route = HomeOf(message.from);
  const CallId call = calls_.Start(Now(), route, std::move(message), Deadline(), &output_);
  callbacks_.emplace(call, [callback = std::move(callback)](const Result<ResponseBody>& answer) {
    const Result<SentAnswer> sent = Expected<SentAnswer>(answer);
    callback(sent.ok() ? Result<MessageId>(sent->message) : sent.status());
  });
}

void ClientImpl::ChangeAsync(const core::ChangeCommand& command, ChangedCallback callback) {
  const CallId call =
      calls_.Start(Now(), HomeOf(core::SubjectOf(command)), Once(command), Deadline(), &output_);
  callbacks_.emplace(call, [callback = std::move(callback)](const Result<ResponseBody>& answer) {
    if (answer.ok() && std::holds_alternative<DeviceAnswer>(*answer)) return callback(true);
    const Result<ChangedAnswer> changed = Expected<ChangedAnswer>(answer);
    callback(changed.ok() ? Result<bool>(changed->changed) : changed.status());
  });
}

void ClientImpl::AwaitNews(Uin user, core::DeviceNumber device, const std::string& snapshot,
                           Duration wait, NewsCallback callback,
                           std::vector<RecordsPlace> records) {
  const Instant until = Now() + wait;
  AwaitNewsRequest request{user, device, snapshot, 0, std::move(records), true};
  const CallId call = calls_.Start(Now(),
                                   {.kind = Route::Kind::kHome,
                                    .region = {},
                                    .subject = user,
                                    .hold_until = until,
                                    .resend_after = kNewsAgainAfter},
                                   std::move(request), until + options_.timeout, &output_);
  callbacks_.emplace(call, [callback = std::move(callback)](const Result<ResponseBody>& answer) {
    callback(Expected<NewsAnswer>(answer));
  });
}

void ClientImpl::Poll(Duration wait) {
  const Instant end = Now() + wait;
  while (Turn(end - Now()) == 0 && Now() < end) {
  }
}

Duration ClientImpl::Pump() {
  Turn(Duration(0));
  Duration quiet = links_->QuietFor();
  if (const auto next = calls_.NextDeadline()) quiet = std::min(quiet, *next - Now());
  if (!later_.empty()) quiet = std::min(quiet, later_.begin()->first - Now());
  return std::max(quiet, Duration(0));
}

}  // namespace homeport::router
