#include "replicator/applier.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>

#include "core/format.h"
#include "core/messaging/model/keys.h"
#include "core/messaging/model/rows.h"
#include "core/planted.h"

namespace homeport::replicator {
namespace {

constexpr core::Duration kRetryAfter = std::chrono::milliseconds(200);
constexpr core::Duration kLookForCutsAfter = std::chrono::milliseconds(20);

}  // namespace

Applier::Applier(StreamId stream, core::ApplyContext context, core::Store* store,
                 bool waits_for_cuts)
    : stream_(stream),
      context_(context),
      store_(store),
      waits_for_cuts_(waits_for_cuts),
      applied_(core::AppliedSeq(*store, stream)) {}

bool Applier::Apply(Instant now, std::string_view payload, uint64_t log_bytes, Outbox* out) {
  if (corrupt_ || (retry_at_.has_value() && now < *retry_at_)) return false;
  core::WriteBatch batch;
  core::ApplySummary summary;
  const core::Status sound =
      core::ApplyEntry(*store_, context_, stream_, applied_ + 1, payload, &batch, &summary);
  if (!sound.ok()) {
    corrupt_ = true;
    out->Warn("corrupt_entry",
              fmt::format("stream={} seq={} why={}", stream_, applied_ + 1, sound.message()));
    out->Stop(fmt::format("entry {} of stream {} cannot be applied: {}", applied_ + 1, stream_,
                          sound.message()));
    return false;
  }
  if (waits_for_cuts_ && summary.takeover.has_value() && !MayLearn(*summary.takeover)) {
    retry_at_ = now + kLookForCutsAfter;
    return false;
  }
  NoteNeeded(summary.adopted_deps, &batch);
  if (const core::Status written = store_->Write(batch); !written.ok()) {
    Refused(now, written, out);
    return false;
  }
  retry_at_.reset();
  if (!store_error_.empty()) {
    store_error_.clear();
    out->Tell("store_ok", fmt::format("stream={}", stream_));
  }
  applied_ = applied_ + 1;
  if (summary.addresses_others || !summary.moved.empty()) last_awaited_ = applied_;
  if (!summary.pending.empty()) last_for_own_shards_ = applied_;
  if (!payload.empty()) written_at_ = summary.written_at;

  RegionStats& stats = out->stats();
  ++stats.entries_applied;
  stats.rows_applied += summary.rows;
  stats.stale_rows += summary.stale_rows;
  for (core::PendingIntent& intent : summary.pending) out->pending().push_back(std::move(intent));
  for (const core::HomeChange& change : summary.moved) out->moved().push_back(change);
  if (summary.takeover.has_value()) out->takeovers().push_back(std::move(*summary.takeover));
  out->applied().push_back(
      {stream_, applied_, log_bytes, summary.work, std::move(summary.report), summary.written_at});
  if (!summary.inboxes.empty() || !summary.sequenced.empty()) {
    out->Tell(News{std::move(summary.inboxes), std::move(summary.sequenced), stream_,
                   summary.written_at});
  }
  return true;
}

// After a restart an own entry may be applied before what it rests on. That goes into the store
// with the entry: the process may end again, and the next one does not see this entry any more.
void Applier::NoteNeeded(const std::vector<core::Position>& deps, core::WriteBatch* batch) const {
  std::map<StreamId, Seq> highest;
  for (const auto& [stream, seq] : deps) highest[stream] = std::max(highest[stream], seq);
  for (const auto& [stream, seq] : highest) {
    if (seq <= core::AppliedSeq(*store_, stream)) continue;
    std::string key = core::NeededKey(stream_.shard(), stream);
    if (seq.value() <= core::ReadNumber(*store_, key)) continue;
    batch->Put(key, core::EncodeNumber(seq.value()));
  }
}

bool Applier::MayLearn(const core::Takeover& takeover) const {
  const uint32_t known = context_.takeovers->count();
  if (takeover.number <= known || takeover.Kills(context_.self)) return true;
  if (HOMEPORT_PLANTED("failover-before-cuts")) return true;
  return takeover.number == known + 1 &&
         std::ranges::all_of(takeover.cuts, [&](const core::Cut& cut) {
           return core::AppliedSeq(*store_, cut.stream) >= cut.last;
         });
}

void Applier::Refused(Instant now, const core::Status& status, Outbox* out) {
  if (store_error_.empty()) {
    out->Warn("store_full",
              fmt::format("stream={} seq={} why={}", stream_, applied_ + 1, status.message()));
  }
  retry_at_ = now + kRetryAfter;
  store_error_ = status.message().empty() ? status.ToString() : status.message();
}

}  // namespace homeport::replicator
