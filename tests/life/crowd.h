// Crowd: a few threads with a client each, who stay through the death of a region.
#pragma once

#include <chrono>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "core/config/config.h"
#include "router/client/client.h"

namespace homeport::life {

// A call lasts through a region's death and what an operator needs to have it taken over.
inline constexpr std::chrono::minutes kCallTimeout{5};
inline constexpr size_t kCrowd = 8;

// At `region` first, or at any.
inline core::Result<std::unique_ptr<router::Client>> Connect(const core::ClusterConfig& config,
                                                             const std::string& region = "") {
  router::ClientOptions options;
  options.timeout = kCallTimeout;
  options.region = region;
  for (const core::RegionConfig& one : config.regions) {
    options.gateways.push_back(
        {one.name, one.incarnation, one.gateway, config.NodesSeenFrom("", one)});
  }
  return router::Client::Connect(std::move(options));
}

// Each thread connects to a region of its own first, as far as there are so many.
inline const std::string& RegionOf(const core::ClusterConfig& config, size_t t) {
  return config.regions[t % config.regions.size()].name;
}

// Runs `work(t)`, which answers a Status, in each thread t.
template <class Work>
core::Status InCrowd(const Work& work) {
  std::vector<core::Status> ended(kCrowd);
  std::vector<std::thread> threads;
  for (size_t t = 0; t < kCrowd; ++t) {
    threads.emplace_back([&, t] { ended[t] = work(t); });
  }
  for (std::thread& thread : threads) thread.join();
  for (const core::Status& status : ended) RETURN_IF_ERROR(status);
  return {};
}

// Runs `work(client, i)` for all i below `count`, each in one of the threads.
template <class Work>
core::Status InParallel(const core::ClusterConfig& config, size_t count, const Work& work) {
  return InCrowd([&](size_t t) -> core::Status {
    ASSIGN_OR_RETURN(const auto client, Connect(config, RegionOf(config, t)));
    for (size_t i = t; i < count; i += kCrowd) RETURN_IF_ERROR(work(*client, i));
    return {};
  });
}

}  // namespace homeport::life
