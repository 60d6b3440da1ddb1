#include "router/nodes/node_loop.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <type_traits>
#include <utility>
#include <variant>

#include "core/check.h"
#include "router/nodes/relay_answer.h"
#include "router/wire/client_peers.h"
#include "router/wire/sealed_identity.h"

namespace homeport::router {

using core::Instant;
using core::Result;
using core::ShardId;
using core::SharedBytes;
using replicator::RegionRecord;
using namespace std::chrono_literals;

namespace {

constexpr core::Duration kStoodStillAfter = 2s;
constexpr core::Duration kHandOverWithin = 2s;
// After the handover, requests in flight finish and clients hear that they should move.
constexpr core::Duration kLinger = 200ms;

// Returns whether a restarted node would act differently on the two records.
bool DiffersOnDisk(const RegionRecord& a, const RegionRecord& b) {
  return a.nodes != b.nodes || a.grants.groups != b.grants.groups || a.over != b.over ||
         a.blocked_zone != b.blocked_zone;
}

}  // namespace

NodeLoop::NodeLoop(const NodeLoopOptions& options, core::Store* rows, LoopEnvironment* environment,
                   NodeEnvironment* node_environment)
    : RegionLoop(options.gateway, rows, environment),
      config_(options.gateway.config),
      number_(options.node.number),
      node_(options.node, rows, options.record),
      node_environment_(node_environment),
      self_(*config_.FindRegion(options.gateway.region)),
      own_peer_(ClientPeerOf(
                    NewSealedId(core::SealingKeyOf(config_), SealedRole::kOperator, options.random))
                    .value_or(ClientPeer())),
      dispatcher_({.self = number_}, &config_,
                  [this](ShardId shard) { return WhyNoPrimary(shard); }),
      responder_(number_, config_.shards, &node_, &gateway_, &output_) {}

// ---- Events.

// A pause can begin anywhere in an iteration, so this reads the clock itself.
void NodeLoop::NoticeStandstill() {
  const Instant now = environment_->Now();
  if (awake_at_ && now - *awake_at_ > kStoodStillAfter) {
    dispatcher_.StoodStill(now, &dispatched_);
    gateway_.StoodStill(now);
  }
  awake_at_ = now;
}

void NodeLoop::Step(Instant now, replicator::RegionEvent event) {
  const auto* command = std::get_if<replicator::Execute>(&event);
  const auto* journal =
      command != nullptr ? std::get_if<core::WriteJournal>(&command->command) : nullptr;
  if (journal != nullptr && !IsLeader()) {
    dispatcher_.Receive(now, own_peer_,
                        SharedBytes(EncodeRequest(command->ticket.value(), *journal)), &dispatched_,
                        node_environment_->OwnCaller());
    return;
  }
  std::visit(
      [&]<class Event>(Event& one) {
        // The other events concern a daemon's relay log and grants, and never occur here.
        if constexpr (std::is_constructible_v<replicator::NodeEvent, std::in_place_type_t<Event>,
                                              Event>) {
          StepNode(now, std::move(one));
        }
      },
      event);
}

void NodeLoop::StepNode(Instant now, replicator::NodeEvent event) {
  std::swap(effects_, node_output_.effects);
  node_.Step(now, std::move(event), &node_output_);
  std::swap(effects_, node_output_.effects);
  for (const replicator::RelayedFound& found : std::exchange(node_output_.found, {})) {
    TakeFound(now, found);
  }
  if (!node_output_.heartbeat) return;
  node_environment_->SendHeartbeat(*std::exchange(node_output_.heartbeat, std::nullopt));
}

void NodeLoop::ReadRelay(Instant now, const GatewayOutput::RelayRead& wanted) {
  StepNode(now, replicator::LookUpRelayed{wanted.ticket, wanted.stream, wanted.from});
}

void NodeLoop::TakeFound(Instant now, const replicator::RelayedFound& found) {
  gateway_.OnRelayRead(now, found.ticket, RelayAnswerOf(found.stream, found.run), &output_);
}

Instant NodeLoop::NextDeadline() const {
  return std::min(RegionLoop::NextDeadline(), responder_.NextDeadline().value_or(Instant::max()));
}

// ---- Requests.

void NodeLoop::ReceiveFromClient(Instant now, ClientPeer peer, SharedBytes bytes,
                                 core::CallerPtr caller) {
  NoticeStandstill();
  dispatcher_.Receive(now, peer, std::move(bytes), &dispatched_, std::move(caller));
  Dispatch(now);
}

void NodeLoop::ReceiveRequest(Instant now, NodeMessage request) {
  responder_.Serve(now, std::move(request));
}

void NodeLoop::ReceiveResponse(NodeMessage response) {
  dispatcher_.OnResponse(std::move(response), &dispatched_);
}

void NodeLoop::Route(Instant now) {
  NoticeStandstill();
  for (const NodeNumber node : node_environment_->TakeLost())
    StepNode(now, replicator::PeerLost{node});
  if (node_.record().version != followed_.version) FollowRecord();
  for (ShardId shard(0); shard.value() < config_.shards; ++shard) {
    const replicator::PrimaryAt primary = node_.PrimaryOf(shard);
    const uint64_t connection =
        primary.node == number_ ? 1 : node_environment_->ConnectionTo(primary.node);
    dispatcher_.SetPrimary(
        now, shard,
        connection != 0 ? PrimaryLink{primary.node, primary.term, connection} : PrimaryLink(),
        &dispatched_);
  }
  dispatcher_.Tick(now);
  Dispatch(now);
  responder_.Turn(now, &responses_);
  for (NodeMessage& response : responses_) Respond(std::move(response));
  responses_.clear();
  for (DispatcherOutput::Response& response : dispatched_.responses) {
    if (response.refusal != core::Code::kOk) gateway_.CountError(response.refusal);
    if (response.peer == own_peer_) {
      TakeOwnResponse(response);
    } else {
      // If it is dropped, the client asks again.
      environment_->SendToClient(response.peer, std::move(response.bytes));
    }
  }
  dispatched_.responses.clear();
  node_environment_->FlushLinks(now);
}

void NodeLoop::Dispatch(Instant now) {
  for (NodeMessage& request : dispatched_.requests) {
    if (request.node == number_) {
      responder_.Serve(now, std::move(request));
    } else {
      node_environment_->SendToNode(std::move(request));
    }
  }
  dispatched_.requests.clear();
  for (DispatcherOutput::Local& request : dispatched_.local)
    responder_.ServeLocal(now, std::move(request));
  dispatched_.local.clear();
}

void NodeLoop::Respond(NodeMessage response) {
  const replicator::PrimaryAt primary = node_.PrimaryOf(response.shard);
  CHECK(primary.node == number_ && primary.term == response.term,
        "a response leaves only in the term in which it was computed", response.shard,
        response.term, primary.term);
  if (response.node == number_) return ReceiveResponse(std::move(response));
  node_environment_->SendToNode(std::move(response));
}

void NodeLoop::TakeOwnResponse(const DispatcherOutput::Response& response) {
  const Result<Response> decoded = DecodeResponse(response.bytes.view());
  replicator::Done done{replicator::Ticket(response.number), {}};
  const core::Status* failure =
      decoded.ok() ? std::get_if<core::Status>(&decoded->body) : &decoded.status();
  if (failure != nullptr) done.result.status = *failure;
  TakeDone(done);
}

// ---- The life of the process.

void NodeLoop::FollowRecord() {
  const RegionRecord before = std::exchange(followed_, node_.record());
  CHECK(followed_.version >= before.version, "a node never returns to an older record",
        followed_.version, before.version);
  if (DiffersOnDisk(followed_, before) || !is_record_saved_)
    is_record_saved_ = node_environment_->SaveRecord(followed_);
  node_environment_->RecordChanged(before, followed_);
}

core::Status NodeLoop::CheckCopy(Instant now) {
  core::Status copy;
  if (const std::string why = node_.WhyRebuild(); !why.empty() && !node_.HasShardsToHandOver()) {
    copy = core::Status(core::Code::kResync, why);
  } else if (!why.empty()) {
    StepNode(now, replicator::Leave{});
  }
  has_caught_up_ = has_caught_up_ || IsCaughtUp();
  return copy;
}

bool NodeLoop::MayEnd(Instant now) {
  if (!leaves_by_) {
    leaves_by_ = now + kHandOverWithin;
    StepNode(now, replicator::Leave{});
  }
  if (!has_handed_over_ && !node_.HasShardsToHandOver()) {
    has_handed_over_ = true;
    leaves_by_ = now + kLinger;
  }
  return now >= *leaves_by_;
}

bool NodeLoop::MayLend(std::optional<replicator::CopyId> copy) {
  if (node_.NeedsLocalLog() || !node_.WhyRebuild().empty()) return false;
  // Other regions trim by the leader's reports, so a new region could not continue from older rows.
  if (!copy) return IsCaughtUp();
  // After a restart, too, this node must tell the primaries that the new copy holds trimming.
  if (node_.record().version != followed_.version || !is_record_saved_) FollowRecord();
  return is_record_saved_ &&
         std::ranges::count(followed_.nodes, *copy, &replicator::NodeEntry::copy) > 0;
}

// ---- State.

bool NodeLoop::IsCaughtUp() const {
  return std::ranges::any_of(node_.Nodes(), [&](const replicator::NodeStatus& node) {
    return node.entry.number == number_ && node.is_caught_up;
  });
}

void NodeLoop::AddNodes(HelloAnswer* hello) const {
  // While a node catches up after its start, its iterations are long and would delay every caller.
  hello->avoid = !node_.WantsClients() || !(has_caught_up_ || IsCaughtUp());
  const auto own =
      std::ranges::find(hello->regions, self_.incarnation, &GatewayAddress::incarnation);
  own->nodes.clear();
  for (const replicator::NodeEntry& node : node_.record().nodes) {
    if (!node.is_removed) own->nodes.push_back(node.gateway);
  }
}

void NodeLoop::AddNodes(RegionReport* report) const {
  for (const replicator::NodeStatus& node : node_.Nodes()) {
    const replicator::NodeEntry& entry = node.entry;
    report->nodes.push_back({entry.number.value(), entry.zone, entry.gateway, entry.api, entry.http,
                             node.is_up, node.is_caught_up, entry.is_listed(), entry.is_drained,
                             node.lag_entries, node.busy_permille});
    for (const ShardId shard : node.primary_of)
      report->nodes.back().primary_of.push_back(shard.value());
  }
  report->blocked_zone = node_.record().blocked_zone;
  report->ready = report->ready && std::ranges::all_of(report->shards, &RegionReport::Shard::ready);
  if (const core::Status store = node_environment_->CheckRegionalStore(); !store.ok()) {
    report->problems.push_back({"regional_store", store.message(), false});
  }
}

core::Status NodeLoop::WhyNoPrimary(ShardId shard) const {
  const replicator::ShardStatus status = node_.Status().shards[shard.value()];
  const bool has_no_quorum =
      status.stall && status.stall->cause == replicator::WriteStall::Cause::kNoQuorum;
  const std::string why =
      status.ready ? "this node has no connection to its primary" : status.why_not;
  return core::Status(has_no_quorum ? core::Code::kNoQuorum : core::Code::kUnavailable,
                      fmt::format("region {} is not ready for shard {}: {}; try again", self_.name,
                                  shard.value(), why));
}

}  // namespace homeport::router
