// The JSON routes of the console, below /api/. docs/operate/console.md lists them. Thread safe.
#pragma once

#include <map>
#include <mutex>
#include <string>

#include "cli/console/actions.h"
#include "cli/console/sampler.h"

namespace homeport::cli {

struct ConsoleApiOptions {
  std::string prometheus;  // Its URL, or empty.
  std::string backups;     // The directory of the backups, or empty.
  bool is_read_only = false;
};

class ConsoleApi {
 public:
  using Parameters = std::multimap<std::string, std::string>;

  ConsoleApi(const Globals& globals, const ClusterConfig& config, ConsoleApiOptions options)
      : globals_(globals),
        cluster_(config.cluster),
        options_(std::move(options)),
        sampler_(config),
        actions_(globals) {}

  Result<Json> Get(const std::string& route, const Parameters& parameters);
  Result<Json> Post(const std::string& route, const std::string& body);

 private:
  Json Session() const;
  Result<Json> Overview();
  Result<Json> Series(const std::string& range) const;
  Result<Json> User(const std::string& name) const;

  const Globals globals_;
  const std::string cluster_;
  const ConsoleApiOptions options_;
  Sampler sampler_;
  Actions actions_;

  // Several open pages share one `homeport status`.
  std::mutex overview_mutex_;
  Json overview_;
  core::Instant overview_expires_at_;
};

}  // namespace homeport::cli
