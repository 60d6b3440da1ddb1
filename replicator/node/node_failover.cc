#include "replicator/node/node_failover.h"

#include <algorithm>

#include "core/planted.h"

namespace homeport::replicator {

using core::Cut;
using core::TakeoverAttempt;

NodeFailover::NodeFailover(const RegionOptions& options, const Region* region, const Relays* relays)
    : self_(options.self),
      regions_(options.regions),
      tell_every_(options.takeover.tell_every),
      region_(region),
      relays_(relays),
      view_{{region->takeovers(), std::nullopt}} {
  std::ranges::sort(regions_);
}

void NodeFailover::See(const FailoverView& view) {
  if (!view.IsNewerThan(view_)) return;
  view_ = view;
  tell_at_.reset();
}

std::optional<TakeoverStateKnown> NodeFailover::Learnable() const {
  const core::Takeovers& committed = view_.state.committed;
  if (committed.count() <= region_->takeovers().count()) return std::nullopt;
  if (committed.IsDead(self_)) {
    // The region may have missed earlier failovers. It stops at the first one that shows this.
    return TakeoverStateKnown{{committed, std::nullopt}};
  }
  core::Takeovers known = region_->takeovers();
  const core::Takeover& next = committed.all()[known.count()];
  if (!Missing(next.cuts).empty() || !known.Learn(next).ok()) return std::nullopt;
  return TakeoverStateKnown{{known, std::nullopt}};
}

void NodeFailover::EndOfTurn(Instant now, bool is_leader, Outbox* out) {
  for (const auto& relay : *relays_) See(relay->index().view());
  const TakeoverAttempt* attempt = view_.AttemptFor(self_);
  if (attempt == nullptr || !is_leader || !IsFrozen(*attempt) || !IsSettled(*attempt) ||
      !Missing(attempt->cuts).empty()) {
    tell_at_.reset();
    return;
  }
  if (tell_at_ && now < *tell_at_) return;
  tell_at_ = now + tell_every_;
  if (attempt->filling) {
    out->Confirm(attempt->id);
  } else {
    out->Answer({attempt->id, Positions(*attempt)});
  }
}

bool NodeFailover::IsFrozen(const TakeoverAttempt& attempt) const {
  if (HOMEPORT_PLANTED("reports-unfrozen")) return true;
  return std::ranges::all_of(*relays_, [&](const auto& relay) {
    const std::optional<TakeoverAttempt>& recorded = relay->index().view().state.attempt;
    return recorded && recorded->id == attempt.id;
  });
}

bool NodeFailover::IsSettled(const TakeoverAttempt& attempt) const {
  return std::ranges::all_of(Positions(attempt), [&](const Cut& position) {
    const RelayPoint& head = (*relays_)[position.stream.shard().value()]->index().head();
    return position.last >= head.EndOf(position.stream).last;
  });
}

std::vector<Cut> NodeFailover::Positions(const TakeoverAttempt& attempt) const {
  std::vector<Cut> positions;
  for (const Incarnation region : regions_) {
    for (ShardId shard(0); attempt.Kills(region) && shard.value() < relays_->size(); ++shard) {
      positions.push_back({{region, shard}, region_->AppliedOf({region, shard})});
    }
  }
  return positions;
}

// Returns the positions of the streams that are applied less far than their cuts.
std::vector<Cut> NodeFailover::Missing(const std::vector<Cut>& cuts) const {
  std::vector<Cut> missing;
  for (const Cut& cut : cuts) {
    if (!std::ranges::binary_search(regions_, cut.stream.incarnation())) continue;
    const Seq applied = region_->AppliedOf(cut.stream);
    if (applied < cut.last) missing.push_back({cut.stream, applied});
  }
  return missing;
}

void NodeFailover::AddTo(TakeoverStatus* status) const {
  const TakeoverAttempt* attempt = view_.AttemptFor(self_);
  if (attempt == nullptr) return;
  status->attempt = attempt->id;
  status->dead = attempt->dead;
  status->missing = Missing(attempt->cuts);
  if (!IsFrozen(*attempt)) {
    status->waits_for = "every shard's primary to stop pulling from the failed regions";
  } else if (!status->missing.empty()) {
    status->waits_for = "the failed regions' entries that other regions have";
  } else if (!IsSettled(*attempt)) {
    status->waits_for = "the received entries to be applied";
  }
}

}  // namespace homeport::replicator
