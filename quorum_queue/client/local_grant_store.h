// LocalGrantStore: the record as one file of a region's directory, replaced atomically. For a
// region whose daemon is one process at a time (the directory's lock sees to that).
//
// Where there is a coordination store, numbers come from blocks that it reserved for this file
// (docs/internals/coordination.md, "Writer epochs"): then a file put back from an old copy, or a
// second one,
// gives no number again once it has asked the store at a start. kUnavailable when the block is used
// up.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "quorum_queue/protocol/grants.h"

namespace homeport::quorum_queue {

class LocalGrantStore : public GrantStore {
 public:
  // Makes the record for a new region; the groups get the numbers 1, 2, 3 ... Fails if there is
  // one.
  static core::Status Create(const std::string& file, core::Incarnation incarnation,
                             const std::vector<Group>& groups);
  static core::Result<std::unique_ptr<LocalGrantStore>> Open(const std::string& file,
                                                             core::Incarnation incarnation);
  // Marks the file as handed over to a regional store, after which no build can Open it. Returns
  // the record. It may be called again.
  static core::Result<GrantRecord> Seal(const std::string& file);
  static bool IsSealed(const std::string& file);
  core::Result<Grant> TakeGrant() override;
  core::Result<std::vector<Group>> Groups() override { return groups(); }
  core::Result<GroupId> LastGroup() override { return last_group(); }
  core::Result<Grant> AddGroup(Group group) override;
  core::Result<Grant> DrainGroup(GroupId id) override;
  core::Result<Grant> RemoveGroup(GroupId id, const std::vector<Group>& seen) override;
  core::Result<Grant> ReplaceDisk(GroupId id, size_t slot, core::DiskId disk) override;
  // From here on numbers are first .. last. REQUIRES: no other record ever had or gets them.
  core::Status Reserve(uint64_t first, uint64_t last);
  // The last number given.
  uint64_t counter() const { return record().counter; }
  uint64_t reserved_through() const { return record().reserved_through; }
  std::vector<Group> groups() const { return record().groups; }
  GroupId last_group() const { return record().last_group; }

 private:
  using Change = std::function<core::Result<GrantRecord>(GrantRecord)>;

  explicit LocalGrantStore(std::string file, GrantRecord record)
      : file_(std::move(file)), record_(std::move(record)) {}
  core::Result<Grant> Write(const Change& change);
  GrantRecord record() const {
    std::lock_guard lock(mutex_);
    return record_;
  }

  const std::string file_;
  mutable std::mutex mutex_;  // a keeper and whoever opens writers have a thread each
  GrantRecord record_;
};

}  // namespace homeport::quorum_queue
