#include "replicator/shard_primary.h"

#include <fmt/format.h>

#include <algorithm>
#include <variant>

#include "core/check.h"
#include "core/config/config.h"
#include "core/format.h"
#include "core/messaging/entries/entry_bytes.h"
#include "core/messaging/failover/tail_entry.h"
#include "core/messaging/model/keys.h"
#include "core/messaging/model/rows.h"
#include "core/planted.h"

namespace homeport::replicator {

namespace qq = quorum_queue;
using core::Status;

namespace {

// Of entries as they are unpacked: other parts of the region get their turn.
constexpr uint64_t kCatchUpBytesPerTurn = 4 << 20;
constexpr uint64_t kTailBytesPerEntry = 1 << 20;
// The sessions of the readers that catch up are below these.
constexpr uint64_t kKeeperSessions = uint64_t{1} << 40;
constexpr uint64_t kTailSessions = uint64_t{1} << 41;
constexpr uint64_t kSessionsPerReader = uint64_t{1} << 24;
constexpr core::Duration kCommitOverdueAfter = std::chrono::seconds(3);

qq::WriterOptions WriterOptionsOf(const ShardPrimaryOptions& options) {
  qq::WriterOptions writer = options.writer;
  writer.stream = {options.self, options.shard};
  return writer;
}

std::set<Incarnation> OthersOf(const ShardPrimaryOptions& options) {
  std::set<Incarnation> others;
  for (const StreamId stream : options.streams) others.insert(stream.incarnation());
  others.erase(options.self);
  return others;
}

// People count the replicas of a region from 1, as their directories do.
std::string JoinReplicas(const std::vector<uint8_t>& numbers) {
  std::string text;
  for (const uint8_t number : numbers) {
    text += fmt::format("{}{}", text.empty() ? "" : ", ", number + 1);
  }
  return text;
}

}  // namespace

ShardPrimary::ShardPrimary(ShardPrimaryOptions options, core::Store* store, qq::Grant grant)
    : options_(std::move(options)),
      store_(store),
      replicas_(grant.groups),
      grant_(std::move(grant)),
      writer_(options_.is_member ? nullptr
                                 : std::make_unique<qq::Writer>(WriterOptionsOf(options_), grant_)),
      may_serve_(!options_.is_member),
      reading_slot_(options_.reading_slot),
      applier_(stream(), {options_.self, options_.shards, options_.takeovers, options_.pending},
               store, options_.is_member),
      applied_at_start_(applier_.applied()),
      sessions_(options_.session_base),
      commands_(options_.shard, options_.commands_queued_max, options_.command_timeout),
      others_(options_.others),
      keeper_(stream(), options_.shards, options_.session_base + kKeeperSessions,
              replicas_.InReadingOrder(options_.shard), store, OthersOf(options_)) {
  StartReader(applied_at_start_ + 1);
}

// ---- writer and reader

void ShardPrimary::StepWriter(Instant now, qq::WriterEvent event, Outbox* out) {
  if (writer_ == nullptr) return ApplyCommitted(now, out);
  writer_effects_.clear();
  writer_->Step(now, std::move(event), &writer_effects_);
  for (qq::WriterEffect& effect : writer_effects_) {
    if (auto* send = std::get_if<qq::SendToReplica>(&effect)) {
      out->Send(options_.self, replicas_.NumberOf(send->to), std::move(send->request));
    } else if (auto* opened = std::get_if<qq::OpenedEffect>(&effect)) {
      Opened(now, opened->open, out);
    } else if (auto* committed = std::get_if<qq::CommittedEffect>(&effect)) {
      committed_ = committed->committed;
      uncommitted_since_.reset();
      commit_is_overdue_ = false;
    } else if (auto* stopped = std::get_if<qq::StoppedEffect>(&effect)) {
      if (!options_.is_member) {
        out->Warn("fenced", fmt::format("stream={} by={}", stream(), stopped->by));
      }
      Lose(
          fmt::format("stream {} was fenced with writer epoch {}: either a replica's disk was "
                      "replaced (restart this daemon), or another daemon of this region is running",
                      stream(), stopped->by),
          out);
    }
  }
  ApplyCommitted(now, out);
}

void ShardPrimary::StepReader(Instant now, qq::ReaderEvent event, Outbox* out) {
  reader_effects_.clear();
  reader_->Step(now, std::move(event), &reader_effects_);
  for (qq::ReaderEffect& effect : reader_effects_) {
    if (auto* send = std::get_if<qq::SendRead>(&effect)) {
      const auto order = replicas_.InReadingOrder(options_.shard, reading_slot_);
      out->Send(options_.self, order[send->replica], std::move(send->read));
    } else if (auto* deliver = std::get_if<qq::DeliverEffect>(&effect)) {
      held_nowhere_.reset();
      catch_up_.Push(0, std::move(deliver->run));
    } else if (auto* trimmed = std::get_if<qq::TrimmedEffect>(&effect)) {
      trimmed_ = trimmed->first;
      out->Warn("needs_bootstrap", fmt::format("stream={} applied={} first={}", stream(),
                                               applier_.applied(), trimmed->first));
    } else if (auto* lost = std::get_if<qq::HeldNowhereEffect>(&effect)) {
      // Until a node has opened the stream, it may not know the newest replica group. The keeper
      // raises this alarm too.
      if (options_.is_member && !open_.has_value()) continue;
      held_nowhere_ = lost->seq;
      out->Warn("held_nowhere", fmt::format("stream={} seq={}", stream(), lost->seq));
    }
  }
  CatchUp(now, out);
  if (reader_ == nullptr || applier_.blocked() == reader_paused_) return;
  reader_paused_ = applier_.blocked();
  StepReader(now, qq::PauseReader{reader_paused_}, out);
}

void ShardPrimary::Opened(Instant now, Seq open, Outbox* out) {
  open_ = open;
  out->Tell("takeover_done",
            fmt::format("stream={} open={} applied={}", stream(), open, applier_.applied()));
  if (evaluator_ != nullptr) return Reopened(open, out);
  if (applied_at_start_ >= open) {
    // What is applied was committed, and a takeover finds all that was committed.
    out->Stop(fmt::format(
        "the row store has applied stream {} up to entry {}, but its replicas hold only {}: they "
        "lost committed entries, or the row store does not belong to them",
        stream(), applied_at_start_, open));
    return;
  }
  CatchUp(now, out);
}

// With nothing under way the writer before had committed all that it sent.
void ShardPrimary::Reopened(Seq open, Outbox* out) {
  if (open != applier_.applied() + 1) {
    Lose(fmt::format("stream {} was opened again at entry {} after entry {}: another process "
                     "became its writer in between",
                     stream(), open, applier_.applied()),
         out);
    return;
  }
  committed_ = open;
  in_flight_.push_back({open, "", 0, {}, {}, InFlight::Kind::kOpen});
}

void ShardPrimary::Lose(std::string why, Outbox* out) {
  if (!options_.is_member) return out->Stop(std::move(why));
  is_deposed_ = true;
  Stop("another node has become the primary", out);
}

void ShardPrimary::Promote(Instant now, qq::Grant grant, Outbox* out) {
  if (writer_ != nullptr) return Regrant(std::move(grant));
  StartWriter(now, std::move(grant), out);
}

void ShardPrimary::ReadAt(Instant now, const RegionReplicas& replicas, uint8_t slot, Outbox* out) {
  reading_slot_ = slot;
  if (writer_ == nullptr) replicas_ = replicas;
  if (reader_ == nullptr || stopped_) return;
  StartReader(reader_->Status().next);
  StepReader(now, qq::ReaderTick{}, out);
}

void ShardPrimary::StartReader(Seq from) {
  qq::ReaderOptions reader;
  reader.stream = stream();
  reader.session_base = std::exchange(sessions_, sessions_ + kSessionsPerReader);
  reader.from = from;
  reader.replicas = static_cast<uint8_t>(replicas_.InReadingOrder(options_.shard).size());
  reader.credit_bytes = options_.reader_credit_bytes;
  reader_ = std::make_unique<qq::Reader>(reader);
  reader_paused_ = false;
}

void ShardPrimary::Regrant(qq::Grant grant) {
  const qq::WriterEpoch newest = regrant_.has_value() ? regrant_->epoch : writer_->Status().epoch;
  if (!stopped_ && grant.epoch > newest) regrant_ = std::move(grant);
}

void ShardPrimary::UseIds(const core::IdRange& ids) {
  ids_ = ids;
  if (evaluator_ != nullptr) evaluator_->UseIds(ids_);
}

// While it catches up with its writer's Open the stream must not go on; before, and when it serves,
// it may.
void ShardPrimary::TakeOverIfRegranted(Instant now, Outbox* out) {
  if (!regrant_.has_value() || !in_flight_.empty()) return;
  if (open_.has_value() && evaluator_ == nullptr) return;
  // One that may have sent its Open must get it committed: it would stand before the next one's.
  const bool serves_again_soon = evaluator_ != nullptr && !open_.has_value();
  if (serves_again_soon && writer_->Status().phase != qq::WriterPhase::kFencing) return;
  qq::Grant grant = *std::exchange(regrant_, std::nullopt);
  out->Tell("regranted", fmt::format("stream={} epoch={}", stream(), grant.epoch));
  StartWriter(now, std::move(grant), out);
}

void ShardPrimary::StartWriter(Instant now, qq::Grant grant, Outbox* out) {
  grant_ = std::move(grant);
  replicas_ = RegionReplicas(grant_.groups);
  writer_ = std::make_unique<qq::Writer>(WriterOptionsOf(options_), grant_);
  open_.reset();
  trim_told_ = Seq(0);
  flush_ = false;
  keeper_.SetReplicas(now, replicas_.InReadingOrder(options_.shard), out);
  if (reader_ != nullptr) StartReader(reader_->Status().next);
  StepWriter(now, qq::WriterTick{}, out);
  if (reader_ != nullptr) StepReader(now, qq::ReaderTick{}, out);
}

// ---- catching up

void ShardPrimary::CatchUp(Instant now, Outbox* out) {
  if (reader_ == nullptr || stopped_) return;
  uint64_t bytes = 0;
  while (!catch_up_.empty() && !(open_.has_value() && applier_.applied() >= *open_)) {
    if (bytes >= kCatchUpBytesPerTurn) return;
    bytes += core::EntryBytes(catch_up_.payload()) + 1;
    CHECK(catch_up_.seq() == applier_.applied() + 1, "a reader delivers each entry once, in order",
          catch_up_.seq(), applier_.applied());
    if (!applier_.Apply(now, catch_up_.payload(), out)) return;
    catch_up_.Pop();
  }
  if (!open_.has_value() || applier_.applied() < *open_) return;
  if (applier_.applied() > *open_ || !catch_up_.empty()) {
    Lose(fmt::format("stream {} has new entries after this process opened it at entry {}: another "
                     "process has become its writer",
                     stream(), *open_),
         out);
    return;
  }
  reader_.reset();
  awaited_.emplace();
  for (const StreamId source : options_.streams) {
    Seq used = core::ConsumedSeq(*store_, options_.self, source, options_.shard);
    const Seq needed(core::ReadNumber(*store_, core::NeededKey(options_.shard, source)));
    const bool planted = HOMEPORT_PLANTED("serves-after-restart");
    if (!planted) used = std::max(used, needed);
    if (used > core::AppliedSeq(*store_, source)) awaited_->push_back({source, used});
  }
  BecomeReady(out);
}

void ShardPrimary::BecomeReady(Outbox* out) {
  std::erase_if(*awaited_, [&](const Awaited& awaited) {
    const Seq applied = core::AppliedSeq(*store_, awaited.stream);
    // Of the dead nothing comes beyond a cut.
    return applied >= awaited.seq ||
           (options_.takeovers != nullptr && applied >= options_.takeovers->CutOf(awaited.stream));
  });
  if (!awaited_->empty() || !may_serve_) return;
  StartEvaluating();
  last_tail_ = applier_.applied();  // perhaps: an earlier life did not write that down
  out->Tell("shard_ready", fmt::format("stream={} pending={}", stream(), pending_count_));
}

// As of what is applied. REQUIRES: nothing is under way.
void ShardPrimary::StartEvaluating() {
  acts_by_ = core::ActingBy(*store_, options_.shard);
  const core::EvaluatorOptions options{options_.self, options_.shard, options_.shards,
                                       options_.messaging, options_.clock};
  evaluator_ = std::make_unique<core::Evaluator>(options, store_);
  evaluator_->UseIds(ids_);
  sweep_.reset();  // a takeover gives it more to look at
  sweep_due_ = false;
  std::set<Incarnation> roles;
  for (const StreamId source : options_.streams) {
    if (acts_by_.HeirOf(source.incarnation()) == options_.self) roles.insert(source.incarnation());
  }
  if (HOMEPORT_PLANTED("roles-ignored")) {
    roles = {options_.self};
  }
  sources_.clear();
  pending_count_ = 0;
  pending_bytes_ = stored_pending_bytes_ = 0;
  for (const Incarnation role : roles) {
    const bool own = role == options_.self;
    // The intents of entries just applied are still on their way here, even if a later one consumed
    // them.
    for (const StreamId source : options_.streams) {
      sources_[{own ? Incarnation() : role, source}].through =
          core::ReadCursor(*store_, role, source, options_.shard);
    }
    for (core::PendingIntent& intent : own ? core::LoadPending(*store_, options_.shard)
                                           : core::LoadRolePending(*store_, options_.shard, role)) {
      AddPending(std::move(intent));
    }
  }
  // One that is read already goes on: nothing is under way, so the store has come just as far.
  for (const StreamId source : options_.streams) {
    const Incarnation dead = source.incarnation();
    if (source.shard() != options_.shard || !acts_by_.IsDead(dead) || !roles.contains(dead)) {
      continue;
    }
    const auto replicas = others_.find(dead);
    if (replicas == others_.end()) continue;
    tails_.try_emplace(source, source, replicas->second.InReadingOrder(options_.shard),
                       options_.session_base + kTailSessions);
  }
  arriving_later_.clear();
  const std::vector<core::Uin> arriving = core::LoadArriving(*store_, options_.shard);
  arriving_.assign(arriving.begin(), arriving.end());
  const std::vector<core::Uin> parked =
      core::LoadParkedTargets(*store_, options_.shard, options_.self);
  unpark_.assign(parked.begin(), parked.end());
}

// Reads on this node, also those of other shards' primaries, resolve homes by the row that the
// primary writes in ActByTakeovers. That row is in no entry, so a follower writes it too.
void ShardPrimary::FollowTakeovers() {
  const core::Takeovers* known = options_.takeovers;
  if (known == nullptr || known->count() == followed_takeovers_) return;
  const uint32_t acts_by = core::ActingBy(*store_, options_.shard).count();
  const uint32_t may = core::MayActBy(*known, options_.self, acts_by);
  if (may > acts_by) {
    core::WriteBatch batch;
    batch.Put(core::ActsByKey(options_.shard), core::EncodeNumber(may));
    if (!store_->Write(batch).ok()) return;  // A later iteration tries again.
  }
  followed_takeovers_ = may;
}

// Between two entries, with nothing under way: what is evaluated is judged by one state of things.
// Where this region is the heir, its stream says so first.
void ShardPrimary::ActByTakeovers(core::WallMs wall, Outbox* out) {
  if (!HasNewTakeovers() || !in_flight_.empty() || !open_.has_value() || regrant_.has_value()) {
    return;
  }
  const core::Takeovers& known = *options_.takeovers;
  const uint32_t may = core::MayActBy(known, options_.self, acts_by_.count());
  if (may > acts_by_.count()) {
    core::WriteBatch batch;
    batch.Put(core::ActsByKey(options_.shard), core::EncodeNumber(may));
    if (!store_->Write(batch).ok()) return;  // a full disk: in a later turn
    StartEvaluating();
  }
  if (may == known.count()) return;
  in_flight_.push_back({Seq(0),
                        core::EncodeTakeoverEntry(known.all()[may], wall),
                        0,
                        {},
                        {},
                        InFlight::Kind::kTakeover});
  in_flight_bytes_ += in_flight_.back().payload.size();
  SubmitLast(out);
}

// ---- what the dead had beyond their cuts

void ShardPrimary::ReadTails(Instant now, Outbox* out) {
  for (auto& [stream, tail] : tails_) {
    if (tail.idle()) {
      tail.ReadFrom(now, core::ReconciledThrough(*store_, acts_by_, stream) + 1, out);
    }
    tail.GoOn(now, out);
  }
}

void ShardPrimary::SettleTails(Instant now, Outbox* out) {
  const auto lives_elsewhere = [&](StreamId one) {
    return one.incarnation() != options_.self && !acts_by_.IsDead(one.incarnation());
  };
  for (auto& [stream, tail] : tails_) {
    if (tail.is_settling() && ready() && HasConsumedTails()) {
      const bool is_alone = std::ranges::none_of(options_.streams, lives_elsewhere);
      tail.Settled(now, is_alone ? Seq(0) : applier_.applied());
    }
    tail.Spread(now, trim_, out);
  }
}

// Of the news that are for this shard, as those of rows are.
bool ShardPrimary::HasConsumedTails() const {
  if (std::ranges::any_of(in_flight_, &InFlight::has_tail)) return false;
  std::map<StreamId, Seq> unconsumed;
  AddUnconsumed(&unconsumed);
  const auto own = unconsumed.find(stream());
  return own == unconsumed.end() || own->second > last_tail_;
}

bool ShardPrimary::HoldsTailsOf(Incarnation dead) const {
  const auto tail = tails_.find({dead, options_.shard});
  return tail == tails_.end() || tail->second.holds_others();
}

void ShardPrimary::HoldTailOf(Incarnation dead, bool held) {
  const auto tail = tails_.find({dead, options_.shard});
  if (tail != tails_.end()) tail->second.Hold(held);
}

void ShardPrimary::TailAnswer(Instant now, StreamId stream, uint8_t replica, qq::ReadAnswer answer,
                              Outbox* out) {
  const auto tail = tails_.find(stream);
  if (tail != tails_.end() && !stopped_) tail->second.Answer(now, replica, std::move(answer), out);
}

void ShardPrimary::SetTailReplicas(Instant now, StreamId stream, const RegionReplicas& replicas,
                                   Outbox* out) {
  others_.insert_or_assign(stream.incarnation(), replicas);
  const auto tail = tails_.find(stream);
  if (tail == tails_.end()) return;
  tail->second.SetReplicas(now, replicas.InReadingOrder(options_.shard), out);
}

bool ShardPrimary::ReconcileTails(uint64_t bytes_max, Outbox* out) {
  bool has_tail = false;
  uint64_t read_bytes = 0;
  for (auto& [stream, tail] : tails_) {
    while (!tail.empty() && evaluator_->draft_bytes() < bytes_max &&
           read_bytes < kTailBytesPerEntry) {
      const TailReader::Next next = tail.Take();
      read_bytes += next.read_bytes;
      if (next.is_preview && next.payload.empty()) continue;
      const core::Status read = evaluator_->Reconcile(stream, next.through, next.payload);
      if (!read.ok()) {
        out->Warn("tail_unreadable",
                  fmt::format("stream={} seq={} why={}", stream, next.through, read.message()));
        tail.End();
        break;
      }
      if (!next.is_preview) ++out->stats().tail_entries;
      has_tail = true;
    }
  }
  return has_tail;
}

std::vector<TailStatus> ShardPrimary::Tails(std::optional<Seq> unconsumed) const {
  const bool is_under_way = unconsumed.has_value() && *unconsumed <= last_tail_;
  std::vector<TailStatus> tails;
  for (const auto& [stream, tail] : tails_) {
    Seq through = core::ReconciledThrough(*store_, acts_by_, stream);
    if (is_under_way && through > acts_by_.CutOf(stream)) through = Seq(through.value() - 1);
    tails.push_back({stream, through, tail.committed()});
  }
  return tails;
}

// ---- events

void ShardPrimary::Answer(Instant now, uint8_t replica, qq::ReplicaAnswer answer, Outbox* out) {
  if (stopped_) return;
  heard_ = now;
  if (auto* read = std::get_if<qq::ReadAnswer>(&answer)) {
    // After catching up, what the last reader asked for may still arrive.
    if (reader_ != nullptr) {
      const auto at = IndexIn(replicas_.InReadingOrder(options_.shard, reading_slot_), replica);
      if (at.has_value()) StepReader(now, qq::ReadAnswerReceived{*at, std::move(*read)}, out);
    } else {
      keeper_.Answer(now, replica, std::move(*read), out);
    }
    return;
  }
  const std::optional<qq::ReplicaSlot> from = replicas_.SlotOf(replica);
  if (!from.has_value()) return;  // of a group that this writer does not know
  StepWriter(now, qq::AnswerReceived{*from, std::move(answer)}, out);
}

void ShardPrimary::ReadNotSent(Instant now, const qq::ReadNotSent& event, Outbox* out) {
  if (stopped_) return;
  // Each of these knows by the session whether it is meant.
  if (reader_ != nullptr) StepReader(now, event, out);
  keeper_.ReadNotSent(now, event, out);
  for (auto& [stream, tail] : tails_) tail.ReadNotSent(now, event, out);
}

void ShardPrimary::Execute(Instant now, Ticket ticket, core::Command command, Outbox* out,
                           Instant start_by) {
  if (!ready()) {
    out->Refuse(ticket,
                Status::Unavailable(fmt::format("shard {} does not serve yet: {}; try again",
                                                options_.shard, WhyNot())));
    return;
  }
  commands_.Add(now, ticket, std::move(command), out, start_by);
}

void ShardPrimary::AddPending(core::PendingIntent intent) {
  if (evaluator_ == nullptr) {
    // A follower never consumes, so its intents must not hold up replay.
    if (!options_.is_member) stored_pending_bytes_ += intent.bytes.size();
    return;
  }
  const auto found = sources_.find({intent.role, intent.source});
  // Of a region that is no longer followed, or for one whose role it does not play yet.
  if (found == sources_.end()) return;
  Source& source = found->second;
  const core::Cursor place{intent.seq, intent.index};
  if (place <= source.through) return;
  source.through = place;
  ++pending_count_;
  pending_bytes_ += intent.bytes.size();
  source.intents.push_back(std::move(intent));
}

void ShardPrimary::Learned(const core::HomeChange& change) {
  if (evaluator_ == nullptr) return;
  evaluator_->Learned(change.uin);
  if (core::ShardOf(change.uin, options_.shards) != options_.shard) return;
  (change.arrives ? arriving_ : unpark_).push_back(change.uin);
}

// Streams may have been replayed further: who arrives may have all by now.
void ShardPrimary::LookAtArriving() {
  for (auto source = arriving_later_.begin(); source != arriving_later_.end();) {
    std::multimap<Seq, core::Uin>& waiting = source->second;
    const auto end = waiting.upper_bound(core::AppliedSeq(*store_, source->first));
    for (auto at = waiting.begin(); at != end; ++at) arriving_.push_back(at->second);
    waiting.erase(waiting.begin(), end);
    source = waiting.empty() ? arriving_later_.erase(source) : std::next(source);
  }
}

void ShardPrimary::AddUnconsumed(std::map<StreamId, Seq>* first) const {
  CHECK(ready(), "only a shard that serves knows what it has not consumed", options_.shard);
  const auto lower = [&](StreamId source, Seq seq) {
    const auto [at, added] = first->try_emplace(source, seq);
    if (!added) at->second = std::min(at->second, seq);
  };
  for (const InFlight& entry : in_flight_) {
    for (const auto& [source, seq] : entry.consumes) lower(source, seq);
  }
  for (const auto& [from, waiting] : sources_) {
    const auto& [role, source] = from;
    if (role == Incarnation() && !waiting.intents.empty()) {
      lower(source, waiting.intents.front().seq);
    }
  }
}

void ShardPrimary::SetAway(Instant now, const std::vector<AwayIntents>& away, Outbox* out) {
  CHECK(ready(), "only a shard that serves appends", options_.shard);
  keeper_.SetAway(now, away, out);
}

void ShardPrimary::Report(core::Report report) {
  CHECK(ready(), "only a shard that serves appends", options_.shard);
  report_ = std::move(report);
}

void ShardPrimary::EndOfTurn(Instant now, core::WallMs wall, Outbox* out) {
  if (stopped_) return;
  CatchUp(now, out);
  if (stopped_) return;
  if (evaluator_ == nullptr && awaited_.has_value()) BecomeReady(out);
  TakeOverIfRegranted(now, out);
  ActByTakeovers(wall, out);
  if (writer_ == nullptr) FollowTakeovers();
  more_ = reader_ != nullptr && !catch_up_.empty() && !applier_.blocked();
  if (evaluator_ != nullptr) {
    if (!sweep_.has_value()) sweep_.emplace(options_.sweep, now);
    sweep_due_ = sweep_->next() <= now;
    if (!in_flight_.empty() && in_flight_.back().seq == Seq(0)) SubmitLast(out);
    LookAtArriving();
    ReadTails(now, out);
    for (size_t n = 0; n < options_.entries_per_turn_max && HasWork() && HasRoom(); ++n) {
      DraftEntry(now, wall, out);
    }
    more_ = HasWork() && HasRoom();
  }
  // A writer that is still taking over knows of no entry that it could trim.
  if (trim_ > trim_told_ && open_.has_value()) {
    trim_told_ = trim_;
    StepWriter(now, qq::TrimThrough{trim_}, out);
  }
  if (!flush_) return;
  flush_ = false;
  StepWriter(now, qq::WriterFlush{}, out);
}

void ShardPrimary::Tick(Instant now, Outbox* out) {
  if (stopped_) return;
  StepWriter(now, qq::WriterTick{}, out);
  if (reader_ != nullptr) StepReader(now, qq::ReaderTick{}, out);
  keeper_.Tick(now, out);
  for (auto& [stream, tail] : tails_) tail.Tick(now, out);
  const bool awaits_commit = !in_flight_.empty() && in_flight_.front().seq > committed_;
  uncommitted_since_ =
      awaits_commit ? std::optional(uncommitted_since_.value_or(now)) : std::nullopt;
  commit_is_overdue_ = awaits_commit && now - *uncommitted_since_ >= kCommitOverdueAfter;
  if (const auto due = commands_.NextDeadline(); due && *due <= now) {
    commands_.AnswerExpired(now, Stall(), out);
  }
}

void ShardPrimary::ReleaseNews(Instant now, qq::ReleaseNews release, Outbox* out) {
  released_ = applier_.applied();
  if (!stopped_ && HoldsNews()) StepWriter(now, release, out);
}

void ShardPrimary::Stop(const std::string& why, Outbox* out) {
  if (stopped_) return;
  stopped_ = true;
  commands_.Stop(why, out);
  more_ = false;
}

// ---- evaluation

bool ShardPrimary::HasRoom() const {
  if (regrant_.has_value() || !open_.has_value() || HasNewTakeovers()) return false;
  if (in_flight_.empty()) return true;
  if (in_flight_.back().seq == Seq(0)) return false;
  if (in_flight_.back().payload.size() < options_.small_entry_bytes) return false;
  return in_flight_.size() < options_.entries_in_flight_max &&
         in_flight_bytes_ + options_.entry_bytes_max <= options_.writer.window_bytes_max;
}

void ShardPrimary::DraftEntry(Instant now, core::WallMs wall, Outbox* out) {
  const size_t evaluated_before = commands_.evaluated();
  evaluator_->Begin(wall);
  AdoptArriving(out);
  std::map<StreamId, Seq> consumes = ConsumePending(out);
  ExecuteQueued(now, out);
  // Always a share: else a busy shard would never read what the dead had, nor be rid of what an
  // away region lacks.
  const bool has_tail =
      ReconcileTails(evaluator_->draft_bytes() + options_.entry_bytes_max / 8, out);
  const IntentKeeper::Progress kept =
      keeper_.Draft(evaluator_.get(), evaluator_->draft_bytes() + options_.entry_bytes_max / 8);
  if (std::exchange(sweep_due_, false)) sweep_->Step(now, evaluator_.get());
  if (report_.has_value()) evaluator_->AddReport(*std::exchange(report_, std::nullopt));
  const size_t commands = commands_.evaluated() - evaluated_before;
  if (!evaluator_->draft_empty()) {
    in_flight_.push_back({Seq(0), evaluator_->Finish(), commands, std::move(consumes), kept});
    in_flight_.back().has_tail = has_tail;
    in_flight_bytes_ += in_flight_.back().payload.size();
    SubmitLast(out);
  } else if (!in_flight_.empty()) {
    in_flight_.back().kept = std::max(in_flight_.back().kept, kept);
    // What these answers say may stand in an entry that is not committed yet.
    in_flight_.back().commands += commands;
    in_flight_.back().later_commands += commands;
  } else {
    keeper_.Applied(kept);
    commands_.AnswerFirst(commands, out);
  }
}

// Takes turns among the sources, so that a busy one does not starve the others, and leaves room for
// commands.
std::map<StreamId, Seq> ShardPrimary::ConsumePending(Outbox* out) {
  std::map<StreamId, Seq> first;
  if (pending_count_ == 0) return first;
  const uint64_t bytes_max =
      commands_.has_queued() ? options_.entry_bytes_max / 2 : options_.entry_bytes_max;
  auto at = sources_.upper_bound(last_source_);
  for (size_t n = 0; n < sources_.size() && pending_count_ > 0; ++n, ++at) {
    if (at == sources_.end()) at = sources_.begin();
    std::deque<core::PendingIntent>& intents = at->second.intents;
    while (!intents.empty()) {
      if (evaluator_->draft_bytes() >= bytes_max) return first;
      last_source_ = at->first;
      const core::PendingIntent& intent = intents.front();
      if (intent.role == Incarnation()) first.try_emplace(intent.source, intent.seq);
      evaluator_->Consume(intent.source, intent.seq, intent.index, intent.bytes, intent.role);
      ++out->stats().intents_consumed;
      pending_bytes_ -= intent.bytes.size();
      --pending_count_;
      intents.pop_front();
    }
  }
  return first;
}

void ShardPrimary::AdoptArriving(Outbox* out) {
  const auto has_room = [&] { return evaluator_->draft_bytes() < options_.entry_bytes_max / 2; };
  while (!arriving_.empty() && has_room()) {
    const core::Uin uin = arriving_.front();
    arriving_.pop_front();
    const core::Evaluator::Adoption adoption = evaluator_->Adopt(uin);
    if (adoption.done) ++out->stats().adopted;
    if (adoption.missing.has_value()) {
      arriving_later_[adoption.missing->stream].emplace(adoption.missing->seq, uin);
    }
  }
  for (; !unpark_.empty() && has_room(); unpark_.pop_front()) evaluator_->Unpark(unpark_.front());
}

void ShardPrimary::ExecuteQueued(Instant now, Outbox* out) {
  while (commands_.has_queued() && evaluator_->draft_bytes() < options_.entry_bytes_max) {
    if (commands_.RefuseFirstIfLate(now, out)) continue;
    commands_.ExecuteFirst(evaluator_.get());
    ++out->stats().commands;
  }
}

void ShardPrimary::SubmitLast(Outbox* out) {
  InFlight& last = in_flight_.back();
  std::string payload =
      options_.messaging.pack_entries ? core::PackEntry(last.payload) : last.payload;
  last.log_bytes = payload.size();
  const core::Result<Seq> seq = writer_->Submit(std::move(payload));
  if (seq.ok()) {
    last.seq = *seq;
    flush_ = true;
    ++out->stats().entries_appended;
    return;
  }
  // The window, or a fence whose StoppedEffect is about to be seen: nothing else may follow this
  // entry.
  if (seq.status().code() != core::Code::kTooLarge) return;
  out->Stop(fmt::format("an entry of stream {} is too large to be written: {}", stream(),
                        seq.status().message()));
}

// ---- commit

void ShardPrimary::ApplyCommitted(Instant now, Outbox* out) {
  while (!in_flight_.empty() && !stopped_) {
    InFlight& entry = in_flight_.front();
    if (entry.seq == Seq(0) || entry.seq > committed_) return;
    CHECK(entry.seq == applier_.applied() + 1, "own entries are applied in order", entry.seq,
          applier_.applied());
    if (!applier_.Apply(now, entry.payload, entry.log_bytes, out)) return;
    const InFlight::Kind kind = entry.kind;
    if (kind == InFlight::Kind::kDrafted) evaluator_->Applied();
    if (entry.has_tail) last_tail_ = entry.seq;
    keeper_.Applied(entry.kept);
    const size_t later_commands = entry.later_commands;
    const size_t commands = entry.commands - later_commands;
    in_flight_bytes_ -= entry.payload.size();
    in_flight_.pop_front();
    commands_.AnswerFirst(commands, out, true);
    commands_.AnswerFirst(later_commands, out);
    if (kind == InFlight::Kind::kTakeover) StartEvaluating();
  }
}

// ---- state

std::optional<Instant> ShardPrimary::NextDeadline() const {
  if (stopped_) return std::nullopt;
  std::optional<Instant> first;
  const auto add = [&](std::optional<Instant> deadline) {
    if (deadline.has_value() && (!first.has_value() || *deadline < *first)) first = deadline;
  };
  if (writer_ != nullptr) add(writer_->NextDeadline());
  if (reader_ != nullptr) add(reader_->NextDeadline());
  if (sweep_.has_value() && HasRoom()) add(sweep_->next());
  add(keeper_.NextDeadline());
  for (const auto& [stream, tail] : tails_) add(tail.NextDeadline());
  add(applier_.NextDeadline());
  add(commands_.NextDeadline());
  return first;
}

std::string ShardPrimary::WhyNot() const {
  if (stopped_) return "the region is stopping";
  if (!applier_.store_error().empty()) return "its row store refuses writes; is the disk full?";
  if (trimmed_.has_value()) {
    return fmt::format(
        "its stream begins at entry {} but the row store ends at {}, so it needs a bootstrap",
        *trimmed_, applier_.applied());
  }
  if (writer_ == nullptr) return "it has no primary";
  const qq::WriterStatus writer = writer_->Status();
  if (!open_.has_value()) {
    std::string why = "it is recovering its stream";
    if (!writer.waiting_for.empty()) {
      why += fmt::format(" and waiting for replica {}", JoinReplicas(WaitingFor(writer)));
    }
    if (writer.refused_full) why += "; a replica's disk is full";
    return why;
  }
  if (!awaited_.has_value()) {
    return fmt::format("it is replaying its stream: entry {} of {}", applier_.applied(), *open_);
  }
  if (awaited_->empty()) return may_serve_ ? "it is starting" : "it is replaying its relay stream";
  const Awaited& awaited = awaited_->front();
  return fmt::format(
      "it is waiting for entry {} of stream {}, which it used before a crash, to be replayed here",
      awaited.seq, awaited.stream);
}

std::optional<WriteStall> ShardPrimary::Stall() const {
  using Cause = WriteStall::Cause;
  if (!applier_.store_error().empty()) {
    return WriteStall{Cause::kStoreFailing,
                      "the row store refuses writes: " + applier_.store_error()};
  }
  if (writer_ == nullptr) return std::nullopt;
  const qq::WriterStatus writer = writer_->Status();
  if (!writer.has_quorum) {
    std::vector<uint8_t> silent;
    silent.reserve(writer.silent.size());
    for (const qq::ReplicaSlot& slot : writer.silent) silent.push_back(replicas_.NumberOf(slot));
    return WriteStall{Cause::kNoQuorum, fmt::format("replicas {} do not respond to the region",
                                                    JoinReplicas(silent))};
  }
  const bool is_opening = !open_.has_value();
  if (writer.refused_full && (commit_is_overdue_ || is_opening)) {
    return WriteStall{Cause::kReplicasFull,
                      fmt::format("a replica's disk is full, and an entry waits for replicas {}",
                                  JoinReplicas(WaitingFor(writer)))};
  }
  if (!commit_is_overdue_) return std::nullopt;
  return WriteStall{Cause::kNoQuorum,
                    fmt::format("replicas {} have not stored an entry for several seconds",
                                JoinReplicas(WaitingFor(writer)))};
}

std::vector<uint8_t> ShardPrimary::WaitingFor(const qq::WriterStatus& writer) const {
  std::vector<uint8_t> numbers;
  for (const qq::ReplicaSlot& slot : writer.waiting_for) {
    numbers.push_back(replicas_.NumberOf(slot));
  }
  return numbers;
}

ShardRole ShardPrimary::Role() const {
  ShardRole role{ready(), is_deposed_};
  if (role.serves && open_.has_value()) role.open_grant = &grant_;
  role.has_unread_tail = std::ranges::any_of(tails_, [&](const auto& tail) {
    return tail.second.committed() > Seq(0) &&
           tail.second.committed() > core::ReconciledThrough(*store_, acts_by_, tail.first);
  });
  return role;
}

ShardStatus ShardPrimary::Status() const {
  ShardStatus status;
  status.shard = options_.shard;
  status.ready = ready();
  if (!status.ready) status.why_not = WhyNot();
  if (writer_ != nullptr) status.writer = writer_->Status();
  status.waiting_for = WaitingFor(status.writer);
  status.open = open_;
  status.applied = applier_.applied();
  status.commands_queued = commands_.queued();
  status.intents_pending = pending_count_;
  status.stall = Stall();
  return status;
}

StreamLag ShardPrimary::Lag() const {
  StreamLag lag;
  lag.stream = stream();
  lag.applied = applier_.applied();
  lag.committed = lag.applied;
  if (writer_ != nullptr) {
    lag.committed = std::max(lag.committed, writer_->Status().committed);
  } else if (reader_ != nullptr) {
    lag.committed = std::max(lag.committed, reader_->Status().committed);
  }
  lag.heard = heard_;
  lag.applied_written_at = applier_.written_at();
  lag.begins_at = trimmed_;
  lag.held_nowhere = held_nowhere_;
  lag.store_error = applier_.store_error();
  return lag;
}

}  // namespace homeport::replicator
