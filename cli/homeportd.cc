// homeportd: a region, a replica of it, or both in one process; a gateway more of a region; or the
// coordination store.
// docs/operate/operations.md.
#include <fmt/format.h>
#include <prometheus/registry.h>
#include <signal.h>
#include <sys/resource.h>
#include <unistd.h>

#include <atomic>
#include <cstring>
#include <exception>
#include <mutex>
#include <thread>

#include "cli/common/http_get.h"
#include "cli/common/output.h"
#include "cli/common/verbs.h"
#include "cli/coordinator.h"
#include "cli/daemon_heap.h"
#include "cli/daemon_notify.h"
#include "cli/daemon_region.h"
#include "cli/daemon_security.h"
#include "cli/daemon_signals.h"
#include "core/config/config.h"
#include "core/flags/flags.h"
#include "core/io/files.h"
#include "core/io/log.h"
#include "core/net/socket.h"
#include "core/os/http.h"
#include "core/version.h"
#include "daemon/region/region_directory.h"
#include "quorum_queue/server/replica_server.h"
#include "router/front/edge_host.h"
#include "router/front/gateway_host.h"

namespace homeport::cli {
namespace {

using core::Result;
using core::Status;

struct DaemonOptions {
  std::string config;
  std::string process;
  std::string region;
  std::string role = "all";
  int replica = 0;
  int node = 0;
  bool is_new = false;   // of a new group
  bool alone = false;    // no region's daemon admits it
  bool replace = false;  // start on a new disk
  std::string give_up;   // disk id whose directory is moved away
  std::string gateway;   // of --role gateway: where it listens
  std::string api;
  std::string http;
  std::string log_level = "info";
  std::string log_file;
};

// One replica with its HTTP, on a thread of its own. When it turns out that its directory was put
// back from an old copy, it goes on with a new one.
class ReplicaHost {
 public:
  static Result<std::unique_ptr<ReplicaHost>> Start(const core::ClusterConfig& config,
                                                    const core::RegionConfig& region, size_t index,
                                                    const DaemonOptions& daemon);
  ~ReplicaHost() { Stop(); }
  void Stop() {
    stop_ = true;
    if (thread_.joinable()) thread_.join();
  }

 private:
  void Run();
  Status StartAnew();
  core::Health Ready() const;

  quorum_queue::ReplicaServerOptions options_;
  mutable std::mutex mutex_;  // of the next, between this thread and HTTP
  std::unique_ptr<quorum_queue::ReplicaServer> server_;  // null while it starts anew
  std::unique_ptr<core::HttpServer> http_;
  std::atomic<bool> stop_{false};
  std::thread thread_;
};

// Makes the directory of a replica of a group that is still to be added: by the record, or, where
// that is not on this machine, because an operator says so.
Status FormatIfNew(const quorum_queue::ReplicaServerOptions& options,
                   router::GroupStanding standing, bool told_new) {
  if (core::Exists(options.dir + "/IDENTITY")) return {};
  if (told_new && standing == router::GroupStanding::kMember) {
    return Status::BadRequest(
        fmt::format("--new: {} belongs to a replica group that was already added, so its disk was "
                    "lost; start it with --replace",
                    options.dir));
  }
  if (!told_new && standing != router::GroupStanding::kNew) return {};
  quorum_queue::Identity identity = options.expected;
  identity.disk = quorum_queue::NewDiskId();
  RETURN_IF_ERROR(quorum_queue::FormatReplica(options.dir, identity));
  core::LogInfo("formatted", {{"dir", options.dir}});
  return {};
}

Result<std::unique_ptr<ReplicaHost>> ReplicaHost::Start(const core::ClusterConfig& config,
                                                        const core::RegionConfig& region,
                                                        size_t index, const DaemonOptions& daemon) {
  quorum_queue::ReplicaServerOptions options;
  options.dir =
      fmt::format("{}/replica-{}", config.DirectoryOf(region), region.NumberOfReplica(index));
  options.endpoint = region.replicas[index].ListenEndpoint();
  options.expected.cluster = config.cluster;
  options.expected.region = region.DirectoryName();
  options.expected.incarnation = region.incarnation;
  options.expected.replica = region.NumberOfReplica(index);
  options.expected.shards = config.shards;
  if (daemon.replace) {
    const core::DiskId give_up(daemon.give_up.empty() ? 0
                                                      : std::stoull(daemon.give_up, nullptr, 16));
    ASSIGN_OR_RETURN(const std::string done,
                     quorum_queue::FormatForReplace(options.dir, options.expected, give_up));
    core::LogInfo("replace", {{"what", done}});
    Say(done);
  }
  const router::GroupStanding standing =
      router::StandingOf(config, region, quorum_queue::GroupId(region.replicas[index].group));
  RETURN_IF_ERROR(FormatIfNew(options, standing, daemon.is_new));
  options.log.log_bytes_max = config.replica_log_bytes_max;
  options.log.segment_bytes = config.segment_bytes;
  // A cluster of one region trims nothing.
  if (config.regions.size() > 1) options.log.segment_age_max = config.messaging.SegmentAgeMax();
  options.replica.needs_admission = !daemon.alone;
  options.registry = std::make_shared<prometheus::Registry>();
  ASSIGN_OR_RETURN(options.security,
                   OpenSecurity(config, {core::Role::kReplica, region.DirectoryName(),
                                         region.NumberOfReplica(index)}));
  options.others_may_fence = config.coordination.failover_seconds > 0;
  auto host = std::make_unique<ReplicaHost>();
  host->options_ = options;
  ASSIGN_OR_RETURN(host->server_, quorum_queue::ReplicaServer::Open(options));
  ASSIGN_OR_RETURN(
      host->http_,
      core::HttpServer::Start(
          region.replicas[index].ListenHttp(), options.registry, [] { return core::Health{}; },
          [raw = host.get()] { return raw->Ready(); }, {}, options.security));
  host->thread_ = std::thread([raw = host.get()] { raw->Run(); });
  return host;
}

void ReplicaHost::Run() {
  for (;;) {
    server_->Run(stop_);
    if (stop_ || server_->phase() != quorum_queue::ReplicaPhase::kAmnesiac) return;
    if (const Status started = StartAnew(); !started.ok()) {
      core::LogError("not_started_anew", {{"dir", options_.dir}, {"why", started.message()}});
      std::abort();
    }
  }
}

// Not under the lock all the while: /readyz tells of it.
Status ReplicaHost::StartAnew() {
  std::unique_ptr<quorum_queue::ReplicaServer> server;
  {
    std::lock_guard lock(mutex_);
    server = std::move(server_);
  }
  const core::DiskId old = server->identity().disk;
  server.reset();
  ASSIGN_OR_RETURN(const std::string done,
                   quorum_queue::FormatForReplace(options_.dir, options_.expected, old));
  core::LogWarn("replaced",
                {{"what", done}, {"why", "its directory was restored from an old copy"}});
  ASSIGN_OR_RETURN(server, quorum_queue::ReplicaServer::Open(options_));
  std::lock_guard lock(mutex_);
  server_ = std::move(server);
  return {};
}

core::Health ReplicaHost::Ready() const {
  std::lock_guard lock(mutex_);
  if (server_ == nullptr) return {false, "it is restarting"};
  switch (server_->phase()) {
    case quorum_queue::ReplicaPhase::kServing:
      if (std::string why = server_->WhyStalled(); !why.empty()) return {false, std::move(why)};
      // It still serves reads, and its group may have a quorum without it.
      return {true, server_->metrics().full.Value() > 0 ? kReadyButFull : ""};
    case quorum_queue::ReplicaPhase::kRecovering:
      return {false, std::string(core::kRecoveringWord) +
                         ": it is being restored from the other two replicas of its group"};
    case quorum_queue::ReplicaPhase::kAmnesiac:
      return {false, "its directory was restored from an old copy and is being discarded"};
    case quorum_queue::ReplicaPhase::kWaiting:
      break;
  }
  return {false,
          "it is waiting for its region's daemon, which may be down, to confirm that its directory "
          "is not an old copy; see that daemon's log"};
}

// Every client is a descriptor: as many as we may have.
void RaiseDescriptorLimit() {
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) return;
  limit.rlim_cur = limit.rlim_max;
  ::setrlimit(RLIMIT_NOFILE, &limit);
}

const core::RegionConfig& RegionOf(const DaemonOptions& options,
                                   const core::ClusterConfig& config) {
  return *config.FindRegion(options.region);
}

// "1, 2, 3"
std::string ReplicasText(const core::RegionConfig& region) {
  std::string text;
  for (size_t i = 0; i < region.replicas.size(); ++i) {
    text += fmt::format("{}{}", i == 0 ? "" : ", ", region.NumberOfReplica(i));
  }
  return text;
}

Status CheckNodeOptions(const DaemonOptions& options, const core::ClusterConfig& config) {
  const core::RegionConfig& region = RegionOf(options, config);
  std::string numbers;
  for (const core::NodeConfig& node : region.nodes) {
    numbers += fmt::format("{}{}", numbers.empty() ? "" : ", ", node.number);
  }
  if (options.role != "node") {
    if (options.node != 0) return Status::BadRequest("--node is for --role node");
    if (region.nodes.empty() || (options.role != "all" && options.role != "region")) return {};
    return Status::BadRequest(
        fmt::format("region {} has nodes: start each with --role node --node NUMBER ({}), and each "
                    "replica with "
                    "--role replica",
                    region.name, numbers));
  }
  if (region.nodes.empty()) {
    return Status::BadRequest(fmt::format("--role node: {} has no [[region.node]] for region {}",
                                          config.file, region.name));
  }
  if (region.FindNode(options.node) != nullptr) return {};
  return Status::BadRequest(
      fmt::format("--role node also needs --node; {} has {}", region.name, numbers));
}

Status CheckOptions(const DaemonOptions& options, const core::ClusterConfig& config) {
  if (options.region.empty()) {
    return Status::BadRequest(
        "name the region with --region; only --role coordinator runs without one");
  }
  if (config.FindRegion(options.region) == nullptr) {
    return Status::BadRequest(
        fmt::format("--region {}: {} has no such region", options.region, config.file));
  }

  for (const auto& [flag, value] :
       {std::pair{"--gateway", &options.gateway}, std::pair{"--api", &options.api},
        std::pair{"--http", &options.http}}) {
    const bool is_gateway =
        options.role == "gateway" || (options.role == "edge" && value != &options.gateway);
    if (value->empty() != is_gateway) continue;
    return Status::BadRequest(
        is_gateway
            ? fmt::format("--role {} also needs a listen address in {}", options.role, flag)
            : fmt::format("{} is for --role gateway; other roles listen on the addresses in {}",
                          flag, config.file));
  }
  RETURN_IF_ERROR(CheckNodeOptions(options, config));
  const bool one_replica = options.role == "replica";
  if (one_replica && !RegionOf(options, config).FindReplica(options.replica)) {
    return Status::BadRequest(fmt::format("--role replica also needs --replica; {} has {}",
                                          options.region, ReplicasText(RegionOf(options, config))));
  }
  if (!one_replica && options.replace) {
    return Status::BadRequest("--replace is for --role replica: it gives one replica a new disk");
  }
  if (options.alone && !one_replica) {
    return Status::BadRequest(
        "--alone is for --role replica; the other roles always run as part of a region");
  }
  if (options.is_new && (!one_replica || options.replace)) {
    return Status::BadRequest("--new is for --role replica, and cannot be combined with --replace");
  }
  if (options.give_up.find_first_not_of("0123456789abcdef") != std::string::npos ||
      options.give_up.size() > 16) {
    return Status::BadRequest(
        fmt::format("--replace {}: expected a disk id of up to 16 hex digits", options.give_up));
  }
  if (!one_replica && options.replica != 0) {
    return Status::BadRequest("--replica is for --role replica");
  }
  return {};
}

Status CheckCoordinator(const DaemonOptions& options) {
  for (const auto& [flag, given] :
       {std::pair{"--node", options.node != 0}, std::pair{"--replica", options.replica != 0},
        std::pair{"--replace", options.replace}, std::pair{"--gateway", !options.gateway.empty()},
        std::pair{"--api", !options.api.empty()}, std::pair{"--http", !options.http.empty()}}) {
    if (given) return Status::BadRequest(fmt::format("{} is not for --role coordinator", flag));
  }
  return {};
}

// Replicas have their own, because several may share a process.
Status SecureProcess(const DaemonOptions& options, const core::ClusterConfig& config) {
  const core::RegionConfig* region = config.FindRegion(options.region);
  if (options.role == "replica" || (region == nullptr && !options.region.empty())) return {};
  core::ProcessInfo process{core::ParseRole(options.role).value_or(core::Role::kNode),
                            region != nullptr ? region->DirectoryName() : "",
                            static_cast<uint8_t>(options.node)};
  if (options.role == "gateway" || options.role == "edge") {
    process.role = core::Role::kGateway;
    process.region = options.region;
    process.listens = {options.gateway, options.api, options.http};
    std::erase(process.listens, "");
  }
  ASSIGN_OR_RETURN(core::Security security, OpenSecurity(config, std::move(process)));
  core::SetProcessSecurity(std::move(security));
  return {};
}

// Turns --process into the options that it stands for.
Status ChooseProcess(const core::ClusterConfig& config, DaemonOptions* options, bool* is_removed) {
  for (const core::ProcessInfo& process : core::ProcessesOf(config)) {
    if (process.Name() != options->process || process.role == core::Role::kGateway) continue;
    const bool is_node = process.role == core::Role::kNode;
    options->role = is_node && process.number == 0 ? "region" : core::RoleName(process.role);
    (is_node ? options->node : options->replica) = process.number;
    for (const core::RegionConfig& region : config.regions) {
      if (region.DirectoryName() == process.region) options->region = region.name;
    }
    return {};
  }
  *is_removed = true;
  return Status::BadRequest(
      fmt::format("--process {}: {} has no such process; `homeport status` lists their names",
                  options->process, config.file));
}

Status Serve(DaemonOptions options, bool* is_removed) {
  std::string role = options.process.empty() ? options.role : options.process;
  if (!options.region.empty()) role += '-' + options.region;
  if (options.replica > 0) role += fmt::format("-{}", options.replica);
  if (options.node > 0) role += fmt::format("-{}", options.node);
  core::StartLog(options.log_level, options.log_file, role);
  LogCrashes(options.log_file, role);
  DaemonSignals signals;  // before any other thread: they inherit what is blocked
  ASSIGN_OR_RETURN(core::ClusterConfig config, core::LoadClusterConfig(options.config));
  if (!options.process.empty()) RETURN_IF_ERROR(ChooseProcess(config, &options, is_removed));
  if (options.role == "edge" && options.region.empty())
    options.region = config.regions.front().name;
  PublishVersion(config);
  const ServiceNotifier notifier;
  const bool is_coordinator = options.role == "coordinator";
  RETURN_IF_ERROR(is_coordinator ? CheckCoordinator(options) : CheckOptions(options, config));
  RaiseDescriptorLimit();
  RETURN_IF_ERROR(SecureProcess(options, config));

  core::Context context;
  if (is_coordinator)
    return ServeCoordinator(context, config, options.region, options.is_new, signals.stop());
  const core::RegionConfig& region = RegionOf(options, config);
  if (options.role == "gateway") {
    ASSIGN_OR_RETURN(const auto host,
                     router::GatewayHost::Open(context, {config, region.name, options.gateway,
                                                         options.api, options.http}));
    host->Run(signals.stop());
    return {};
  }
  if (options.role == "edge") {
    return router::ServeEdge(context, {config, region.name, "", options.api, options.http},
                             signals.stop());
  }
  if (options.role == "node") {
    return ServeRegion(context, config, region.incarnation, static_cast<uint8_t>(options.node),
                       &signals, is_removed);
  }
  std::vector<std::unique_ptr<ReplicaHost>> replicas;  // stopped last
  for (size_t i = 0; i < region.replicas.size(); ++i) {
    const bool ours = options.role == "all" || options.replica == region.NumberOfReplica(i);
    if (!ours) continue;
    ASSIGN_OR_RETURN(replicas.emplace_back(), ReplicaHost::Start(config, region, i, options));
  }
  if (options.role == "replica") {
    signals.stop().wait(false);
    return {};
  }
  return ServeRegion(context, config, region.incarnation, 0, &signals, is_removed);
}

int Run(int argc, char** argv) {
  DaemonOptions options;
  flags::App app("Run one Homeport process: a region, node, replica, gateway or coordinator.");
  app.set_version_flag("--version", fmt::format("homeportd {}", core::kVersion));
  app.add_option("--config", options.config, "The cluster's configuration file")
      ->envname("HOMEPORT_CONFIG")
      ->required()
      ->type_name("FILE");
  const flags::Option* region =
      app.add_option("--region", options.region, "The region that this process belongs to")
          ->type_name("REGION");
  const flags::Option* role =
      app.add_option("--role", options.role,
                     "What to run: `all` (a region's daemon and its replicas; the default),\n"
                     "`region` (only the daemon), `node` (one of a region's nodes), `replica`\n"
                     "(one replica), `gateway` (a stateless gateway), `edge` (a relay near\n"
                     "users, far from the regions) or `coordinator` (the\n"
                     "embedded coordination store, or with --region that region's store)")
          ->check(flags::IsMember(
              {"all", "region", "node", "replica", "gateway", "edge", "coordinator"}));
  app.add_option("--node", options.node, "With --role node, the node's number");
  app.add_option("--gateway", options.gateway,
                 "With --role gateway, the endpoint for ZeroMQ clients")
      ->type_name("ENDPOINT");
  app.add_option("--api", options.api,
                 "With --role gateway or edge, the address for HTTP and WebSocket clients")
      ->type_name("HOST:PORT");
  app.add_option("--http", options.http,
                 "With --role gateway or edge, the address that serves /metrics")
      ->type_name("HOST:PORT");
  app.add_option("--replica", options.replica,
                 "With --role replica, the replica's number. Group 1 has replicas 1 to\n"
                 "3, group 2 has replicas 4 to 6, and so on");
  app.add_flag("--new", options.is_new,
               "Create the directory, if it is missing, of a replica whose group is\n"
               "not yet added. This is needed if the region's directory is on another\n"
               "machine. For a lost disk, use --replace instead. With --role\n"
               "coordinator, create the cluster's first coordination store");
  app.add_flag("--alone", options.alone,
               "Run the replica for a standalone queue, without a region. It does not\n"
               "wait for a daemon to confirm its directory, so a directory restored\n"
               "from a backup is not detected");
  flags::Option* replace =
      app.add_option("--replace", options.give_up,
                     "Replace the replica's lost disk: start with an empty directory and\n"
                     "restore it from the other two replicas. If DISK is the id of the disk\n"
                     "in the existing directory, that directory is moved aside first");
  replace->expected(0, 1)->type_name("DISK");
  flags::Option* process =
      app.add_option("--process", options.process,
                     "Run the process with this name, such as sh-node-1, instead of naming\n"
                     "its region, role and number");
  process->type_name("NAME")->excludes(region)->excludes(role);
  app.add_option("--log-level", options.log_level, "The lowest severity to log (default: info)")
      ->check(flags::IsMember({"debug", "info", "warn", "error"}));
  app.add_option("--log-file", options.log_file,
                 "Write the log to this file instead of stderr. SIGHUP and SIGUSR1\nreopen it")
      ->type_name("FILE");
  app.example("homeportd --config /etc/homeport/cluster.toml --region sh");
  if (const auto exit_code = app.Parse(argc, argv)) return *exit_code;
  options.replace = replace->count() > 0;
  bool is_removed = false;
  const Status status = Serve(options, &is_removed);
  core::SetProcessSecurity({});  // This writes the rest of the audit log.
  if (status.ok()) {
    core::LogInfo("stopped", {});
    return 0;
  }
  core::LogError("ended",
                 {{"code", std::string(core::CodeName(status.code()))}, {"why", status.message()}});
  Say(fmt::format("homeportd: {}", status.ToString()));
  return is_removed ? kExitNotInCluster : core::ExitCode(status.code());
}

}  // namespace
}  // namespace homeport::cli

int main(int argc, char** argv) {
  homeport::cli::UseHugePages();
  try {
    return homeport::cli::Run(argc, argv);
  } catch (const std::exception& error) {
    homeport::core::LogError("ended", {{"why", error.what()}});
    homeport::cli::Say(fmt::format("homeportd: {}", error.what()));
    return 1;
  }
}
