#include "replicator/takeover_participant.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/check.h"
#include "core/format.h"
#include "core/messaging/model/keys.h"
#include "core/planted.h"

namespace homeport::replicator {

using core::Cut;
using core::Takeover;
using core::TakeoverAttempt;

namespace {

constexpr core::Duration kWriteAgainAfter = std::chrono::milliseconds(200);
constexpr int kReplicasOfAGroup = 3;

}  // namespace

TakeoverParticipant::TakeoverParticipant(const RegionOptions& options, core::Store* store,
                                         core::Takeovers* known, std::vector<Replayer*> replayers)
    : self_(options.self),
      regions_(options.regions),
      options_(options.takeover),
      store_(store),
      known_(known),
      replayers_(std::move(replayers)) {
  if (const auto bytes = store->Get(core::FreezeKey())) {
    attempt_ = core::DecodeTakeoverAttempt(*bytes);
    CHECK(attempt_.has_value(), "the freeze is written in this format", bytes->size());
    phase_ = Phase::kSettling;
    for (Replayer* replayer : DeadStreams()) replayer->Stop();
  }
  for (Replayer* replayer : replayers_) {
    if (known->IsDead(replayer->stream().incarnation())) replayer->Stop();
  }
}

// ---- what is known

void TakeoverParticipant::Start(Outbox* out) {
  if (const Takeover* death = known_->DeathOf(self_)) StopForGood(*death, out);
}

void TakeoverParticipant::Known(Instant now, const core::TakeoverState& state, Outbox* out) {
  if (state.committed.count() < known_->count()) return;  // of before what an entry told
  while (known_->count() < state.committed.count()) {
    if (!Learn(state.committed.all()[known_->count()], out)) return;
  }
  if (!state.attempt.has_value() || state.attempt->Kills(self_)) return End(now, out);
  if (!attempt_.has_value() || attempt_->id != state.attempt->id) {
    Begin(now, *state.attempt, out);
  } else if (state.attempt->filling && !attempt_->filling) {
    attempt_ = state.attempt;
    // It may have been told in between that there was no attempt, and follow the dead again.
    for (Replayer* replayer : DeadStreams()) replayer->Stop();
    phase_ = Phase::kSettling;
    next_.reset();
  }
  Advance(now, out);
}

// A region that is alive has taken part in every takeover, and was told of each before it answered
// to the next one.
void TakeoverParticipant::Heard(const Takeover& takeover, Outbox* out) {
  if (takeover.number <= known_->count()) return;
  if (takeover.number > known_->count() + 1) return StopForGood(takeover, out);
  Learn(takeover, out);
}

// False when it is not known now: it comes again, or the region stops.
bool TakeoverParticipant::Learn(const Takeover& takeover, Outbox* out) {
  core::Takeovers next = *known_;
  const core::Status follows = next.Learn(takeover);
  CHECK(follows.ok(), "takeovers are committed one after the other", follows);
  core::WriteBatch batch;
  batch.Put(core::TakeoversKey(), core::EncodeTakeovers(next));
  batch.Delete(core::FreezeKey());
  const bool written = store_->Write(batch).ok();
  if (takeover.Kills(self_)) {
    StopForGood(takeover, out);
    return false;
  }
  for (Replayer* replayer : replayers_) {
    const core::StreamId stream = replayer->stream();
    if (!takeover.Kills(stream.incarnation())) continue;
    replayer->Stop();
    if (replayer->applied() == takeover.CutOf(stream)) continue;
    const bool beyond = replayer->applied() > takeover.CutOf(stream);
    out->Stop(
        fmt::format("failover {} cuts stream {} at entry {}, but this region has applied {} {}: "
                    "its row store is not the one that took part, so it needs a bootstrap",
                    takeover.number, stream, takeover.CutOf(stream),
                    beyond ? "more, up to" : "only", replayer->applied()));
    return false;
  }
  if (!written) return false;
  *known_ = std::move(next);
  attempt_.reset();
  phase_ = Phase::kIdle;
  next_.reset();
  out->Tell("takeover_known", fmt::format("number={} heir={}", takeover.number, takeover.heir));
  return true;
}

void TakeoverParticipant::StopForGood(const Takeover& takeover, Outbox* out) {
  out->Stop(fmt::format(
      "this region, incarnation {}, was declared dead by failover {}, and its successor is "
      "incarnation {}; it stops permanently, and its machines can rejoin as a new incarnation",
      self_, takeover.number, takeover.heir));
}

// ---- an attempt

void TakeoverParticipant::Begin(Instant now, const TakeoverAttempt& attempt, Outbox* out) {
  End(now, out);
  attempt_ = attempt;
  phase_ = Phase::kDraining;
  drained_ = Positions();
  drain_until_ = now + options_.drain_max;
  next_ = QuietAt(now);
  out->Tell("takeover_attempt", fmt::format("attempt={} heir={}", attempt.id, attempt.heir));
  if (!attempt.filling) return;
  // The others are through with that.
  for (Replayer* replayer : DeadStreams()) replayer->Stop();
  phase_ = Phase::kSettling;
  next_.reset();
}

Instant TakeoverParticipant::QuietAt(Instant now) const {
  Instant heard{};
  for (const Replayer* replayer : DeadStreams()) {
    heard = std::max(heard, replayer->Lag().heard.value_or(now));
  }
  const Instant latest = now + std::min(options_.quiet, options_.drain_max);
  return std::clamp(heard + kReplicasOfAGroup * options_.quiet, now, latest);
}

void TakeoverParticipant::End(Instant now, Outbox* out) {
  if (!attempt_.has_value()) return;
  core::WriteBatch batch;
  batch.Delete(core::FreezeKey());
  // Else the next life is frozen until it is told as much.
  (void)store_->Write(batch).ok();
  for (Replayer* replayer : DeadStreams()) replayer->Resume(now, out);
  attempt_.reset();
  phase_ = Phase::kIdle;
  next_.reset();
}

void TakeoverParticipant::Advance(Instant now, Outbox* out) {
  if (phase_ == Phase::kDraining) {
    std::vector<Cut> positions = Positions();
    if (positions != drained_) {
      drained_ = std::move(positions);
      next_ = std::min(now + options_.quiet, drain_until_);
    }
    if (now < *next_) return;
    if (!CanBeCompleted()) {
      next_ = now + options_.quiet;
      return;
    }
    for (Replayer* replayer : DeadStreams()) replayer->Stop();
    phase_ = Phase::kSettling;
    next_.reset();
  }
  if (phase_ == Phase::kSettling) Settle(now, out);
  if (phase_ != Phase::kTelling || now < *next_) return;
  next_ = now + options_.tell_every;
  if (attempt_->filling) {
    out->Confirm(attempt_->id);
  } else {
    out->Answer({attempt_->id, Positions()});
  }
}

// Whose snapshot it was has answered for all that was in it, if it takes part.
bool TakeoverParticipant::CanBeCompleted() const {
  const std::vector<Incarnation> peers = Peers();
  if (peers.empty()) return true;  // there are no others
  const std::vector<Replayer*> dead = DeadStreams();
  return std::all_of(dead.begin(), dead.end(), [&](const Replayer* one) {
    return !one->lacks_relay() ||
           std::find(peers.begin(), peers.end(), one->snapshot_from()) != peers.end();
  });
}

void TakeoverParticipant::Settle(Instant now, Outbox* out) {
  const std::vector<Replayer*> dead = DeadStreams();
  if (attempt_->filling) {
    const Takeover cuts{0, attempt_->dead, attempt_->heir, attempt_->cuts};
    for (Replayer* replayer : dead) replayer->FillTo(cuts.CutOf(replayer->stream()), Peers(), out);
  }
  const bool settled =
      std::all_of(dead.begin(), dead.end(), [](const auto* one) { return one->settled(); });
  if (!settled) return;
  if (!Missing().empty() && !HOMEPORT_PLANTED("confirms-unfilled")) return;
  core::WriteBatch batch;
  batch.Put(core::FreezeKey(), core::EncodeTakeoverAttempt(*attempt_));
  if (!HOMEPORT_PLANTED("freeze-forgotten") && !store_->Write(batch).ok()) {
    next_ = now + kWriteAgainAfter;
    return;
  }
  phase_ = Phase::kFlushing;
  flush_under_way_ = false;
  next_.reset();
  if (!HOMEPORT_PLANTED("answers-unflushed")) return;
  phase_ = Phase::kTelling;
  next_ = now;
}

void TakeoverParticipant::FlushBegins() {
  flush_under_way_ = phase_ == Phase::kFlushing;
}

void TakeoverParticipant::Flushed(Instant now, bool ok, Outbox* out) {
  if (!std::exchange(flush_under_way_, false) || !ok || phase_ != Phase::kFlushing) return;
  phase_ = Phase::kTelling;
  next_ = now;
  Advance(now, out);
}

// ---- state

std::vector<Replayer*> TakeoverParticipant::DeadStreams() const {
  std::vector<Replayer*> dead;
  for (Replayer* replayer : replayers_) {
    if (attempt_->Kills(replayer->stream().incarnation())) dead.push_back(replayer);
  }
  return dead;
}

std::vector<Cut> TakeoverParticipant::Positions() const {
  std::vector<Cut> positions;
  for (const Replayer* replayer : DeadStreams()) {
    positions.push_back({replayer->stream(), replayer->applied()});
  }
  return positions;
}

std::vector<Cut> TakeoverParticipant::Missing() const {
  std::vector<Cut> missing;
  if (!attempt_.has_value() || !attempt_->filling) return missing;
  const Takeover cuts{0, attempt_->dead, attempt_->heir, attempt_->cuts};
  for (const Cut& position : Positions()) {
    if (position.last < cuts.CutOf(position.stream)) missing.push_back(position);
  }
  return missing;
}

std::vector<Incarnation> TakeoverParticipant::Peers() const {
  std::vector<Incarnation> peers;
  for (const Incarnation region : regions_) {
    if (region != self_ && !attempt_->Kills(region) && !known_->IsDead(region)) {
      peers.push_back(region);
    }
  }
  return peers;
}

std::optional<Instant> TakeoverParticipant::NextDeadline() const {
  return next_;
}

TakeoverStatus TakeoverParticipant::Status() const {
  TakeoverStatus status;
  status.known = known_->count();
  if (!attempt_.has_value()) return status;
  status.attempt = attempt_->id;
  status.dead = attempt_->dead;
  status.missing = Missing();
  switch (phase_) {
    case Phase::kIdle:
    case Phase::kTelling:
      break;
    case Phase::kDraining:
      status.waits_for =
          CanBeCompleted()
              ? "the entries that the failed regions' replicas still serve"
              : "entries that its snapshot covered and that only the failed regions may have";
      break;
    case Phase::kSettling:
      status.waits_for = status.missing.empty()
                             ? "the received entries to be applied"
                             : "the failed regions' entries that other regions have";
      break;
    case Phase::kFlushing:
      status.waits_for = "its row store to be flushed to disk";
      break;
  }
  return status;
}

}  // namespace homeport::replicator
