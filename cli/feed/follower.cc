#include "cli/feed/follower.h"

#include <atomic>
#include <cctype>
#include <csignal>
#include <thread>
#include "core/io/clock.h"
#include "core/io/files.h"

namespace homeport::cli {
namespace {

constexpr uint32_t kFeedWaitMs = 2000;
constexpr uint64_t kCursorBytesMax = 1 << 20;

std::atomic<bool> is_feed_stopped = false;

}  // namespace

void StopFeedOnSignals() {
  for (const int signal : {SIGINT, SIGTERM}) {
    (void)std::signal(signal, [](int) { is_feed_stopped = true; });
  }
}

bool IsFeedStopped() {
  return is_feed_stopped;
}

bool PauseFeed(core::Duration time) {
  const core::Instant end = core::SteadyNow() + time;
  while (!is_feed_stopped && core::SteadyNow() < end)
    std::this_thread::sleep_for(std::chrono::milliseconds(20));
  return !is_feed_stopped;
}

Status FollowFeed(router::Client& client, FollowOptions options,
                  const std::function<Status(const router::FeedEvent&)>& handle) {
  router::FeedRequest request{options.cursor};
  request.lists_recipients = options.lists_recipients;
  if (!options.cursor_file.empty() && core::Exists(options.cursor_file)) {
    ASSIGN_OR_RETURN(const std::string text,
                     core::ReadTextFile(options.cursor_file, kCursorBytesMax));
    request.cursor = text;
    std::erase_if(request.cursor, [](unsigned char c) { return std::isspace(c) != 0; });
    if (request.cursor.empty()) {
      return Status::BadRequest(options.cursor_file +
                                " holds no cursor; delete the file to start again");
    }
  }
  while (!is_feed_stopped) {
    const Result<router::FeedPage> page = client.Call(request);
    if (!page.ok()) {
      if (options.ends_when_caught_up || !core::IsNotNow(page.status().code()))
        return page.status();
      Say("warning: cannot read the feed, and will try again: " + page.status().ToString());
      PauseFeed(std::chrono::seconds(1));
      continue;
    }
    for (const router::FeedEvent& event : page->events) {
      const Status handled = handle(event);
      if (!handled.ok()) return is_feed_stopped ? Status() : handled;
    }
    if (!options.cursor_file.empty() && (page->next != request.cursor || request.wait_ms == 0)) {
      RETURN_IF_ERROR(core::WriteFileAtomically(options.cursor_file, page->next + '\n'));
    }
    if (options.on_started) std::exchange(options.on_started, nullptr)();
    if (options.ends_when_caught_up && !page->more) break;
    request.cursor = page->next;
    request.wait_ms = options.ends_when_caught_up ? 0 : kFeedWaitMs;
  }
  return {};
}

}  // namespace homeport::cli
