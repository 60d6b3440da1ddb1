// Follows the change feed through outages, and keeps its position in a file.
#pragma once

#include <functional>
#include <string>
#include "cli/common/cluster.h"

namespace homeport::cli {

// Makes SIGINT and SIGTERM stop every follower.
void StopFeedOnSignals();
bool IsFeedStopped();
// Returns false if a signal has cut the pause short.
bool PauseFeed(core::Duration time);

struct FollowOptions {
  std::string cursor;  // It is used if the file does not exist yet.
  std::string cursor_file = {};
  bool ends_when_caught_up = false;
  std::function<void()> on_started = {};  // Called once the first page has been handled.
  bool lists_recipients = false;
};

// Calls `handle` for each event, and saves the cursor after each page. Returns ok after a signal,
// and otherwise the first error of `handle`, or one of the cluster that waiting will not cure.
Status FollowFeed(router::Client& client, FollowOptions options,
                  const std::function<Status(const router::FeedEvent&)>& handle);

}  // namespace homeport::cli
