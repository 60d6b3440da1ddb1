// Reads the charts' values from a Prometheus server that scrapes the cluster.
#pragma once

#include <chrono>
#include <map>
#include <string>

#include "cli/console/charts.h"
#include "core/status.h"

namespace homeport::cli {

// Returns a few hundred points of the time up to now. `url` may have a path. Returns kUnavailable,
// with the reason, if the server does not give them.
core::Result<std::map<int64_t, ChartPoint>> ReadPrometheusRange(const std::string& url,
                                                                std::chrono::seconds range);

}  // namespace homeport::cli
