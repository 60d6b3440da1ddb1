// A world where everybody wants the same few names: three regions that hear of one another when it
// pleases them, clients that lose answers, give up, and whose old commands come again, some of them
// not born before they have reserved a name, crashes, and partitions and users that move. What they
// were told must be linearizable for each name; at rest no reservation is left, and the rows of
// names and owners say the same.
#include <gtest/gtest.h>

#include <fmt/format.h>

#include <random>

#include "core/messaging/model/handles.h"
#include "core/messaging/model/keys.h"
#include "core/messaging/model/rows.h"
#include "core/planted.h"
#include "core/tests/messaging/name_spec.h"
#include "core/tests/messaging/world.h"

namespace homeport::core {
namespace {

constexpr int kRegions = 3;
constexpr uint16_t kShards = 2;
constexpr size_t kClients = 5;
constexpr size_t kNewcomers = 2;  // of the clients
constexpr uint64_t kSteps = 2000;
const std::vector<std::string> kNames = {"harbour", "lantern"};

struct Seen {
  uint64_t claimed = 0, taken = 0, released = 0, looked = 0, given_up = 0, ended = 0, crashes = 0,
           moves = 0, born = 0, never_born = 0;
};

class HandlesWorld {
 public:
  HandlesWorld(uint64_t seed, Seen* seen)
      : random_(seed),
        held_back_(seed % 2 == 0),
        options_(Options(held_back_)),
        world_(kRegions, kShards, options_),
        seen_(seen) {}

  // What is wrong; "": nothing.
  std::string Run() {
    for (size_t i = 0; i < kClients; ++i) {
      Client client;
      const int home = static_cast<int>(i) % kRegions;
      client.born = i >= kNewcomers;
      client.user = client.born
                        ? world_.NewAccount(home, AccountKind::kUser, "user" + std::to_string(i))
                        : world_.NewUinAt(home);
      users_.push_back(client.user);
      clients_.push_back(client);
    }
    world_.Settle();
    for (now_ = 1; now_ <= kSteps; ++now_) Step();
    ComeToRest();
    return Complaint();
  }

 private:
  static MessagingOptions Options(bool held_back) {
    MessagingOptions options;
    options.handles.born_in = kRegions;
    options.handles.partitions = 4;
    options.handles.held_back = held_back ? std::chrono::hours(24 * 365) : std::chrono::hours(0);
    return options;
  }

  struct Client {
    Uin user;
    bool born = true;  // has an account, as far as it knows
    bool busy = false;
    size_t name = 0;
    NameOperation doing;
    Claim claim = 0;  // reserved
    ClientMessageId once;
    std::optional<Handle> found;  // of a look: what the partition said
  };

  uint64_t Pick(uint64_t n) { return random_() % n; }
  bool Chance(uint64_t percent) { return Pick(100) < percent; }
  Uin PartitionOf(size_t name) const { return PartitionOfHandle(kNames[name], options_.handles); }

  // The region that serves it; -1: none at this moment.
  int HomeOf(Uin uin) {
    for (int region = 0; region < kRegions; ++region) {
      const core::HomeOf at = FindHome(world_.store(region), kShards, uin);
      if (at.home != world_.IncarnationOf(region) || !at.adopted) continue;
      // What it committed itself it knows.
      ApplyOwn(region, ShardOf(uin, kShards));
      const core::HomeOf now = FindHome(world_.store(region), kShards, uin);
      if (now.home == world_.IncarnationOf(region) && now.adopted) return region;
    }
    return -1;
  }
  void ApplyOwn(int region, ShardId shard) {
    while (world_.Apply(region, world_.StreamOf(region, shard))) {
    }
  }

  // nullopt: no answer came. The command may be carried out, then or later, or not.
  std::optional<CommandResult> Ask(Uin subject, const Command& command) {
    if (Chance(15)) late_.push_back({subject, command});
    int region = Chance(90) ? HomeOf(subject) : static_cast<int>(Pick(kRegions));
    if (region < 0) return std::nullopt;
    return Ask(region, command);
  }
  std::optional<CommandResult> Ask(int region, const Command& command) {
    const ShardId shard = ShardOfCommand(command, kShards);
    const CommandResult result = world_.Open(region, shard).Execute(command);
    world_.Finish(region, shard);
    if (Chance(10)) return std::nullopt;  // drafted; a crash may undo it
    while (world_.Commit(region, shard)) {
    }
    ApplyOwn(region, shard);
    if (Chance(15)) return std::nullopt;  // the answer is lost
    return result;
  }

  void Answer(Client* client, bool changed, Uin owner = {}) {
    client->doing.changed = changed;
    client->doing.owner = owner;
    client->doing.answered_at = 2 * now_ + 1;
    history_[client->name].push_back(client->doing);
    client->busy = false;
  }
  void GiveUp(Client* client) {
    ++seen_->given_up;
    // A look that was never answered says nothing.
    if (client->doing.act != NameAct::kLook) history_[client->name].push_back(client->doing);
    client->busy = false;
    if (client->born) return;
    // Another one tries; whatever the first one reserved must end.
    ++seen_->never_born;
    client->user = world_.NewUinAt(static_cast<int>(Pick(kRegions)));
    users_.push_back(client->user);
  }

  void Begin(Client* client) {
    const uint64_t what = Pick(10);
    client->busy = true;
    client->name = Pick(kNames.size());
    client->claim = 0;
    client->found.reset();
    client->once = ClientMessageId(++last_once_);
    client->doing = {};
    client->doing.called_at = 2 * now_;
    client->doing.user = client->user;
    client->doing.act = what < 5 ? NameAct::kClaim : what < 8 ? NameAct::kRelease : NameAct::kLook;
    if (!client->born && client->doing.act == NameAct::kRelease)
      client->doing.act = NameAct::kClaim;
    client->doing.changed = true;  // what it is after, if no answer ever comes
  }

  // As people spell it.
  std::string Spelled(size_t name) {
    std::string spelled = kNames[name];
    if (Chance(30)) spelled[0] = static_cast<char>(spelled[0] - 'a' + 'A');
    return spelled;
  }

  void StepClaim(Client* client) {
    if (client->claim == 0) {
      const Uin partition = PartitionOf(client->name);
      const auto reserved =
          Ask(partition, ReserveHandle{partition, client->user, Spelled(client->name)});
      if (!reserved) return;
      if (reserved->status.ok()) client->claim = reserved->number;
      if (reserved->status.code() != Code::kTaken) return;
      ++seen_->taken;
      return Answer(client, false, Uin(reserved->status.detail()));
    }
    if (!client->born) return StepBirth(client);
    const auto taken =
        Ask(client->user, TakeHandle{client->user, Spelled(client->name), client->claim});
    if (!taken) return;
    if (taken->status.ok()) {
      ++seen_->claimed;
      return Answer(client, true);
    }
    if (taken->status.code() != Code::kRefused) return;
    ++seen_->ended;
    client->claim = 0;
  }
  void StepBirth(Client* client) {
    if (Chance(20)) return GiveUp(client);
    const auto made =
        Ask(client->user, CreateAccount{client->user, AccountKind::kUser, "newcomer"});
    if (!made || !made->status.ok()) return;
    ++seen_->born;
    client->born = true;
  }
  void StepRelease(Client* client) {
    const auto released =
        Ask(client->user, ReleaseHandle{client->user, Spelled(client->name), {}, client->once});
    if (!released || !released->status.ok()) return;
    if (released->changed) ++seen_->released;
    Answer(client, released->changed);
  }
  // As Client::FindHandle, with `latest`.
  void StepLook(Client* client) {
    if (!client->found) {
      const int region = HomeOf(PartitionOf(client->name));
      if (region < 0) return;
      client->found =
          FindHandle(world_.store(region), kShards, options_.handles, kNames[client->name])
              .value_or(Handle());
      return;
    }
    const Handle& found = *client->found;
    Uin owner;
    if (found.state == HandleState::kReserved || found.state == HandleState::kOwned) {
      const int region = HomeOf(found.owner);
      if (region < 0) return;
      const OwnedHandles owned = HandlesOf(world_.store(region), kShards, found.owner);
      if (owned.Has(kNames[client->name])) owner = found.owner;
    }
    ++seen_->looked;
    Answer(client, false, owner);
  }

  void StepClient() {
    Client* const client = &clients_[Pick(clients_.size())];
    if (!client->busy) return Begin(client);
    if (Chance(1)) return GiveUp(client);
    switch (client->doing.act) {
      case NameAct::kClaim:
        return StepClaim(client);
      case NameAct::kRelease:
        return StepRelease(client);
      case NameAct::kLook:
        return StepLook(client);
    }
  }

  void TakeIds() {
    const int region = static_cast<int>(Pick(kRegions));
    const auto count = static_cast<uint32_t>(1 + Pick(5));
    const ShardId shard(static_cast<uint16_t>(Pick(kShards)));
    const auto block = Ask(region, AllocateIds{count, shard});
    if (!block || !block->status.ok()) return;
    for (uint32_t i = 0; i < count; ++i) {
      const uint64_t id = block->uin.value() + uint64_t{i} * kShards;
      if (!ids_.insert(id).second && wrong_.empty()) wrong_ = fmt::format("id {} twice", id);
    }
  }

  void AskAboutClaims(int region) {
    for (uint16_t s = 0; s < kShards; ++s) {
      world_.Open(region, ShardId(s)).AskAboutClaims();
      world_.Finish(region, ShardId(s));
    }
  }

  // What waits for somebody who turned out to live elsewhere goes on.
  void Unpark(int region, ShardId shard) {
    const Incarnation self = world_.IncarnationOf(region);
    for (const Uin uin : LoadParkedTargets(world_.store(region), shard, self)) {
      world_.Open(region, shard).Unpark(uin);
    }
  }
  void Settle() {
    world_.Settle();
    for (int round = 0; round < 3; ++round) {
      for (int region = 0; region < kRegions; ++region) {
        for (uint16_t s = 0; s < kShards; ++s) {
          Unpark(region, ShardId(s));
          world_.Finish(region, ShardId(s));
        }
      }
      world_.Settle();
    }
  }

  // What was applied is on the region's own disks: it is here again before anybody is served.
  void Crash(int region) {
    ++seen_->crashes;
    std::map<StreamId, Seq> before;
    for (int r = 0; r < kRegions; ++r) {
      for (uint16_t s = 0; s < kShards; ++s) {
        const StreamId stream = world_.StreamOf(r, ShardId(s));
        before[stream] = AppliedSeq(world_.store(region), stream);
      }
    }
    world_.Crash(region, [this](size_t n) { return Pick(n); });
    for (const auto& [stream, seq] : before) {
      while (AppliedSeq(world_.store(region), stream) < seq) world_.Apply(region, stream);
    }
  }

  void Move() {
    const Uin subject =
        Chance(50) ? clients_[Pick(clients_.size())].user : PartitionOf(Pick(kNames.size()));
    const int from = HomeOf(subject);
    if (from < 0) return;
    ++seen_->moves;
    Ask(from, MoveHome{subject, world_.IncarnationOf(static_cast<int>(Pick(kRegions)))});
  }

  void StepRegion() {
    const int region = static_cast<int>(Pick(kRegions));
    const ShardId shard(static_cast<uint16_t>(Pick(kShards)));
    switch (Pick(4)) {
      case 0:
      case 1: {
        const StreamId stream = world_.StreamOf(static_cast<int>(Pick(kRegions)), shard);
        world_.Apply(region, stream);
        return;
      }
      case 2:
        world_.ConsumeNext(region, shard);
        world_.AdoptArriving(region, shard);
        Unpark(region, shard);
        return world_.Finish(region, shard);
      default:
        world_.Commit(region, shard);
    }
  }

  void Step() {
    const uint64_t what = Pick(1000);
    if (what < 350) return StepClient();
    if (what < 380) return TakeIds();
    if (what < 383) return Crash(static_cast<int>(Pick(kRegions)));
    if (what < 390) return Move();
    if (what < 395) return world_.Pass(options_.handles.claim_lease * (1 + Pick(3)));
    if (what < 410) return AskAboutClaims(static_cast<int>(Pick(kRegions)));
    if (what < 420) return world_.Flush(static_cast<int>(Pick(kRegions)));
    if (what < 440 && !late_.empty()) {
      const auto [subject, command] = late_[Pick(late_.size())];
      if (const int region = HomeOf(subject); region >= 0) Ask(region, command);
      return;
    }
    StepRegion();
  }

  void ComeToRest() {
    for (Client& client : clients_) {
      if (client.busy) GiveUp(&client);
    }
    Settle();
    for (int round = 0; round < 4; ++round) {
      world_.Pass(options_.handles.claim_lease * 2048);
      for (int region = 0; region < kRegions; ++region) AskAboutClaims(region);
      Settle();
    }
  }

  std::string Complaint() {
    if (!wrong_.empty()) return wrong_;
    for (size_t name = 0; name < kNames.size(); ++name) {
      if (!IsLinearizable(history_[name], NameState(), NameSpec(held_back_))) {
        return fmt::format("{} is not linearizable", kNames[name]);
      }
    }
    if (const auto differences = world_.Differences(); !differences.empty()) {
      return "regions differ: " + differences.front();
    }
    for (const std::string& name : kNames) {
      const Uin partition = PartitionOfHandle(name, options_.handles);
      const auto bytes =
          ReadLive(world_.store(0), HandleKey(ShardOf(partition, kShards), partition, name));
      const Handle row = bytes.has_value() ? *DecodeHandle(*bytes) : Handle();
      if (row.state == HandleState::kReserved) return name + " stays reserved";
      size_t owners = 0;
      for (const Uin user : users_) {
        const OwnedHandles owned = HandlesOf(world_.store(0), kShards, user);
        if (owned.Find(name) == nullptr) continue;
        ++owners;
        if (row.state != HandleState::kOwned || row.owner != user) {
          return name + " has an owner that its partition does not know";
        }
      }
      if (row.state == HandleState::kOwned && owners == 0) return name + " has a row but no owner";
    }
    return "";
  }

  std::mt19937_64 random_;
  const bool held_back_;
  const MessagingOptions options_;
  World world_;
  Seen* seen_;
  std::vector<Client> clients_;
  std::vector<Uin> users_;  // all there ever were
  std::vector<std::pair<Uin, Command>> late_;
  std::map<size_t, std::vector<NameOperation>> history_;  // by name
  std::set<uint64_t> ids_;
  std::string wrong_;
  uint64_t now_ = 0;
  uint64_t last_once_ = 0;
};

TEST(HandlesRandomTest, ANameHasOneOwnerWhateverHappens) {
  Seen seen;
  for (uint64_t seed = 1; seed <= 500; ++seed) {
    HandlesWorld world(seed, &seen);
    ASSERT_EQ(world.Run(), "") << "seed " << seed;
  }
  for (const uint64_t count : {seen.claimed, seen.taken, seen.released, seen.looked, seen.given_up,
                               seen.ended, seen.crashes, seen.moves, seen.born, seen.never_born}) {
    EXPECT_GT(count, 50u);
  }
}

struct Planted {
  const char* name;
  std::string_view bug;
  const char* found;  // in what the world complains of
};
void PrintTo(const Planted& planted, std::ostream* out) {
  *out << planted.name;
}

class PlantedHandleTest : public testing::TestWithParam<Planted> {};

TEST_P(PlantedHandleTest, IsFoundForItsOwnReason) {
  const ScopedPlantedBug planted(GetParam().bug);
  Seen seen;
  for (uint64_t seed = 1; seed <= 4000; ++seed) {
    const std::string complaint = HandlesWorld(seed, &seen).Run();
    if (complaint.find(GetParam().found) == std::string::npos) continue;
    RecordProperty("seed", static_cast<int>(seed));
    return;
  }
  FAIL() << GetParam().name << " was not found";
}

INSTANTIATE_TEST_SUITE_P(
    Rules, PlantedHandleTest,
    testing::Values(
        Planted{"ExpiresByTime", "expires-by-time", "not linearizable"},
        Planted{"ClaimStaysOpen", "claim-stays-open", "not linearizable"},
        Planted{"AsksNobody", "asks-nobody", "stays reserved"},
        Planted{"FreesWhatever", "frees-whatever", "not linearizable"},
        Planted{"ReleasedComesBack", "released-comes-back", "not linearizable"},
        Planted{"MindsCase", "minds-case", "not linearizable"},
        Planted{"HoldsNothingBack", "holds-nothing-back", "not linearizable"},
        Planted{"IdsNotWritten", "ids-not-written", "twice"},
        // What a forward loses is asked for again, so a home that forwards nothing does no harm
        // here.
        Planted{"AdoptsUnreplayed", "adopts-unreplayed", "not linearizable"}),
    [](const auto& planted) { return planted.param.name; });

}  // namespace
}  // namespace homeport::core
