// QueueWatch polls the region's replicas for their status, in numbered rounds.
//
// The responses tell a primary that it has not been replaced (the read index), tell any node how
// far it must apply a stream to have seen every acknowledged write (the barrier), and show which
// replicas are reachable and current.
//
// Invariant: a response counts for a round only if its request was sent in that round or later.
//
// It does no I/O and reads no clock. Not thread safe. See docs/internals/nodes.md.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "quorum_queue/protocol/grants.h"
#include "replicator/outbox.h"

namespace homeport::replicator {

// Numbers the rounds of one process. 0 is before the first.
using Round = core::StrongInt<struct RoundTag, uint64_t>;

class QueueWatch {
 public:
  // Every write that was acknowledged before `round` began has a seq of at most `last`.
  struct Bound {
    Round round;
    Seq last;
  };

  // `nonce_base` must be random for each process. `log_bytes_max` is the replicas' limit, or 0.
  QueueWatch(Incarnation self, uint16_t shards, uint64_t nonce_base, uint64_t log_bytes_max);

  void SetGrants(const quorum_queue::GrantRecord& grants) { grants_ = grants; }
  // Returns a round that has not begun yet, and begins it soon.
  Round WantRound();
  // Keeps rounds coming quickly, because a wanted round has not had a useful result.
  void Hurry() { is_hurried_ = true; }
  void EndOfTurn(Instant now, Outbox* out);
  void Answer(Instant now, uint8_t replica, const quorum_queue::StatusAnswer& answer);
  Instant NextDeadline() const;

  // Returns the last round in which two replicas of one of the grant's active groups had promised
  // exactly the grant's epoch. No later writer had opened the stream when that round began.
  Round ConfirmedRound(StreamId stream, const quorum_queue::Grant& grant) const;
  // Returns the bound from the last round in which two replicas of every group responded.
  Bound BoundOf(StreamId stream) const;

  // These take a shard's stream or its relay stream.
  core::WriterEpoch PromisedOf(StreamId stream) const;
  Seq CommittedOf(StreamId stream) const;
  // What was committed a moment ago. A node or a replica that lacks it is behind.
  Seq CommittedEarlier(StreamId stream) const { return committed_earlier_[IndexOf(stream)]; }
  // Whether CommittedEarlier can be trusted. It cannot just after a start or a standstill.
  bool IsFresh(Instant now) const;
  Seq TrimmedOf(StreamId stream) const;

  // Whether two replicas of every group respond, as opening a stream requires.
  bool ReachesAllGroups(Instant now) const;
  // Whether two replicas of some active group have responded lately, as appending requires.
  bool ReachesActiveGroup(Instant now) const;
  // Whether the replicas in `slot` respond and hear of commits.
  bool IsCurrent(Instant now, uint8_t slot) const;
  // Whether every active group has two replicas with little space left.
  bool IsNearlyFull() const;

 private:
  struct Replica {
    Round round;
    Instant heard;
    core::DiskId disk;
    bool votes = false;  // It is admitted and not recovering.
    bool is_nearly_full = false;
    std::vector<quorum_queue::StreamStatus> streams;  // By IndexOf.
  };
  size_t IndexOf(StreamId stream) const;
  void Sample();
  // Returns the group's replicas that have responded from the disks that the group names.
  std::vector<const Replica*> MembersOf(const quorum_queue::Group& group) const;
  size_t CountHeardSince(const quorum_queue::Group& group, Instant since) const;

  const Incarnation self_;
  const uint16_t shards_;
  const uint64_t nonce_base_;
  const uint64_t log_bytes_max_;
  quorum_queue::GrantRecord grants_;
  std::map<uint8_t, Replica> replicas_;
  Round round_;  // The last one that began.
  Instant began_at_;
  size_t responses_ = 0;  // To that round.
  bool is_wanted_ = false;
  bool is_hurried_ = false;
  std::vector<Seq> committed_earlier_;
  std::vector<Seq> committed_lately_;
  Instant sample_at_;
  Round stale_until_;  // If not 0, the samples are stale until two replicas respond to this round.
};

}  // namespace homeport::replicator
