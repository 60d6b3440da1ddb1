#include "cli/console/prometheus_range.h"

#include <fmt/format.h>
#include <httplib.h>

#include <algorithm>
#include <cmath>

#include "core/io/clock.h"

namespace homeport::cli {
namespace {

constexpr int64_t kRangePoints = 600;
constexpr int64_t kRateWindowMin = 60;
constexpr std::chrono::seconds kPrometheusTimeout{10};

void AddSeries(const core::Json& series, const Chart& chart,
               std::map<int64_t, ChartPoint>* points) {
  const std::string region = series.at("metric").value("region", "");
  for (const core::Json& sample : series.at("values")) {
    const double value = std::strtod(sample.at(1).get<std::string>().c_str(), nullptr);
    if (!std::isfinite(value)) continue;
    (*points)[sample.at(0).get<int64_t>()][std::string(chart.id)][region] = value;
  }
}

}  // namespace

core::Result<std::map<int64_t, ChartPoint>> ReadPrometheusRange(const std::string& url,
                                                                std::chrono::seconds range) {
  const size_t path_at = std::min(url.find('/', url.find("://") + 3), url.size());
  std::string path = url.substr(path_at);
  while (path.ends_with('/')) path.pop_back();
  httplib::Client client(url.substr(0, path_at));
  client.set_connection_timeout(kPrometheusTimeout);
  client.set_read_timeout(kPrometheusTimeout);
  const auto failed = [&](const std::string& why) {
    return core::Status::Unavailable(fmt::format("Prometheus at {} gives no values: {}", url, why));
  };

  const int64_t step = std::max<int64_t>(1, range.count() / kRangePoints);
  const int64_t end = std::chrono::duration_cast<std::chrono::seconds>(core::WallNow()).count();
  const int64_t start = end - range.count() / step * step;
  std::map<int64_t, ChartPoint> points;
  for (int64_t time = start; time <= end; time += step) points[time] = {};
  for (const Chart& chart : AllCharts()) {
    const httplib::Params query = {
        {"query", chart.Query(static_cast<int>(std::max(step, kRateWindowMin)))},
        {"start", std::to_string(start)},
        {"end", std::to_string(end)},
        {"step", std::to_string(step)}};
    const httplib::Result response = client.Post(path + "/api/v1/query_range", query);
    if (!response) return failed(httplib::to_string(response.error()));
    if (response->status != 200) return failed(fmt::format("HTTP status {}", response->status));
    try {
      const core::Json json = core::Json::parse(response->body);
      for (const core::Json& series : json.at("data").at("result")) {
        AddSeries(series, chart, &points);
      }
    } catch (const core::Json::exception&) {
      return failed("the response is not that of a range query");
    }
  }
  return points;
}

}  // namespace homeport::cli
