// The admin commands that add or drain a replica group, and their result. The gateway accepts them
// and the Regrouper carries them out.
#pragma once

#include <array>
#include <cstdint>
#include <string>

#include "core/status.h"
#include "quorum_queue/protocol/grants.h"

namespace homeport::quorum_queue {

using Endpoints = std::array<std::string, 3>;

struct AddGroupOrder {
  uint64_t ticket = 0;
  GroupId id = GroupId(0);  // the next one
  Endpoints endpoints;
};
struct DrainGroupOrder {
  uint64_t ticket = 0;
  GroupId id = GroupId(0);
};

struct OrderDone {
  uint64_t ticket = 0;
  core::Status status;
  GroupId group = GroupId(0);
  bool changed = false;  // false: it was so already
};

}  // namespace homeport::quorum_queue
