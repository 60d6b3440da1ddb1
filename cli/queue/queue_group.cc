// homeport queue group list | add | drain: the groups of a region's queue, by the region's daemon.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <memory>
#include <thread>

#include "cli/queue/queue.h"
#include "core/io/clock.h"

namespace homeport::cli {
namespace {

using router::QueueGroup;
using router::QueueGroups;

constexpr std::chrono::milliseconds kLookEvery{300};

struct Options {
  std::string region;
  uint32_t group = 0;
  uint32_t wait_s = 0;  // 0: not at all
};

std::string StateOf(const QueueGroup& group) {
  return group.draining ? "draining" : "active";
}

Json ToJson(const QueueGroup& group) {
  Json json = {{"group", group.id}, {"state", StateOf(group)}, {"replicas", Json::array()}};
  if (!group.why_not_retired.empty()) json["why_not_retired"] = group.why_not_retired;
  for (uint8_t slot = 0; slot < 3; ++slot) {
    json["replicas"].push_back(
        {{"replica", quorum_queue::NumberOf(quorum_queue::GroupId(group.id), slot) + 1},
         {"endpoint", group.endpoints[slot]},
         {"disk", fmt::format("{:016x}", group.disks[slot])}});
  }
  return json;
}

int List(const Globals& globals, const Options& options) {
  auto connection = ConnectCluster(globals);
  if (!connection.ok()) return PrintError("queue group list", connection.status());
  Json json = {{"regions", Json::array()}};
  Table table({"REGION", "GROUP", "STATE", "REPLICAS", "ENDPOINTS", ""});
  int failed = kExitOk;
  for (const core::RegionConfig& region : connection->config.regions) {
    if (!options.region.empty() && region.name != options.region) continue;
    const auto groups = connection->client->QueueGroupsOf(region.name);
    if (!groups.ok()) {
      failed = PrintError(fmt::format("queue group list of {}", region.name), groups.status());
      continue;
    }
    Json list = Json::array();
    for (const QueueGroup& group : groups->groups) {
      list.push_back(ToJson(group));
      const uint32_t first = 3 * (group.id - 1) + 1;
      table.Add({region.name, std::to_string(group.id), StateOf(group),
                 fmt::format("{}, {}, {}", first, first + 1, first + 2),
                 fmt::format("{}", fmt::join(group.endpoints, " ")), group.why_not_retired});
    }
    json["regions"].push_back(
        {{"region", region.name}, {"settled", groups->settled}, {"groups", std::move(list)}});
  }
  if (globals.format == Format::kJson) {
    PrintJson(json);
  } else {
    table.Print();
  }
  return failed;
}

bool Has(const QueueGroups& groups, uint32_t id) {
  return std::any_of(groups.groups.begin(), groups.groups.end(),
                     [&](const QueueGroup& group) { return group.id == id; });
}

// Until the group is there, or gone, and the writers know. A daemon that restarts is waited for.
Status WaitUntil(router::Client& client, const Options& options, bool gone, bool* done) {
  const core::Instant end = core::SteadyNow() + std::chrono::seconds(options.wait_s);
  std::string why = "the region's daemon did not respond";
  std::string told;
  while (true) {
    const auto groups = client.QueueGroupsOf(options.region);
    if (groups.ok()) {
      if (groups->settled && Has(*groups, options.group) != gone) {
        *done = true;
        return {};
      }
      why = "its writers are recovering their streams";
      for (const QueueGroup& group : groups->groups) {
        if (gone && group.id == options.group && !group.why_not_retired.empty()) {
          why = group.why_not_retired;
        }
      }
    }
    if (core::SteadyNow() >= end) break;
    if (why != told) Say(fmt::format("{} is waiting: {}", options.region, told = why));
    std::this_thread::sleep_for(kLookEvery);
  }
  if (options.wait_s == 0) return {};
  return Status::Unavailable(fmt::format(
      "the change did not finish within {} s and is still running: {}", options.wait_s, why));
}

int Report(const Globals& globals, const std::string& command, const Options& options,
           const router::GroupOrderResult& result, const Status& waited, bool done,
           const std::string& what) {
  if (globals.format == Format::kJson) {
    PrintJson({{"region", options.region},
               {"group", result.group},
               {"changed", result.changed},
               {"done", done}});
  }
  if (!waited.ok()) return PrintError(command, waited);
  Say(what);
  return kExitOk;
}

int Add(const Globals& globals, Options options) {
  const std::string command = "queue group add";
  auto connection = ConnectCluster(globals, std::chrono::seconds(20));
  if (!connection.ok()) return PrintError(command, connection.status());
  const ClusterConfig& config = connection->config;
  if (const Status bad = CheckRegion(config, options.region); !bad.ok()) {
    return PrintError(command, bad);
  }
  const core::RegionConfig& region = *config.FindRegion(options.region);
  const auto first =
      options.group == 0 ? std::nullopt : region.FindReplica(3 * uint64_t{options.group - 1} + 1);
  if (!first) {
    return PrintError(
        command,
        Status::BadRequest(
            fmt::format("{} has no group {} of {}", config.file, options.group, options.region)),
        fmt::format(
            "add three [[region.replica]] tables with `group = {}` to {}, in that file and on the "
            "hosts of the new replicas, and start the replicas with homeportd --role replica --new",
            options.group, options.region));
  }
  std::array<std::string, 3> endpoints;
  for (size_t slot = 0; slot < 3; ++slot) endpoints[slot] = region.replicas[*first + slot].endpoint;
  const auto result = connection->client->AddQueueGroup(options.region, options.group, endpoints);
  if (!result.ok()) return PrintError(command, result.status());
  bool done = false;
  const Status waited = WaitUntil(*connection->client, options, false, &done);
  return Report(globals, command, options, *result, waited, done,
                result->changed
                    ? fmt::format("group {} of {} was added", result->group, options.region)
                    : fmt::format("group {} of {} already exists", result->group, options.region));
}

int Drain(const Globals& globals, const Options& options) {
  const std::string command = "queue group drain";
  auto connection = ConnectCluster(globals, std::chrono::seconds(20));
  if (!connection.ok()) return PrintError(command, connection.status());
  if (const Status bad = CheckRegion(connection->config, options.region); !bad.ok()) {
    return PrintError(command, bad);
  }
  const auto result = connection->client->DrainQueueGroup(options.region, options.group);
  if (!result.ok()) return PrintError(command, result.status());
  bool done = false;
  const Status waited = WaitUntil(*connection->client, options, true, &done);
  std::string what = done ? fmt::format(
                                "group {} of {} is retired: stop its replicas, and remove them "
                                "from every cluster.toml",
                                options.group, options.region)
                          : fmt::format(
                                "group {} of {} is draining; keep its replicas running until "
                                "`homeport queue group list` no longer shows it",
                                options.group, options.region);
  return Report(globals, command, options, *result, waited, done, what);
}

void AddOptions(flags::App* command, const std::shared_ptr<Options>& options) {
  command->add_option("--region", options->region, "The region that the replica group belongs to")
      ->required()
      ->type_name("REGION");
  command->add_option("--group", options->group, "The replica group's number in cluster.toml")
      ->required()
      ->type_name("GROUP");
}

}  // namespace

void AddQueueGroup(CommandLine& line, flags::App* queue) {
  const Globals& globals = line.globals;
  flags::App* noun =
      queue->add_subcommand("group", "List, add and drain replica groups (three replicas each)");
  noun->require_subcommand(1);
  noun->fallthrough();
  const auto list = std::make_shared<Options>();
  line.Add(noun, "list", "List each region's replica groups, as its daemon reports them",
           [&globals, list] { return List(globals, *list); })
      ->example("homeport queue group list --region sh")
      ->add_option("--region", list->region, "List only this region's replica groups")
      ->type_name("REGION");
  const auto add = std::make_shared<Options>();
  flags::App* adding = line.Add(noun, "add", "Add a replica group to a running region",
                                [&globals, add] { return Add(globals, *add); });
  adding->example("homeport queue group add --region sh --group 2 --wait 60");
  AddOptions(adding, add);
  adding->add_option("--wait", add->wait_s, "Wait up to this long for the writers to use the group")
      ->type_name("SECONDS");
  const auto drain = std::make_shared<Options>();
  flags::App* draining = line.Add(
      noun, "drain", "Stop writing to a replica group, and retire it once nothing needs it",
      [&globals, drain] { return Drain(globals, *drain); });
  draining->example("homeport queue group drain --region sh --group 1");
  AddOptions(draining, drain);
  draining->add_option("--wait", drain->wait_s, "Wait up to this long for the group to be retired")
      ->type_name("SECONDS");
}

}  // namespace homeport::cli
