#include "router/gateway/admission.h"

#include <fmt/format.h>

#include <chrono>
#include <variant>

#include "core/messaging/entries/takeovers.h"
#include "core/messaging/evaluate/chat_rules.h"
#include "core/messaging/model/handles.h"
#include "core/messaging/model/operations.h"
#include "core/messaging/query/queries.h"
#include "core/messaging/views/conversations.h"

namespace homeport::router {

using core::Incarnation;
using core::ShardId;
using core::Status;
using core::Uin;

Admission::Admission(const GatewayOptions* options, Incarnation self, const core::StoreView* store,
                     const RegionView* region, const RegionStates* states,
                     const Directory* directory)
    : options_(*options),
      self_(self),
      store_(*store),
      region_(*region),
      states_(*states),
      directory_(*directory),
      sealing_key_(core::SealingKeyOf(options->config)) {}

// ---- commands

struct Admission::ByCommand {
  const Admission& self;
  std::optional<Stranger>* stranger;

  Status operator()(const core::NewUin&) const { return self.states_.CheckOpen(self.self_); }
  Status operator()(const core::AllocateIds& command) const {
    return self.CheckShard(command.shard);
  }
  Status operator()(const core::ReserveHandle& command) const {
    RETURN_IF_ERROR(self.directory_.ServedHere(command.partition));
    // Else nobody could be asked whether the claim still counts.
    return self.directory_.LivesSomewhere(command.owner, self.directory_.Home(command.owner));
  }
  Status operator()(const core::ClaimName& command) const {
    return self.directory_.NameServedHere(command.name);
  }
  Status operator()(const core::CreateAccount& command) const {
    return self.CheckBirth(command.uin);
  }
  Status operator()(const core::OrderRegion& command) const {
    return self.states_.CheckOrder(command.state);
  }
  Status operator()(const core::WriteJournal&) const { return {}; }
  Status operator()(const core::EnableFormat&) const { return {}; }
  Status operator()(const core::DeleteUser& command) const {
    RETURN_IF_ERROR(self.directory_.ServedHere(command.user));
    return core::CheckHasMemberships(self.store_);  // That is how the deletion finds the groups.
  }
  Status operator()(const core::SendMessage& command) const {
    RETURN_IF_ERROR(self.directory_.ServedHere(command.from));
    return self.CheckReceiver(command.to, stranger);
  }
  Status operator()(const core::JoinGroup& command) const {
    RETURN_IF_ERROR(self.directory_.ServedHere(command.group));
    return self.CheckReceiver(command.user, stranger);
  }
  Status operator()(const core::AddMember& command) const {
    RETURN_IF_ERROR(self.directory_.ServedHere(command.group));
    return self.CheckReceiver(command.user, stranger);
  }
  Status operator()(const core::AskContact& command) const {
    RETURN_IF_ERROR(self.directory_.ServedHere(command.user));
    return self.CheckReceiver(command.peer, stranger);
  }
  Status operator()(const core::CreateGroup& command) const {
    RETURN_IF_ERROR(self.CheckBirth(command.group));
    return self.CheckReceiver(command.owner, stranger);
  }
  Status operator()(const core::MoveHome& command) const {
    RETURN_IF_ERROR(self.directory_.ServedHere(command.subject));
    return self.CheckTarget(command.to);
  }
  Status operator()(const core::TakeHandle& command) const {
    RETURN_IF_ERROR(self.directory_.ServedHere(command.user));
    const std::string claimed = self.Claimed(command.user, command.name);
    const auto is_sealed_by = [&](const core::SnapshotKey& key) {
      return command.proof == key.Seal(claimed + std::to_string(command.claim));
    };
    if (self.sealing_key_.Accepts(is_sealed_by)) return {};
    return Status::BadRequest("this claim was never issued; reserve the name first");
  }
  // All others change what is their subject's own.
  template <class Change>
  Status operator()(const Change& command) const {
    return self.directory_.ServedHere(core::AccountOf(command));
  }
};

Status Admission::Admit(const core::Command& command, std::optional<Stranger>* stranger) const {
  return std::visit(ByCommand{*this, stranger}, command);
}

// A drained region gives out no id. But a name may be bound for ever to one that it gave out
// before, and no other region can create that account.
Status Admission::CheckBirth(Uin uin) const {
  RETURN_IF_ERROR(directory_.BornHere(uin));
  return DrainTarget(uin) ? Status() : states_.CheckOpen(self_);
}

std::optional<Incarnation> Admission::DrainTarget(Uin uin) const {
  const auto* drain = core::FindState(states_.all(), self_, core::RegionOrder::kDrain);
  if (drain == nullptr || !drain->on || core::IsHandlePartition(uin)) return std::nullopt;
  for (const Incarnation to : drain->to) {
    if (CheckTarget(to).ok()) return to;
  }
  return std::nullopt;
}

std::optional<core::MoveHome> Admission::MoveAfter(const core::Command& command) const {
  const auto* account = std::get_if<core::CreateAccount>(&command);
  const auto* group = std::get_if<core::CreateGroup>(&command);
  if (account == nullptr && group == nullptr) return std::nullopt;
  const Uin uin = account != nullptr ? account->uin : group->group;
  const auto to = DrainTarget(uin);
  if (!to || directory_.Home(uin).known) return std::nullopt;
  return core::MoveHome{uin, *to};
}

// Who was born here is known here, once the region has all that it had acknowledged. Who was not
// may have been born a moment ago, and only the region of his birth, or its heir, can tell.
Status Admission::CheckReceiver(Uin to, std::optional<Stranger>* stranger) const {
  const core::HomeOf home = directory_.Home(to);
  RETURN_IF_ERROR(directory_.LivesSomewhere(to, home));
  if (!home.known || !home.adopted)
    RETURN_IF_ERROR(parked_.Check(now_, store_, options_.config.shards, to));
  if (home.known) return {};
  const Incarnation teller = states_.takeovers().HeirOf(home.home);
  if (teller != self_) {
    if (options_.config.FindRegion(teller) != nullptr) *stranger = {to, teller};
    return {};
  }
  return region_.ready() && HasAllOfTheDead(to) ? Nobody(to) : Status();
}

Status Admission::Nobody(Uin uin) const {
  return Status::BadRequest(
      fmt::format("there is no account {}: its id belongs to region {}, which has no such account",
                  uin.value(), directory_.RegionName(core::BirthIncarnation(uin))));
}

bool Admission::HasAllOfTheDead(Uin uin) const {
  const core::Takeovers& takeovers = states_.takeovers();
  const core::StreamId births(core::BirthIncarnation(uin),
                              core::ShardOf(uin, options_.config.shards));
  return !takeovers.IsDead(births.incarnation()) ||
         !core::FirstMissing(store_, takeovers, {{births, takeovers.CutOf(births)}});
}

Status Admission::CheckTarget(Incarnation to) const {
  if (to == self_) return {};
  const core::RegionConfig* known = options_.config.FindRegion(to);
  if (known == nullptr) {
    return Status::BadRequest(fmt::format("incarnation {} is not a region of cluster {}",
                                          to.value(), options_.config.cluster));
  }
  RETURN_IF_ERROR(states_.CheckOpen(to));
  const core::Duration silence = region_.SilenceOf(to, now_);
  if (silence <= options_.silence_max) return {};
  return Status::Refused(
      fmt::format("{}, the new home, has not been heard from in {} for {} s; a user moved there "
                  "now would not be served until it is back",
                  known->name, options_.region,
                  std::chrono::duration_cast<std::chrono::seconds>(silence).count()));
}

// ---- how far the region is

Status Admission::CheckReady(ShardId shard) {
  if (region_.ready()) return {};
  // Asking the region costs too much for every request of a start-up crowd.
  if (!asked_at_ || now_ - *asked_at_ > options_.status_age_max) {
    last_status_ = region_.Status();
    asked_at_ = now_;
  }
  for (const replicator::ShardStatus& known : last_status_.shards) {
    if (known.shard != shard || known.ready) continue;
    return Status::Unavailable(fmt::format("region {} is not ready for shard {}: {}; try again",
                                           options_.region, shard.value(), known.why_not));
  }
  return {};
}

Status Admission::CheckReady(Uin uin) {
  return CheckReady(core::ShardOf(uin, options_.config.shards));
}

Status Admission::CheckKnowsAll(Uin uin) {
  const Incarnation birth = core::BirthIncarnation(uin);
  if (states_.takeovers().HeirOf(birth) != self_) return {};
  RETURN_IF_ERROR(CheckReady(uin));
  if (HasAllOfTheDead(uin)) return {};
  return Status::Unavailable(fmt::format("{} has not reconciled all entries of {} yet; try again",
                                         options_.region, directory_.RegionName(birth)));
}

Status Admission::CheckShard(ShardId shard) const {
  if (shard.value() < options_.config.shards) return {};
  return Status::BadRequest(fmt::format("no shard {}: cluster {} has {} shards, numbered from 0",
                                        shard.value(), options_.config.cluster,
                                        options_.config.shards));
}

Status Admission::Serves(Uin uin, core::AccountKind kind, std::string_view noun) {
  return Serves(uin, core::FindAccount(store_, options_.config.shards, uin), kind, noun);
}

Status Admission::Serves(Uin uin, const std::optional<core::AccountInfo>& account,
                         core::AccountKind kind, std::string_view noun) {
  if (account ? account->is_deleted : core::IsDeleted(store_, options_.config.shards, uin)) {
    return core::WasDeleted(uin);
  }
  RETURN_IF_ERROR(directory_.ServedHere(
      uin, account ? core::HomeOf{account->home, account->epoch, true, account->adopted}
                   : core::HomeOf{core::BirthIncarnation(uin), {}, false}));
  RETURN_IF_ERROR(states_.CheckUnblocked(self_));
  RETURN_IF_ERROR(CheckReady(uin));
  if (account && account->kind == kind) return {};
  return Status::BadRequest(
      fmt::format("no {} {} here: its id belongs to region {}, which has no such account", noun,
                  uin.value(), options_.region));
}

bool Admission::IsSilent(Incarnation region) const {
  constexpr std::chrono::seconds kSilentAfter{3};
  if (region == self_) return false;
  return options_.config.FindRegion(region) == nullptr || states_.takeovers().IsDead(region) ||
         region_.SilenceOf(region, now_) > kSilentAfter;
}

Status Admission::CheckKnowsMembers(Uin group) const {
  const Incarnation home = directory_.Home(group).home;
  if (options_.config.FindRegion(home) == nullptr || !IsSilent(home)) return {};
  // An outsider may get this too, so it reveals neither the group's uin nor its home.
  return Status::Unavailable(
      "the group's home does not respond, and this region's copy may be behind; try again");
}

Status Admission::ServesLatest(Uin uin) {
  RETURN_IF_ERROR(directory_.ServedHere(uin));
  RETURN_IF_ERROR(states_.CheckUnblocked(self_));
  RETURN_IF_ERROR(region_.AcceptsWrites());
  return CheckReady(uin);
}

// ---- claims of names

std::string Admission::Folded(std::string_view name) const {
  return core::FoldName(name, options_.config.messaging.handles.rules);
}
std::string Admission::Claimed(Uin owner, std::string_view name) const {
  return fmt::format("claim {} {} ", owner.value(), Folded(name));
}
uint64_t Admission::ProofOf(const std::string& claimed, uint64_t claim) const {
  return sealing_key_.Seal(claimed + std::to_string(claim));
}

}  // namespace homeport::router
