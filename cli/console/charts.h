// The console's curves: how each follows from the processes' metrics, both directly and in PromQL.
// Nothing here does I/O.
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/json.h"

namespace homeport::cli {

// One response to /metrics: the values by metric name, and then by the text of their labels.
struct Scrape {
  std::string region;
  double seconds = 0;  // When it was taken.
  std::map<std::string, std::map<std::string, double>, std::less<>> metrics;
};
// Keeps the lines of Prometheus text that the charts and alerts use.
Scrape ParseScrape(std::string_view text);

struct Chart {
  enum class Kind : uint8_t { kRate, kSum, kMax, kMin, kP99 };
  std::string_view id;
  std::string_view title;
  std::string_view unit;  // "per_second", "seconds", "bytes" or "count".
  Kind kind;
  std::string_view metric;

  std::string Query(int window_seconds) const;
};
std::span<const Chart> AllCharts();

// The values of all charts at one time, by chart id and then by region.
using ChartPoint = std::map<std::string, std::map<std::string, double>, std::less<>>;
// `before` and `now` hold the scrapes by process. A counter that has fallen was restarted.
ChartPoint PointOf(const std::map<std::string, Scrape>& before,
                   const std::map<std::string, Scrape>& now);
// Returns the body of /api/series for points that are keyed by seconds since 1970.
core::Json SeriesAsJson(const std::map<int64_t, ChartPoint>& points, std::string_view source);

}  // namespace homeport::cli
