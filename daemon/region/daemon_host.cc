// The host of a region that is one daemon. It is the primary of every shard until it exits.
#include <fmt/format.h>

#include <utility>

#include "daemon/region/host_loop.h"
#include "router/wire/client_peers.h"

namespace homeport::router {

using core::Instant;
using core::Status;

namespace {

class DaemonHost final : public HostLoop {
 public:
  DaemonHost(core::Context& context, HostParts parts)
      : HostLoop(context, std::move(parts)),
        region_(RegionOptionsOf(config_, self_.incarnation), &rows_, std::move(directory_.grants),
                directory_.relay->ends_at_open()),
        daemon_loop_(this) {
    loop_ = &daemon_loop_;
  }

  Status Start(core::Context& context) {
    RETURN_IF_ERROR(groups_.Begin(directory_.keeper_grant, directory_.grant_store->last_group()));
    RETURN_IF_ERROR(Listen(context, kRequestBytesMax));
    quorum_queue::QueueKeeperOptions options = KeeperOptionsOf(config_, self_);
    options.grant = directory_.keeper_grant;
    options.grants = directory_.grant_store.get();  // From here on only the keeper uses it.
    options.on_news = [this] {
      keeper_has_news_ = true;
      wakeup_->Wake();
    };
    options.registry = registry_;
    ASSIGN_OR_RETURN(keeper_, quorum_queue::QueueKeeper::Start(context, std::move(options)));
    return {};
  }

 private:
  class DaemonLoop final : public RegionLoop {
   public:
    explicit DaemonLoop(DaemonHost* host)
        : RegionLoop(host->OptionsOfGateway(), &host->rows_, host), host_(host) {}

   private:
    void Step(Instant now, replicator::RegionEvent event) override {
      host_->region_.Step(now, std::move(event), &effects_);
    }
    std::optional<Instant> MachineDeadline() const override {
      return host_->region_.NextDeadline();
    }
    void ReadRelay(Instant, const GatewayOutput::RelayRead& wanted) override {
      host_->ReadRelayLog(wanted);
    }
    bool ready() const override { return host_->region_.ready(); }
    replicator::RegionStatus Status() const override { return host_->region_.Status(); }

    DaemonHost* const host_;
  };

  void SeeTakeovers(Instant now, core::TakeoverState state) override {
    loop_->Step(now, replicator::TakeoverStateKnown{std::move(state)});
  }
  const replicator::RegionStats& Stats() const override { return region_.stats(); }
  bool IsReady(const replicator::RegionStatus&) const override { return region_.ready(); }

  void BeginTurn(Instant now) override {
    fence_->Turn();
    if (auto grant = groups_.TakeDue(now)) loop_->Step(now, replicator::Regrant{std::move(*grant)});
  }
  void Receive(Instant now, const core::PeerId& from, core::Frames* frames) override {
    // A request is one frame. Anything else is as malformed as no bytes at all.
    const std::optional<ClientPeer> peer = ClientPeerOf(from);
    const bool is_sound = peer && frames->size() == 1;
    loop_->gateway().Receive(now, peer.value_or(ClientPeer()), clients_->caller().get(),
                             is_sound ? frames->front().view() : "", loop_->output());
  }
  core::Health Look(Instant, const replicator::RegionStatus& status, core::Health ready) override {
    keeper_->SetWriters(OpenWritersOf(self_.incarnation, status));
    return ready;
  }

  void Take(Instant now, quorum_queue::Regrouped& news) override {
    Status set = groups_.Changed(now, std::move(news));
    if (set.ok()) set = queues_.SetOwn(groups_.endpoints());
    if (!set.ok()) Stop(std::move(set));
  }
  void CheckMayGoOn(Instant) override { StopIfKnownElsewhere(region_.Status()); }
  Status MarkRegionOver(const std::string& why) override { return MarkOver(directory_.dir, why); }

  replicator::Region region_;
  DaemonLoop daemon_loop_;
};

}  // namespace

core::Result<std::unique_ptr<RegionHost>> RegionHost::Open(core::Context& context,
                                                           RegionHostOptions options) {
  ASSIGN_OR_RETURN(const core::RegionConfig* region, PrepareConfig(&options));
  if (!region->nodes.empty()) {
    return Status::BadRequest(fmt::format(
        "{} gives region {} nodes, so start each of them with --role node --node NUMBER",
        options.config.file, region->name));
  }
  HostParts parts{options.config, options.region, std::make_unique<core::Wakeup>(), {}, {}, {}};
  ASSIGN_OR_RETURN(parts.directory,
                   OpenRegionDirectory(context, options.config, *region,
                                       [wakeup = parts.wakeup.get()] { wakeup->Wake(); }));
  ASSIGN_OR_RETURN(parts.fence, RegionFence::Open(context, options.config, *region));
  ASSIGN_OR_RETURN(parts.takeovers, RegionTakeovers::Open(context, options.config, *region));
  auto host = std::make_unique<DaemonHost>(context, std::move(parts));
  RETURN_IF_ERROR(host->Start(context));
  return core::Result<std::unique_ptr<RegionHost>>(std::move(host));
}

}  // namespace homeport::router
