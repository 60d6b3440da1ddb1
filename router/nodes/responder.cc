#include "router/nodes/responder.h"

#include <algorithm>
#include <chrono>

#include "core/planted.h"
#include "replicator/relay_streams/deadlines.h"
#include "router/wire/client_peers.h"

namespace homeport::router {

using core::Instant;
using Reply = GatewayOutput::Reply;
using namespace std::chrono_literals;

namespace {

constexpr core::Duration kConfirmWithin = 3s;
constexpr core::Duration kFreshWithin = 200ms;

NodeMessage ResponseTo(NodeMessage request, std::string bytes) {
  request.kind = NodeMessage::Kind::kResponse;
  request.body = core::SharedBytes(std::move(bytes));
  return request;
}

}  // namespace

Responder::Responder(NodeNumber self, uint16_t shards, replicator::Node* node, Gateway* gateway,
                     GatewayOutput* output)
    : self_(self), node_(node), gateway_(gateway), output_(output), unconfirmed_(shards) {}

NodeMessage Responder::Unconfirmed(const NodeMessage& request, const char* why) {
  gateway_->CountError(core::Code::kNoQuorum);
  return ResponseTo(request, EncodeResponse(request.number, core::Status::NoQuorum(why)));
}

bool Responder::IsCurrent(const NodeMessage& message) const {
  return node_->PrimaryOf(message.shard) == replicator::PrimaryAt{self_, message.term};
}

void Responder::Serve(Instant now, NodeMessage request) {
  if (IsCurrent(request)) Run(now, {std::move(request)});
}

void Responder::Run(Instant now, Served served) {
  const ClientPeer peer = PeerAtNode(served.request.peer, served.request.node.value());
  const Key key(peer.value(), served.request.number);
  const core::SharedBytes bytes = served.request.body;
  const core::CallerPtr caller = served.request.caller;
  served_[key] = std::move(served);
  const uint64_t cancels = gateway_->stats().cancels;
  gateway_->Receive(now, peer, caller.get(), bytes.view(), output_);
  if (gateway_->stats().cancels != cancels) served_.erase(key);
}

void Responder::ServeLocal(Instant now, DispatcherOutput::Local request) {
  if (request.wants_fresh_rows) {
    local_.push_back({node_->WantBarrier(), now + kFreshWithin, std::move(request)});
  } else {
    gateway_->Receive(now, request.peer, request.caller.get(), request.bytes.view(), output_);
  }
}

void Responder::Turn(Instant now, std::vector<NodeMessage>* responses) {
  PassBarrier(now, responses);
  TakeReplies(now, responses);
  for (std::deque<Held<NodeMessage>>& queue : unconfirmed_) {
    for (; !queue.empty(); queue.pop_front()) {
      Held<NodeMessage>& held = queue.front();
      if (!IsCurrent(held.item)) continue;
      if (node_->ConfirmedRound(held.item.shard) >= held.round) {
        responses->push_back(std::move(held.item));
      } else if (now >= held.deadline) {
        responses->push_back(Unconfirmed(
            held.item, "2 of 3 replicas did not confirm in time that this node is the primary"));
      } else {
        break;
      }
    }
  }
}

void Responder::PassBarrier(Instant now, std::vector<NodeMessage>* responses) {
  if (before_barrier_.empty() && local_.empty()) return;
  const replicator::Round passed = node_->BarrierRound();
  for (; !before_barrier_.empty(); before_barrier_.pop_front()) {
    Held<NodeMessage>& held = before_barrier_.front();
    if (!IsCurrent(held.item)) continue;
    if (passed >= held.round) {
      Run(now, {std::move(held.item), true});
    } else if (now >= held.deadline) {
      responses->push_back(
          Unconfirmed(held.item, "this node could not catch up with the other shards in time"));
    } else {
      break;
    }
  }
  for (; !local_.empty() && (passed >= local_.front().round || now >= local_.front().deadline);
       local_.pop_front()) {
    const DispatcherOutput::Local& request = local_.front().item;
    gateway_->Receive(now, request.peer, request.caller.get(), request.bytes.view(), output_);
  }
}

void Responder::TakeReplies(Instant now, std::vector<NodeMessage>* responses) {
  std::vector<Reply>& replies = output_->replies;
  for (Reply& reply : replies) {
    const auto at = served_.find({reply.peer.value(), reply.number});
    if (at == served_.end()) continue;
    Served served = std::move(at->second);
    served_.erase(at);
    if (!IsCurrent(served.request)) {
      gateway_->Withdraw(reply);  // The next primary gets the request.
      continue;
    }
    if (reply.kind == Reply::Kind::kOfAllShards && !served.has_passed_barrier &&
        !HOMEPORT_PLANTED("refuses-without-barrier")) {
      gateway_->Withdraw(reply);
      std::erase_if(output_->audits, [&](const GatewayOutput::Audit& audit) {
        return audit.peer == reply.peer && audit.number == reply.number;
      });
      before_barrier_.push_back(
          {node_->WantBarrier(), now + kConfirmWithin, std::move(served.request)});
      continue;
    }
    NodeMessage response = ResponseTo(std::move(served.request), std::move(reply.bytes));
    if (reply.is_confirmed || reply.kind == Reply::Kind::kNotNow) {
      responses->push_back(std::move(response));
    } else {
      const uint16_t shard = response.shard.value();
      unconfirmed_[shard].push_back(
          {node_->WantRound(), now + kConfirmWithin, std::move(response)});
    }
  }
  std::erase_if(replies, [](const Reply& reply) { return EntryNodeOf(reply.peer) != 0; });
}

std::optional<Instant> Responder::NextDeadline() const {
  std::optional<Instant> next;
  const auto add = [&](const auto& queue) {
    if (!queue.empty()) next = replicator::Earlier(next, queue.front().deadline);
  };
  for (const auto& queue : unconfirmed_) add(queue);
  add(before_barrier_);
  add(local_);
  return next;
}

}  // namespace homeport::router
