#include "cli/common/cluster.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>

#include "cli/common/credentials.h"
#include "core/io/files.h"
#include "core/tls/security.h"

namespace homeport::cli {
namespace {

using core::AccountKind;

std::string_view KindName(AccountKind kind) {
  return kind == AccountKind::kUser ? "user" : "group";
}

}  // namespace

std::string AbsolutePath(const std::string& path) {
  std::error_code error;
  const auto absolute = std::filesystem::absolute(path, error);
  std::string text = (error ? std::filesystem::path(path) : absolute).lexically_normal().string();
  while (text.size() > 1 && text.back() == '/') text.pop_back();
  return text;
}

Result<std::string> FindConfigFile(const Globals& globals) {
  if (!globals.data.empty()) {
    const std::string file = AbsolutePath(globals.data) + '/' + kConfigName;
    if (!core::Exists(file)) {
      return Status::Unavailable(
          fmt::format("there is no cluster in {}, because it has no {}; `homeport up --data {}` "
                      "creates and starts one",
                      globals.data, kConfigName, globals.data));
    }
    return file;
  }
  std::string file = globals.config;
  if (file.empty()) {
    if (const char* named = std::getenv("HOMEPORT_CONFIG")) file = named;
  }
  if (const std::string installed = fmt::format("{}/{}", kHostDirectory, kConfigName);
      file.empty() && core::Exists(installed)) {
    file = installed;
  }
  if (file.empty()) {
    return Status::BadRequest(
        "no cluster was named; use --data DIR, --config FILE or the environment variable "
        "HOMEPORT_CONFIG");
  }
  if (!core::Exists(file))
    return Status::Unavailable(fmt::format("the file {} does not exist", file));
  return AbsolutePath(file);
}

Result<std::string> FindDataDirectory(const Globals& globals) {
  if (!globals.data.empty()) return AbsolutePath(globals.data);
  ASSIGN_OR_RETURN(const ClusterConfig config, LoadConfigOnly(globals));
  return config.data;
}

Result<ClusterConfig> LoadCluster(const Globals& globals) {
  ASSIGN_OR_RETURN(ClusterConfig config, LoadConfigOnly(globals));
  RETURN_IF_ERROR(UseCredentials(globals, config));
  return config;
}

Result<std::unique_ptr<router::Client>> ConnectTo(const ClusterConfig& config,
                                                  router::ClientOptions options) {
  for (const core::RegionConfig& region : config.regions) {
    options.gateways.push_back(
        {region.name, region.incarnation, region.gateway, config.NodesSeenFrom("", region)});
  }
  options.operator_secret = config.secret;
  return router::Client::Connect(std::move(options));
}

Result<Connection> ConnectCluster(const Globals& globals, std::chrono::seconds timeout,
                                  ConnectAs as) {
  Connection connection;
  ASSIGN_OR_RETURN(connection.config, LoadCluster(globals));
  if (as == ConnectAs::kPerson) connection.config.secret.clear();
  router::ClientOptions options;
  options.timeout = timeout;
  options.is_bulk = as == ConnectAs::kImporter;
  if (globals.timeout_s > 0) {
    options.timeout = std::chrono::duration_cast<core::Duration>(
        std::chrono::duration<double>(globals.timeout_s));
  }
  if (!globals.via.empty()) {
    RETURN_IF_ERROR(CheckRegion(connection.config, globals.via));
    options.region = globals.via;
  }
  if (globals.verbose) {
    options.on_moved = [](const std::string& from, const std::string& to, core::Uin uin) {
      Say(fmt::format("moved: {} reports that the home of {} is {}", from, uin.value(), to));
    };
  }
  ASSIGN_OR_RETURN(connection.client, ConnectTo(connection.config, std::move(options)));
  return connection;
}

// Only operators may read the journal. The first region is the one that responded at connection.
Status CheckAuthority(router::Client& client, const std::string& action, core::Role role) {
  Status read;
  for (const router::GatewayAddress& region : std::vector(client.regions())) {
    read = client.Authorize(region.region, action, role);
    if (!core::IsNotNow(read.code())) break;
  }
  if (read.code() != core::Code::kRefused) return read;
  const core::Security own = core::ProcessSecurity();
  if (own.tls != nullptr || !own.token.empty()) {
    return Status::Refused(read.message() + "; nothing was changed");
  }
  return Status::Refused(
      "this command needs the cluster's secret, and the one in the configuration file is "
      "different; nothing was changed");
}

Status CheckRegion(const ClusterConfig& config, const std::string& region) {
  if (config.FindRegion(region) != nullptr) return {};
  std::vector<std::string> names;
  for (const core::RegionConfig& known : config.regions) names.push_back(known.name);
  if (region.empty()) {
    return Status::BadRequest(
        fmt::format("a region's name is empty; the regions are {}", fmt::join(names, ", ")));
  }
  return Status::BadRequest(fmt::format("there is no region {}; the regions are {}",
                                        Printable(region), fmt::join(names, ", ")));
}

Result<router::AccountView> FindAccount(router::Client& client, AccountKind kind,
                                        const std::string& name) {
  ASSIGN_OR_RETURN(auto found, client.Find(kind, name));
  if (!found.has_value()) {
    return Status::BadRequest(fmt::format("there is no {0} {1}; `homeport {0} create` creates one",
                                          KindName(kind), Printable(name)));
  }
  return *found;
}

Result<router::AccountView> FindOrCreate(router::Client& client, AccountKind kind,
                                         const std::string& name, const std::string& home,
                                         bool* created) {
  auto made = client.Create(kind, name, home);
  if (created != nullptr) *created = made.ok();
  if (made.ok() || made.status().code() != core::Code::kTaken) return made;
  return FindAccount(client, kind, name);
}

std::vector<std::string> SplitCommas(std::string_view text) {
  std::vector<std::string> parts;
  while (!text.empty()) {
    const size_t comma = text.find(',');
    std::string_view part = text.substr(0, comma);
    part.remove_prefix(std::min(part.find_first_not_of(' '), part.size()));
    part = part.substr(0, part.find_last_not_of(' ') + 1);
    if (!part.empty()) parts.emplace_back(part);
    text.remove_prefix(comma == std::string_view::npos ? text.size() : comma + 1);
  }
  return parts;
}

}  // namespace homeport::cli
