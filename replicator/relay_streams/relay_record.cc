#include "replicator/relay_streams/relay_record.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "core/codec.h"
#include "replicator/relay_streams/relay.capnp.h"

namespace homeport::replicator {

using core::Result;
using core::Status;

namespace {

auto RankOf(const FailoverView& view) {
  enum Phase : uint8_t { kAsking, kFilling, kEnded };
  const auto& attempt = view.state.attempt;
  const Phase phase = !attempt ? kEnded : attempt->filling ? kFilling : kAsking;
  return std::tuple(view.state.committed.count(), view.last_attempt, phase);
}

void FillView(const FailoverView& view, wire::FailoverView::Builder to) {
  to.setState(core::Data(core::EncodeTakeoverState(view.state)));
  to.setLastAttempt(view.last_attempt);
}

Result<FailoverView> ReadView(wire::FailoverView::Reader from) {
  auto state = core::DecodeTakeoverState(core::View(from.getState()));
  if (!state) return Status::Corrupt("its failover state cannot be read");
  return FailoverView{std::move(*state), from.getLastAttempt()};
}

Result<Relayed> ReadRun(wire::RelayedRun::Reader from) {
  Relayed relayed{StreamId::FromValue(from.getStream()), {}};
  quorum_queue::EntryRun& run = relayed.run;
  run.first = Seq(from.getFirst());
  run.epoch = core::WriterEpoch(from.getEpoch());
  run.sizes.reserve(from.getSizes().size());
  for (const uint32_t size : from.getSizes()) run.sizes.push_back(size);
  run.body = core::SharedBytes(std::string(core::View(from.getBody())));
  if (run.first == Seq(0) || run.first > quorum_queue::kSeqMax ||
      quorum_queue::SumOfSizes(run) != run.body.size()) {
    return Status::Corrupt("its entries do not match their sizes or positions");
  }
  return relayed;
}

Status CheckVersion(uint16_t version) {
  if (version == wire::RELAY_VERSION) return {};
  return Status::Corrupt("it has format " + std::to_string(version) +
                         ", which this program cannot read");
}

}  // namespace

bool FailoverView::IsNewerThan(const FailoverView& other) const {
  return RankOf(*this) > RankOf(other);
}

const core::TakeoverAttempt* FailoverView::AttemptFor(Incarnation region) const {
  return state.attempt && !state.attempt->Kills(region) ? &*state.attempt : nullptr;
}

RelayEnd RelayPoint::EndOf(StreamId stream) const {
  const auto end = std::ranges::find(ends, stream, &RelayEnd::stream);
  return end != ends.end() ? *end : RelayEnd{stream, Seq(0)};
}

std::string EncodeRelayRecord(const Relayed& relayed) {
  return core::Encode<wire::RelayRecord>([&](wire::RelayRecord::Builder root) {
    root.setVersion(wire::RELAY_VERSION);
    auto to = root.initRun();
    to.setStream(relayed.stream.value());
    to.setFirst(relayed.run.first.value());
    to.setEpoch(relayed.run.epoch.value());
    to.setSizes(kj::arrayPtr(relayed.run.sizes.data(), relayed.run.sizes.size()));
    to.setBody(core::Data(relayed.run.body.view()));
  });
}

std::string EncodeRelayRecord(const FailoverView& view) {
  return core::Encode<wire::RelayRecord>([&](wire::RelayRecord::Builder root) {
    root.setVersion(wire::RELAY_VERSION);
    FillView(view, root.initView());
  });
}

Result<RelayRecord> DecodeRelayRecord(std::string_view bytes) {
  RelayRecord record;
  if (bytes.empty()) return record;
  const Status read = core::Decode<wire::RelayRecord>(bytes, [&](auto root) -> Status {
    RETURN_IF_ERROR(CheckVersion(root.getVersion()));
    if (root.isRun()) {
      ASSIGN_OR_RETURN(record, ReadRun(root.getRun()));
    } else if (root.isView()) {
      ASSIGN_OR_RETURN(record, ReadView(root.getView()));
    } else {
      return Status::Corrupt("it is of an unknown kind");
    }
    return {};
  });
  RETURN_IF_ERROR(read);
  return record;
}

std::string EncodeRelayIndexRow(const std::vector<RelayPoint>& points, const FailoverView& view) {
  return core::Encode<wire::RelayIndex>([&](wire::RelayIndex::Builder root) {
    root.setVersion(wire::RELAY_VERSION);
    FillView(view, root.initView());
    auto list = root.initPoints(points.size());
    for (unsigned i = 0; i < list.size(); ++i) {
      list[i].setRecord(points[i].record.value());
      auto ends = list[i].initEnds(points[i].ends.size());
      for (unsigned j = 0; j < ends.size(); ++j) {
        const RelayEnd& end = points[i].ends[j];
        ends[j].setStream(end.stream.value());
        ends[j].setLast(end.last.value());
        ends[j].setEpoch(end.epoch.value());
        ends[j].setByOthers(end.by_others.value());
      }
    }
  });
}

Result<RelayIndexRow> DecodeRelayIndexRow(std::string_view bytes) {
  RelayIndexRow row;
  const Status read = core::Decode<wire::RelayIndex>(bytes, [&](auto root) -> Status {
    RETURN_IF_ERROR(CheckVersion(root.getVersion()));
    ASSIGN_OR_RETURN(row.view, ReadView(root.getView()));
    for (const auto from : root.getPoints()) {
      RelayPoint& point = row.points.emplace_back();
      point.record = Seq(from.getRecord());
      for (const auto end : from.getEnds()) {
        point.ends.push_back({StreamId::FromValue(end.getStream()), Seq(end.getLast()),
                              core::WriterEpoch(end.getEpoch()), Seq(end.getByOthers())});
      }
    }
    return row.points.empty() ? Status::Corrupt("it has no position") : Status();
  });
  RETURN_IF_ERROR(read);
  return row;
}

}  // namespace homeport::replicator
