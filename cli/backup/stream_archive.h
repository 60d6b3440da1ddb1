// The stream archive of a backup holds the entries of all live streams that follow its positions,
// in numbered segment files. docs/reference/formats.md has their format.
#pragma once

#include <atomic>
#include <chrono>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "cli/backup/manifest.h"
#include "core/net/socket.h"
#include "quorum_queue/client/queue_reader.h"

namespace homeport::cli {

struct ArchivedEntry {
  core::StreamId stream;
  core::Seq seq;
  std::string_view payload;
};

// Returns the time up to which the archive in `dir` has all entries of all streams, or 0 if it has
// no segment. While a region is unreachable, that time stands still and the others are archived.
int64_t ArchiveEndOf(const std::string& dir);
// Calls `visit` for every entry, in order within each stream. Returns kCorrupt at the first segment
// that is damaged, missing, or does not continue the streams of `base`. It stops ten minutes
// after `until_ms`.
Status ReadArchive(const std::string& dir, const Manifest& base, int64_t until_ms,
                   const std::function<Status(const ArchivedEntry&)>& visit);

// StreamArchiver reads the replicas, and writes segments, on a thread of its own. It holds back no
// trimming, so a slow archiver never fills a replica's disk; it fails instead.
class StreamArchiver {
 public:
  // Reads the streams of `regions`, which must be the live ones. `every` separates the segments.
  static Result<std::unique_ptr<StreamArchiver>> Start(
      const std::string& dir, const Manifest& base, uint16_t shards,
      const std::vector<core::RegionConfig>& regions, std::chrono::milliseconds every);
  ~StreamArchiver();
  StreamArchiver(const StreamArchiver&) = delete;
  StreamArchiver& operator=(const StreamArchiver&) = delete;

  // Returns why it has stopped, or ok while it runs. Thread safe.
  Status failure() const;
  // Reads what is committed now, writes the last segment, and returns failure().
  Status Finish();

 private:
  struct Stream {
    core::StreamId id;
    std::unique_ptr<quorum_queue::QueueReader> reader;
    std::string region;
    core::Instant complete_at;  // When a replica last confirmed that the reader has all entries.
    bool is_reported_silent = false;
  };
  StreamArchiver(std::string dir, std::chrono::milliseconds every)
      : dir_(std::move(dir)), every_(every) {}
  Status Run();
  Status Poll();
  void NoteProgress(Stream* stream);
  Status WriteSegment();

  const std::string dir_;
  const std::chrono::milliseconds every_;
  core::Context context_;
  std::vector<Stream> streams_;
  std::string unwritten_;
  uint64_t segments_ = 0;

  mutable std::mutex mutex_;
  Status failure_;
  std::atomic<bool> is_finishing_{false};
  std::thread thread_;
};

}  // namespace homeport::cli
