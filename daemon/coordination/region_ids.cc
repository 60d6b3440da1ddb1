#include "daemon/coordination/region_ids.h"

#include <algorithm>
#include <string>
#include <utility>

#include "coordination/backends/open.h"
#include "core/config/options.h"
#include "core/io/log.h"

namespace homeport::router {

using core::IdRange;
using core::Instant;
using core::Status;

namespace {

constexpr core::Duration kCallTimeout = std::chrono::seconds(2);
// After that it goes on past the end of its range, and asks on.
constexpr core::Duration kWait = std::chrono::seconds(3);
// What the store refuses does not pass by itself.
constexpr core::Duration kRefusedFor = std::chrono::minutes(1);
// However much one life gives out, others need some, too.
constexpr uint64_t kRangesMin = 256;

}  // namespace

RegionIds::RegionIds(core::Context& context, const core::ClusterConfig* config,
                     core::Incarnation self, const IdRange& range)
    : context_(context), config_(config), self_(self), range_(range), next_size_(2 * kFirstIds) {}

bool RegionIds::IsDue(Instant now, uint64_t through) const {
  if (config_->coordination.kind == core::CoordinationKind::kNone || now < again_at_) return false;
  return range_.last == IdRange().last ||
         through >= range_.first + (range_.last - range_.first) / 2;
}

void RegionIds::Look(Instant now, uint64_t through) {
  if (reserve_ != nullptr || !IsDue(now, through)) return;
  if (client_ == nullptr) {
    auto client = coordination::OpenCoordination(context_, *config_);
    if (!client.ok()) {
      again_at_ = now + kRefusedFor;
      core::LogError("ids_not_reserved", {{"why", client.status().ToString()}});
      return;
    }
    client_ = std::move(client).value();
  }
  reserve_ = std::make_unique<coordination::ReserveIds>(self_, config_->shards, through, next_size_,
                                                        coordination::NewToken());
  given_up_at_ = now + kWait;
}

IdRange RegionIds::Above(uint64_t through) const {
  // The next range is about to do the same; until then no shard is pushed to the end of this one.
  if (reserve_ != nullptr && range_.last != IdRange().last) return range_;
  return {std::max(range_.first, through + 1), range_.last};
}

std::optional<IdRange> RegionIds::Turn(Instant now) {
  if (reserve_ == nullptr) return std::nullopt;
  uint64_t number = 0;
  coordination::Answer answer;
  while (client_->Take(&number, &answer)) {
    if (number != asked_) continue;
    asked_ = 0;
    reserve_->OnAnswer(now, answer);
  }
  if (reserve_->result()) return End(now);
  if (asked_ == 0) {
    if (auto request = reserve_->Next(now)) {
      asked_ = client_->Begin(std::move(*request), kCallTimeout);
    }
  }
  if (now < given_up_at_) return std::nullopt;
  return GoOnWithout(Status::Unavailable("the coordination store does not respond"));
}

std::optional<IdRange> RegionIds::End(Instant now) {
  const auto reserve = std::exchange(reserve_, nullptr);
  if (!reserve->result()->ok()) {
    again_at_ = now + kRefusedFor;
    return GoOnWithout(*reserve->result());
  }
  range_ = {reserve->first(), reserve->last()};
  next_size_ = std::min(2 * next_size_, core::kIdCountersEnd / config_->shards / kRangesMin);
  core::LogInfo("ids_reserved",
                {{"first", std::to_string(range_.first)}, {"last", std::to_string(range_.last)}});
  return range_;
}

std::optional<IdRange> RegionIds::GoOnWithout(const Status& why) {
  if (range_.last == IdRange().last) return std::nullopt;
  core::LogWarn("ids_not_reserved",
                {{"why", why.ToString()}, {"last", std::to_string(range_.last)}});
  range_.last = IdRange().last;
  return range_;
}

}  // namespace homeport::router
