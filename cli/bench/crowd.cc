// homeport bench crowd. The measurement is in bench/crowd.
#include <fmt/format.h>

#include <cmath>

#include "bench/crowd/crowd_bench.h"
#include "cli/bench/bench_cluster.h"
#include "cli/common/verbs.h"
#include "cli/security/local_tokens.h"

namespace homeport::cli {
namespace {

struct CrowdArguments {
  bench::CrowdOptions crowd;
  std::string over = "client";
  bool is_secure = false;
  uint16_t nodes = 0;
};

Status CheckCrowd(const bench::CrowdOptions& crowd) {
  if (std::isnan(crowd.skew + crowd.sync_share + crowd.group_share + crowd.rate + crowd.hot_rate +
                 crowd.seconds + crowd.warmup_seconds)) {
    return Status::BadRequest("nan is not a valid value for any option");
  }
  if (crowd.sync_share + crowd.group_share > 1)
    return Status::BadRequest("--sync-share and --group-share must not add up to more than 1");
  const bool has_sockets = crowd.protocol == bench::CrowdProtocol::kWebSocket;
  if (has_sockets && (crowd.connections > crowd.users || crowd.connections < 2)) {
    return Status::BadRequest(
        "each WebSocket belongs to one user, so --connections must be from 2 to --users");
  }
  if (crowd.group_share > 0 && crowd.group_size > (has_sockets ? crowd.connections : crowd.users)) {
    return Status::BadRequest("--group-size is more than the number of users who take part");
  }
  return {};
}

Result<bench::CrowdFigures> MeasureCrowd(const Globals& globals, const CrowdArguments& arguments) {
  bench::CrowdOptions crowd = arguments.crowd;
  if (arguments.over == "http") crowd.protocol = bench::CrowdProtocol::kHttp;
  if (arguments.over == "websocket") crowd.protocol = bench::CrowdProtocol::kWebSocket;
  if (crowd.timeout_ms == 0) crowd.timeout_ms = crowd.rate + crowd.hot_rate > 0 ? 500 : 15'000;
  RETURN_IF_ERROR(CheckCrowd(crowd));
  const bool is_temporary = globals.data.empty() && globals.config.empty();
  if (!is_temporary && (arguments.is_secure || arguments.nodes > 0)) {
    return Status::BadRequest(
        "--secure and --nodes are for a temporary cluster; leave out --data and --config");
  }
  if (arguments.nodes > 0) RETURN_IF_ERROR(CheckNodeCount(arguments.nodes));
  std::unique_ptr<TemporaryCluster> temporary;
  ASSIGN_OR_RETURN(crowd.config, is_temporary ? StartRegionToMeasure(arguments.is_secure,
                                                                     arguments.nodes, &temporary)
                                              : ClusterToMeasure(globals, false, &temporary));
  if (crowd.config.security.auth.is_on()) {
    ASSIGN_OR_RETURN(const LocalTokens signer, LocalTokens::Open(crowd.config));
    crowd.token_of = [signer](core::Uin user) {
      core::Claims claims{std::to_string(user.value())};
      return signer.Sign(&claims, std::chrono::days(1));
    };
  }
  Say(fmt::format("preparing {} users, and then measuring for {} s", FormatCount(crowd.users),
                  crowd.seconds));
  return bench::RunCrowdBench(crowd);
}

int BenchCrowd(const Globals& globals, const CrowdArguments& arguments) {
  const Result<bench::CrowdFigures> figures = MeasureCrowd(globals, arguments);
  if (!figures.ok()) return PrintError("bench crowd", figures.status());
  if (arguments.crowd.verifies)
    Say("verified: each acknowledged message was delivered once, and no refused one");
  Json json = {{"users", arguments.crowd.users},
               {"over", arguments.over},
               {"connections", arguments.over == "client" ? 1 : arguments.crowd.connections},
               {"seconds", arguments.crowd.seconds}};
  Table table(
      {"OPERATION", "OFFERED", "REFUSED", "FAILED", "PER S", "GOODPUT/S", "P50 MS", "P99 MS"});
  double messages_per_s = 0;
  for (size_t kind = 0; kind < figures->size(); ++kind) {
    const bench::OperationFigures& one = (*figures)[kind];
    if (kind != static_cast<size_t>(bench::OperationKind::kSync)) messages_per_s += one.per_s;
    json[bench::kOperationNames[kind]] = {
        {"offered", one.offered}, {"acknowledged", one.acknowledged},
        {"refused", one.refused}, {"failed", one.failed},
        {"per_s", one.per_s},     {"goodput_per_s", one.goodput_per_s},
        {"p50_ms", one.p50_ms},   {"p99_ms", one.p99_ms}};
    if (one.offered == 0 && one.per_s == 0) continue;
    table.Add({bench::kOperationNames[kind], FormatCount(one.offered), FormatCount(one.refused),
               FormatCount(one.failed), FormatCount(std::llround(one.per_s)),
               FormatCount(std::llround(one.goodput_per_s)), fmt::format("{:.2f}", one.p50_ms),
               fmt::format("{:.2f}", one.p99_ms)});
  }
  json["messages_per_s"] = messages_per_s;
  globals.format == Format::kJson ? PrintJson(json) : table.Print();
  return kExitOk;
}

}  // namespace

void AddCrowdBench(CommandLine& line, flags::App* noun) {
  const auto arguments = std::make_shared<CrowdArguments>();
  flags::App* app =
      line.Add(noun, "crowd", "Measure a region under the sends and syncs of many users",
               [&globals = line.globals, arguments] { return BenchCrowd(globals, *arguments); });
  app->example("homeport bench crowd --users 10000 --over http --seconds 5");
  const auto add = [app]<class Number>(const char* name, Number& value,
                                       std::type_identity_t<Number> min,
                                       std::type_identity_t<Number> max, const char* help) {
    app->add_option(name, value, help)->capture_default_str()->check(flags::Range(min, max));
  };
  bench::CrowdOptions& crowd = arguments->crowd;
  add("--users", crowd.users, 2, 100'000'000, "The number of users");
  add("--skew", crowd.skew, 0, 0.95,
      "The Zipf exponent of the users' activity; 0 makes them equal");
  add("--group-share", crowd.group_share, 0, 1, "The share of operations that are group messages");
  add("--group-size", crowd.group_size, 2, 500, "The number of members in each group");
  add("--sync-share", crowd.sync_share, 0, 1, "The share of operations that are syncs");
  add("--size", crowd.body_bytes, 16, core::kBodyBytesMax, "The size of a message in bytes");
  app->add_option("--over", arguments->over, "The protocol")
      ->capture_default_str()
      ->check(flags::IsMember({"client", "http", "websocket"}));
  add("--connections", crowd.connections, 1, 100'000,
      "The number of HTTP or WebSocket connections");
  add("--inflight", crowd.in_flight, 1, 1'000'000, "The operations in flight in a closed loop");
  add("--rate", crowd.rate, 0, 1e8, "Run an open loop of this many operations per second");
  add("--hot-rate", crowd.hot_rate, 0, 1e8, "Add one user who sends this many messages per second");
  add("--timeout-ms", crowd.timeout_ms, 0, 3'600'000,
      "The timeout; 0 means 500 in an open loop, and otherwise 15000");
  add("--warmup", crowd.warmup_seconds, 0, 3600, "The seconds of load before the measurement");
  add("--seconds", crowd.seconds, 0.1, 3600, "The duration of the measurement in seconds");
  app->add_option("--crowd", crowd.file,
                  "Keep the accounts in this file, and reuse them if it exists")
      ->type_name("FILE");
  app->add_flag("--verify", crowd.verifies, "Afterwards, compare all inboxes with the responses");
  app->add_flag("--secure", arguments->is_secure,
                "Make the temporary cluster require TLS and tokens");
  app->add_option("--nodes", arguments->nodes,
                  "Give the temporary region nodes instead of one daemon");
}

}  // namespace homeport::cli
