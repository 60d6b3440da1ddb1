#include "cli/hosts/host_services.h"

#include <fmt/format.h>
#include <sys/prctl.h>
#include <sys/wait.h>

#include <algorithm>
#include <csignal>
#include <filesystem>
#include <map>

#include "cli/hosts/etcd_member.h"
#include "cli/hosts/host_format.h"
#include "core/io/clock.h"
#include "core/io/files.h"

namespace homeport::cli {
namespace {

constexpr std::string_view kUnitPrefix = "homeport@";
constexpr const char* kEnabledUnits = "/etc/systemd/system/homeport.target.wants";
constexpr const char* kDropInDirectory = "/etc/systemd/system/homeport@.service.d";
// Set for a process that must end with its supervisor.
constexpr const char* kSupervisedVariable = "HOMEPORT_SUPERVISED";
constexpr std::chrono::seconds kRestartAfter{1};
constexpr timespec kSuperviseEvery = {0, 200'000'000};

Status Systemctl(std::vector<std::string> arguments, const std::vector<std::string>& units) {
  if (units.empty()) return {};
  arguments.insert(arguments.begin(), "systemctl");
  arguments.insert(arguments.end(), units.begin(), units.end());
  return RunToSuccess("systemctl " + arguments[1], {arguments});
}

// The unit can write only below its default data directory, and must not start on an empty mount
// point.
Status AllowDataDirectory(const std::string& data) {
  if (data.find_first_of("\"\\%\n") != std::string::npos) {
    return Status::BadRequest(
        fmt::format("a systemd unit cannot name the directory {}", Printable(data)));
  }
  const std::string file = std::string(kDropInDirectory) + "/data.conf";
  const std::string content = fmt::format(
      "# Written by `homeport host setup`.\n[Unit]\nRequiresMountsFor=\"{0}\"\n"
      "[Service]\nReadWritePaths=\"{0}\"\n",
      data);
  if (const auto before = core::ReadFile(file); before.ok() && *before == content) return {};
  RETURN_IF_ERROR(core::MakeDirectories(kDropInDirectory));
  RETURN_IF_ERROR(core::WriteFileAtomically(file, content));
  return RunToSuccess("systemctl daemon-reload", {{"systemctl", "daemon-reload"}});
}

class HostSupervisor {
 public:
  HostSupervisor(std::string config_file, std::string host)
      : config_file_(std::move(config_file)), host_(std::move(host)) {}

  Status Step() {
    for (auto& [name, child] : children_) {
      if (child.pid != 0 && ::waitpid(child.pid, nullptr, WNOHANG) == child.pid) {
        Say(name + " has ended");
        child = {0, core::SteadyNow() + kRestartAfter};
      }
    }
    // An invalid file must not stop processes that run.
    if (const auto config = core::LoadClusterConfig(config_file_); config.ok()) {
      wanted_.clear();
      for (const HostProcess& one : RunnableProcessesOf(*config, host_))
        wanted_.push_back(one.name);
    }
    for (auto& [name, child] : children_) {
      if (std::ranges::count(wanted_, name) == 0) Stop(&child);
    }
    for (const std::string& name : wanted_) {
      Child& child = children_[name];
      if (child.pid != 0 || core::SteadyNow() < child.start_at) continue;
      ASSIGN_OR_RETURN(child.pid,
                       StartProgram({{kOwnProgram, "--config=" + config_file_, "host", "run", name},
                                     {{kSupervisedVariable, "1"}}}));
      Say(fmt::format("{} has started as pid {}", name, child.pid));
    }
    return {};
  }

  // Nodes stop first, because they need their replicas and stores to hand their shards over.
  void StopAll() {
    for (auto name = wanted_.rbegin(); name != wanted_.rend(); ++name) Stop(&children_[*name]);
  }

 private:
  struct Child {
    pid_t pid = 0;
    core::Instant start_at = {};
  };

  static void Stop(Child* child) {
    if (child->pid == 0) return;
    ::kill(child->pid, SIGTERM);
    ::waitpid(std::exchange(child->pid, 0), nullptr, 0);
  }

  const std::string config_file_;
  const std::string host_;
  std::vector<std::string> wanted_;
  std::map<std::string, Child> children_;
};

}  // namespace

bool HasServiceManager() {
  if (!core::Exists("/run/systemd/system")) return false;
  const auto shown = RunProgram({{"systemctl", "cat", "homeport@.service"}, {}, "", true});
  return shown.ok() && shown->exit_code == 0;
}

Status StartServices(const ClusterConfig& config, const std::string& host) {
  std::vector<std::string> units;
  for (const HostProcess& process : RunnableProcessesOf(config, host)) {
    units.push_back(fmt::format("{}{}.service", kUnitPrefix, process.name));
  }
  auto enabled = core::ListDirectory(kEnabledUnits);
  std::vector<std::string> obsolete = enabled.ok() ? *enabled : std::vector<std::string>();
  std::erase_if(obsolete, [&](const std::string& unit) {
    return !unit.starts_with(kUnitPrefix) || std::ranges::count(units, unit) > 0;
  });
  RETURN_IF_ERROR(AllowDataDirectory(config.data));
  RETURN_IF_ERROR(Systemctl({"disable", "--quiet", "--now"}, obsolete));
  if (!units.empty()) units.emplace_back("homeport.target");
  RETURN_IF_ERROR(Systemctl({"enable", "--quiet"}, units));
  // A process is ready only when those of other hosts run too, so this must not wait.
  return Systemctl({"start", "--no-block"}, units);
}

Status BecomeProcess(const ClusterConfig& config, const std::string& name, bool* is_unknown) {
  const std::vector<HostProcess> all = HostProcessesOf(config);
  const auto process = std::ranges::find(all, name, &HostProcess::name);
  *is_unknown = process == all.end();
  if (*is_unknown) {
    return Status::BadRequest(fmt::format("{} has no process {}", config.file, Printable(name)));
  }
  if (std::getenv(kSupervisedVariable) != nullptr) ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (process->etcd != nullptr) {
    RETURN_IF_ERROR(core::MakeDirectories(process->directory));
    std::error_code ignored;
    std::filesystem::permissions(process->directory, std::filesystem::perms::owner_all, ignored);
    return ReplaceProcess(EtcdCallOf(config, *process));
  }
  std::error_code ignored;
  const auto daemon =
      std::filesystem::read_symlink(kOwnProgram, ignored).parent_path() / "homeportd";
  return ReplaceProcess({{daemon, "--config", config.file, "--process", name}});
}

Status SuperviseHost(const std::string& config_file, const std::string& host) {
  sigset_t ending;
  sigemptyset(&ending);
  sigaddset(&ending, SIGTERM);
  sigaddset(&ending, SIGINT);
  ::pthread_sigmask(SIG_BLOCK, &ending, nullptr);
  HostSupervisor supervisor(config_file, host);
  Status stepped = supervisor.Step();
  while (stepped.ok() && ::sigtimedwait(&ending, nullptr, &kSuperviseEvery) < 0) {
    stepped = supervisor.Step();
  }
  supervisor.StopAll();
  return stepped;
}

}  // namespace homeport::cli
