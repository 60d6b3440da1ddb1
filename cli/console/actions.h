// The changes that the console can make. Each is planned first, and the plan is then applied once,
// by someone who types its confirmation word. Thread safe.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "cli/common/cluster.h"
#include "core/time.h"

namespace homeport::cli {

class Actions {
 public:
  explicit Actions(Globals globals) : globals_(std::move(globals)) {}

  // Checks the request and the operator's role, and returns what the action would do. It changes
  // nothing. docs/operate/console.md has the keys of both.
  Result<Json> Plan(const Json& request);
  // Starts a planned action in the background, and returns its job. The command goes on if the
  // console ends.
  Result<Json> Apply(const std::string& plan, const std::string& confirmation);
  // Returns the most recent jobs, newest first.
  Json Jobs() const;

 private:
  struct Planned {
    std::vector<std::string> arguments;
    std::string confirmation;
    core::Instant expires_at;
  };
  // Shared with the jobs' threads.
  struct JobList {
    std::mutex mutex;
    std::map<uint64_t, Json> jobs;
    uint64_t last = 0;
  };

  const Globals globals_;
  std::mutex mutex_;
  std::map<std::string, Planned> plans_;
  const std::shared_ptr<JobList> jobs_ = std::make_shared<JobList>();
};

}  // namespace homeport::cli
