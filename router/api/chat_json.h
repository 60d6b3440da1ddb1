// The JSON of the responses in router/wire/chat.h. The HTTP API, the CLI and webhooks share it.
#pragma once

#include "core/config/config.h"
#include "core/json.h"
#include "router/wire/chat.h"

namespace homeport::router {

core::Json ChatJson(const core::ClusterConfig& config, const ChatResponse& response);
core::Json FeedEventJson(const core::ClusterConfig& config, const FeedEvent& event);

// These are defined in api_answers.cc.
core::Json AccountJson(const core::ClusterConfig& config, const AccountView& account);
core::Json MessageJson(const SyncedMessage& message);
core::Json ContactJson(const ContactView& contact);

}  // namespace homeport::router
