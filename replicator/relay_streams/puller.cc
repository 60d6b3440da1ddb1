#include "replicator/relay_streams/puller.h"

#include <fmt/format.h>

#include <algorithm>
#include <variant>

#include "core/format.h"
#include "core/messaging/entries/entry.h"
#include "core/messaging/failover/region_snapshot.h"
#include "quorum_queue/protocol/codec.h"
#include "replicator/relay_streams/deadlines.h"

namespace homeport::replicator {

namespace qq = quorum_queue;

namespace {

constexpr uint64_t kSessionsPerReader = uint64_t{1} << 24;
constexpr core::Duration kFetchAgainAfter = std::chrono::milliseconds(500);

}  // namespace

Puller::Puller(PullerOptions options, const core::StoreView* store)
    : options_(std::move(options)), store_(store) {}

Seq Puller::applied() const {
  return core::AppliedSeq(*store_, options_.stream);
}

bool Puller::LacksSnapshotEntries() const {
  return pulled_ < core::UnrelayedThrough(*store_, options_.stream);
}

void Puller::Reset(Seq relayed) {
  Stop();
  runs_.clear();
  pulled_ = relayed;
}

void Puller::Stop() {
  reader_.reset();
  seems_to_begin_at_.reset();
  begins_at_.reset();
  held_nowhere_.reset();
  cut_ = Seq(0);
  fetch_at_.reset();
}

void Puller::Yield(qq::EntryRun run) {
  pulled_ = std::max(pulled_, run.first + run.count() - 1);
  runs_.push_back(std::move(run));
}

// ---- The local relay log.

void Puller::Import(Outbox* out) {
  if (is_loading_ || is_paused_) return;
  is_loading_ = true;
  out->Load(options_.stream, std::max(pulled_ + 1, options_.local_log.first));
}

void Puller::Loaded(qq::EntryRun run, Outbox* out) {
  is_loading_ = false;
  if (run.empty()) {
    out->Stop(fmt::format("the relay log of stream {} ends before entry {}", options_.stream,
                          options_.local_log.last));
  } else if (run.first == std::max(pulled_ + 1, options_.local_log.first)) {
    Yield(std::move(run));  // Otherwise it was requested before the last Reset.
  }
}

// ---- The home.

void Puller::Follow(Instant now, Outbox* out) {
  if (reader_ != nullptr) return;
  Stop();
  qq::ReaderOptions reader;
  reader.stream = options_.stream;
  reader.session_base = options_.session_base;
  options_.session_base += kSessionsPerReader;
  // Other regions may need the entries that this one got as a snapshot, so they are pulled too.
  reader.from = (LacksSnapshotEntries() ? pulled_ : std::max(pulled_, applied())) + 1;
  reader.replicas = static_cast<uint8_t>(options_.replicas.size());
  reader.credit_bytes = options_.reader_credit_bytes;
  reader.compress = true;
  reader_ = std::make_unique<qq::Reader>(reader);
  StepReader(now, qq::PauseReader{is_paused_}, out);
}

void Puller::SetReplicas(std::vector<uint8_t> replicas) {
  if (replicas == options_.replicas) return;
  options_.replicas = std::move(replicas);
  reader_.reset();
}

void Puller::SetPaused(Instant now, bool paused, Outbox* out) {
  if (std::exchange(is_paused_, paused) == paused || reader_ == nullptr) return;
  StepReader(now, qq::PauseReader{paused}, out);
}

void Puller::Answer(Instant now, uint8_t replica, qq::ReadAnswer answer, Outbox* out) {
  const std::optional<uint8_t> at = IndexIn(options_.replicas, replica);
  if (reader_ != nullptr && at)
    StepReader(now, qq::ReadAnswerReceived{*at, std::move(answer)}, out);
}

void Puller::ReadNotSent(Instant now, const qq::ReadNotSent& event, Outbox* out) {
  if (reader_ != nullptr) StepReader(now, event, out);
}

void Puller::StepReader(Instant now, qq::ReaderEvent event, Outbox* out) {
  std::vector<qq::ReaderEffect> effects;
  reader_->Step(now, std::move(event), &effects);
  home_committed_ = std::max(home_committed_, reader_->Status().committed);
  for (qq::ReaderEffect& effect : effects) {
    if (const auto* send = std::get_if<qq::SendRead>(&effect)) {
      out->Send(options_.stream.incarnation(), options_.replicas[send->replica], send->read);
    } else if (auto* deliver = std::get_if<qq::DeliverEffect>(&effect)) {
      held_nowhere_.reset();
      Yield(std::move(deliver->run));
    } else if (const auto* lost = std::get_if<qq::HeldNowhereEffect>(&effect)) {
      held_nowhere_ = lost->seq;
      out->Warn("held_nowhere", fmt::format("stream={} seq={}", options_.stream, lost->seq));
    } else if (const Seq first = std::get<qq::TrimmedEffect>(effect).first;
               first <= applied() + 1) {
      // Only snapshot entries are gone, and every region has those. The next Follow continues.
      Yield({first, {}, {}, {}});
      reader_.reset();
    } else {
      seems_to_begin_at_ = first;
    }
  }
}

void Puller::ConfirmGap(Outbox* out) {
  begins_at_ = std::exchange(seems_to_begin_at_, std::nullopt);
  if (!begins_at_) return;
  out->Warn("needs_bootstrap",
            fmt::format("stream={} applied={} first={}", options_.stream, applied(), *begins_at_));
}

// ---- Other regions.

void Puller::FillTo(Seq cut, const std::vector<Incarnation>& peers, Outbox* out) {
  reader_.reset();
  cut_ = cut;
  peers_ = peers.size();
  if (is_fetching_ || is_paused_ || fetch_at_ || peers.empty()) return;
  const Seq next = std::max(pulled_, applied()) + 1;
  if (next > cut) return;
  is_fetching_ = true;
  out->Fetch(peers[next_peer_ % peers_], options_.stream, next);
}

void Puller::Fetched(Instant now, const RelayFetched& fetched) {
  if (!std::exchange(is_fetching_, false) || cut_ == Seq(0) || peers_ == 0) return;
  const qq::EntryRun& run = fetched.run;
  const Seq next = std::max(pulled_, applied()) + 1;
  if (!run.empty() && run.first == next && next <= cut_) {
    Yield(qq::SliceRun(run, next, std::min(run.last(), cut_) - next + 1));
  } else if (++next_peer_ % peers_ == 0) {
    fetch_at_ = now + kFetchAgainAfter;
  }
}

void Puller::Tick(Instant now, Outbox* out) {
  if (reader_ != nullptr) StepReader(now, qq::ReaderTick{}, out);
  if (IsDue(fetch_at_, now)) fetch_at_.reset();
}

std::optional<Instant> Puller::heard() const {
  return reader_ != nullptr ? reader_->Status().heard : std::nullopt;
}

void Puller::AddTo(StreamLag* lag) const {
  lag->committed = std::max(lag->committed, home_committed_);
  lag->heard = heard();
  if (reader_ != nullptr) lag->begins_at = begins_at_;
  lag->held_nowhere = held_nowhere_;
}

std::optional<Instant> Puller::NextDeadline() const {
  return Earlier(fetch_at_, reader_ != nullptr ? reader_->NextDeadline() : std::nullopt);
}

}  // namespace homeport::replicator
