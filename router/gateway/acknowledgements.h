// Acknowledgements: which of the snapshots that devices bring are worth telling their home's shard,
// and when. The shard decides again whether it writes one down, whatever the time; this spares it
// most of them, and it writes of one user no more often than it is told.
//
//   brought --> says nothing new -------------------------------> dropped
//           --> does, and its user was not told of lately ------> told
//           --> does, and comes too soon --> waits --(TakeDue)--> told, with all that
//                                                                 wait of its user
//   told    --(NotTold)--> waits
//
// Bounded: when it knows too many devices it forgets them, and tells one more of each; when too
// many users wait, the next one is told of at once. Pure; not thread safe.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <unordered_map>
#include <utility>
#include <vector>

#include "core/config/options.h"
#include "core/messaging/values/commands.h"
#include "core/time.h"

namespace homeport::router {

class Acknowledgements {
 public:
  Acknowledgements(const core::MessagingOptions& options, size_t devices_max)
      : options_(options), devices_max_(devices_max) {}

  // A device of the user is given a message whose sender wants to hear when it has it. `at`: its
  // place in the user's inbox.
  void OnAwaited(core::Uin user, const core::Stamp& at) {
    // Of who is not known yet the first one is told anyway.
    if (const auto known = users_.find(user); known != users_.end()) {
      known->second.awaited = std::max(known->second.awaited, at);
    }
  }

  // Whether to tell it now; then it counts as told. If only the time is not right it is kept.
  // `given`: up to where the device was sent messages that it has not acknowledged. Senders may
  // wait to hear of them: they may have been sent before the device was known here.
  // `home`: the epoch in which the user is served here.
  bool Tell(core::Instant now, const core::Acknowledge& what, const core::Stamp& given = {},
            core::MastershipEpoch home = {}) {
    const auto known = users_.find(what.user);
    if (known != users_.end() && known->second.home != home) {
      // It is back: what its devices were given elsewhere, and what was told in vain, is not known.
      known->second = {{}, known->second.told_at, {home, core::Version()}, home};
    }
    if (!SaysNew(now, what)) return false;
    const bool is_told = TellOrKeep(now, what);
    if (is_told) users_.at(what.user).home = home;
    OnAwaited(what.user, given);
    return is_told;
  }

  // It was told, and the shard could not take it: it is told again by and by.
  void NotTold(core::Instant now, const core::Acknowledge& what) {
    devices_.erase({what.user, what.device});
    if (waiting_.size() >= devices_max_) return;  // the device brings it again
    const auto [at, is_new] = waiting_.try_emplace(what.user);
    Join(what, &at->second);
    if (is_new) due_.emplace(now + std::max(options_.delivered_within, kAgainAfter), what.user);
  }

  // What waited and is to be told now; it counts as told.
  std::vector<core::Acknowledge> TakeDue(core::Instant now) {
    std::vector<core::Acknowledge> taken;
    while (!due_.empty() && due_.begin()->first <= now) {
      std::vector<core::Acknowledge> all =
          std::move(waiting_.extract(due_.begin()->second).mapped());
      due_.erase(due_.begin());
      // After the furthest one the others have nothing to tell to senders.
      std::sort(all.begin(), all.end(),
                [](const auto& a, const auto& b) { return a.messages > b.messages; });
      for (const core::Acknowledge& what : all) {
        Count(now, what);
        taken.push_back(what);
      }
    }
    return taken;
  }
  std::optional<core::Instant> NextDue() const {
    return due_.empty() ? std::nullopt : std::optional(due_.begin()->first);
  }

 private:
  static constexpr std::chrono::milliseconds kAgainAfter = std::chrono::seconds(1);

  struct Key {
    core::Uin user;
    core::DeviceNumber device;
    bool operator==(const Key&) const = default;
  };
  struct Hash {
    size_t operator()(const Key& key) const {
      return std::hash<uint64_t>()(key.user.value() * 31 + key.device.value());
    }
  };
  struct Told {
    core::Stamp position;
    core::Instant at;
  };
  struct User {
    core::Stamp told;  // of the device that is furthest
    core::Instant told_at;
    core::Stamp awaited;  // the last that somebody wants to hear of
    core::MastershipEpoch home;
  };

  bool SaysNew(core::Instant now, const core::Acknowledge& what) const {
    const auto device = devices_.find({what.user, what.device});
    if (device == devices_.end()) return true;
    const Told& last = device->second;
    const bool ahead = what.messages > last.position &&
                       (what.messages.epoch != last.position.epoch ||
                        what.messages.version - last.position.version >= options_.ack_items);
    if (ahead || now - last.at >= options_.ack_age) return true;
    const User& user = users_.at(what.user);
    return user.awaited > user.told && what.messages > user.told;
  }
  bool TellOrKeep(core::Instant now, const core::Acknowledge& what) {
    const auto waiting = waiting_.find(what.user);
    if (waiting != waiting_.end()) {
      Join(what, &waiting->second);
      return false;
    }
    const auto known = users_.find(what.user);
    const core::Instant due =
        known != users_.end() ? known->second.told_at + options_.delivered_within : now;
    if (due <= now || waiting_.size() >= devices_max_) {
      Count(now, what);
      return true;
    }
    waiting_[what.user] = {what};
    due_.emplace(due, what.user);
    return false;
  }
  // One of each device, its latest.
  static void Join(const core::Acknowledge& what, std::vector<core::Acknowledge>* waiting) {
    const auto same = std::find_if(waiting->begin(), waiting->end(),
                                   [&](const auto& one) { return one.device == what.device; });
    if (same == waiting->end()) return waiting->push_back(what);
    same->messages = std::max(same->messages, what.messages);
  }
  void Count(core::Instant now, const core::Acknowledge& what) {
    // Of whom the shard could not take anything there is no device.
    if (std::max(devices_.size(), users_.size()) >= devices_max_) {
      devices_.clear();
      users_.clear();
    }
    Told& device = devices_[{what.user, what.device}];
    device = {std::max(device.position, what.messages), now};
    User& user = users_[what.user];
    user.told = std::max(user.told, what.messages);
    user.told_at = now;
  }

  core::MessagingOptions options_;
  size_t devices_max_;
  std::unordered_map<Key, Told, Hash> devices_;  // never iterated
  std::unordered_map<core::Uin, User> users_;    // whose devices those are; never iterated
  std::map<core::Uin, std::vector<core::Acknowledge>> waiting_;
  std::set<std::pair<core::Instant, core::Uin>> due_;  // who waits
};

}  // namespace homeport::router
