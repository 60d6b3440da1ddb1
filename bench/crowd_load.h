// CrowdLoad sends 100-byte messages between random pairs of users, and records the gaps between the
// acknowledgements of each shard.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <random>
#include <string>
#include <thread>
#include <vector>

#include "core/status.h"
#include "router/client/client.h"

namespace homeport::bench {

struct Gaps {
  std::vector<double> longest_ms;  // Without an acknowledgement, by the senders' shard.
  double slowest_ms = 0;           // The longest time from a request to its response.
  uint64_t failed = 0;
};

class CrowdLoad {
 public:
  explicit CrowdLoad(std::unique_ptr<router::Client> client);
  ~CrowdLoad();
  CrowdLoad(const CrowdLoad&) = delete;
  CrowdLoad& operator=(const CrowdLoad&) = delete;

  // Call this first.
  core::Status CreateUsers(uint64_t count, const std::string& home);
  // Sends `count` messages as fast as possible. Returns the rate per second of the second half.
  core::Result<double> Fill(uint64_t count);
  // From now on a thread sends at this rate, whether or not responses arrive.
  void Start(double per_second);
  // Returns what has happened since the last call. Thread safe.
  Gaps TakeGaps();

 private:
  void Send();
  // Ends the shard's current gap. REQUIRES: `mutex_` is held.
  void EndGap(uint16_t shard, core::Instant now);

  const std::unique_ptr<router::Client> client_;
  std::vector<core::Uin> users_;
  std::mt19937_64 random_;
  std::string body_;
  uint64_t responses_ = 0;
  core::Status last_failure_;

  std::mutex mutex_;
  Gaps gaps_;
  std::vector<core::Instant> acknowledged_at_;
  std::atomic<bool> stop_{false};
  std::thread thread_;
};

}  // namespace homeport::bench
