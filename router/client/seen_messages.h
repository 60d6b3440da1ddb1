// SeenMessages: keeps from an application a message that it has had already.
//
// A device may get a message from its home in that region's last moments, beyond what the heir has.
// The heir delivers it again: under the same id, or under another if its sender had no answer and
// sent it anew. Sender and client message id are the same in both, and the second has its place
// in the inbox under a later takeover.
//
// Pure; not thread safe. docs/internals/return.md, "What a device had already".
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <tuple>

#include "core/ids.h"
#include "core/messaging/values/sync_page.h"

namespace homeport::router {

struct SeenMessage {
  core::Uin sender;
  core::ClientMessageId client_message;
  bool is_recall = false;
  core::MessageId id;     // by which the application knows it
  uint32_t takeover = 0;  // of its place in the inbox
};

class SeenMessages {
 public:
  // Remembers the last `max`; `before`: latest() of an earlier one.
  SeenMessages(size_t max, const std::deque<SeenMessage>& before);

  // False: the application has had it. A recall is given the id by which its message is known.
  bool Admit(core::SyncMessage* message);
  const std::deque<SeenMessage>& latest() const { return by_age_; }

 private:
  using Key = std::tuple<core::Uin, core::ClientMessageId, bool>;
  static Key KeyOf(const SeenMessage& one) {
    return {one.sender, one.client_message, one.is_recall};
  }
  // If it came under an earlier takeover than `takeover`.
  const SeenMessage* FindBefore(const Key& key, uint32_t takeover) const;
  void Remember(const SeenMessage& one);

  const size_t max_;
  std::map<Key, SeenMessage> seen_;
  std::deque<SeenMessage> by_age_;
};

}  // namespace homeport::router
