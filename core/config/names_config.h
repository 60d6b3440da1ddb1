// The table [names] of a cluster's configuration: which names can be claimed, and how
// (docs/internals/names.md).
//
// Part of config.h.
#pragma once

#include <toml++/toml.h>

#include <string>

#include "core/config/options.h"
#include "core/status.h"

namespace homeport::core {

Result<HandleOptions> ReadNames(const toml::table& table, const std::string& file);
// Only what is not as usual; "" when everything is.
std::string FormatNames(const HandleOptions& options);

}  // namespace homeport::core
