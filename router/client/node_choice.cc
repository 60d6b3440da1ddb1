#include "router/client/node_choice.h"

#include <algorithm>

namespace homeport::router {

using core::Instant;

namespace {

// A refused connection is not reported, so a node that has none after this long counts as down.
constexpr core::Duration kConnectWithin = std::chrono::milliseconds(50);

}  // namespace

void NodeChoice::SetConnected(Instant now, size_t node, bool is_connected) {
  nodes_[node] = {is_connected, now};
  if (node != current_) return;
  was_connected_ |= is_connected;
  is_rerouted_ |= is_connected;
  unanswered_since_.reset();
  heard_at_ = now;
}

void NodeChoice::Sent(Instant now) {
  if (!sent_at_ || now - *sent_at_ > kWatchFor) heard_at_ = std::max(heard_at_, now);
  sent_at_ = now;
}

void NodeChoice::Heard(Instant now) {
  heard_at_ = now;
  unanswered_since_.reset();
}

void NodeChoice::Pong(Instant now, size_t node, bool avoid) {
  // A node that asks to be avoided is still better than one that does not respond.
  const bool is_better = IsFailing(now) || (!avoid && (is_avoided_ || node == 0));
  if (node != current_ && (!is_better || !nodes_[node].is_connected)) return;
  // It may have been probed at the idle rate, and from now on it must be watched closely.
  if (node != current_) nodes_[node].ping_at = now;
  is_rerouted_ |= node != current_;
  current_ = node;
  was_connected_ = true;
  is_avoided_ = avoid;
  ponged_at_ = now;
  Heard(now);
}

bool NodeChoice::IsFailing(Instant now) const {
  if (!is_connected()) return was_connected_ || (connect_by_ && now >= *connect_by_);
  return unanswered_since_ && now - *unanswered_since_ >= kPongWithin;
}

Instant NodeChoice::NextPingOfCurrent() const {
  Instant next = heard_at_ + kIdlePingEvery;
  const Instant soon = std::min(heard_at_ + kPingAfter, ponged_at_ + kAskEvery);
  if (is_avoided_ || (sent_at_ && soon <= *sent_at_ + kWatchFor)) next = soon;
  return std::max(next, nodes_[current_].ping_at);
}

std::vector<size_t> NodeChoice::Turn(Instant now) {
  if (!connect_by_) connect_by_ = now + kConnectWithin;
  std::vector<size_t> pings;
  const bool was_searching = std::exchange(is_searching_, IsFailing(now) || is_avoided_);
  for (size_t at = 0; at < nodes_.size(); ++at) {
    Node& node = nodes_[at];
    if (at == current_) {
      if (!node.is_connected || now < NextPingOfCurrent()) continue;
      if (!unanswered_since_) unanswered_since_ = now;
    } else if (!(is_searching_ && !was_searching) &&
               (now < node.ping_at || !(is_searching_ || at == 0))) {
      continue;
    }
    node.ping_at = now + (at == current_ || is_searching_ ? kPingAfter : kIdlePingEvery);
    pings.push_back(at);
  }
  return pings;
}

Instant NodeChoice::NextDeadline() const {
  if (!connect_by_) return {};
  Instant next = is_connected() ? NextPingOfCurrent() : Instant::max();
  if (!is_searching_ && !is_connected()) next = was_connected_ ? Instant() : *connect_by_;
  if (!is_searching_ && unanswered_since_) next = std::min(next, *unanswered_since_ + kPongWithin);
  if (!is_searching_ && is_avoided_) next = Instant();
  for (size_t at = 0; at < nodes_.size(); ++at) {
    if (at != current_ && (is_searching_ || at == 0)) next = std::min(next, nodes_[at].ping_at);
  }
  return next;
}

}  // namespace homeport::router
