// Homecoming: what `region failback` and `region refill` do alike: users go back to a region.
#pragma once

#include <string>
#include <vector>

#include "cli/common/cluster.h"
#include "cli/common/verbs.h"
#include "core/messaging/model/operations.h"

namespace homeport::cli {

struct Homecoming {
  std::vector<core::MoveHome> moves;
  std::vector<std::string> from;  // regions
};

// Moves them under a record of the journal, and prints what came of it. `verb`: "failback". Returns
// the exit code.
int BringHome(const Globals& globals, router::Client* client, const std::string& verb,
              const core::RegionConfig& region, Homecoming home, double per_second);

// region refill.
void AddRefill(CommandLine& line, flags::App* region);

}  // namespace homeport::cli
