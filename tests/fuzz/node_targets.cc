// What the nodes of a region read from each other, from the regional store and from the relay
// streams.
#include "core/check.h"
#include "replicator/node/heartbeat.h"
#include "replicator/relay_streams/relay_record.h"
#include "tests/fuzz/target.h"

namespace homeport::fuzz {
namespace {

using replicator::RegionRecord;

RegionRecord SomeRegionRecord() {
  RegionRecord record;
  record.version = 7;
  record.grants.incarnation = core::Incarnation(1);
  record.grants.groups.emplace_back().id = quorum_queue::GroupId(1);
  record.lives.push_back({core::DiskId(3), {1, 2}, {2, 3}, quorum_queue::RecordNumber(9)});
  record.nodes.push_back(
      {replicator::NodeNumber(1), "a", "tcp://x:1", "x:2", "x:3", replicator::CopyId(5)});
  record.blocked_zone = "a";
  return record;
}

void RunRegionRecord(std::string_view bytes) {
  const auto record = replicator::DecodeRegionRecord(bytes);
  if (!record.ok()) return;
  // A name ends at its first zero byte when it is encoded, so compare after one round.
  const auto again = replicator::DecodeRegionRecord(EncodeRegionRecord(*record));
  CHECK(again.ok(), "an encoded record can be read", again.status());
  CHECK(*replicator::DecodeRegionRecord(EncodeRegionRecord(*again)) == *again,
        "a record survives encoding");
}

std::vector<std::string> RegionRecordSeeds() {
  return {EncodeRegionRecord(SomeRegionRecord())};
}

void RunHeartbeat(std::string_view bytes) {
  const auto beat = replicator::DecodeHeartbeat(bytes);
  if (!beat.ok()) return;
  const std::string encoded = EncodeHeartbeat(*beat);
  const auto again = replicator::DecodeHeartbeat(encoded);
  CHECK(again.ok() && EncodeHeartbeat(*again) == encoded, "a heartbeat survives encoding");
}

std::vector<std::string> HeartbeatSeeds() {
  const core::StreamId stream(core::Incarnation(2), core::ShardId(0));
  replicator::Heartbeat beat;
  beat.node = replicator::NodeNumber(1);
  beat.record = SomeRegionRecord();
  beat.shards.resize(2);
  replicator::Claim& claim = beat.shards[0].claim.emplace();
  claim.pulled.push_back({stream, core::Seq(4), 20, {}, {}});
  claim.tails.emplace_back().stream = stream;
  claim.kept.push_back({core::Incarnation(3), core::Seq(2)});
  claim.stall = replicator::WriteStall{replicator::WriteStall::Cause::kNoQuorum, "no quorum"};
  return {EncodeHeartbeat(beat)};
}

void RunRelayRecord(std::string_view bytes) {
  if (const auto row = replicator::DecodeRelayIndexRow(bytes); row.ok()) {
    CHECK(replicator::DecodeRelayIndexRow(EncodeRelayIndexRow(row->points, row->view)).ok(),
          "an index row survives encoding");
  }
  const auto record = replicator::DecodeRelayRecord(bytes);
  if (!record.ok()) return;
  const auto* relayed = std::get_if<replicator::Relayed>(&*record);
  const auto* view = std::get_if<replicator::FailoverView>(&*record);
  if (relayed == nullptr && view == nullptr) return;
  const auto again = replicator::DecodeRelayRecord(relayed != nullptr ? EncodeRelayRecord(*relayed)
                                                                      : EncodeRelayRecord(*view));
  CHECK(again.ok() && again->index() == record->index(), "a relay record survives encoding");
}

std::vector<std::string> RelayRecordSeeds() {
  replicator::Relayed relayed{{core::Incarnation(2), core::ShardId(0)}, {}};
  relayed.run.first = core::Seq(3);
  relayed.run.epoch = core::WriterEpoch(1 << 20);
  relayed.run.sizes = {2, 3};
  relayed.run.body = core::SharedBytes(std::string("hello"));
  replicator::FailoverView view;
  view.last_attempt = 1;
  core::TakeoverAttempt& attempt = view.state.attempt.emplace();
  attempt.id = 1;
  attempt.dead = {core::Incarnation(2)};
  attempt.heir = core::Incarnation(1);
  return {EncodeRelayRecord(relayed), EncodeRelayRecord(view), EncodeRelayIndexRow({{}}, view)};
}

}  // namespace

std::vector<FuzzTarget> NodeTargets() {
  return {{"region_record", RunRegionRecord, RegionRecordSeeds},
          {"heartbeat", RunHeartbeat, HeartbeatSeeds},
          {"relay_record", RunRelayRecord, RelayRecordSeeds}};
}

}  // namespace homeport::fuzz
