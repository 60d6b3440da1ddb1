// Supervisor: regions that are added while it runs. The configuration is the one truth: who adds a
// region writes it there, and may die then (docs/internals/bootstrap.md).
#include <signal.h>

#include <algorithm>
#include <utility>

#include "cli/common/http_get.h"
#include "cli/local/supervisor.h"
#include "core/io/log.h"
#include "daemon/node/node_host.h"

namespace homeport::cli {
namespace {

constexpr std::chrono::milliseconds kProbeTimeout{300};
// Then the next region is started again all the same: this one may not have been ready before.
constexpr std::chrono::seconds kReadyWithin{60};
constexpr std::chrono::seconds kEndsWithin{10};

}  // namespace

void Supervisor::Grow() {
  const auto text = core::ReadFile(options_.config.file);
  if (text.ok() && *text != config_text_) {
    config_text_ = *text;
    TakeNewRegions();
  }
  RenewNext();
}

void Supervisor::TakeNewRegions() {
  auto config = core::LoadClusterConfig(options_.config.file);
  if (!config.ok()) {
    core::LogWarn("config_not_read", {{"why", config.status().message()}});
    return;
  }
  std::vector<core::RegionConfig> added;
  for (const core::RegionConfig& region : config->regions) {
    const core::RegionConfig* before = options_.config.FindRegion(region.incarnation);
    if (before == nullptr || before->name != region.name) added.push_back(region);
  }
  TakeNewNodes(*config);
  if (added.empty() && config->removed.size() == options_.config.removed.size()) return;
  EndRenamed(*config);
  options_.config = std::move(config).value();
  const size_t before = children_.size();
  RenewAll();
  for (const core::RegionConfig& region : added) {
    core::LogInfo("region_added", {{"region", region.name}});
    PlanRegion(region);
  }
  for (size_t i = before; i < children_.size(); ++i) Start(children_[i]);
  Save();
}

void Supervisor::RenewAll() {
  renew_.clear();
  for (const Child& child : children_) {
    if (RunsRegion(child)) renew_.push_back(child.log);
  }
  grown_at_ = Clock::now();
  renew_asked_ = {};
}

void Supervisor::Convert(const core::RegionConfig& region) {
  const auto is_its = [&](const Child& child) { return child.state.region == region.name; };
  StopThose([&](const Child& child) { return is_its(child) && RunsRegion(child); });
  StopThose(is_its);
  std::erase_if(children_, is_its);
  RenewAll();  // The other regions learn its nodes from the configuration.
  const size_t before = children_.size();
  PlanRegion(region);
  for (size_t i = before; i < children_.size(); ++i) Start(children_[i]);
}

void Supervisor::TakeNewNodes(const core::ClusterConfig& next) {
  for (core::RegionConfig& region : options_.config.regions) {
    const core::RegionConfig* after = next.FindRegion(region.incarnation);
    if (after == nullptr || after->name != region.name || after->nodes.empty()) continue;
    if (region.nodes.empty()) {
      region = *after;
      Convert(region);
      continue;
    }
    const auto is_gone = [&](const Child& child) {
      return child.state.node != 0 && child.state.region == region.name &&
             (after->FindNode(child.state.node) == nullptr || child.over);
    };
    StopThose(is_gone);
    std::erase_if(children_, is_gone);
    region.nodes = after->nodes;
    for (const core::NodeConfig& node : region.nodes) {
      const bool is_planned = std::ranges::any_of(children_, [&](const Child& child) {
        return child.state.region == region.name && child.state.node == node.number;
      });
      if (is_planned) continue;
      PlanNode(region, node);
      Start(children_.back());
    }
  }
  Save();
}

// Their ports and names are wanted by others.
void Supervisor::EndRenamed(const core::ClusterConfig& next) {
  const auto is_renamed = [&](const Child& child) {
    const core::RegionConfig* before = options_.config.FindRegion(child.state.region);
    if (before == nullptr) return false;
    const core::RegionConfig* after = next.FindRegion(before->incarnation);
    return after == nullptr || after->name != before->name || next.IsRemoved(after->incarnation);
  };
  StopThose(is_renamed);
  std::erase_if(children_, is_renamed);
}

void Supervisor::RenewNext() {
  if (renew_.empty()) return;
  const auto daemon = std::ranges::find(children_, renew_.front(), &Child::log);
  const auto done = [&] {
    renew_.pop_front();
    renew_asked_ = {};
  };
  if (daemon == children_.end()) return done();
  const auto now = Clock::now();
  const bool was_asked = renew_asked_ != Clock::time_point();
  if (daemon->started >= grown_at_) {
    const bool is_ready =
        std::all_of(daemon->http.begin(), daemon->http.end(), [](const std::string& address) {
          const auto answer = HttpGet(address, "/readyz", kProbeTimeout);
          return answer.ok() &&
                 (answer->code == 200 || answer->body.starts_with(router::kOutOfService));
        });
    if (is_ready || now - daemon->started > kReadyWithin) done();
  } else if (daemon->state.pid == 0) {
    // Dead by itself, it knows all regions when it is started again; by us, it is now.
    if (!was_asked) return done();
    ++daemon->state.restarts;
    Start(*daemon);
    Save();
  } else if (!was_asked) {
    core::LogInfo("region_renewed", {{"region", daemon->state.region}});
    ::kill(daemon->state.pid, SIGTERM);
    renew_asked_ = now;
  } else if (now - renew_asked_ > kEndsWithin) {
    ::kill(daemon->state.pid, SIGKILL);
  }
}

}  // namespace homeport::cli
