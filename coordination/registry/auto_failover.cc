#include "coordination/registry/auto_failover.h"

#include <algorithm>

namespace homeport::coordination {

using core::Incarnation;

// The one that is this region's to give up.
std::optional<Incarnation> AutoFailover::WhoLacksItsLease(const RowMap& rows,
                                                          const std::set<Incarnation>& closed) {
  const auto view = ReadTakeoverView(rows, configured_);
  if (!view.ok() || view->record.state.attempt) return std::nullopt;
  std::vector<Incarnation> holding;
  std::vector<Incarnation> lacking;
  for (const IncarnationRecord& region : configured_) {
    const auto known = view->incarnations.find(region.number);
    if (known->second.state != IncarnationState::kLive) continue;
    const bool holds = rows.contains(LeaseKey(region.number));
    if (holds) seen_.insert(region.number);
    if (seen_.contains(region.number)) (holds ? holding : lacking).push_back(region.number);
  }
  if (lacking.size() != 1 || closed.contains(lacking[0])) return std::nullopt;
  std::erase_if(holding, [&](Incarnation one) { return closed.contains(one); });
  if (holding.empty()) return std::nullopt;
  if (*std::min_element(holding.begin(), holding.end()) != self_) return std::nullopt;
  return lacking[0];
}

std::optional<Incarnation> AutoFailover::Look(core::Instant now, const RowMap& rows,
                                              const std::set<Incarnation>& closed) {
  const std::optional<Incarnation> lacking = WhoLacksItsLease(rows, closed);
  if (lacking != lacking_) {
    lacking_ = lacking;
    since_ = now;
  }
  if (!lacking_ || now - since_ < after_) return std::nullopt;
  since_ = now;
  return lacking_;
}

std::optional<core::Instant> AutoFailover::NextDeadline() const {
  if (!lacking_) return std::nullopt;
  return since_ + after_;
}

}  // namespace homeport::coordination
