#include "daemon/health/user_census.h"

#include <algorithm>
#include <chrono>

#include "core/io/clock.h"
#include "core/messaging/entries/takeovers.h"
#include "core/messaging/model/keys.h"
#include "core/messaging/model/rows.h"

namespace homeport::router {
namespace {

constexpr core::Duration kCensusPauseMin = std::chrono::seconds(5);
constexpr int kCensusPauseFactor = 100;

}  // namespace

std::optional<uint64_t> UserCensus::Poll(core::Instant now) {
  if (scan_.valid() && scan_.wait_for(core::Duration(0)) == std::future_status::ready) {
    const Scan scan = scan_.get();
    users_ = scan.users;
    due_ = now + std::max(kCensusPauseMin, kCensusPauseFactor * scan.took);
  }
  if (!scan_.valid() && now >= due_) {
    scan_ = std::async(std::launch::async, &UserCensus::Count, this);
  }
  return users_;
}

UserCensus::Scan UserCensus::Count() const {
  const core::Instant began = core::SteadyNow();
  const core::Takeovers failovers = core::LoadTakeovers(*store_);
  uint64_t users = 0;
  for (uint16_t shard = 0; shard < shards_; ++shard) {
    const std::string prefix = core::TablePrefix(core::ShardId(shard), core::Table::kAccount);
    store_->Scan(prefix, core::PrefixEnd(prefix), [&](std::string_view, std::string_view value) {
      const auto row = core::DecodeRow(value);
      const auto account = row && !row->deleted ? core::DecodeAccount(row->value) : std::nullopt;
      if (account && !account->is_deleted && account->kind == core::AccountKind::kUser &&
          failovers.HomeNow({account->home, account->epoch}).home == home_) {
        ++users;
      }
      return true;
    });
  }
  return {users, core::SteadyNow() - began};
}

}  // namespace homeport::router
