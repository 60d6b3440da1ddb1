#include "daemon/node/serve_node.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <thread>
#include <utility>

#include "core/config/processes.h"
#include "core/io/clock.h"
#include "core/io/log.h"
#include "core/os/http.h"
#include "daemon/bootstrap/bootstrap.h"
#include "daemon/coordination/region_coordination.h"
#include "daemon/health/pulse.h"
#include "daemon/node/conversion.h"
#include "daemon/node/node_host.h"
#include "daemon/node/node_keeper.h"
#include "daemon/node/rebuild.h"
#include "daemon/node/registrar.h"
#include "daemon/tail/tail_host.h"

namespace homeport::router {

using core::Code;
using core::Result;
using core::Status;
using core::SteadyNow;
using replicator::NodeEntry;
using replicator::NodeNumber;
using replicator::RegionRecord;
using namespace std::chrono_literals;

namespace {

constexpr core::Duration kStoreTimeout = 2s;
constexpr core::Duration kTryAgainAfter = 100ms;
constexpr core::Duration kAskIfFailedOverEvery = 5s;
// The node that serves a tail writes the record this often. Another takes over if it stops.
constexpr core::Duration kTailTouchEvery = 2s;
constexpr core::Duration kTailHostSilence = 15s;

// Serves /readyz, and logs its changes, while the node has no host yet.
class Progress {
 public:
  Status Listen(const core::RegionConfig& region) {
    ASSIGN_OR_RETURN(http_, core::HttpServer::Start(
                                region.ListenHttp(), std::make_shared<prometheus::Registry>(),
                                [] { return core::Health{}; },
                                [this] {
                                  const std::lock_guard lock(mutex_);
                                  return ready_;
                                }));
    return {};
  }
  void Tell(core::Health ready) {
    const std::lock_guard lock(mutex_);
    ready_ = std::move(ready);
  }
  void Wait(const Status& why) {
    if (std::exchange(trouble_, why.message()) != trouble_)
      core::LogWarn("node_waits", {{"why", trouble_}});
    Tell({false, fmt::format("{}: {}", kJoiningWord, trouble_)});
    std::this_thread::sleep_for(kTryAgainAfter);
  }

 private:
  std::string trouble_;
  std::mutex mutex_;
  core::Health ready_ = {false, kJoiningWord};
  std::unique_ptr<core::HttpServer> http_;
};

class NodeProcess {
 public:
  NodeProcess(core::Context& context, const core::ClusterConfig& config,
              const core::RegionConfig& region, const core::NodeConfig& node,
              const std::atomic<bool>& stop)
      : context_(context), config_(config), region_(region), node_(node), stop_(stop) {}

  Status Run() {
    if (node_.number == region_.nodes.front().number) {
      RETURN_IF_ERROR(AwaitFormatting());
      if (stop_) return {};
      const Status begun = Bootstrap(context_, config_, region_, stop_);
      if (stop_ || !begun.ok()) return stop_ ? Status() : begun;
    }
    ASSIGN_OR_RETURN(directory_, NodeDirectory::Open(config_, region_, node_));
    ASSIGN_OR_RETURN(store_, RecordStore::Open(context_, config_, region_, kStoreTimeout));
    Status ended;
    do {
      ended = Serve();
      if (ended.code() != Code::kResync) break;
      core::LogWarn("node_must_be_rebuilt", {{"why", ended.message()}});
      must_rebuild_ = true;
    } while (!stop_);
    if (stop_) return {};
    return ended.code() == Code::kFenced ? ServeTailOrStandBy(ended.message()) : ended;
  }

 private:
  // A host may learn of a new region, and start its first node, before `host setup` has formatted
  // the region's directory. If the node made its own directory then, the region would never begin.
  Status AwaitFormatting() {
    const auto is_formatted = [&] {
      return core::Exists(config_.DirectoryOf(region_) + "/IDENTITY") ||
             core::Exists(config_.DirectoryOf(region_, node_) + "/IDENTITY");
    };
    if (region_.bootstrap_from.empty() || is_formatted()) return {};
    Progress progress;
    RETURN_IF_ERROR(progress.Listen(region_));
    ASSIGN_OR_RETURN(const auto store,
                     RecordStore::Open(context_, config_, region_, kStoreTimeout));
    while (!stop_ && !is_formatted()) {
      // With a record the region has begun, and this node has lost its disk.
      if (const auto record = store->Read(); record.ok() && *record) break;
      progress.Wait(Status::Unavailable("it is waiting for `homeport host setup` on this host"));
    }
    return {};
  }

  Status Serve() {
    NodeHostOptions options{{config_, region_.name}, node_, directory_.get(), {}, {}};
    {
      Progress progress;
      RETURN_IF_ERROR(progress.Listen(region_));
      Status prepared = Prepare(&progress, &options);
      for (; prepared.code() == Code::kUnavailable && !stop_;
           prepared = Prepare(&progress, &options)) {
        progress.Wait(prepared);
      }
      if (stop_ || !prepared.ok()) return prepared;
    }
    ASSIGN_OR_RETURN(const auto host, OpenNodeHost(context_, std::move(options)));
    return host->Run(stop_);
  }

  // Gets the node as far as having a listed copy. Returns kUnavailable if it must be called again.
  Status Prepare(Progress* progress, NodeHostOptions* options) {
    if (const auto why = core::ReadFile(directory_->path() + "/OVER"); why.ok())
      return Status::Fenced(*why);
    if (NeedsConversion(config_, region_, node_)) {
      RETURN_IF_ERROR(Convert(context_, config_, region_, node_, store_.get(), directory_.get()));
      options->is_new = true;
    }
    ASSIGN_OR_RETURN(options->record, KnownRecord());
    if (!options->record.over.empty()) return Status::Fenced(options->record.over);
    ASSIGN_OR_RETURN(options->ids, JoinCoordinationAsNode(context_, config_, region_));
    const NodeEntry* entry = options->record.Find(NodeNumber(node_.number));
    NodeEntry own = EntryOf(node_);
    own.copy = directory_->copy();
    if (must_rebuild_ || entry == nullptr || !own.is_listed() || entry->copy != own.copy) {
      if (entry != nullptr && entry->is_removed)
        return replicator::WithCopy(options->record, own).status();
      const auto tell = [&](const std::string& text) {
        progress->Tell({false, fmt::format("{}: {}", kJoiningWord, text)});
      };
      RETURN_IF_ERROR(
          Rebuild(context_, config_, node_, store_.get(), directory_.get(), stop_, tell));
      must_rebuild_ = false;
      options->is_new = true;
      ASSIGN_OR_RETURN(options->record, KnownRecord());
    } else if (own.is_drained = entry->is_drained; own != *entry) {  // Its addresses have changed.
      ASSIGN_OR_RETURN(options->record, store_->Change([&](RegionRecord record) {
        return replicator::WithNode(std::move(record), own);
      }));
    }
    return {};
  }

  // A node that has run before can follow while the regional store is down.
  Result<RegionRecord> KnownRecord() {
    Result<std::optional<RegionRecord>> stored = store_->Read();
    std::optional<RegionRecord> saved = directory_->SavedRecord();
    if (stored.ok() && saved && (*stored ? (*stored)->version : 0) < saved->version) {
      return Status::Corrupt(fmt::format(
          "the regional store of {} is empty or older than this node's last record, so it could "
          "give an epoch twice. Restore its members as they last were, or fail the region over",
          region_.name));
    }
    if (stored.ok() && *stored) return std::move(**stored);
    if (saved) return std::move(*saved);
    if (!stored.ok()) return stored.status();
    // A region that was failed over before it got nodes is never converted, so no record will come.
    if (SteadyNow() >= ask_if_failed_over_at_) {
      const auto failovers = ReadFailovers(context_, config_);
      if (failovers.ok() && failovers->committed.IsDead(region_.incarnation))
        return Status::Fenced(fmt::format("region {} has been failed over", region_.name));
      ask_if_failed_over_at_ = SteadyNow() + kAskIfFailedOverEvery;
    }
    return Status::Unavailable(
        fmt::format("it is waiting for node {}, which has the region's directory, to start",
                    region_.nodes.front().number));
  }

  // ---- After a failover of this region.

  Status ServeTailOrStandBy(const std::string& why) {
    if (NeedsConversion(config_, region_, node_))
      return ServeTail(context_, config_, region_, why, stop_);
    std::optional<RegionRecord> claimed;
    {
      Progress progress;
      RETURN_IF_ERROR(progress.Listen(region_));
      while (!stop_ && !claimed) {
        const Result<RegionRecord> record = ClaimTail(why);
        if (record.ok()) claimed = *record;
        progress.Tell({true, fmt::format("{}; {}", why, record.status().message())});
        if (!claimed) std::this_thread::sleep_for(kTryAgainAfter);
      }
    }
    if (!claimed) return {};
    RETURN_IF_ERROR(AddEpochBlock(context_, config_, region_, store_.get(), {}, true));
    ASSIGN_OR_RETURN(const RegionRecord granted, store_->Change([](RegionRecord record) {
      return replicator::WithGrantAbove(std::move(record), {});
    }));
    ASSIGN_OR_RETURN(const auto keeper,
                     KeeperStore::TakeOver(std::move(store_), GrantOf(granted).epoch, nullptr, {}));
    // One step of serving a tail can scan the whole row store, so another thread writes the record.
    std::atomic<bool> is_replaced = false;
    const std::jthread toucher([&](const std::stop_token& ended) {
      for (core::Instant touch_at; !ended.stop_requested() && !is_replaced;) {
        std::this_thread::sleep_for(kTryAgainAfter);
        if (SteadyNow() < touch_at) continue;
        touch_at = SteadyNow() + kTailTouchEvery;
        is_replaced = keeper->Touch().code() == Code::kFenced;
      }
    });
    const auto keep_on = [&] {
      return is_replaced ? Status::Unavailable("another node serves the tail now") : Status();
    };
    return ServeTail(context_, config_, region_,
                     {directory_->path(), keeper.get(), keeper, keep_on}, why, stop_);
  }

  // One node serves the tail: the first with a listed copy to ask, or another if that one falls
  // silent.
  Result<RegionRecord> ClaimTail(const std::string& why) {
    const NodeNumber self(node_.number);
    return store_->Change([&](RegionRecord record) -> Result<RegionRecord> {
      if (std::exchange(seen_version_, record.version) != record.version) changed_at_ = SteadyNow();
      const NodeEntry* entry = record.Find(self);
      if (entry == nullptr || !entry->is_listed() || entry->copy != directory_->copy()) {
        return Status::Unavailable(
            "this node has no copy of the rows, so another one must serve the tail");
      }
      if (record.tail_host != NodeNumber() && record.tail_host != self &&
          SteadyNow() - changed_at_ < kTailHostSilence) {
        return Status::Unavailable(
            fmt::format("node {} serves the tail", record.tail_host.value()));
      }
      record.tail_host = self;
      if (record.over.empty()) record.over = why;
      return record;
    });
  }

  core::Context& context_;
  const core::ClusterConfig& config_;
  const core::RegionConfig& region_;
  const core::NodeConfig& node_;
  const std::atomic<bool>& stop_;
  std::unique_ptr<NodeDirectory> directory_;
  std::unique_ptr<RecordStore> store_;
  bool must_rebuild_ = false;
  core::Instant ask_if_failed_over_at_;
  uint64_t seen_version_ = 0;
  core::Instant changed_at_;
};

}  // namespace

Status ServeNode(core::Context& context, core::ClusterConfig config, const std::string& region,
                 uint8_t node, const std::atomic<bool>& stop) {
  core::RegionConfig& own = *std::ranges::find(config.regions, region, &core::RegionConfig::name);
  const core::NodeConfig& self = *own.FindNode(node);
  // Whatever listens for the region in this process listens at this node's addresses.
  const core::NodeConfig listening = core::WithListenAddresses(own, self);
  own.gateway_listen = listening.gateway_listen;
  own.http_listen = listening.http_listen;
  own.api_listen = listening.api_listen;
  if (own.api_listen.empty() && !own.api.empty()) {
    if (own.api_url.empty()) own.api_url = "http://" + own.api;
    own.api.clear();
  }
  return NodeProcess(context, config, own, self, stop).Run();
}

}  // namespace homeport::router
