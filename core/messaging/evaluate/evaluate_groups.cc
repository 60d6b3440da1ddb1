#include <fmt/format.h>

#include "core/messaging/evaluate/evaluator_impl.h"
#include "core/planted.h"

namespace homeport::core {

namespace {

// Of what one fan-out parks in one entry; a queue's entry has 4 MiB at most.
constexpr uint64_t kFanoutParkedBytesMax = 1 << 20;

}  // namespace

// Groups: members, owners, events, and messages to all of them.

// ---- members

Status Evaluator::Impl::CheckMember(Uin user) {
  const Residence residence = view.ResidenceOf(user);
  if (residence.is_deleted) return WasDeleted(user);
  if (residence.at.home != Incarnation() && residence.kind == AccountKind::kUser) return {};
  return Status::BadRequest(fmt::format("{} is not a user", user.value()));
}

// Makes `user` a member; kTooLarge when the group is full. REQUIRES: CheckMember.
Status Evaluator::Impl::AddTo(Uin group, Uin user, bool* changed, MemberCause cause) {
  GroupMembers& members = view.MembersOf(group);
  if (members.Contains(user)) return {};
  const bool owned = view.ResidenceOf(group).owner != Uin();
  const uint64_t limit = owned ? options.messaging.group_members_max : kGroupMembersMax;
  if (members.size() >= limit) {
    return Status::TooLarge(limit, fmt::format("the group is full: it has {} members", limit));
  }
  const HomeOf at = view.ResidenceOf(user).at;
  members.Add(user, {at.home, ShardOf(user, options.shards), at.epoch});
  Roster(*this, group).Write(user, cause);
  *changed = true;
  return {};
}

// The last member may leave even as the owner, so that nobody can be trapped in a group.
Status Evaluator::Impl::CheckMayLeave(Uin group, Uin user) {
  if (view.ResidenceOf(group).owner != user || view.MembersOf(group).size() <= 1) return {};
  return Status::Refused(
      "the owner cannot leave; transfer the group first, or remove the other members");
}

void Evaluator::Impl::RemoveFrom(Uin group, Uin user, MemberCause cause) {
  view.MembersOf(group).Remove(user);
  Roster(*this, group).Write(user, cause);
}

CommandResult Evaluator::Impl::operator()(const JoinGroup& command) {
  if (Status bad = CheckServed(command.group, AccountKind::kGroup, "group"); !bad.ok()) {
    return Refused(std::move(bad));
  }
  if (Status bad = CheckMember(command.user); !bad.ok()) return Refused(std::move(bad));
  CommandResult result;
  const bool is_member = view.MembersOf(command.group).Contains(command.user);
  // A member who could not join again must not override a removal that is in a tail.
  if (FindGroup(command.group).closed) {
    if (is_member) return result;
    return Refused(Status::Refused("the group is closed, so only its owner can add members"));
  }
  if (const Uin owner = view.ResidenceOf(command.group).owner;
      owner != Uin() && Blocks(owner, command.user)) {
    return is_member ? result : Refused(Status::Refused("the group's owner blocks this user"));
  }
  if (is_member) {
    Roster(*this, command.group).Confirm(command.user, MemberCause::kRepeatedJoin);
    return result;
  }
  result.status = AddTo(command.group, command.user, &result.changed);
  if (result.changed) Roster(*this, command.group).AnnounceJoin(command.user);
  return result;
}

CommandResult Evaluator::Impl::operator()(const LeaveGroup& command) {
  if (Status bad = CheckServed(command.group, AccountKind::kGroup, "group"); !bad.ok()) {
    return Refused(std::move(bad));
  }
  CommandResult result;
  if (!view.MembersOf(command.group).Contains(command.user)) {
    Roster(*this, command.group).Confirm(command.user);
    return result;
  }
  if (Status bad = CheckMayLeave(command.group, command.user); !bad.ok()) {
    return Refused(std::move(bad));
  }
  PostEvent(command.group, command.user, {GroupEventKind::kLeft, {}, {}});
  RemoveFrom(command.group, command.user, MemberCause::kOwnLeave);
  result.changed = true;
  return result;
}

// ---- owners

AccountInfo Evaluator::Impl::FindGroup(Uin group) const {
  const auto bytes = view.FindLive(AccountKey(shard(), group));
  auto account = bytes.has_value() ? DecodeAccount(*bytes) : std::nullopt;
  CHECK(account.has_value(), "a group that is served here has its account", group);
  return std::move(*account);
}

void Evaluator::Impl::PutChanged(AccountInfo account) {
  account.changed = {};
  account.changed_at_ms = now_ms();
  const std::string key = AccountKey(shard(), account.uin);
  const Stamp stamp{account.epoch, NextAccountVersion(account.uin)};
  Put(key, stamp, EncodeAccount(account));
  const FeedType type = account.is_deleted ? FeedType::kAccountDeleted : FeedType::kAccountUpdated;
  draft->Note(NoteOfRow(type, account.kind, key, stamp));
  view.AccountDrafted(account.uin);
}

Status Evaluator::Impl::CheckOwner(Uin group, Uin by) {
  RETURN_IF_ERROR(CheckServed(group, AccountKind::kGroup, "group"));
  if (view.ResidenceOf(group).owner == by && by != Uin()) return {};
  return Status::Refused(fmt::format("user {} does not own this group", by.value()));
}

CommandResult Evaluator::Impl::operator()(const CreateGroup& command) {
  if (Status bad = CheckMember(command.owner); !bad.ok()) return Refused(std::move(bad));
  if (Status bad = CheckLabel(command.title, "a title"); !bad.ok()) return Refused(std::move(bad));
  AccountInfo group{command.group, AccountKind::kGroup, command.name, options.self, {}, 0};
  group.owner = command.owner;
  group.title = command.title;
  return Create(std::move(group));
}

CommandResult Evaluator::Impl::operator()(const RenameGroup& command) {
  if (Status bad = CheckOwner(command.group, command.by); !bad.ok()) {
    return Refused(std::move(bad));
  }
  if (Status bad = CheckLabel(command.title, "a title"); !bad.ok()) return Refused(std::move(bad));
  AccountInfo group = FindGroup(command.group);
  CommandResult result;
  result.changed = std::exchange(group.title, command.title) != command.title;
  if (!result.changed) {
    ConfirmField(*this, AccountKey(shard(), group.uin), kTitleField);
    return result;
  }
  PutChanged(group);
  PostEvent(command.group, command.by, {GroupEventKind::kRenamed, {}, command.title});
  return result;
}

CommandResult Evaluator::Impl::operator()(const CloseGroup& command) {
  if (Status bad = CheckOwner(command.group, command.by); !bad.ok()) {
    return Refused(std::move(bad));
  }
  AccountInfo group = FindGroup(command.group);
  CommandResult result;
  result.changed = std::exchange(group.closed, command.closed) != command.closed;
  if (!result.changed) {
    ConfirmField(*this, AccountKey(shard(), group.uin), kClosedField);
    return result;
  }
  PutChanged(group);
  const auto kind = command.closed ? GroupEventKind::kClosed : GroupEventKind::kOpened;
  PostEvent(command.group, command.by, {kind, {}, {}});
  return result;
}

CommandResult Evaluator::Impl::operator()(const AddMember& command) {
  if (Status bad = CheckOwner(command.group, command.by); !bad.ok()) {
    return Refused(std::move(bad));
  }
  if (Status bad = CheckMember(command.user); !bad.ok()) return Refused(std::move(bad));
  if (Blocks(command.user, command.by) && !view.MembersOf(command.group).Contains(command.user)) {
    return Refused(Status::Refused("this user blocks the group's owner, who cannot add them"));
  }
  CommandResult result;
  result.status = AddTo(command.group, command.user, &result.changed);
  if (result.changed) {
    PostEvent(command.group, command.by, {GroupEventKind::kAdded, command.user, {}});
  } else if (result.status.ok()) {
    Roster(*this, command.group).Confirm(command.user);
  }
  return result;
}

CommandResult Evaluator::Impl::operator()(const RemoveMember& command) {
  if (Status bad = CheckOwner(command.group, command.by); !bad.ok()) {
    return Refused(std::move(bad));
  }
  CommandResult result;
  if (!view.MembersOf(command.group).Contains(command.user)) {
    Roster(*this, command.group).Confirm(command.user);
    return result;
  }
  if (Status bad = CheckMayLeave(command.group, command.user); !bad.ok()) {
    return Refused(std::move(bad));
  }
  PostEvent(command.group, command.by, {GroupEventKind::kRemoved, command.user, {}});
  RemoveFrom(command.group, command.user, MemberCause::kCommand);
  result.changed = true;
  return result;
}

CommandResult Evaluator::Impl::operator()(const TransferGroup& command) {
  if (Status bad = CheckOwner(command.group, command.by); !bad.ok()) {
    return Refused(std::move(bad));
  }
  if (!view.MembersOf(command.group).Contains(command.to)) {
    return Refused(Status::Refused(fmt::format("user {} is not a member", command.to.value())));
  }
  if (Blocks(command.to, command.by)) {
    return Refused(
        Status::Refused("this user blocks the group's owner, who cannot hand the group to them"));
  }
  AccountInfo group = FindGroup(command.group);
  CommandResult result;
  result.changed = std::exchange(group.owner, command.to) != command.to;
  if (!result.changed) {
    ConfirmField(*this, AccountKey(shard(), group.uin), kOwnerField);
    return result;
  }
  PutChanged(group);
  PostEvent(command.group, command.by, {GroupEventKind::kTransferred, command.to, {}});
  return result;
}

// ---- what the group's members get

// At its place among the messages. A group that nobody owns is an open room: it tells nothing.
void Evaluator::Impl::PostEvent(Uin group, Uin by, GroupEvent event) {
  const Residence residence = view.ResidenceOf(group);
  if (residence.owner == Uin()) return;
  const uint64_t group_seq = ++view.GroupSeqOf(group);
  // Its id is the group's home's, and so is the epoch.
  const Message message{MessageId(NewId()), by, {}, now_ms(), {}, residence.at.epoch};
  Put(GroupMessageKey(shard(), group, group_seq), {residence.at.epoch, Version(group_seq)},
      EncodeGroupMessage({.group_seq = group_seq,
                          .message = message,
                          .event = std::move(event),
                          .at_ms = now_ms()}));
  FanOut(group, group_seq, view.MembersOf(group).TargetsWithout(Uin()));
}

// What is drafted and not applied is younger than anything that may go.
std::vector<uint64_t> Evaluator::Impl::OldPlaces(Uin group, int64_t before_ms, size_t rows_max) {
  const uint64_t floor = view.CountersOf(group).floor.version.value();
  std::vector<uint64_t> places;
  view.store().Scan(
      GroupMessageKey(shard(), group, floor) + '\0', PrefixEnd(GroupMessagePrefix(shard(), group)),
      [&](std::string_view key, std::string_view value) {
        const std::optional<Row> row = DecodeRow(value);
        const auto message = row.has_value() ? DecodeGroupMessage(row->value) : std::nullopt;
        if (!message.has_value()) return false;
        const int64_t at_ms = message->at_ms != 0 ? message->at_ms : message->message.sent_at_ms;
        if (at_ms > before_ms) return false;
        places.push_back(PlaceOfGroupMessageKey(key).group_seq);
        return places.size() < rows_max;
      });
  return places;
}

// Tombstones count: who has left may still lack what was said before. An item comes into an inbox
// later than its message into the group, by as long as the regions were apart.
size_t Evaluator::Impl::SpareWhatMembersLack(GroupTrim* trim, size_t rows_max) const {
  if (trim->next_member.empty()) return 0;
  std::vector<Uin> users;
  view.store().Scan(std::exchange(trim->next_member, {}),
                    PrefixEnd(MemberPrefix(shard(), trim->group)),
                    [&](std::string_view key, std::string_view) {
                      if (users.size() == rows_max) {
                        trim->next_member = key;
                        return false;
                      }
                      users.push_back(UserOfMemberKey(key));
                      return true;
                    });
  const int64_t apart_ms = options.messaging.device_gone_after.count();
  for (const Uin user : users) {
    if (const auto since_ms = LacksSince(user)) {
      trim->before_ms = std::min(trim->before_ms, *since_ms - apart_ms);
    }
  }
  return users.size();
}

size_t Evaluator::Impl::TrimGroup(Uin group, size_t rows_max) {
  if (!group_trim.has_value() || group_trim->group != group) {
    const auto keep =
        std::max(options.messaging.group_retention, options.messaging.device_gone_after);
    const int64_t before_ms = CutoffMs(keep);
    if (OldPlaces(group, before_ms, 1).empty()) return 0;
    group_trim = {group, before_ms, MemberPrefix(shard(), group)};
  }
  const size_t members = SpareWhatMembersLack(&*group_trim, rows_max);
  if (members == rows_max) return members;
  const std::vector<uint64_t> old = OldPlaces(group, group_trim->before_ms, rows_max - members);
  if (old.empty()) return members;
  const uint64_t last = view.GroupSeqOf(group);
  Counters& changed = Count(group);
  draft->TrimGroup(group, changed.floor.version.value(), old.back());
  changed.floor = {view.ResidenceOf(group).at.epoch, Version(old.back())};
  changed.messages = last;  // the messages may no longer be there to tell
  return members + old.size();
}

void Evaluator::Impl::FanOut(Uin group, uint64_t group_seq, std::vector<Target> targets) {
  if (targets.empty()) return;
  Intent fanout;
  fanout.kind = IntentKind::kFanout;
  fanout.group = group;
  fanout.group_seq = group_seq;
  draft->AddIntent(std::move(fanout), std::move(targets));
}

void Evaluator::Impl::PostToGroup(Uin group, const Residence& residence, const Intent& post) {
  const Message& message = post.message;
  std::string key = RememberedKeyOf(group, message.sender, message.client_message);

  Roster roster(*this, group);
  if (post.kind != IntentKind::kAccepted) roster.ReconcileOverdue();
  const bool is_edit = message.revision != Stamp();
  const int64_t written_ms = is_edit ? message.edited_at_ms : message.sent_at_ms;
  if (!roster.MayPost(post, written_ms)) {
    return RefuseDelivery(*this, group, message, Undelivered::Reason::kNotMember);
  }
  const int64_t written_us = roster.TimeOf(post, written_ms);
  if (view.FindLive(key).has_value()) {
    ApplyEdit(*this, key, message, post.to_sender, written_us);
    return;
  }
  GroupMessage row{
      .message = message, .at_ms = now_ms(), .to_sender = post.to_sender, .posted_us = written_us};
  if (is_edit) {  // It has overtaken its post, and goes to the recipients of that post.
    row.edited_us = written_us;
    row.posted_us -= StartOfMs(std::max<int64_t>(0, written_ms - message.sent_at_ms));
  }
  const MastershipEpoch epoch = residence.at.epoch;
  const uint64_t group_seq = row.group_seq = ++view.GroupSeqOf(group);
  Put(GroupMessageKey(shard(), group, group_seq), {epoch, Version(group_seq)},
      EncodeGroupMessage(row));
  Put(key, {epoch, kFirst},
      EncodeRemembered({.message = message.id,
                        .at_ms = now_ms(),
                        .group_seq = group_seq,
                        .revision = message.revision,
                        .first_epoch = epoch}));
  draft->Note(NoteOfMessage(FeedType::kMessageCreated, group, AccountKind::kGroup,
                            {epoch, Version(group_seq)}, message));
  roster.FanOut(group_seq, row, [&](const MemberHistory& member) {
    return member.IsCertainAt(row.posted_us) ? member.WasSent(MomentOf(row)) : member.is_member();
  });
}

// A copy that was sent on, parked, or is consumed in a dead region's role may come once more: its
// sender died with the entry in which it had sent it on. Those that come straight from the group's
// home stand in one entry with the cursor that passes them.
bool Evaluator::Impl::IsFirstCopy(Uin user, const Residence& residence, const Intent& fanout) {
  std::string key = RememberedKeyOf(user, fanout.group, ClientMessageId(fanout.group_seq));
  if (HOMEPORT_PLANTED("copies-forgotten")) return true;
  if (FindRemembered(key).has_value()) return false;
  Put(key, {residence.at.epoch, kFirst}, EncodeRemembered({{}, now_ms(), fanout.group_seq}));
  return true;
}

// Each parked copy is a row of its own, so those of a large group need not fit into one entry: past
// a limit the rest is addressed to this shard again, and taken with a later entry.
void Evaluator::Impl::TakeFanout(const AddressedIntent& in, const Origin& origin) {
  struct Copies {
    std::vector<Uin> users;
    std::vector<uint64_t> versions;
  };
  std::map<MastershipEpoch, Copies> here;
  std::map<std::pair<Incarnation, MastershipEpoch>, std::vector<Uin>> elsewhere;
  std::vector<Uin> later;
  uint64_t parked_bytes = 0;
  for (const Uin user : in.target.users) {
    if (!IsMine(user)) continue;
    const Residence residence = view.ResidenceOf(user);
    if (residence.kind != AccountKind::kUser) continue;  // joined before it became a group
    // A member may be known to the group before its account is created; its inbox may start before
    // it, too.
    switch (Judge(user, residence, in.target.epoch, false)) {
      case Verdict::kPark: {
        if (parked_bytes >= kFanoutParkedBytesMax) {
          later.push_back(user);
          break;
        }
        const uint64_t before = draft->bytes();
        Park(user, in.target.epoch, in.intent, origin);
        parked_bytes += draft->bytes() - before;
        break;
      }
      case Verdict::kForward:
        elsewhere[{residence.at.home, residence.at.epoch}].push_back(user);
        break;
      case Verdict::kHere: {
        if (residence.is_deleted) {
          TakeForDeleted(*this, user, in.intent);
          break;
        }

        if (in.intent.again && !IsFirstCopy(user, residence, in.intent)) break;
        Copies& copies = here[residence.at.epoch];
        copies.users.push_back(user);
        copies.versions.push_back(++view.InboxVersionOf(user));
        break;
      }
    }
  }
  const std::string item =
      EncodeInboxItem({std::nullopt, in.intent.group, in.intent.group_seq, now_ms()});
  for (auto& [epoch, copies] : here) {
    draft->Fanout(item, epoch, std::move(copies.users), std::move(copies.versions));
  }
  std::vector<Target> targets;
  for (auto& [address, users] : elsewhere) {
    targets.push_back({address.first, shard(), address.second, std::move(users)});
  }
  if (!later.empty()) {
    targets.push_back({options.self, shard(), in.target.epoch, std::move(later)});
  }
  if (targets.empty()) return;
  Intent next = in.intent;
  next.again = true;
  draft->AddIntent(std::move(next), std::move(targets));
}

void SendMembership(Evaluator::Impl& shard, Uin group, Uin user, const Membership& membership) {
  Intent intent;
  intent.kind = IntentKind::kReceipt;
  intent.receipt = {.from = group, .membership = membership};
  shard.SendTo(user, std::move(intent));
}

}  // namespace homeport::core
