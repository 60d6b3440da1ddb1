#include "daemon/tail/tail_host.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <memory>
#include <thread>
#include <utility>
#include <variant>
#include <vector>

#include "coordination/backends/blocking.h"
#include "coordination/registry/registry.h"
#include "coordination/registry/takeover_registry.h"
#include "core/io/clock.h"
#include "core/io/files.h"
#include "core/io/log.h"
#include "core/os/http.h"
#include "daemon/health/pulse.h"
#include "daemon/region/region_directory.h"
#include "daemon/tail/trimmed_tail.h"
#include "quorum_queue/client/local_grant_store.h"
#include "quorum_queue/client/queue_writer.h"
#include "quorum_queue/keeper/queue_keeper.h"
#include "quorum_queue/server/identity.h"

namespace homeport::router {

namespace qq = quorum_queue;
using core::Result;
using core::Status;

namespace {

constexpr core::Duration kStoreTimeout = std::chrono::seconds(10);
constexpr core::Duration kOpenWithin = std::chrono::seconds(5);
constexpr std::chrono::milliseconds kLookedAtEvery{100};
constexpr core::Duration kRestatePauseMax = std::chrono::seconds(10);

// Numbers above all that the region, or a command that closed its streams, ever had.
Status ReserveAbove(coordination::BlockingStore& store, const core::RegionConfig& region,
                    qq::LocalGrantStore* grants) {
  coordination::ReserveEpochs reserve(region.incarnation,
                                      std::max(grants->counter(), grants->reserved_through()),
                                      coordination::NewToken());
  RETURN_IF_ERROR(store.Run(reserve, kStoreTimeout));
  return grants->Reserve(reserve.first(), reserve.last());
}

Result<std::unique_ptr<qq::LocalGrantStore>> OpenGrants(coordination::BlockingStore& store,
                                                        const core::ClusterConfig& config,
                                                        const core::RegionConfig& region) {
  const std::string dir = config.DirectoryOf(region);
  ASSIGN_OR_RETURN(auto grants, qq::LocalGrantStore::Open(dir + "/GRANTS", region.incarnation));
  RETURN_IF_ERROR(ReserveAbove(store, region, grants.get()));
  return grants;
}

// A region from an old copy ends before anybody has taken it over.
Result<core::Takeover> DeathOf(coordination::BlockingStore& store,
                               const core::RegionConfig& region) {
  const coordination::Get get{std::string(coordination::kTakeoversKey)};
  ASSIGN_OR_RETURN(const auto found, store.AskFor<coordination::Rows>(get, kStoreTimeout));
  for (const auto& row : found.rows) {
    ASSIGN_OR_RETURN(const auto record, coordination::DecodeTakeoverRecord(row.value));
    if (const auto* death = record.state.committed.DeathOf(region.incarnation)) return *death;
  }
  return Status::Unavailable("the region has not been failed over yet");
}

// A writer counts the groups of its grant; their ids name them elsewhere.
Result<std::vector<qq::QueueClient::Endpoint>> ReplicasOfWriter(
    const core::RegionConfig& region, const std::vector<qq::Group>& groups) {
  ASSIGN_OR_RETURN(auto replicas, EndpointsOf(region, groups));
  for (size_t i = 0; i < replicas.size(); ++i) {
    replicas[i].slot.group = static_cast<uint16_t>(i / 3);
  }
  return replicas;
}

class TailHost {
 public:
  TailHost(core::Context& context, const core::ClusterConfig& config,
           const core::RegionConfig& region, const TailSite& site)
      : context_(context), config_(config), region_(region), site_(site), grants_(site.grants) {}

  Status Run(const std::string& why, const std::atomic<bool>& stop) {
    ASSIGN_OR_RETURN(auto client, coordination::OpenCoordination(context_, config_));
    store_ = std::make_unique<coordination::BlockingStore>(std::move(client));
    ASSIGN_OR_RETURN(const auto http,
                     core::HttpServer::Start(
                         region_.ListenHttp(), registry_, [] { return core::Health{}; },
                         [&] {
                           return core::Health{
                               true,
                               is_given_out_ ? fmt::format("{}; {}", why, kTailIsGivenOut) : why};
                         }));
    RETURN_IF_ERROR(StartKeeper());
    core::LogWarn("region_is_dead", {{"region", region_.name}, {"why", why}});
    while (!stop) {
      if (site_.keep_on) RETURN_IF_ERROR(site_.keep_on());
      for (const qq::KeeperNews& news : keeper_->TakeNews()) {
        if (!std::holds_alternative<qq::Regrouped>(news)) continue;
        return Status::Unavailable(
            "its replica groups have changed, so its streams are being closed again");
      }
      const bool rests = is_given_out_ || pause_left_ > core::Duration(0);
      if (pause_left_ > core::Duration(0)) pause_left_ -= kLookedAtEvery;
      const Status done = rests ? Status() : TakeStep(stop);
      if (!done.ok() && done.message() != trouble_) {
        trouble_ = done.message();
        core::LogWarn("tail_not_closed", {{"region", region_.name}, {"why", trouble_}});
      }
      if (rests || !done.ok()) std::this_thread::sleep_for(kLookedAtEvery);
    }
    return {};
  }

 private:
  // Closes the next stream; when all are, makes up for what they have trimmed.
  Status TakeStep(const std::atomic<bool>& stop) {
    if (closed_.size() < config_.shards) {
      return Close(core::ShardId(static_cast<uint16_t>(closed_.size())));
    }
    ASSIGN_OR_RETURN(const core::Takeover death, DeathOf(*store_, region_));
    Status said = restated_.GoOn(closed_.size(), [&](size_t shard, core::Restated part) {
      return RestateIfTrimmed(context_, config_, site_.dir, closed_[shard], death, part, &restated_,
                              stop);
    });
    if (!said.ok()) {  // a try may read all of the store
      restate_pause_ = std::min(2 * restate_pause_, kRestatePauseMax);
      pause_left_ = restate_pause_;
      return said;
    }
    is_given_out_ = true;
    core::LogInfo("tail_given_out", {{"region", region_.name}});
    return {};
  }

  Status StartKeeper() {
    qq::QueueKeeperOptions options = KeeperOptionsOf(config_, region_);
    ASSIGN_OR_RETURN(options.grant, grants_->TakeGrant());
    options.grants = grants_;
    if (site_.lives != nullptr) options.lives = site_.lives;
    options.registry = registry_;
    options.admitter.shares_store = site_.lives != nullptr;
    ASSIGN_OR_RETURN(keeper_, qq::QueueKeeper::Start(context_, std::move(options)));
    return {};
  }

  Status Close(core::ShardId shard) {
    qq::QueueWriterOptions options;
    options.writer.stream = {region_.incarnation, shard};
    ASSIGN_OR_RETURN(const std::vector<qq::Group> groups, grants_->Groups());
    ASSIGN_OR_RETURN(options.replicas, ReplicasOfWriter(region_, groups));
    options.open_within = kOpenWithin;
    ASSIGN_OR_RETURN(auto writer, qq::QueueWriter::Open(context_, options, grants_));
    closed_.push_back({options.writer.stream, std::move(options.replicas), std::move(writer)});
    return {};
  }

  core::Context& context_;
  const core::ClusterConfig& config_;
  const core::RegionConfig& region_;
  const TailSite& site_;
  const std::shared_ptr<prometheus::Registry> registry_ = std::make_shared<prometheus::Registry>();
  qq::GrantStore* const grants_;
  std::unique_ptr<qq::QueueKeeper> keeper_;
  std::unique_ptr<coordination::BlockingStore> store_;
  std::vector<ClosedStream> closed_;        // by shard
  std::atomic<bool> is_given_out_ = false;  // /readyz reads it
  std::string trouble_;                     // as it was logged last
  RestateProgress restated_;
  core::Duration restate_pause_ = kLookedAtEvery;
  core::Duration pause_left_{0};
};

}  // namespace

Status ServeTail(core::Context& context, const core::ClusterConfig& config,
                 const core::RegionConfig& region, const std::string& why,
                 const std::atomic<bool>& stop) {
  const std::string dir = config.DirectoryOf(region);
  ASSIGN_OR_RETURN(const auto lock, core::DirectoryLock::Take(dir));
  ASSIGN_OR_RETURN(auto client, coordination::OpenCoordination(context, config));
  coordination::BlockingStore store(std::move(client));
  ASSIGN_OR_RETURN(const auto grants, OpenGrants(store, config, region));
  return ServeTail(context, config, region, {dir, grants.get(), nullptr, nullptr}, why, stop);
}

Status ServeTail(core::Context& context, const core::ClusterConfig& config,
                 const core::RegionConfig& region, const TailSite& site, const std::string& why,
                 const std::atomic<bool>& stop) {
  return TailHost(context, config, region, site).Run(why, stop);
}

}  // namespace homeport::router
