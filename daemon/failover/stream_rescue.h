// StreamRescue does for an automatic failover what `homeport region failover apply` does with the
// failed region's replicas. It works on a thread of its own, so that an event loop never waits.
//
//   close the streams --> hold them open for readers --(End)--> close them again, if asked --> over
//
// Thread safe.
#pragma once

#include <condition_variable>
#include <map>
#include <mutex>
#include <optional>
#include <thread>

#include "daemon/failover/dead_region.h"

namespace homeport::router {

class StreamRescue {
 public:
  using Positions = std::map<core::StreamId, uint64_t>;

  // `context` must outlive it. REQUIRES: `config` has the region `dead`.
  StreamRescue(core::Context& context, core::ClusterConfig config, core::Incarnation dead);
  // Blocks for a few seconds unless is_over().
  ~StreamRescue();
  StreamRescue(const StreamRescue&) = delete;
  StreamRescue& operator=(const StreamRescue&) = delete;

  core::Incarnation dead() const { return dead_; }
  // Returns how far each stream is known to be committed, or nullopt while that is being found out.
  // It is empty if no replica responds.
  std::optional<Positions> committed() const;
  // With `has_begun`, it fences a writer that has started since the streams were closed.
  void End(bool has_begun);
  bool is_ending() const;
  bool is_over() const;

 private:
  void Run();
  core::Result<StreamWriters> Close();

  core::Context& context_;
  const core::ClusterConfig config_;
  const core::Incarnation dead_;

  mutable std::mutex mutex_;
  std::condition_variable ended_;
  std::optional<Positions> committed_;
  std::optional<bool> has_begun_;
  bool is_over_ = false;
  std::thread thread_;
};

}  // namespace homeport::router
