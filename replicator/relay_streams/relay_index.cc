#include "replicator/relay_streams/relay_index.h"

#include <algorithm>
#include <utility>

#include "core/check.h"
#include "core/messaging/entries/entry.h"
#include "core/messaging/model/keys.h"
#include "replicator/replayer.h"

namespace homeport::replicator {
namespace {

constexpr size_t kPointsMax = 128;

// Removes the inner point whose neighbours are closest to each other.
void Thin(std::vector<RelayPoint>* points) {
  const auto gap = [&](size_t at) { return (*points)[at + 1].record - (*points)[at - 1].record; };
  size_t best = 1;
  for (size_t at = 2; at + 1 < points->size(); ++at) {
    if (gap(at) < gap(best)) best = at;
  }
  points->erase(points->begin() + static_cast<ptrdiff_t>(best));
}

}  // namespace

RelayIndex::RelayIndex(ShardId shard, core::Store* store) : shard_(shard), store_(store) {
  RelayIndexRow row{{RelayPoint()}, {}};
  if (const auto bytes = store->Get(core::RelayIndexKey(shard))) {
    core::Result<RelayIndexRow> stored = DecodeRelayIndexRow(*bytes);
    CHECK(stored.ok(), "only RelayIndex writes this row", stored.status());
    row = std::move(stored).value();
  }
  points_ = std::move(row.points);
  head_ = {points_.back(), std::make_shared<const FailoverView>(std::move(row.view))};
  applied_ = head_;
}

void RelayIndex::Add(const RelayRecord& record) {
  ++head_.point.record;
  if (const auto* view = std::get_if<FailoverView>(&record)) {
    head_.view = std::make_shared<const FailoverView>(*view);
  } else if (const auto* relayed = std::get_if<Relayed>(&record)) {
    std::vector<RelayEnd>& ends = head_.point.ends;
    auto end = std::ranges::find(ends, relayed->stream, &RelayEnd::stream);
    if (end == ends.end()) end = ends.insert(end, {relayed->stream, Seq(0)});
    ExtendEnd(relayed->run, &*end);
  }
}

bool RelayIndex::IsApplied(const RelayPoint& point) const {
  return std::ranges::all_of(point.ends, [&](const RelayEnd& end) {
    return core::AppliedSeq(*store_, end.stream) >= end.last;
  });
}

void RelayIndex::LookAtStore() {
  if (applied() == head_.point.record) return;
  if (IsApplied(head_.point)) {
    applied_ = head_;
    awaited_.reset();
  } else if (!awaited_) {
    awaited_ = head_;
  } else if (IsApplied(awaited_->point)) {
    applied_ = std::exchange(*awaited_, head_);
  }
}

Seq RelayIndex::Save() {
  if (applied() == saved()) return saved();
  std::vector<RelayPoint> points = points_;
  points.push_back(applied_.point);
  if (points.size() > kPointsMax) Thin(&points);
  core::WriteBatch batch;
  batch.Put(core::RelayIndexKey(shard_), EncodeRelayIndexRow(points, *applied_.view));
  if (store_->Write(batch).ok()) points_ = std::move(points);
  CheckInvariants();
  return saved();
}

void RelayIndex::SetTrimmed(Seq trimmed) {
  trimmed_ = std::max(trimmed_, trimmed);
  while (points_.size() > 1 && points_[1].record <= trimmed_) points_.erase(points_.begin());
}

Seq RelayIndex::TrimPoint(Seq limit, const std::map<StreamId, Seq>& released) const {
  const auto is_released = [&](const RelayEnd& end) {
    const auto through = released.find(end.stream);
    return through != released.end() && through->second >= end.last;
  };
  Seq trim;
  for (const RelayPoint& point : points_) {
    if (point.record > limit || !std::ranges::all_of(point.ends, is_released)) break;
    trim = point.record;
  }
  return trim;
}

Seq RelayIndex::FirstRecordFor(StreamId stream, Seq seq) const {
  Seq before = trimmed_;
  for (const RelayPoint& point : points_) {
    if (point.EndOf(stream).last >= seq) break;
    before = std::max(before, point.record);
  }
  return before + 1;
}

void RelayIndex::CheckInvariants() const {
  CHECK(!points_.empty() && std::ranges::is_sorted(points_, {}, &RelayPoint::record),
        "the points ascend", shard_);
  CHECK(IsApplied(points_.back()), "only an applied position is saved", shard_, saved());
}

}  // namespace homeport::replicator
