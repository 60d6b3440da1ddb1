// NewAccount: an account that is to be made, with all that it is to have from the start.
#pragma once

#include <string>

#include "core/messaging/values/commands.h"

namespace homeport::router {

struct NewAccount {
  core::AccountKind kind = core::AccountKind::kUser;
  std::string name;
  std::string home_region;
  std::string handle = {};  // unique in the whole cluster; empty: none
  core::Uin owner = {};     // of a group; 0: nobody, an open room
  std::string title = {};   // of a group that has an owner
  // Not 0: the same account, asked for again under the same id, is made once and answered again:
  // at its first home, whatever `home_region` says then.
  core::ClientMessageId once = {};
  std::string token = {};  // If it is set, it replaces the client's token for this creation.
};

}  // namespace homeport::router
