#include "replicator/tail_reader.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/check.h"
#include "core/format.h"
#include "core/messaging/entries/entry_bytes.h"
#include "core/messaging/failover/tail_members.h"
#include "core/planted.h"

namespace homeport::replicator {
namespace {

// For a daemon to be started, and to come to this shard. One whose disk is lost never does.
constexpr core::Duration kMarkAwaitedFor = std::chrono::minutes(10);
// Replicas that were silent for so long were away, and their daemon gets its time anew.
constexpr core::Duration kAwayAfter = std::chrono::seconds(30);
// Some rounds of reports. A region that is away must not keep the tail from being read.
constexpr core::Duration kSpreadsWithin = std::chrono::minutes(1);
// Replicas may not know that the last entries are committed until the failed region has recovered
// the stream, which ends with an Open. The first pass waits this long for more entries.
constexpr core::Duration kRecoveryAwaitedFor = std::chrono::seconds(10);
constexpr core::Duration kAwaitedAfterOpen = std::chrono::milliseconds(300);

}  // namespace

TailReader::TailReader(StreamId stream, std::vector<uint8_t> replicas, uint64_t session_base)
    : stream_(stream),
      reader_({.stream = stream,
               .session_base = session_base,
               .compress = true,
               .held_nowhere = "tail_held_nowhere"},
              std::move(replicas)) {}

void TailReader::ReadFrom(Instant now, Seq from, Outbox* out) {
  CHECK(idle(), "a tail is read from its beginning once", stream_);
  next_ = resume_from_ = from;
  reader_.Start(now, from, out);
}

void TailReader::GoOn(Instant now, Outbox* out) {
  if (!reader_.waiting().empty()) return;
  // One that paused while it was held has no timer to wake it.
  if (!reader_.NextDeadline().has_value()) reader_.Tick(now, out);
  if (phase_ == Phase::kPreview) EndPreviewIfDue(now, out);
  if (phase_ == Phase::kPreview || phase_ == Phase::kSettling || phase_ == Phase::kSpreading)
    return;
  const std::optional<Seq> gap = reader_.gap();
  if (!gap.has_value()) return;
  // The dead region went on for so long that it gave up whoever lacked these. It says again, at
  // the end of the stream, what they held (core/messaging/restate.h).
  out->Warn("tail_trimmed", fmt::format("stream={} first={}", stream_, *gap));
  phase_ = Phase::kAhead;
  resume_from_ = *gap;
  members_ = core::GapMembers(stream_);
  quiet_since_ = now;
  reader_.Start(now, *gap, out);
}

void TailReader::EndPreviewIfDue(Instant now, Outbox* out) {
  if (!reader_.gap().has_value()) {
    if (!answered_at_ || reader_.committed() > std::max(previewed_, next_ - 1)) return;
    const Instant until = now + (ends_with_open_ ? kAwaitedAfterOpen : kRecoveryAwaitedFor);
    preview_until_ = std::min(preview_until_.value_or(until), until);
    // The replicas must still respond then, or they may be away with more entries.
    if (!ends_with_open_ && *answered_at_ < *preview_until_) return;
    if (now < *preview_until_) return;
  }
  phase_ = has_members_ ? Phase::kSettling : Phase::kInOrder;
  if (!has_members_ && previewed_ != Seq(0)) ReadInOrder(now, out);
}

void TailReader::Answer(Instant now, uint8_t replica, quorum_queue::ReadAnswer answer,
                        Outbox* out) {
  trimmed_ = std::max(trimmed_, answer.trimmed);
  reader_.Answer(now, replica, std::move(answer), out);
  const bool were_away = now - answered_at_.value_or(now) > kAwayAfter;
  answered_at_ = now;
  if (were_away) preview_until_.reset();
  if (were_away || !reader_.waiting().empty()) quiet_since_ = now;
  if (phase_ != Phase::kAhead || now - quiet_since_ < kMarkAwaitedFor) return;
  out->Warn("tail_not_restated", fmt::format("stream={}", stream_));
  phase_ = Phase::kSettling;
}

void TailReader::Settled(Instant now, Seq own) {
  CHECK(is_settling(), "only what was read ahead settles", stream_);
  phase_ = Phase::kSpreading;
  settled_by_ = own;
  spreads_until_ = now + kSpreadsWithin;
}

void TailReader::Spread(Instant now, Seq own, Outbox* out) {
  if (phase_ != Phase::kSpreading || (own < settled_by_ && now < spreads_until_)) return;
  ReadInOrder(now, out);
}

void TailReader::ReadInOrder(Instant now, Outbox* out) {
  phase_ = Phase::kInOrder;
  next_ = resume_from_;
  reader_.Start(now, next_, out);
}

bool TailReader::empty() const {
  const bool gives =
      phase_ == Phase::kPreview || phase_ == Phase::kAhead || (phase_ == Phase::kInOrder && !held_);
  return !gives || reader_.waiting().empty();
}

TailReader::Next TailReader::Take() {
  CHECK(!empty(), "there is an entry to take", stream_);
  const std::string_view payload = reader_.waiting().payload();
  Next next;
  next.read_bytes = core::EntryBytes(payload);
  if (phase_ == Phase::kInOrder) {
    next.payload = payload;
    next_ = reader_.waiting().seq() + 1;
  } else if (phase_ == Phase::kPreview) {
    if (!HOMEPORT_PLANTED("members-not-first"))
      next.payload = core::PreviewMembers(stream_, payload);
    next.is_preview = true;
    has_members_ |= !next.payload.empty();
    ends_with_open_ = payload.empty();
    previewed_ = reader_.waiting().seq();
  } else if (std::optional<std::string> picked = members_.Pick(payload)) {
    next.payload = std::move(*picked);
  } else {
    phase_ = Phase::kSettling;
  }
  next.through = Seq(next_.value() - 1);
  reader_.Pop();
  return next;
}

std::optional<Instant> TailReader::NextDeadline() const {
  const std::optional<Instant> read = reader_.NextDeadline();
  if (phase_ != Phase::kSpreading) return read;
  return std::min(read.value_or(spreads_until_), spreads_until_);
}

bool TailReader::holds_others() const {
  if (phase_ != Phase::kInOrder) return phase_ != Phase::kEnded;
  // While one replica is silent it takes long until a gap is certain.
  return !answered_at_.has_value() || (trimmed_ >= next_ && reader_.waiting().empty());
}

void TailReader::End() {
  reader_.Stop();
  phase_ = Phase::kEnded;
}

}  // namespace homeport::replicator
