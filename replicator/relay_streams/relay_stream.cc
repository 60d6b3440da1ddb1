#include "replicator/relay_streams/relay_stream.h"

#include <fmt/format.h>

#include <utility>
#include <variant>

#include "core/check.h"
#include "core/format.h"
#include "replicator/relay_streams/deadlines.h"
#include "replicator/relay_streams/relay_record.h"

namespace homeport::replicator {

namespace qq = quorum_queue;

namespace {

constexpr uint64_t kSessionsPerReader = uint64_t{1} << 24;

}  // namespace

RelayStream::RelayStream(const RelayStreamOptions& options, Seq next)
    : options_(options), sessions_(options.session_base), next_(next) {}

std::vector<uint8_t> RelayStream::ReadingOrder() const {
  return RegionReplicas(place_.groups)
      .InReadingOrder(ShardOfStream(options_.writer.stream), place_.slot);
}

void RelayStream::ReadAt(Instant now, const ReadOwnStreamsAt& place, Outbox* out) {
  place_ = place;
  if (writer_ == nullptr || reader_ != nullptr) StartReader(now, out);
}

void RelayStream::Reset() {
  writer_.reset();
  open_ = trim_told_ = Seq(0);
  is_deposed_ = false;
  uncommitted_.clear();
  submitted_ = uncommitted_bytes_ = 0;
}

void RelayStream::Open(Instant now, qq::Grant grant, Outbox* out) {
  Reset();
  if (reader_ == nullptr) StartReader(now, out);
  epoch_ = grant.epoch;
  granted_ = RegionReplicas(grant.groups);
  writer_ = std::make_unique<qq::Writer>(options_.writer, std::move(grant));
  StepWriter(now, qq::WriterTick{}, out);
}

void RelayStream::Follow(Instant now, Outbox* out) {
  Reset();
  if (reader_ == nullptr) StartReader(now, out);
}

void RelayStream::StartReader(Instant now, Outbox* out) {
  qq::ReaderOptions reader;
  reader.stream = options_.writer.stream;
  reader.session_base = std::exchange(sessions_, sessions_ + kSessionsPerReader);
  reader.from = next_;
  reader.replicas = static_cast<uint8_t>(ReadingOrder().size());
  reader.credit_bytes = options_.reader_credit_bytes;
  reader_ = std::make_unique<qq::Reader>(reader);
  is_paused_ = false;
  StepReader(now, qq::ReaderTick{}, out);
}

void RelayStream::StepReader(Instant now, qq::ReaderEvent event, Outbox* out) {
  const StreamId stream = options_.writer.stream;
  std::vector<qq::ReaderEffect> effects;
  reader_->Step(now, std::move(event), &effects);
  for (qq::ReaderEffect& effect : effects) {
    if (const auto* send = std::get_if<qq::SendRead>(&effect)) {
      out->Send(stream.incarnation(), ReadingOrder()[send->replica], send->read);
    } else if (const auto* deliver = std::get_if<qq::DeliverEffect>(&effect)) {
      CHECK(deliver->run.first == next_, "a reader delivers in order", stream, next_);
      size_t offset = 0;
      for (const uint32_t size : deliver->run.sizes) {
        committed_.push_back(deliver->run.body.Slice(offset, size));
        offset += size;
      }
      next_ = deliver->run.last() + 1;
    } else if (const auto* lost = std::get_if<qq::HeldNowhereEffect>(&effect)) {
      // Until a node has opened the stream, it may not know the newest replica group. The keeper
      // raises this alarm too.
      if (open_ == Seq(0)) continue;
      out->Warn("held_nowhere", fmt::format("stream={} seq={}", stream, lost->seq));
    } else {
      has_gap_ = true;
    }
  }
  FinishOpening();
}

void RelayStream::StepWriter(Instant now, qq::WriterEvent event, Outbox* out) {
  std::vector<qq::WriterEffect> effects;
  writer_->Step(now, std::move(event), &effects);
  for (qq::WriterEffect& effect : effects) {
    if (auto* send = std::get_if<qq::SendToReplica>(&effect)) {
      out->Send(options_.writer.stream.incarnation(), granted_.NumberOf(send->to),
                std::move(send->request));
    } else if (const auto* opened = std::get_if<qq::OpenedEffect>(&effect)) {
      open_ = opened->open;
    } else if (const auto* commit = std::get_if<qq::CommittedEffect>(&effect)) {
      for (; submitted_ > 0 && next_ <= commit->committed; --submitted_, ++next_) {
        uncommitted_bytes_ -= uncommitted_.front().size();
        committed_.push_back(std::move(uncommitted_.front()));
        uncommitted_.pop_front();
      }
    } else {
      is_deposed_ = true;
    }
  }
  FinishOpening();
}

void RelayStream::FinishOpening() {
  if (reader_ == nullptr || open_ == Seq(0) || next_ <= open_) return;
  if (next_ == open_ + 1) {
    reader_.reset();
  } else {
    is_deposed_ = true;  // Only a later writer can have committed something after the Open.
  }
}

void RelayStream::Answer(Instant now, uint8_t replica, qq::ReplicaAnswer answer, Outbox* out) {
  if (auto* read = std::get_if<qq::ReadAnswer>(&answer)) {
    if (reader_ == nullptr) return;
    const std::optional<uint8_t> at = IndexIn(ReadingOrder(), replica);
    if (at) StepReader(now, qq::ReadAnswerReceived{*at, std::move(*read)}, out);
    return;
  }
  const std::optional<qq::ReplicaSlot> from = granted_.SlotOf(replica);
  if (writer_ != nullptr && from)
    StepWriter(now, qq::AnswerReceived{*from, std::move(answer)}, out);
}

void RelayStream::ReadNotSent(Instant now, const qq::ReadNotSent& event, Outbox* out) {
  if (reader_ != nullptr) StepReader(now, event, out);
}

void RelayStream::Tick(Instant now, Outbox* out) {
  if (writer_ != nullptr) StepWriter(now, qq::WriterTick{}, out);
  if (reader_ != nullptr) StepReader(now, qq::ReaderTick{}, out);
}

void RelayStream::SetPaused(Instant now, bool paused, Outbox* out) {
  if (reader_ == nullptr || std::exchange(is_paused_, paused) == paused) return;
  StepReader(now, qq::PauseReader{paused}, out);
}

void RelayStream::Append(std::string record) {
  CHECK(is_open(), "only an open stream is appended to", options_.writer.stream);
  uncommitted_bytes_ += record.size();
  uncommitted_.emplace_back(std::move(record));
}

void RelayStream::Flush(Instant now, Outbox* out) {
  if (!is_open()) return;
  const size_t before = submitted_;
  for (; submitted_ < uncommitted_.size(); ++submitted_) {
    const core::Result<Seq> seq = writer_->Submit(std::string(uncommitted_[submitted_].view()));
    if (seq.ok()) continue;
    if (seq.status().code() == core::Code::kTooLarge) {
      out->Stop(fmt::format("an entry of another region is too large for relay stream {}",
                            options_.writer.stream));
    }
    break;  // The window is full until more records commit.
  }
  const bool has_submitted = submitted_ > before;
  if (trim_ > trim_told_) {
    trim_told_ = trim_;
    StepWriter(now, qq::TrimThrough{trim_}, out);
  }
  if (has_submitted) StepWriter(now, qq::WriterFlush{}, out);
}

std::optional<core::SharedBytes> RelayStream::Take() {
  if (committed_.empty()) return std::nullopt;
  core::SharedBytes record = std::move(committed_.front());
  committed_.pop_front();
  return record;
}

std::optional<Instant> RelayStream::NextDeadline() const {
  return Earlier(writer_ != nullptr ? writer_->NextDeadline() : std::nullopt,
                 reader_ != nullptr ? reader_->NextDeadline() : std::nullopt);
}

}  // namespace homeport::replicator
