#include "bench/crowd/crowd_bench.h"

#include <future>

#include "bench/crowd/load_driver.h"
#include "core/io/clock.h"

namespace homeport::bench {

core::Result<CrowdFigures> RunCrowdBench(const CrowdOptions& options) {
  ASSIGN_OR_RETURN(const auto client, ConnectTo(options.config, options.config.regions[0].name));
  ASSIGN_OR_RETURN(Population people, PreparePopulation(options, client.get()));
  Ledger ledger;
  Ledger* const kept = options.verifies ? &ledger : nullptr;
  LoadDriver crowd(options, &people, kept, LoadDriver::Role::kCrowd);
  RETURN_IF_ERROR(crowd.Connect());
  CrowdOptions of_hot_user = options;
  of_hot_user.rate = options.hot_rate;
  of_hot_user.protocol = CrowdProtocol::kClient;
  LoadDriver hot(of_hot_user, &people, kept, LoadDriver::Role::kHotUser);
  if (options.hot_rate > 0) RETURN_IF_ERROR(hot.Connect());

  const core::Instant begin = core::SteadyNow();
  auto hot_run = std::async(std::launch::async,
                            [&] { return options.hot_rate > 0 ? hot.Run(begin) : CrowdFigures(); });
  ASSIGN_OR_RETURN(CrowdFigures figures, crowd.Run(begin));
  ASSIGN_OR_RETURN(const CrowdFigures hot_figures, hot_run.get());
  figures.back() = hot_figures.back();
  if (options.verifies) RETURN_IF_ERROR(ledger.Verify(people, client.get()));
  return figures;
}

}  // namespace homeport::bench
