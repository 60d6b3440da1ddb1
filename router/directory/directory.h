// Directory: who is home where, as one region knows it.
//
// Who was at home in a region that is dead is so at its heir (docs/internals/failover.md).
//
// Answers come from the region's own copy: for a user homed elsewhere they may be old, and that is
// fine: the home named by an old copy knows better and sends the client on. Pure; not thread safe.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "core/config/config.h"
#include "core/messaging/values/account.h"
#include "core/messaging/values/commands.h"
#include "core/store/store.h"
#include "router/directory/region_states.h"
#include "router/wire/account_names.h"

namespace homeport::router {

class Directory {
 public:
  // All outlive it.
  Directory(const core::ClusterConfig* config, core::Incarnation self, const core::StoreView* store,
            const RegionStates* states);

  core::HomeOf Home(core::Uin uin) const;
  // "sh"; a number without a region is told as such.
  std::string RegionName(core::Incarnation incarnation) const;

  // Ok when a request about it is to be served here. Else kMoved, with a sentence; kUnavailable
  // when nobody is to be sent to its home, or kBadRequest when that is no region of this cluster.
  core::Status ServedHere(core::Uin uin) const;
  core::Status ServedHere(core::Uin uin, const core::HomeOf& home) const;
  // kBadRequest when what is addressed to who is at home there would reach no region.
  core::Status LivesSomewhere(core::Uin uin, const core::HomeOf& home) const;
  core::Status BornHere(core::Uin uin) const;
  core::Status NameServedHere(std::string_view name) const;

 private:
  core::Status Moved(const std::string& what, const core::HomeOf& home) const;

  const core::ClusterConfig* config_;
  core::Incarnation self_;
  const core::StoreView* store_;
  const RegionStates* states_;
};

}  // namespace homeport::router
