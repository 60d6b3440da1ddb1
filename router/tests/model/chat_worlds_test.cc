// Random users and faults, compared with the reference model. See docs/internals/testing.md.
#include <gtest/gtest.h>

#include "core/planted.h"
#include "replicator/tests/chat.h"
#include "router/tests/model/observer.h"
#include "router/wire/request_traits.h"

namespace homeport::router {
namespace {

using namespace std::chrono_literals;
using core::Uin;
using model::Field;
using model::Id;
using model::Outcome;
using model::Verb;

// One client issues a command as soon as the last one has its response, so replication lags behind.
class ChatWorld {
 public:
  ChatWorld(uint64_t seed, bool has_nodes) : cluster_(seed, has_nodes) {}

  // Returns what the model does not allow.
  std::vector<std::string> Run() {
    for (uint64_t name = 1; name <= kOwners + 2; ++name) CreateUser(name);
    for (const Id owner : {users_[0], users_[1], Id{0}}) CreateGroup(owner);
    for (const Id group : groups_) {
      for (const Id user : users_) {
        if (world_.Chance(600)) Do({Verb::kJoin, user, group, user});
      }
    }
    for (int round = 0; round < 3; ++round) {
      Settle(/*with_tails=*/world_.Chance(700));
      is_calm_ = world_.Chance(400);
      Work(25);
      if (world_.takeovers() < 2 && world_.Chance(400)) LoseRegion();
    }
    Settle(/*with_tails=*/true);
    observer_.CheckAll(users_, groups_);
    EXPECT_EQ(replicator::DigestDifference(world_), "");
    EXPECT_EQ(world_.violations(), std::vector<std::string>());
    return model_.errors();
  }

 private:
  // The first users own all groups and are never deleted. The others share a few names.
  static constexpr size_t kOwners = 3;

  template <class Item>
  Item Recent(const std::vector<Item>& items, size_t count) {
    return items[items.size() - 1 - world_.Random(std::min(items.size(), count))];
  }
  Id AnyOwner() { return users_[world_.Random(kOwners)]; }
  Id Anyone() { return world_.Chance(600) ? AnyOwner() : Recent(users_, 2); }

  void Trace(const std::string& line) const {
    if (std::getenv("HOMEPORT_TRACE") != nullptr)
      fmt::print("model {}: {}\n", world_.WallOf(0).count() % 1'000'000, line);
  }

  // ---- Faults.

  void Settle(bool with_tails) {
    if (with_tails) cluster_.ReturnTails();
    cluster_.Settle();
    model_.Settle();
    if (moves_in_flight_ > 0) model_.Disturb();  // A move may still be waiting for its retry.
    if (with_tails) model_.Reconcile(observer_.Conflicts());
    Trace(with_tails ? "settled, with all tails" : "settled");
  }

  void LoseRegion() {
    doomed_ = cluster_.LiveRegion();
    model_.Disturb();
    // Without a partition, the streams are cut wherever replication has got to.
    if (world_.Chance(700)) {
      Trace(fmt::format("region {} is isolated", *doomed_));
      cluster_.SetIsolated(*doomed_, true);
      Work(30);
    }
    Relieve();
    Work(20);
    if (world_.Chance(700)) return;
    Trace("the tails return");
    cluster_.ReturnTails();
    world_.RunFor(std::chrono::milliseconds(world_.Random(2000)));
    Work(15);
    Settle(/*with_tails=*/true);
  }

  // Ends whatever may keep a client waiting.
  void Relieve() {
    if (!doomed_) return cluster_.Heal();
    if (in_flight_) Tell(*in_flight_, Outcome::kUnknown, *doomed_);
    Trace(fmt::format("region {} fails", *doomed_));
    model_.Fail(*doomed_);
    cluster_.FailOver(*std::exchange(doomed_, std::nullopt));
  }

  void Disturb() {
    model_.Disturb();
    const size_t region = cluster_.LiveRegion();
    if (world_.Chance(700)) {
      const Uin account(world_.Chance(500) ? Anyone() : Recent(groups_, 3));
      Trace(fmt::format("{} moves to region {}", account.value(), region));
      ++moves_in_flight_;
      world_.Do(region, core::MoveHome{account, world_.incarnation(region)},
                [this](const auto&) { --moves_in_flight_; });
    } else if (!doomed_) {
      Trace(fmt::format("a link of region {} is cut", region));
      cluster_.Heal();
      world_.SetCut(region, (region + 1) % SimCluster::kRegions, true);
    }
  }

  // ---- Commands.

  void Work(int commands) {
    for (int i = 0; i < commands; ++i) {
      if (world_.Chance(20)) cluster_.CrashPrimary();
      if (!is_calm_ && world_.Chance(150)) Disturb();
      if (world_.Chance(200)) observer_.SyncDevice(Anyone());
      if (world_.Chance(80)) Retry();
      if (world_.Chance(50)) ReplaceGuest();
      if (world_.Chance(10)) CreateGroup(AnyOwner());
      const model::Command command = Choose();
      // A history would wait for the isolated region, and so end its tail early.
      const bool may_read = !doomed_ || command.verb >= Verb::kJoin;
      if (Do(command) && world_.Chance(300) && may_read) observer_.CheckOwnWrite(command);
    }
  }

  model::Command Choose() {
    const Id user = Anyone();
    const Id group = Recent(groups_, 3);
    Id owner = model_.Get({Field::kOwner, group});
    if (owner == 0 || world_.Chance(100)) owner = AnyOwner();
    Id peer = user;
    while (peer == user) peer = Anyone();
    const uint64_t fresh = ++serial_;
    const uint64_t dice = world_.Random(200);
    if (dice < 54 || sent_.empty()) return {Verb::kSend, user, group, fresh, fresh};
    if (dice < 74) return {Verb::kSend, user, peer, fresh, fresh};
    const model::Command sent = Recent(sent_, 10);
    if (dice < 94) return {Verb::kEdit, sent.actor, sent.target, sent.object, fresh};
    if (dice < 104) return {Verb::kRecall, sent.actor, sent.target, sent.object};
    if (dice < 124) return {Verb::kJoin, user, group, user};
    if (dice < 138) return {Verb::kLeave, user, group, user};
    if (dice < 152) return {Verb::kAdd, owner, group, user};
    if (dice < 164) return {Verb::kRemove, owner, group, user};
    if (dice < 168) return {Verb::kTransfer, owner, group, AnyOwner()};
    if (dice < 175) return {Verb::kRename, owner, group, 0, world_.Random(4)};
    if (dice < 180) return {Verb::kClose, owner, group, 0, world_.Random(2)};
    if (dice < 192) return {Verb::kBlock, user, peer, 0, world_.Random(2)};
    if (dice < 199) return {Verb::kNote, user, user, 0, world_.Random(3)};
    return {Verb::kDelete, owner, group};
  }

  RequestBody RequestOf(const model::Command& command) {
    const Uin actor(command.actor);
    const Uin target(command.target);
    const Uin user(command.object);
    const core::ClientMessageId key(command.object);
    const core::ClientMessageId once(++serial_);
    const std::string text = command.value == 0 ? "" : std::to_string(command.value);
    const bool is_group = std::ranges::count(groups_, command.target) > 0;
    using Change = core::ChangeCommand;
    switch (command.verb) {
      case Verb::kCreateUser:
        return core::CreateAccount{target, core::AccountKind::kUser, "user" + text};
      case Verb::kCreateGroup:
        if (actor == Uin()) return core::CreateAccount{target, core::AccountKind::kGroup, "room"};
        return Change(core::CreateGroup{target, "team", actor, ""});
      case Verb::kDelete:
        return is_group ? Change(core::DeleteGroup{target, actor}) : core::DeleteUser{target};
      case Verb::kSend:
        return core::SendMessage{actor, key, target, is_group, text};
      case Verb::kEdit:
        return Change(core::EditMessage{actor, key, text, "", once});
      case Verb::kRecall:
        return Change(core::RecallMessage{actor, key});
      case Verb::kJoin:
        return core::JoinGroup{target, user, once};
      case Verb::kLeave:
        return core::LeaveGroup{target, user, once};
      case Verb::kAdd:
        return Change(core::AddMember{target, actor, user, once});
      case Verb::kRemove:
        return Change(core::RemoveMember{target, actor, user, once});
      case Verb::kTransfer:
        return Change(core::TransferGroup{target, actor, user, once});
      case Verb::kRename:
        return Change(core::RenameGroup{target, actor, text, once});
      case Verb::kClose:
        return Change(core::CloseGroup{target, actor, command.value != 0, once});
      case Verb::kBlock:
        return Change(core::BlockContact{actor, target, command.value != 0, once});
      case Verb::kNote:
        break;
    }
    if (text.empty()) return Change(core::DeleteRecord{actor, "notes", "note", once});
    return Change(core::PutRecord{actor, "notes", "note", text, once});
  }

  ResponseBody Call(const RequestBody& request) {
    return cluster_.Call(AccountOfCommand(request).value_or(Uin()), request, [this] { Relieve(); });
  }

  void Tell(const model::Command& command, Outcome outcome, size_t region) {
    constexpr std::array kVerbs = {"create",   "found",  "delete", "send",  "edit",
                                   "recall",   "join",   "leave",  "add",   "remove",
                                   "transfer", "rename", "close",  "block", "note"};
    constexpr std::array kOutcomes = {"ok", "refused", "unknown"};
    Trace(fmt::format("#{} {} {} {} {} {}: {} at region {}", steps_++, command.actor,
                      kVerbs.at(static_cast<size_t>(command.verb)), command.target, command.object,
                      command.value, kOutcomes.at(static_cast<size_t>(outcome)), region));
    model_.Apply(command, outcome, region, region == doomed_);
  }

  // Returns whether the command was acknowledged.
  bool Do(const model::Command& command) {
    world_.RunFor(2ms);  // Timestamps have whole milliseconds.
    const RequestBody request = RequestOf(command);
    in_flight_ = command;
    const ResponseBody response = Call(request);
    in_flight_.reset();
    const auto* error = std::get_if<core::Status>(&response);
    if (error != nullptr) Trace(error->message());
    Tell(command, error == nullptr ? Outcome::kAcknowledged : Outcome::kRefused,
         cluster_.responder());
    if (error != nullptr) return false;
    if (command.verb == Verb::kSend) sent_.push_back(command);
    acknowledged_.emplace_back(request, world_.takeovers());
    return true;
  }

  // A late duplicate must change nothing, so the model is not told of it. A successor region may
  // lack the idempotency key (E4), so only the command in flight is retried across a failover.
  void Retry() {
    const auto [request, failovers] = Recent(acknowledged_, 15);
    if (failovers == world_.takeovers() && !doomed_) Call(request);
  }

  Uin NewUin() { return world_.Must(cluster_.LiveRegion(), core::NewUin{}).uin; }

  void CreateUser(uint64_t name) {
    const Uin uin = NewUin();
    const ResponseBody bound = Call(core::ClaimName{{}, "user" + std::to_string(name), uin});
    if (std::get<UinAnswer>(bound).uin != uin) return;
    users_.push_back(uin.value());
    Do({Verb::kCreateUser, 0, uin.value(), 0, name});
    if (world_.Chance(500)) Call(core::ChangeCommand(core::RegisterDevice{uin, 1, "phone"}));
  }

  void CreateGroup(Id owner) {
    groups_.push_back(NewUin().value());
    Do({Verb::kCreateGroup, owner, groups_.back()});
  }

  void ReplaceGuest() {
    const Id guest = Recent(users_, 2);
    if (world_.Chance(700)) Do({Verb::kDelete, guest, guest});
    world_.RunFor(150ms);
    CreateUser(world_.Chance(700) ? model_.Get({Field::kName, guest}) : ++serial_);
  }

  SimCluster cluster_;
  replicator::World& world_ = cluster_.world();
  model::ChatModel model_;
  Observer observer_{&cluster_, &model_, [this] { Relieve(); }};
  std::vector<Id> users_;
  std::vector<Id> groups_;
  std::vector<model::Command> sent_;
  std::vector<std::pair<RequestBody, uint32_t>> acknowledged_;  // With the failovers before it.
  std::optional<model::Command> in_flight_;
  std::optional<size_t> doomed_;  // The region that is about to fail.
  bool is_calm_ = true;
  uint64_t serial_ = 1000;
  size_t steps_ = 0;
  size_t moves_in_flight_ = 0;
};

void RunChatWorld(uint64_t seed, bool has_nodes) {
  for (const std::string& error : ChatWorld(seed, has_nodes).Run()) ADD_FAILURE() << error;
}

TEST(ReferenceModelTest, AgreesWithNodes) {
  replicator::RunSeeds(10, [](uint64_t seed) { RunChatWorld(seed, /*has_nodes=*/true); });
}

TEST(ReferenceModelTest, AgreesWithSingleDaemons) {
  replicator::RunSeeds(50, [](uint64_t seed) { RunChatWorld(seed, /*has_nodes=*/false); });
}

// In these, a member lists a closed group while entries of its former home are missing.
TEST(RareChatWorldTest, AMovedGroupIsNotListedWithoutItsTitle) {
  for (const uint64_t seed : {12003320, 12004976}) RunChatWorld(seed, /*has_nodes=*/false);
}

TEST(PlantedChatBugTest, IsFoundByTheModel) {
  for (const char* name : {"posts-to-current-members", "drops-silently", "members-not-first",
                           "tail-undoes-commands"}) {
    const core::ScopedPlantedBug bug(name);
    uint64_t seed = 1;
    while (seed < 300 && ChatWorld(seed, /*has_nodes=*/false).Run().empty()) ++seed;
    EXPECT_LT(seed, 300U) << name;
  }
}

}  // namespace
}  // namespace homeport::router
