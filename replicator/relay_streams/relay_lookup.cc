#include "replicator/relay_streams/relay_lookup.h"

#include <algorithm>
#include <variant>

#include "quorum_queue/protocol/codec.h"
#include "replicator/relay_streams/deadlines.h"

namespace homeport::replicator {

namespace qq = quorum_queue;

namespace {

constexpr uint64_t kResponseBytes = 1 << 20;
constexpr uint64_t kResponseEntries = 1 << 16;
constexpr core::Duration kSearchTime = std::chrono::seconds(1);
constexpr size_t kResumePointsMax = 256;

}  // namespace

RelayLookup::RelayLookup(StreamId relay_stream, const RelayIndex* index, uint64_t session_base)
    : index_(index), reader_({.stream = relay_stream, .session_base = session_base}, {}) {}

void RelayLookup::Advance(Instant now, const std::vector<uint8_t>& replicas, Outbox* out) {
  while (!requests_.empty()) {
    if (!search_) {
      const LookUpRelayed& request = requests_.front();
      Seq record = index_->FirstRecordFor(request.stream, request.from);
      const auto resume = resume_at_.find({request.stream, request.from});
      if (resume != resume_at_.end()) record = std::max(record, resume->second);
      search_ = Search{now + kSearchTime, record, {request.from, {}, {}, {}}, {}};
      reader_.SetReplicas(now, replicas, out);
      reader_.Start(now, record, out);
    }
    if (!search_ || !Continue(now, &*search_, out)) return;
    Finish(std::move(*search_));
  }
}

bool RelayLookup::Continue(Instant now, Search* search, Outbox* out) {
  for (; !reader_.waiting().empty(); reader_.Pop()) {
    search->record = reader_.waiting().seq();
    if (!Examine(reader_.waiting().payload(), search)) return true;
    ++search->record;
  }
  const Seq next = search->run.first + search->run.count();
  const RelayPoint& head = index_->head();
  if (search->record > head.record || next > head.EndOf(requests_.front().stream).last) return true;
  if (now >= search->deadline) return true;
  if (const std::optional<Seq> gap = reader_.gap()) {
    reader_.Start(now, *gap, out);
  } else {
    reader_.Tick(now, out);
  }
  return false;
}

bool RelayLookup::Examine(std::string_view record, Search* search) const {
  const core::Result<RelayRecord> decoded = DecodeRelayRecord(record);
  const Relayed* relayed = decoded.ok() ? std::get_if<Relayed>(&*decoded) : nullptr;
  if (relayed == nullptr || relayed->stream != requests_.front().stream) return true;
  qq::EntryRun& run = search->run;
  const qq::EntryRun& held = relayed->run;
  const Seq next = run.first + run.count();
  if (held.empty() || held.last() < next) return true;
  if (held.first > next) return false;  // The stream does not hold the next entry.
  const bool is_full = search->body.size() >= kResponseBytes || run.count() >= kResponseEntries;
  if (is_full || (!run.empty() && held.epoch != run.epoch)) return false;
  const qq::EntryRun part = qq::SliceRun(held, next, held.last() - next + 1);
  run.epoch = part.epoch;
  run.sizes.insert(run.sizes.end(), part.sizes.begin(), part.sizes.end());
  search->body += part.body.view();
  return true;
}

void RelayLookup::Finish(Search search) {
  const LookUpRelayed request = requests_.front();
  requests_.pop_front();
  if (resume_at_.size() >= kResumePointsMax) resume_at_.clear();
  resume_at_[{request.stream, search.run.first + search.run.count()}] = search.record;
  search.run.checksum = qq::BodyChecksum(search.body);
  search.run.body = core::SharedBytes(std::move(search.body));
  found_.push_back({request.ticket, request.stream, std::move(search.run)});
  search_.reset();
  reader_.Stop();
}

void RelayLookup::Cancel() {
  for (const LookUpRelayed& request : requests_) {
    found_.push_back({request.ticket, request.stream, {}});
  }
  requests_.clear();
  search_.reset();
  reader_.Stop();
}

std::optional<Instant> RelayLookup::NextDeadline() const {
  return search_ ? Earlier(search_->deadline, reader_.NextDeadline()) : std::nullopt;
}

}  // namespace homeport::replicator
