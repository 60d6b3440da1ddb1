// homeport bench names | ids. What is measured is in bench/.
#include <fmt/format.h>

#include "bench/names_bench.h"
#include "cli/bench/bench_cluster.h"
#include "cli/common/verbs.h"

namespace homeport::cli {
namespace {

struct NamesOptions {
  size_t users = 5'000;
  size_t in_flight = 256;
  std::string region;
  std::string at;
  bool wan = false;
};
struct IdsOptions {
  uint32_t block = 1'000;
  double seconds = 5;
  std::string region;
};

std::string Rounded(double value) {
  return fmt::format("{:.0f}", value);
}

int BenchNames(const Globals& globals, const NamesOptions& options) {
  constexpr const char* kVerb = "bench names";
  std::unique_ptr<TemporaryCluster> temporary;
  auto measured = ClusterToMeasure(globals, options.wan, &temporary);
  if (!measured.ok()) return PrintError(kVerb, measured.status());
  bench::NamesBenchOptions names;
  names.config = std::move(measured).value();
  names.region = options.region.empty() ? names.config.regions[0].name : options.region;
  names.at = options.at;
  names.users = options.users;
  names.in_flight = options.in_flight;
  for (const std::string& region : {names.region, names.at}) {
    const Status known = region.empty() ? Status() : CheckRegion(names.config, region);
    if (!known.ok()) return PrintError(kVerb, known);
  }
  const auto result = bench::RunNamesBench(names);
  if (!result.ok()) return PrintError(kVerb, result.status());
  if (globals.format == Format::kJson) {
    PrintJson({{"claims", result->claims},
               {"claims_per_s", result->claims_per_s},
               {"p50_us", result->claimed.p50},
               {"p99_us", result->claimed.p99},
               {"lookups_per_s", result->lookups_per_s}});
    return kExitOk;
  }
  Table table({"CLAIMS", "CLAIMS/S", "P50 US", "P99 US", "LOOKUPS/S"});
  table.Add({FormatCount(result->claims), FormatCount(static_cast<uint64_t>(result->claims_per_s)),
             Rounded(result->claimed.p50), Rounded(result->claimed.p99),
             FormatCount(static_cast<uint64_t>(result->lookups_per_s))});
  table.Print();
  return kExitOk;
}

int BenchIds(const Globals& globals, const IdsOptions& options) {
  constexpr const char* kVerb = "bench ids";
  std::unique_ptr<TemporaryCluster> temporary;
  auto measured = ClusterToMeasure(globals, false, &temporary);
  if (!measured.ok()) return PrintError(kVerb, measured.status());
  bench::IdsBenchOptions ids;
  ids.config = std::move(measured).value();
  ids.region = options.region.empty() ? ids.config.regions[0].name : options.region;
  ids.block = options.block;
  ids.seconds = options.seconds;
  if (const Status known = CheckRegion(ids.config, ids.region); !known.ok()) {
    return PrintError(kVerb, known);
  }
  const auto result = bench::RunIdsBench(ids);
  if (!result.ok()) return PrintError(kVerb, result.status());
  if (globals.format == Format::kJson) {
    PrintJson({{"block", ids.block},
               {"ids_per_s", result->ids_per_s},
               {"from_block_per_s", result->from_block_per_s}});
    return kExitOk;
  }
  Table table({"BLOCK", "IDS/S", "OUT OF A BLOCK/S"});
  table.Add({FormatCount(ids.block), FormatCount(static_cast<uint64_t>(result->ids_per_s)),
             FormatCount(static_cast<uint64_t>(result->from_block_per_s))});
  table.Print();
  return kExitOk;
}

}  // namespace

void AddNamesBench(CommandLine& line, flags::App* noun) {
  const auto options = std::make_shared<NamesOptions>();
  flags::App* names =
      line.Add(noun, "names", "Measure handle claims and lookups",
               [&globals = line.globals, options] { return BenchNames(globals, *options); });
  names->example("homeport bench names --users 1000");
  names
      ->add_option("--users", options->users,
                   "The number of users. Each claims as many handles as it may own")
      ->capture_default_str()
      ->check(flags::PositiveNumber());
  names->add_option("--inflight", options->in_flight, "The maximum number of claims in flight")
      ->capture_default_str()
      ->check(flags::PositiveNumber());
  names
      ->add_option("--region", options->region,
                   "The users' home region (default: the first region)")
      ->type_name("REGION");
  names->add_flag("--wan", options->wan,
                  "Put the temporary cluster's two regions 15 ms apart each way");
  names->add_option("--at", options->at, "Use only handles whose partition started in this region")
      ->type_name("REGION");
}

void AddIdsBench(CommandLine& line, flags::App* noun) {
  const auto options = std::make_shared<IdsOptions>();
  flags::App* ids =
      line.Add(noun, "ids", "Measure id allocation, in blocks and singly from a block",
               [&globals = line.globals, options] { return BenchIds(globals, *options); });
  ids->example("homeport bench ids --block 1000 --seconds 5");
  ids->add_option("--block", options->block, "The number of ids in a block")
      ->capture_default_str()
      ->check(flags::PositiveNumber());
  ids->add_option("--seconds", options->seconds, "The duration of the measurement in seconds")
      ->capture_default_str();
  ids->add_option("--region", options->region,
                  "Allocate in this region (default: the first region)")
      ->type_name("REGION");
}

}  // namespace homeport::cli
