// RecordStore reads and changes a region's record in its regional store. Its calls block.
//
// Not thread safe.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "coordination/backends/blocking.h"
#include "core/config/config.h"
#include "core/net/socket.h"
#include "replicator/node/region_record.h"

namespace homeport::router {

class RecordStore {
 public:
  using Record = replicator::RegionRecord;
  using Edit = std::function<core::Result<Record>(Record)>;

  // Connects in the background. Each call fails with kUnavailable after `timeout`.
  static core::Result<std::unique_ptr<RecordStore>> Open(core::Context& context,
                                                         const core::ClusterConfig& config,
                                                         const core::RegionConfig& region,
                                                         core::Duration timeout);

  // Returns nullopt if the region has not been converted to nodes yet.
  core::Result<std::optional<Record>> Read();
  // Writes `record` unless there is one, and returns the record that is then in the store.
  core::Result<Record> Create(Record record);
  // Applies `edit` by compare-and-set, as often as other writers get in between, and returns the
  // result. It writes even if nothing changes. After a timeout the change may still be made.
  core::Result<Record> Change(const Edit& edit);

 private:
  RecordStore(std::unique_ptr<coordination::CoordinationClient> client,
              const core::RegionConfig& region, core::Duration timeout);
  core::Result<Record> Write(const Edit& edit, std::optional<Record> if_absent);
  core::Status Named(const core::Status& failure) const;

  coordination::BlockingStore store_;
  const std::string region_;
  const std::string key_;
  const core::Duration timeout_;
};

// Returns the entry with which a node lists itself, without a copy.
replicator::NodeEntry EntryOf(const core::NodeConfig& node);

}  // namespace homeport::router
