// Region: the protocol half of a region daemon. Its shard primaries write this region's streams,
// its replayers follow those of all other regions, intents are consumed, and one store holds all.
//
// Pure but for the Store it is given: no sockets, files, clock, threads or randomness. Feed it
// events, carry out its effects.
//
//   command --> CommandBatcher --> ShardPrimary --> Writer --(committed)--> applied --> Done
//   stream of another region --> Replayer --> relay log --(RelayPersisted)--> applied
//   an applied entry's intents for this region --> the target shard's next entry
//
// Invariants:
//  (1) an entry is applied once, in order, in one batch with its position
//  (2) an entry of another region is applied only when the relay log has it on disk, so what a
//      shard consumed can always be replayed here without the wide-area network
//  (3) Done leaves after the command's entry is committed and applied
//  (4) a shard serves (ready) only when its own stream is applied up to its writer's Open, and
//      every position it consumed is applied again
//
// Not thread safe. Design sections 4 and 5.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "core/config/config.h"
#include "core/messaging/entries/entry.h"
#include "core/messaging/evaluate/evaluator.h"
#include "core/messaging/values/commands.h"
#include "core/store/store.h"
#include "core/time.h"
#include "quorum_queue/protocol/grants.h"
#include "quorum_queue/protocol/messages.h"
#include "quorum_queue/stream/reader.h"
#include "quorum_queue/stream/writer.h"
#include "replicator/region_replicas.h"
#include "replicator/sweep.h"
#include "replicator/takeover_events.h"
#include "replicator/trim/trimmer.h"

namespace homeport::replicator {

// Names a command until its Done; chosen by the caller, never reused.
using Ticket = core::StrongInt<struct TicketTag, uint64_t>;

struct RegionOptions {
  Incarnation self;
  std::vector<Incarnation> regions;  // all, self included
  // Of the other regions, as far as known; where it is not named: group 1.
  std::map<Incarnation, RegionReplicas> replicas;
  uint16_t shards = 8;
  quorum_queue::WriterOptions writer;                        // `stream` is set per shard
  uint64_t reader_credit_bytes = 4 << 20;                    // per followed stream
  uint64_t session_base = 1;                                 // of readers; random per process
  uint64_t entry_bytes_max = 512 << 10;                      // a draft is finished at this size
  size_t commands_queued_max = 20000;                        // per shard; past that OVERLOADED
  core::Duration command_timeout = std::chrono::seconds(5);  // then NO_QUORUM, outcome unknown
  // The longest that a command waits for others to go with it (command_batcher.h); 0: none waits.
  core::Duration linger_max = std::chrono::milliseconds(3);
  // Intents of other regions that wait for own shards, in memory, or in the store while a shard
  // does not serve; past that nothing is replayed.
  uint64_t pending_bytes_max = 64 << 20;
  core::Duration flush_every = std::chrono::seconds(10);  // of the store, while there is news
  // The least time between two announcements of commits that no other region acts on
  // (docs/internals/replication.md, "Announcing commits").
  core::Duration announce_every = std::chrono::milliseconds(8);
  // What one own stream keeps for a region that does not follow; 0: for ever.
  uint64_t retention_bytes = 0;
  core::Duration retention_time{0};  // of this daemon's running
  core::MessagingOptions messaging;
  SweepOptions sweep;  // of inboxes
  TakeoverOptions takeover;
  // It runs on one of several nodes (node/node.h). Its shards start as followers, it pulls nothing
  // from other regions, and a fence ends only the shard's term as primary.
  bool is_member = false;
};

// Where a followed stream's relay log ends, from the driver's recovery. One per stream it holds.
struct RelayEnd {
  StreamId stream;
  Seq last;
  core::WriterEpoch epoch = {};  // of that entry
  Seq by_others = {};            // the last entry before it of another epoch; 0: none is there
  Seq first = {};                // From here to `last` the log has no gap. 0: not known.
};

// ---- events

// From replica `replica` (its number: RegionReplicas) of region `region`.
struct QueueAnswer {
  Incarnation region;
  uint8_t replica = 0;
  quorum_queue::ReplicaAnswer answer;
};
struct Execute {
  Ticket ticket;
  core::Command command;
  Instant start_by = Instant::max();  // After this, it is refused instead of evaluated.
};
// The groups of this region have changed: every own stream is taken over with this grant, once what
// is under way is committed. Callers are answered as ever, a little later.
struct Regrant {
  quorum_queue::Grant grant;
};
// Ids come from there from now on: no other life of this region gives them out.
struct UseIds {
  core::IdRange ids;
};
// Another region has these replicas now.
struct ReplicasChanged {
  Incarnation region;
  RegionReplicas replicas;
};
// All relay appends up to this token are on disk.
struct RelayPersisted {
  uint64_t token = 0;
};
// Answer to LoadRelay: entries from the asked seq on, in order; empty when there are no more.
struct RelayLoaded {
  StreamId stream;
  quorum_queue::EntryRun run;
};
// Answer to FlushStore: what the store held then is on disk, or not.
struct StoreFlushed {
  bool ok = false;
};
// End of the driver's turn: what is due is evaluated and sent now. `wall` goes into entries.
struct EndOfTurn {
  core::WallMs wall{0};
};
// NextDeadline has come. It may lie in the past when a turn left work over: then tick and end the
// turn at once.
struct RegionTick {};
// Only a Node sends the events from here on (RegionOptions::is_member). They are MemberEvents.
//
// The shard opens its stream with this grant. If it is the primary already, this is a Regrant.
struct Promote {
  ShardId shard;
  quorum_queue::Grant grant;
};
// The promoted shard may serve once it has caught up, because its relay stream is applied.
struct MayServe {
  ShardId shard;
};
// The shard refuses its waiting commands and follows its stream again.
struct Demote {
  ShardId shard;
};
// Followers read these groups from now on, and ask the replicas in `slot` first.
struct ReadOwnStreamsAt {
  std::vector<quorum_queue::Group> groups;
  uint8_t slot = 0;
};
// These entries of another region are committed in a relay stream. An empty run says that the
// relay stream needs no entry before `run.first`.
struct Relayed {
  StreamId stream;
  quorum_queue::EntryRun run;
};
// A member reports what it could trim of its own streams as ReleaseRelay, and trims only on this.
struct TrimOwnStream {
  ShardId shard;
  Seq through;
};
// The primary on another node has saved the intents for an away region as rows, up to `through`.
struct KeptElsewhere {
  ShardId shard;
  Incarnation region;
  Seq through;
};
// With ReleaseNews a driver that is about to end has all commits announced.
using RegionEvent =
    std::variant<QueueAnswer, quorum_queue::ReadNotSent, quorum_queue::ReleaseNews, Execute,
                 Regrant, UseIds, ReplicasChanged, RelayPersisted, RelayLoaded, StoreFlushed,
                 TakeoverStateKnown, RelayFetched, EndOfTurn, RegionTick>;
using MemberEvent = std::variant<Promote, MayServe, Demote, ReadOwnStreamsAt, Relayed,
                                 TrimOwnStream, KeptElsewhere>;

// ---- effects

struct SendToQueue {
  Incarnation region;
  uint8_t replica = 0;
  quorum_queue::ReplicaRequest request;
};
// Append to the relay log; RelayPersisted(token) when it is on disk. Tokens ascend by 1.
struct RelayAppend {
  uint64_t token = 0;
  StreamId stream;
  quorum_queue::EntryRun run;
};
// Read the relay log from `from` on (at start, before following resumes).
struct LoadRelay {
  StreamId stream;
  Seq from;
};
// Make all that the store has now durable; one at a time, each answered by StoreFlushed.
struct FlushStore {};
// Entries of `stream` up to `through` are not needed from the relay log any more.
struct ReleaseRelay {
  StreamId stream;
  Seq through;
};
struct Done {
  Ticket ticket;
  core::CommandResult result;
  // An entry that was drafted after the command arrived has committed. This proves that no other
  // node had replaced the primary when it evaluated the command.
  bool is_confirmed = false;
};
// These users have something new to sync; these messages got their place in a group. By an entry of
// `stream` that was written at `written_at`, by its home's clock; 0: it does not say.
struct News {
  std::vector<core::Uin> inboxes;
  std::vector<core::Sequenced> sequenced;
  StreamId stream = {};
  core::WallMs written_at{0};
};
// A writer was fenced, the store failed, or the region was declared dead: the process must end, and
// may start again, which the dead does in vain.
struct MustStop {
  std::string why;
};
// A rare branch, for log, metric and tests.
struct Note {
  std::string kind;         // "takeover_done", "held_nowhere", ...
  std::string detail;       // key=value ...
  bool is_trouble = false;  // somebody should look
};
using RegionEffect =
    std::variant<SendToQueue, RelayAppend, LoadRelay, FlushStore, ReleaseRelay, AnswerTakeover,
                 ConfirmTakeover, FetchRelay, Done, News, MustStop, Note>;

// ---- status

struct StreamLag {
  StreamId stream;
  Seq applied;
  Seq committed;                       // highest heard of
  std::optional<Instant> heard;        // last word from the stream's replicas
  core::WallMs applied_written_at{0};  // when the last applied entry was written at its home
  Seq trimmed;                         // up to here, from own replicas or from the relay log
  // It stands still for good: its home has trimmed what this region lacks; it begins here now.
  std::optional<Seq> begins_at;
  // An alarm: committed, and no replica of its home has it.
  std::optional<Seq> held_nowhere;
  RelayEnd received = {};        // the end of what its relay log has, or gets soon
  std::string store_error = {};  // Why the row store refuses the next entry. Empty if it does not.
};
// A region that this one's stream does not wait for.
struct AwayStatus {
  Incarnation region;
  StreamId stream;
  bool needs_bootstrap = false;  // entries that it lacks are gone
};
// Why a shard completes no write at present.
struct WriteStall {
  enum class Cause : uint8_t { kNoQuorum, kReplicasFull, kStoreFailing };
  Cause cause = Cause::kNoQuorum;
  std::string detail;
};
struct ShardStatus {
  ShardId shard;
  bool ready = false;
  std::string why_not;  // "waits for replica 2", ...
  quorum_queue::WriterStatus writer;
  std::vector<uint8_t> waiting_for;  // numbers of the writer's waiting_for
  std::optional<Seq> open;           // of this writer, once it is committed
  Seq applied;
  size_t commands_queued = 0;
  size_t intents_pending = 0;
  std::optional<WriteStall> stall = {};
};
struct RegionStatus {
  std::vector<ShardStatus> shards;
  std::vector<StreamLag> streams;  // all streams: own and followed
  std::vector<AwayStatus> away;
  TakeoverStatus takeover;
  std::string clock_fault;          // A recent jump of the clock, or a disagreement. Empty if none.
  core::WallMs retention_delay{0};  // How much later than by the wall clock old rows are deleted.
};
// What a Node needs to know about a shard after every step.
struct ShardRole {
  bool serves = false;
  bool is_deposed = false;  // Another writer has opened the stream. The shard waits for Demote.
  // The grant whose Open the serving shard has committed; null while it opens the stream.
  const quorum_queue::Grant* open_grant = nullptr;
  bool has_unread_tail = false;  // A failed region's replicas offer entries to reconcile.
};
struct RegionStats {
  uint64_t commands = 0;
  uint64_t command_batches = 0;
  uint64_t entries_appended = 0;
  uint64_t entries_applied = 0;
  uint64_t rows_applied = 0;
  uint64_t intents_consumed = 0;
  uint64_t tail_entries = 0;  // of dead regions, reconciled
  uint64_t adopted = 0;       // users and groups that came to live here
  uint64_t stale_rows = 0;
  uint64_t bytes_replayed = 0;
  std::vector<uint64_t> errors_by_code;  // index: Code
};

class Region {
 public:
  // Takes over all own streams, one grant each, and follows all others. `store` outlives it.
  Region(RegionOptions options, core::Store* store, std::vector<quorum_queue::Grant> grants,
         std::vector<RelayEnd> relay);
  ~Region();

  void Step(Instant now, RegionEvent event, std::vector<RegionEffect>* effects);
  void Step(Instant now, MemberEvent event, std::vector<RegionEffect>* effects);
  std::optional<Instant> NextDeadline() const;

  bool ready() const;  // all shards
  RegionStatus Status() const;
  const RegionStats& stats() const;

  // These are cheap enough to call in every turn.
  ShardRole RoleOf(ShardId shard) const;
  Seq AppliedOf(StreamId stream) const;
  // Returns the size of the Relayed entries of another region's stream that wait to be applied.
  uint64_t WaitingBytesOf(StreamId stream) const;
  Seq KeptThrough(ShardId shard, Incarnation away) const;
  const core::Takeovers& takeovers() const;
  // Whether it began with a snapshot and refuses commands until it has the entries behind that.
  bool lacks_relay() const;

 private:
  template <class Event>
  void Take(Instant now, Event& event, std::vector<RegionEffect>* effects);

  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace homeport::replicator
