// Turns the problems of `homeport status`, and those that only metrics show, into alerts with
// runbooks. Nothing here does I/O.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "cli/console/charts.h"

namespace homeport::cli {

// Returns objects with the keys region, cause, detail and runbook. `now` is in seconds since 1970.
core::Json AlertsOf(const core::Json& status, const std::map<std::string, Scrape>& scrapes,
                    int64_t now);

// Returns the section of the manual that a link such as "zones.md#a-node-is-behind" names, with the
// keys id, title and markdown, or nullopt.
std::optional<core::Json> FindRunbook(const std::string& id);

}  // namespace homeport::cli
