#include "router/overload/early_refusal.h"

#include "core/config/config.h"
#include "router/overload/load_fields.h"

namespace homeport::router {
namespace {

constexpr core::Duration kLevelLasts = std::chrono::milliseconds(250);
constexpr core::Duration kPauseLasts = std::chrono::milliseconds(100);
constexpr size_t kPausedSenders = 1024;

bool CanBeRanked(const Priority& priority) {
  return priority.request_class != RequestClass::kOperator && priority.account != core::Uin();
}

}  // namespace

size_t EarlyRefusal::ShardIndexOf(const Priority& priority) const {
  return core::ShardOf(priority.account, static_cast<uint16_t>(levels_.size())).value();
}

void EarlyRefusal::Learn(core::Instant now, const Priority& of, std::string_view response,
                         const core::Status* error) {
  if (!CanBeRanked(of)) return;
  const std::optional<AdmissionLevel> level = AdmissionLevelOf(response);
  if (!level || level->shards > core::kShardsMax) return;
  sheds_until_ = now + kLevelLasts;
  levels_.resize(level->shards);
  paused_.resize(kPausedSenders);
  levels_[ShardIndexOf(of)] = {*level, sheds_until_};
  if (error != nullptr && level->RankOf(of) < level->level && ShedClassOf(*error)) {
    paused_[of.sender % kPausedSenders] = {of.sender, of.request_class, now + kPauseLasts};
  }
}

void EarlyRefusal::LearnFromLate(core::Instant now, std::string_view response) {
  const std::optional<AdmissionLevel> level = AdmissionLevelOf(response);
  if (!level || level->shards > core::kShardsMax) return;
  sheds_until_ = now + kLevelLasts;
  levels_.assign(level->shards, {*level, sheds_until_});
  paused_.resize(kPausedSenders);
}

std::optional<AdmissionLevel> EarlyRefusal::Refuses(core::Instant now,
                                                    const Priority& priority) const {
  if (levels_.empty() || !IsShedding(now) || !CanBeRanked(priority)) return std::nullopt;
  const auto& [level, until] = levels_[ShardIndexOf(priority)];
  if (now >= until) return std::nullopt;
  const Paused& paused = paused_[priority.sender % kPausedSenders];
  const bool is_paused = paused.sender == priority.sender && now < paused.until &&
                         priority.request_class >= paused.from_class;
  return is_paused || level.RankOf(priority) >= level.level ? std::optional(level) : std::nullopt;
}

}  // namespace homeport::router
