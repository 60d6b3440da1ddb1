#include "daemon/region/known_elsewhere.h"

#include <fmt/format.h>

#include <algorithm>

namespace homeport::router {

void KnownElsewhere::Take(const RegionReport& report) {
  if (report.takeovers.IsDead(self_)) over_ = report.region;
  for (const RegionReport::Stream& stream : report.streams) {
    if (stream.stream.incarnation() != self_) continue;
    known_.push_back({stream, report.region});
  }
}

namespace {

// Where the entries end that others have of a stream and that its writer did not write. It begins
// behind all that was ever committed, so they end before it; all that comes later is its own.
core::Seq EndOfOthers(const RegionReport::Stream& stream, core::WriterEpoch writer) {
  const bool has_newest = stream.received_epoch == writer.value();
  return core::Seq(has_newest ? stream.received_by_others : stream.received);
}

}  // namespace

core::Status KnownElsewhere::Check(const replicator::RegionStatus& own) {
  if (!over_.empty()) {
    return core::Status::Fenced(
        fmt::format("region {} reports that this incarnation was failed over; `homeport region "
                    "rejoin {}` brings the region back as a new incarnation",
                    over_, name_));
  }
  for (const replicator::ShardStatus& shard : own.shards) {
    if (!shard.open) continue;
    const core::StreamId stream{self_, shard.shard};
    for (const Known& one : known_) {
      if (one.stream.stream != stream) continue;
      const core::Seq theirs =
          std::max(core::Seq(one.stream.applied), core::Seq(one.stream.received));
      const bool is_replaced = one.stream.received_epoch != 0 &&
                               EndOfOthers(one.stream, shard.writer.epoch) >= *shard.open;
      if (!is_replaced && theirs <= shard.writer.committed) continue;
      return core::Status::Fenced(fmt::format(
          "the directory was restored from an old copy: region {0} has entries up to {1} of shard "
          "{2}, but this region's replicas had none from {3} on. Fail the region over with "
          "`homeport region failover apply {4} --to {0} --confirm={4}`, then bring it back as a "
          "new incarnation with `homeport region rejoin {4}`",
          one.region, theirs.value(), shard.shard.value(), shard.open->value(), name_));
    }
    std::erase_if(known_, [&](const Known& one) { return one.stream.stream == stream; });
  }
  return {};
}

}  // namespace homeport::router
