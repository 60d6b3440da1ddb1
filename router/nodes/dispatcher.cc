#include "router/nodes/dispatcher.h"

#include <algorithm>
#include <chrono>

#include "router/nodes/request_route.h"
#include "router/overload/load_fields.h"

namespace homeport::router {

using core::Instant;
using core::SharedBytes;
using core::Status;
using namespace std::chrono_literals;

namespace {

// What waited in the sockets while the process stood still has been read by then.
constexpr core::Duration kSocketsDrainWithin = 300ms;
constexpr core::Duration kSweepEvery = 1s;
constexpr core::Duration kHoldMax = 5min;  // No gateway holds a request for longer.
constexpr uint64_t kRetryAfterMs = 100;

Status Perished() {
  return Status::Unavailable("this node stalled while the request was waiting; try again");
}

}  // namespace

Dispatcher::Dispatcher(const DispatcherOptions& options, const core::ClusterConfig* config,
                       WhyNoPrimary why)
    : options_(options),
      config_(config),
      why_no_primary_(std::move(why)),
      shards_(config->shards) {}

void Dispatcher::Receive(Instant now, ClientPeer peer, SharedBytes bytes, DispatcherOutput* out,
                         core::CallerPtr caller) {
  const DecodedRequest decoded = DecodeRequest(bytes.view());
  const bool is_sound = decoded.status.ok() && bytes.size() <= kRequestBytesMax;
  const RequestRoute route = is_sound ? RouteOf(decoded.body, *config_) : RequestRoute();
  const Key key(peer.value(), decoded.number.value_or(0));
  const auto known = requests_.find(key);
  if (route.kind == RequestRoute::Kind::kCancel) {
    if (known == requests_.end()) return;
    Request cancel = known->second;
    cancel.bytes = std::move(bytes);
    Send(key, cancel, out);
    return Forget(key);
  }
  if (route.kind != RequestRoute::Kind::kPrimary) {
    out->local.push_back({peer, std::move(bytes), route.kind == RequestRoute::Kind::kHereWhenFresh,
                          std::move(caller)});
    return;
  }
  const Shard& shard = shards_[route.shard.value()];
  if (shard.is_refusing) return Refuse(key, shard.refusal, out);
  if (route.is_perishable && now < refuses_perishable_until_) return Refuse(key, Perished(), out);
  const bool is_repeated = known != requests_.end();
  if (!is_repeated &&
      (requests_.size() >= options_.requests_max || request_bytes_ >= options_.request_bytes_max)) {
    return Refuse(
        key,
        Status::Overloaded(kRetryAfterMs, "too many requests are waiting at this node; try again"),
        out);
  }
  const Priority priority = PriorityOf(decoded.body, decoded.token, IsBulk(bytes.view()));
  if (const auto level = early_refusal_.Refuses(now, priority); level && !is_repeated) {
    out->responses.push_back({peer, key.second,
                              SharedBytes(ShedResponse(key.second, priority.request_class, *level)),
                              core::Code::kOverloaded});
    return;
  }
  const Instant deadline = DeadlineOf(now, bytes.view());
  const core::Duration hold =
      std::min<core::Duration>(std::chrono::milliseconds(route.wait_ms), kHoldMax);
  Request& request = is_repeated ? known->second : requests_[key];
  request_bytes_ += bytes.size() - request.bytes.size();
  request = {is_repeated ? request.arrival : ++arrivals_,
             route.shard,
             route.is_perishable,
             now + hold + options_.forget_after,
             std::move(bytes),
             std::move(caller),
             priority,
             deadline,
             is_repeated ? request.primaries_asked : uint32_t{shard.primary.node != NodeNumber()}};
  Send(key, request, out);
}

void Dispatcher::Send(const Key& key, const Request& request, DispatcherOutput* out) const {
  const PrimaryLink& primary = shards_[request.shard.value()].primary;
  if (primary.node == NodeNumber()) return;
  out->requests.push_back({NodeMessage::Kind::kRequest, primary.node, ClientPeer(key.first),
                           key.second, request.shard, primary.term, request.bytes, request.caller});
}

void Dispatcher::SendToNewPrimary(Instant now, const Key& key, DispatcherOutput* out) {
  Request& request = requests_.at(key);
  if (now > request.deadline) {
    return Refuse(key,
                  Status::Unavailable("the request's timeout passed while its shard had no "
                                      "primary; whether it was carried out is unknown"),
                  out);
  }
  std::string bytes(request.bytes.view());
  SetDeadline(now, request.deadline, &bytes);
  request.bytes = SharedBytes(std::move(bytes));
  ++request.primaries_asked;
  Send(key, request, out);
}

void Dispatcher::OnResponse(NodeMessage response, DispatcherOutput* out) {
  const Key key(response.peer.value(), response.number);
  const auto request = requests_.find(key);
  if (request == requests_.end()) return;
  // A replaced primary's error must not overtake the request that was resent to its successor.
  if (response.term != shards_[request->second.shard.value()].primary.term) return;
  const Priority& priority = request->second.priority;
  if (response.node != options_.self)
    early_refusal_.Learn(ticked_at_, priority, response.body.view(), nullptr);
  if (request->second.primaries_asked > 1 && priority.is_command &&
      IsOverloadedResponse(response.body.view())) {
    return Refuse(key, OverloadedAfterResend(), out);
  }
  request_bytes_ -= request->second.bytes.size();
  requests_.erase(request);
  out->responses.push_back({response.peer, response.number, std::move(response.body)});
}

void Dispatcher::SetPrimary(Instant now, core::ShardId shard, const PrimaryLink& primary,
                            DispatcherOutput* out) {
  Shard& state = shards_[shard.value()];
  const auto is_of_shard = [&](const Request& request) { return request.shard == shard; };
  if (primary.node != NodeNumber()) {
    if (state.primary == primary) return;
    state = {primary, std::nullopt, false, {}};
    for (const Key& key : Select(is_of_shard)) SendToNewPrimary(now, key, out);
    return;
  }
  state.primary = {};
  if (!state.lost_at) state.lost_at = now;
  if (state.is_refusing || now - *state.lost_at < options_.wait_for_primary) return;
  state.is_refusing = true;
  state.refusal = why_no_primary_(shard);
  for (const Key& key : Select(is_of_shard)) Refuse(key, state.refusal, out);
}

void Dispatcher::StoodStill(Instant now, DispatcherOutput* out) {
  refuses_perishable_until_ = now + kSocketsDrainWithin;
  for (const Key& key : Select(&Request::is_perishable)) Refuse(key, Perished(), out);
}

void Dispatcher::Tick(Instant now) {
  ticked_at_ = now;
  if (now < sweep_at_) return;
  sweep_at_ = now + kSweepEvery;
  for (core::ShardId shard(0); shard.value() < shards_.size(); ++shard) {
    if (shards_[shard.value()].is_refusing) shards_[shard.value()].refusal = why_no_primary_(shard);
  }
  for (const Key& key : Select([&](const Request& request) { return request.forget_at <= now; }))
    Forget(key);
}

void Dispatcher::Refuse(const Key& key, const Status& why, DispatcherOutput* out) {
  out->responses.push_back({ClientPeer(key.first), key.second,
                            SharedBytes(EncodeResponse(key.second, why)), why.code()});
  Forget(key);
}

void Dispatcher::Forget(const Key& key) {
  const auto request = requests_.find(key);
  if (request == requests_.end()) return;
  request_bytes_ -= request->second.bytes.size();
  requests_.erase(request);
}

std::vector<Dispatcher::Key> Dispatcher::Select(
    const std::function<bool(const Request&)>& matches) const {
  std::vector<std::pair<uint64_t, Key>> selected;
  for (const auto& [key, request] : requests_) {
    if (matches(request)) selected.emplace_back(request.arrival, key);
  }
  std::ranges::sort(selected);
  std::vector<Key> keys;
  keys.reserve(selected.size());
  for (const auto& [arrival, key] : selected) keys.push_back(key);
  return keys;
}

}  // namespace homeport::router
