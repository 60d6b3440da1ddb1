#include "router/client/seen_messages.h"

namespace homeport::router {

SeenMessages::SeenMessages(size_t max, const std::deque<SeenMessage>& before) : max_(max) {
  for (const SeenMessage& one : before) Remember(one);
}

bool SeenMessages::Admit(core::SyncMessage* message) {
  if (message->expired || message->event.kind != core::GroupEventKind::kNone) return true;
  const SeenMessage one{message->sender, message->client_message, message->is_recall, message->id,
                        message->epoch.takeover};
  if (message->is_edit) {  // Applying an edit twice does no harm.
    if (const SeenMessage* shown = FindBefore(KeyOf(one), one.takeover)) message->id = shown->id;
    return true;
  }
  if (FindBefore(KeyOf(one), one.takeover) != nullptr) return false;
  if (one.is_recall) {
    const SeenMessage* shown = FindBefore({one.sender, one.client_message, false}, one.takeover);
    if (shown != nullptr) message->id = shown->id;
  }
  Remember(one);
  return true;
}

const SeenMessage* SeenMessages::FindBefore(const Key& key, uint32_t takeover) const {
  const auto at = seen_.find(key);
  return at != seen_.end() && at->second.takeover < takeover ? &at->second : nullptr;
}

void SeenMessages::Remember(const SeenMessage& one) {
  if (!seen_.emplace(KeyOf(one), one).second) return;
  by_age_.push_back(one);
  if (by_age_.size() <= max_) return;
  seen_.erase(KeyOf(by_age_.front()));
  by_age_.pop_front();
}

}  // namespace homeport::router
