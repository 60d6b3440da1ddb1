#include "cli/admin/verify.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <memory>
#include <thread>

#include "cli/common/verbs.h"

namespace homeport::cli {
namespace {

using router::RegionReport;
using Clock = std::chrono::steady_clock;
// stream -> position
using Positions = std::map<core::StreamId, uint64_t>;

constexpr std::chrono::milliseconds kLookEvery{100};
constexpr std::chrono::seconds kConnectWithin{3};

struct Look {
  Positions committed;    // the highest any region tells of
  std::string waits_for;  // empty: all is applied everywhere, nothing is on its way
};

// One copy of the rows: that of a region's daemon, or that of one of its nodes.
struct Store {
  std::string region;
  uint8_t node = 0;
  std::shared_ptr<router::Client> pinned;  // Null unless it is a node's.

  router::Client& Via(router::Client& client) const { return pinned ? *pinned : client; }
  std::string Name() const { return node != 0 ? fmt::format("{}/{}", region, node) : region; }
};

Result<std::vector<Store>> StoresOf(router::Client& client, const ClusterConfig& config,
                                    std::vector<std::string>* nodes_down) {
  std::vector<Store> stores;
  for (const core::RegionConfig& region : config.regions) {
    if (region.nodes.empty()) {
      stores.push_back({region.name, 0, nullptr});
      continue;
    }
    ASSIGN_OR_RETURN(const RegionReport report, client.ReportOf(region.name));
    if (report.nodes.empty()) stores.push_back({region.name, 0, nullptr});  // Not converted yet.
    for (const RegionReport::Node& node : report.nodes) {
      Store store{region.name, node.number, nullptr};
      if (!node.is_up) {
        nodes_down->push_back(store.Name());
        continue;
      }
      const core::NodeConfig* configured = region.FindNode(node.number);
      router::ClientOptions options;
      options.gateways = {{region.name, region.incarnation,
                           configured != nullptr ? configured->gateway : node.gateway}};
      options.operator_secret = config.secret;
      options.connect_timeout = kConnectWithin;
      options.is_pinned = true;
      ASSIGN_OR_RETURN(store.pinned, router::Client::Connect(std::move(options)));
      stores.push_back(std::move(store));
    }
  }
  return stores;
}

Result<std::vector<RegionReport>> AskAll(router::Client& client, const std::vector<Store>& stores) {
  std::vector<RegionReport> reports;
  for (const Store& store : stores) {
    ASSIGN_OR_RETURN(reports.emplace_back(), store.Via(client).ReportOf(store.region));
    reports.back().region = store.Name();
  }
  return reports;
}

// Those that live: who is dead is not waited for, and its copy is not compared.
Result<ClusterConfig> LiveRegions(router::Client& client, const ClusterConfig& config) {
  core::Takeovers takeovers;
  Status failed;
  bool answered = false;
  // The one that is connected first: a dead one is then known before it is waited for.
  for (const router::GatewayAddress& region : client.regions()) {
    if (takeovers.IsDead(region.incarnation)) continue;
    const auto report = client.ReportOf(region.region);
    if (!report.ok()) {
      failed = report.status();
      continue;
    }
    answered = true;
    if (report->takeovers.count() > takeovers.count()) takeovers = report->takeovers;
  }
  if (!answered) return failed;
  ClusterConfig live = config;
  std::erase_if(live.regions, [&](const core::RegionConfig& region) {
    return takeovers.IsDead(region.incarnation);
  });
  return live;
}

std::string WhatIsMissing(const ClusterConfig& config, const RegionReport& report,
                          const Positions& committed) {
  if (!report.ready) return fmt::format("{} is not ready", report.region);
  Positions applied;
  for (const auto& stream : report.streams) applied[stream.stream] = stream.applied;
  for (const auto& [stream, position] : committed) {
    const uint64_t here = applied.contains(stream) ? applied[stream] : 0;
    if (here >= position) continue;
    const auto* home = config.FindRegion(stream.incarnation());
    return fmt::format("{} has applied {} of {} entries of {}'s shard {}", report.region,
                       FormatCount(here), FormatCount(position), home != nullptr ? home->name : "?",
                       stream.shard().value());
  }
  for (const auto& tail : report.tails) {
    if (tail.reconciled >= tail.committed) continue;
    const auto* dead = config.FindRegion(tail.stream.incarnation());
    return fmt::format("{} has reconciled {} of {} entries of shard {} of the failed region {}",
                       report.region, FormatCount(tail.reconciled), FormatCount(tail.committed),
                       tail.stream.shard().value(), dead != nullptr ? dead->name : "a region");
  }
  for (const auto& shard : report.shards) {
    if (shard.intents_pending + shard.commands_queued == 0) continue;
    return fmt::format("{}'s shard {} has {} intents pending and {} commands queued", report.region,
                       shard.shard.value(), shard.intents_pending, shard.commands_queued);
  }
  return "";
}

Look LookAt(const ClusterConfig& config, const std::vector<RegionReport>& reports) {
  Look look;
  for (const RegionReport& report : reports) {
    for (const auto& stream : report.streams) {
      uint64_t& highest = look.committed[stream.stream];
      highest = std::max({highest, stream.committed, stream.applied});
    }
  }
  for (const RegionReport& report : reports) {
    look.waits_for = WhatIsMissing(config, report, look.committed);
    if (!look.waits_for.empty()) break;
  }
  return look;
}

Status NotAtRest(const VerifyOptions& options, const std::string& waits_for) {
  return Status::Unavailable(
      fmt::format("the cluster did not become idle within {} s: {}", options.timeout.count(),
                  waits_for.empty() ? "entries are still being written" : waits_for));
}

// Two looks in a row that find all at rest at the same positions: what one region sent after it was
// asked and another had not received when it was asked shows in the second.
Result<Positions> AwaitRest(router::Client& client, const ClusterConfig& config,
                            const std::vector<Store>& stores, const VerifyOptions& options,
                            Clock::time_point deadline) {
  Positions before;
  bool rested_before = false;
  std::string waits_for;
  for (bool is_first_look = true;; is_first_look = false) {
    const auto reports = AskAll(client, stores);
    Look look = reports.ok() ? LookAt(config, *reports) : Look{{}, reports.status().message()};
    const bool rests = look.waits_for.empty();
    if (rests && rested_before && before == look.committed) return before;
    rested_before = rests;
    before = std::move(look.committed);
    if (!rests) waits_for = look.waits_for;
    // The digests may have used up the time. A cluster at rest still gets its second look.
    if (Clock::now() > deadline && !(rests && is_first_look)) return NotAtRest(options, waits_for);
    if (options.on_wait && !rests) options.on_wait(look.waits_for);
    std::this_thread::sleep_for(kLookEvery);
  }
}

void Compare(core::ShardId shard,
             const std::vector<std::pair<const Store*, std::vector<core::TableDigest>>>& copies,
             VerifyReport* report) {
  std::map<std::string, Difference> tables;
  for (const auto& [store, digests] : copies) {
    for (const core::TableDigest& digest : digests) {
      Difference& table = tables[digest.table];
      table.shard = shard;
      table.table = digest.table;
      table.copies.push_back({store->region, digest.rows, digest.digest, store->node});
    }
  }
  for (auto& [name, table] : tables) {
    ++report->tables;
    report->rows += table.copies[0].rows;
    bool equal =
        table.copies.size() == copies.size();  // a table that one region does not have differs
    for (const Difference::Copy& copy : table.copies) {
      equal = equal && copy.rows == table.copies[0].rows && copy.digest == table.copies[0].digest;
    }
    if (!equal) report->differences.push_back(std::move(table));
  }
}

Status CompareAll(router::Client& client, const ClusterConfig& config,
                  const std::vector<Store>& stores, VerifyReport* report) {
  for (uint16_t shard = 0; shard < config.shards; ++shard) {
    std::vector<std::pair<const Store*, std::vector<core::TableDigest>>> copies;
    for (const Store& store : stores) {
      ASSIGN_OR_RETURN(auto digests,
                       store.Via(client).DigestOf(store.region, core::ShardId(shard)));
      copies.emplace_back(&store, std::move(digests));
    }
    Compare(core::ShardId(shard), copies, report);
  }
  return {};
}

}  // namespace

Result<VerifyReport> Verify(router::Client& client, const ClusterConfig& configured,
                            const VerifyOptions& options) {
  const auto begun = Clock::now();
  const auto deadline = begun + options.timeout;
  ASSIGN_OR_RETURN(const ClusterConfig config, LiveRegions(client, configured));
  while (true) {
    VerifyReport report;
    const auto stores = StoresOf(client, config, &report.nodes_down);
    if (!stores.ok() && Clock::now() > deadline) return stores.status();
    if (!stores.ok()) {
      std::this_thread::sleep_for(kLookEvery);
      continue;
    }
    report.nodes = stores->size() - std::ranges::count(*stores, 0, &Store::node);
    ASSIGN_OR_RETURN(const Positions before, AwaitRest(client, config, *stores, options, deadline));
    report.regions = config.regions.size();
    report.waited_s = std::chrono::duration<double>(Clock::now() - begun).count();
    for (const auto& [stream, position] : before) report.entries += position;
    const Status compared = CompareAll(client, config, *stores, &report);
    if (!compared.ok() && Clock::now() > deadline) return compared;
    ASSIGN_OR_RETURN(const Positions after, AwaitRest(client, config, *stores, options, deadline));
    // What was written while the digests were taken makes them incomparable.
    if (compared.ok() && before == after) return report;
    if (Clock::now() > deadline) return compared.ok() ? NotAtRest(options, "") : compared;
  }
}

namespace {

int Report(const VerifyReport& report, const ClusterConfig& config, Format format) {
  const bool equal = report.differences.empty();
  if (format == Format::kJson) {
    Json differences = Json::array();
    for (const Difference& difference : report.differences) {
      Json copies = Json::array();
      for (const auto& copy : difference.copies) {
        copies.push_back({{"region", copy.region},
                          {"rows", copy.rows},
                          {"digest", fmt::format("{:016x}", copy.digest)}});
        if (copy.node != 0) copies.back()["node"] = copy.node;
      }
      differences.push_back(
          {{"shard", difference.shard.value()}, {"table", difference.table}, {"copies", copies}});
    }
    PrintJson({{"equal", equal},
               {"regions", report.regions},
               {"nodes", report.nodes},
               {"nodes_down", report.nodes_down},
               {"shards", config.shards},
               {"entries", report.entries},
               {"rows", report.rows},
               {"tables", report.tables},
               {"waited_s", report.waited_s},
               {"differences", differences}});
    return equal ? kExitOk : kExitFailed;
  }
  for (const Difference& difference : report.differences) {
    Table table({"SHARD", "TABLE", "REGION", "ROWS", "DIGEST"});
    for (const auto& copy : difference.copies) {
      table.Add({std::to_string(difference.shard.value()), difference.table,
                 Store{copy.region, copy.node, nullptr}.Name(), FormatCount(copy.rows),
                 fmt::format("{:016x}", copy.digest)});
    }
    table.Print();
  }
  if (equal) {
    PrintLine(fmt::format(
        "equal: {} regions hold the same {} rows, in {} tables of {} shards, after {} entries",
        report.regions, FormatCount(report.rows), report.tables, config.shards,
        FormatCount(report.entries)));
    if (report.nodes > 0) PrintLine(fmt::format("{} nodes were compared", report.nodes));
    for (const std::string& node : report.nodes_down)
      Say(fmt::format("node {} is down, and was not compared", node));
    return kExitOk;
  }
  Say(fmt::format(
      "homeport: verify failed: {} tables differ between regions\n"
      "  try: run it again; if they still differ, keep all data and see docs/operate/operations.md",
      report.differences.size()));
  return kExitFailed;
}

int VerifyCluster(const Globals& globals, int wait_s) {
  const std::chrono::seconds call_timeout{std::clamp(wait_s, 1, 15)};
  const auto connection = ConnectCluster(globals, call_timeout);
  if (!connection.ok()) return PrintError("verify", connection.status());
  VerifyOptions options;
  options.timeout = std::chrono::seconds(wait_s);
  if (globals.verbose) options.on_wait = [](const std::string& what) { Say("waiting: " + what); };
  const auto report = Verify(*connection->client, connection->config, options);
  if (!report.ok()) return PrintError("verify", report.status());
  return Report(*report, connection->config, globals.format);
}

}  // namespace

void AddVerify(CommandLine& line) {
  const auto wait_s = std::make_shared<int>(300);
  flags::App* verify =
      line.Add(&line.app, "verify", "Check that all regions hold the same data",
               [&globals = line.globals, wait_s] { return VerifyCluster(globals, *wait_s); });
  verify->example("homeport verify --wait 60");
  verify->add_option("--wait", *wait_s, "How long to wait for every region to apply every stream")
      ->type_name("SECONDS")
      ->capture_default_str();
}

}  // namespace homeport::cli
