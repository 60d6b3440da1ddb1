#include "cli/console/actions.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cctype>
#include <thread>
#include <utility>

#include "cli/console/commands.h"
#include "cli/hosts/subprocess.h"
#include "core/io/clock.h"
#include "core/io/files.h"

namespace homeport::cli {
namespace {

constexpr std::chrono::minutes kPlanLifetime{5};
constexpr size_t kPlansMax = 100;
constexpr size_t kJobsMax = 100;
constexpr std::chrono::seconds kPlanCallTimeout{3};

struct Draft {
  std::vector<std::string> arguments;
  std::string confirmation;
  std::string summary;
  Json facts = Json::object();
};

std::string ShellWord(const std::string& word) {
  const bool is_plain = std::ranges::all_of(word, [](unsigned char c) {
    return std::isalnum(c) != 0 ||
           std::string_view("-_=,./").find(static_cast<char>(c)) != std::string_view::npos;
  });
  if (is_plain && !word.empty()) return word;
  std::string quoted = "'";
  for (const char c : word) quoted += c == '\'' ? std::string(R"('\'')") : std::string(1, c);
  return quoted + "'";
}

std::string CommandLineOf(const std::vector<std::string>& arguments) {
  std::string line = "homeport";
  for (const std::string& argument : arguments) line += ' ' + ShellWord(argument);
  return line;
}

Result<Draft> DraftMigration(const Globals& globals, const std::string& user,
                             const std::string& to) {
  Draft draft{{"user", "migrate", "--to=" + to, "--", user}, to, ""};
  ASSIGN_OR_RETURN(draft.facts, RunJsonCommand(globals, {"user", "show", "--", user}));
  draft.summary = fmt::format(
      "The home of {} moves from {} to {}. Its requests wait for a moment, and no message is lost.",
      user, draft.facts.value("home", ""), to);
  return draft;
}

Result<Draft> DraftFailover(const Globals& globals, const std::string& region,
                            const std::string& to, uint64_t max_missing) {
  Draft draft{{"region", "failover", "apply", "--to=" + to, "--confirm=" + region,
               fmt::format("--max-missing={}", max_missing), "--", region},
              region,
              fmt::format("{1} becomes the home of all users of {0}. This incarnation of {0} can "
                          "never serve again. The failover is refused if more than {2} entries are "
                          "in no surviving region.",
                          region, to, max_missing)};
  ASSIGN_OR_RETURN(draft.facts, RunJsonCommand(globals, {"region", "failover", "plan", "--to=" + to,
                                                         "--", region}));
  return draft;
}

Result<Draft> DraftAction(const Globals& globals, const ClusterConfig& config,
                          const Json& request) {
  const std::string action = request.value("action", "");
  const std::string region = request.value("region", "");
  const std::string to = request.value("to", "");
  if (action != "migrate") RETURN_IF_ERROR(CheckRegion(config, region));
  if (action == "migrate" || action == "failover") RETURN_IF_ERROR(CheckRegion(config, to));
  if (action == "migrate") return DraftMigration(globals, request.value("user", ""), to);
  if (action == "failover") {
    const Json missing = request.value("max_missing", Json(0U));
    if (!missing.is_number_unsigned()) return Status::BadRequest("max_missing must be 0 or more");
    return DraftFailover(globals, region, to, missing);
  }
  if (action == "drain") {
    for (const std::string& name : SplitCommas(to)) RETURN_IF_ERROR(CheckRegion(config, name));
    if (SplitCommas(to).empty() || std::ranges::count(SplitCommas(to), region) > 0) {
      return Status::BadRequest("a drain needs other regions to move the users to");
    }
    return Draft{{"region", "drain", "--to=" + to, "--", region},
                 region,
                 fmt::format("{} accepts no new users, and its users, groups and handles move to "
                             "{}. They are served throughout.",
                             region, to)};
  }
  static const std::map<std::string, std::string> effects = {
      {"undrain", "accepts new users again. Users that have moved stay where they are."},
      {"block", "serves no clients. Its users are unavailable, and messages to them wait."},
      {"unblock", "serves its clients again."}};
  const auto effect = effects.find(action);
  if (effect == effects.end()) return Status::BadRequest("there is no action " + Printable(action));
  return Draft{{"region", action, "--", region}, region, region + ' ' + effect->second};
}

}  // namespace

Result<Json> Actions::Plan(const Json& request) {
  const std::string action = request.value("action", "");
  ASSIGN_OR_RETURN(const Connection cluster, ConnectCluster(globals_, kPlanCallTimeout));
  RETURN_IF_ERROR(
      CheckAuthority(*cluster.client, "console: plan " + action.substr(0, 16),
                     action == "failover" ? core::Role::kAdmin : core::Role::kOperator));
  ASSIGN_OR_RETURN(const Draft draft, DraftAction(globals_, cluster.config, request));
  const std::string id = fmt::format("{:016x}", core::RandomBits());
  const std::lock_guard lock(mutex_);
  std::erase_if(plans_, [](const auto& one) { return one.second.expires_at < core::SteadyNow(); });
  if (plans_.size() >= kPlansMax) return Status::Overloaded(0, "too many plans are waiting");
  plans_[id] = {draft.arguments, draft.confirmation, core::SteadyNow() + kPlanLifetime};
  return Json{{"plan", id},
              {"action", action},
              {"summary", draft.summary},
              {"command", CommandLineOf(draft.arguments)},
              {"confirm", draft.confirmation},
              {"facts", draft.facts}};
}

Result<Json> Actions::Apply(const std::string& plan, const std::string& confirmation) {
  const std::lock_guard lock(mutex_);
  const auto planned = plans_.find(plan);
  if (planned == plans_.end() || planned->second.expires_at < core::SteadyNow()) {
    return Status::BadRequest(
        "this plan has expired or was already applied; plan the action again");
  }
  if (confirmation != planned->second.confirmation) {
    return Status::BadRequest(fmt::format("to confirm, type {}", planned->second.confirmation));
  }
  const std::vector<std::string> arguments = plans_.extract(planned).mapped().arguments;
  const std::lock_guard jobs_lock(jobs_->mutex);
  const uint64_t number = ++jobs_->last;
  if (jobs_->jobs.size() >= kJobsMax) jobs_->jobs.erase(jobs_->jobs.begin());
  jobs_->jobs[number] = {{"job", number},
                         {"command", CommandLineOf(arguments)},
                         {"begun_at", FormatTime(core::WallNow().count())},
                         {"state", "running"}};
  Globals globals = globals_;
  globals.format = Format::kJson;
  ProgramCall call = OwnCall(globals, arguments);
  call.captures = true;
  std::thread([list = jobs_, call, number] {
    const Result<ProgramOutcome> outcome = RunProgram(call);
    const std::lock_guard ending(list->mutex);
    const auto job = list->jobs.find(number);
    if (job == list->jobs.end()) return;
    const bool is_done = outcome.ok() && outcome->exit_code == 0;
    job->second["state"] = is_done ? "done" : "failed";
    job->second["messages"] = outcome.ok() ? outcome->err : outcome.status().message();
    const Json result = Json::parse(outcome.ok() ? outcome->out : "", nullptr, false);
    if (result.is_object()) job->second["result"] = result;
  }).detach();
  return jobs_->jobs[number];
}

Json Actions::Jobs() const {
  const std::lock_guard lock(jobs_->mutex);
  Json jobs = Json::array();
  for (auto job = jobs_->jobs.rbegin(); job != jobs_->jobs.rend(); ++job) {
    jobs.push_back(job->second);
  }
  return {{"jobs", jobs}};
}

}  // namespace homeport::cli
