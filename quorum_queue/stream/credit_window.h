// CreditWindow: how much a reader lets a replica send ahead: as much as arrives soon.
//
// Too little leaves a long line idle. Too much waits in it, before what all other streams send,
// until a reader takes its replica for dead and has the next one send the same again. So it
// measures how long it takes until all is here that a renewal allowed: it doubles while that is
// short, and halves when it is long, as delay-based congestion control does (RFC 6817). Only while
// the replica has more than it may send; else what is late is what was late to be written.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>

#include "core/time.h"

namespace homeport::quorum_queue {

class CreditWindow {
 public:
  static constexpr core::Duration kLong = std::chrono::milliseconds(800);  // a round trip is less

  explicit CreditWindow(uint64_t bytes_max)
      : max_(bytes_max), min_(std::max<uint64_t>(1, bytes_max / 256)), bytes_(min_ * 4) {
    bytes_ = std::min(bytes_, max_);
  }

  uint64_t bytes() const { return bytes_; }

  // A session, in which bytes count from 0, began.
  void Begin() {
    granted_ = 0;
    probe_.reset();
  }
  // The replica is allowed to send all before byte `through`.
  void OnGranted(core::Instant now, uint64_t through) {
    if (through <= granted_) return;
    if (!probe_) probe_ = Probe{through, now};
    granted_ = through;
  }
  // All before byte `through` is here. `more`: the replica has what it may not send yet.
  void OnReceived(core::Instant now, uint64_t through, bool more) {
    if (!more) probe_.reset();
    if (!probe_ || through < probe_->through) return;
    const core::Duration took = now - probe_->allowed_at;
    probe_.reset();
    if (took > kLong) {
      bytes_ = std::max(min_, bytes_ / 2);
    } else if (took < kLong / 2) {
      bytes_ = std::min(max_, bytes_ * 2);
    }
  }
  // Nothing came at all: maybe since too much is on its way.
  void OnSilence() { bytes_ = std::max(min_, bytes_ / 4); }
  // For as long as nobody is to send, nothing can be late.
  void OnPause() { probe_.reset(); }

 private:
  struct Probe {
    uint64_t through;  // as the renewal allowed
    core::Instant allowed_at;
  };

  const uint64_t max_;
  const uint64_t min_;
  uint64_t bytes_;
  uint64_t granted_ = 0;
  std::optional<Probe> probe_;
};

}  // namespace homeport::quorum_queue
