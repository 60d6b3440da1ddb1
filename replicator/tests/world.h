// World: regions with real Regions, Writers, Readers and Replicas, in one deterministic loop with a
// seed.
//
// Messages are delayed, reordered and dropped; replicas and regions crash and lose what they had
// not synced; links between regions are cut; disks fill up; processes stand still; wall clocks
// jump. Clients retry each command until it succeeds.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <random>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/messaging/model/messaging.capnp.h"
#include "core/messaging/query/queries.h"
#include "core/messaging/query/sync.h"
#include "core/store/buffered_store.h"
#include "core/store/memory_store.h"
#include "replicator/region.h"
#include "replicator/tests/fullable_store.h"
#include "replicator/tests/region_driver.h"
#include "replicator/tests/sim_replica.h"
#include "replicator/tests/stream_closer.h"
#include "replicator/tests/witness.h"

namespace homeport::replicator {

using std::chrono::milliseconds;
using std::chrono::seconds;

// A fault of the world itself that the checks must find.
enum class PlantedBug {
  kNone,
  kTrimsOneTooFar,
  kFlushesNothing,
  kTakeoverCursorOneTooFar,  // whoever goes on for the dead takes one entry beyond the cut for read
};

struct WorldOptions {
  uint16_t regions = 3;
  uint16_t shards = 2;
  size_t groups = 1;           // of three replicas, per region
  size_t groups_at_start = 0;  // in the grants, until SetGroups; 0: all
  uint64_t seed = 1;
  uint32_t drop_per_mille = 0;  // while there is chaos
  core::Duration wan_delay_max = milliseconds(80);
  core::Duration store_flush_max = milliseconds(20);
  // What a region writes waits in memory up to here, as in a daemon; 0: each batch is in its store
  // at once, and a crash loses less.
  uint64_t buffered_bytes = 4 << 10;
  core::Duration relay_load = milliseconds(3);  // of one run of the relay log, at the start
  RegionOptions region;                         // limits; who and how many is filled in
  PlantedBug plant = PlantedBug::kNone;
  // Whether the messages between a process and a replica stay in order, as on TCP. Tests of short
  // delays need it, because a reader recovers from reordering only at its next renewal.
  bool keeps_order = false;
};

class World {
 public:
  using OnDone = std::function<void(const core::CommandResult&)>;

  // Returns the driver of a region, or null for a region that is one daemon.
  using MakeDriver = std::function<std::unique_ptr<RegionDriver>(World* world, size_t region)>;

  explicit World(WorldOptions options, const MakeDriver& make_driver = nullptr);

  // ---- time
  Instant now() const { return now_; }
  void RunFor(core::Duration duration);
  // False when `limit` of simulated time passed first.
  bool RunUntil(const std::function<bool()>& condition, core::Duration limit);
  bool RunToRest(core::Duration limit);
  void At(core::Duration after, std::function<void()> what);
  uint64_t Random(uint64_t below);
  size_t replicas() const { return 3 * options_.groups; }  // of a region
  bool Chance(uint32_t per_mille) { return Random(1000) < per_mille; }

  // ---- commands: regions count from 0
  // One attempt; every attempt gets exactly one answer unless the region crashes.
  void Try(size_t region, core::Command command, OnDone on_done);
  // Until it succeeds, or is refused for good; retries under the same ids, also across crashes, and
  // follows who moved.
  void Do(size_t region, core::Command command, OnDone on_done);
  // As Try, by what is part of the region's process: it stands still with it, and dies with it
  // without an answer. REQUIRES: Runs(region)
  void TryInside(size_t region, core::Command command, OnDone on_done);
  // Do, and wait.
  core::CommandResult Must(size_t region, core::Command command);
  // Asked before a region that runs is given a command from outside; what is not ok is its answer.
  using Door = std::function<core::Status(size_t region, const core::Command& command)>;
  void SetDoor(Door door) { door_ = std::move(door); }
  core::Uin MustCreate(size_t region, core::AccountKind kind, const std::string& name);

  // ---- faults
  void
  StopChaos();  // nothing is dropped any more, all links are whole, all disks have room, all is up
  void SetCut(size_t a, size_t b, bool cut);
  void CrashReplica(size_t region, size_t replica);
  void StartReplica(size_t region, size_t replica);
  // The process dies with all that was not synced but a random prefix, and starts again at once.
  void RestartRegion(size_t region);
  // The process stands still, and then goes on with what it believed; what reaches it meanwhile
  // waits.
  void Pause(size_t region, core::Duration duration);
  // The region's wall clock is ahead by so much, or back, until it is set again.
  void SetClock(size_t region, core::WallMs off) { nodes_[region].clock_off = off; }
  // One region more. Others know it from their next start on; it runs from FirstStart on.
  size_t AddRegion();
  void FirstStart(size_t region) { StartRegion(region); }
  bool Runs(size_t region) const {
    return nodes_[region].region != nullptr || nodes_[region].is_driven;
  }
  bool Answers(size_t region) const { return Runs(region) && !nodes_[region].paused; }
  // False: it joins, and has no part in anything yet.
  bool HasLived(size_t region) const { return nodes_[region].life > 0; }
  bool Knows(size_t region, size_t other) const { return other < nodes_[region].known; }
  // From now on nobody may trim what it lacks, though it does not run yet.
  void Counts(size_t region) { nodes_[region].counts = true; }
  // The process ends, and all replicas with it, until StopChaos; for good when it is dead then.
  void Kill(size_t region);
  // The region's grants name these from now on; all regions that are up are told at once.
  void SetGroups(size_t region, const std::vector<uint32_t>& ids, uint32_t draining = 0);

  // ---- takeovers: carried out by Failovers (failovers.h)
  void Tell(size_t region, RegionEvent event) { StepRegion(region, std::move(event)); }
  // Whom regions answer and confirm to.
  void SetClerk(std::function<void(size_t region, const RegionEffect&)> clerk) {
    clerk_ = std::move(clerk);
  }
  // All that are committed. The dead are not looked at any more.
  void SetTakeovers(core::Takeovers takeovers);
  bool IsDead(size_t region) const { return takeovers_.IsDead(incarnation(region)); }
  uint32_t takeovers() const { return takeovers_.count(); }
  size_t deaths() const {  // of regions, of which a takeover may have several
    size_t count = 0;
    for (const core::Takeover& one : takeovers_.all()) count += one.dead.size();
    return count;
  }
  // The disks of a dead region are back, and give out what it had beyond the cut.
  void GiveOutTail(size_t region);
  bool GivesOutTail(size_t region) const { return nodes_[region].closer != nullptr; }
  // A message that only a dead region acknowledged, beyond the cut, and that is not given out.
  bool IsInTail(core::MessageId message) const;
  const Witness& witness() const { return witness_; }

  // ---- For a RegionDriver.
  // Carries out an effect of one of its processes, whose disk is `store`.
  void CarryFor(size_t region, uint64_t process, const FullableStore& store, RegionEffect effect);
  void Finish(size_t region, Ticket ticket, const core::CommandResult& result);
  // Shows the checks some entries that have reached another region.
  void Witnessed(StreamId stream, const quorum_queue::EntryRun& run);
  void Violate(std::string what) { violations_.push_back(std::move(what)); }
  // The counter of the region's grants.
  uint64_t& epochs(size_t region) { return epochs_[region]; }
  const std::vector<quorum_queue::Group>& groups(size_t region) const {
    return nodes_[region].groups;
  }
  const WorldOptions& options() const { return options_; }
  const core::Takeovers& committed() const { return takeovers_; }
  core::WallMs WallOf(size_t region) const;
  core::Duration Delay(size_t region_a, size_t region_b);

  // ---- what is there
  size_t regions() const { return nodes_.size(); }
  // The region that accepted this message.
  size_t GiverOf(core::MessageId message) const {
    return core::BirthIncarnation(core::Uin(message.value())).value() - 1u;
  }
  Incarnation incarnation(size_t region) const {
    return Incarnation(static_cast<uint16_t>(region + 1));
  }
  // What the region sees, written out or not.
  const core::StoreView& rows(size_t region) const;
  // Its disk, with all that it has written unless that is full.
  FullableStore& store(size_t region);
  Region& region(size_t region) {
    nodes_[region].deadline.reset();  // The caller may step it.
    return *nodes_[region].region;
  }
  uint16_t shards() const { return options_.shards; }
  // Live regions that serve this user or group, by their own stores.
  std::vector<size_t> ServingRegions(core::Uin uin) const;
  bool AllReady() const;
  // Every entry applied everywhere, nothing pending, nothing queued.
  bool AtRest() const;
  const std::set<std::string>& notes() const { return notes_; }
  // Why regions stopped by themselves.
  const std::vector<std::string>& stops() const { return stops_; }
  const std::vector<News>& news(size_t region) const { return nodes_[region].news; }
  // Called with each of them, too, by the region that tells.
  void OnNews(std::function<void(size_t region, const News& news)> call) {
    on_news_ = std::move(call);
  }
  // Another one after each start.
  uint64_t life(size_t region) const { return nodes_[region].life; }
  void FlushRelay(size_t region);
  // What was trimmed though somebody could still need it, and other things that must not be.
  const std::vector<std::string>& violations() const { return violations_; }
  // This region is meant to be left behind: nobody need keep anything for it.
  void GiveUp(size_t region) { given_up_.insert(region); }
  // Entries that the region's relay log, or the fullest of its replicas, still holds.
  uint64_t EntriesInRelay(size_t region) const;
  uint64_t EntriesInLog(size_t region) const;
  // The first intent for `to` that it has not consumed and that `region` has trimmed without
  // keeping it as a row; "" when there is none.
  std::string MissingIntents(size_t region, size_t to) const;
  // The first entry that this region has applied, another one has not on its disk, and this one's
  // relay log lacks; "" when there is none: it could complete them all.
  std::string MissingInRelay(size_t region) const;
  std::string LogText(size_t region) const;  // for a failure's message

 private:
  struct Attempt {
    core::Command command;
    OnDone on_done;
    bool inside = false;  // of the region's process
  };
  struct Node {
    FullableStore store;
    std::unique_ptr<core::BufferedStore> rows;  // of a region that runs, and buffers
    std::unique_ptr<Region> region;
    std::unique_ptr<RegionDriver> driver;
    bool is_driven = false;  // The driver has been started.
    uint64_t life = 0;       // messages of an earlier one are dropped
    size_t known = 0;        // regions that it knows
    bool counts = true;
    std::vector<std::unique_ptr<SimReplica>> replicas;
    std::vector<uint64_t> replica_life;  // by number
    std::vector<bool> sync_under_way;
    std::vector<quorum_queue::Group> groups;  // of its next grant
    bool relay_sync_under_way = false;
    bool turn_under_way = false;
    bool paused = false;
    // The region's NextDeadline(), if it has not been stepped since it was asked.
    std::optional<std::optional<Instant>> deadline;
    std::vector<RegionEvent> waiting;  // while it is paused
    core::WallMs clock_off{0};
    // Relay log: on disk, and appended only.
    std::map<StreamId, std::map<Seq, quorum_queue::EntryRun>> relay;
    std::deque<RelayAppend> relay_unsynced;
    std::map<Ticket, Attempt> attempts;
    std::vector<News> news;
    std::unique_ptr<StreamCloser> closer;  // of a dead region that is back
  };

  void AddNode();
  void StartRegion(size_t at);
  // Returns what its clients wait for in vain.
  std::map<Ticket, Attempt> StopRegion(size_t at);
  quorum_queue::Grant NextGrant(size_t at);
  void GrantGroups(size_t region, const std::vector<uint32_t>& ids, uint32_t draining);
  RegionReplicas ReplicasOf(size_t at) const { return RegionReplicas(nodes_[at].groups); }
  void StepRegion(size_t at, RegionEvent event);
  void EndTurnSoon(size_t at);
  void GoOn(size_t at);
  void GiveUpSoon(size_t at, Ticket ticket);
  void Carry(size_t at, std::vector<RegionEffect> effects);
  // `process` is the life of the region's daemon, or the number of a driver's process.
  void Deliver(size_t at, uint64_t process, RegionEvent event);
  void SendToReplica(size_t from, uint64_t process, SendToQueue send);
  void AskRelay(size_t from, uint64_t process, const FetchRelay& fetch);
  std::vector<RegionStatus> StatusesOf(size_t at) const;
  StreamCloser::Entries RestateTrimmed(size_t at) const;
  void TickCloser(size_t at);
  bool TailsAreRead(const RegionStatus& heir) const;
  void SendAnswers(size_t region, size_t replica, std::vector<SimReplica::Out> out);
  void SyncSoon(size_t region, size_t replica);
  void SyncRelaySoon(size_t region);
  void KeepInRelay(Node* node, const RelayAppend& append);
  void FlushStoreSoon(size_t region);
  // Trimming `stream` up to `through` at `region`: does everybody have it, does nobody miss it?
  void CheckTrim(size_t region, const FullableStore& store, StreamId stream, Seq through);
  void MoveTakeoverCursors(size_t region);
  quorum_queue::EntryRun LoadFrom(const Node& node, const LoadRelay& load) const;
  std::vector<RelayEnd> RelayEnds(const Node& node) const;
  bool Lost(size_t region_a, size_t region_b);
  bool StepOnce(Instant until);

  WorldOptions options_;
  std::mt19937_64 random_;
  Instant now_{seconds(1)};
  uint64_t next_event_ = 0;
  std::map<std::pair<Instant, uint64_t>, std::function<void()>> events_;
  bool chaos_ = true;
  std::set<std::pair<size_t, size_t>> cuts_;
  std::deque<Node> nodes_;
  std::vector<uint64_t> epochs_;
  uint64_t next_ticket_ = 0;
  std::set<std::string> notes_;
  std::vector<std::string> stops_;
  std::vector<std::string> violations_;
  std::set<size_t> given_up_;
  std::function<void(size_t, const RegionEffect&)> clerk_;
  std::function<void(size_t, const News&)> on_news_;
  Door door_;
  core::Takeovers takeovers_;
  std::map<core::MessageId, size_t> acknowledged_by_;
  // Every intent of an entry that left its region: by stream and place, its address.
  struct Address {
    Incarnation region;
    ShardId shard;
    auto operator<=>(const Address&) const = default;
  };
  std::map<StreamId, std::map<core::Cursor, Address>> intents_;
  std::map<std::pair<size_t, StreamId>, Seq> trim_checked_;
  Witness witness_;
  // The peer, the replica's region and number, and whether the direction is to the replica.
  using Link = std::tuple<uint64_t, size_t, size_t, bool>;
  core::Duration InOrder(const Link& link, core::Duration delay);
  std::map<Link, Instant> last_arrivals_;
};

// Every message of a user's inbox in that region's store, in order.
std::vector<core::SyncMessage> Inbox(World& world, size_t region, core::Uin user);
// "" when all regions have the same rows in every table, else where they differ.
std::string DigestDifference(World& world);

}  // namespace homeport::replicator
