#include "router/gateway/gateway.h"

#include <fmt/format.h>

#include <utility>

#include "core/check.h"
#include "router/gateway/gateway_impl.h"
#include "router/overload/load_fields.h"
#include "router/wire/bearer.h"
#include "router/wire/sealed_identity.h"

namespace homeport::router {

using core::Incarnation;
using core::Instant;
using core::Status;
using core::Uin;

namespace {

Incarnation IncarnationOf(const GatewayOptions& options) {
  const core::RegionConfig* region = options.config.FindRegion(options.region);
  CHECK(region != nullptr, "the gateway's region is in the configuration", options.region);
  return region->incarnation;
}

FollowerOptions FollowerOptionsOf(const GatewayOptions& options, Incarnation self) {
  FollowerOptions follower;
  follower.self = self;
  follower.writes = options.config.follow_writes;
  follower.stay = std::chrono::seconds(options.config.follow_stay_seconds);
  follower.moves_per_second = options.config.follow_rate;
  return follower;
}

GatewayOutput::Reply::Kind KindOf(const ResponseBody& body) {
  using Kind = GatewayOutput::Reply::Kind;
  if (const auto* status = std::get_if<Status>(&body)) {
    if (core::IsNotNow(status->code()) || status->code() == core::Code::kUnauthenticated)
      return Kind::kNotNow;
    return status->code() == core::Code::kMoved ? Kind::kOfOneShard : Kind::kOfAllShards;
  }
  // A name and its account can be in different shards.
  const auto* resolved = std::get_if<ResolvedAnswer>(&body);
  const bool lacks_account = resolved != nullptr && resolved->bound != Uin() && !resolved->account;
  return lacks_account || std::holds_alternative<ConflictsPage>(body) ? Kind::kOfAllShards
                                                                      : Kind::kOfOneShard;
}

}  // namespace

Gateway::Impl::Impl(GatewayOptions o, const core::StoreView* s, const RegionView* r)
    : options(std::move(o)),
      self(IncarnationOf(options)),
      store(s),
      region(r),
      states(&options.config, store),
      directory(&options.config, self, store, &states),
      authorizer(&options.config, store, &directory, options.tokens.get()),
      admission(&options, self, store, region, &states, &directory),
      reads(&options.config, store),
      polls(options.long_polls_max * (options.config.security.auth.is_on() ? 2 : 1)),
      arrivals(options.arrivals_max),
      strangers(StrangersOptions{}),
      acknowledgements(options.config.messaging, options.devices_remembered_max),
      sealing_key(core::SealingKeyOf(options.config)),
      rates(options.config),
      follower(FollowerOptionsOf(options, self)),
      follow_journal(self, options.region),
      account_ids(options.config.shards),
      repeats(options.answered_max, options.config.secret) {
  stats.errors_by_code.resize(static_cast<size_t>(core::kLastCode) + 1);
  // Each node has its own level, so callers must keep one for each shard.
  const bool has_nodes = !options.config.FindRegion(self)->nodes.empty();
  if (options.queues_requests) queue.emplace(has_nodes ? options.config.shards : 1);
}

void Gateway::Impl::Begin(Instant at, GatewayOutput* to) {
  now = at;
  out = to;
  start_by = Instant::max();
  states.Refresh(now, options.states_age_max);
  admission.Begin(now);
  for (const Uin account : signals.Expire(now)) polls.Wake(SignalsOf(account));
}

// ---- answers

void Gateway::Impl::Reply(const Origin& origin, const ResponseBody& body) {
  const auto* status = std::get_if<Status>(&body);
  if (status != nullptr) {
    CHECK(!status->ok(), "only what failed is answered by its status");
    ++stats.errors_by_code.at(static_cast<size_t>(status->code()));
    if (status->code() == core::Code::kMoved) ++stats.moved;
  }
  std::string bytes = EncodeResponse(origin.number, body, states.blocked());
  if (queue && queue->is_shedding()) SetAdmissionLevel(queue->Level(), &bytes);
  stats.reply_bytes += bytes.size();
  out->replies.push_back({origin.peer, origin.number, std::move(bytes), KindOf(body)});
  if (status != nullptr) out->replies.back().code = status->code();
  if (audits.empty()) return;
  // A redirected request is recorded where it is carried out.
  const bool is_moved = status != nullptr && status->code() == core::Code::kMoved;
  FinishAudit(origin, is_moved ? "" : status != nullptr ? status->ToString() : "OK");
}

void Gateway::Impl::ReplyOnce(const Origin& origin, const ResponseBody& body) {
  Reply(origin, body);
  // A front's connection may be lost, and the answer with it, and still be the same peer.
  // A node resends a forwarded request only if it needs the response again.
  if (IsFront(sealing_key, origin.peer) || EntryNodeOf(origin.peer) != 0) return;
  if (IsSealed(sealing_key, SealedRole::kOperator, origin.peer)) return;
  repeats.RememberAnswered(origin);
}

void Gateway::Impl::Release(const Origin& origin, const ResponseBody& body) {
  repeats.StopWaiting(origin);
  Reply(origin, body);
}

void Gateway::Impl::ReleaseOnce(const Origin& origin, const ResponseBody& body) {
  repeats.StopWaiting(origin);
  ReplyOnce(origin, body);
}

// ---- what comes in

Gateway::Gateway(GatewayOptions options, const core::StoreView* store, const RegionView* region)
    : impl_(std::make_unique<Impl>(std::move(options), store, region)) {}
Gateway::~Gateway() = default;

void Gateway::Receive(Instant now, ClientPeer peer, std::string_view bytes, GatewayOutput* out) {
  Receive(now, peer, nullptr, bytes, out);
}

void Gateway::Receive(Instant now, ClientPeer peer, const core::Caller* caller,
                      std::string_view bytes, GatewayOutput* out) {
  Impl& self = *impl_;
  self.Begin(now, out);
  ++self.stats.requests;
  self.stats.request_bytes += bytes.size();
  DecodedRequest request = DecodeRequest(bytes);
  if (bytes.size() > kRequestBytesMax) {
    request.status = Status::TooLarge(
        kRequestBytesMax, fmt::format("a request may have at most {} bytes, but this one has {}",
                                      kRequestBytesMax, bytes.size()));
  }
  if (!request.status.ok()) {
    ++self.stats.malformed;
    // For its connection alone: whom it names cannot be told.
    if (Status refused = self.rates.Take(now, peer, HelloRequest{}); !refused.ok()) {
      ++self.stats.limited;
      request.status = std::move(refused);
    }
  }
  // A request whose number cannot be read is refused under the number 0.
  const Impl::Origin origin{peer, request.number.value_or(0)};
  if (!request.status.ok()) return self.Reply(origin, request.status);
  if (std::holds_alternative<CancelRequest>(request.body)) return self.Cancel(origin);
  if (self.repeats.IsRepeated(origin)) {
    ++self.stats.repeated;
    return;
  }
  if (Status refused = self.rates.TakeOfConnection(now, peer); !refused.ok()) {
    ++self.stats.limited;
    return self.Reply(origin, refused);
  }
  ArrivedRequest arrived{origin, std::move(request)};
  if (caller != nullptr) {
    arrived.caller = std::make_unique<core::Caller>(*caller);
    arrived.client_address = BearerAddressOf(bytes);
  }
  self.QueueOrStart(std::move(arrived), bytes);
}

void Gateway::ReplyRefused(ClientPeer peer, uint64_t number) {
  impl_->repeats.Forget({peer, number});
}

void Gateway::OnNews(Instant now, const replicator::News& news, GatewayOutput* out) {
  impl_->Begin(now, out);
  for (const Uin user : news.inboxes) {
    impl_->polls.Wake(user);
    impl_->LookAtArrivals(user);
    impl_->LookAtJoining(user);
  }
  for (const core::Sequenced& message : news.sequenced) impl_->polls.Wake(message.group);
  impl_->polls.Wake(FeedRequest::subject());
  Tick(now, out);
}

void Gateway::Tick(Instant now, GatewayOutput* out) {
  impl_->Begin(now, out);
  impl_->RefuseLateArrivals();
  for (const Strangers::Held& held : impl_->strangers.TakeExpired(now)) held();
  impl_->own_writes.Tick(now);
  impl_->ServePolls();
  impl_->TellWhatWaited();
  impl_->SumUpFollows();
}

std::optional<Instant> Gateway::NextDeadline() const {
  const auto told = impl_->acknowledgements.NextDue();
  // While nothing is written there is nothing to do for it.
  const bool tells = told && impl_->region->AcceptsWrites().ok();
  std::optional<Instant> next = tells ? told : std::nullopt;
  for (const auto& due :
       {impl_->queue ? impl_->queue->NextDeadline(impl_->commands.size()) : std::nullopt,
        impl_->polls.NextDeadline(), impl_->arrivals.NextDeadline(),
        impl_->strangers.NextDeadline(), impl_->own_writes.NextDeadline(),
        impl_->follow_journal.NextDeadline(),
        impl_->polls.has_signal_polls() ? impl_->signals.NextDeadline() : std::nullopt}) {
    if (due && (!next || *due < *next)) next = due;
  }
  return next;
}

void Gateway::Withdraw(const GatewayOutput::Reply& reply) {
  if (reply.code != core::Code::kOk) --impl_->stats.errors_by_code[static_cast<size_t>(reply.code)];
}

void Gateway::CountError(core::Code code) {
  ++impl_->stats.errors_by_code[static_cast<size_t>(code)];
}

const GatewayStats& Gateway::stats() const {
  return impl_->stats;
}

size_t Gateway::commands_waiting() const {
  return impl_->commands.size();
}

size_t Gateway::long_polls() const {
  return impl_->polls.size();
}

}  // namespace homeport::router
