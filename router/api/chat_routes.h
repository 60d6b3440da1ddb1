// These read the arguments of the routes for conversations, edits, signals, deletion and the feed.
// api.cc has the table of all routes.
#pragma once

#include "router/api/api_args.h"
#include "router/wire/wire.h"

namespace homeport::router {

inline constexpr uint32_t kWaitMsMax = 300'000;

RequestBody ReadConversations(ApiArgs& args);
RequestBody ReadHistory(ApiArgs& args);
RequestBody ReadGroups(ApiArgs& args);
RequestBody ReadEdit(ApiArgs& args);
RequestBody ReadGetRecord(ApiArgs& args);
RequestBody ReadTyping(ApiArgs& args);
RequestBody ReadSignals(ApiArgs& args);
RequestBody ReadPresence(ApiArgs& args);
RequestBody ReadDeleteUser(ApiArgs& args);
RequestBody ReadDeleteGroup(ApiArgs& args);
RequestBody ReadExport(ApiArgs& args);
RequestBody ReadFeed(ApiArgs& args);

}  // namespace homeport::router
