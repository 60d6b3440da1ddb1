#include "daemon/bootstrap/bootstrap.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <filesystem>
#include <limits>
#include <memory>
#include <mutex>
#include <utility>

#include "coordination/backends/blocking.h"
#include "coordination/registry/registry.h"
#include "coordination/registry/takeover_registry.h"
#include "core/io/clock.h"
#include "core/io/directories.h"
#include "core/io/files.h"
#include "core/io/log.h"
#include "core/messaging/failover/region_snapshot.h"
#include "core/os/http.h"
#include "core/os/rocks_store.h"
#include "daemon/bootstrap/snapshot_wire.h"
#include "router/wire/sealed_identity.h"
#include "router/wire/wire.h"

namespace homeport::router {

using core::Duration;
using core::Instant;
using core::Result;
using core::Status;
using core::SteadyNow;

namespace {

constexpr uint64_t kHelloBytesMax = 1 << 20;
constexpr Duration kAskedEvery = std::chrono::seconds(1);      // who knows this region
constexpr Duration kAnsweredWithin = std::chrono::seconds(3);  // then asked again
constexpr Duration kStoreTimeout = std::chrono::seconds(2);
constexpr int kTriesToGiveBack = 2;
constexpr int kTriesPerNode = 20;
constexpr Duration kTriedAgainAfter = std::chrono::seconds(1);
constexpr Duration kStopLookedAtEvery = std::chrono::milliseconds(50);
constexpr double kBytesPerSecondMax = 32 << 20;
constexpr uint64_t kMemtableBytes = 16 << 20;  // what a crash costs

std::string MarkFile(const std::string& dir) {
  return dir + "/BOOTSTRAP";
}

enum class Phase : uint8_t { kAsked, kPulling, kInstalled };
constexpr std::string_view kPhaseNames[] = {"asked", "pulling", "installed"};

// "pulling sh 1f00c0ffee00beef"
struct Mark {
  Phase phase = Phase::kAsked;
  std::string from;
  uint64_t snapshot = 0;
};

Status WriteMark(const std::string& dir, const Mark& mark) {
  return core::WriteFileAtomically(
      MarkFile(dir), fmt::format("{} {} {:016x}\n", kPhaseNames[static_cast<size_t>(mark.phase)],
                                 mark.from, mark.snapshot));
}

Result<Mark> ReadMark(const std::string& dir) {
  ASSIGN_OR_RETURN(const std::string text, core::ReadFile(MarkFile(dir)));
  char phase[16] = {};
  char from[32] = {};
  unsigned long long snapshot = 0;
  const int fields = std::sscanf(text.c_str(), "%15s %31s %llx", phase, from, &snapshot);
  const auto* const name = std::find(std::begin(kPhaseNames), std::end(kPhaseNames), phase);
  if (fields < 2 || name == std::end(kPhaseNames)) {
    return Status::Corrupt(
        fmt::format("{} cannot be read; if the region has no users, remove {}/store and write this "
                    "line into the file: asked REGION",
                    MarkFile(dir), dir));
  }
  return Mark{static_cast<Phase>(name - std::begin(kPhaseNames)), from, snapshot};
}

// For the HTTP thread.
class Progress {
 public:
  explicit Progress(std::function<void(const std::string&)> tell) : tell_(std::move(tell)) {}
  void Tell(std::string text) {
    if (tell_) tell_(text);
    std::lock_guard lock(mutex_);
    text_ = std::move(text);
  }
  core::Health Ready() const {
    std::lock_guard lock(mutex_);
    return {false, fmt::format("{}: {}", kBootstrapWord, text_)};
  }

 private:
  const std::function<void(const std::string&)> tell_;
  mutable std::mutex mutex_;
  std::string text_ = "begins";
};

class Bootstrapper {
 public:
  Bootstrapper(core::Context& context, const core::ClusterConfig& config,
               const core::RegionConfig& region, const std::atomic<bool>& stop,
               std::function<void(const std::string&)> tell)
      : context_(context),
        config_(config),
        region_(region),
        stop_(stop),
        dir_(config.DirectoryOf(region)),
        progress_(std::move(tell)) {}

  Status Run();

 private:
  std::vector<std::string> GatewaysOf(const core::RegionConfig& region) const;
  Status ConnectToSource();
  Status AwaitMembership();
  Status TakeHello(const core::RegionConfig& of, core::DealerSocket* socket, bool* knows) const;
  core::Takeovers KnownTakeovers();
  Status Begin();
  Status Pull();
  Status PullPages(core::RocksStore* store);
  Status Join();
  Status Install();
  Result<SnapshotAnswer> Ask(SnapshotAsk ask, int tries_max = std::numeric_limits<int>::max());
  bool Pause(Duration duration) const;
  Status Stopped() const { return Status::Unavailable("stopped"); }
  // An empty `store` that the operator provided may be a volume, so the rows go straight into it.
  std::string NewStore() const {
    const bool is_provided = core::Exists(dir_ + "/store") && !core::Exists(dir_ + "/store.new");
    return dir_ + (is_provided ? "/store" : "/store.new");
  }

  core::Context& context_;
  const core::ClusterConfig& config_;
  const core::RegionConfig& region_;
  const std::atomic<bool>& stop_;
  const std::string dir_;
  Progress progress_;
  Mark mark_;
  std::vector<std::string> sources_;  // The gateways of the source region; it asks the first.
  std::unique_ptr<core::DealerSocket> source_;
  uint64_t asked_ = 0;
};

Status Bootstrapper::Run() {
  ASSIGN_OR_RETURN(const auto lock, core::DirectoryLock::Take(dir_));
  ASSIGN_OR_RETURN(mark_, ReadMark(dir_));
  const core::RegionConfig* from = config_.FindRegion(mark_.from);
  if (from == nullptr || from == &region_) {
    return Status::BadRequest(fmt::format("{} names the region {}: expected another region of {}",
                                          MarkFile(dir_), mark_.from, config_.file));
  }
  ASSIGN_OR_RETURN(const auto http,
                   core::HttpServer::Start(
                       region_.ListenHttp(), std::make_shared<prometheus::Registry>(),
                       [] { return core::Health{}; }, [this] { return progress_.Ready(); }));
  sources_ = GatewaysOf(*from);
  RETURN_IF_ERROR(ConnectToSource());
  if (mark_.phase == Phase::kAsked) {
    RETURN_IF_ERROR(AwaitMembership());
    RETURN_IF_ERROR(Begin());
  }
  if (mark_.phase == Phase::kPulling) RETURN_IF_ERROR(Pull());
  return Install();
}

std::vector<std::string> Bootstrapper::GatewaysOf(const core::RegionConfig& region) const {
  if (region.nodes.empty()) return {config_.SeenFrom(region_.name, region.gateway)};
  return config_.NodesSeenFrom(region_.name, region);
}

Status Bootstrapper::ConnectToSource() {
  ASSIGN_OR_RETURN(
      source_, core::DealerSocket::Connect(
                   context_, sources_.front(), kSnapshotRowsBytesMax, core::WhenDown::kDrop,
                   NewSealedId(core::SnapshotKey::FromSecret(config_.secret), SealedRole::kOperator,
                               core::RandomBits())));
  return {};
}

// False when it is to stop.
bool Bootstrapper::Pause(Duration duration) const {
  const Instant until = SteadyNow() + duration;
  while (!stop_ && SteadyNow() < until) {
    const Duration left = std::min(until - SteadyNow(), kStopLookedAtEvery);
    core::Poller().Wait(std::chrono::duration_cast<std::chrono::microseconds>(left).count() + 1);
  }
  return !stop_;
}

// ---- before the snapshot: from then on nobody trims what this region lacks

Status Bootstrapper::AwaitMembership() {
  struct Other {
    const core::RegionConfig* region;
    std::unique_ptr<core::DealerSocket> socket;
    bool knows = false;
  };
  std::vector<Other> others;
  for (const core::RegionConfig& one : config_.regions) {
    if (one.incarnation == region_.incarnation) continue;
    // Any node of a region may be the one that trims, so each must know.
    for (const std::string& endpoint : GatewaysOf(one)) {
      ASSIGN_OR_RETURN(auto socket, core::DealerSocket::Connect(context_, endpoint, kHelloBytesMax,
                                                                core::WhenDown::kDrop));
      others.push_back({&one, std::move(socket)});
    }
  }
  while (true) {
    // The dead trim nothing.
    const core::Takeovers takeovers = KnownTakeovers();
    std::string waits_for;
    size_t left = 0;
    const core::RegionConfig* named = nullptr;
    for (Other& other : others) {
      RETURN_IF_ERROR(TakeHello(*other.region, other.socket.get(), &other.knows));
      if (other.knows || takeovers.IsDead(other.region->incarnation)) continue;
      if (std::exchange(named, other.region) != other.region)
        waits_for += (left++ == 0 ? "" : ", ") + other.region->name;
      other.socket->Send({core::SharedBytes(EncodeRequest(++asked_, HelloRequest{}))});
    }
    if (waits_for.empty()) return {};
    progress_.Tell(
        fmt::format("waiting until {} {} this region; a daemon learns of {} from `homeport "
                    "region add`, or when it is restarted with that region in its cluster.toml",
                    waits_for, left == 1 ? "knows" : "know", region_.name));
    if (!Pause(kAskedEvery)) return Stopped();
  }
}

// None when the store does not say.
core::Takeovers Bootstrapper::KnownTakeovers() {
  if (config_.coordination.kind == core::CoordinationKind::kNone) return {};
  auto client = coordination::OpenCoordination(context_, config_);
  if (!client.ok()) return {};
  const auto rows =
      coordination::BlockingStore(std::move(client).value())
          .AskFor<coordination::Rows>(coordination::Get{std::string(coordination::kTakeoversKey)},
                                      kStoreTimeout);
  if (!rows.ok() || rows->rows.empty()) return {};
  auto record = coordination::DecodeTakeoverRecord(rows->rows[0].value);
  return record.ok() ? std::move(record->state.committed) : core::Takeovers();
}

Status Bootstrapper::TakeHello(const core::RegionConfig& of, core::DealerSocket* socket,
                               bool* knows) const {
  core::Frames frames;
  while (socket->Receive(&frames)) {
    if (frames.size() != 1) continue;
    const Result<Response> response = DecodeResponse(frames[0].view());
    const auto* hello = response.ok() ? std::get_if<HelloAnswer>(&response->body) : nullptr;
    if (hello == nullptr) continue;
    if (hello->cluster != config_.cluster || hello->shards != config_.shards ||
        hello->incarnation != of.incarnation) {
      return Status::BadRequest(fmt::format(
          "the gateway at {} belongs to cluster {}, region {}; expected {} of cluster {}",
          of.gateway, hello->cluster, hello->region, of.name, config_.cluster));
    }
    *knows = std::any_of(
        hello->regions.begin(), hello->regions.end(),
        [&](const GatewayAddress& known) { return known.incarnation == region_.incarnation; });
  }
  return {};
}

// ---- the snapshot

Status Bootstrapper::Begin() {
  ASSIGN_OR_RETURN(const auto file, core::FindAnyFile(dir_ + "/store"));
  if (file && mark_.phase == Phase::kAsked) {
    return Status::BadRequest(
        fmt::format("{0}/store already exists, and only a region without a row store can bootstrap "
                    "from a snapshot. If the region has no users, remove it; otherwise remove {1}",
                    dir_, MarkFile(dir_)));
  }
  std::error_code failed;
  std::filesystem::remove_all(dir_ + "/store.new", failed);
  if (failed) {
    return Status::Io(fmt::format("cannot remove {}/store.new: {}", dir_, failed.message()));
  }
  RETURN_IF_ERROR(core::RemoveFiles(dir_ + "/store"));
  mark_.phase = Phase::kPulling;
  mark_.snapshot = core::RandomBits() | 1;
  return WriteMark(dir_, mark_);
}

Status Bootstrapper::Pull() {
  while (true) {
    RETURN_IF_ERROR(core::MakeDirectories(NewStore()));
    ASSIGN_OR_RETURN(auto store, core::RocksStore::Open(NewStore(), kMemtableBytes));
    const Status pulled = PullPages(store.get());
    if (pulled.code() == core::Code::kRefused) {
      core::LogWarn("snapshot_gone", {{"from", mark_.from}, {"why", pulled.message()}});
      store.reset();
      RETURN_IF_ERROR(Begin());
      continue;
    }
    RETURN_IF_ERROR(pulled);
    RETURN_IF_ERROR(core::FinishSnapshot(config_.shards,
                                         config_.FindRegion(mark_.from)->incarnation,
                                         region_.incarnation, store.get()));
    RETURN_IF_ERROR(store->Flush());
    break;
  }
  mark_.phase = Phase::kInstalled;
  return WriteMark(dir_, mark_);
}

Status Bootstrapper::PullPages(core::RocksStore* store) {
  progress_.Tell(fmt::format("{} is creating a snapshot", mark_.from));
  std::string after = core::InstalledThrough(*store);
  // One that was begun must be the same one.
  if (after.empty()) RETURN_IF_ERROR(Ask({0, mark_.snapshot, MakeSnapshot{}}).status());
  const Instant begun = SteadyNow();
  uint64_t rows = 0;
  uint64_t bytes = 0;
  while (true) {
    ASSIGN_OR_RETURN(const SnapshotAnswer page,
                     Ask({0, mark_.snapshot, SnapshotRowsAfter{std::move(after)}}));
    RETURN_IF_ERROR(core::InstallSnapshotPage(page.rows, store));
    rows += page.count;
    bytes += page.rows.size();
    progress_.Tell(fmt::format("{} of about {} rows from {}", rows, std::max(rows, page.rows_about),
                               mark_.from));
    if (page.is_last) break;
    after = core::InstalledThrough(*store);
    const auto due = std::chrono::duration<double>(static_cast<double>(bytes) / kBytesPerSecondMax);
    const Duration early = std::chrono::duration_cast<Duration>(due) - (SteadyNow() - begun);
    if (early > Duration(0) ? !Pause(early) : stop_.load()) return Stopped();
  }
  core::LogInfo(
      "snapshot_pulled",
      {{"from", mark_.from}, {"rows", std::to_string(rows)}, {"bytes", std::to_string(bytes)}});
  return {};
}

// Asks until it is answered; what is damaged or does not go now, again.
Result<SnapshotAnswer> Bootstrapper::Ask(SnapshotAsk ask, int tries_max) {
  ask.number = ++asked_;
  for (int tries = 0; !stop_ && tries < tries_max; ++tries) {
    // Another node does not have the snapshot, and says so. The bootstrap then starts over there.
    if (sources_.size() > 1 && tries > 0 && tries % kTriesPerNode == 0) {
      std::rotate(sources_.begin(), sources_.begin() + 1, sources_.end());
      RETURN_IF_ERROR(ConnectToSource());
    }
    core::Poller poller;
    poller.Add(source_->pollable());
    source_->Send({core::SharedBytes(std::string(kSnapshotFrame)),
                   core::SharedBytes(EncodeSnapshotAsk(ask))});
    const Instant until = SteadyNow() + kAnsweredWithin;
    while (!stop_ && SteadyNow() < until) {
      poller.Wait(
          std::chrono::duration_cast<std::chrono::microseconds>(kStopLookedAtEvery).count());
      core::Frames frames;
      if (!source_->Receive(&frames) || frames.size() != 1) continue;
      Result<SnapshotAnswer> answer = DecodeSnapshotAnswer(frames[0].view());
      if (answer.ok() && answer->number != ask.number) continue;
      const Status why = answer.ok() ? answer->status : answer.status();
      if (why.ok()) return answer;
      if (why.code() == core::Code::kRefused) return why;
      core::LogWarn("snapshot_not_given", {{"from", mark_.from}, {"why", why.ToString()}});
      progress_.Tell(fmt::format("{} provides no snapshot: {}", mark_.from, why.message()));
      if (!Pause(kTriedAgainAfter)) return Stopped();
      break;
    }
  }
  return stop_ ? Stopped() : Status::Unavailable(mark_.from + " does not respond");
}

// From now on it takes part in takeovers: so not before it has all that it would answer for, and
// not without the store's word.
Status Bootstrapper::Join() {
  if (config_.coordination.kind == core::CoordinationKind::kNone) return {};
  while (true) {
    auto client = coordination::OpenCoordination(context_, config_);
    Status joined = client.status();
    if (client.ok()) {
      coordination::BlockingStore store(std::move(client).value());
      coordination::RegisterIncarnation join(
          {region_.incarnation, region_.name, coordination::IncarnationState::kLive,
           core::WallNow()},
          coordination::NewToken());
      joined = store.Run(join, kStoreTimeout);
      if (joined.ok() || join.must_not_serve()) return joined;
    }
    progress_.Tell("waiting for the coordination store: " + joined.message());
    if (!Pause(kTriedAgainAfter)) return Stopped();
  }
}

Status Bootstrapper::Install() {
  if (core::Exists(dir_ + "/store.new")) {
    std::error_code failed;
    std::filesystem::rename(NewStore(), dir_ + "/store", failed);
    if (failed) {
      return Status::Io(
          fmt::format("cannot rename {} to {}/store: {}", NewStore(), dir_, failed.message()));
    }
    RETURN_IF_ERROR(core::SyncDirectory(dir_));
  }
  RETURN_IF_ERROR(Join());
  // If that is not heard, the snapshot goes after its time.
  (void)Ask({0, mark_.snapshot, SnapshotTaken{}}, kTriesToGiveBack).ok();
  if (::unlink(MarkFile(dir_).c_str()) != 0) {
    return Status::Io(fmt::format("cannot remove {}", MarkFile(dir_)));
  }
  return core::SyncDirectory(dir_);
}

}  // namespace

Status AskForBootstrap(const std::string& dir, const std::string& from) {
  return WriteMark(dir, {Phase::kAsked, from, 0});
}

bool IsBootstrapping(const std::string& dir) {
  return core::Exists(MarkFile(dir));
}

Status Bootstrap(core::Context& context, const core::ClusterConfig& config,
                 const core::RegionConfig& region, const std::atomic<bool>& stop,
                 std::function<void(const std::string&)> tell) {
  if (!IsBootstrapping(config.DirectoryOf(region))) return {};
  return Bootstrapper(context, config, region, stop, std::move(tell)).Run();
}

}  // namespace homeport::router
