#include "cli/console/charts.h"

#include <gtest/gtest.h>

namespace homeport::cli {
namespace {

Scrape ScrapeAt(double seconds, const std::string& text) {
  Scrape scrape = ParseScrape("# HELP homeport_region_users Registered users.\n" + text);
  scrape.region = "sh";
  scrape.seconds = seconds;
  return scrape;
}

TEST(ChartsTest, AddsTheRatesOfNodesAndSurvivesARestart) {
  const std::string counter = "homeport_region_acknowledged_total{region=\"sh\"} ";
  const std::string users = "\nhomeport_region_users 5\n";
  ChartPoint point =
      PointOf({{"1", ScrapeAt(10, counter + "100")}, {"2", ScrapeAt(10, counter + "900")}},
              {{"1", ScrapeAt(12, counter + "140" + users)},
               {"2", ScrapeAt(12, counter + "6" + users)},
               {"3", ScrapeAt(12, counter + "5000")}});
  EXPECT_EQ(point["messages"]["sh"], 23);
  EXPECT_EQ(point["users"]["sh"], 5);
  EXPECT_TRUE(point["latency"].empty());
}

TEST(ChartsTest, InterpolatesLatencyAndIgnoresRedirects) {
  ChartPoint point = PointOf({{"1", ScrapeAt(0, "")}}, {{"1", ScrapeAt(1, R"(
homeport_region_command_seconds_bucket{le="0.01"} 98
homeport_region_command_seconds_bucket{le="0.03"} 100
homeport_region_command_seconds_bucket{le="+Inf"} 100
homeport_region_errors_total{code="MOVED"} 50
homeport_region_errors_total{code="OVERLOADED"} 4
)")}});
  EXPECT_NEAR(point["latency"]["sh"], 0.02, 1e-9);
  EXPECT_EQ(point["refusals"]["sh"], 4);
}

}  // namespace
}  // namespace homeport::cli
