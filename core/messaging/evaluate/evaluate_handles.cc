#include <fmt/format.h>

#include <algorithm>

#include "core/messaging/evaluate/evaluator_impl.h"
#include "core/messaging/failover/released_names.h"
#include "core/planted.h"

namespace homeport::core {

// Names that are unique in the whole cluster (docs/internals/names.md), and blocks of ids.
//
//   free or held --Reserve--> reserved --Confirm--> owned --Free(released)--> held
//                                 \--(lease over) Ask--> Confirm, or Free --> free

namespace {

// How many reservations one entry asks about.
constexpr size_t kAsksPerEntry = 1000;
// And how much a pass over all names adds to one.
constexpr uint64_t kPassBytes = 128 << 10;
// A question that is not answered, because a home is out of reach, is asked again after twice the
// time, up to 1024 times the lease.
constexpr uint32_t kDoublingsMax = 10;
// No clock says so much. Beyond it a claim is made up, and would rule out all that follow.
constexpr Claim kClaimMax = Claim{1} << 60;
// Whoever asks may take blocks; the other half is for what needs an id to go on, as each message.
constexpr uint64_t kBlockCountersEnd = kIdCountersEnd / 2;

std::string_view NounOf(AccountKind kind) {
  return kind == AccountKind::kGroup ? "group" : "user";
}

// Says so again if it was released: the first word of that may go another way, and come later.
HandleNews EndOfClaim(HandleNews free, Claim claim, const std::optional<ReleasedName>& released) {
  free.asked = true;
  free.released = released.has_value() && claim <= released->claim;
  if (free.released) free.heir = released->heir;
  return free;
}

}  // namespace

CommandResult Evaluator::Impl::operator()(const AllocateIds& command) {
  if (command.count == 0) return Refused(Status::BadRequest("a block needs at least one id"));
  if (command.count > kIdsMax) {
    return Refused(Status::TooLarge(
        kIdsMax, fmt::format("a block may have at most {} ids, not {}", kIdsMax, command.count)));
  }
  uint64_t& through = view.ids_through();
  if ((through + command.count) * options.shards + shard().value() >= kBlockCountersEnd) {
    return Refused(Status::Refused("this shard of this incarnation no longer allocates blocks"));
  }
  if (through + command.count > ids.last) {
    return Refused(Status::Unavailable(
        "this region has not reserved more ids for blocks yet; try again in a moment"));
  }
  CommandResult result;
  result.uin = Uin(MakeId(options.self, (through + 1) * options.shards + shard().value()));
  result.changed = true;
  through += command.count;
  if (HOMEPORT_PLANTED("ids-not-written")) return result;
  draft->RaiseIdsThrough(through);
  return result;
}

// ---- rows

std::string Evaluator::Impl::Compared(std::string_view name) const {
  if (HOMEPORT_PLANTED("minds-case")) return std::string(name);
  return FoldName(name, options.messaging.handles.rules);
}

Result<std::string> Evaluator::Impl::Fold(std::string_view name) const {
  RETURN_IF_ERROR(CheckHandle(name, options.messaging.handles.rules).status());
  return Compared(name);
}

// Ok when this shard of this region masters it. Its home may be known before it is born: then
// nobody ever claimed a name there.
Status Evaluator::Impl::CheckPartition(Uin partition) {
  const Residence residence = view.ResidenceOf(partition);
  if (IsMine(partition) && !residence.at.known && residence.at.home == options.self) return {};
  return CheckServed(partition, AccountKind::kPartition, "partition");
}

// Also for what was said of a name to a partition whose birth a takeover forgot.
void Evaluator::Impl::BearPartitionIfMine(Uin partition) {
  const HomeOf at = view.ResidenceOf(partition).at;
  if (!at.known && at.home == options.self && IsMine(partition)) BearPartition(partition);
}

void Evaluator::Impl::BearPartition(Uin partition) {
  const HomeOf at = view.ResidenceOf(partition).at;
  if (at.known) return;
  AccountInfo account{partition,
                      AccountKind::kPartition,
                      fmt::format("names/{}", NumberOfPartition(partition)),
                      options.self,
                      at.epoch,
                      now_ms()};
  Put(AccountKey(shard(), partition), {at.epoch, NextAccountVersion(partition)},
      EncodeAccount(account));
  view.AccountDrafted(partition);
  Unpark(partition);
}

std::optional<Handle> Evaluator::Impl::FindHandle(Uin partition, std::string_view folded) const {
  const auto bytes = view.FindLive(HandleKey(shard(), partition, folded));
  return bytes.has_value() ? DecodeHandle(*bytes) : std::nullopt;
}

void Evaluator::Impl::PutHandle(Uin partition, std::string_view folded, const Handle& handle) {
  PutNext(HandleKey(shard(), partition, folded), partition, EncodeHandle(handle));
}

OwnedHandles Evaluator::Impl::HandlesOf(Uin owner) const {
  const auto bytes = view.FindLive(OwnedHandlesKey(shard(), owner));
  if (!bytes.has_value()) return {};
  return DecodeOwnedHandles(*bytes).value_or(OwnedHandles());
}

void Evaluator::Impl::PutHandles(Uin owner, const OwnedHandles& owned) {
  PutNext(OwnedHandlesKey(shard(), owner), owner, EncodeOwnedHandles(owned));
}

// ---- at the partition's home

CommandResult Evaluator::Impl::operator()(const ReserveHandle& command) {
  const HandleOptions& names = options.messaging.handles;
  const Result<std::string> folded = Fold(command.name);
  if (!folded.ok()) return Refused(folded.status());
  const Uin partition = PartitionOfHandle(FoldName(*folded, names.rules), names);
  if (partition != command.partition) {
    return Refused(Status::BadRequest("this name belongs to another partition"));
  }
  if (Status bad = CheckPartition(partition); !bad.ok()) return Refused(std::move(bad));
  // The owner may not be born yet, so as to be born with this name. Should it never be, the home
  // that its id names is asked all the same, and says so.
  const Residence owner = view.ResidenceOf(command.owner);
  if (IsHandlePartition(command.owner) || owner.at.home == Incarnation()) {
    return Refused(
        Status::BadRequest(fmt::format("{} is neither a user nor a group", command.owner.value())));
  }
  const std::optional<Handle> before = FindHandle(partition, *folded);
  CommandResult result;
  if (before.has_value()) {
    const bool is_own = before->owner == command.owner;
    const bool claimed =
        before->state == HandleState::kReserved || before->state == HandleState::kOwned;
    const Uin may = before->heir != Uin() ? before->heir : before->owner;
    const bool is_held_back =
        may != command.owner && IsHeldBack(*before) && !HOMEPORT_PLANTED("holds-nothing-back");
    // A name that is held back for another one is reserved for who is only asked about it.
    if (claimed && is_own && !is_held_back) {
      result.number = before->claim;
      return result;
    }
    if (before->state == HandleState::kOwned && !IsSure(*before)) {
      AskOwner(partition, *folded, *before);
      return Refused(Status::Unavailable(fmt::format(
          "{} had this name, and its home is being asked whether it still does; try again",
          before->owner.value())));
    }
    if (before->state == HandleState::kOwned) {
      return Refused(Status::Taken(before->owner,
                                   fmt::format("this name belongs to {}", before->owner.value())));
    }
    const bool is_over = now_ms() - before->since_ms >= names.claim_lease.count() &&
                         HOMEPORT_PLANTED("expires-by-time");
    if (claimed && !is_over) {
      return Refused(Status::Unavailable(fmt::format(
          "{} is claiming this name at this moment; try again", before->owner.value())));
    }
    if (before->state == HandleState::kHeld && is_held_back) {
      return Refused(Status::Taken(
          may,
          fmt::format("this name was released and is reserved for {} for another {} s", may.value(),
                      std::max<int64_t>(0, before->until_ms - now_ms()) / 1000 + 1)));
    }
  }
  BearPartition(partition);
  Handle handle;
  handle.state = HandleState::kReserved;
  handle.owner = command.owner;
  handle.claim = std::max(static_cast<Claim>(now_ms()), before.has_value() ? before->claim + 1 : 1);
  // A failover may have made the partition forget a higher claim, if the dead region's clock was
  // ahead. The owner's home would take a lower one for the claim that the owner released then.
  const std::string released_key =
      ReleasedNamesKey(ShardOf(command.owner, options.shards), command.owner);
  if (const auto released = FindReleased(ReadLive(view.store(), released_key), *folded)) {
    handle.claim = std::max(handle.claim, released->claim + 1);
  }
  handle.spelled = command.name;
  handle.since_ms = now_ms();
  // Whoever gives up such a claim leaves the name as it was.
  if (before.has_value() && IsHeldBack(*before)) handle.until_ms = before->until_ms;
  PutHandle(partition, *folded, handle);
  result.number = handle.claim;
  result.changed = true;
  return result;
}

bool Evaluator::Impl::IsHeldBack(const Handle& handle) const {
  const WallMs period = options.messaging.handles.held_back;
  const bool is_ever_held =
      handle.until_ms != 0 && (period > WallMs(0) || handle.until_ms > now_ms());
  return is_ever_held && handle.until_ms - period.count() > CutoffMs(period);
}

// An owner that its home has confirmed since its last takeover: that home may have forgotten what
// it said before.
bool Evaluator::Impl::IsSure(const Handle& handle) {
  if (HOMEPORT_PLANTED("trusts-owned")) {
    return handle.state == HandleState::kOwned;
  }
  return handle.state == HandleState::kOwned &&
         handle.takeover >= view.ResidenceOf(handle.owner).at.epoch.takeover;
}

void Evaluator::Impl::Confirm(Uin partition, const HandleNews& news) {
  const Handle before = FindHandle(partition, news.name).value_or(Handle());
  const bool is_claimed =
      before.state == HandleState::kOwned || before.state == HandleState::kReserved;
  if (before.owner == news.owner) {
    // Also when the claim has ended since: the Free went another way, and was faster.
    if (news.claim == before.claim && before.state != HandleState::kReserved) return;
    if (news.claim < before.claim) {
      // By which claim its owner has it, if it does: both must mean the same one.
      if (news.asked) return;
      HandleNews ask{HandleTelling::kAsk, news.name, before.claim, news.owner};
      return TellOwner(std::move(ask), news.owner);
    }
  } else if (is_claimed) {
    return Contend(partition, before, news);
  } else if (!HOMEPORT_PLANTED("confirms-unasked")) {
    return AskNewcomer(partition, before, news);
  }
  Handle owned{HandleState::kOwned, news.owner, news.claim, news.spelled, now_ms()};
  owned.takeover = view.ResidenceOf(news.owner).at.epoch.takeover;
  // A forwarded confirmation can survive a failover that lost the entry in which the owner took the
  // handle. So unless the owner's row here agrees, it stays reserved and its owner is asked.
  if (owned.takeover > 0 &&
      !core::HandlesOf(view.store(), options.shards, news.owner).Has(news.name)) {
    Handle unsure = before;
    unsure.owner = news.owner;
    unsure.claim = news.claim;
    unsure.spelled = news.spelled;
    if (!is_claimed) {
      unsure.state = HandleState::kReserved;
      unsure.since_ms = now_ms();
    }
    // The row may only be late. AskAboutClaims asks again after a pause.
    if (news.asked && before.state == HandleState::kReserved) return;
    return AskOwner(partition, news.name, std::move(unsure));
  }
  PutHandle(partition, news.name, owned);
  for (const HandleClaim& other : before.others) {
    if (other.owner == news.owner) continue;
    TellOwner({HandleTelling::kLost, news.name, other.claim, news.owner}, other.owner);
  }
}

// Of a claim that this home knows nothing of, or that has long ended: only its owner can tell.
// Until then the name is reserved: else a release would find nothing to end, and be passed by the
// answer.
void Evaluator::Impl::AskNewcomer(Uin partition, const Handle& before, const HandleNews& news) {
  Handle handle{HandleState::kReserved, news.owner, std::max(news.claim, before.claim + 1),
                news.spelled, now_ms()};
  if (before.state == HandleState::kHeld && IsHeldBack(before)) {
    handle.until_ms = before.until_ms;
    handle.heir = before.heir != Uin() ? before.heir : before.owner;
  }
  AskOwner(partition, news.name, std::move(handle));
}

// Another one says to own what somebody has or is claiming. After a takeover both may be right by
// what they know, so whoever is here is asked first.
void Evaluator::Impl::Contend(Uin partition, Handle handle, const HandleNews& news) {
  if (HOMEPORT_PLANTED("nobody-loses")) return;
  // A partition that lost its home may have the releases of a name still before it.
  const bool forgot = view.ResidenceOf(partition).at.epoch.takeover > 0;
  if (IsSure(handle) && !forgot) {
    return TellOwner({HandleTelling::kLost, news.name, news.claim, handle.owner}, news.owner);
  }
  // Of its claims only the last one can be lost.
  HandleClaim other{news.owner, news.claim};
  for (const HandleClaim& one : handle.others) {
    if (one.owner == news.owner) other.claim = std::max(other.claim, one.claim);
  }
  std::erase_if(handle.others, [&](const HandleClaim& one) { return one.owner == news.owner; });
  handle.others.push_back(other);
  AskOwner(partition, news.name, std::move(handle));
}

void Evaluator::Impl::AskOwner(Uin partition, const std::string& name, Handle handle) {
  if (handle.state == HandleState::kOwned) {
    handle.state = HandleState::kReserved;
    handle.since_ms = now_ms();
    handle.until_ms = now_ms() + options.messaging.handles.held_back.count();
    handle.asks = 0;
  }
  ++handle.asks;
  handle.asked_at_ms = now_ms();
  PutHandle(partition, name, handle);
  TellOwner({HandleTelling::kAsk, name, handle.claim, handle.owner}, handle.owner);
}

void Evaluator::Impl::Free(Uin partition, const HandleNews& news) {
  std::optional<Handle> handle = FindHandle(partition, news.name);
  if (!handle.has_value()) return;
  // With a claim all that its owner had before are over.
  const bool is_its = handle->owner == news.owner && handle->claim <= news.claim;
  if (!is_its && !HOMEPORT_PLANTED("frees-whatever")) {
    const size_t waited = std::erase_if(handle->others, [&](const HandleClaim& one) {
      return one.owner == news.owner && one.claim <= news.claim;
    });
    if (waited > 0) PutHandle(partition, news.name, *handle);
    return;
  }
  const bool is_claimed =
      handle->state == HandleState::kOwned || handle->state == HandleState::kReserved;
  if (!is_claimed && !news.released) {
    // The Confirm of that claim may come later, and must find that it is over.
    if (news.claim <= handle->claim) return;
    handle->claim = news.claim;
    return PutHandle(partition, news.name, *handle);
  }
  // A release that comes after the answer to a question still counts.
  const bool was_owned = news.released || handle->state == HandleState::kOwned;
  if (was_owned) handle->until_ms = now_ms() + options.messaging.handles.held_back.count();
  const bool is_held = was_owned || IsHeldBack(*handle);
  handle->state = is_held ? HandleState::kHeld : HandleState::kFree;
  handle->claim = std::max(handle->claim, news.claim);
  handle->since_ms = now_ms();
  if (was_owned) handle->heir = news.heir;
  handle->asks = 0;
  handle->asked_at_ms = 0;
  if (handle->others.empty()) return PutHandle(partition, news.name, *handle);
  const HandleClaim next = handle->others.front();
  handle->others.erase(handle->others.begin());
  // The next one may be none either: its word may have been overtaken by its release.
  if (is_held && handle->heir == Uin()) handle->heir = handle->owner;
  handle->state = HandleState::kReserved;
  handle->owner = next.owner;
  handle->claim = std::max(next.claim, handle->claim + 1);
  AskOwner(partition, news.name, *std::move(handle));
}

bool Evaluator::AskAboutClaims() {
  CHECK(impl_->draft.has_value(), "AskAboutClaims needs an open entry");
  impl_->ServeInheritedOwners();
  impl_->AskAboutOwned();
  const bool more_claims = impl_->AskAboutClaims();
  const bool takes_over = impl_->view.takeovers().count() > 0 &&
                          !(impl_->inherited_owners.done && impl_->owned_names.done);
  return more_claims || takes_over;
}

// A reservation never ends by time alone: a write that its owner's home has accepted may be on the
// way.
bool Evaluator::Impl::AskAboutClaims() {
  const HandleOptions& names = options.messaging.handles;
  if (HOMEPORT_PLANTED("asks-nobody")) return false;
  std::vector<std::pair<Uin, std::string>> reserved;
  const std::string prefix = TablePrefix(shard(), Table::kReserved);
  view.store().Scan(prefix, PrefixEnd(prefix), [&](std::string_view key, std::string_view) {
    reserved.emplace_back(OwnerOfKey(key), NameOfHandleKey(key));
    return true;
  });
  size_t asked = 0;
  for (const auto& [partition, name] : reserved) {
    const HomeOf at = view.ResidenceOf(partition).at;
    if (!at.known || !at.adopted || at.home != options.self) continue;
    std::optional<Handle> handle = FindHandle(partition, name);
    if (!handle.has_value() || handle->state != HandleState::kReserved) continue;
    const int64_t wait = names.claim_lease.count() << std::min(handle->asks, kDoublingsMax);
    const int64_t last_ms = handle->asks > 0 ? handle->asked_at_ms : handle->since_ms;
    // A clock that was set back says nothing of how long it was.
    if (now_ms() >= last_ms && now_ms() - last_ms < wait) continue;
    AskOwner(partition, name, *std::move(handle));
    if (++asked == kAsksPerEntry) return true;
  }
  return false;
}

// ---- at the owner's home

CommandResult Evaluator::Impl::operator()(const TakeHandle& command) {
  const Result<std::string> folded = Fold(command.name);
  if (!folded.ok()) return Refused(folded.status());
  const AccountKind kind = view.ResidenceOf(command.user).kind;
  if (Status bad = CheckServed(command.user, kind, NounOf(kind)); !bad.ok()) {
    return Refused(std::move(bad));
  }
  if (command.claim == 0 || command.claim > kClaimMax) {
    return Refused(Status::BadRequest("there is no such claim: reserve the name first"));
  }
  OwnedHandles owned = HandlesOf(command.user);
  CommandResult result;
  const Stamp at = NextStamp(OwnedHandlesKey(shard(), command.user), command.user);
  const uint32_t takeover = at.epoch.takeover;
  // A dead region may have taken the name and released it by this very claim. That does not count
  // any more, so whoever lost its home takes names under claims of their own: other ones at each
  // heir.
  const Claim claim = command.claim + takeover;
  const auto before = std::find_if(owned.handles.begin(), owned.handles.end(),
                                   [&](const OwnedHandle& one) { return one.name == *folded; });
  if (before != owned.handles.end() && before->lost_to == Uin()) {
    // The partition may have given the handle to someone else when this claim ended. The later
    // claim proves nothing: it may come from a tail, and the partition may be about to refuse it.
    if (command.claim < before->claim && command.claim <= owned.ended_through) {
      return Refused(Status::Refused("this claim has ended; claim the name again"));
    }
    // Its owner may have released it elsewhere and claimed it anew, which this home has not heard
    // yet: what was released must not take away what is taken now.
    const bool is_newer = command.claim > before->claim;
    if (is_newer) before->claim = std::max(claim, owned.ended_through + 1);
    // Wanted since the takeover: that a dead region had released it before does not count.
    if (is_newer || before->at.epoch.takeover < takeover) {
      before->takeover = takeover;
      before->at = at;
      const HandleNews wanted{HandleTelling::kConfirm, *folded, before->claim, command.user,
                              before->spelled};
      PutHandles(command.user, owned);
      TellPartition(wanted);
    }
    return result;
  }
  if (command.claim <= owned.ended_through) {
    // Else the same claim would be given out again, or one that an earlier name of this owner has
    // ruled out, where clocks differ.
    TellPartition(EndOfClaim(
        {HandleTelling::kFree, *folded, owned.ended_through, command.user}, command.claim,
        FindReleased(view.FindLive(ReleasedNamesKey(shard(), command.user)), *folded)));
    return Refused(Status::Refused("this claim has ended; claim the name again"));
  }
  const bool was_lost = before != owned.handles.end();
  if (was_lost) owned.handles.erase(before);
  if (owned.handles.size() >= kHandlesMax) {
    return Refused(Status::TooLarge(
        kHandlesMax,
        fmt::format("an account may have at most {} names; release one", kHandlesMax)));
  }
  if (was_lost) NextAccountVersion(command.user);  // its devices list it as lost
  owned.handles.push_back({*folded, command.name, claim, now_ms(), {}, takeover, at});
  PutHandles(command.user, owned);
  TellPartition({HandleTelling::kConfirm, *folded, claim, command.user, command.name});
  result.changed = true;
  return result;
}

CommandResult Evaluator::Impl::operator()(const ReleaseHandle& command) {
  // Whatever the rules say by now.
  const std::string name = Compared(command.name);
  const AccountKind kind = view.ResidenceOf(command.user).kind;
  if (Status bad = CheckServed(command.user, kind, NounOf(kind)); !bad.ok()) {
    return Refused(std::move(bad));
  }
  const OwnedHandles owned = HandlesOf(command.user);
  CommandResult result;
  const OwnedHandle* const found = owned.Find(name);
  if (found == nullptr) return result;
  const Stamp at = NextStamp(OwnedHandlesKey(shard(), command.user), command.user);
  GiveUp(command.user, *found, command.heir);
  const std::string key = ReleasedNamesKey(shard(), command.user);
  PutNext(key, command.user,
          WithReleased(view.FindLive(key), name, {found->claim, command.heir, at}));
  result.changed = true;
  return result;
}

void Evaluator::Impl::GiveUp(Uin owner, const OwnedHandle& one, Uin heir) {
  OwnedHandles owned = HandlesOf(owner);
  std::erase_if(owned.handles, [&](const OwnedHandle& other) { return other.name == one.name; });
  // Else a command that comes once more would take it back.
  if (!HOMEPORT_PLANTED("released-comes-back")) {
    owned.ended_through = std::max(owned.ended_through, one.claim);
  }
  PutHandles(owner, owned);
  if (one.lost_to != Uin()) {
    NextAccountVersion(owner);  // its devices list it no longer
    return;
  }
  HandleNews free{HandleTelling::kFree, one.name, one.claim, owner};
  free.released = true;
  free.heir = heir;
  TellPartition(std::move(free));
}

// In one entry: the claim is ruled out for ever, and said to be free. Or it has the name: then the
// claim that both homes mean is the higher one, so that it can be released by it.
void Evaluator::Impl::AnswerAsk(Uin owner, const HandleNews& news) {
  OwnedHandles owned = HandlesOf(owner);
  if (owned.Has(news.name)) {
    const auto one = std::find_if(owned.handles.begin(), owned.handles.end(),
                                  [&](const OwnedHandle& own) { return own.name == news.name; });
    if (one->claim < news.claim) {
      one->claim = std::max(news.claim, owned.ended_through + 1);
      PutHandles(owner, owned);
    }
    HandleNews confirm{HandleTelling::kConfirm, news.name, one->claim, owner, one->spelled};
    confirm.asked = true;
    return TellPartition(std::move(confirm));
  }
  if (HOMEPORT_PLANTED("claim-stays-open")) {
    return TellPartition({HandleTelling::kFree, news.name, news.claim, owner});
  }
  if (news.claim > owned.ended_through) {
    owned.ended_through = news.claim;
    PutHandles(owner, owned);
  }
  TellPartition(
      EndOfClaim({HandleTelling::kFree, news.name, news.claim, owner}, news.claim,
                 FindReleased(view.FindLive(ReleasedNamesKey(shard(), owner)), news.name)));
}

// Who lost its home has its names as they stood at the cut. It may have released one later, and
// their partitions may have heard of it. So they are claimed again, under claims that nobody has
// spoken of yet. That is nothing that their owner did: what it did in the dead region's tail still
// counts.
void Evaluator::Impl::ClaimAnew(Uin owner) {
  if (HOMEPORT_PLANTED("claims-nothing-anew")) return;
  const uint32_t takeover = view.ResidenceOf(owner).at.epoch.takeover;
  OwnedHandles owned = HandlesOf(owner);
  std::vector<HandleNews> told;
  for (OwnedHandle& one : owned.handles) {
    if (one.lost_to != Uin() || one.takeover >= takeover) continue;
    one.takeover = takeover;
    one.claim = std::max({static_cast<Claim>(now_ms()), owned.ended_through + 1, one.claim + 1});
    told.push_back({HandleTelling::kConfirm, one.name, one.claim, owner, one.spelled});
  }
  if (told.empty()) return;
  PutHandles(owner, owned);
  for (HandleNews& news : told) TellPartition(std::move(news));
}

// Goes on with the rows of a table, at most so many, while the entry has room. What `see` answers
// false to is seen again in another round.
void Evaluator::Impl::GoOn(Pass* pass, Table table,
                           const std::function<bool(const std::string& key)>& see) {
  if (pass->done || view.takeovers().count() == 0) return;
  const std::string prefix = TablePrefix(shard(), table);
  std::vector<std::string> keys;
  view.store().Scan(pass->from.empty() ? prefix : pass->from, PrefixEnd(prefix),
                    [&](std::string_view key, std::string_view) {
                      keys.emplace_back(key);
                      return keys.size() <= kAsksPerEntry;
                    });
  const uint64_t bytes_max = draft->bytes() + kPassBytes;
  for (size_t i = 0; i < keys.size(); ++i) {
    if (i == kAsksPerEntry || draft->bytes() >= bytes_max) {
      pass->from = keys[i];
      return;
    }
    pass->again |= !see(keys[i]);
  }
  pass->done = !pass->again;
  pass->again = false;
  pass->from.clear();
}

// Who is served for the first time since the takeover claims its names anew: here those who ask for
// nothing.
void Evaluator::Impl::ServeInheritedOwners() {
  GoOn(&inherited_owners, Table::kOwnedHandles, [this](const std::string& key) {
    const Uin owner = OwnerOfKey(key);
    const Residence residence = view.ResidenceOf(owner);
    if (residence.at.home != options.self || !residence.inherited || residence.is_deleted)
      return true;
    return CheckServed(owner, residence.kind, NounOf(residence.kind)).ok();
  });
}

// Names whose owner's home may have forgotten that it ever took them.
void Evaluator::Impl::AskAboutOwned() {
  GoOn(&owned_names, Table::kHandle, [this](const std::string& key) {
    const Uin partition = OwnerOfKey(key);
    const Residence residence = view.ResidenceOf(partition);
    if (residence.at.home != options.self) return true;
    if (!CheckServed(partition, AccountKind::kPartition, "partition").ok()) return false;
    const std::string name(NameOfHandleKey(key));
    std::optional<Handle> handle = FindHandle(partition, name);
    if (!handle.has_value() || handle->state != HandleState::kOwned || IsSure(*handle)) return true;
    AskOwner(partition, name, *std::move(handle));
    return true;
  });
}

// Only after a takeover that forgot a reservation. Its owner's devices are told with the account,
// until it releases the name.
void Evaluator::Impl::Lose(Uin owner, const HandleNews& news) {
  OwnedHandles owned = HandlesOf(owner);
  if (!owned.Owns(news.name, news.claim)) return;
  for (OwnedHandle& one : owned.handles) {
    if (one.name == news.name) one.lost_to = news.owner;
  }
  PutHandles(owner, owned);
  NextAccountVersion(owner);
}

// ---- between them

void Evaluator::Impl::TellPartition(HandleNews news) {
  const HandleOptions& names = options.messaging.handles;
  const Uin partition = PartitionOfHandle(FoldName(news.name, names.rules), names);
  TellOwner(std::move(news), partition);
}

void Evaluator::Impl::TellOwner(HandleNews news, Uin owner) {
  const HomeOf at = view.ResidenceOf(owner).at;
  Intent intent;
  intent.kind = IntentKind::kHandle;
  intent.handle = std::move(news);
  draft->AddIntent(std::move(intent),
                   {{at.home, ShardOf(owner, options.shards), at.epoch, {owner}}});
}

void Evaluator::Impl::LearnHandle(Uin to, const HandleNews& news) {
  const bool to_partition = IsHandlePartition(to);
  switch (news.telling) {
    case HandleTelling::kConfirm:
      if (to_partition) Confirm(to, news);
      return;
    case HandleTelling::kFree:
      if (to_partition) Free(to, news);
      return;
    case HandleTelling::kAsk:
      if (!to_partition) AnswerAsk(to, news);
      return;
    case HandleTelling::kLost:
      if (!to_partition) Lose(to, news);
      return;
  }
}

}  // namespace homeport::core
