// Supervisor: runs the processes of a local cluster: starts them, starts again what dies, stops
// them all.
//
//   Starting --(every process answers /readyz)--> Ready --(SIGTERM, SIGINT)--> Stopping --> over
//      \--(a process dies again and again, or too late)--> Failed --> over
//
// A child dies with its supervisor (the kernel sees to it), so nothing is left behind by a `kill
// -9` of it. Runs on the one thread of a process that has no others: children are forked from it.
#pragma once

#include <chrono>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "cli/local/up_state.h"
#include "core/config/config.h"
#include "core/io/files.h"
#include "core/status.h"

namespace homeport::cli {

// A program that lies beside this one.
std::string ProgramPath(const std::string& program);

struct SupervisorOptions {
  core::ClusterConfig config;
  bool processes = false;  // every replica a process of its own
  bool restart = true;
  std::chrono::seconds ready_timeout{120};
  std::function<void()> on_ready;
  std::function<void(const UpProcess&, const std::string& how)> on_death;
};

class Supervisor {
 public:
  // Takes the data directory's lock: there is one supervisor for it.
  static core::Result<std::unique_ptr<Supervisor>> Open(SupervisorOptions options);
  // Until SIGTERM or SIGINT. An error when the cluster never became ready.
  core::Status Run();

 private:
  using Clock = std::chrono::steady_clock;
  struct Child {
    UpProcess state;
    std::vector<std::string> command;
    std::string log;
    std::vector<std::string> http;  // all must be ready
    bool ready = false;
    Clock::time_point started{};
    Clock::time_point restart_at{};  // while it is dead
    std::chrono::milliseconds backoff{0};
    int early_deaths = 0;
    bool over = false;  // its incarnation is: it is not started again
  };
  bool IsWaitedFor(const Child& child) const;
  Supervisor(SupervisorOptions options, std::unique_ptr<core::DirectoryLock> lock);
  core::Status Plan();
  void PlanRegion(const core::RegionConfig& region);
  void PlanNode(const core::RegionConfig& region, const core::NodeConfig& node);
  void AddChild(UpProcess process, std::vector<std::string> http);
  // Returns whether the process is a region's daemon or one of its nodes.
  static bool RunsRegion(const Child& child);
  core::Status Supervise();
  // Returns whether the signal asks the supervisor to stop. Others reopen the log files.
  bool TakeSignal(int signal);
  void Start(Child& child);
  void Reap();
  void OnDeath(Child& child, int wait_status);
  void RestartDue();
  bool HasReadyNode(const std::string& region) const;
  core::Status LookWhetherReady();
  // Regions that were added to the configuration: starts them, and the daemons of the others again,
  // one after the other, so that they know them (supervisor_growth.cc). A dead region may have got
  // another name: then its place is a new one's.
  void Grow();
  void TakeNewRegions();
  void TakeNewNodes(const core::ClusterConfig& next);
  // Replaces the processes of a region that was one daemon.
  void Convert(const core::RegionConfig& region);
  // Restarts the daemons and nodes that run now, one after the other.
  void RenewAll();
  void EndRenamed(const core::ClusterConfig& next);
  void RenewNext();
  void StopAll();
  // SIGTERM to those of `role`; SIGKILL to those that are left after the grace.
  void StopThose(const std::function<bool(const Child&)>& those);
  void Save();
  std::string LastLines(const Child& child) const;

  SupervisorOptions options_;
  std::unique_ptr<core::DirectoryLock> lock_;
  std::vector<Child> children_;
  Clock::time_point begun_{};
  bool has_terminal_ = false;
  bool ready_ = false;
  bool stopping_ = false;
  bool told_to_end_ = false;  // while it waited for something else

  std::string config_text_;          // as it was read last
  Clock::time_point grown_at_{};     // daemons started since know all regions
  std::deque<std::string> renew_;    // The log files of the daemons and nodes that may not.
  Clock::time_point renew_asked_{};  // the first of them was told to end; 0: not yet
};

}  // namespace homeport::cli
