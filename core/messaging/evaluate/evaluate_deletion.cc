// The deletion of users and groups. See chat_rules.h and docs/build/deletion.md.
#include <fmt/format.h>
#include <algorithm>
#include "core/messaging/evaluate/evaluator_impl.h"

namespace homeport::core {
namespace {

constexpr size_t kErasedRowsPerStep = 512;

Intent IntentOf(Erasure erasure) {
  Intent intent;
  intent.kind = IntentKind::kErasure;
  intent.erasure = std::move(erasure);
  return intent;
}

void LeaveAsDeleted(Evaluator::Impl& shard, Uin user, Uin group) {
  shard.SendTo(group, IntentOf({Erasure::Step::kMember, user}));
}

void EndContact(Evaluator::Impl& shard, Uin user, Uin peer) {
  Intent intent;
  intent.kind = IntentKind::kContact;
  intent.contact = {user, kHalfOfDeleted, ""};
  shard.SendTo(peer, std::move(intent));
}

// Updates the other account, if the row relates the deleted account to one.
void Unlink(Evaluator::Impl& shard, const std::string& key) {
  const Uin uin = OwnerOfKey(key);
  const Table table = TableOf(key);
  if (table == Table::kMembership) LeaveAsDeleted(shard, uin, PeerOfKey(key));
  if (table == Table::kMember && shard.view.FindLive(key)) {
    SendMembership(shard, uin, UserOfMemberKey(key), {kLastStamp, false});
  }
  if (table != Table::kContact) return;
  const Contact contact = shard.FindContact(uin, PeerOfKey(key)).value_or(Contact());
  if (contact.mine.at != Stamp() || contact.peers.at != Stamp())
    EndContact(shard, uin, PeerOfKey(key));
}

// The ranges cover every possible key, because another region may have rows that this one lacks.
// All earlier drafts are in the store by now, because the step's intent has been applied.
void EraseRows(Evaluator::Impl& shard, Uin uin, const std::string& from) {
  std::vector<Table> tables(kErasedTables.begin(), kErasedTables.end());
  tables.push_back(Table::kMembership);  // The groups remove these rows.
  size_t rows = 0;
  for (const Table table : tables) {
    ErasedRange range{uin, std::max(from, OwnerPrefix(shard.shard(), table, uin)),
                      EndOfOwner(shard.shard(), table, uin)};
    if (range.first >= range.end) continue;
    std::vector<std::string> keys;
    shard.view.store().Scan(range.first, range.end, [&](std::string_view key, std::string_view) {
      keys.emplace_back(key);
      return ++rows < kErasedRowsPerStep;
    });
    for (const std::string& key : keys) Unlink(shard, key);
    const bool is_full = rows == kErasedRowsPerStep;
    if (is_full) range.end = keys.back() + '\0';
    if (IsErasedTable(table)) shard.draft->Erase(range);
    if (is_full) return shard.SendTo(uin, IntentOf({Erasure::Step::kRows, uin, range.end}));
  }
}

// A failed region's tail is dropped for a deleted user, except for what concerns other accounts.
void UnlinkTail(Evaluator::Impl& shard, Uin user, const TailNews& tail) {
  const auto mark =
      shard.view.FindLive(FailoverMarkKey(shard.shard(), tail.takeover, shard.options.self));
  const int64_t failover_ms = mark ? static_cast<int64_t>(DecodeNumber(*mark)) : shard.now_ms();
  const int64_t forgotten_ms = failover_ms - WallMs(shard.options.messaging.RetryWindow()).count();
  for (const Message& message : tail.messages) {
    const auto row = std::ranges::find(
        tail.rows, shard.RememberedKeyOf(user, kSentByOwner, message.client_message),
        &TailRow::key);
    const auto sent = row != tail.rows.end() ? DecodeRemembered(row->value) : std::nullopt;
    if (!sent || sent->to == Uin()) continue;
    // A rebuilt tail also has messages that their recipients got long ago, and have forgotten.
    const bool is_rebuilt =
        tail.written_at.count() > std::max(message.sent_at_ms, message.edited_at_ms);
    if (is_rebuilt && message.sent_at_ms < forgotten_ms) continue;
    Intent accepted;
    accepted.kind = IntentKind::kAccepted;
    accepted.message = message;
    shard.SendTo(sent->to, std::move(accepted));
  }
  for (const TailRow& row : tail.rows) {
    const std::optional<Table> table = ReplicatedTableOf(row.key);
    if (table == Table::kContact &&
        DecodeContact(row.value).value_or(Contact()).mine.at != Stamp()) {
      EndContact(shard, user, PeerOfKey(row.key));
    }
    const auto sent = table == Table::kRemembered ? DecodeRemembered(row.value) : std::nullopt;
    if (!sent || !sent->recalled || sent->to == Uin()) continue;
    Intent recall;
    recall.kind = IntentKind::kRecall;
    recall.message = {sent->message, user, ClientMessageOfRememberedKey(row.key), sent->at_ms, {}};
    shard.SendTo(sent->to, std::move(recall));
  }
}

CommandResult DeleteIfAllowed(Evaluator::Impl& shard, Uin uin, AccountKind kind, Status allowed) {
  CommandResult result;
  const Residence residence = shard.view.ResidenceOf(uin);
  if (residence.is_deleted && residence.kind == kind) return result;
  if (!allowed.ok()) return Refused(std::move(allowed));
  if (!shard.has_chat_format) return Refused(NotFinalized("deleting an account"));
  BeginDeletion(shard, uin);
  // The response waits until the owner's home has this. The other members are told later.
  if (residence.owner != Uin()) SendMembership(shard, uin, residence.owner, {kLastStamp, false});
  result.changed = true;
  return result;
}

}  // namespace

Status WasDeleted(Uin uin) {
  return Status::BadRequest(fmt::format("account {} was deleted", uin.value()));
}

CommandResult Evaluate(Evaluator::Impl& shard, const DeleteUser& command) {
  return DeleteIfAllowed(shard, command.user, AccountKind::kUser,
                         shard.CheckServed(command.user, AccountKind::kUser, "user"));
}

CommandResult Evaluate(Evaluator::Impl& shard, const DeleteGroup& command) {
  return DeleteIfAllowed(shard, command.group, AccountKind::kGroup,
                         command.by == Uin()
                             ? shard.CheckServed(command.group, AccountKind::kGroup, "group")
                             : shard.CheckOwner(command.group, command.by));
}

bool OutlivesTail(Evaluator::Impl& shard, const AccountInfo& deleted, const TailNews& tail) {
  if (deleted.fields.empty()) return false;
  return std::ranges::any_of(shard.view.MembersOf(deleted.uin).Users(), [&](Uin user) {
    return !shard.view.ResidenceOf(user).is_deleted &&
           std::ranges::count(tail.rows, MemberKey(shard.shard(), deleted.uin, user),
                              &TailRow::key) == 0;
  });
}

void BeginDeletion(Evaluator::Impl& shard, Uin uin, bool is_abandoned) {
  const AccountInfo account = shard.FindGroup(uin);  // It finds a user's account, too.
  for (const OwnedHandle& handle : shard.HandlesOf(uin).handles) shard.GiveUp(uin, handle, {});

  AccountInfo rest{uin, account.kind, "", account.home, account.epoch};
  rest.deps = account.deps;
  rest.is_deleted = true;
  if (is_abandoned) rest.fields = {{"abandoned", "1"}};
  shard.PutChanged(std::move(rest));

  // With this trim point, every message counts as expired.
  Counters& counters = shard.Count(uin);
  Counters cleared;
  cleared.account = counters.account;
  cleared.writes = counters.writes;
  cleared.unparking = counters.unparking;
  cleared.floor = kLastStamp;
  counters = std::move(cleared);

  const ShardId name_shard = ShardOfName(account.name, shard.options.shards);
  shard.draft->AddIntent(
      IntentOf({Erasure::Step::kName, uin, NameKey(name_shard, account.kind, account.name)}),
      {{shard.options.self, name_shard, {}, {uin}}});
  shard.SendTo(uin, IntentOf({Erasure::Step::kRows, uin}));
}

void TakeForDeleted(Evaluator::Impl& shard, Uin uin, const Intent& intent) {
  // The intent has been a row in every store. An empty erasure has their files compacted again.
  if (intent.kind == IntentKind::kTail || !intent.message.body.empty() ||
      !intent.contact.text.empty()) {
    const std::string nowhere = OwnerPrefix(shard.shard(), Table::kExecuted, uin);
    shard.draft->Erase({uin, nowhere, nowhere});
  }
  switch (intent.kind) {
    case IntentKind::kErasure: {
      if (intent.erasure.step != Erasure::Step::kRows) return;
      const Residence residence = shard.view.ResidenceOf(uin);
      if (residence.inherited) shard.RecordHome(uin, residence.at.epoch);
      return EraseRows(shard, uin, intent.erasure.key);
    }
    case IntentKind::kTail:
      return UnlinkTail(shard, uin, intent.tail);
    case IntentKind::kHandle:
      return shard.LearnHandle(uin, intent.handle);
    // These show a relation that began before its home knew of the deletion.
    case IntentKind::kFanout:
      return LeaveAsDeleted(shard, uin, intent.group);
    case IntentKind::kReceipt:
      if (intent.receipt.membership.is_member) LeaveAsDeleted(shard, uin, intent.receipt.from);
      return;
    case IntentKind::kContact:
      if (intent.contact.half.wants) EndContact(shard, uin, intent.contact.from);
      [[fallthrough]];
    default:
      return ReportUndelivered(shard, uin, intent, Undelivered::Reason::kNoAccount);
  }
}

void ConfirmDeletion(Evaluator::Impl& shard, Uin uin) {
  const std::string after_all_rows = "\xff";
  shard.SendTo(uin, IntentOf({Erasure::Step::kRows, uin, after_all_rows}));
}

void ReleaseName(Evaluator::Impl& shard, const Erasure& erasure) {
  if (ReplicatedTableOf(erasure.key, shard.shard()) != Table::kName) return;
  const auto now_ms = static_cast<uint64_t>(shard.now_ms());
  const std::string retired = RetiredNameKey(erasure.key, erasure.account);
  if (!shard.view.FindLive(retired))
    shard.Put(retired, {{}, Version(now_ms)}, EncodeNumber(now_ms));
  ConfirmDeletion(shard, erasure.account);
  shard.draft->Erase({erasure.account, erasure.key});
}

void RemoveDeletedMember(Evaluator::Impl& shard, Uin group, Uin user) {
  if (!shard.CheckServed(group, AccountKind::kGroup, "group").ok()) return;
  const bool was_member = shard.view.MembersOf(group).Contains(user);
  if (was_member) {
    shard.RemoveFrom(group, user, MemberCause::kOwnLeave);
    ConfirmDeletion(shard, user);
  }
  // The deletion has decided any conflict about this member.
  for (uint32_t failover = 1; failover <= shard.view.takeovers().count(); ++failover) {
    const std::string key =
        ConflictKey(shard.shard(), group, MemberKey(shard.shard(), group, user), failover);
    if (shard.view.FindLive(key)) shard.Delete(key, shard.NextStamp(key, group));
  }
  if (shard.view.ResidenceOf(group).owner == user) {
    const std::vector<Uin> others = shard.view.MembersOf(group).Users();
    // After a failover, the failed region's tail may still bring members.
    if (others.empty() && shard.view.ResidenceOf(group).at.epoch.takeover > 0) return;
    if (others.empty()) return BeginDeletion(shard, group, /*is_abandoned=*/true);
    AccountInfo account = shard.FindGroup(group);
    account.owner = std::ranges::min(others, {}, [&](Uin member) {
      const auto row = shard.view.FindLive(MemberKey(shard.shard(), group, member));
      const bool has_left_in_tail = !Roster(shard, group).HistoryOf(member).is_member();
      return std::tuple(has_left_in_tail, DecodeMember(row.value_or("")), member);
    });
    shard.PutChanged(account);
    shard.PostEvent(group, user, {GroupEventKind::kTransferred, account.owner, {}});
  }
  if (was_member) shard.PostEvent(group, user, {GroupEventKind::kLeft, {}, {}});
}

}  // namespace homeport::core
