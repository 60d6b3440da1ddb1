#include "replicator/relay_streams/shard_relay.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <variant>

#include "core/format.h"
#include "core/messaging/failover/region_snapshot.h"
#include "core/planted.h"
#include "quorum_queue/protocol/codec.h"
#include "replicator/relay_streams/deadlines.h"

namespace homeport::replicator {

namespace qq = quorum_queue;

namespace {

// A run is split into records of at most this size, unless one entry is larger.
constexpr uint64_t kRecordBytes = 1 << 20;
constexpr uint64_t kRecordEntries = 4096;
constexpr uint64_t kRecordOverheadBytes = 64 << 10;
// Pulling and reading pause above this backlog, and resume at half of it.
constexpr uint64_t kBacklogBytesMax = 16 << 20;
// These keep the readers' sessions apart from those of the Region, which reads the same streams.
constexpr uint64_t kLookupSessions = uint64_t{1} << 39;
constexpr uint64_t kPullerSessions = uint64_t{3} << 40;
constexpr int kReplicasOfAGroup = 3;

RelayStreamOptions StreamOptionsOf(const RegionOptions& options, ShardId shard) {
  RelayStreamOptions stream{options.writer, options.reader_credit_bytes, options.session_base};
  stream.writer.stream = RelayStreamOf(options.self, shard);
  stream.writer.preferred_group = shard.value();
  stream.writer.entry_bytes_max += kRecordOverheadBytes;
  stream.writer.announce_after = qq::WriterOptions().announce_after;
  return stream;
}

// Returns how many entries of `run`, from the one at `offset`, fit into one record.
uint64_t EntriesOfRecord(const qq::EntryRun& run, uint64_t offset) {
  uint64_t count = 1;
  uint64_t bytes = run.sizes[offset];
  for (; offset + count < run.count() && count < kRecordEntries; ++count) {
    bytes += run.sizes[offset + count];
    if (bytes > kRecordBytes) break;
  }
  return count;
}

}  // namespace

ShardRelay::ShardRelay(const RegionOptions& options, ShardId shard,
                       const std::vector<RelayEnd>& local_log, core::Store* store)
    : self_(options.self),
      shard_(shard),
      regions_(options.regions),
      takeover_(options.takeover),
      store_(store),
      index_(shard, store),
      stream_(StreamOptionsOf(options, shard), index_.head().record + 1),
      lookup_(RelayStreamOf(self_, shard), &index_, options.session_base + kLookupSessions) {
  for (const Incarnation region : regions_) {
    if (region == self_) continue;
    const StreamId stream(region, shard);
    const auto known = options.replicas.find(region);
    const RegionReplicas replicas =
        known != options.replicas.end() ? known->second : RegionReplicas();
    local_log_.push_back(RelayPoint{Seq(0), local_log}.EndOf(stream));
    pullers_.emplace_back(
        PullerOptions{stream, replicas.InReadingOrder(shard), options.reader_credit_bytes,
                      options.session_base + kPullerSessions, local_log_.back()},
        store);
  }
}

Puller* ShardRelay::PullerOf(StreamId stream) {
  const auto puller = std::ranges::find(pullers_, stream, &Puller::stream);
  return puller != pullers_.end() ? &*puller : nullptr;
}

void ShardRelay::StopPulling() {
  recorded_.reset();
  drain_.reset();
  gap_probes_.clear();
  lookup_.Cancel();
  for (Puller& puller : pullers_) puller.Reset(Seq(0));
}

void ShardRelay::Promote(Instant now, qq::Grant grant, Outbox* out) {
  StopPulling();
  stream_.Open(now, std::move(grant), out);
}

void ShardRelay::Demote(Instant now, Outbox* out) {
  StopPulling();
  stream_.Follow(now, out);
}

// ---- Events.

void ShardRelay::Answer(Instant now, StreamId stream, QueueAnswer event, Outbox* out) {
  auto* read = std::get_if<qq::ReadAnswer>(&event.answer);
  if (!IsRelayStream(stream)) {
    Puller* puller = PullerOf(stream);
    if (read != nullptr && puller != nullptr) {
      puller->Answer(now, event.replica, std::move(*read), out);
    }
  } else if (read != nullptr && stream_.is_open()) {
    lookup_.Answer(now, event.replica, std::move(*read), out);
  } else {
    stream_.Answer(now, event.replica, std::move(event.answer), out);
  }
}

void ShardRelay::ReadNotSent(Instant now, const qq::ReadNotSent& event, Outbox* out) {
  stream_.ReadNotSent(now, event, out);
  lookup_.ReadNotSent(now, event, out);
  if (Puller* puller = PullerOf(event.stream)) puller->ReadNotSent(now, event, out);
}

void ShardRelay::Loaded(RelayLoaded event, Outbox* out) {
  if (Puller* puller = PullerOf(event.stream)) puller->Loaded(std::move(event.run), out);
}

void ShardRelay::Fetched(Instant now, const RelayFetched& event) {
  if (Puller* puller = PullerOf(event.stream)) puller->Fetched(now, event);
}

void ShardRelay::SetReplicas(const ReplicasChanged& event) {
  Puller* puller = PullerOf({event.region, shard_});
  if (puller != nullptr) puller->SetReplicas(event.replicas.InReadingOrder(shard_));
}

void ShardRelay::Tick(Instant now, Outbox* out) {
  if (IsDue(stream_.NextDeadline(), now)) stream_.Tick(now, out);
  for (Puller& puller : pullers_) {
    if (IsDue(puller.NextDeadline(), now)) puller.Tick(now, out);
  }
}

std::vector<Relayed> ShardRelay::TakeCommitted(Outbox* out) {
  std::vector<Relayed> committed;
  while (const std::optional<core::SharedBytes> bytes = stream_.Take()) {
    core::Result<RelayRecord> record = DecodeRelayRecord(bytes->view());
    if (!record.ok()) {
      out->Stop(fmt::format("record {} of the relay stream of shard {} cannot be applied: {}",
                            index_.head().record + 1, shard_, record.status().message()));
      break;
    }
    auto* relayed = std::get_if<Relayed>(&*record);
    if (relayed != nullptr && PullerOf(relayed->stream) == nullptr) {
      out->Stop(
          fmt::format("other nodes replay incarnation {}, which this node does not know: "
                      "start it again with that region in its configuration",
                      relayed->stream.incarnation()));
      break;
    }
    index_.Add(*record);
    if (relayed != nullptr) committed.push_back(std::move(*relayed));
  }
  return committed;
}

// ---- The primary's turn.

void ShardRelay::EndOfTurn(Instant now, const FailoverView& view, uint64_t unapplied_bytes,
                           Outbox* out) {
  index_.LookAtStore();
  const uint64_t backlog = unapplied_bytes + stream_.uncommitted_bytes();
  is_behind_ = backlog > (is_behind_ ? kBacklogBytesMax / 2 : kBacklogBytesMax);
  stream_.SetPaused(now, is_behind_, out);
  if (!stream_.is_open()) return StopPulling();
  if (!recorded_) {
    recorded_ = HOMEPORT_PLANTED("freeze-ignored-after-promotion") ? FailoverView() : index_.view();
    for (Puller& puller : pullers_) puller.Reset(index_.head().EndOf(puller.stream()).last);
  }
  AppendPulled();
  ConfirmGaps(out);
  for (Puller& puller : pullers_) puller.SetPaused(now, is_behind_, out);
  if (std::ranges::any_of(pullers_, &Puller::is_importing)) {
    for (Puller& puller : pullers_) {
      if (puller.is_importing()) puller.Import(out);
    }
  } else {
    Adopt(now, view);
    Steer(now, out);
  }
  stream_.Flush(now, out);
  if (!lookup_.is_idle()) lookup_.Advance(now, stream_.ReadingOrder(), out);
}

void ShardRelay::AppendPulled() {
  for (Puller& puller : pullers_) {
    for (const qq::EntryRun& run : puller.TakeRuns()) {
      if (run.empty()) stream_.Append(EncodeRelayRecord(Relayed{puller.stream(), run}));
      for (uint64_t offset = 0; offset < run.count();) {
        const uint64_t count = EntriesOfRecord(run, offset);
        stream_.Append(EncodeRelayRecord(
            Relayed{puller.stream(), qq::SliceRun(run, run.first + offset, count)}));
        offset += count;
      }
    }
  }
}

// Appends the current view again. If that commits, no other node has pulled further.
void ShardRelay::ConfirmGaps(Outbox* out) {
  for (Puller& puller : pullers_) {
    if (!puller.suspects_gap() || !recorded_) {
      gap_probes_.erase(puller.stream());
      continue;
    }
    const auto [probe, is_new] = gap_probes_.try_emplace(puller.stream(), stream_.next_appended());
    if (is_new) stream_.Append(EncodeRelayRecord(*recorded_));
    if (index_.head().record >= probe->second) puller.ConfirmGap(out);
  }
}

void ShardRelay::Record(const FailoverView& view) {
  if (!recorded_ || !view.IsNewerThan(*recorded_)) return;
  recorded_ = view;
  stream_.Append(EncodeRelayRecord(view));
}

void ShardRelay::Adopt(Instant now, const FailoverView& view) {
  const core::TakeoverAttempt* attempt = view.AttemptFor(self_);
  const bool is_new = attempt != nullptr && recorded_ && recorded_->last_attempt < attempt->id;
  if (is_new && !attempt->filling && !IsDrained(now, view, *attempt)) {
    // Meanwhile it acts as in the moment before this attempt, when the one before had ended.
    return Record({{view.state.committed, std::nullopt}, attempt->id - 1});
  }
  drain_.reset();
  Record(view);
}

bool ShardRelay::IsDrained(Instant now, const FailoverView& view,
                           const core::TakeoverAttempt& attempt) {
  const std::vector<Incarnation> peers = PeersIn(view);
  uint64_t pulled = 0;
  Instant heard{};
  bool can_complete_others = true;
  for (const Puller& puller : pullers_) {
    if (!attempt.Kills(puller.stream().incarnation())) continue;
    pulled += puller.pulled().value();
    heard = std::max(heard, puller.heard().value_or(now));
    // The source of a snapshot answers for the entries in it, if that region takes part.
    can_complete_others &=
        peers.empty() || !puller.LacksSnapshotEntries() ||
        std::ranges::count(peers, core::UnrelayedFrom(*store_, puller.stream())) > 0;
  }
  if (!drain_ || drain_->attempt != attempt.id) {
    const Instant latest = now + std::min(takeover_.quiet, takeover_.drain_max);
    drain_ = {attempt.id, pulled,
              std::clamp(heard + kReplicasOfAGroup * takeover_.quiet, now, latest),
              now + takeover_.drain_max};
  }
  if (std::exchange(drain_->pulled, pulled) != pulled) {
    drain_->quiet_at = std::min(now + takeover_.quiet, drain_->ends_at);
  }
  if (now < drain_->quiet_at) return false;
  if (!can_complete_others) drain_->quiet_at = now + takeover_.quiet;
  return can_complete_others;
}

void ShardRelay::Steer(Instant now, Outbox* out) {
  if (!recorded_) return;
  const core::TakeoverAttempt* attempt = recorded_->AttemptFor(self_);
  for (Puller& puller : pullers_) {
    const Incarnation home = puller.stream().incarnation();
    const bool is_frozen = attempt != nullptr && attempt->Kills(home);
    if (is_frozen && attempt->filling) {
      const core::Takeover cuts{0, attempt->dead, attempt->heir, attempt->cuts};
      puller.FillTo(cuts.CutOf(puller.stream()), PeersIn(*recorded_), out);
    } else if (is_frozen || recorded_->state.committed.IsDead(home)) {
      puller.Stop();
    } else {
      puller.Follow(now, out);
    }
  }
}

std::vector<Incarnation> ShardRelay::PeersIn(const FailoverView& view) const {
  std::vector<Incarnation> peers;
  for (const Incarnation region : regions_) {
    const bool is_failing = view.state.attempt && view.state.attempt->Kills(region);
    if (region != self_ && !is_failing && !view.state.committed.IsDead(region)) {
      peers.push_back(region);
    }
  }
  return peers;
}

void ShardRelay::Trim(Seq flushed_everywhere) {
  if (stream_.is_open()) stream_.Trim(index_.TrimPoint(flushed_everywhere, released_));
}

// ---- State.

bool ShardRelay::NeedsLocalLog() const {
  return std::ranges::any_of(local_log_, [&](const RelayEnd& end) {
    return index_.head().EndOf(end.stream).last < end.last;
  });
}

bool ShardRelay::IsReady() const {
  return stream_.is_open() && index_.applied() >= stream_.open() && !NeedsLocalLog();
}

std::optional<Instant> ShardRelay::NextDeadline() const {
  std::optional<Instant> next = Earlier(stream_.NextDeadline(), lookup_.NextDeadline());
  for (const Puller& puller : pullers_) next = Earlier(next, puller.NextDeadline());
  return drain_ ? Earlier(next, drain_->quiet_at) : next;
}

}  // namespace homeport::replicator
