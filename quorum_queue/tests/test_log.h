// TestLog: a SegmentLog as tests open it, and write to it.
#pragma once

#include <gtest/gtest.h>
#include <xxhash.h>

#include <memory>
#include <string>
#include <vector>

#include "quorum_queue/storage/segment_log.h"

namespace homeport::quorum_queue {

struct Seen {
  uint64_t number;
  std::string header;
  uint64_t body_size;
  bool operator==(const Seen&) const = default;
};

// A log with small segments, and what its last Open replayed.
struct TestLog {
  explicit TestLog(std::string dir) {
    options.dir = std::move(dir);
    options.segment_bytes = 256 << 10;
    options.record_bytes_max = 16 << 10;
    options.prepared_segments = 1;
    options.retry_after = std::chrono::milliseconds(5);
  }
  core::Status Open() {
    log.reset();
    seen.clear();
    report = {};
    auto opened = SegmentLog::Open(
        options,
        [this](RecordNumber number, std::string_view header, uint64_t body_size) {
          seen.push_back({number.value(), std::string(header), body_size});
          return core::Status::Ok();
        },
        &report);
    if (!opened.ok()) return opened.status();
    log = std::move(*opened);
    return core::Status::Ok();
  }
  RecordNumber Append(const std::string& header, const std::string& body) {
    if (log->NeedsSegment()) {
      core::Status started = log->StartSegment();
      EXPECT_TRUE(started.ok()) << started;
    }
    return AppendHere(header, body);
  }
  RecordNumber AppendHere(const std::string& header, const std::string& body) {
    return log->Append(header, core::SharedBytes(body), XXH3_64bits(body.data(), body.size()));
  }
  std::vector<std::string> Headers() const {
    std::vector<std::string> headers;
    for (const Seen& record : seen) headers.push_back(record.header);
    return headers;
  }

  SegmentLogOptions options;
  std::vector<Seen> seen;
  RecoveryReport report;
  std::unique_ptr<SegmentLog> log;
};

}  // namespace homeport::quorum_queue
