// homeport region kill | start: a whole region of a cluster on this machine dies and stays dead, as
// if its building had lost its power; to see what the others do.
#include <fmt/format.h>
#include <signal.h>

#include <chrono>
#include <thread>

#include "cli/common/verbs.h"
#include "cli/local/local_cluster.h"
#include "cli/local/up_state.h"

namespace homeport::cli {
namespace {

constexpr std::chrono::seconds kWithin{10};
constexpr std::chrono::milliseconds kLookEvery{20};

// `target` is a region, or REGION/ZONE.
Result<std::vector<UpProcess>> ProcessesOf(const ClusterConfig& config, const std::string& target) {
  RETURN_IF_ERROR(CheckRegion(config, target.substr(0, target.find('/'))));
  if (!IsUp(config.data)) {
    return Status::BadRequest(fmt::format(
        "no cluster is up in {} on this machine: `homeport up` starts one", config.data));
  }
  ASSIGN_OR_RETURN(const auto state, ReadUpState(config.data));
  std::vector<UpProcess> processes;
  if (!state) return processes;
  for (const UpProcess& process : state->processes) {
    if (process.region == target || process.region + '/' + process.zone == target) {
      processes.push_back(process);
    }
  }
  return processes;
}

// Until none of them runs, or all do. The supervisor may just have started one again.
Result<size_t> Await(const ClusterConfig& config, const std::string& region, bool killed) {
  const auto end = std::chrono::steady_clock::now() + kWithin;
  while (true) {
    ASSIGN_OR_RETURN(const auto processes, ProcessesOf(config, region));
    size_t wrong = 0;
    for (const UpProcess& process : processes) {
      if ((process.pid != 0) != killed) continue;
      ++wrong;
      if (killed) ::kill(process.pid, SIGKILL);
    }
    if (wrong == 0) return processes.size();
    if (std::chrono::steady_clock::now() > end) {
      return Status::Unavailable(fmt::format("{} processes of {} {}", wrong, region,
                                             killed
                                                 ? "did not exit"
                                                 : "did not start; if the cluster was started with "
                                                   "--no-restart, only the next `up` starts them"));
    }
    std::this_thread::sleep_for(kLookEvery);
  }
}

// No gateway may be running, so the secret is compared with the one that the supervisor uses.
Status CheckSecret(const ClusterConfig& config) {
  ASSIGN_OR_RETURN(const ClusterConfig own,
                   core::LoadClusterConfig(config.data + '/' + kConfigName));
  if (own.secret == config.secret) return {};
  return Status::Refused(
      fmt::format("the secret in {} is not the cluster's; nothing was changed", config.file));
}

int SetRegion(const Globals& globals, const std::string& region, bool killed) {
  const char* const verb = killed ? "region kill" : "region start";
  const auto config = LoadCluster(globals);
  if (!config.ok()) return PrintError(verb, config.status());
  if (Status bad = CheckRegion(*config, region); !bad.ok()) return PrintError(verb, bad);
  const auto processes = KillOrStart(*config, region, killed);
  if (!processes.ok()) return PrintError(verb, processes.status());
  if (globals.format == Format::kJson) {
    PrintJson({{"region", region}, {"killed", killed}, {"processes", *processes}});
  } else {
    PrintLine(fmt::format("{}: {} processes {}", region, *processes,
                          killed ? "were killed and will not be restarted" : "run"));
  }
  if (killed) {
    Say(
        fmt::format("if it does not come back, the next step is `homeport region failover plan {0} "
                    "--to REGION`; to bring it back, run `homeport region start {0}`",
                    region));
  }
  return kExitOk;
}

}  // namespace

Result<size_t> KillOrStart(const ClusterConfig& config, const std::string& target, bool killed) {
  RETURN_IF_ERROR(ProcessesOf(config, target).status());
  RETURN_IF_ERROR(CheckSecret(config));
  RETURN_IF_ERROR(SetKilled(config.data, target, killed));
  return Await(config, target, killed);
}

void AddRegionKill(CommandLine& line, flags::App* noun) {
  const auto region = std::make_shared<std::string>();
  const auto add = [&](const char* verb, const char* help, const char* example, bool killed) {
    line.Add(noun, verb, help,
             [&globals = line.globals, region, killed] {
               return SetRegion(globals, *region, killed);
             })
        ->example(example)
        ->add_option("region", *region, "The name of the region")
        ->required()
        ->type_name("REGION");
  };
  add("kill", "Kill a local region's processes to simulate a failure",
      "homeport region kill sh --data ./cluster", true);
  add("start", "Start the processes that `region kill` stopped",
      "homeport region start sh --data ./cluster", false);
}

}  // namespace homeport::cli
