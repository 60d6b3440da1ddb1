#include "daemon/node/registrar.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "core/io/clock.h"
#include "core/io/files.h"
#include "core/io/log.h"
#include "daemon/coordination/region_coordination.h"

namespace homeport::router {

using core::Result;
using core::Status;
using core::WriterEpoch;
using replicator::RegionRecord;
using namespace std::chrono_literals;

namespace {

constexpr core::Duration kReadEvery = 200ms;
constexpr core::Duration kReserveAgainAfter = 30s;
// A new block is reserved early, so that promotions go on while the global store is down.
constexpr uint64_t kEpochsLeftMin = 1 << 14;

}  // namespace

quorum_queue::Grant GrantOf(const RegionRecord& record) {
  return {quorum_queue::MakeEpoch(record.grants.counter, core::RandomBits()), record.grants.groups};
}

Status AddEpochBlock(core::Context& context, const core::ClusterConfig& config,
                     const core::RegionConfig& region, RecordStore* store, WriterEpoch seen,
                     bool is_for_tail) {
  ASSIGN_OR_RETURN(const std::optional<RegionRecord> known, store->Read());
  if (!known) return Status::Unavailable("the regional store has no record of the region");
  const uint64_t above = std::max(
      {known->grants.counter, known->grants.reserved_through, replicator::CounterOf(seen)});
  ASSIGN_OR_RETURN(const EpochBlock block,
                   ReserveEpochBlock(context, config, region, above, is_for_tail));
  return store
      ->Change([&](RegionRecord record) -> Result<RegionRecord> {
        if (record.grants.reserved_through >= block.last)
          return record;  // Another node was faster.
        record.grants.counter = std::max(record.grants.counter, block.first - 1);
        record.grants.reserved_through = block.last;
        return record;
      })
      .status();
}

Result<RegionRecord> TakeGrantAbove(core::Context& context, const core::ClusterConfig& config,
                                    const core::RegionConfig& region, RecordStore* store,
                                    WriterEpoch seen) {
  bool needs_block = false;
  const auto take = [&](RegionRecord record) {
    // Without a block, only `region failover` can have used an epoch that the record has not given.
    const bool is_closed = config.coordination.kind != core::CoordinationKind::kNone &&
                           record.grants.reserved_through == 0 &&
                           replicator::CounterOf(seen) > record.grants.counter;
    Result<RegionRecord> taken = is_closed
                                     ? Status::Unavailable("the region has no block of epochs")
                                     : replicator::WithGrantAbove(std::move(record), seen);
    needs_block = !taken.ok();
    return taken;
  };
  Result<RegionRecord> taken = store->Change(take);
  if (!needs_block) return taken;
  RETURN_IF_ERROR(AddEpochBlock(context, config, region, store, seen, false));
  return store->Change(take);
}

Registrar::Registrar(core::Context& context, const core::ClusterConfig& config,
                     const core::RegionConfig& region, std::unique_ptr<RecordStore> store,
                     std::function<void()> wake)
    : context_(context),
      config_(config),
      region_(region),
      store_(std::move(store)),
      wake_(std::move(wake)),
      thread_([this] { Run(); }) {}

Registrar::~Registrar() {
  {
    const std::lock_guard lock(mutex_);
    stop_ = true;
  }
  changed_.notify_one();
  thread_.join();
}

void Registrar::Want(std::optional<WriterEpoch> grant_above,
                     std::optional<replicator::CopyId> unlist) {
  {
    const std::lock_guard lock(mutex_);
    unlist_ = unlist;
    if (unlist) counted_nodes_ = taken_nodes_;
    if (std::exchange(grant_above_, grant_above) == grant_above) return;
  }
  changed_.notify_one();
}

void Registrar::Publish(const RegionRecord& record) {
  {
    const std::lock_guard lock(mutex_);
    if (record.version <= version_) return;
    version_ = record.version;
    if (!news_) news_.emplace();
    news_->record = record;
  }
  wake_();
}

std::optional<Registrar::News> Registrar::Take() {
  const std::lock_guard lock(mutex_);
  if (news_ && news_->record) taken_nodes_ = news_->record->nodes;
  return std::exchange(news_, std::nullopt);
}

Status Registrar::trouble() const {
  const std::lock_guard lock(mutex_);
  return trouble_;
}

void Registrar::Run() {
  std::unique_lock lock(mutex_);
  const auto wants_grant = [this] { return grant_above_ && *grant_above_ >= granted_; };
  while (!stop_) {
    const auto grant_above = wants_grant() ? grant_above_ : std::nullopt;
    const auto unlist = std::exchange(unlist_, std::nullopt);
    const auto counted = std::exchange(counted_nodes_, {});
    lock.unlock();
    const Status done = Work(grant_above, unlist, counted);
    lock.lock();
    if (done.message() != trouble_.message()) {
      const auto log = done.ok() ? core::LogInfo : core::LogWarn;
      log(done.ok() ? "regional_store_ok" : "regional_store_failed",
          {{"region", region_.name}, {"why", done.message()}});
    }
    trouble_ = done;
    if (done.code() == core::Code::kFenced) {
      if (!news_) news_.emplace();
      news_->failed_over = done;
      wake_();
    }
    changed_.wait_for(lock, kReadEvery, [&] { return stop_ || (done.ok() && wants_grant()); });
  }
}

Status Registrar::Work(std::optional<WriterEpoch> grant_above,
                       std::optional<replicator::CopyId> unlist,
                       const std::vector<replicator::NodeEntry>& counted) {
  if (grant_above) {
    ASSIGN_OR_RETURN(const RegionRecord record,
                     TakeGrantAbove(context_, config_, region_, store_.get(), *grant_above));
    Publish(record);
    {
      const std::lock_guard lock(mutex_);
      if (!news_) news_.emplace();
      const quorum_queue::Grant grant = GrantOf(record);
      granted_ = grant.epoch;
      news_->grant = grant;
    }
    wake_();
    return {};
  }
  if (unlist) {
    bool is_outdated = false;
    const auto give_up = [&](RegionRecord before) -> Result<RegionRecord> {
      is_outdated = before.nodes != counted;
      if (is_outdated) return before;
      return replicator::WithoutCopy(std::move(before), *unlist);
    };
    ASSIGN_OR_RETURN(const RegionRecord record, store_->Change(give_up));
    Publish(record);
    if (is_outdated) return {};
    core::LogWarn(
        "node_unlisted",
        {{"region", region_.name},
         {"why", "it has been down or behind for too long, and will be rebuilt when it returns"}});
    return {};
  }
  ASSIGN_OR_RETURN(const std::optional<RegionRecord> record, store_->Read());
  if (!record)
    return Status::Unavailable(
        "the regional store has lost the region's record; restore the store");
  Publish(*record);
  const bool runs_low = record->grants.counter + kEpochsLeftMin > record->grants.reserved_through;
  if (!runs_low || config_.coordination.kind == core::CoordinationKind::kNone ||
      core::SteadyNow() < reserve_at_) {
    return {};
  }
  reserve_at_ = core::SteadyNow() + kReserveAgainAfter;
  return AddEpochBlock(context_, config_, region_, store_.get(), {}, false);
}

}  // namespace homeport::router
