// MessagingOptions: limits and times of the messaging core that a cluster may set.
#pragma once

#include <chrono>
#include <cstdint>

#include <algorithm>
#include "core/config/name_rules.h"
#include "core/ids.h"

namespace homeport::core {

// Counters of ids from here on are never given out: they are those of partitions.
inline constexpr uint16_t kHandlePartitionsMax = 4096;
inline constexpr uint64_t kIdCountersEnd = (uint64_t{1} << kIdCounterBits) - kHandlePartitionsMax;

struct HandleOptions {
  NameRules rules;
  // Both fixed for ever: how many partitions there are, and how many regions they were born in:
  // those of the incarnations 1, 2, 3 ... .
  uint16_t partitions = 64;
  uint16_t born_in = 1;
  // A released name is held back so long.
  std::chrono::milliseconds held_back = std::chrono::hours(30 * 24);
  // After so long who reserved a name is asked whether it is still claimed.
  std::chrono::milliseconds claim_lease = std::chrono::seconds(60);
};

// The format that adds edits, content types, deletion and the change feed. See
// docs/reference/formats.md.
inline constexpr uint32_t kChatFormat = 6;

struct MessagingOptions {
  // An inbox item is kept at least so long, whoever has it.
  std::chrono::milliseconds inbox_retention = std::chrono::hours(7 * 24);
  // A group's message is kept so long, at least for device_gone_after, and while a device that is
  // not gone may lack it.
  std::chrono::milliseconds group_retention = std::chrono::hours(90 * 24);
  // Unseen for so long, a device holds nothing any more; a user without a device keeps items so
  // long.
  std::chrono::milliseconds device_gone_after = std::chrono::hours(30 * 24);
  // What a device acknowledged is written once it is so many inbox items ahead of what was, or that
  // is so old, or a sender is to hear of it.
  uint64_t ack_items = 100;
  std::chrono::milliseconds ack_age = std::chrono::hours(1);
  // Senders hear so soon that a device has their messages.
  std::chrono::milliseconds delivered_within = std::chrono::seconds(5);
  // A message is taken back so long after its home accepted it.
  std::chrono::milliseconds recall_within = std::chrono::minutes(2);
  // Of a group that has an owner.
  uint64_t group_members_max = 500;
  // By who appends entries: streams take a tenth of the space. Regions that are older than this
  // cannot read them.
  bool pack_entries = false;
  HandleOptions handles = {};
  // The format with which the cluster was created. `upgrade finalize` enables later ones.
  uint32_t format = kChatFormat - 1;
  bool keeps_history = false;  // Inbox items and group messages never expire.
  std::chrono::milliseconds edit_within = std::chrono::hours(7 * 24);
  std::chrono::milliseconds feed_retention = std::chrono::hours(24);  // 0 turns the feed off.
  // How long the files of row stores and logs may keep data that has been deleted or trimmed.
  std::chrono::milliseconds erase_within = std::chrono::hours(7 * 24);
  // How many accounts each shard's evaluator keeps in each of its cache's two generations.
  size_t accounts_cached_max = 50'000;

  // A log keeps about a dozen used segment files for reuse, and all must be gone in time.
  std::chrono::milliseconds SegmentAgeMax() const {
    return std::max<std::chrono::milliseconds>(erase_within / 16, std::chrono::seconds(1));
  }
  // Returns for how long a client message id identifies a retry.
  std::chrono::milliseconds RetryWindow() const {
    return std::max({device_gone_after, inbox_retention, recall_within});
  }
};

}  // namespace homeport::core
