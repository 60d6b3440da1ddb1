// homeport node list | add | remove | drain | undrain | rebalance | convert. See
// docs/internals/nodes.md.
#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <memory>
#include <utility>

#include "cli/common/verbs.h"
#include "cli/local/make_cluster.h"
#include "cli/local/make_region.h"
#include "cli/local/region_ready.h"
#include "cli/local/up_state.h"
#include "cli/nodes/region_admin.h"
#include "daemon/coordination/region_coordination.h"

namespace homeport::cli {
namespace {

using replicator::NodeNumber;
using replicator::RegionRecord;
using router::RegionReport;

struct NodeOptions {
  std::string target;  // REGION or REGION/NODE.
  std::string node;    // NODE, if it is a separate argument or given as --zone.
  uint16_t base_port = 0;
  uint16_t count = 3;
  int wait_s = 60;
  int add_wait_s = 3600;
  bool allows_one_copy = false;

  Target Split() const {
    Target split = SplitTarget(target);
    if (split.part.empty()) split.part = node;
    return split;
  }
};

// A node is named by its number or by its zone.
template <class Nodes>
auto* FindNamed(const Nodes& nodes, const std::string& name) {
  auto node = std::ranges::find_if(
      nodes, [&](const auto& one) { return std::to_string(one.number) == name; });
  if (node == nodes.end()) {
    node = std::ranges::find_if(nodes, [&](const auto& one) { return one.zone == name; });
  }
  return node != nodes.end() ? &*node : nullptr;
}

Result<NodeReport> NamedNode(const RegionReport& report, const std::string& name) {
  if (const NodeReport* node = FindNamed(report.nodes, name)) return *node;
  if (name.empty()) {
    return Status::BadRequest(fmt::format("expected REGION/NODE, as in {}/1", report.region));
  }
  return Status::BadRequest(
      fmt::format("region {0} has no node with the number or zone {1}; `homeport node list {0}` "
                  "shows its nodes",
                  report.region, Printable(name)));
}

int ListNodes(const Globals& globals, const NodeOptions& options) {
  constexpr const char* kVerb = "node list";
  const auto connection = ConnectCluster(globals, std::chrono::seconds(3));
  if (!connection.ok()) return PrintError(kVerb, connection.status());
  if (!options.target.empty()) {
    const Status named = RegionWithNodes(connection->config, options.target).status();
    if (!named.ok()) return PrintError(kVerb, named);
  }
  Table table = NewNodeTable();
  Json all = Json::array();
  for (const core::RegionConfig& region : connection->config.regions) {
    if (region.nodes.empty() || (!options.target.empty() && region.name != options.target))
      continue;
    auto answer = connection->client->ReportOf(region.name);
    if (!answer.ok()) {
      Say(fmt::format("no node of {} responds: {}", region.name, answer.status().message()));
    }
    const auto report = answer.ok() ? std::optional(std::move(answer).value()) : std::nullopt;
    AddNodeRows(region, report, &table);
    for (Json& node : NodesAsJson(region, report)) {
      node["region"] = region.name;
      all.push_back(std::move(node));
    }
  }
  if (globals.format == Format::kJson) {
    PrintJson({{"nodes", all}});
  } else if (table.empty()) {
    Say("no region has nodes; docs/operate/zones.md says how to convert one");
  } else {
    table.Print();
  }
  return kExitOk;
}

// Returns whether the record has `node` as removed, although the configuration still lists it.
Result<bool> IsHalfRemoved(const RegionAdmin& admin, const core::NodeConfig* node) {
  if (node == nullptr) return false;
  ASSIGN_OR_RETURN(const std::optional<RegionRecord> record, admin.store().Read());
  const replicator::NodeEntry* entry = record ? record->Find(NodeNumber(node->number)) : nullptr;
  return entry != nullptr && entry->is_removed;
}

// Under `homeport up`, returns a new node in `zone` with free ports.
Result<core::NodeConfig> PlanLocalNode(const RegionAdmin& admin, const std::string& zone,
                                       uint16_t base_port) {
  if (!IsUp(admin.config().data)) {
    return Status::BadRequest(fmt::format(
        "{} has no [[region.node]] with the number or zone {} in region {}. Add that table to the "
        "file here and on the node's host, and run this command again",
        admin.config().file, Printable(zone), admin.region().name));
  }
  if (zone.find_first_not_of("0123456789") == std::string::npos) {
    return Status::BadRequest(
        fmt::format("region {0} has no node {1}. Name the new node's zone, as in {0}/d",
                    admin.region().name, zone));
  }
  ASSIGN_OR_RETURN(const std::optional<RegionRecord> record, admin.store().Read());
  // A number that a removed node had is used last, because its directory may still be there.
  uint8_t number = 0;
  for (uint8_t next = core::kNodeNumberMax; next > 0; --next) {
    if (admin.region().FindNode(next) != nullptr) continue;
    const bool was_used = record && record->Find(NodeNumber(next)) != nullptr;
    if (!was_used || number == 0) number = next;
  }
  if (number == 0) return Status::BadRequest("the region has as many nodes as it may have");
  if (base_port == 0) {
    ASSIGN_OR_RETURN(base_port, FindFreePorts(admin.config(), kPortsPerNode));
  }
  int port = base_port;
  return NewNode(number, zone, &port);
}

Result<RegionReport> AddOneNode(const RegionAdmin& admin, const NodeOptions& options) {
  const std::string name = options.Split().part;
  if (name.empty()) {
    return Status::BadRequest(
        fmt::format("name the new node's zone, as in {}/d", admin.region().name));
  }
  ASSIGN_OR_RETURN(const RegionReport before, admin.Report());
  if (const NodeReport* known = FindNamed(before.nodes, name); known != nullptr && known->is_up) {
    return Status::Refused(
        fmt::format("node {} already runs in zone {}, and a zone holds only one node of a region, "
                    "so that losing it loses only one copy. Choose another zone",
                    known->number, known->zone));
  }
  const core::NodeConfig* configured = FindNamed(admin.region().nodes, name);
  ASSIGN_OR_RETURN(const bool is_half_removed, IsHalfRemoved(admin, configured));
  if (is_half_removed && IsUp(admin.config().data)) {
    return Status::Refused(fmt::format(
        "the removal of node {0} has not ended. Run `homeport node remove {1}/{0}` first",
        configured->number, admin.region().name));
  }
  ASSIGN_OR_RETURN(
      const core::NodeConfig node,
      configured != nullptr ? *configured : PlanLocalNode(admin, name, options.base_port));
  std::vector<core::NodeConfig> nodes = admin.region().nodes;
  if (configured == nullptr) nodes.push_back(node);
  ClusterConfig next = admin.config();
  std::ranges::find(next.regions, admin.region().name, &core::RegionConfig::name)->nodes = nodes;
  RETURN_IF_ERROR(
      core::ParseClusterConfig(core::FormatClusterConfig(next), "the new node").status());

  const auto add = [&](RegionRecord record) {
    return replicator::WithNode(std::move(record), router::EntryOf(node));
  };
  RETURN_IF_ERROR(admin.store().Change(add).status());
  if (!IsUp(admin.config().data)) {
    Say(
        fmt::format("Start the node on its host, and it will copy the rows from another node:\n"
                    "  homeportd --config FILE --region {} --role node --node {}",
                    admin.region().name, node.number));
    return admin.Await(std::chrono::seconds(options.add_wait_s), [&](const RegionReport& report) {
      const bool is_known = FindNamed(report.nodes, std::to_string(node.number)) != nullptr;
      return std::string(is_known ? "" : "the nodes have not seen it");
    });
  }
  if (configured == nullptr) RETURN_IF_ERROR(WriteNodes(admin.config(), admin.region(), nodes));
  return admin.Await(std::chrono::seconds(options.add_wait_s), [&](const RegionReport& report) {
    const NodeReport* added = FindNamed(report.nodes, std::to_string(node.number));
    return std::string(added != nullptr && added->is_caught_up ? "" : "the node has not caught up");
  });
}

Result<RegionReport> RemoveOneNode(const RegionAdmin& admin, const NodeOptions& options) {
  ASSIGN_OR_RETURN(const RegionReport before, admin.Report());
  const core::NodeConfig* configured = FindNamed(admin.region().nodes, options.Split().part);
  ASSIGN_OR_RETURN(const bool is_resumed, IsHalfRemoved(admin, configured));
  NodeReport node;
  if (is_resumed) {
    node.number = configured->number;
    node.gateway = configured->gateway;
  } else {
    ASSIGN_OR_RETURN(node, NamedNode(before, options.Split().part));
  }
  const NodeNumber leaving(node.number);
  // A busy node can be behind for a moment, which is no reason to refuse.
  auto settled = admin.Await(std::chrono::seconds(2), [&](const RegionReport& report) {
    const bool is_behind = std::ranges::any_of(report.nodes, [&](const NodeReport& other) {
      return other.number != node.number && other.is_up && !other.is_caught_up;
    });
    return std::string(is_behind ? "a node is behind" : "");
  });
  if (!settled.ok()) settled = admin.Report();
  RETURN_IF_ERROR(settled.status());
  std::vector<NodeNumber> caught_up;
  for (const NodeReport& other : settled->nodes) {
    if (other.is_caught_up) caught_up.emplace_back(other.number);
  }
  const auto remove = [&](RegionRecord record) -> Result<RegionRecord> {
    if (is_resumed) return record;
    Result<RegionRecord> without = replicator::WithoutNode(record, leaving, caught_up);
    if (!without.ok() || options.allows_one_copy) return without;
    RETURN_IF_ERROR(CheckTwoCopiesRemain(record, *settled, leaving));
    return without;
  };
  ASSIGN_OR_RETURN(RegionReport after,
                   admin.ChangeAndAwait(remove, std::chrono::seconds(options.wait_s)));
  std::vector<core::NodeConfig> nodes = admin.region().nodes;
  std::erase_if(nodes, [&](const core::NodeConfig& one) { return one.number == node.number; });
  if (IsUp(admin.config().data)) {
    RETURN_IF_ERROR(WriteNodes(admin.config(), admin.region(), nodes));
  } else {
    Say("The node's process exits by itself. Delete its [[region.node]] table and its directory");
  }
  if (node.gateway == admin.region().gateway) {
    Say(
        fmt::format("{} was also the region's address. Change `gateway`, `http` and `api` of the "
                    "region to another node or a load balancer",
                    node.gateway));
  }
  return after;
}

Result<RegionReport> SetDrained(const RegionAdmin& admin, const NodeOptions& options,
                                bool is_drained) {
  ASSIGN_OR_RETURN(const RegionReport before, admin.Report());
  ASSIGN_OR_RETURN(const NodeReport node, NamedNode(before, options.Split().part));
  if (is_drained) RETURN_IF_ERROR(admin.CheckOthersServe(node.zone));
  return admin.ChangeAndAwait(
      [&](RegionRecord record) {
        return replicator::WithDrained(std::move(record), NodeNumber(node.number), is_drained);
      },
      std::chrono::seconds(options.wait_s));
}

Result<RegionReport> Rebalance(const RegionAdmin& admin, const NodeOptions& options) {
  if (!options.Split().part.empty()) {
    return Status::BadRequest(fmt::format("name only the region, as in {}", admin.region().name));
  }
  const auto move_now = [](RegionRecord record) -> Result<RegionRecord> {
    ++record.placement_changes;
    return record;
  };
  RETURN_IF_ERROR(admin.store().Change(move_now).status());
  return admin.Await(std::chrono::seconds(options.wait_s), [&](const RegionReport& report) {
    return WhyUnbalanced(report, admin.region().placement);
  });
}

Status ConvertRegion(const Globals& globals, const NodeOptions& options) {
  ASSIGN_OR_RETURN(const ClusterConfig first, LoadCluster(globals));
  ASSIGN_OR_RETURN(const auto turn, AwaitTurn(first.data));
  ASSIGN_OR_RETURN(const Connection connection, ConnectCluster(globals));
  const ClusterConfig& config = connection.config;
  RETURN_IF_ERROR(CheckRegion(config, options.target));
  if (!IsUp(config.data)) {
    return Status::BadRequest(
        "this command is for a cluster that `homeport up` runs on this machine. On separate hosts, "
        "follow docs/operate/zones.md");
  }
  RETURN_IF_ERROR(CheckAuthority(*connection.client, "node convert"));
  if (const core::RegionConfig& region = *config.FindRegion(options.target); region.nodes.empty()) {
    RETURN_IF_ERROR(CheckSource(*connection.client, region.name));
    core::Context context;
    ASSIGN_OR_RETURN(const auto failovers, router::ReadFailovers(context, config));
    if (failovers.attempt) {
      return Status::Refused(
          "a failover is in progress, and a region cannot be converted while it takes part in one. "
          "Wait until `homeport status` shows none");
    }
    RETURN_IF_ERROR(GiveNodes(config, region, options.count));
  }
  ASSIGN_OR_RETURN(const auto admin, RegionAdmin::Open(globals, options.target));
  const auto report =
      admin->Await(std::chrono::seconds(options.add_wait_s), [](const RegionReport& now) {
        const bool is_whole =
            !now.nodes.empty() && std::ranges::all_of(now.nodes, &NodeReport::is_caught_up);
        return std::string(is_whole ? "" : "not all nodes have caught up");
      });
  admin->WriteJournal("node convert", options.target, report.status());
  if (report.ok()) admin->PrintNodes(globals.format, *report);
  return report.status();
}

using NodeChange = std::function<Result<RegionReport>(const RegionAdmin&, const NodeOptions&)>;

int ChangeNodes(const Globals& globals, const NodeOptions& options, const std::string& verb,
                const NodeChange& change) {
  if (!options.node.empty() && options.node != options.Split().part) {
    return PrintError(
        verb, Status::BadRequest(fmt::format("{} and {} name two nodes; give only one",
                                             Printable(options.target), Printable(options.node))));
  }
  const auto config = LoadCluster(globals);
  if (!config.ok()) return PrintError(verb, config.status());
  const auto turn = AwaitTurn(config->data);
  if (!turn.ok()) return PrintError(verb, turn.status());
  const Target target = options.Split();
  const auto admin = RegionAdmin::Open(globals, target.region);
  if (!admin.ok()) return PrintError(verb, admin.status());
  const Result<RegionReport> report = change(**admin, options);
  (*admin)->WriteJournal(verb, target.region + (target.part.empty() ? "" : '/' + target.part),
                         report.status());
  if (!report.ok()) return PrintError(verb, report.status(), kSeeZones);
  (*admin)->PrintNodes(globals.format, *report);
  return kExitOk;
}

}  // namespace

void AddNode(CommandLine& line) {
  const Globals& globals = line.globals;
  const auto options = std::make_shared<NodeOptions>();
  flags::App* noun = line.AddNoun("node", "List, add, remove and drain the nodes of a region");
  line.Add(noun, "list", "Show each node's state and the shards that it leads",
           [&globals, options] { return ListNodes(globals, *options); })
      ->example("homeport node list sh")
      ->add_option("region", options->target, "Show only this region")
      ->type_name("REGION");

  const auto add_verb = [&](const std::string& verb, const char* help, const char* example,
                            int* wait_s, const NodeChange& change) {
    flags::App* command = line.Add(noun, verb, help, [&globals, options, verb, change] {
      return ChangeNodes(globals, *options, "node " + verb, change);
    });
    command->example(fmt::format("homeport node {} {}", verb, example));
    command->add_option("--wait", *wait_s, "How long to wait for the change to take effect")
        ->type_name("SECONDS")
        ->capture_default_str();
    return command;
  };
  const auto name_node = [&](flags::App* command) {
    command
        ->add_option("target", options->target, "The region, a slash, and a node's number or zone")
        ->required()
        ->type_name("REGION/NODE");
    command
        ->add_option("node,--node,--zone", options->node, "The node, if only the region is named")
        ->type_name("NODE");
    return command;
  };
  name_node(add_verb("add", "Add a node, which copies the rows from another one", "sh/d",
                     &options->add_wait_s, AddOneNode))
      ->add_option("--base-port", options->base_port,
                   "In a local cluster, the first of the node's 3 ports; 0 picks free ports");
  name_node(add_verb("remove", "Remove a node and stop keeping entries for its copy", "sh/3",
                     &options->wait_s, RemoveOneNode))
      ->add_flag("--allow-one-copy", options->allows_one_copy,
                 "Remove it even if only one other node has a caught-up copy of the rows");
  name_node(add_verb("drain", "Move a node's primaries and clients to the other nodes", "sh/2",
                     &options->wait_s,
                     [](const auto& admin, const auto& o) { return SetDrained(admin, o, true); }));
  name_node(add_verb("undrain", "Put a drained node back into service", "sh/2", &options->wait_s,
                     [](const auto& admin, const auto& o) { return SetDrained(admin, o, false); }));
  add_verb("rebalance", "Move each shard's primary to its preferred node now", "sh",
           &options->wait_s, Rebalance)
      ->add_option("region", options->target, "The region")
      ->required()
      ->type_name("REGION");

  flags::App* convert =
      line.Add(noun, "convert", "Permanently give a local region that is one daemon several nodes",
               [&globals, options] {
                 const Status converted = ConvertRegion(globals, *options);
                 return converted.ok() ? kExitOk : PrintError("node convert", converted, kSeeZones);
               });
  convert->example("homeport node convert sh --data ./cluster");
  convert->add_option("region", options->target, "The region")->required()->type_name("REGION");
  convert->add_option("--nodes", options->count, "The number of nodes, each in its own zone")
      ->check(flags::PositiveNumber())
      ->capture_default_str();
  convert->add_option("--wait", options->add_wait_s, "How long to wait for the nodes to catch up")
      ->type_name("SECONDS")
      ->capture_default_str();
}

}  // namespace homeport::cli
