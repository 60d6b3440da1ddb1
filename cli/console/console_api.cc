#include "cli/console/console_api.h"

#include <charconv>

#include "cli/common/journal.h"
#include "cli/console/alerts.h"
#include "cli/console/commands.h"
#include "cli/console/prometheus_range.h"
#include "core/io/clock.h"
#include "core/tls/security.h"
#include "core/tls/tls.h"
#include "core/version.h"

namespace homeport::cli {
namespace {

constexpr std::chrono::seconds kOverviewLifetime{1};
constexpr std::chrono::seconds kRangeMax = std::chrono::days(400);
constexpr int kRequestDepthMax = 3;

std::string ParameterOf(const ConsoleApi::Parameters& parameters, const std::string& name) {
  const auto found = parameters.find(name);
  return found != parameters.end() ? found->second : "";
}

Status NoSuchRoute(const std::string& route) {
  return Status::BadRequest("there is no route /api/" + Printable(route));
}

}  // namespace

Result<Json> ConsoleApi::Get(const std::string& route, const Parameters& parameters) {
  const auto value = [&](const char* name) { return ParameterOf(parameters, name); };
  if (route == "session") return Session();
  if (route == "overview") return Overview();
  if (route == "series") return Series(value("range"));
  if (route == "user") return User(value("name"));
  if (route == "jobs") return actions_.Jobs();
  if (route == "journal") return RunJsonCommand(globals_, {"history"});
  if (route == "audit") return RunJsonCommand(globals_, {"audit", "--limit=200"});
  if (route == "conflicts") return RunJsonCommand(globals_, {"conflict", "list"});
  if (route == "conflict") return RunJsonCommand(globals_, {"conflict", "show", "--", value("id")});
  if (route == "backups") {
    if (options_.backups.empty()) return Json{{"backups", nullptr}};
    return RunJsonCommand(globals_, {"backup", "list", "--from=" + options_.backups});
  }
  if (route != "runbook") return NoSuchRoute(route);
  if (std::optional<Json> runbook = FindRunbook(value("id"))) return std::move(*runbook);
  return Status::BadRequest("the console does not have this section of the manual");
}

Result<Json> ConsoleApi::Post(const std::string& route, const std::string& body) {
  if (options_.is_read_only) return Status::Refused("the console was started with --read-only");
  try {
    const Json request = Json::parse(
        body, [](int depth, Json::parse_event_t, Json&) { return depth < kRequestDepthMax; });
    if (route == "plan") return actions_.Plan(request);
    if (route == "apply") return actions_.Apply(request.at("plan"), request.at("confirm"));
  } catch (const Json::exception& error) {
    return Status::BadRequest(std::string("the request is invalid: ") + error.what());
  }
  return NoSuchRoute(route);
}

Json ConsoleApi::Session() const {
  const core::Security own = core::ProcessSecurity();
  // With a token, only the cluster knows the role.
  const auto identity =
      own.tls != nullptr && own.token.empty() ? own.tls->identity() : std::nullopt;
  return {{"cluster", cluster_},
          {"version", core::kVersion},
          {"who", identity ? identity->name : WhoAsks()},
          {"role", identity ? Json(core::RoleName(identity->role)) : Json(nullptr)},
          {"read_only", options_.is_read_only},
          {"prometheus", !options_.prometheus.empty()},
          {"window_seconds", Sampler::kWindow.count()}};
}

Result<Json> ConsoleApi::Overview() {
  const std::lock_guard lock(overview_mutex_);
  if (core::SteadyNow() < overview_expires_at_) return overview_;
  ASSIGN_OR_RETURN(Json status, RunJsonCommand(globals_, {"status", "--check"}));
  status.erase("streams");
  const core::WallMs now = core::WallNow();
  overview_ = {{"at", FormatTime(now.count())},
               {"alerts", AlertsOf(status, sampler_.Latest(), now.count() / 1000)},
               {"status", status}};
  overview_expires_at_ = core::SteadyNow() + kOverviewLifetime;
  return overview_;
}

Result<Json> ConsoleApi::Series(const std::string& range) const {
  int64_t seconds = 0;
  std::from_chars(range.data(), range.data() + range.size(), seconds);
  if (seconds <= 0 || seconds > kRangeMax.count()) {
    return Status::BadRequest("range must be a number of seconds, up to 400 days");
  }
  if (seconds <= Sampler::kWindow.count() || options_.prometheus.empty()) {
    return SeriesAsJson(sampler_.Recent(std::chrono::seconds(seconds)), "memory");
  }
  ASSIGN_OR_RETURN(const auto points,
                   ReadPrometheusRange(options_.prometheus, std::chrono::seconds(seconds)));
  return SeriesAsJson(points, "prometheus");
}

Result<Json> ConsoleApi::User(const std::string& name) const {
  ASSIGN_OR_RETURN(const Json user, RunJsonCommand(globals_, {"user", "show", "--", name}));
  Json json = {{"user", user}, {"devices", nullptr}, {"moves", Json::array()}};
  // The home may be down, or the role may not allow it. The account is still worth showing.
  const Result<Json> devices =
      RunJsonCommand(globals_, {"device", "list", "--timeout=3", "--", name});
  if (devices.ok()) json["devices"] = devices->value("devices", Json::array());
  if (!devices.ok()) json["devices_error"] = devices.status().message();
  const Result<Json> journal = RunJsonCommand(globals_, {"history"});
  for (const Json& record : journal.ok() ? journal->at("history") : Json::array()) {
    if (record.at("kind") == "migrate" && record.value("what", "").starts_with(name + " --to ")) {
      json["moves"].push_back(record);
    }
  }
  return json;
}

}  // namespace homeport::cli
