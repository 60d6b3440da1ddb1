#include "cli/console/sampler.h"

#include <algorithm>
#include <future>
#include <optional>
#include <utility>

#include "cli/common/http_get.h"
#include "core/config/processes.h"
#include "core/io/clock.h"

namespace homeport::cli {
namespace {

constexpr std::chrono::seconds kSampleEvery{2};
constexpr std::chrono::milliseconds kScrapeTimeout{1000};

std::optional<Scrape> ScrapeOne(const std::string& address, const std::string& region) {
  const Result<HttpAnswer> response = HttpGet(address, "/metrics", kScrapeTimeout);
  if (!response.ok() || response->code != 200) return std::nullopt;
  Scrape scrape = ParseScrape(response->body);
  scrape.region = region;
  scrape.seconds = std::chrono::duration<double>(core::SteadyNow().time_since_epoch()).count();
  return scrape;
}

int64_t WallSeconds() {
  return std::chrono::duration_cast<std::chrono::seconds>(core::WallNow()).count();
}

}  // namespace

Sampler::Sampler(ClusterConfig config) : config_(std::move(config)) {
  thread_ = std::thread([this] {
    for (core::Instant due; !is_done_; std::this_thread::sleep_for(std::chrono::milliseconds(50))) {
      if (core::SteadyNow() < due) continue;
      due = core::SteadyNow() + kSampleEvery;
      Sample();
    }
  });
}

Sampler::~Sampler() {
  is_done_ = true;
  thread_.join();
}

void Sampler::Sample() {
  if (auto reread = core::LoadClusterConfig(config_.file); reread.ok()) config_ = *reread;
  std::map<std::string, std::future<std::optional<Scrape>>> asked;
  for (const core::ProcessInfo& process : core::ProcessesOf(config_)) {
    if (process.role != core::Role::kNode && process.role != core::Role::kReplica) continue;
    const auto region =
        std::ranges::find(config_.regions, process.region, &core::RegionConfig::DirectoryName);
    asked[process.Name()] = std::async(std::launch::async, ScrapeOne, process.http, region->name);
  }
  std::map<std::string, Scrape> now;
  for (auto& [name, response] : asked) {
    if (std::optional<Scrape> scrape = response.get()) now[name] = std::move(*scrape);
  }
  const std::lock_guard lock(mutex_);
  points_[WallSeconds()] = PointOf(latest_, now);
  points_.erase(points_.begin(), points_.lower_bound(WallSeconds() - kWindow.count()));
  latest_ = std::move(now);
}

std::map<int64_t, ChartPoint> Sampler::Recent(std::chrono::seconds range) const {
  const std::lock_guard lock(mutex_);
  return {points_.lower_bound(WallSeconds() - range.count()), points_.end()};
}

std::map<std::string, Scrape> Sampler::Latest() const {
  const std::lock_guard lock(mutex_);
  return latest_;
}

}  // namespace homeport::cli
