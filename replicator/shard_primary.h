// ShardPrimary: the one that writes a shard's stream. Evaluates commands and intents into entries,
// appends them, and once an entry is committed applies it and answers its callers.
//
// Pure but for the Store it is given. Feed it events, carry out what it puts into the Outbox.
//
//   CatchingUp --(applied: own stream to Open, and what it consumed)--> Ready --(fenced)--> Stopped
//
//   On a node:  Following --(Promote)--> CatchingUp, and a fence ends in Deposed
//
//   Ready, a new grant:  --(nothing under way)--> another writer takes over --(Open)--> goes on
//
//   a command:  queued --(turn ends)--> evaluated --> in flight --(committed)--> applied --> Done
//                   \--(command_timeout)--> Done(kNoQuorum); a late commit is silent
//
// Invariants:
//  (1) commands are evaluated, and answered, in the order of their arrival
//  (2) an answer leaves when every entry drafted before it, its own included, is applied
//  (3) intents of one source are consumed in their order, each once
//  (4) a user that moves here is served from its Adopt on, which is drafted when all that its old
//      home had is applied here; after a restart all that is applied again before the shard serves
//  (5) nothing is evaluated while an entry waits for room in the writer's window, a new grant for
//      its writer, or a takeover to be acted by
//  (6) what an heir does as one stands behind its Takeover entry in the stream
//
// Not thread safe. Design section 4.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/messaging/evaluate/evaluator.h"
#include "quorum_queue/stream/reader.h"
#include "quorum_queue/stream/writer.h"
#include "replicator/applier.h"
#include "replicator/command_queue.h"
#include "replicator/intent_keeper.h"
#include "replicator/outbox.h"
#include "replicator/run_queue.h"
#include "replicator/sweep.h"
#include "replicator/tail_reader.h"

namespace homeport::replicator {

struct ShardPrimaryOptions {
  Incarnation self;
  ShardId shard;
  uint16_t shards = 8;
  std::vector<StreamId> streams;  // all, own included: what intents may come from
  quorum_queue::WriterOptions writer;
  uint64_t reader_credit_bytes = 4 << 20;
  uint64_t session_base = 1;
  uint64_t entry_bytes_max = 512 << 10;
  // Behind an entry smaller than this one nothing is sent until it is committed: what comes
  // meanwhile makes one entry, too, and costs one message to each replica (as Nagle's algorithm
  // has it). 0: whatever there is goes out at once.
  uint64_t small_entry_bytes = 64 << 10;
  size_t entries_in_flight_max = 64;
  size_t entries_per_turn_max = 4;  // past that other parts of the region get their turn
  size_t commands_queued_max = 20000;
  core::Duration command_timeout = std::chrono::seconds(5);
  core::MessagingOptions messaging;
  SweepOptions sweep;
  // All that the region has learned, as its store has them; it outlives the shard.
  const core::Takeovers* takeovers = nullptr;
  core::PendingPlaces* pending = nullptr;     // the region's, which outlives it
  const core::ClockHistory* clock = nullptr;  // The region's, which outlives the shard.
  // Of the other regions: when one dies, its tail is read from there.
  std::map<Incarnation, RegionReplicas> others;
  bool is_member = false;    // As in RegionOptions.
  uint8_t reading_slot = 0;  // The replica of each group that it reads first.
};

class ShardPrimary {
 public:
  // Takes over the stream with `grant` from the first Tick on. `store` outlives it. A member's
  // grant has epoch 0 and only names the groups; it follows the stream until Promote.
  ShardPrimary(ShardPrimaryOptions options, core::Store* store, quorum_queue::Grant grant);

  // ---- events

  void Answer(Instant now, uint8_t replica, quorum_queue::ReplicaAnswer answer, Outbox* out);
  void ReadNotSent(Instant now, const quorum_queue::ReadNotSent& event, Outbox* out);
  void Execute(Instant now, Ticket ticket, core::Command command, Outbox* out,
               Instant start_by = Instant::max());
  // An applied entry has this intent for this shard. Again is harmless, and before the shard is
  // ready it is found in the store.
  void AddPending(core::PendingIntent intent);
  // An applied entry, of whatever stream, changed somebody's home. Before the shard is ready it is
  // found in the store.
  void Learned(const core::HomeChange& change);
  // The stream is taken over with this grant by another writer, at the end of a turn with nothing
  // under way. An older one is ignored.
  void Regrant(quorum_queue::Grant grant);
  // See the events of the same names in region.h.
  void Promote(Instant now, quorum_queue::Grant grant, Outbox* out);
  void MayServe() { may_serve_ = true; }
  void ReadAt(Instant now, const RegionReplicas& replicas, uint8_t slot, Outbox* out);
  // Ids come from there from now on.
  void UseIds(const core::IdRange& ids);
  // From a replica of another region, which may be dead.
  void TailAnswer(Instant now, StreamId stream, uint8_t replica, quorum_queue::ReadAnswer answer,
                  Outbox* out);
  void SetTailReplicas(Instant now, StreamId stream, const RegionReplicas& replicas, Outbox* out);
  // Both before the end of a turn (docs/internals/return.md, "Members first"). A tail that was read
  // ahead goes on in order once that is consumed everywhere, unless it is held.
  void SettleTails(Instant now, Outbox* out);
  void HoldTailOf(Incarnation dead, bool held);
  // Evaluates what waits and sends it.
  void EndOfTurn(Instant now, core::WallMs wall, Outbox* out);
  void Tick(Instant now, Outbox* out);
  void ReleaseNews(Instant now, quorum_queue::ReleaseNews release, Outbox* out);
  // Entries of the own stream up to `through` may go: once the stream is open, at the end of a
  // turn. REQUIRES: applied.
  void Trim(Seq through) { trim_ = std::max(trim_, through); }
  // Regions that this stream does not wait for. REQUIRES: ready().
  void SetAway(Instant now, const std::vector<AwayIntents>& away, Outbox* out);
  // The next entry carries it. REQUIRES: ready().
  void Report(core::Report report);
  // The region stops: every waiting command is answered, nothing happens any more.
  void Stop(const std::string& why, Outbox* out);

  // ---- state

  std::optional<Instant> NextDeadline() const;
  // Up to where the intents for an away region need no entry of this stream any more.
  Seq KeptThrough(Incarnation region) const { return keeper_.through(region); }
  // Of commits, which ReleaseNews lets go; and among them of one that another region acts on.
  bool HoldsNews() const { return writer_ != nullptr && !stopped_ && writer_->HoldsNews(); }
  bool HoldsAwaitedNews() const { return applier_.last_awaited() > released_ && HoldsNews(); }
  // Of a commit with an intent for another shard of this region.
  bool HoldsNewsForShards() const {
    return applier_.last_for_own_shards() > released_ && HoldsNews();
  }
  ShardRole Role() const;
  Seq applied() const { return applier_.applied(); }
  // EndOfTurn has more to do at once.
  bool more() const { return more_; }
  bool ready() const { return evaluator_ != nullptr && !stopped_; }
  // It consumes what was addressed to this dead region.
  bool Plays(Incarnation role) const { return ready() && acts_by_.HeirOf(role) == options_.self; }
  // Of the intents in memory, and of those that this life put into the store while it did not
  // serve.
  uint64_t pending_bytes() const { return pending_bytes_ + stored_pending_bytes_; }
  // It serves once other streams are replayed here again.
  bool awaits() const { return awaited_.has_value() && !ready(); }
  // Lowers (*first)[source] to the lowest seq of it with an intent for this shard that no applied
  // entry consumed. REQUIRES: ready().
  void AddUnconsumed(std::map<StreamId, Seq>* first) const;
  // What it reads of dead regions, whose heir this one is. The last entry counts as read when this
  // region has carried out all that followed from it. `unconsumed`: the first entry of its own
  // stream with an intent that this region has not consumed; nullopt: there is none.
  std::vector<TailStatus> Tails(std::optional<Seq> unconsumed) const;
  // Its groups may still lack members that this region's messages must find.
  bool HoldsTailsOf(Incarnation dead) const;
  ShardStatus Status() const;
  StreamLag Lag() const;

 private:
  struct InFlight {
    Seq seq;                           // 0: not submitted yet, the writer's window is full
    std::string payload;               // not packed, as it is applied here
    size_t commands = 0;               // how many, from the first evaluated on, it answers
    std::map<StreamId, Seq> consumes;  // by source, the lowest seq
    IntentKeeper::Progress kept;       // what the intent keeper has come to with it
    // Nothing was drafted for the others: the Open of a writer with a new grant, a Takeover.
    enum class Kind : uint8_t { kDrafted, kOpen, kTakeover } kind = Kind::kDrafted;
    uint64_t log_bytes = 0;     // of the payload, as the stream has it
    bool has_tail = false;      // it says how far a dead region's stream is read
    size_t later_commands = 0;  // Those of `commands` that were evaluated after it was drafted.
  };
  // Intents from one stream.
  struct Source {
    std::deque<core::PendingIntent> intents;
    core::Cursor through;  // the last one taken in
  };
  struct Awaited {
    StreamId stream;
    Seq seq;
  };

  void StepWriter(Instant now, quorum_queue::WriterEvent event, Outbox* out);
  void StepReader(Instant now, quorum_queue::ReaderEvent event, Outbox* out);
  void Opened(Instant now, Seq open, Outbox* out);
  void Reopened(Seq open, Outbox* out);
  // Another writer has the stream. A member is deposed, and any other region stops.
  void Lose(std::string why, Outbox* out);
  void StartWriter(Instant now, quorum_queue::Grant grant, Outbox* out);
  void StartReader(Seq from);
  void TakeOverIfRegranted(Instant now, Outbox* out);
  void CatchUp(Instant now, Outbox* out);
  void BecomeReady(Outbox* out);
  void StartEvaluating();
  void ActByTakeovers(core::WallMs wall, Outbox* out);
  void FollowTakeovers();
  void ReadTails(Instant now, Outbox* out);

  bool HasWork() const {
    return commands_.has_queued() || pending_count_ > 0 || report_.has_value() ||
           keeper_.HasWork() || sweep_due_ || !arriving_.empty() || !unpark_.empty() || HasTail();
  }
  bool HasTail() const {
    return std::any_of(tails_.begin(), tails_.end(),
                       [](const auto& tail) { return !tail.second.empty(); });
  }
  bool HasConsumedTails() const;
  bool HasRoom() const;
  bool HasNewTakeovers() const {
    return evaluator_ != nullptr && options_.takeovers != nullptr &&
           acts_by_.count() < options_.takeovers->count();
  }
  void DraftEntry(Instant now, core::WallMs wall, Outbox* out);
  std::map<StreamId, Seq> ConsumePending(Outbox* out);
  void ExecuteQueued(Instant now, Outbox* out);
  bool ReconcileTails(uint64_t bytes_max, Outbox* out);  // whether there was something
  void LookAtArriving();
  void AdoptArriving(Outbox* out);
  void SubmitLast(Outbox* out);

  void ApplyCommitted(Instant now, Outbox* out);
  std::string WhyNot() const;
  std::optional<WriteStall> Stall() const;
  std::vector<uint8_t> WaitingFor(const quorum_queue::WriterStatus& writer) const;
  StreamId stream() const { return {options_.self, options_.shard}; }

  const ShardPrimaryOptions options_;
  core::Store* store_;
  RegionReplicas replicas_;  // of the grant
  quorum_queue::Grant grant_;
  std::unique_ptr<quorum_queue::Writer> writer_;  // Null in a follower.
  bool may_serve_;
  bool is_deposed_ = false;
  uint8_t reading_slot_;
  std::optional<quorum_queue::Grant> regrant_;  // for the next writer
  Applier applier_;
  const Seq applied_at_start_;
  std::vector<quorum_queue::WriterEffect> writer_effects_;  // kept for their memory
  std::vector<quorum_queue::ReaderEffect> reader_effects_;
  bool stopped_ = false;
  std::optional<Instant> heard_;
  // When a tick first found an uncommitted entry, if nothing has been committed since.
  std::optional<Instant> uncommitted_since_;
  bool commit_is_overdue_ = false;

  // ---- catching up
  // Of the own stream, until it is applied to open_.
  std::unique_ptr<quorum_queue::Reader> reader_;
  bool reader_paused_ = false;
  uint64_t sessions_;  // of the next reader, from here
  RunQueue catch_up_;
  std::optional<Seq> open_;                      // of writer_
  std::optional<std::vector<Awaited>> awaited_;  // consumed, to be applied again
  std::optional<Seq> trimmed_;                   // the stream begins after what is applied
  std::optional<Seq> held_nowhere_;              // what the reader lacks

  // ---- ready
  core::IdRange ids_;
  std::unique_ptr<core::Evaluator> evaluator_;
  CommandQueue commands_;
  // In the role of a dead region, or in its own: 0.
  using RoleSource = std::pair<Incarnation, StreamId>;
  std::map<RoleSource, Source> sources_;
  RoleSource last_source_;   // where the last turn of consuming ended
  core::Takeovers acts_by_;  // as its evaluator does
  uint32_t followed_takeovers_ = 0;
  std::map<StreamId, TailReader> tails_;          // of the dead whose heir it is
  Seq last_tail_;                                 // the last own entry that has_tail
  std::map<Incarnation, RegionReplicas> others_;  // where the others' replicas are by now
  std::deque<core::Uin> arriving_;                // may have all that they need
  std::map<StreamId, std::multimap<Seq, core::Uin>> arriving_later_;  // by what they lack first
  std::deque<core::Uin> unpark_;  // what is parked for them may have somewhere to go
  IntentKeeper keeper_;
  std::optional<Sweep> sweep_;
  bool sweep_due_ = false;
  std::optional<core::Report> report_;  // not drafted yet
  Seq trim_;                            // may go
  Seq trim_told_;                       // the writer knows
  size_t pending_count_ = 0;
  uint64_t pending_bytes_ = 0;
  uint64_t stored_pending_bytes_ = 0;  // not in memory yet
  std::deque<InFlight> in_flight_;
  uint64_t in_flight_bytes_ = 0;
  Seq committed_;
  Seq released_;        // what was applied at the last ReleaseNews
  bool flush_ = false;  // submitted since the last flush
  bool more_ = false;
};

}  // namespace homeport::replicator
