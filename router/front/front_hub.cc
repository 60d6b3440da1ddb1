#include "router/front/front_hub.h"

#include <boost/algorithm/string/predicate.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/post.hpp>
#include <list>
#include <utility>

#include "core/io/clock.h"
#include "core/io/files.h"
#include "core/net/reconnects.h"
#include "router/client/region_link.h"
#include "router/wire/sealed_identity.h"

namespace homeport::router {

namespace asio = boost::asio;
using core::Incarnation;
using core::Result;
using core::Status;
using core::SteadyNow;

namespace {

constexpr auto kMakeMax = std::chrono::seconds(10);  // an account
constexpr size_t kMakingMax = 1000;

prometheus::Gauge& Gauge(const HttpFrontOptions& options, const std::string& name,
                         const std::string& help) {
  return prometheus::BuildGauge()
      .Name("homeport_api_" + name)
      .Help(help)
      .Register(*options.registry)
      .Add({{"region", options.region}});
}

prometheus::Counter& Counter(const HttpFrontOptions& options, const std::string& name,
                             const std::string& help) {
  return prometheus::BuildCounter()
      .Name("homeport_api_" + name)
      .Help(help)
      .Register(*options.registry)
      .Add({{"region", options.region}});
}

// This region's gateway as the front reaches it, the others as all clients do. Sealed, since it
// asks for all who come here, and the front limits them itself.
ClientOptions MakerOptions(const HttpFrontOptions& options) {
  ClientOptions maker;
  maker.gateways.push_back(
      {options.region,
       {},
       options.gateway,
       options.config.NodesSeenFrom("", *options.config.FindRegion(options.region))});
  for (const core::RegionConfig& region : options.config.regions) {
    if (region.name != options.region) maker.gateways.push_back({region.name, {}, region.gateway});
  }
  maker.timeout = kMakeMax;
  maker.operator_secret = options.config.secret;
  return maker;
}

void AddWhyGatewayIsSilent(const HttpFrontOptions& options, ResponseBody* body) {
  auto* status = std::get_if<Status>(body);
  if (status == nullptr || status->code() != core::Code::kUnavailable) return;
  const std::string why = options.why_gateway_is_silent ? options.why_gateway_is_silent() : "";
  if (!why.empty()) *status = Status::Unavailable(status->message() + " (" + why + ")");
}

ForwarderOptions ForwarderOptionsOf(const core::ClusterConfig& config, Incarnation self,
                                    bool is_edge) {
  ForwarderOptions options;
  options.is_edge = is_edge;
  options.self = self;
  // Each WebSocket then also holds a request that watches its token.
  if (config.security.auth.is_on()) options.own_upstream.held_max *= 2;
  for (const core::RegionConfig& region : config.regions)
    options.regions.insert(region.incarnation);
  return options;
}

}  // namespace

FrontMeters::FrontMeters(const HttpFrontOptions& options)
    : connections(Gauge(options, "connections", "HTTP and WebSocket connections.")),
      streams(Gauge(options, "streams", "WebSocket connections.")),
      requests(Counter(options, "requests_total", "HTTP requests.")),
      forwarded(Counter(options, "forwarded_total", "HTTP requests forwarded to another region.")),
      messages(Counter(options, "stream_messages_total",
                       "Messages received from clients on WebSocket streams.")),
      errors(Counter(options, "errors_total", "HTTP requests that returned an error.")),
      malformed(Counter(options, "malformed_total",
                        "Connections closed because they sent invalid HTTP.")),
      refused(Counter(options, "refused_total", "Connections refused because too many were open.")),
      limited(Counter(options, "limited_total", "Requests refused by the rate limit.")),
      slow(Counter(options, "slow_readers_total",
                   "WebSocket streams closed because the client did not read.")),
      upstream(
          Counter(options, "upstream_malformed_total", "Responses that could not be decoded.")) {}

// The link to one region's gateway; it wakes the hub.
class FrontHub::Line {
 public:
  explicit Line(FrontHub* hub) : hub_(hub) {}
  ~Line() {  // the descriptors are ZeroMQ's
    for (Descriptor& fd : fds_) fd.release();
  }

  Status Connect(RegionLinkOptions options) {
    options.watch = [this](core::DealerSocket& socket, core::Reconnects& reconnects) {
      Watch(&fds_.emplace_back(hub_->io, socket.fd()));
      Watch(&fds_.emplace_back(hub_->io, reconnects.fd()));
    };
    ASSIGN_OR_RETURN(link, RegionLink::Connect(hub_->context_, std::move(options)));
    return {};
  }

  std::unique_ptr<RegionLink> link;

 private:
  using Descriptor = asio::posix::stream_descriptor;

  void Watch(Descriptor* fd) {
    fd->async_wait(Descriptor::wait_read, [this, fd](boost::system::error_code failed) {
      if (failed) return;
      hub_->CarryOut();
      Watch(fd);
    });
  }

  FrontHub* const hub_;
  std::list<Descriptor> fds_;
};

FrontHub::FrontHub(core::Context& context, HttpFrontOptions o, std::shared_ptr<SharedLimits> shared)
    : options(std::move(o)),
      limits(shared ? std::move(shared)
                    : std::make_shared<SharedLimits>(options.config.api_rate, 1)),
      meters(options),
      context_(context),
      self_(options.config.FindRegion(options.region)->incarnation),
      forwarder_(ForwarderOptionsOf(options.config, self_, options.is_edge)),
      maker_(MakerOptions(options)) {}

FrontHub::~FrontHub() = default;

Status FrontHub::Connect() {
  return Connect(self_);
}

Status FrontHub::Connect(Incarnation region) {
  const core::ClusterConfig& config = options.config;
  static const std::string kNoRegion;  // An edge uses no [[path]].
  const bool is_own = region == self_ && !options.is_edge;
  RegionLinkOptions link =
      LinkBetween(config, options.is_edge ? kNoRegion : options.region, *config.FindRegion(region));
  if (is_own) link.address.endpoint = options.gateway;
  // Like a client, an edge learns of new regions without the names in their certificates.
  if (options.is_edge) link.expected = {core::ExpectedPeer::Kind::kGateway};
  // Another region may be away for days, and is not to get then what was given up long ago.
  link.when_down = is_own ? core::WhenDown::kQueue : core::WhenDown::kDrop;
  link.new_identity =
      SealedIdentities(core::SnapshotKey::FromSecret(config.secret), SealedRole::kFront);
  auto line = std::make_unique<Line>(this);
  RETURN_IF_ERROR(line->Connect(std::move(link)));
  lines_[region] = std::move(line);
  return {};
}

uint64_t FrontHub::Ask(const RequestBody& request, WhenMoved when_moved, Answered answered,
                       const Bearer& bearer) {
  const uint64_t number = forwarder_.Ask(SteadyNow(), request, when_moved, &output_, bearer);
  answered_.emplace(number, std::move(answered));
  CarryOutSoon();
  return number;
}

void FrontHub::Cancel(uint64_t number) {
  if (answered_.erase(number) > 0) forwarder_.Cancel(SteadyNow(), number, &output_);
  CarryOutSoon();
}

void FrontHub::Make(NewAccount account, Answered answered) {
  if (making_.size() >= kMakingMax) {
    return answered(Status::Overloaded(1000, "too many accounts are being created here; try again"),
                    {});
  }
  if (account.home_region.empty()) account.home_region = options.region;
  const uint64_t number = next_making_++;
  making_.emplace(number, std::move(answered));
  maker_.Make(std::move(account), [this, number](const Result<AccountView>& made) {
    ResponseBody body = made.ok() ? ResponseBody(ResolvedAnswer{*made, {}}) : made.status();
    asio::post(
        io, [this, number, body = std::move(body)] { making_.extract(number).mapped()(body, {}); });
  });
}

void FrontHub::Tick() {
  CarryOut();  // first, so that a region whose answers lie here is not taken for silent
  forwarder_.Tick(SteadyNow(), &output_);
  CarryOut();
  if (options.on_regions_up) options.on_regions_up(forwarder_.regions_up());
  const uint64_t before = std::exchange(malformed_counted_, forwarder_.malformed());
  meters.upstream.Increment(static_cast<double>(malformed_counted_ - before));
}

std::optional<std::string> FrontHub::AllowedOrigin(std::string_view origin) const {
  std::string_view allowed = options.config.api_origins;
  if (origin.empty() || allowed == "*") return std::string(origin);
  while (!allowed.empty()) {
    const size_t comma = std::min(allowed.find(','), allowed.size());
    std::string_view one = allowed.substr(0, comma);
    while (one.starts_with(' ')) one.remove_prefix(1);
    while (one.ends_with(' ')) one.remove_suffix(1);
    if (boost::algorithm::iequals(one, origin, std::locale::classic())) return std::string(origin);
    allowed.remove_prefix(std::min(comma + 1, allowed.size()));
  }
  return std::nullopt;
}

// What cannot be sent now is sent again; a region that cannot be connected to is a silent one.
void FrontHub::Send(ForwarderOutput::Send send) {
  if (!lines_.contains(send.to) && !Connect(send.to).ok()) return;
  lines_.at(send.to)->link->Send(core::SharedBytes(std::move(send.bytes)));
}

// CarryOut makes several system calls, so all requests of one loop iteration share one call.
void FrontHub::CarryOutSoon() {
  if (std::exchange(is_carry_out_posted_, true)) return;
  asio::post(io, [this] {
    is_carry_out_posted_ = false;
    CarryOut();
  });
}

void FrontHub::CarryOut() {
  // ZeroMQ's descriptor tells of changes only, so all that is there is taken each time.
  core::SharedBytes response;
  while (true) {
    for (auto& send : std::exchange(output_.sends, {})) Send(std::move(send));
    const core::Instant now = SteadyNow();
    for (const auto& [region, line] : lines_) {
      // The second pass acts on the responses to pings that the first one has received.
      for (int pass = line->link->has_nodes() ? 0 : 1; pass < 2; ++pass) {
        const RegionLink::Change change = line->link->Turn();
        if (change.is_reconnected || change.is_rerouted) {
          forwarder_.Reconnected(now, region, &output_, change.is_rerouted);
        }
        while (line->link->Receive(&response))
          forwarder_.Receive(now, region, response.view(), &output_);
      }
    }
    if (output_.answered.empty() && output_.sends.empty()) return;
    for (auto& answer : std::exchange(output_.answered, {})) {
      AddWhyGatewayIsSilent(options, &answer.body);
      const auto waiting = answered_.extract(answer.number);
      if (!waiting.empty()) waiting.mapped()(answer.body, answer.forwarded_to);
    }
  }
}

}  // namespace homeport::router
