// Lists every row that a store holds about one user. See docs/build/deletion.md.
#pragma once

#include "core/messaging/views/conversations.h"

namespace homeport::core {

struct ExportedRow {
  std::string key;
  std::string value;  // For a membership, this is the group's member row.
  // An inbox item, or the delivered copy of a message that the user sent.
  std::optional<SyncMessage> message = {};
};

// `cursor` is empty at first, and then the last page's `next`. A page may be empty before the end.
Result<Page<ExportedRow>> ExportUser(const StoreView& store, const SyncContext& context, Uin user,
                                     std::string_view cursor, const SyncLimits& limits);

}  // namespace homeport::core
