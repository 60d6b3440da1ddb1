#include "replicator/relay/relay_log.h"

#include <fmt/format.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <condition_variable>
#include <deque>
#include <map>
#include <mutex>
#include <optional>
#include <thread>
#include <utility>
#include <variant>

#include "core/check.h"
#include "core/format.h"
#include "core/io/clock.h"
#include "core/io/log.h"
#include "quorum_queue/protocol/codec.h"
#include "quorum_queue/replica/entry_index.h"
#include "quorum_queue/replica/log_record.h"
#include "quorum_queue/storage/segment_log.h"

namespace homeport::replicator {

namespace qq = quorum_queue;
using core::Result;
using core::Status;

namespace {

// Of a record's header, besides four bytes for each entry.
constexpr uint64_t kHeaderBytes = 256;
// Appended before a sync, so that loads get their turn.
constexpr uint64_t kBytesPerSync = 16 << 20;
constexpr auto kFullRetryAfter = std::chrono::milliseconds(200);
constexpr size_t kRunsPerLoad = 256;
constexpr uint64_t kSmallRecordBytes = 64 << 10;  // as SegmentLog's reserve

uint64_t RecordBytes(const qq::EntryRun& run) {
  return kHeaderBytes + run.count() * sizeof(uint32_t) + run.body.size();
}

// So many of the first entries fit into one record; at least one is put there.
uint64_t CountThatFits(const qq::EntryRun& run, uint64_t record_bytes_max) {
  uint64_t count = 0;
  uint64_t bytes = kHeaderBytes;
  for (const uint32_t size : run.sizes) {
    bytes += size + sizeof(uint32_t);
    if (count > 0 && bytes > record_bytes_max) break;
    ++count;
  }
  return count;
}

Status Damaged(const std::string& dir, const std::string& what) {
  return Status::Corrupt(
      fmt::format("the relay log in {0} is damaged: {1}. It is this region's copy of the other "
                  "regions' entries. Stop the region, remove {0} and start it again: the entries "
                  "that the row store has not applied are then pulled again over the wide-area "
                  "network. Until they arrive, shards that had consumed them do not serve. Entries "
                  "that a permanently lost region had sent only to this region are lost",
                  dir, what));
}

class RelayLogOnDisk final : public RelayLog {
 public:
  RelayLogOnDisk(std::string dir, std::function<void()> wake, uint64_t segment_bytes,
                 uint64_t log_bytes_max)
      : dir_(std::move(dir)),
        wake_(std::move(wake)),
        segment_bytes_(segment_bytes),
        log_bytes_max_(log_bytes_max) {}
  ~RelayLogOnDisk() override {
    if (!thread_.joinable()) return;
    {
      std::lock_guard lock(queue_mutex_);
      stop_ = true;
    }
    queue_filled_.notify_one();
    thread_.join();
  }

  Status Start(core::Duration segment_age_max);

  const std::vector<RelayEnd>& ends_at_open() const override { return ends_at_open_; }
  void Append(uint64_t token, StreamId stream, qq::EntryRun run) override;
  uint64_t TakePersisted() override { return persisted_.load(std::memory_order_acquire); }
  void Load(StreamId stream, Seq from, uint64_t bytes_max) override;
  std::vector<RelayLoad> TakeLoaded() override;
  void Release(StreamId stream, Seq through) override;
  uint64_t bytes() const override { return bytes_.load(std::memory_order_relaxed); }
  bool stalled() const override { return stalled_; }

 private:
  struct Waiting {
    uint64_t token;
    StreamId stream;
    qq::EntryRun run;
  };
  struct LoadRequest {
    StreamId stream;
    Seq from;
    uint64_t bytes_max;
  };

  Status Replay(qq::RecordNumber record, std::string_view header, uint64_t body_size);
  void SyncLoop();
  void Persist(uint64_t token);
  std::optional<std::vector<Waiting>> TakeWaiting();
  void CarryOutLoads();
  Result<qq::EntryRun> LoadNow(const LoadRequest& request);
  void CarryOutReleases();
  bool MakeRoom(uint64_t record_bytes);
  bool AppendOne(Waiting* waiting);
  bool AppendRecord(StreamId stream, const qq::EntryRun& run);

  const std::string dir_;
  const std::function<void()> wake_;
  const uint64_t segment_bytes_;
  const uint64_t log_bytes_max_;
  uint64_t record_bytes_max_ = 0;

  std::vector<RelayEnd> ends_at_open_;

  // The thread's alone once it runs.
  std::unique_ptr<qq::SegmentLog> log_;
  std::map<StreamId, qq::EntryIndex> indexes_;
  bool full_ = false;
  core::Instant full_until_;  // no other segment is tried for before
  std::atomic<uint64_t> bytes_ = 0;

  // Guards what the caller and the thread leave for one another. Never held while the disk is used.
  std::mutex queue_mutex_;
  std::condition_variable queue_filled_;
  std::deque<Waiting> queue_;
  std::deque<LoadRequest> loads_;
  std::vector<RelayLoad> loaded_;
  std::map<StreamId, Seq> releases_;
  bool stop_ = false;

  std::atomic<uint64_t> persisted_ = 0;
  std::atomic<bool> stalled_ = false;
  bool thread_started_ = false;
  std::thread thread_;
};

// ---- start

Status RelayLogOnDisk::Start(core::Duration segment_age_max) {
  qq::SegmentLogOptions options;
  options.dir = dir_;
  options.segment_bytes = segment_bytes_;
  options.segment_age_max = segment_age_max;
  options.log_bytes_max = log_bytes_max_;
  options.on_no_space = [this] {
    if (!thread_started_) return false;
    if (!stalled_.exchange(true))
      core::LogWarn("relay_log_full", {{"dir", dir_}, {"why", "a write waits for space"}});
    std::unique_lock lock(queue_mutex_);
    return !queue_filled_.wait_for(lock, kFullRetryAfter, [this] { return stop_; });
  };
  record_bytes_max_ = options.record_bytes_max;
  qq::RecoveryReport report;
  Result<std::unique_ptr<qq::SegmentLog>> log = qq::SegmentLog::Open(
      options,
      [this](qq::RecordNumber record, std::string_view header, uint64_t body_size) {
        return Replay(record, header, body_size);
      },
      &report);
  if (!log.ok()) {
    if (log.status().code() != core::Code::kCorrupt) return log.status();
    return Damaged(dir_, report.corrupt.empty() ? log.status().message() : report.corrupt.front());
  }
  log_ = std::move(log).value();
  bytes_ = log_->bytes();
  for (const auto& [stream, index] : indexes_) {
    const std::vector<qq::RunLocation> runs = index.RunsAfter(Seq(0));
    if (runs.empty()) continue;
    const qq::RunLocation& last = runs.back();
    const auto other = std::find_if(runs.rbegin(), runs.rend(),
                                    [&](const auto& run) { return run.epoch != last.epoch; });
    const Seq by_others = other != runs.rend() ? other->last() : Seq(0);
    Seq first = last.first;
    for (auto run = runs.rbegin(); run != runs.rend() && run->last() + 1 >= first; ++run) {
      first = run->first;
    }
    ends_at_open_.push_back({stream, last.last(), last.epoch, by_others, first});
  }
  thread_started_ = true;
  thread_ = std::thread([this] { SyncLoop(); });
  return {};
}

Status RelayLogOnDisk::Replay(qq::RecordNumber record, std::string_view header,
                              uint64_t body_size) {
  const Result<qq::LogRecord> decoded = qq::DecodeLogRecord(header, body_size);
  if (!decoded.ok()) return decoded.status();
  const auto* relay = std::get_if<qq::Relay>(&*decoded);
  if (relay == nullptr || relay->run.empty()) {
    return Status::Corrupt(fmt::format("record {} is not a relay log record", record));
  }
  const qq::EntryRun& run = relay->run;
  indexes_[relay->stream].Put({run.first, run.count(), run.epoch, record, run.first, 0, 0});
  return {};
}

// ---- appending

void RelayLogOnDisk::Append(uint64_t token, StreamId stream, qq::EntryRun run) {
  CHECK(!run.empty(), "only entries are appended", stream, run.first);
  {
    std::lock_guard lock(queue_mutex_);
    queue_.push_back({token, stream, std::move(run)});
  }
  queue_filled_.notify_one();
}

// nullopt: the thread is to end.
std::optional<std::vector<RelayLogOnDisk::Waiting>> RelayLogOnDisk::TakeWaiting() {
  std::unique_lock lock(queue_mutex_);
  queue_filled_.wait(
      lock, [this] { return stop_ || !queue_.empty() || !loads_.empty() || !releases_.empty(); });
  if (stop_ && queue_.empty()) return std::nullopt;
  std::vector<Waiting> taken;
  for (uint64_t bytes = 0; !queue_.empty() && bytes < kBytesPerSync; queue_.pop_front()) {
    bytes += RecordBytes(queue_.front().run);
    taken.push_back(std::move(queue_.front()));
  }
  return taken;
}

// Until it is told to stop; what waits then was promised to no one.
void RelayLogOnDisk::SyncLoop() {
  while (true) {
    std::optional<std::vector<Waiting>> taken = TakeWaiting();
    if (!taken.has_value()) return;
    CarryOutLoads();
    CarryOutReleases();
    uint64_t appended = 0;
    for (Waiting& waiting : *taken) {
      while (!AppendOne(&waiting)) {
        stalled_ = true;
        Persist(appended);
        CarryOutLoads();
        CarryOutReleases();  // may be what makes room
        std::unique_lock lock(queue_mutex_);
        if (queue_filled_.wait_for(lock, kFullRetryAfter, [this] { return stop_; })) return;
      }
      appended = waiting.token;
    }
    Persist(appended);
    stalled_ = false;
  }
}

// All up to this token was appended; 0: nothing since the last time.
void RelayLogOnDisk::Persist(uint64_t token) {
  if (token <= persisted_.load(std::memory_order_relaxed)) return;
  log_->Sync();
  bytes_ = log_->bytes();
  persisted_.store(token, std::memory_order_release);
  wake_();
}

// False when the disk has no room now for what is left of the run.
bool RelayLogOnDisk::AppendOne(Waiting* waiting) {
  qq::EntryRun& run = waiting->run;
  while (true) {
    const uint64_t count = CountThatFits(run, full_ ? kSmallRecordBytes : record_bytes_max_);
    if (count == run.count()) return AppendRecord(waiting->stream, run);
    if (!AppendRecord(waiting->stream, qq::SliceRun(run, run.first, count))) return false;
    run = qq::SliceRun(run, run.first + count, run.count() - count);
  }
}

// While the disk is full small records go on, into the reserve of the log: among them are most of
// the reports by which it can be trimmed. A try for another segment syncs, so not for each.
bool RelayLogOnDisk::MakeRoom(uint64_t record_bytes) {
  const bool is_small = record_bytes <= kSmallRecordBytes;
  if (full_ && is_small && log_->Fits(record_bytes) && core::SteadyNow() < full_until_) return true;
  Status started;
  if (log_->NeedsSegment() || log_->IsSegmentOld() || !log_->Fits(record_bytes))
    started = log_->StartSegment();
  const bool full = log_->NeedsSegment();
  // Not at each try: that would fill the disk further.
  if (full && !full_) core::LogWarn("relay_log_full", {{"dir", dir_}, {"why", started.message()}});
  if (!full && full_) core::LogInfo("relay_log_has_space_again", {{"dir", dir_}});
  full_ = full;
  if (full) full_until_ = core::SteadyNow() + kFullRetryAfter;
  return log_->Fits(record_bytes) && (!full || is_small);
}

bool RelayLogOnDisk::AppendRecord(StreamId stream, const qq::EntryRun& run) {
  std::string header = qq::EncodeLogRecord(qq::Relay{stream, run});
  if (!MakeRoom(header.size() + run.body.size())) return false;
  const qq::RecordNumber record = log_->Append(std::move(header), run.body, run.checksum);
  indexes_[stream].Put({run.first, run.count(), run.epoch, record, run.first, 0, 0});
  return true;
}

// ---- loading

void RelayLogOnDisk::Load(StreamId stream, Seq from, uint64_t bytes_max) {
  {
    std::lock_guard lock(queue_mutex_);
    loads_.push_back({stream, from, bytes_max});
  }
  queue_filled_.notify_one();
}

std::vector<RelayLoad> RelayLogOnDisk::TakeLoaded() {
  std::lock_guard lock(queue_mutex_);
  return std::exchange(loaded_, {});
}

void RelayLogOnDisk::CarryOutLoads() {
  std::deque<LoadRequest> loads;
  {
    std::lock_guard lock(queue_mutex_);
    loads.swap(loads_);
  }
  for (const LoadRequest& request : loads) {
    RelayLoad load{request.stream, LoadNow(request)};
    std::lock_guard lock(queue_mutex_);
    loaded_.push_back(std::move(load));
  }
  if (!loads.empty()) wake_();
}

Result<qq::EntryRun> RelayLogOnDisk::LoadNow(const LoadRequest& request) {
  const auto& [stream, from, bytes_max] = request;
  const auto index = indexes_.find(stream);
  if (index == indexes_.end()) return qq::EntryRun{};
  const std::vector<qq::RunLocation> runs =
      index->second.Contiguous(from, qq::kSeqMax, qq::kRunEntriesMax, kRunsPerLoad);
  qq::EntryRun loaded;
  std::string body;
  for (const qq::RunLocation& location : runs) {
    // One run has one epoch.
    if (!loaded.empty() && (location.epoch != loaded.epoch || body.size() >= bytes_max)) break;
    std::string header;
    core::SharedBytes bytes;
    if (Status status = log_->Load(location.record, &header, &bytes); !status.ok()) {
      return Damaged(dir_, status.message());
    }
    Result<qq::EntryRun> whole = qq::RunOfRecord(header, std::move(bytes));
    if (!whole.ok()) return Damaged(dir_, whole.status().message());
    if (whole->first > location.first || whole->last() < location.last()) {
      return Damaged(
          dir_, fmt::format("record {} holds different entries of stream {} than it did at startup",
                            location.record, stream));
    }
    const qq::EntryRun part = qq::SliceRun(*whole, location.first, location.count);
    if (loaded.empty()) {
      loaded.first = part.first;
      loaded.epoch = part.epoch;
    }
    loaded.sizes.insert(loaded.sizes.end(), part.sizes.begin(), part.sizes.end());
    body.append(part.body.view());
  }
  loaded.checksum = qq::BodyChecksum(body);
  loaded.body = core::SharedBytes(std::move(body));
  return loaded;
}

// ---- releasing

// Left to the thread: it may be syncing for long.
void RelayLogOnDisk::Release(StreamId stream, Seq through) {
  {
    std::lock_guard lock(queue_mutex_);
    Seq& released = releases_[stream];
    released = std::max(released, through);
  }
  queue_filled_.notify_one();
}

void RelayLogOnDisk::CarryOutReleases() {
  std::map<StreamId, Seq> releases;
  {
    std::lock_guard lock(queue_mutex_);
    releases.swap(releases_);
  }
  if (releases.empty()) return;
  for (const auto& [stream, through] : releases) {
    const auto index = indexes_.find(stream);
    if (index != indexes_.end()) index->second.DropThrough(through);
  }
  qq::RecordNumber lowest = log_->next();
  for (const auto& [other, held] : indexes_) {
    if (const auto record = held.LowestRecord()) lowest = std::min(lowest, *record);
  }
  log_->Release(lowest);
  bytes_ = log_->bytes();
}

}  // namespace

Result<std::unique_ptr<RelayLog>> RelayLog::Open(const std::string& dir, std::function<void()> wake,
                                                 uint64_t segment_bytes, uint64_t log_bytes_max,
                                                 core::Duration segment_age_max) {
  auto log = std::make_unique<RelayLogOnDisk>(dir, std::move(wake), segment_bytes, log_bytes_max);
  RETURN_IF_ERROR(log->Start(segment_age_max));
  return Result<std::unique_ptr<RelayLog>>(std::move(log));
}

}  // namespace homeport::replicator
