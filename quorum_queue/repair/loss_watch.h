// LossWatch: tells from the figures that a replica gives of a stream, again and again
// (StreamStatus), that it has lost entries since the last ones: they were found damaged.
//
// It counts how many seqs are missing up to the highest that was ever held. More of them may also
// mean that the writer appended to another group for a while, or that a takeover dropped what was
// in flight: who asks what is held then finds nothing wrong.
//
// Pure, not thread safe. Part of Mender.
#pragma once

#include <algorithm>
#include <cstdint>

#include "quorum_queue/protocol/messages.h"

namespace homeport::quorum_queue {

class LossWatch {
 public:
  // Whether more is missing than before.
  bool SeesLoss(const StreamStatus& status);
  // So many of the missing entries were filled in: as many that are lost after it are news.
  void Filled(uint64_t entries) { missing_ -= std::min(missing_, entries); }

 private:
  Seq highest_;
  uint64_t missing_ = 0;  // above trimmed, up to highest_
};

}  // namespace homeport::quorum_queue
