// AuditLog appends the records of one process to a file, one JSON object on each line, and counts
// the refusals among them. It never rewrites the file.
//
// A thread of its own writes and syncs the records, so Add never waits for the disk. If the file is
// moved away, the next record starts a new one. Thread safe. See docs/reference/formats.md.
#pragma once

#include <array>
#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "core/security/audit_record.h"
#include "core/status.h"
#include "core/time.h"

namespace homeport::core {

class AuditLog {
 public:
  // Each second, at most this many refusals of others than operators are written one by one. One
  // more line gives the number of the rest.
  static constexpr uint64_t kRefusalsPerSecondMax = 20;

  // Returns kIo if the file cannot be created. `process` is written into every record.
  static Result<std::shared_ptr<AuditLog>> Open(const std::string& file, std::string process);
  AuditLog(std::string file, std::string process);
  // Writes the records that are left.
  ~AuditLog();
  AuditLog(const AuditLog&) = delete;
  AuditLog& operator=(const AuditLog&) = delete;

  void Add(AuditRecord record);

  const std::string& file() const { return file_; }
  uint64_t refusals(Refusal reason) const { return refusals_.at(static_cast<size_t>(reason)); }
  // The number of records that were dropped because the file could not be written for too long.
  uint64_t lost() const { return lost_; }

 private:
  struct Entry {
    WallMs at;
    AuditRecord record;
    uint64_t count = 1;
  };

  void Run();
  std::string LineOf(const Entry& entry) const;

  const std::string file_;
  const std::string process_;
  std::array<std::atomic<uint64_t>, kRefusalNames.size()> refusals_{};
  std::atomic<uint64_t> lost_ = 0;
  std::mutex mutex_;  // It guards the members below.
  std::condition_variable changed_;
  std::vector<Entry> waiting_;
  Instant second_ends_at_;
  uint64_t refusals_in_second_ = 0;
  uint64_t omitted_ = 0;
  bool stop_ = false;
  std::thread thread_;
};

// A part of an audit file. It holds whole lines.
struct AuditPage {
  uint64_t begin = 0;  // The offset of its first line. It is 0 if no lines come before.
  std::string lines;
};
// Returns up to a megabyte of the lines that end at or before the offset `end`.
Result<AuditPage> ReadAuditPage(const std::string& file, uint64_t end = UINT64_MAX);

}  // namespace homeport::core
