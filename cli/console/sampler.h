// Sampler reads the metrics of every node and replica every two seconds, on a thread of its own,
// and keeps the charts' values of the last hour in memory. Thread safe.
#pragma once

#include <atomic>
#include <chrono>
#include <map>
#include <mutex>
#include <string>
#include <thread>

#include "cli/common/cluster.h"
#include "cli/console/charts.h"

namespace homeport::cli {

class Sampler {
 public:
  static constexpr std::chrono::seconds kWindow{3600};

  explicit Sampler(ClusterConfig config);
  ~Sampler();
  Sampler(const Sampler&) = delete;
  Sampler& operator=(const Sampler&) = delete;

  std::map<int64_t, ChartPoint> Recent(std::chrono::seconds range) const;
  // Returns the last scrape of each process that responded, by its name.
  std::map<std::string, Scrape> Latest() const;

 private:
  void Sample();

  ClusterConfig config_;  // Only the thread uses it.
  mutable std::mutex mutex_;
  std::map<std::string, Scrape> latest_;
  std::map<int64_t, ChartPoint> points_;
  std::atomic<bool> is_done_{false};
  std::thread thread_;
};

}  // namespace homeport::cli
