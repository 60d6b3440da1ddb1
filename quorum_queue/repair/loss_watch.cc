#include "quorum_queue/repair/loss_watch.h"

namespace homeport::quorum_queue {

bool LossWatch::SeesLoss(const StreamStatus& status) {
  highest_ = std::max({highest_, status.last, status.trimmed});
  const uint64_t kept = highest_ - status.trimmed;
  const uint64_t missing = kept - std::min(kept, status.entries);
  const bool is_more = missing > missing_;
  missing_ = missing;
  return is_more;
}

}  // namespace homeport::quorum_queue
