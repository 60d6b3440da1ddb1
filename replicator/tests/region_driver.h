// RegionDriver runs one region of a World in place of a single Region, for example as several
// nodes. The World keeps the region's replicas, its links to other regions, and its checks.
#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "core/store/store.h"
#include "replicator/region.h"
#include "replicator/tests/fullable_store.h"

namespace homeport::replicator {

class RegionDriver {
 public:
  // The World delivers messages for processes with such numbers to the driver.
  static constexpr uint64_t kFirstProcess = 1 << 20;

  virtual ~RegionDriver() = default;

  virtual void Start(const RegionOptions& options) = 0;
  // All processes crash. Returns the disk from which the region's tail would be restated.
  virtual FullableStore Stop() = 0;
  // Ends all faults inside the region.
  virtual void Heal() = 0;

  // An event from outside that concerns the whole region.
  virtual void Tell(const RegionEvent& event) = 0;
  virtual void Deliver(uint64_t process, RegionEvent event) = 0;
  // The driver passes the result to World::Finish, exactly once, unless it is stopped first.
  virtual void Try(Ticket ticket, const core::Command& command) = 0;
  // Calls `on_found` at most once.
  virtual void LookUp(StreamId stream, Seq from,
                      std::function<void(quorum_queue::EntryRun)> on_found) = 0;
  virtual void SetGroups(const std::vector<quorum_queue::Group>& groups) = 0;

  virtual const core::StoreView& rows() const = 0;
  // Returns the highest position in the stream that any process has ever flushed.
  virtual Seq FlushedOf(StreamId stream) const = 0;
  // Returns the status of every process, or nothing while one of them is down.
  virtual std::vector<RegionStatus> Statuses() const = 0;
};

}  // namespace homeport::replicator
