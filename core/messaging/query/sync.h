// Sync: what a device has not got yet, page by page, from a snapshot on. Pure functions over a
// StoreView. Design section 8, docs/build/messaging.md.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/messaging/model/handles.h"
#include "core/messaging/model/rows.h"
#include "core/messaging/model/user_end.h"
#include "core/messaging/model/user_rows.h"
#include "core/messaging/values/account.h"
#include "core/messaging/values/snapshot.h"
#include "core/messaging/values/sync_page.h"
#include "core/store/store.h"

namespace homeport::core {

// What sync needs to know of the cluster.
struct SyncContext {
  uint16_t shards = 8;
  SnapshotKey key;
};
// What a sync finds before it answers: whose it is, and whether there is anything. One read when
// there are no messages after the token; else three.
struct SyncHead {
  Status token;       // kBadRequest for one that is malformed, or of another user or device
  bool first = true;  // no token was brought
  Snapshot brought;
  UserHead user;
  // Where the inbox ends, if that is known already.
  std::optional<Stamp> last_message = {};
};
SyncHead ReadSyncHead(const StoreView& store, const SyncContext& context, Uin user,
                      DeviceNumber device, std::string_view snapshot);
// `head` is of the same store, unchanged since; else as ReadSync below.
Result<SyncPage> ReadSync(const StoreView& store, const SyncContext& context, const SyncHead& head,
                          const SyncLimits& limits);

// `snapshot` empty: from the beginning. kBadRequest for a token that is malformed, or of another
// user or device, and for a device that is not registered. kResync when messages that the device
// has not got are gone. A token ahead of this region's data: when a takeover came since, nothing
// and the lower token of what is here (design section 8); else kUnavailable. A group item whose
// body has not arrived here yet ends the page before it, without `more`.
Result<SyncPage> ReadSync(const StoreView& store, const SyncContext& context, Uin user,
                          DeviceNumber device, std::string_view snapshot, const SyncLimits& limits);

// Decodes an inbox item, and looks up the group's message if the item refers to one. It does not
// set the position. Returns kUnavailable if the group's message has not reached this store.
Status ReadItem(const StoreView& store, uint16_t shards, std::string_view value, SyncMessage* out);
// Returns whether a failover has lost that position of the group, so that its message never comes.
bool IsBeyondCut(const StoreView& store, uint16_t shards, Uin group, uint64_t group_seq);

}  // namespace homeport::core
