// MembershipWatch follows the published membership (core/config/membership.h) on a thread of its
// own. When that changes, it saves it in the data directory and asks its owner to reopen the region
// with the new configuration. The state machines thus never see a changing set of regions.
//
// Reopening interrupts a node for a moment, so a lock in the coordination store lets only one node
// of the cluster do it at a time. A node that is not ready anyway does not wait for the lock.
//
// Thread safe.
#pragma once

#include <atomic>
#include <chrono>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>

#include "coordination/backends/open.h"
#include "core/config/config.h"

namespace homeport::router {

class MembershipWatch {
 public:
  // Calls `on_change` from its thread. It does nothing in a cluster without a coordination store.
  MembershipWatch(core::ClusterConfig config, std::function<void()> on_change);
  ~MembershipWatch();
  MembershipWatch(const MembershipWatch&) = delete;
  MembershipWatch& operator=(const MembershipWatch&) = delete;

  // Returns the new configuration, once for each call of `on_change`.
  std::optional<core::ClusterConfig> Take();

 private:
  void Run();
  void Adopt(const std::string& membership);
  // Returns the lease that holds the lock, or 0 if this node need not hold it.
  coordination::LeaseId AwaitLock();
  void AwaitReopened();
  coordination::Answer Ask(coordination::Request request);
  void Pause(std::chrono::milliseconds duration) const;

  const std::function<void()> on_change_;
  // Only the thread uses these.
  core::ClusterConfig config_;
  core::Context context_;
  std::unique_ptr<coordination::CoordinationClient> client_;

  std::mutex mutex_;
  std::optional<core::ClusterConfig> changed_;
  std::atomic<bool> is_done_{false};
  std::thread thread_;
};

}  // namespace homeport::router
