// Received: the messages that a simulated device has, which a backup takes back with it; and what
// must be among them, by all that the device ever got.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <optional>
#include <vector>

#include "core/messaging/query/sync.h"

namespace homeport::replicator {

struct Received {
  bool Has(core::MessageId id) const {
    return std::ranges::find(messages, id, &core::SyncMessage::id) != messages.end();
  }
  // False: it had that one.
  bool Add(const core::SyncMessage& message) {
    if (began_again && !first_since.has_value()) first_since = message.id;
    if (Has(message.id)) return false;
    messages.push_back(message);
    return true;
  }
  // It syncs without a snapshot: what was trimmed it does not get again.
  void BeginAgain() {
    began_again = true;
    first_since.reset();
  }
  std::vector<core::MessageId> Ids() const {
    std::vector<core::MessageId> ids;
    for (const core::SyncMessage& message : messages) ids.push_back(message.id);
    return ids;
  }
  // From whatever old snapshot it went on, there is no gap but where it was told to begin again.
  void ExpectNoGap(const Received& ever) const {
    const std::vector<core::MessageId> all = ever.Ids();
    if (!began_again) {
      EXPECT_EQ(Ids(), all) << "a gap that the device was not told of";
    } else if (first_since.has_value()) {
      for (auto id = std::ranges::find(all, *first_since); id != all.end(); ++id) {
        EXPECT_TRUE(Has(*id)) << "a gap after it began again: " << id->value();
      }
    }
  }

  std::vector<core::SyncMessage> messages;
  bool began_again = false;
  std::optional<core::MessageId> first_since;  // it did so last
};

}  // namespace homeport::replicator
