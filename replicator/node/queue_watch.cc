#include "replicator/node/queue_watch.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <utility>

#include "core/planted.h"
#include "replicator/node/region_record.h"
#include "replicator/relay_streams/relay_record.h"

namespace homeport::replicator {

namespace qq = quorum_queue;
using namespace std::chrono_literals;

namespace {

constexpr core::Duration kRoundEvery = 100ms;
constexpr core::Duration kHurriedRoundEvery = 10ms;
// A replica responds after its next sync, which can take a while on a busy disk.
constexpr core::Duration kCurrentFor = 300ms;
constexpr core::Duration kReachableFor = 1s;
constexpr core::Duration kQuorumLostAfter = 2s;
constexpr core::Duration kSampleEvery = 300ms;
constexpr core::Duration kStaleAfter = 2 * kSampleEvery;
// The last fifth of a replica's space is kept for the relay streams.
constexpr uint64_t kUsedPerFreeMax = 4;

}  // namespace

QueueWatch::QueueWatch(Incarnation self, uint16_t shards, uint64_t nonce_base,
                       uint64_t log_bytes_max)
    : self_(self),
      shards_(shards),
      nonce_base_(nonce_base),
      log_bytes_max_(log_bytes_max),
      committed_earlier_(2 * size_t{shards}),
      committed_lately_(2 * size_t{shards}) {}

size_t QueueWatch::IndexOf(StreamId stream) const {
  return size_t{ShardOfStream(stream).value()} + (IsRelayStream(stream) ? shards_ : 0);
}

Round QueueWatch::WantRound() {
  if (HOMEPORT_PLANTED("earlier-round-reused"))
    return Round(std::max<uint64_t>(round_.value(), 2) - 1);
  is_wanted_ = true;
  return round_ + 1;
}

Instant QueueWatch::NextDeadline() const {
  // Requests that arrive during a round share the next one.
  if (is_wanted_ && responses_ >= 2) return began_at_;
  return began_at_ + (is_wanted_ || is_hurried_ ? kHurriedRoundEvery : kRoundEvery);
}

void QueueWatch::Sample() {
  committed_earlier_ = committed_lately_;
  for (ShardId shard(0); shard.value() < shards_; ++shard) {
    for (const StreamId stream : {StreamId(self_, shard), RelayStreamOf(self_, shard)}) {
      committed_lately_[IndexOf(stream)] = CommittedOf(stream);
    }
  }
}

bool QueueWatch::IsFresh(Instant now) const {
  return round_ != Round() && stale_until_ == Round() && now - began_at_ <= kStaleAfter;
}

void QueueWatch::EndOfTurn(Instant now, Outbox* out) {
  if (now >= sample_at_) {
    sample_at_ = now + kSampleEvery;
    Sample();
  }
  if (round_ == Round() || now - began_at_ > kStaleAfter) stale_until_ = round_ + 1;
  if (now < NextDeadline()) return;
  ++round_;
  began_at_ = now;
  responses_ = 0;
  is_wanted_ = is_hurried_ = false;
  for (const qq::Group& group : grants_.groups) {
    for (uint8_t slot = 0; slot < 3; ++slot) {
      out->Send(self_, qq::NumberOf(group.id, slot),
                qq::StatusRequest{nonce_base_ + round_.value()});
    }
  }
}

void QueueWatch::Answer(Instant now, uint8_t replica, const qq::StatusAnswer& answer) {
  const Round round(answer.nonce - nonce_base_);
  if (round == Round() || round > round_) return;
  Replica& known = replicas_[replica];
  if (round <= known.round) return;
  if (round == round_) ++responses_;
  uint64_t free = answer.disk_free_bytes;
  if (log_bytes_max_ > 0)
    free = std::min(free, log_bytes_max_ - std::min(log_bytes_max_, answer.log_bytes));
  known.round = round;
  known.heard = now;
  known.disk = answer.disk;
  known.votes = answer.admitted && !answer.recovering;
  known.is_nearly_full = answer.log_bytes / kUsedPerFreeMax > free;
  known.streams.assign(2 * size_t{shards_}, {});
  for (const qq::StreamStatus& status : answer.streams) {
    if (status.stream.incarnation() == self_ && ShardOfStream(status.stream).value() < shards_) {
      known.streams[IndexOf(status.stream)] = status;
    }
  }
  const auto is_fresh = [&](const auto& one) { return one.second.round >= stale_until_; };
  if (stale_until_ == Round() || std::ranges::count_if(replicas_, is_fresh) < 2) return;
  stale_until_ = Round();
  Sample();
  committed_earlier_ = committed_lately_;
}

std::vector<const QueueWatch::Replica*> QueueWatch::MembersOf(const qq::Group& group) const {
  std::vector<const Replica*> members;
  for (uint8_t slot = 0; slot < 3; ++slot) {
    const auto replica = replicas_.find(qq::NumberOf(group.id, slot));
    if (replica != replicas_.end() && replica->second.disk == group.disks[slot]) {
      members.push_back(&replica->second);
    }
  }
  return members;
}

Round QueueWatch::ConfirmedRound(StreamId stream, const qq::Grant& grant) const {
  Round confirmed;
  for (const qq::Group& group : grant.groups) {
    if (group.state != qq::GroupState::kActive && !HOMEPORT_PLANTED("draining-group-confirms"))
      continue;
    Round highest;
    for (const Replica* replica : MembersOf(group)) {
      if (!replica->votes && !HOMEPORT_PLANTED("unadmitted-replica-confirms")) continue;
      if (replica->streams[IndexOf(stream)].promised != grant.epoch) continue;
      confirmed = std::max(confirmed, std::min(highest, replica->round));
      highest = std::max(highest, replica->round);
    }
  }
  return confirmed;
}

QueueWatch::Bound QueueWatch::BoundOf(StreamId stream) const {
  Bound bound{round_, Seq(0)};
  for (const qq::Group& group : grants_.groups) {
    std::vector<const Replica*> members = MembersOf(group);
    // A writer with a grant beyond the known record may use a group that is not known here.
    std::erase_if(members, [&](const Replica* replica) {
      return !replica->votes ||
             CounterOf(replica->streams[IndexOf(stream)].promised) > grants_.counter;
    });
    if (members.size() < 2) return {};
    std::ranges::stable_sort(members, std::greater(), &Replica::round);
    bound.round = std::min(bound.round, members[1]->round);
    for (const Replica* replica : {members[0], members[1]}) {
      const qq::StreamStatus& status = replica->streams[IndexOf(stream)];
      bound.last = std::max({bound.last, status.last, status.committed});
    }
  }
  return bound;
}

core::WriterEpoch QueueWatch::PromisedOf(StreamId stream) const {
  core::WriterEpoch promised;
  for (const auto& [number, replica] : replicas_) {
    promised = std::max(promised, replica.streams[IndexOf(stream)].promised);
  }
  return promised;
}

Seq QueueWatch::CommittedOf(StreamId stream) const {
  Seq committed;
  for (const auto& [number, replica] : replicas_) {
    committed = std::max(committed, replica.streams[IndexOf(stream)].committed);
  }
  return committed;
}

Seq QueueWatch::TrimmedOf(StreamId stream) const {
  Seq trimmed;
  for (const auto& [number, replica] : replicas_) {
    trimmed = std::max(trimmed, replica.streams[IndexOf(stream)].trimmed);
  }
  return trimmed;
}

size_t QueueWatch::CountHeardSince(const qq::Group& group, Instant since) const {
  return std::ranges::count_if(MembersOf(group),
                               [&](const Replica* one) { return one->heard >= since; });
}

// Replicas that wait for admission count too, because only a leader's keeper can admit them.
bool QueueWatch::ReachesAllGroups(Instant now) const {
  return std::ranges::all_of(grants_.groups, [&](const qq::Group& group) {
    return CountHeardSince(group, now - kReachableFor) >= 2;
  });
}

bool QueueWatch::ReachesActiveGroup(Instant now) const {
  return std::ranges::any_of(grants_.groups, [&](const qq::Group& group) {
    return group.state == qq::GroupState::kActive &&
           CountHeardSince(group, now - kQuorumLostAfter) >= 2;
  });
}

bool QueueWatch::IsCurrent(Instant now, uint8_t slot) const {
  return std::ranges::all_of(grants_.groups, [&](const qq::Group& group) {
    const auto found = replicas_.find(qq::NumberOf(group.id, slot));
    if (found == replicas_.end()) return false;
    const Replica& replica = found->second;
    if (!replica.votes || now - replica.heard > kCurrentFor) return false;
    return std::ranges::equal(replica.streams, committed_earlier_, std::greater_equal(),
                              &qq::StreamStatus::committed);
  });
}

bool QueueWatch::IsNearlyFull() const {
  return std::ranges::all_of(grants_.groups, [&](const qq::Group& group) {
    return group.state != qq::GroupState::kActive ||
           std::ranges::count_if(MembersOf(group), &Replica::is_nearly_full) >= 2;
  });
}

}  // namespace homeport::replicator
