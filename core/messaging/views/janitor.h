// Janitor maintains the rows that each row store keeps for itself, in short steps. It builds the
// conversation index and the membership index, also for data that an older version has stored. It
// deletes expired rows of the feed, and tombstones that can no longer matter.
//
// Nothing that it writes is replicated or changes a digest. Each batch leaves the store consistent,
// so a crash or a full disk only makes it repeat work. It reads no clock. Not thread safe.
#pragma once

#include <set>
#include <vector>
#include "core/messaging/model/chat_rows.h"
#include "core/time.h"

namespace homeport::core {

class Janitor {
 public:
  // `store` must outlive it.
  Janitor(Store* store, uint16_t shards, MessagingOptions options);

  // Has this user's inbox indexed before any other work. It may be ignored if too many wait.
  void Hurry(Uin user);
  // Does the work that is due. Returns the hurried users whose index is now up to date.
  std::vector<Uin> Step(Instant now, WallMs wall);
  Instant NextDeadline() const;

 private:
  // Returns whether it has written a block.
  bool IndexBlock(Uin user);
  // Visits the next rows of the current table, and moves on to the next table at its end.
  void Sweep(Instant now, WallMs wall);
  // Returns false if the user needs another step.
  bool SweepInbox(Uin user);
  void SweepMember(std::string_view key, const Row& row, WallMs wall, WriteBatch* batch) const;
  bool HasAllOfFailedRegions() const;

  Store& store_;
  const uint16_t shards_;
  const MessagingOptions options_;
  std::set<Uin> hurried_;
  Uin last_hurried_;
  Instant sweep_at_;
  size_t table_ = 0;  // The sweep is at this table, shard and key.
  ShardId shard_;
  std::string from_;
  uint64_t backlog_ = UINT64_MAX;  // That inbox's unindexed items at the previous step.
  Instant expire_at_;
  ShardId feed_shard_;
};

}  // namespace homeport::core
