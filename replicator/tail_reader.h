// TailReader: reads what a dead region's stream holds beyond the cut of its takeover, entry by
// entry, for the heir's shard.
//
//   Idle --(ReadFrom)--> Preview --(the end, for a while)--> Settling
//   InOrder --(an entry of a version that cannot be read)--> Ended
//   InOrder --(a gap)--> Ahead --(the mark, or none for long)--> Settling --(Settled)--> Spreading
//   Spreading --(the other regions have that, or not for long)--> InOrder
//
// Invariants:
//  (1) in order, each entry is taken once
//  (2) what is gone everywhere is passed over, told, once all before it was taken
//  (3) ahead, `through` stays before the gap: whoever begins there anew reads ahead again
//
// Pure; part of ShardPrimary; not thread safe. docs/internals/return.md.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/messaging/failover/gap_members.h"
#include "replicator/background_reader.h"

namespace homeport::replicator {

class TailReader {
 public:
  // `replicas`: numbers, in reading order.
  TailReader(StreamId stream, std::vector<uint8_t> replicas, uint64_t session_base);

  // ---- events

  void ReadFrom(Instant now, Seq from, Outbox* out);  // once
  // At the end of a turn: behind entries that are gone it goes on once those before are taken.
  void GoOn(Instant now, Outbox* out);
  void Answer(Instant now, uint8_t replica, quorum_queue::ReadAnswer answer, Outbox* out);
  // All that was taken ahead is consumed, by the heir's own stream up to `own`.
  // REQUIRES: is_settling().
  void Settled(Instant now, Seq own);
  // In each turn: all other regions have applied and consumed the heir's own stream up to `own`.
  void Spread(Instant now, Seq own, Outbox* out);
  // While it is held it gives nothing in order.
  void Hold(bool held) { held_ = held; }
  void ReadNotSent(Instant now, const quorum_queue::ReadNotSent& event, Outbox* out) {
    reader_.ReadNotSent(now, event, out);
  }
  void SetReplicas(Instant now, std::vector<uint8_t> replicas, Outbox* out) {
    reader_.SetReplicas(now, std::move(replicas), out);
  }
  void Tick(Instant now, Outbox* out) { reader_.Tick(now, out); }

  // ---- the next entry, to be taken by the shard

  struct Next {
    Seq through;  // the stream is reconciled up to here with it
    std::string payload;
    uint64_t read_bytes = 0;
    bool is_preview = false;
  };
  bool empty() const;
  Next Take();  // REQUIRES: !empty()
  // Nothing more of it can be used.
  void End();

  // ---- state

  bool idle() const { return reader_.idle() && phase_ != Phase::kEnded; }
  bool is_settling() const { return phase_ == Phase::kSettling; }
  // Its joins and leaves have not reached the groups yet, so its region's other tails wait.
  bool holds_others() const;
  std::optional<Instant> NextDeadline() const;
  // The last entry that its replicas say is committed; 0: none has answered.
  Seq committed() const { return std::max(previewed_, reader_.committed()); }

 private:
  enum class Phase : uint8_t { kPreview, kInOrder, kAhead, kSettling, kSpreading, kEnded };

  void EndPreviewIfDue(Instant now, Outbox* out);
  void ReadInOrder(Instant now, Outbox* out);

  const StreamId stream_;
  BackgroundReader reader_;
  Phase phase_ = Phase::kPreview;
  bool held_ = false;
  Seq next_;     // to be taken in order
  Seq trimmed_;  // the highest that a replica has told
  std::optional<Instant> answered_at_;
  // The first pass, which takes only joins and leaves.
  Seq previewed_;
  bool has_members_ = false;
  bool ends_with_open_ = false;
  std::optional<Instant> preview_until_;
  Seq resume_from_;  // Where the pass in order begins.
                     // Since the last gap.
  core::GapMembers members_{stream_};
  Instant quiet_since_{};  // replicas answer, and have nothing new
  Seq settled_by_;
  Instant spreads_until_{};
};

}  // namespace homeport::replicator
