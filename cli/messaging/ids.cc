// homeport id allocate | status | decode: ids that are given out once in the life of the cluster
// (docs/internals/names.md).
#include <fmt/format.h>

#include "cli/common/verbs.h"
#include "core/messaging/model/handles.h"

namespace homeport::cli {
namespace {

struct Options {
  uint32_t count = 1;
  std::string region;
  uint64_t id = 0;
};

int Allocate(const Globals& globals, const Options& options) {
  const auto connection = ConnectCluster(globals);
  if (!connection.ok()) return PrintError("id allocate", connection.status());
  const std::string region =
      options.region.empty() ? connection->client->regions().front().region : options.region;
  const auto block = connection->client->AllocateIds(region, options.count);
  if (!block.ok()) return PrintError("id allocate", block.status());
  if (globals.format == Format::kJson) {
    PrintJson(
        {{"first", std::to_string(block->first)}, {"count", block->count}, {"step", block->step}});
    return kExitOk;
  }
  for (uint32_t i = 0; i < block->count; ++i) {
    PrintLine(std::to_string(block->first + i * block->step));
  }
  return kExitOk;
}

int ShowStatus(const Globals& globals) {
  const auto connection = ConnectCluster(globals);
  if (!connection.ok()) return PrintError("id status", connection.status());
  Json regions = Json::array();
  Table table({"REGION", "INCARNATION", "USED UP", "OF", "FULLEST SHARD"});
  int exit_code = kExitOk;
  for (const router::GatewayAddress& region : connection->client->regions()) {
    const auto report = connection->client->ReportOf(region.region);
    if (!report.ok()) {
      exit_code = PrintError("id status " + region.region, report.status());
      continue;
    }
    uint64_t used_up = 0;  // given out, or skipped at a start
    uint64_t most = 0;
    for (const auto& shard : report->shards) {
      used_up += shard.ids_through;
      most = std::max(most, shard.ids_through);
    }
    const double used = 100.0 * static_cast<double>(most) *
                        static_cast<double>(connection->config.shards) /
                        static_cast<double>(core::kIdCountersEnd);
    regions.push_back({{"region", region.region},
                       {"incarnation", report->incarnation.value()},
                       {"used_up", used_up},
                       {"of", core::kIdCountersEnd},
                       {"fullest_shard_percent", used}});
    table.Add({region.region, std::to_string(report->incarnation.value()), FormatCount(used_up),
               FormatCount(core::kIdCountersEnd), fmt::format("{:.6f}%", used)});
  }
  if (globals.format == Format::kJson) {
    PrintJson({{"regions", std::move(regions)}});
  } else {
    table.Print();
  }
  return exit_code;
}

// Needs no cluster but to name the region.
int Decode(const Globals& globals, const Options& options) {
  const core::Uin id(options.id);
  const core::Incarnation birth = core::BirthIncarnation(id);
  const uint64_t counter = core::IdCounter(options.id);
  const auto config = LoadCluster(globals);
  const core::RegionConfig* region = config.ok() ? config->FindRegion(birth) : nullptr;
  const bool is_partition = core::IsHandlePartition(id);
  if (globals.format == Format::kJson) {
    Json json = {
        {"id", std::to_string(options.id)}, {"incarnation", birth.value()}, {"counter", counter}};
    if (region != nullptr) json["region"] = region->name;
    if (is_partition) json["partition"] = core::NumberOfPartition(id);
    PrintJson(json);
    return kExitOk;
  }
  Table table({"INCARNATION", "REGION", "COUNTER"});
  table.Add({std::to_string(birth.value()), region != nullptr ? region->name : "",
             is_partition ? fmt::format("partition {}", core::NumberOfPartition(id))
                          : std::to_string(counter)});
  table.Print();
  return kExitOk;
}

}  // namespace

void AddId(CommandLine& line) {
  const auto options = std::make_shared<Options>();
  const Globals& globals = line.globals;
  flags::App* noun = line.AddNoun("id", "Allocate and inspect ids that are unique in the cluster");
  flags::App* allocate = line.Add(noun, "allocate", "Allocate unique ids",
                                  [&globals, options] { return Allocate(globals, *options); });
  allocate->example("homeport id allocate 10 --region sh");
  allocate->add_option("count", options->count, "The number of ids to allocate")
      ->check(flags::Range(1u, core::kIdsMax));
  allocate
      ->add_option("--region", options->region,
                   "Allocate in this region (default: the nearest region)")
      ->type_name("REGION");
  line.Add(noun, "status", "Show how much of its id space each region has used",
           [&globals] { return ShowStatus(globals); })
      ->example("homeport id status");
  flags::App* decode =
      line.Add(noun, "decode", "Split an id into its parts and show which region allocated it",
               [&globals, options] { return Decode(globals, *options); });
  decode->example("homeport id decode 281474976710657");
  decode->add_option("id", options->id, "The id to decode")->required();
}

}  // namespace homeport::cli
