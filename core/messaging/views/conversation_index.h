// ConversationIndex finds the items of one user's inbox by conversation.
//
// The inbox is indexed in blocks, in the background, so a delivery writes no index row. A read
// merges the index with the short unindexed end of the inbox. The index is local and holds only
// positions. After the user, its keys and values are:
//
//   's'                 the position through which the inbox is indexed
//   'b' last position   a block: the keys of its chunks
//   'c' with, ~first    a chunk: the messages received before it; each item's position and flag
//   'h' with            a conversation's last position, and all messages received in it
//   'o' ~last           the conversation that ends at that position
//
// A position after `~` has its bits inverted, so that a scan finds the newest first.
// Not thread safe. The store must not change during the life of an object.
#pragma once

#include <functional>
#include <map>
#include <vector>
#include "core/messaging/model/chat_rows.h"

namespace homeport::core {

class ConversationIndex {
 public:
  // The most items in a block, and in the unindexed end that a read accepts.
  static constexpr size_t kBlockItems = 2048;

  // Reads up to one block of the unindexed end of the inbox.
  ConversationIndex(const StoreView* store, uint16_t shards, Uin user);

  Uin user() const { return user_; }
  // If this is false, AddBlock must run before the reads below give correct results.
  bool is_complete() const { return is_complete_; }
  size_t unindexed_items() const { return scanned_; }
  // If this is not 0, the reads below end before a message of that group that has not arrived yet.
  Uin awaited_group() const { return awaited_group_; }

  // Visits each conversation whose last item is before `before`, newest first, while `visit`
  // returns true.
  void VisitConversations(const Stamp& before,
                          const std::function<bool(Uin with, const Stamp& last)>& visit) const;
  // Returns the positions of up to `limit` items before `before`, newest first.
  std::vector<Stamp> ItemsBefore(Uin with, const Stamp& before, size_t limit) const;
  // Counts the retained messages from others after a position.
  uint64_t ReceivedAfter(Uin with, Stamp after) const;

  // Indexes the items that the constructor has read. Returns false, and adds nothing, if there are
  // none, or if an earlier home's items may still arrive between them.
  bool AddBlock(WriteBatch* batch) const;
  // Returns about how many items are not indexed, without reading them.
  static uint64_t Backlog(const StoreView& store, uint16_t shards, Uin user);
  // Deletes the oldest block if all its items have expired, and returns whether it has.
  static bool DropExpiredBlock(const StoreView& store, uint16_t shards, Uin user,
                               WriteBatch* batch);

 private:
  struct Item {
    Stamp position;
    bool is_received = false;
  };

  // Returns false if the item refers to a group message that has not arrived yet.
  bool Take(const Stamp& position, std::string_view value);
  uint64_t ReceivedThrough(Uin with, const Stamp& through) const;
  bool MayGetEarlierItems() const;

  const StoreView& store_;
  const uint16_t shards_;
  const Uin user_;
  const std::string prefix_;
  const Stamp floor_;
  std::map<Uin, std::vector<Item>> unindexed_;  // By conversation, oldest first.
  Stamp scanned_through_;
  size_t scanned_ = 0;
  bool is_complete_ = true;
  bool has_gap_ = false;
  Uin awaited_group_;
};

}  // namespace homeport::core
