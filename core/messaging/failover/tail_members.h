// The joins and leaves in a failed region's tail. The successor gives them to the groups before it
// reconciles anything else. See "Members first" in docs/internals/return.md.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "core/messaging/entries/draft.h"
#include "core/messaging/failover/tail_entry.h"
#include "core/messaging/query/member_history.h"

namespace homeport::core {

// Returns the history that comes with the member row `rows[at]`. It is in the row before, unless an
// older version wrote the entry.
MemberHistory HistoryInTail(const std::vector<TailRow>& rows, size_t at);

// Adds to `preview` the history for each member row of the entry, as a row without a stamp.
void PreviewMembers(const TailEntry& entry, ShardId shard, Draft* preview);
// Returns an entry with only such rows, or an empty string if there are none.
std::string PreviewMembers(StreamId stream, std::string_view payload);
bool IsPreview(const TailRow& row);

}  // namespace homeport::core
