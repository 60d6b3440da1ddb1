#include "replicator/trim/clock_guard.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "core/messaging/model/keys.h"
#include "core/messaging/model/rows.h"

namespace homeport::replicator {
namespace {

using core::WallMs;
using namespace std::chrono_literals;

constexpr WallMs kSaveEvery = 60s;
constexpr WallMs kUnsavedDropMax = 1s;
// A larger step or difference raises the alert.
constexpr WallMs kStepMax = 60s;
// A region cannot tell a longer downtime from a clock that jumped ahead while it was down.
constexpr WallMs kDowntimeMax = 24h;
constexpr WallMs kJumpAlertFor = 1h;
constexpr WallMs kDisagreementAlertFor = 10min;
constexpr size_t kSampledRowsMax = 32768;

// Returns a time that has certainly passed, for a store that has no history yet.
WallMs LastKnownTime(const core::StoreView& store, uint16_t shards) {
  int64_t last_ms = 0;
  for (core::ShardId shard(0); shard.value() < shards; ++shard) {
    const std::string prefix = core::TablePrefix(shard, core::Table::kRemembered);
    size_t rows = 0;
    store.Scan(prefix, core::PrefixEnd(prefix), [&](std::string_view, std::string_view value) {
      const auto row = core::DecodeRow(value);
      const auto message = row && !row->deleted ? core::DecodeRemembered(row->value) : std::nullopt;
      if (message) last_ms = std::max(last_ms, message->at_ms);
      return ++rows < kSampledRowsMax / shards;
    });
  }
  return WallMs(last_ms);
}

std::string TextOf(WallMs time) {
  const WallMs length = std::chrono::abs(time);
  if (length >= 48h)
    return fmt::format("{} days", std::chrono::round<std::chrono::days>(length).count());
  if (length >= 2h)
    return fmt::format("{} hours", std::chrono::round<std::chrono::hours>(length).count());
  return fmt::format("{} s", std::chrono::round<std::chrono::seconds>(length).count());
}

}  // namespace

ClockGuard::ClockGuard(core::Incarnation self, uint16_t shards, core::Store* store)
    : self_(self), store_(store) {
  auto stored = core::ClockHistory::Decode(store->Get(core::ClockKey()).value_or(""));
  was_stored_ = stored.has_value();
  history_ = stored ? std::move(*stored) : core::ClockHistory(LastKnownTime(*store, shards));
}

void ClockGuard::Advance(core::Instant now) {
  if (!ran_to_) ran_to_ = now;
  const auto elapsed = std::chrono::floor<WallMs>(now - *ran_to_);
  if (elapsed <= WallMs(0)) return;
  *ran_to_ += elapsed;
  history_.Advance(elapsed);
}

void ClockGuard::SeeClock(core::Instant now, WallMs wall) {
  Advance(now);
  const WallMs offset = wall - history_.running();
  if (offset_) {
    const WallMs step = offset - *offset_;
    if (std::chrono::abs(step) > kStepMax) {
      Raise(fmt::format("the clock jumped {} by {}", step > WallMs(0) ? "forward" : "back",
                        TextOf(step)),
            kJumpAlertFor);
    }
  } else if (was_stored_) {
    const WallMs gap = wall - history_.Cutoff(WallMs(0));
    if (gap < -kStepMax) {
      Raise(fmt::format("the clock is {} earlier than in the last run", TextOf(gap)),
            kJumpAlertFor);
    } else if (gap > kDowntimeMax) {
      Raise(fmt::format("the clock is {} later than in the last run: the region was down or idle "
                        "that long, or the clock is wrong",
                        TextOf(gap)),
            kJumpAlertFor);
    }
  }
  offset_ = offset;
  Observe(wall);
}

void ClockGuard::SeeEntry(core::Instant now, core::Incarnation home, WallMs written_at) {
  if (written_at == WallMs(0)) return;  // The entry that opens a writer's epoch has no time.
  Advance(now);
  // An entry from the past may only be late, but then its home sees ours come from the future.
  const WallMs ahead = offset_ ? written_at - (history_.running() + *offset_) : WallMs(0);
  if (home != self_ && ahead > kStepMax) {
    Raise(fmt::format("the clock of incarnation {} is {} ahead of this region's", home.value(),
                      TextOf(ahead)),
          kDisagreementAlertFor);
  }
  Observe(written_at);
}

void ClockGuard::Observe(WallMs timestamp) {
  history_.Observe(timestamp);
  const WallMs offset = timestamp - history_.running();
  if (history_.running() < save_at_ && offset >= saved_offset_ - kUnsavedDropMax) return;
  core::WriteBatch batch;
  batch.Put(core::ClockKey(), history_.Encode());
  if (!store_->Write(batch).ok()) return;  // The next observation tries again.
  saved_offset_ = offset;
  save_at_ = history_.running() + kSaveEvery;
}

void ClockGuard::Raise(std::string fault, WallMs duration) {
  const WallMs until = history_.running() + duration;
  if (until < fault_until_) return;
  is_fault_new_ = is_fault_new_ || history_.running() >= fault_until_ || duration == kJumpAlertFor;
  fault_ = std::move(fault);
  fault_until_ = until;
}

WallMs ClockGuard::DelayOf(WallMs lifetime) const {
  const WallMs cutoff = history_.Cutoff(lifetime);
  // In a cluster that is younger than the lifetime, nothing could have expired yet.
  if (!offset_ || cutoff <= WallMs(0)) return WallMs(0);
  return std::max(WallMs(0), history_.running() + *offset_ - lifetime - cutoff);
}

std::string ClockGuard::fault() const {
  return history_.running() < fault_until_ ? fault_ : std::string();
}

std::optional<std::string> ClockGuard::TakeNewFault() {
  if (!std::exchange(is_fault_new_, false)) return std::nullopt;
  return fault_;
}

}  // namespace homeport::replicator
