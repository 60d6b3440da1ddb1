#include "replicator/node/election.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "core/planted.h"

namespace homeport::replicator {
namespace {

constexpr core::Duration kBackOff = std::chrono::milliseconds(100);
constexpr core::Duration kBackOffMax = std::chrono::seconds(3);
constexpr core::Duration kDefeatsCountFor = std::chrono::minutes(2);
constexpr int kDoublingsMax = 10;

core::Duration Doubled(core::Duration base, int times, core::Duration max) {
  return std::min(base * (1 << std::min(times, kDoublingsMax)), max);
}

bool IsInService(const RegionRecord& record, const Heartbeat& beat) {
  const NodeEntry* entry = record.Find(beat.node);
  return entry != nullptr && record.IsInService(*entry) && !beat.is_leaving;
}

// A lower tier is better. A node out of service still leads if no other can.
int TierOf(const RegionRecord& record, const Heartbeat& beat) {
  if (!beat.is_caught_up) return 2;
  return IsInService(record, beat) ? 0 : 1;
}

bool AnyWantsTogether(const std::vector<const Heartbeat*>& alive) {
  return std::ranges::any_of(alive, &Heartbeat::wants_together);
}

}  // namespace

std::vector<NodeNumber> PreferenceOf(const RegionRecord& record, core::Placement placement,
                                     ShardId shard) {
  std::vector<NodeNumber> nodes;
  for (const NodeEntry& node : record.nodes) {
    if (node.is_listed()) nodes.push_back(node.number);
  }
  if (placement == core::Placement::kTogether || nodes.size() < 2) return nodes;
  const auto count = static_cast<ptrdiff_t>(nodes.size());
  std::rotate(nodes.begin(), nodes.begin() + shard.value() % count, nodes.end());
  // The second choice varies too, so that the shards of a lost node are shared out.
  std::rotate(nodes.begin() + 1, nodes.begin() + 1 + shard.value() / count % (count - 1),
              nodes.end());
  return nodes;
}

const Heartbeat* NewestClaim(const std::vector<const Heartbeat*>& beats, ShardId shard,
                             bool Claim::*accepts) {
  const Heartbeat* newest = nullptr;
  core::WriterEpoch epoch;
  for (const Heartbeat* beat : beats) {
    const std::optional<Claim>& claim = beat->shards[shard.value()].claim;
    if (!claim || !(*claim.*accepts) || claim->epoch < epoch) continue;
    newest = beat;
    epoch = claim->epoch;
  }
  return newest;
}

std::vector<ShardId> Election::Decide(Instant now, const Heartbeat& own,
                                      const std::vector<const Heartbeat*>& alive) {
  fit_since_ = own.is_caught_up ? std::optional(fit_since_.value_or(now)) : std::nullopt;
  std::vector<ShardId> to_open;
  for (ShardId shard(0); shard.value() < shards_.size(); ++shard) {
    Shard& state = shards_[shard.value()];
    const Heartbeat* primary = NewestClaim(alive, shard, &Claim::is_healthy);
    state.vacant_since =
        primary != nullptr ? std::nullopt : std::optional(state.vacant_since.value_or(now));
    const ShardBeat& beat = own.shards[shard.value()];
    if (beat.claim || !beat.can_open) continue;
    if (state.deposed_at && now - *state.deposed_at > kDefeatsCountFor) state.defeats = 0;
    if (state.deposed_at &&
        now < *state.deposed_at + Doubled(kBackOff, state.defeats, kBackOffMax)) {
      continue;
    }
    if (primary != nullptr ? Replaces(now, own, *primary, alive, shard)
                           : FillsVacancy(now, own, alive, shard)) {
      to_open.push_back(shard);
    }
  }
  return to_open;
}

void Election::Deposed(Instant now, ShardId shard, bool was_expected) {
  Shard& state = shards_[shard.value()];
  state.deposed_at = now;
  state.vacant_since.reset();
  if (!was_expected) ++state.defeats;
}

std::vector<const Heartbeat*> Election::Candidates(const Heartbeat& own,
                                                   const std::vector<const Heartbeat*>& alive,
                                                   ShardId shard) const {
  const core::Placement placement =
      AnyWantsTogether(alive) ? core::Placement::kTogether : options_.placement;
  std::vector<const Heartbeat*> candidates;
  for (const NodeNumber node : PreferenceOf(own.record, placement, shard)) {
    const auto beat = std::ranges::find(alive, node, &Heartbeat::node);
    if (beat == alive.end()) continue;
    const ShardBeat& of_shard = (*beat)->shards[shard.value()];
    if (of_shard.claim ? of_shard.claim->is_healthy : of_shard.can_open)
      candidates.push_back(*beat);
  }
  std::ranges::stable_sort(candidates, {},
                           [&](const Heartbeat* beat) { return TierOf(own.record, *beat); });
  return candidates;
}

bool Election::FillsVacancy(Instant now, const Heartbeat& own,
                            const std::vector<const Heartbeat*>& alive, ShardId shard) const {
  if (HOMEPORT_PLANTED("no-pre-vote")) return true;
  const Shard& state = shards_[shard.value()];
  const Instant vacant_since = state.vacant_since.value_or(now);
  if (alive.size() == 1) {
    if (std::ranges::count_if(own.record.nodes, &NodeEntry::is_listed) == 1) return true;
    // This node may be the one that is cut off. Commits show that a primary still works.
    return now >= vacant_since +
                      Doubled(options_.alone_wait, state.defeats, options_.alone_wait_max) &&
           now >= state.progress_at + options_.alone_wait;
  }
  const bool has_vote = std::ranges::any_of(alive, [&](const Heartbeat* beat) {
    return beat != &own && !beat->shards[shard.value()].sees_primary;
  });
  const std::vector<const Heartbeat*> candidates = Candidates(own, alive, shard);
  const auto rank = std::ranges::find(candidates, &own) - candidates.begin();
  return has_vote && now >= vacant_since + rank * options_.rank_delay;
}

bool Election::Replaces(Instant now, const Heartbeat& own, const Heartbeat& primary,
                        const std::vector<const Heartbeat*>& alive, ShardId shard) const {
  const std::optional<Claim>& claim = primary.shards[shard.value()].claim;
  if (!claim || !claim->serves || TierOf(own.record, own) != 0 || !fit_since_) return false;
  // A primary that lags as a follower of other shards is no reason to move this one.
  const core::Placement placement =
      AnyWantsTogether(alive) ? core::Placement::kTogether : options_.placement;
  const std::vector<NodeNumber> order = PreferenceOf(own.record, placement, shard);
  const bool must_move = !IsInService(own.record, primary);
  if (!must_move && std::ranges::find(order, primary.node) < std::ranges::find(order, own.node)) {
    return false;
  }
  const std::vector<const Heartbeat*> candidates = Candidates(own, alive, shard);
  if (candidates.empty() || candidates.front() != &own) return false;
  const bool was_ordered = placement_changed_at_ && now < *placement_changed_at_ + options_.settle;
  return must_move || was_ordered || now >= *fit_since_ + options_.settle;
}

}  // namespace homeport::replicator
