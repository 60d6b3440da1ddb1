// Reading order: how people should read a conversation.
//
// What one sender sent lies in an inbox in the order it was sent in, unless the sender or the
// receiver moved, or a region was taken over: then an earlier message may come after a later one
// (docs/internals/mastership.md, "The order of what one sender sent"). Everybody can tell.
//
// Pure; not thread safe.
#pragma once

#include <cstddef>
#include <map>
#include <utility>
#include <vector>

#include "core/ids.h"
#include "core/messaging/values/sync_page.h"

namespace homeport::core {

// Indices of `messages`, as InReadingOrder gives them.
std::vector<size_t> ReadingOrderOf(const std::vector<const SyncMessage*>& messages);

// In the order of the inbox; but the messages of one sender in one conversation in the order it
// sent them, at the places that they have. Events of a group, recalls, and what is no longer kept
// stay where they are. What is there more than once, as after a takeover, counts where it came
// last. Devices that have the same messages show the same, however they got them.
template <typename Synced>  // SyncMessage, or what is derived from it
std::vector<Synced> InReadingOrder(std::vector<Synced> messages) {
  std::vector<const SyncMessage*> all;
  all.reserve(messages.size());
  for (const Synced& message : messages) all.push_back(&message);
  std::vector<Synced> ordered;
  for (const size_t i : ReadingOrderOf(all)) ordered.push_back(std::move(messages[i]));
  return ordered;
}

// For who shows messages as they come.
class LateMessages {
 public:
  // Whether it was sent before another one of its sender, in the same conversation, that this was
  // asked about before.
  bool IsLate(const SyncMessage& message);

 private:
  std::map<std::pair<Uin, Uin>, Stamp> last_;  // by conversation and sender
};

}  // namespace homeport::core
