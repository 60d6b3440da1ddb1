// Reads the change feed from any row store. See docs/build/feed.md.
//
// Every entry with events leaves the same row in every region, under its stream and position. A
// cursor holds a position in each stream, so it is valid at any node of any region.
#pragma once

#include <string>
#include <vector>
#include "core/messaging/query/sync.h"
#include "core/messaging/values/feed_event.h"

namespace homeport::core {

// In place of a cursor, this skips all events that the store has. An empty one skips none.
inline constexpr std::string_view kFeedFromNow = "now";

struct FeedItem {
  FeedChange change;
  std::optional<SyncMessage> message;
  std::optional<AccountInfo> account;
};

struct FeedItems {
  std::vector<FeedItem> items;
  std::string next;
  bool more = false;  // The page is full.
};

// Returns kBadRequest for a cursor that this cluster did not issue. `lists_recipients` applies to
// new posts.
Result<FeedItems> ReadFeed(const StoreView& store, const SyncContext& context,
                           std::string_view cursor, const SyncLimits& limits,
                           bool lists_recipients = false);

// Deletes up to `rows_max` of the stream's oldest rows, if they were written before `before_ms`.
void ExpireFeed(const StoreView& store, StreamId stream, int64_t before_ms, size_t rows_max,
                WriteBatch* batch);

}  // namespace homeport::core
