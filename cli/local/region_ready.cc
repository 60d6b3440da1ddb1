#include "cli/local/region_ready.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <string>
#include <thread>
#include <utility>

#include "cli/common/http_get.h"
#include "cli/common/output.h"

namespace homeport::cli {

using core::Status;

namespace {

constexpr std::chrono::milliseconds kLookEvery{200};
constexpr std::chrono::milliseconds kProbeTimeout{1000};

}  // namespace

Status CheckSource(router::Client& client, const std::string& region) {
  const auto report = client.ReportOf(region);
  if (!report.ok()) return report.status();
  const bool lacks = std::any_of(report->streams.begin(), report->streams.end(),
                                 [](const auto& stream) { return stream.begins_at != 0; });
  if (lacks) return Status::Refused(fmt::format("{} needs a bootstrap itself", region));
  if (report->ready) return {};
  return Status::Unavailable(fmt::format("{} is not ready", region));
}

Status AwaitRegionReady(const core::RegionConfig& region, int wait_s) {
  const auto end = std::chrono::steady_clock::now() + std::chrono::seconds(wait_s);
  std::string told;
  size_t ready = 0;
  for (const std::vector<std::string> addresses = region.HttpAddresses();
       ready < addresses.size();) {
    const auto answer = HttpGet(addresses[ready], "/readyz", kProbeTimeout);
    if (answer.ok() && answer->code == 200) {
      ++ready;
      continue;
    }
    std::string text = answer.ok() ? answer->body : "its daemon is being started";
    while (text.ends_with('\n')) text.pop_back();
    if (text != told) Say(fmt::format("{}: {}", region.name, text));
    told = std::move(text);
    if (std::chrono::steady_clock::now() > end) {
      return Status::Unavailable(fmt::format("{} does not serve yet: {}", region.name, told));
    }
    std::this_thread::sleep_for(kLookEvery);
  }
  return {};
}

}  // namespace homeport::cli
