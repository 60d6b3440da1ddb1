#include "replicator/node/heartbeat.h"

#include <utility>

#include "core/codec.h"
#include "replicator/node/node.capnp.h"

namespace homeport::replicator {

using core::Status;
using core::WriterEpoch;

namespace {

void FillClaim(const Claim& claim, wire::Claim::Builder to) {
  to.setTerm(claim.term.value());
  to.setEpoch(claim.epoch.value());
  to.setServes(claim.serves);
  to.setIsHealthy(claim.is_healthy);
  to.setWhyNot(claim.why_not.c_str());
  to.setOpenEpoch(claim.open_epoch.value());
  to.setOpen(claim.open.value());
  to.setRelayEpoch(claim.relay_epoch.value());
  to.setRelayOpen(claim.relay_open.value());
  to.setApplied(claim.applied.value());
  to.setCommitted(claim.committed.value());
  to.setCommandsQueued(claim.commands_queued);
  to.setIntentsPending(claim.intents_pending);
  if (claim.stall) {
    to.setStallCause(1 + static_cast<uint8_t>(claim.stall->cause));
    to.setStallDetail(claim.stall->detail.c_str());
  }
  auto pulled = to.initPulled(claim.pulled.size());
  for (unsigned i = 0; i < pulled.size(); ++i) {
    pulled[i].setStream(claim.pulled[i].stream.value());
    pulled[i].setCommitted(claim.pulled[i].committed.value());
    pulled[i].setHeardMsAgo(claim.pulled[i].heard_ms_ago);
    pulled[i].setBeginsAt(claim.pulled[i].begins_at.value());
    pulled[i].setHeldNowhere(claim.pulled[i].held_nowhere.value());
  }
  auto tails = to.initTails(claim.tails.size());
  for (unsigned i = 0; i < tails.size(); ++i) {
    tails[i].setStream(claim.tails[i].stream.value());
    tails[i].setReconciled(claim.tails[i].reconciled.value());
    tails[i].setCommitted(claim.tails[i].committed.value());
  }
  auto kept = to.initKept(claim.kept.size());
  for (unsigned i = 0; i < kept.size(); ++i) {
    kept[i].setRegion(claim.kept[i].region.value());
    kept[i].setThrough(claim.kept[i].through.value());
  }
}

Claim ReadClaim(wire::Claim::Reader from) {
  Claim claim;
  claim.term = WriterEpoch(from.getTerm());
  claim.epoch = WriterEpoch(from.getEpoch());
  claim.serves = from.getServes();
  claim.is_healthy = from.getIsHealthy();
  claim.why_not = from.getWhyNot();
  claim.open_epoch = WriterEpoch(from.getOpenEpoch());
  claim.open = Seq(from.getOpen());
  claim.relay_epoch = WriterEpoch(from.getRelayEpoch());
  claim.relay_open = Seq(from.getRelayOpen());
  claim.applied = Seq(from.getApplied());
  claim.committed = Seq(from.getCommitted());
  claim.commands_queued = from.getCommandsQueued();
  claim.intents_pending = from.getIntentsPending();
  if (const uint8_t cause = from.getStallCause(); cause > 0) {
    const bool is_known = cause <= 1 + static_cast<uint8_t>(WriteStall::Cause::kStoreFailing);
    claim.stall = WriteStall{
        is_known ? static_cast<WriteStall::Cause>(cause - 1) : WriteStall::Cause::kNoQuorum,
        from.getStallDetail()};
  }
  for (const auto one : from.getPulled()) {
    claim.pulled.push_back({StreamId::FromValue(one.getStream()), Seq(one.getCommitted()),
                            one.getHeardMsAgo(), Seq(one.getBeginsAt()),
                            Seq(one.getHeldNowhere())});
  }
  for (const auto one : from.getTails()) {
    claim.tails.push_back(
        {StreamId::FromValue(one.getStream()), Seq(one.getReconciled()), Seq(one.getCommitted())});
  }
  for (const auto one : from.getKept()) {
    claim.kept.push_back({Incarnation(one.getRegion()), Seq(one.getThrough())});
  }
  return claim;
}

Status ReadHeartbeat(wire::Heartbeat::Reader from, Heartbeat* beat) {
  if (from.getFormat() != wire::NODE_VERSION) {
    return Status::BadRequest("the heartbeat has a format that this program cannot read");
  }
  beat->node = NodeNumber(from.getNode());
  beat->copy = CopyId(from.getCopy());
  beat->start = from.getStart();
  beat->count = from.getCount();
  beat->is_caught_up = from.getIsCaughtUp();
  beat->is_leaving = from.getIsLeaving();
  beat->is_stuck = from.getIsStuck();
  beat->wants_together = from.getWantsTogether();
  beat->lag_entries = from.getLagEntries();
  beat->busy_permille = from.getBusyPermille();
  beat->ids = {from.getIdsFirst(), from.getIdsLast()};
  for (const auto one : from.getShards()) {
    beat->shards.push_back({Seq(one.getFlushed()), Seq(one.getRelayFlushed()), one.getSeesPrimary(),
                            one.getCanOpen(), std::nullopt});
    if (one.hasClaim()) beat->shards.back().claim = ReadClaim(one.getClaim());
  }
  ASSIGN_OR_RETURN(beat->record, DecodeRegionRecord(core::View(from.getRecord())));
  return {};
}

}  // namespace

std::string EncodeHeartbeat(const Heartbeat& beat) {
  return core::Encode<wire::Heartbeat>([&](wire::Heartbeat::Builder to) {
    to.setFormat(wire::NODE_VERSION);
    to.setNode(beat.node.value());
    to.setCopy(beat.copy.value());
    to.setStart(beat.start);
    to.setCount(beat.count);
    to.setIsCaughtUp(beat.is_caught_up);
    to.setIsLeaving(beat.is_leaving);
    to.setIsStuck(beat.is_stuck);
    to.setWantsTogether(beat.wants_together);
    to.setLagEntries(beat.lag_entries);
    to.setBusyPermille(beat.busy_permille);
    to.setIdsFirst(beat.ids.first);
    to.setIdsLast(beat.ids.last);
    auto shards = to.initShards(beat.shards.size());
    for (unsigned i = 0; i < shards.size(); ++i) {
      const ShardBeat& shard = beat.shards[i];
      shards[i].setFlushed(shard.flushed.value());
      shards[i].setRelayFlushed(shard.relay_flushed.value());
      shards[i].setSeesPrimary(shard.sees_primary);
      shards[i].setCanOpen(shard.can_open);
      if (shard.claim) FillClaim(*shard.claim, shards[i].initClaim());
    }
    to.setRecord(core::Data(EncodeRegionRecord(beat.record)));
  });
}

core::Result<Heartbeat> DecodeHeartbeat(std::string_view bytes) {
  Heartbeat beat;
  RETURN_IF_ERROR(
      core::Decode<wire::Heartbeat>(bytes, [&](auto root) { return ReadHeartbeat(root, &beat); }));
  return beat;
}

}  // namespace homeport::replicator
