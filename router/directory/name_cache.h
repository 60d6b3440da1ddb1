// NameCache looks up account names for one response, in which a few accounts appear many times.
#pragma once

#include <map>
#include <string>
#include "core/messaging/query/queries.h"
#include "router/wire/views.h"

namespace homeport::router {

class NameCache {
 public:
  NameCache(const core::StoreView* store, uint16_t shards) : store_(*store), shards_(shards) {}

  // Returns an empty string for 0, and for an account that is unknown or deleted.
  const std::string& Of(core::Uin uin) {
    const auto [at, is_new] = names_.try_emplace(uin);
    if (!is_new || uin == core::Uin()) return at->second;
    if (auto account = core::FindAccount(store_, shards_, uin))
      at->second = std::move(account->name);
    return at->second;
  }

  SyncedMessage Named(core::SyncMessage message) {
    SyncedMessage named{std::move(message), {}, {}, {}, {}};
    named.sender_name = Of(named.sender);
    named.group_name = Of(named.group);
    named.subject_name = Of(named.event.subject);
    named.to_name = Of(named.to);
    return named;
  }

 private:
  const core::StoreView& store_;
  const uint16_t shards_;
  std::map<core::Uin, std::string> names_;
};

}  // namespace homeport::router
