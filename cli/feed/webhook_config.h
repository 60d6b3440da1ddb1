// The operator's file of webhook targets. docs/build/feed.md lists its keys.
#pragma once

#include <string>
#include <vector>
#include "core/status.h"

namespace homeport::cli {

inline constexpr std::string_view kOfflineEvent = "message.offline";

struct WebhookTarget {
  std::string name;
  std::string url;
  std::vector<std::string> keys;  // The decoded secrets. Each gives one signature.
  std::vector<std::string> events = {"*"};
  std::string ca;
  int64_t attempts_max = 0;  // 0 means no limit.

  bool Wants(std::string_view type) const;
};

// An error names the file and the key, and never shows a secret.
core::Result<std::vector<WebhookTarget>> LoadWebhookTargets(const std::string& file);

}  // namespace homeport::cli
