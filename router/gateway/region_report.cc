#include "router/gateway/region_report.h"

#include <chrono>

#include "core/messaging/model/keys.h"
#include "core/messaging/model/rows.h"

namespace homeport::router {

RegionReport ReportOf(const replicator::RegionStatus& status, core::Incarnation self,
                      const core::StoreView& store, core::Instant now) {
  RegionReport report;
  report.incarnation = self;
  for (const replicator::ShardStatus& shard : status.shards) {
    RegionReport::Shard& to = report.shards.emplace_back();
    to.shard = shard.shard;
    to.ready = shard.ready;
    to.why_not = shard.why_not;
    to.epoch = shard.writer.epoch.value();
    to.committed = shard.writer.committed.value();
    to.applied = shard.applied.value();
    to.commands_queued = shard.commands_queued;
    to.intents_pending = shard.intents_pending;
    to.ids_through = core::ReadNumber(store, core::IdsThroughKey({self, shard.shard}));
  }
  for (const replicator::StreamLag& stream : status.streams) {
    RegionReport::Stream& to = report.streams.emplace_back();
    to.stream = stream.stream;
    to.applied = stream.applied.value();
    to.committed = stream.committed.value();
    if (stream.heard) {
      to.heard_ms_ago =
          std::chrono::duration_cast<std::chrono::milliseconds>(now - *stream.heard).count();
    }
    to.applied_written_at_ms = stream.applied_written_at.count();
    to.received = stream.received.last.value();
    to.received_epoch = stream.received.epoch.value();
    to.received_by_others = stream.received.by_others.value();
    to.trimmed = stream.trimmed.value();
    to.begins_at = stream.begins_at.value_or(core::Seq(0)).value();
    to.held_nowhere = stream.held_nowhere.value_or(core::Seq(0)).value();
  }
  for (const replicator::AwayStatus& one : status.away) {
    report.away.push_back({one.region, one.stream, one.needs_bootstrap});
  }
  for (const replicator::TailStatus& tail : status.takeover.tails) {
    report.tails.push_back({tail.stream, tail.reconciled.value(), tail.committed.value()});
  }
  return report;
}

}  // namespace homeport::router
