#include "cli/console/charts.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdlib>
#include <optional>

#include "core/input.h"

namespace homeport::cli {
namespace {

using Kind = Chart::Kind;

constexpr double kQuantile = 0.99;
constexpr std::array kCharts = {
    Chart{"messages", "Messages and other writes", "per_second", Kind::kRate,
          "homeport_region_acknowledged_total"},
    Chart{"latency", "Write latency, 99th percentile", "seconds", Kind::kP99,
          "homeport_region_command_seconds_bucket"},
    Chart{"lag", "Replication lag", "seconds", Kind::kMax, "homeport_region_lag_seconds"},
    Chart{"refusals", "Refused requests", "per_second", Kind::kRate,
          "homeport_region_errors_total"},
    Chart{"disk", "Free space on the fullest replica", "bytes", Kind::kMin,
          "homeport_replica_disk_free_bytes"},
    Chart{"online", "Online devices", "count", Kind::kSum, "homeport_region_long_polls"},
    Chart{"users", "Registered users", "count", Kind::kMax, "homeport_region_users"},
};

// A redirect is counted as an error, but refuses nothing.
constexpr std::string_view kRedirectLabel = R"(code="MOVED")";

bool IsWanted(std::string_view name) {
  return std::ranges::count(kCharts, name, &Chart::metric) > 0 ||
         name.starts_with("homeport_tls_") || name.starts_with("homeport_token_");
}

// Returns how much each series of a counter has risen per second.
std::map<std::string, double> RatesOf(std::string_view metric, const Scrape& before,
                                      const Scrape& now) {
  const auto earlier = before.metrics.find(metric);
  std::map<std::string, double> rates = now.metrics.find(metric)->second;
  for (auto& [labels, value] : rates) {
    if (earlier != before.metrics.end() && earlier->second.contains(labels)) {
      const double last = earlier->second.at(labels);
      if (value >= last) value -= last;
    }
    value /= now.seconds - before.seconds;
  }
  return rates;
}

double BoundIn(const std::string& labels) {
  const size_t at = labels.find(R"(le=")");
  return at == std::string::npos ? INFINITY : std::strtod(labels.c_str() + at + 4, nullptr);
}

// Interpolates within a bucket, as Prometheus's histogram_quantile does.
std::optional<double> QuantileOf(const std::map<double, double>& counts) {
  if (counts.empty() || counts.rbegin()->second <= 0) return std::nullopt;
  const double rank = kQuantile * counts.rbegin()->second;
  double lower = 0;
  double below = 0;
  for (const auto& [bound, count] : counts) {
    if (std::isinf(bound)) break;
    if (count >= rank) return lower + (bound - lower) * (rank - below) / (count - below);
    lower = bound;
    below = count;
  }
  return lower;
}

void Combine(Kind kind, double value, const std::string& region,
             std::map<std::string, double>* values) {
  const auto [known, is_first] = values->emplace(region, value);
  if (is_first) return;
  if (kind == Kind::kMax) {
    known->second = std::max(known->second, value);
  } else if (kind == Kind::kMin) {
    known->second = std::min(known->second, value);
  } else {
    known->second += value;
  }
}

std::map<std::string, double> ValuesOf(const Chart& chart,
                                       const std::map<std::string, Scrape>& before,
                                       const std::map<std::string, Scrape>& now) {
  std::map<std::string, double> values;
  std::map<std::string, std::map<double, double>> histograms;
  const bool is_counter = chart.kind == Kind::kRate || chart.kind == Kind::kP99;
  for (const auto& [process, scrape] : now) {
    const auto series = scrape.metrics.find(chart.metric);
    if (series == scrape.metrics.end() || (is_counter && !before.contains(process))) continue;
    for (const auto& [labels, value] :
         is_counter ? RatesOf(chart.metric, before.at(process), scrape) : series->second) {
      if (chart.kind == Kind::kP99) {
        histograms[scrape.region][BoundIn(labels)] += value;
      } else if (labels.find(kRedirectLabel) == std::string::npos) {
        Combine(chart.kind, value, scrape.region, &values);
      }
    }
  }
  for (const auto& [region, counts] : histograms) {
    if (const std::optional<double> quantile = QuantileOf(counts)) values[region] = *quantile;
  }
  return values;
}

}  // namespace

std::span<const Chart> AllCharts() {
  return kCharts;
}

std::string Chart::Query(int window_seconds) const {
  switch (kind) {
    case Kind::kRate:
      return fmt::format(R"(sum by (region) (rate({}{{code!="MOVED"}}[{}s])))", metric,
                         window_seconds);
    case Kind::kP99:
      return fmt::format("histogram_quantile({}, sum by (region, le) (rate({}[{}s])))", kQuantile,
                         metric, window_seconds);
    case Kind::kSum:
      return fmt::format("sum by (region) ({})", metric);
    case Kind::kMax:
      return fmt::format("max by (region) ({})", metric);
    case Kind::kMin:
      break;
  }
  return fmt::format("min by (region) ({})", metric);
}

Scrape ParseScrape(std::string_view text) {
  Scrape scrape;
  for (const core::TextLine& line : core::LinesOf(text)) {
    const size_t name_end = line.text.find_first_of("{ ");
    const size_t value_at = line.text.rfind(' ');
    const std::string_view name = line.text.substr(0, name_end);
    if (value_at == std::string_view::npos || !IsWanted(name)) continue;
    const std::string labels(line.text.substr(name_end, value_at - name_end));
    scrape.metrics[std::string(name)][labels] =
        std::strtod(std::string(line.text.substr(value_at)).c_str(), nullptr);
  }
  return scrape;
}

ChartPoint PointOf(const std::map<std::string, Scrape>& before,
                   const std::map<std::string, Scrape>& now) {
  ChartPoint point;
  for (const Chart& chart : kCharts) point[std::string(chart.id)] = ValuesOf(chart, before, now);
  return point;
}

core::Json SeriesAsJson(const std::map<int64_t, ChartPoint>& points, std::string_view source) {
  core::Json json = {
      {"source", source}, {"times", core::Json::array()}, {"charts", core::Json::array()}};
  for (const auto& [time, point] : points) json["times"].push_back(time);
  for (const Chart& chart : kCharts) {
    std::map<std::string, std::vector<core::Json>> by_region;
    size_t index = 0;
    for (const auto& [time, point] : points) {
      if (const auto values = point.find(chart.id); values != point.end()) {
        for (const auto& [region, value] : values->second) {
          by_region.try_emplace(region, points.size()).first->second[index] = value;
        }
      }
      ++index;
    }
    core::Json series = core::Json::array();
    for (const auto& [region, values] : by_region) {
      series.push_back({{"label", region}, {"values", values}});
    }
    json["charts"].push_back(
        {{"id", chart.id}, {"title", chart.title}, {"unit", chart.unit}, {"series", series}});
  }
  return json;
}

}  // namespace homeport::cli
