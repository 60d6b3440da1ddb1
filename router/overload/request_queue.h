// RequestQueue holds a server's requests from their arrival until work on them begins.
//
// Requests leave once each and in order of arrival, except that reads pass commands for which the
// command window has no room. A request is never started after its deadline.
//
// It does no I/O and reads no clock. Not thread safe. See docs/internals/overload.md.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <utility>

#include "router/overload/admission_controller.h"
#include "router/overload/command_window.h"

namespace homeport::router {

enum class QueueExit : uint8_t { kStart, kShed, kExpired };

template <class Request>
class RequestQueue {
 public:
  static constexpr size_t kRequestsMax = 100'000;
  static constexpr size_t kBytesMax = 64 << 20;

  struct Entry {
    Request request;
    Priority priority;
    core::Instant deadline;
    size_t bytes = 0;
    core::Instant arrived_at = {};
    int rank = 0;
    QueueExit exit = QueueExit::kStart;
  };

  // `shards` is as in AdmissionLevel.
  explicit RequestQueue(uint16_t shards = 1) : shards_(shards) {}

  // Returns false if the request is shed.
  bool Push(core::Instant now, Entry&& entry) {
    Advance(now);
    const Priority& priority = entry.priority;
    entry.arrived_at = now;
    entry.rank = Level().RankOf(priority, ++arrivals_);
    // The highest class may use twice the room, so that the others cannot lock it out.
    const size_t room = priority.request_class == RequestClass::kSync ? 2 : 1;
    if (size() >= room * kRequestsMax || bytes_ >= room * kBytesMax) {
      was_full_ = true;
      return false;
    }
    if (!controller_.Admit(entry.rank, priority.sender != 0 ? priority.sender : arrivals_))
      return false;
    bytes_ += entry.bytes;
    (priority.is_command ? commands_ : reads_).emplace_back(arrivals_, std::move(entry));
    return true;
  }

  // Returns the next request to start or to refuse, given the number of unfinished commands.
  std::optional<Entry> Pop(core::Instant now, size_t in_progress) {
    Advance(now);
    for (Line* line : {&commands_, &reads_}) {
      if (line->empty()) continue;
      const Entry& head = line->front().second;
      if (controller_.Drop(head.rank, now - head.arrived_at)) return Take(line, QueueExit::kShed);
      if (now > head.deadline) {
        has_expired_work_ |= now - head.arrived_at > AdmissionController::kInterval;
        return Take(line, QueueExit::kExpired);
      }
    }
    const bool is_command = CanStartCommand(in_progress) &&
                            (reads_.empty() || commands_.front().first < reads_.front().first);
    Line* const line = is_command ? &commands_ : &reads_;
    if (line->empty()) return std::nullopt;
    controller_.Started(now - line->front().second.arrived_at);
    return Take(line, QueueExit::kStart);
  }

  // As in CommandWindow.
  void Finished(core::Instant now, core::Duration latency, bool was_committed) {
    window_.Finished(now, latency, was_committed);
  }
  // Returns when Pop should be called next, unless a request arrives or a command finishes.
  std::optional<core::Instant> NextDeadline(size_t in_progress) const {
    if (!reads_.empty() || CanStartCommand(in_progress)) return now_;
    if (commands_.empty() && !is_shedding()) return std::nullopt;
    return interval_began_ + AdmissionController::kInterval;
  }

  AdmissionLevel Level() const {
    return {static_cast<uint16_t>(controller_.level()),
            static_cast<uint16_t>(now_.time_since_epoch() / kRotateEvery % kRanksPerClass),
            shards_};
  }
  bool is_shedding() const { return controller_.is_shedding(); }
  size_t size() const { return commands_.size() + reads_.size(); }

 private:
  using Line = std::deque<std::pair<uint64_t, Entry>>;  // Each has the number of its arrival.
  // Every user gets a turn in about 10 s, which is within a call's default timeout.
  static constexpr core::Duration kRotateEvery = std::chrono::milliseconds(10);

  bool CanStartCommand(size_t in_progress) const {
    return !commands_.empty() && in_progress < window_.size();
  }
  Entry Take(Line* line, QueueExit exit) {
    Entry entry = std::move(line->front().second);
    line->pop_front();
    bytes_ -= entry.bytes;
    entry.exit = exit;
    return entry;
  }
  void Advance(core::Instant now) {
    now_ = now;
    if (now - interval_began_ < AdmissionController::kInterval) return;
    core::Instant oldest = now;
    for (const Line* line : {&commands_, &reads_}) {
      if (!line->empty()) oldest = std::min(oldest, line->front().second.arrived_at);
    }
    controller_.EndInterval({size(), now - oldest, std::exchange(was_full_, false),
                             std::exchange(has_expired_work_, false)});
    window_.EndInterval(now - std::exchange(interval_began_, now), is_shedding());
  }

  const uint16_t shards_;
  AdmissionController controller_;
  CommandWindow window_;
  Line commands_;
  Line reads_;
  size_t bytes_ = 0;
  uint64_t arrivals_ = 0;
  bool was_full_ = false;
  bool has_expired_work_ = false;
  core::Instant now_;
  core::Instant interval_began_;
};

}  // namespace homeport::router
