// A user's conversations, the history of one, and the user's groups. See
// docs/build/conversations.md.
//
// `before` is empty for the first page, and then the `next` of the previous one. The last page has
// an empty `next`. The index must be complete.
#pragma once

#include <string>
#include <vector>
#include "core/messaging/query/sync.h"
#include "core/messaging/views/conversation_index.h"

namespace homeport::core {

// An inbox lacks what its user sent without a registered device. The views look for such messages
// among this many of the user's client message ids, and show the recipients' copies.
inline constexpr size_t kSentIdsExaminedMax = 1000;

struct ConversationSummary : SyncConversation {
  uint64_t unread = 0;
  SyncMessage last_message;
};

template <class Item>
struct Page {
  std::vector<Item> items;
  std::string next;
};

Result<Page<ConversationSummary>> ListConversations(const StoreView& store,
                                                    const SyncContext& context,
                                                    const ConversationIndex& index,
                                                    std::string_view before,
                                                    const SyncLimits& limits);

// Returns kRefused for a group of which the user is not a member and has no message.
Result<Page<SyncMessage>> ReadHistory(const StoreView& store, const SyncContext& context,
                                      const ConversationIndex& index, Uin with,
                                      std::string_view before, const SyncLimits& limits);

// Returns kUnavailable until the Janitor has built the table `membership`.
Status CheckHasMemberships(const StoreView& store);
// Returns up to `limit` of the user's groups after `after`, by uin. It fails as the check does.
Result<std::vector<AccountInfo>> ListGroupsOf(const StoreView& store, uint16_t shards, Uin user,
                                              Uin after, size_t limit);

}  // namespace homeport::core
