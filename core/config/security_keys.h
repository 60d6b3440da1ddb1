// Reads and writes the keys of security_config.h. Only config.cc includes this header.
#pragma once

#include <string>

#include "core/config/security_config.h"
#include "core/config/table_reader.h"

namespace homeport::core {

// Takes the top-level keys, and returns the table [auth] or null. Errors go to the reader.
const toml::table* TakeSecurityKeys(TableReader* reader, SecurityConfig* config);
Result<AuthConfig> ReadAuth(const toml::table& table, const std::string& file);
// Relative paths are resolved against the directory of `file`.
EtcdAccess TakeEtcdAccess(TableReader* reader, const std::string& file);

std::string FormatSecurityKeys(const SecurityConfig& config);
std::string FormatAuth(const AuthConfig& config);
std::string FormatEtcdAccess(const EtcdAccess& access);

}  // namespace homeport::core
