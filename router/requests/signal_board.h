// SignalBoard remembers for a few seconds who is typing, and whose device was just connected.
//
// It lives in the memory of the gateway that serves the account, and starts empty after a restart,
// a promotion or a move. It reads no clock. Not thread safe.
#pragma once

#include <map>
#include <optional>
#include <vector>
#include "core/ids.h"
#include "core/time.h"

namespace homeport::router {

class SignalBoard {
 public:
  static constexpr std::chrono::milliseconds kTypingFor{6000};
  // This covers the pause between a device's polls.
  static constexpr std::chrono::milliseconds kOnlineFor{5000};
  static constexpr size_t kTypistsShownMax = 32;
  static constexpr size_t kSignalsMax = 500'000;  // Further ones are dropped.

  // `account` is the user who types to `other`, or the group in which `other` types. Returns
  // whether that changes what others see.
  bool SetTyping(core::Instant now, core::Uin account, core::Uin other, bool is_typing);
  bool IsTyping(core::Uin account, core::Uin other) const {
    return ends_.contains({account, other});
  }
  std::vector<core::Uin> TypistsIn(core::Uin group) const;

  // Returns whether the user had not been seen lately.
  bool NoteSeen(core::Instant now, core::Uin user) { return Set({user, {}}, now + kOnlineFor); }
  bool WasSeen(core::Uin user) const { return ends_.contains({user, {}}); }

  // Removes the signals that have ended, and returns their accounts.
  std::vector<core::Uin> Expire(core::Instant now);
  std::optional<core::Instant> NextDeadline() const;

 private:
  using Key = std::pair<core::Uin, core::Uin>;  // The second is 0 for a sighting.
  using Checks = std::multimap<core::Instant, Key>;
  struct Signal {
    core::Instant end;
    Checks::iterator check;  // It is not moved when `end` is extended, which keeps that cheap.
  };

  bool Set(const Key& key, core::Instant end);

  std::map<Key, Signal> ends_;
  Checks checks_;
};

}  // namespace homeport::router
