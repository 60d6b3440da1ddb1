// What a user may see of groups and of other users. Sync, views, exports, signals, lookups and
// webhooks all ask here. See "Who sees what" in docs/build/messaging.md.
#pragma once

#include <vector>

#include "core/messaging/values/sync_page.h"
#include "core/status.h"
#include "core/store/store.h"

namespace homeport::core {

class Visibility {
 public:
  // The store must outlive it.
  Visibility(const StoreView* store, uint16_t shards) : store_(*store), shards_(shards) {}

  bool IsMember(Uin group, Uin user) const;
  bool EitherBlocks(Uin user, Uin peer) const;
  // Returns false while entries of the group's former home, which may remove members, are missing.
  bool HasAllOf(Uin group) const;

  // Anybody may look up an account, unless it is a closed group.
  bool MayLookUp(Uin user, const AccountInfo& account) const;
  // A former member also sees a title that has not changed since.
  bool MaySeeTitle(Uin user, const AccountInfo& group) const;

  // Takes an item of the reader's inbox. If it is a post that was edited after the reader had left,
  // makes it look recalled.
  void Redact(Uin reader, SyncMessage* message) const;

  // Returns the current members, other than its sender, who have received the post. Adds the number
  // of members that it has examined to `examined`.
  std::vector<Uin> RecipientsOf(Uin group, uint64_t group_seq, size_t* examined) const;

 private:
  const StoreView& store_;
  const uint16_t shards_;
};

}  // namespace homeport::core
