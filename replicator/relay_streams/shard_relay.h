// ShardRelay brings one shard's foreign entries to a node, through the shard's relay stream.
//
// On the primary it pulls the foreign streams and appends their entries. It also appends each new
// FailoverView, which freezes or unfreezes the streams of the regions that a failover gives up. On
// every node it yields the committed entries, for the Region to apply.
//
// Invariants:
//  (1) An entry is yielded only after it has committed in the relay stream.
//  (2) The views in the stream get ever newer, because a primary reads the stream up to its own
//      Open entry before it appends.
//  (3) After a view that gives up a region, that region's entries are appended only up to the cuts.
//
// It does no I/O except through the Store, and reads no clock. Not thread safe. See
// docs/internals/nodes.md.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "core/store/store.h"
#include "replicator/region.h"
#include "replicator/relay_streams/puller.h"
#include "replicator/relay_streams/relay_index.h"
#include "replicator/relay_streams/relay_lookup.h"
#include "replicator/relay_streams/relay_stream.h"

namespace homeport::replicator {

class ShardRelay {
 public:
  // `local_log` describes a relay log to import, if there is one. `store` must outlive the relay.
  ShardRelay(const RegionOptions& options, ShardId shard, const std::vector<RelayEnd>& local_log,
             core::Store* store);

  void ReadAt(Instant now, const ReadOwnStreamsAt& place, Outbox* out) {
    stream_.ReadAt(now, place, out);
  }
  // Opens the relay stream, also if this node is its writer already.
  void Promote(Instant now, quorum_queue::Grant grant, Outbox* out);
  void Demote(Instant now, Outbox* out);

  // `stream` is the relay stream or one of the shard's foreign streams.
  void Answer(Instant now, StreamId stream, QueueAnswer event, Outbox* out);
  void ReadNotSent(Instant now, const quorum_queue::ReadNotSent& event, Outbox* out);
  void Loaded(RelayLoaded event, Outbox* out);
  void Fetched(Instant now, const RelayFetched& event);
  void SetReplicas(const ReplicasChanged& event);
  void LookUp(const LookUpRelayed& request) { lookup_.Add(request); }
  void Tick(Instant now, Outbox* out);

  // Returns the entries that have committed since the last call.
  std::vector<Relayed> TakeCommitted(Outbox* out);
  // Pulls as `view` allows, and sends what was pulled. `view` must be at least as new as
  // index().view(). `unapplied_bytes` is the size of the yielded entries that are not applied yet.
  void EndOfTurn(Instant now, const FailoverView& view, uint64_t unapplied_bytes, Outbox* out);
  std::vector<RelayedFound> TakeFound() { return lookup_.TakeFound(); }

  // No region needs the entries of a foreign stream up to `through` from this one any more.
  void Release(StreamId stream, Seq through) { released_[stream] = through; }
  // Trims the released records, but none above `flushed_everywhere`.
  void Trim(Seq flushed_everywhere);

  RelayIndex& index() { return index_; }
  const RelayIndex& index() const { return index_; }
  const RelayStream& stream() const { return stream_; }
  const std::vector<Puller>& pullers() const { return pullers_; }
  // Whether the stream is open, and applied here up to its Open entry and through the local log.
  bool IsReady() const;
  // Whether the local relay log holds entries that have not committed in the relay stream.
  bool NeedsLocalLog() const;
  std::optional<Instant> NextDeadline() const;

 private:
  // Before it freezes, a primary pulls for as long as the failing regions' replicas give entries.
  struct Drain {
    uint64_t attempt = 0;
    uint64_t pulled = 0;  // The sum of the failing streams' positions when they last moved.
    Instant quiet_at;
    Instant ends_at;
  };

  Puller* PullerOf(StreamId stream);
  void StopPulling();
  void AppendPulled();
  void ConfirmGaps(Outbox* out);
  void Record(const FailoverView& view);
  void Adopt(Instant now, const FailoverView& view);
  bool IsDrained(Instant now, const FailoverView& view, const core::TakeoverAttempt& attempt);
  void Steer(Instant now, Outbox* out);
  std::vector<Incarnation> PeersIn(const FailoverView& view) const;

  const Incarnation self_;
  const ShardId shard_;
  const std::vector<Incarnation> regions_;
  const TakeoverOptions takeover_;
  const core::StoreView* const store_;
  std::vector<RelayEnd> local_log_;
  RelayIndex index_;
  RelayStream stream_;
  RelayLookup lookup_;
  std::vector<Puller> pullers_;
  std::map<StreamId, Seq> released_;
  bool is_behind_ = false;
  // The last view that was appended or read. It is set while the stream is open.
  std::optional<FailoverView> recorded_;
  std::optional<Drain> drain_;
  // For a puller that suspects a gap, the record whose commit confirms it.
  std::map<StreamId, Seq> gap_probes_;
};

}  // namespace homeport::replicator
