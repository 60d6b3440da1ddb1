// ParkedLimit refuses further writes for an account that has too many parked intents. Parked rows
// are replicated, so each sender's home can count them, and nothing acknowledged has to be dropped.
#pragma once

#include <map>
#include "core/config/config.h"
#include "core/messaging/model/chat_rows.h"
#include "core/time.h"

namespace homeport::router {

class ParkedLimit {
 public:
  static constexpr size_t kRowsMax = 10'000;

  // Returns kOverloaded if the limit is reached. It counts an account's rows once a second.
  core::Status Check(core::Instant now, const core::StoreView& store, uint16_t shards,
                     core::Uin account) {
    if (now >= recount_at_) {
      counts_.clear();
      recount_at_ = now + std::chrono::seconds(1);
    }
    const bool is_counted = counts_.contains(account);
    size_t& count = counts_[account];
    if (!is_counted) {
      const std::string prefix = core::ParkedPrefix(core::ShardOf(account, shards), account);
      store.Scan(prefix, core::PrefixEnd(prefix), [&](std::string_view, std::string_view value) {
        count += !core::DecodeRow(value).value_or(core::Row()).deleted;
        return count < kRowsMax;
      });
    }
    if (count < kRowsMax) return {};
    return core::Status::Overloaded(
        1000, "too many messages are waiting for account " + std::to_string(account.value()) +
                  " to be created or to finish its move; try again later");
  }

 private:
  std::map<core::Uin, size_t> counts_;
  core::Instant recount_at_;
};

}  // namespace homeport::router
