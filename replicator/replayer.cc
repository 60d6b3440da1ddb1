#include "replicator/replayer.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <variant>

#include "core/check.h"
#include "core/format.h"
#include "core/messaging/entries/entry_bytes.h"
#include "core/messaging/failover/region_snapshot.h"
#include "core/messaging/model/keys.h"
#include "quorum_queue/protocol/codec.h"

namespace homeport::replicator {

namespace qq = quorum_queue;

namespace {

// Of what comes out of the relay log: it is on disk already.
constexpr uint64_t kOnDisk = 0;
// Sessions of one reader; the next begins after them.
constexpr uint64_t kSessionsPerReader = uint64_t{1} << 24;
// Between two rounds of asking all peers for what none had.
constexpr core::Duration kFetchAgainAfter = std::chrono::milliseconds(500);

}  // namespace

void ExtendEnd(const qq::EntryRun& run, RelayEnd* end) {
  const Seq last = run.first + run.count() - 1;
  if (last <= end->last) return;
  if (run.epoch != end->epoch) end->by_others = end->last;
  end->epoch = run.epoch;
  end->last = last;
}

Replayer::Replayer(ReplayerOptions options, core::Store* store)
    : options_(options),
      store_(store),
      applier_(options.stream, options.context, store, options.is_fed),
      snapshot_from_(core::UnrelayedFrom(*store, options.stream)),
      end_(options.relay),
      received_(applier_.applied()),
      unrelayed_(core::UnrelayedThrough(*store, options.stream)),
      replicas_(options.replicas),
      session_base_(options.session_base) {}

void Replayer::Start(Instant now, Outbox* out) {
  if (options_.is_fed) {
    relay_done_ = true;
    return;
  }
  if (!stopped_ && options_.relay.last < unrelayed_) {
    received_ = options_.relay.last;
    Follow(now, out);
    return;
  }
  if (options_.relay.last <= applier_.applied()) {
    Follow(now, out);
    return;
  }
  loading_ = true;
  out->Load(options_.stream, received_ + 1);
}

void Replayer::Follow(Instant now, Outbox* out) {
  relay_done_ = true;
  if (stopped_) return Fetch(out);
  qq::ReaderOptions reader;
  reader.stream = options_.stream;
  reader.session_base = std::exchange(session_base_, session_base_ + kSessionsPerReader);
  reader.from = received_ + 1;
  reader.replicas = static_cast<uint8_t>(replicas_.size());
  reader.credit_bytes = options_.reader_credit_bytes;
  reader.compress = true;
  reader_ = std::make_unique<qq::Reader>(reader);
  held_nowhere_.reset();
  paused_ = false;
  StepReader(now, qq::ReaderTick{}, out);
}

void Replayer::SetReplicas(Instant now, std::vector<uint8_t> replicas, Outbox* out) {
  if (replicas == replicas_) return;
  replicas_ = std::move(replicas);
  if (reader_ == nullptr || needs_bootstrap()) return;
  Follow(now, out);  // what the reader before was sent and has not got comes again
}

void Replayer::Loaded(Instant now, qq::EntryRun run, Outbox* out) {
  CHECK(loading_, "the relay log is asked before it answers", options_.stream);
  loading_ = false;
  if (run.empty()) {
    Follow(now, out);
    return;
  }
  CHECK(run.first == received_ + 1, "the relay log gives what was asked for", options_.stream,
        run.first, received_);
  received_ = run.last();
  waiting_.Push(kOnDisk, std::move(run));
}

void Replayer::Feed(qq::EntryRun run) {
  CHECK(options_.is_fed, "a replayer that pulls is not fed", options_.stream);
  ExtendEnd(run, &end_);
  if (run.empty() || run.last() <= received_) return;
  CHECK(run.first <= received_ + 1, "a relay stream has no gap above what is applied",
        options_.stream, run.first, received_);
  if (run.first <= received_) run = qq::SliceRun(run, received_ + 1, run.last() - received_);
  received_ = run.last();
  waiting_.Push(kOnDisk, std::move(run));
}

void Replayer::Answer(Instant now, uint8_t replica, qq::ReadAnswer answer, Outbox* out) {
  const std::optional<uint8_t> at = IndexIn(replicas_, replica);
  if (reader_ == nullptr || !at.has_value()) return;  // of an earlier life, or of a group that went
  StepReader(now, qq::ReadAnswerReceived{*at, std::move(answer)}, out);
}

void Replayer::ReadNotSent(Instant now, const qq::ReadNotSent& event, Outbox* out) {
  if (reader_ != nullptr) StepReader(now, event, out);
}

void Replayer::StepReader(Instant now, qq::ReaderEvent event, Outbox* out) {
  effects_.clear();
  reader_->Step(now, std::move(event), &effects_);
  bool goes_on_later = false;
  for (qq::ReaderEffect& effect : effects_) {
    if (auto* send = std::get_if<qq::SendRead>(&effect)) {
      out->Send(options_.stream.incarnation(), replicas_[send->replica], std::move(send->read));
    } else if (auto* deliver = std::get_if<qq::DeliverEffect>(&effect)) {
      held_nowhere_.reset();
      Take(std::move(deliver->run), out);
    } else if (auto* trimmed = std::get_if<qq::TrimmedEffect>(&effect);
               trimmed != nullptr && trimmed->first <= applier_.applied() + 1) {
      // Only the relay log lacks them, and every region has them.
      received_ = trimmed->first - 1;
      waiting_ = RunQueue();
      goes_on_later = true;
    } else if (trimmed != nullptr) {
      begins_at_ = trimmed->first;
      out->Warn("needs_bootstrap", fmt::format("stream={} applied={} first={}", options_.stream,
                                               applier_.applied(), trimmed->first));
    } else if (auto* lost = std::get_if<qq::HeldNowhereEffect>(&effect)) {
      held_nowhere_ = lost->seq;
      out->Warn("held_nowhere", fmt::format("stream={} seq={}", options_.stream, lost->seq));
    }
  }
  if (goes_on_later) return Follow(now, out);
  PauseOrResume(now, out);
}

// What comes from elsewhere: first into the relay log.
void Replayer::Take(qq::EntryRun run, Outbox* out) {
  CHECK(run.first == received_ + 1, "each entry is received once, in order", options_.stream,
        run.first, received_);
  received_ = run.last();
  ExtendEnd(run, &end_);
  out->stats().bytes_replayed += run.body.size();
  const uint64_t token = out->AppendToRelay(options_.stream, run);
  waiting_.Push(token, std::move(run));
}

// ---- takeover

void Replayer::Stop() {
  stopped_ = true;
  if (reader_ != nullptr) heard_of_ = std::max(heard_of_, reader_->Status().committed);
  reader_.reset();
  paused_ = false;
  if (received_ >= applier_.applied()) return;
  // What only the relay log lacks is not looked for now.
  received_ = applier_.applied();
  waiting_ = RunQueue();
}

void Replayer::FillTo(Seq cut, std::vector<Incarnation> peers, Outbox* out) {
  CHECK(stopped_, "only what is not pulled any more is filled", options_.stream);
  if (cut != cut_ || peers != peers_) {
    cut_ = cut;
    peers_ = std::move(peers);
    next_peer_ = 0;
    fetch_at_.reset();
  }
  Fetch(out);
}

// One question at a time, however often it is called.
void Replayer::Fetch(Outbox* out) {
  if (!stopped_ || !relay_done_ || fetching_ || fetch_at_.has_value()) return;
  if (received_ >= cut_ || peers_.empty()) return;
  if (waiting_.bytes() > options_.waiting_bytes_max) return;
  fetching_ = true;
  out->Fetch(peers_[next_peer_], options_.stream, received_ + 1);
}

void Replayer::Fetched(Instant now, Seq from, qq::EntryRun run, Outbox* out) {
  if (!fetching_) return;  // of what was asked before it was resumed
  fetching_ = false;
  if (!stopped_) return;
  const bool useful = from == received_ + 1 && !run.empty() && run.first == from && from <= cut_;
  if (useful) {
    Take(qq::SliceRun(run, from, std::min(run.last(), cut_) - from + 1), out);
  } else if (!peers_.empty()) {
    next_peer_ = (next_peer_ + 1) % peers_.size();
    if (next_peer_ == 0) fetch_at_ = now + kFetchAgainAfter;
  }
  Fetch(out);
}

void Replayer::Resume(Instant now, Outbox* out) {
  if (!stopped_) return;
  stopped_ = false;
  cut_ = Seq(0);
  peers_.clear();
  fetch_at_.reset();
  if (end_.last < unrelayed_) received_ = end_.last;  // as at the start
  if (relay_done_) Follow(now, out);
}

// Resumes at half, so that credit is not given in crumbs.
void Replayer::PauseOrResume(Instant now, Outbox* out) {
  if (reader_ == nullptr) return;
  const uint64_t bytes_max = paused_ ? options_.waiting_bytes_max / 2 : options_.waiting_bytes_max;
  const bool pause = applier_.blocked() || waiting_.bytes() > bytes_max;
  if (pause == paused_) return;
  paused_ = pause;
  StepReader(now, qq::PauseReader{pause}, out);
}

uint64_t Replayer::ApplySome(Instant now, uint64_t persisted, uint64_t bytes_max, Outbox* out) {
  uint64_t bytes = 0;
  while (!waiting_.empty() && waiting_.token() <= persisted && bytes < bytes_max) {
    if (waiting_.seq() <= applier_.applied()) {  // the relay log lacked it, the store has it
      bytes += core::EntryBytes(waiting_.payload()) + 1;
      waiting_.Pop();
      continue;
    }
    CHECK(waiting_.seq() == applier_.applied() + 1, "entries are applied in order", options_.stream,
          waiting_.seq(), applier_.applied());
    const uint64_t size = core::EntryBytes(waiting_.payload());
    if (!applier_.Apply(now, waiting_.payload(), out)) break;
    waiting_.Pop();
    bytes += size + 1;  // an empty entry is work, too
  }
  if (lacks_relay()) LookAtUnrelayed();
  if (!relay_done_ && waiting_.empty() && !loading_) {
    loading_ = true;
    out->Load(options_.stream, received_ + 1);
  }
  PauseOrResume(now, out);
  Fetch(out);
  return bytes;
}

void Replayer::LookAtUnrelayed() {
  // Nobody asks for what a dead region wrote: all have it up to the cut.
  const core::Takeovers* known = options_.context.takeovers;
  const bool is_dead = known != nullptr && known->IsDead(options_.stream.incarnation());
  if (stopped_ && !is_dead) return;
  if ((options_.is_fed && !is_dead ? end_.last : received_) < unrelayed_) return;
  if (!waiting_.empty() && waiting_.seq() <= unrelayed_) return;  // not on disk yet
  core::WriteBatch batch;
  batch.Delete(core::UnrelayedKey(options_.stream));
  if (store_->Write(batch).ok()) unrelayed_ = Seq(0);
}

void Replayer::Tick(Instant now, uint64_t persisted, Outbox* out) {
  if (applier_.blocked()) ApplySome(now, persisted, 1, out);
  if (reader_ != nullptr) StepReader(now, qq::ReaderTick{}, out);
  if (fetch_at_.has_value() && *fetch_at_ <= now) {
    fetch_at_.reset();
    Fetch(out);
  }
}

std::optional<Instant> Replayer::NextDeadline() const {
  std::optional<Instant> first = applier_.NextDeadline();
  const auto add = [&](std::optional<Instant> deadline) {
    if (deadline.has_value() && (!first.has_value() || *deadline < *first)) first = deadline;
  };
  add(fetch_at_);
  if (reader_ != nullptr) add(reader_->NextDeadline());
  return first;
}

bool Replayer::needs_bootstrap() const {
  if (!begins_at_.has_value() || received_ + 1 >= *begins_at_) return false;
  const core::Takeovers* known = options_.context.takeovers;
  return known == nullptr || received_ < known->CutOf(options_.stream);
}

StreamLag Replayer::Lag() const {
  StreamLag lag;
  lag.stream = options_.stream;
  lag.applied = applier_.applied();
  lag.received = end_;
  lag.store_error = applier_.store_error();
  lag.committed = std::max({received_, options_.relay.last, heard_of_});
  if (reader_ != nullptr) {
    const qq::ReaderStatus reader = reader_->Status();
    lag.committed = std::max(lag.committed, reader.committed);
    lag.heard = reader.heard;
  }
  lag.applied_written_at = applier_.written_at();
  if (needs_bootstrap()) lag.begins_at = begins_at_;
  lag.held_nowhere = held_nowhere_;
  return lag;
}

}  // namespace homeport::replicator
