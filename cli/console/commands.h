// Runs a homeport command on behalf of the console's page.
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "cli/common/cluster.h"

namespace homeport::cli {

// Returns the JSON that the command prints. If it prints none, the error has the command's code and
// message. No shell is involved, but a value from the page must follow "--" or "--option=".
Result<Json> RunJsonCommand(const Globals& globals, const std::vector<std::string>& arguments,
                            std::chrono::seconds timeout = std::chrono::seconds(60));

}  // namespace homeport::cli
