#include "cli/nodes/zone_drill.h"

#include <fmt/format.h>

#include <chrono>
#include <csignal>
#include <future>
#include <utility>
#include <vector>

#include "cli/common/journal.h"
#include "cli/common/verbs.h"
#include "cli/nodes/region_admin.h"
#include "cli/nodes/zone_check.h"
#include "core/messaging/model/operations.h"

namespace homeport::cli {
namespace {

constexpr const char* kDrillVerb = "zone drill";
constexpr std::chrono::seconds kMoveWithin{10};
constexpr int kUnblockTries = 3;

volatile std::sig_atomic_t drill_is_interrupted = 0;

struct DrillPhase {
  std::string zone;  // Empty for the baseline.
  TrafficSample sample;
  std::string failure;
};

class Drill {
 public:
  Drill(const RegionAdmin& admin, TrafficMeter* meter, const DrillOptions& options)
      : admin_(admin), meter_(*meter), options_(options) {}

  // Returns the baseline and the zones that were tried. Only the last phase can have failed.
  std::vector<DrillPhase> Run(const std::vector<NodeReport>& nodes) {
    std::vector<DrillPhase> phases(1);
    Watch(nullptr, &phases[0]);
    const TrafficSample baseline = phases[0].sample;
    if (phases[0].failure.empty() && baseline.probes.errors > 0) {
      phases[0].failure = "probes failed before any zone was blocked";
    }
    if (const std::string unread = meter_.UnreadNode(); !unread.empty()) {
      phases[0].failure = fmt::format(
          "live traffic cannot be measured: http://{}/metrics does not respond", unread);
    }
    for (const NodeReport& node : nodes) {
      if (!phases.back().failure.empty()) break;
      phases.push_back(TryZone(node.zone, baseline));
    }
    return phases;
  }

 private:
  void Watch(const TrafficSample* baseline, DrillPhase* phase) {
    for (int second = 0; second < options_.seconds && phase->failure.empty(); ++second) {
      const TrafficSample slice = meter_.Measure(std::chrono::seconds(1));
      phase->sample.live += slice.live;
      phase->sample.probes += slice.probes;
      if (baseline != nullptr) phase->failure = HarmOf(*baseline, slice, options_.limits);
      if (drill_is_interrupted != 0) phase->failure = "the drill was interrupted";
    }
  }

  DrillPhase TryZone(const std::string& zone, const TrafficSample& baseline) {
    DrillPhase phase{zone, {}, {}};
    const std::string unfit =
        FailuresOf(CheckZoneLoss(admin_.config(), admin_.region(), zone, &admin_.client()));
    if (!unfit.empty()) {
      phase.failure = "it was not blocked, because " + unfit;
      return phase;
    }
    Say(fmt::format("blocking zone {}/{} for {} s", admin_.region().name, zone, options_.seconds));
    meter_.Measure({});
    // The probes must run while the primaries move.
    auto blocking = std::async(std::launch::async,
                               [&] { return admin_.SetBlocked(zone, true, kMoveWithin).status(); });
    Watch(&baseline, &phase);
    const Status blocked = blocking.get();
    if (!blocked.ok() && phase.failure.empty()) phase.failure = blocked.message();
    if (const Status unblocked = Unblock(zone); !unblocked.ok()) {
      phase.failure += fmt::format(
          "{}the zone may still be blocked ({}); run `homeport zone unblock {}/{}`",
          phase.failure.empty() ? "" : "; ", unblocked.message(), admin_.region().name, zone);
    }
    return phase;
  }

  Status Unblock(const std::string& zone) const {
    Status unblocked;
    for (int tries = 0; tries < kUnblockTries; ++tries) {
      unblocked = admin_.SetBlocked(zone, false, kMoveWithin).status();
      if (unblocked.ok()) break;
    }
    RETURN_IF_ERROR(unblocked);
    // The next block is a fair test only if the shards have moved back.
    (void)admin_
        .Await(kMoveWithin,
               [&](const auto& report) { return WhyUnbalanced(report, admin_.region().placement); })
        .ok();
    return {};
  }

  const RegionAdmin& admin_;
  TrafficMeter& meter_;
  const DrillOptions& options_;
};

Json SampleAsJson(const ServiceSample& sample) {
  return {{"requests", static_cast<uint64_t>(sample.requests)},
          {"errors", static_cast<uint64_t>(sample.errors)},
          {"error_rate", sample.error_rate()},
          {"latency_ms", sample.latency_ms()}};
}

std::string Describe(const DrillPhase& phase) {
  const auto describe = [](const ServiceSample& sample) {
    return fmt::format("{:.0f} requests, {:.0f} errors, {:.1f} ms", sample.requests, sample.errors,
                       sample.latency_ms());
  };
  return fmt::format("{}: {}; live traffic: {}; probes: {}",
                     phase.zone.empty() ? "before" : "zone " + phase.zone,
                     phase.failure.empty() ? "ok" : "FAILED", describe(phase.sample.live),
                     describe(phase.sample.probes));
}

}  // namespace

int RunDrill(const Globals& globals, const DrillOptions& options) {
  const auto opened = RegionAdmin::Open(globals, options.region);
  if (!opened.ok()) return PrintError(kDrillVerb, opened.status());
  const RegionAdmin& admin = **opened;
  const auto report = admin.Report();
  if (!report.ok()) return PrintError(kDrillVerb, report.status());
  const auto meter = TrafficMeter::Open(admin.config(), admin.region());
  if (!meter.ok()) return PrintError(kDrillVerb, meter.status());

  for (const int signal : {SIGINT, SIGTERM, SIGHUP}) {
    (void)std::signal(signal, [](int) { drill_is_interrupted = 1; });
  }
  Journal journal(&admin.client(), kDrillVerb, options.region, admin.region().incarnation);
  journal.Begin();
  std::vector<DrillPhase> phases(1);
  if (report->blocked_zone.empty()) {
    phases = Drill(admin, meter->get(), options).Run(report->nodes);
  } else {  // The drill must not lift an operator's block.
    phases[0].failure = fmt::format("zone {} is blocked; unblock it first", report->blocked_zone);
  }

  const DrillPhase& last = phases.back();
  const bool has_passed = last.failure.empty();
  const std::string failure = (last.zone.empty() ? "" : "zone " + last.zone + ": ") + last.failure;
  std::vector<std::string> lines;
  Json zones = Json::array();
  for (const DrillPhase& phase : phases) {
    lines.push_back(Describe(phase));
    if (globals.format == Format::kTable) PrintLine(lines.back());
    if (phase.zone.empty()) continue;
    zones.push_back({{"zone", phase.zone},
                     {"ok", phase.failure.empty()},
                     {"live", SampleAsJson(phase.sample.live)},
                     {"probes", SampleAsJson(phase.sample.probes)}});
  }
  if (!has_passed) lines.push_back(failure.substr(0, core::kJournalWhatMax));
  journal.End(has_passed ? core::JournalState::kDone : core::JournalState::kFailed,
              {{"zones", zones.size() - (has_passed || zones.empty() ? 0 : 1)}}, lines);
  if (globals.format == Format::kJson) {
    PrintJson({{"region", options.region},
               {"ok", has_passed},
               {"failure", has_passed ? Json(nullptr) : Json(failure)},
               {"before",
                {{"live", SampleAsJson(phases[0].sample.live)},
                 {"probes", SampleAsJson(phases[0].sample.probes)}}},
               {"zones", zones},
               {"journal", journal.number()}});
  }
  Say(has_passed ? fmt::format("{} served without each of its zones", options.region)
                 : "homeport: zone drill failed: " + failure);
  return has_passed ? kExitOk : kExitFailed;
}

}  // namespace homeport::cli
