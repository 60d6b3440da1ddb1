// LoadDriver chooses the crowd's operations, starts them when they are due, and counts their
// outcomes. Not thread safe.
#pragma once

#include <deque>
#include <random>

#include "bench/crowd/ledger.h"
#include "bench/crowd/transport.h"
#include "bench/message_traffic.h"

namespace homeport::bench {

class LoadDriver {
 public:
  enum class Role : uint8_t { kCrowd, kHotUser };

  // All must outlive it. `ledger` may be null. Only the role kCrowd changes `people`.
  LoadDriver(const CrowdOptions& options, Population* people, Ledger* ledger, Role role);

  core::Status Connect();
  core::Result<CrowdFigures> Run(core::Instant begin);

 private:
  double Uniform();
  uint32_t PickUser();
  void Start(core::Instant due);
  void Finish(const Operation& operation, const core::Status& status, std::string_view sync_token);
  bool IsMeasured(core::Instant time) const { return time >= measured_from_ && time < end_; }

  const CrowdOptions& options_;
  Population& people_;
  Ledger* const ledger_;
  const Role role_;
  std::unique_ptr<Transport> transport_;
  std::mt19937_64 random_;
  std::string noise_;  // Each body is the next part of it.
  size_t noise_at_ = 0;
  std::string body_;
  std::deque<uint32_t> receivers_;  // Online users to whom messages were sent, oldest first.
  size_t in_flight_ = 0;
  core::Instant measured_from_;
  core::Instant end_;
  CrowdFigures figures_;
  std::array<Histogram, kOperationNames.size()> latencies_;
  core::Status failure_;
};

}  // namespace homeport::bench
