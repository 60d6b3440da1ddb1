#include "core/tls/audit_log.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <utility>

#include "core/io/clock.h"
#include "core/io/files.h"
#include "core/io/log.h"
#include "core/json.h"

namespace homeport::core {
namespace {

constexpr size_t kWaitingMax = 100'000;
constexpr size_t kUnwrittenBytesMax = 64 << 20;
constexpr size_t kFieldBytesMax = 512;
constexpr uint64_t kPageBytesMax = 1 << 20;
constexpr Duration kSummarizeEvery = std::chrono::seconds(1);
constexpr Duration kSyncAtMostEvery = std::chrono::milliseconds(20);

// Removes from `bytes` what it has written.
Status AppendTo(const std::string& file, std::string* bytes) {
  const int fd = ::open(file.c_str(), O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
  bool is_good = fd >= 0;
  // A crash or a full disk may have left a part of a line, which must not spoil the next one.
  const off_t size = is_good ? ::lseek(fd, 0, SEEK_END) : 0;
  char last = '\n';
  if (size > 0 && ::pread(fd, &last, 1, size - 1) == 1 && last != '\n') bytes->insert(0, "\n");
  size_t written = 0;
  while (is_good && written < bytes->size()) {
    const ssize_t count = ::write(fd, bytes->data() + written, bytes->size() - written);
    is_good = count > 0;
    if (is_good) written += static_cast<size_t>(count);
  }
  is_good = is_good && (written == 0 || ::fdatasync(fd) == 0);
  const int error = errno;
  if (fd >= 0) ::close(fd);
  if (written > 0) bytes->erase(0, bytes->rfind('\n', written - 1) + 1);
  if (is_good) return {};
  return Status::Io(fmt::format("cannot write the audit log {}: {}", file, std::strerror(error)));
}

}  // namespace

Result<std::shared_ptr<AuditLog>> AuditLog::Open(const std::string& file, std::string process) {
  RETURN_IF_ERROR(MakeDirectories(std::filesystem::path(file).parent_path().string()));
  std::string nothing;
  RETURN_IF_ERROR(AppendTo(file, &nothing));
  return std::make_shared<AuditLog>(file, std::move(process));
}

AuditLog::AuditLog(std::string file, std::string process)
    : file_(std::move(file)), process_(std::move(process)), thread_([this] { Run(); }) {}

AuditLog::~AuditLog() {
  {
    const std::lock_guard lock(mutex_);
    stop_ = true;
  }
  changed_.notify_one();
  thread_.join();
}

void AuditLog::Add(AuditRecord record) {
  if (record.refusal) ++refusals_.at(static_cast<size_t>(*record.refusal));
  const std::lock_guard lock(mutex_);
  if (!waiting_.empty() && waiting_.back().record == record) {
    ++waiting_.back().count;
    return;
  }
  if (!record.is_of_operator) {
    if (const Instant now = SteadyNow(); now >= second_ends_at_) {
      second_ends_at_ = now + std::chrono::seconds(1);
      refusals_in_second_ = 0;
    }
    if (++refusals_in_second_ > kRefusalsPerSecondMax) {
      ++omitted_;
      return;
    }
  }
  if (waiting_.size() >= kWaitingMax) {
    ++lost_;
    return;
  }
  waiting_.push_back({WallNow(), std::move(record)});
  if (waiting_.size() == 1) changed_.notify_one();
}

std::string AuditLog::LineOf(const Entry& entry) const {
  const AuditRecord& record = entry.record;
  Json json = {{"time", FormatTime(entry.at.count())},
               {"process", process_},
               {"who", record.who.substr(0, kFieldBytesMax)},
               {"from", record.from},
               {"what", record.what.substr(0, kFieldBytesMax)},
               {"outcome", record.outcome.substr(0, kFieldBytesMax)}};
  if (record.refusal) json["refusal"] = kRefusalNames.at(static_cast<size_t>(*record.refusal));
  if (entry.count > 1) json["count"] = entry.count;
  return ToText(json) + '\n';
}

void AuditLog::Run() {
  std::string unwritten;
  Instant summarize_at = SteadyNow() + kSummarizeEvery;
  bool was_failing = false;
  for (bool is_last = false; !is_last;) {
    std::vector<Entry> entries;
    {
      std::unique_lock lock(mutex_);
      changed_.wait_for(lock, kSyncAtMostEvery, [this] { return stop_; });
      changed_.wait_for(lock, kSummarizeEvery, [this] { return stop_ || !waiting_.empty(); });
      is_last = stop_;
      entries.swap(waiting_);
      if (omitted_ > 0 && (is_last || SteadyNow() >= summarize_at)) {
        summarize_at = SteadyNow() + kSummarizeEvery;
        entries.push_back({WallNow(),
                           {"various", "various", "more requests or connections", "refused"},
                           std::exchange(omitted_, 0)});
      }
    }
    for (const Entry& entry : entries) {
      if (unwritten.size() < kUnwrittenBytesMax) {
        unwritten += LineOf(entry);
      } else {
        lost_ += entry.count;
      }
    }
    if (unwritten.empty()) continue;
    const Status appended = AppendTo(file_, &unwritten);
    if (!std::exchange(was_failing, !appended.ok()) && !appended.ok()) {
      LogError("audit_not_written", {{"why", appended.message()}});
    }
  }
}

Result<AuditPage> ReadAuditPage(const std::string& file, uint64_t end) {
  std::ifstream in(file, std::ios::binary | std::ios::ate);
  if (!in) return Status::Io(fmt::format("cannot read {}: {}", file, std::strerror(errno)));
  end = std::min(end, static_cast<uint64_t>(std::max<std::streamoff>(0, in.tellg())));
  AuditPage page;
  page.begin = end - std::min(end, kPageBytesMax);
  page.lines.resize(end - page.begin);
  in.seekg(static_cast<std::streamoff>(page.begin));
  in.read(page.lines.data(), static_cast<std::streamsize>(page.lines.size()));
  if (!in) return Status::Io(fmt::format("cannot read {}", file));
  page.lines.erase(page.lines.rfind('\n') + 1);
  // The first line may have begun before this page. It then belongs to the page before.
  const size_t skipped = page.begin > 0 ? page.lines.find('\n') + 1 : 0;
  if (skipped < page.lines.size()) {
    page.lines.erase(0, skipped);
    page.begin += skipped;
  }
  return page;
}

}  // namespace homeport::core
