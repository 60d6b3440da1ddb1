#include "daemon/upkeep/erasure_compactor.h"

#include "core/io/log.h"
#include "core/messaging/model/chat_rows.h"

namespace homeport::router {

void ErasureCompactor::Look(core::WallMs now) {
  constexpr std::chrono::minutes kRetryAfter{10};
  const std::string compacting = core::UpkeepKey(core::UpkeepRow::kCompacting);
  const std::string erased_at = core::UpkeepKey(core::UpkeepRow::kErasedAt);
  core::WriteBatch batch;
  if (running_.valid()) {
    if (running_.wait_for(core::Duration(0)) != std::future_status::ready) return;
    core::Status done = running_.get();
    batch.Delete(compacting);
    if (done.ok()) done = rows_.Write(batch);
    if (done.ok()) return core::LogInfo("erasure_compacted", {});
    retry_at_ = now + kRetryAfter;
    return core::LogWarn("erasure_not_compacted", {{"why", done.message()}});
  }
  // A time far in the future comes from a wrong clock, and must not postpone the compaction.
  const core::WallMs since(core::ReadNumber(rows_, erased_at));
  const bool is_due = since.count() != 0 && (since <= now - delay_ || since > now + delay_);
  if (now < retry_at_ || (!is_due && !rows_.Get(compacting))) return;
  batch.Delete(erased_at);
  batch.Put(compacting, "");
  if (!rows_.Write(batch).ok() || !rows_.Drain().ok()) return;
  running_ = std::async(std::launch::async, [this] { return store_.CompactAll(&cancel_); });
}

}  // namespace homeport::router
