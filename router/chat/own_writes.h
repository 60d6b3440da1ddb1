// OwnWrites holds a request until its user's earlier writes are visible at the user's home.
//
// A write that involves two accounts travels between their homes as an intent. Every store has the
// intents that are not consumed yet, and each consumer's cursor, so waiting needs no messages. See
// "Reading your own writes" in docs/build/conversations.md.
//
// It does no I/O and reads no clock. Not thread safe.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "core/config/config.h"
#include "core/messaging/entries/entry.h"
#include "core/messaging/entries/intents.h"
#include "core/time.h"

namespace homeport::router {

class OwnWrites {
 public:
  // A consumer that makes no progress for this long counts as cut off, and nothing waits for it.
  static constexpr std::chrono::seconds kWaitMax{4};

  // Is called once, possibly at once. It gets kUnavailable if the consumer is too far behind, or if
  // too many requests wait.
  using Resume = std::function<void(const core::Status&)>;
  using IsSilent = std::function<bool(core::Incarnation)>;

  // `config` and `store` must outlive it.
  OwnWrites(const core::ClusterConfig* config, core::Incarnation self, const core::StoreView* store,
            IsSilent is_silent)
      : config_(*config), self_(self), store_(*store), is_silent_(std::move(is_silent)) {}

  // At a group's home: waits until the user's home has what the group has sent it so far.
  void AwaitEcho(core::Instant now, core::Uin user, core::Uin group, Resume resume);
  // At the user's home: waits until the views show what the user has sent to `with` so far, or to
  // anybody if that is 0. If a message to `with` is stuck at a consumer that is cut off, the result
  // is kUnavailable. A wait for anybody skips such messages, so that one conversation cannot make
  // all others unavailable.
  void AwaitSent(core::Instant now, core::Uin user, core::Uin with, Resume resume);

  // Call this when entries have been applied, and at the deadline.
  void Tick(core::Instant now);
  std::optional<core::Instant> NextDeadline() const;

 private:
  // The intents of one stream for one shard of one region.
  struct Queue {
    core::StreamId source;
    core::StreamId consumer;
    auto operator<=>(const Queue&) const = default;
  };
  using Places = std::map<Queue, core::Cursor>;
  enum class IfCutOff : uint8_t { kSkip, kFail };
  struct Held {
    core::Instant deadline;
    core::Cursor consumed_at_start;
    Places remaining;
    IfCutOff if_cut_off;
    Resume resume;
  };

  core::StreamId StreamOf(core::Uin account) const;
  core::Cursor ConsumedOf(const Queue& queue) const;
  std::pair<std::string, std::string> UnconsumedKeysOf(const Queue& queue) const;
  core::Cursor CursorOf(const Queue& queue, std::string_view key) const;
  bool IsCutOff(const Queue& queue) const;
  // Returns the last intent in each queue that carries a message of the user: on its way to `with`,
  // or on its way back from a group.
  Places FindSent(core::Uin user, core::Uin with, bool is_way_back) const;
  bool Carries(const core::AddressedIntent& pending, core::Uin user, core::Uin with) const;
  void Await(Places places, IfCutOff if_cut_off, core::Instant deadline, Resume resume);

  const core::ClusterConfig& config_;
  const core::Incarnation self_;
  const core::StoreView& store_;
  const IsSilent is_silent_;
  core::Instant now_;
  core::Instant check_at_;
  std::map<Queue, std::multimap<core::Cursor, Held>> held_;
  size_t held_count_ = 0;
  Places stalled_;  // Where consumers stood throughout a whole wait.
};

}  // namespace homeport::router
