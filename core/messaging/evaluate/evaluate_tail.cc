#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "core/messaging/evaluate/evaluator_impl.h"
#include "core/messaging/failover/confirmed.h"
#include "core/messaging/failover/conflicts.h"
#include "core/messaging/failover/missed.h"
#include "core/messaging/failover/released_names.h"
#include "core/messaging/failover/tail_decision.h"
#include "core/messaging/failover/tail_entry.h"
#include "core/messaging/failover/tail_members.h"
#include "core/messaging/model/executed.h"
#include "core/messaging/model/group_places.h"
#include "core/messaging/query/queries.h"
#include "core/planted.h"

namespace homeport::core {

// What a dead region had beyond the cut of its takeover (docs/internals/return.md): its heir reads
// it entry by entry, and each user's and group's home decides what becomes of it.

namespace {

// A step of what a member has missed ends after so many messages, or when the entry is so large.
constexpr uint64_t kMissedPerStepMax = 1000;
constexpr uint64_t kMissedEntryBytesMax = 1 << 20;

// What people see of an account; the rest says where it lives.
bool ShowsTheSame(const AccountInfo& a, const AccountInfo& b) {
  return a.fields == b.fields && a.owner == b.owner && a.title == b.title && a.closed == b.closed;
}

// The row's own time, if it has one: an entry that was restated is younger than what it says.
int64_t WrittenAtMs(const TailRow& row, const TailNews& news) {
  if (row.deleted && row.value.size() == sizeof(uint64_t)) {
    return static_cast<int64_t>(DecodeNumber(row.value));
  }
  const bool is_record = TableOf(row.key) == Table::kRecord && !row.deleted;
  const auto record = is_record ? DecodeRecord(row.value) : std::nullopt;
  return record.has_value() ? record->changed_at_ms : news.written_at.count();
}

// The first place behind `after` that may have a message: places leap with each takeover. Only
// those of the last one may be drafted and not stored yet.
uint64_t NextPlace(DraftedView& view, ShardId shard, Uin group, uint64_t after) {
  const auto takeover = static_cast<uint32_t>(TakeoverOfPlace(view.GroupSeqOf(group)));
  if (after >= LastPlaceBefore(takeover)) return after + 1;
  uint64_t next = LastPlaceBefore(takeover) + 1;
  view.store().Scan(GroupMessageKey(shard, group, after + 1), GroupMessageKey(shard, group, next),
                    [&](std::string_view key, std::string_view) {
                      next = PlaceOfGroupMessageKey(key).group_seq;
                      return false;
                    });
  return next;
}

// A client that got no response may have resent the message, which then has another id.
bool IsSameMessage(const Remembered& a, const Remembered& b) {
  return a.message == b.message ||
         (a.to == b.to && (a.fingerprint == 0 || IsRetryOf(b.fingerprint, a.fingerprint)));
}

bool HasNewMembers(const Evaluator::Impl& shard, Uin group, uint32_t failover) {
  const StoreView& store = shard.view.store();
  const uint16_t shards = shard.options.shards;
  return std::ranges::any_of(
      ListMembers(store, shards, group, {}, kGroupMembersMax), [&](Uin user) {
        const MemberHistory history = ReadMemberHistory(store, ShardOf(group, shards), group, user);
        return history.row.epoch.takeover >= failover && !history.changes.empty() &&
               !history.changes.back().is_late;
      });
}

Confirmed ConfirmedFor(const Evaluator::Impl& shard, const std::string& key) {
  return Confirmed(shard.view.FindLive(Confirmed::KeyFor(shard.shard(), key)).value_or(""));
}

// REQUIRES: the row's value differs from the current one.
bool ChangesConfirmedField(const Evaluator::Impl& shard, const TailRow& row, uint32_t failover) {
  const Table table = TableOf(row.key);
  if (table != Table::kRecord && table != Table::kContact && table != Table::kAccount) return false;
  const Confirmed confirmed = ConfirmedFor(shard, row.key);
  const auto has = [&](std::string_view field) { return confirmed.Has(row.key, field, failover); };
  if (table == Table::kRecord) return has(kValueField);
  const std::string current = shard.view.FindLive(row.key).value_or("");
  if (table == Table::kContact) {
    const Contact ours = DecodeContact(current).value_or(Contact());
    const Contact theirs = DecodeContact(row.value).value_or(Contact());
    return (ours.blocked != theirs.blocked && has(kBlockedField)) ||
           (ours.remark != theirs.remark && has(kRemarkField));
  }
  const AccountInfo ours = DecodeAccount(current).value_or(AccountInfo());
  const AccountInfo theirs = DecodeAccount(row.value).value_or(AccountInfo());
  const auto differs = [&](const ProfileField& one) {
    return std::ranges::count(ours.fields, one) != std::ranges::count(theirs.fields, one) &&
           has(one.name);
  };
  return (ours.title != theirs.title && has(kTitleField)) ||
         (ours.closed != theirs.closed && has(kClosedField)) ||
         (ours.owner != theirs.owner && has(kOwnerField)) ||
         std::ranges::any_of(ours.fields, differs) || std::ranges::any_of(theirs.fields, differs);
}

}  // namespace

// ---- at the heir

Status Evaluator::Reconcile(StreamId tail, Seq seq, std::string_view payload) {
  CHECK(impl_->draft.has_value(), "Reconcile needs an open entry");
  if (!payload.empty()) RETURN_IF_ERROR(impl_->ReconcileEntry(tail, payload));
  if (!HOMEPORT_PLANTED("tail-forgotten")) {
    impl_->draft->Reconciled(tail, seq);
  }
  return {};
}

Status Evaluator::Impl::ReconcileEntry(StreamId tail, std::string_view payload) {
  const Takeover* const death = view.takeovers().DeathOf(tail.incarnation());
  CHECK(death != nullptr, "only the dead have a tail", tail);
  ASSIGN_OR_RETURN(TailEntry entry, ReadTailEntry(tail, death->number, payload));
  for (TailRow& row : entry.rows) CopyRow(std::move(row), *death, entry.written_at);
  for (auto& [owner, news] : entry.news) SendNews(owner, std::move(news));
  for (AddressedIntent& sent : entry.intents) {
    for (const Uin to : sent.target.users) SendTo(to, sent.intent);
  }
  return {};
}

void Evaluator::Impl::SendTo(Uin to, const HomeOf& at, Intent intent) {
  draft->AddIntent(std::move(intent), {{at.home, ShardOf(to, options.shards), at.epoch, {to}}});
}

void Evaluator::Impl::SendNews(Uin owner, TailNews news) {
  Intent intent;
  intent.kind = IntentKind::kTail;
  intent.tail = std::move(news);
  SendTo(owner, std::move(intent));
}

// A row that only the dead region ever wrote, or one that binds an account's name.
void Evaluator::Impl::CopyRow(TailRow row, const Takeover& death, WallMs written_at) {
  const std::optional<Row> here = view.Find(row.key);
  // What it ordered of regions was for then, and the journal tells it.
  if (TableOf(row.key) == Table::kRegionState) return;
  if (TableOf(row.key) == Table::kJournal) {
    if (HOMEPORT_PLANTED("journal-left")) return;
    if (here.has_value() && here->stamp >= row.stamp) return;
    if (row.deleted) return Delete(row.key, row.stamp);
    return Put(row.key, row.stamp, row.value);
  }
  if (TableOf(row.key) == Table::kRetiredName) {
    // Such a group may outlive its deletion. If it does not, the deletion releases its name again.
    if (HasNewMembers(*this, Uin(DecodeNumber(row.key.substr(row.key.size() - sizeof(uint64_t)))),
                      death.number)) {
      return;
    }
    // The account has had its name until now, and so its tokens up to now are refused.
    const auto released_ms = static_cast<uint64_t>(now_ms());
    if (!here) Put(row.key, {{}, Version(released_ms)}, EncodeNumber(released_ms));
    return;
  }
  const auto is_gone = [&](Uin account) {
    return view.FindLive(RetiredNameKey(row.key, account)) || view.ResidenceOf(account).is_deleted;
  };
  const Uin bound = here ? DecodeName(here->value).value_or(Uin()) : Uin();
  const Uin wanted = DecodeName(row.value).value_or(Uin());
  if (bound == wanted || wanted == Uin() || is_gone(wanted)) return;
  if (!here || is_gone(bound)) {
    const Version next =
        here ? here->stamp.version + 1 : kFirst + FindRetiredName(view.store(), row.key).accounts;
    return Put(row.key, {{}, std::max(row.stamp.version, next)}, row.value);
  }
  SendNews(wanted, {death.number, written_at, {std::move(row)}, {}});
}

// ---- at the owner's home

void Evaluator::Impl::LearnTail(Uin owner, const TailNews& news) {
  // Whoever wrote it: a key that is none would end this process, and the next one.
  const auto is_its = [&](const TailRow& row) {
    const std::optional<Table> table = ReplicatedTableOf(row.key);
    if (table == Table::kName) return true;  // of its own shard
    return ReplicatedTableOf(row.key, shard()).has_value() && OwnerOfKey(row.key) == owner;
  };
  for (const TailRow& row : news.rows) {
    if (is_its(row) && IsPreview(row)) {
      Roster(*this, owner)
          .Preview(*UserOfHistoryKey(row.key), MemberHistory::Of(Row{{}, false, row.value}, {}),
                   news.takeover);
    }
    if (is_its(row) && TableOf(row.key) == Table::kAccount) {
      CreateFromTail(owner, row, news.takeover);
    }
  }
  const Residence residence = view.ResidenceOf(owner);
  if (!residence.at.known) return;
  if (residence.inherited) RecordHome(owner, residence.at.epoch);
  for (const Message& message : news.messages) SendFromTail(owner, message, news);
  for (size_t at = 0; at < news.rows.size(); ++at) {
    const TailRow& row = news.rows[at];
    if (!is_its(row)) continue;
    // A deletion wins over everything that has happened since the failover.
    const auto account =
        TableOf(row.key) == Table::kAccount ? DecodeAccount(row.value) : std::nullopt;
    if (account && account->is_deleted) {
      if (account->uin == owner && OutlivesTail(*this, *account, news)) return;
      return BeginDeletion(*this, owner);
    }
    if (TableOf(row.key) == Table::kMember) {
      Roster(*this, owner).Reconcile(row, HistoryInTail(news.rows, at), news);
    } else {
      LearnRow(owner, row, news);
    }
  }
}

void Evaluator::Impl::CreateFromTail(Uin owner, const TailRow& row, uint32_t takeover) {
  std::optional<AccountInfo> account = DecodeAccount(row.value);
  if (row.deleted || !account.has_value() || account->uin != owner) return;
  if (view.ResidenceOf(owner).at.known) return;
  account->home = options.self;
  account->adopted = true;
  account->deps.clear();
  account->changed = {};
  // It was created and deleted in the tail. It needs a name until LearnTail deletes it.
  if (std::exchange(account->is_deleted, false))
    account->name = "deleted " + std::to_string(owner.value());
  const Uin first_member = account->owner;
  if (!Create(std::move(*account)).status.ok()) return;
  // What comes next of the tail changes these, and nobody else has.
  NoteTaken(owner, row.key, {takeover, row.stamp, LastChangeOf(row.key)});
  if (first_member == Uin()) return;
  const std::string member = MemberKey(shard(), owner, first_member);
  NoteTaken(owner, member, {takeover, {}, LastChangeOf(member)});
}

// Under its old id, so that it is the same message for whoever has it already. It was accepted:
// what its receiver or its group has changed since does not undo that.
void Evaluator::Impl::SendFromTail(Uin sender, const Message& message, const TailNews& news) {
  std::string key = RememberedKeyOf(sender, kSentByOwner, message.client_message);
  Intent intent;
  intent.kind = IntentKind::kAccepted;
  intent.message = message;
  std::optional<Remembered> remembered;
  for (const TailRow& row : news.rows) {
    if (row.key == key) remembered = DecodeRemembered(row.value);
  }
  if (!remembered.has_value()) return;
  // Its client has sent it again, or another tail had it; or this is an edit of it.
  if (const auto sent = FindRemembered(key)) {
    if (!IsSameMessage(*sent, *remembered)) {
      return ReportUndelivered(*this, remembered->to, intent, Undelivered::Reason::kKeyReused);
    }
    intent.to_sender = sent->to_sender;
    if (ApplyEdit(*this, key, message, sent->to_sender)) SendTo(sent->to, std::move(intent));
    return;
  }
  remembered->recalled = false;  // the row that says so comes next
  remembered->revision = message.revision;
  remembered->first_epoch = view.ResidenceOf(sender).at.epoch;
  remembered->notice = {};
  const Uin to = remembered->to;
  if (remembered->inbox_version != 0) remembered->inbox_version = PutSent(message, to).value();
  Put(key, {view.ResidenceOf(sender).at.epoch, kFirst}, EncodeRemembered(*remembered));
  intent.to_sender = remembered->to_sender;
  SendTo(to, std::move(intent));
}

void Evaluator::Impl::LearnRow(Uin owner, const TailRow& row, const TailNews& news) {
  switch (TableOf(row.key)) {
    case Table::kRemembered:
      return LearnRecall(owner, row);
    case Table::kExecuted:
      return LearnExecuted(owner, row);
    case Table::kMember:
      if (view.ResidenceOf(UserOfMemberKey(row.key)).is_deleted) return;
      break;
    case Table::kDevice:
      return TakeDevice(owner, row, news);
    case Table::kGroupMessage:
      if (const auto missed = MissedOf(row)) SendMissed(owner, *missed, news);
      return;
    case Table::kOwnedHandles: {
      const auto theirs = DecodeOwnedHandles(row.value).value_or(OwnedHandles());
      const OwnedHandle* const claimed = theirs.ClaimedAt(row.stamp);
      if (claimed != nullptr) LearnOwnClaim(owner, *claimed, news.takeover);
      return;
    }
    case Table::kTaken:
      if (row.key == ReleasedNamesKey(shard(), owner)) LearnOwnReleases(owner, row);
      return;
    case Table::kConversation:
      if (const auto positions = DecodeConversation(row.value)) {
        LearnPositions(owner, PeerOfKey(row.key), *positions);
      }
      return;
    case Table::kContact: {
      const auto contact = DecodeContact(row.value);
      if (!contact.has_value()) return;
      LearnHalves(owner, PeerOfKey(row.key), *contact);
      if (contact->own_at != row.stamp) return;  // nothing else changed with it
      break;
    }
    case Table::kAccount: {
      const auto account = DecodeAccount(row.value);
      if (!account.has_value() || account->changed != Stamp()) return;
      break;
    }
    default:
      break;
  }
  TailRowFacts facts;
  facts.takeover = news.takeover;
  facts.stamp = row.stamp;
  facts.last_change = HOMEPORT_PLANTED("tail-overwrites") ? Stamp() : LastChangeOf(row.key);
  facts.is_equal = StandsAlready(owner, row);
  if (std::optional<Taken> taken = FindTaken(owner, row.key)) {
    facts.note = taken->Of(news.takeover);
    // A write in a later failover's tail counts as a change, even if the row had its value.
    taken->others.push_back(taken->last);
    for (const TakenNote& note : taken->others) {
      if (note.stamp.epoch.takeover >= news.takeover && note.takeover > news.takeover) {
        facts.last_change = note.stamp;
      }
    }
  }
  if (const auto listed = view.FindLive(ConflictKey(shard(), owner, row.key, news.takeover))) {
    facts.conflict = DecodeConflict(*listed).value_or(Conflict()).stamp;
  }
  const TailDecision decision = DecideTailRow(facts);
  if (decision.action == TailAction::kSkip) return;
  const bool is_applied = decision.action == TailAction::kApply &&
                          !ChangesConfirmedField(*this, row, news.takeover) &&
                          TakeRow(owner, row, MemberCause::kTail).ok();
  const bool is_taken = is_applied || decision.action == TailAction::kAccept;
  if (!is_taken && decision.lists_conflict) AddConflict(owner, row, news);
  if (is_taken && decision.drops_conflict) DropConflict(owner, row, news);
  const Stamp as = LastChangeOf(row.key);
  // As free as it was; but a later row is noted though it changes nothing: one between the two may
  // still come, from another dead region.
  if (is_taken && as.epoch.takeover < news.takeover && row.stamp <= as) return;
  if (HOMEPORT_PLANTED("taken-forgotten")) return;
  NoteTaken(owner, row.key, {news.takeover, row.stamp, decision.is_free ? as : Stamp()});
}

std::optional<Taken> Evaluator::Impl::FindTaken(Uin owner, const std::string& row) const {
  const auto bytes = view.FindLive(TakenKey(shard(), owner, row));
  return bytes.has_value() ? DecodeTaken(*bytes) : std::nullopt;
}

void Evaluator::Impl::NoteTaken(Uin owner, const std::string& row, const TakenNote& note) {
  Taken taken = FindTaken(owner, row).value_or(Taken{note});
  taken.Add(note);
  PutNext(TakenKey(shard(), owner, row), owner, EncodeTaken(taken));
}

// The stamp under which the row got what stands there; Stamp(): there is none.
Stamp Evaluator::Impl::LastChangeOf(const std::string& key) const {
  const std::optional<Row> row = view.Find(key);
  if (!row.has_value()) return {};
  if (row->deleted) return row->stamp;
  if (TableOf(key) == Table::kAccount) {
    const auto account = DecodeAccount(row->value);
    if (account.has_value() && account->changed != Stamp()) return account->changed;
  }
  if (TableOf(key) == Table::kContact) {
    const auto contact = DecodeContact(row->value);
    if (contact.has_value()) return contact->own_at;
  }
  return row->stamp;
}

bool IsOpenToTail(Evaluator::Impl& shard, const std::string& key) {
  const Uin owner = OwnerOfKey(key);
  const uint32_t failover = shard.view.ResidenceOf(owner).at.epoch.takeover;
  if (failover == 0 || HOMEPORT_PLANTED("tail-undoes-commands")) return false;
  const Stamp last = shard.LastChangeOf(key);
  if (last.epoch.takeover < failover) return true;
  const std::optional<Taken> taken = shard.FindTaken(owner, key);
  return taken &&
         (taken->last.as == last || std::ranges::count(taken->others, last, &TakenNote::as) > 0);
}

void ConfirmField(Evaluator::Impl& shard, const std::string& key, std::string_view field) {
  const Uin owner = OwnerOfKey(key);
  const uint32_t failover = shard.view.ResidenceOf(owner).at.epoch.takeover;
  // A relation has a stamp of its own.
  if (failover == 0 ||
      (field != kWantedField && field != kUnwantedField && !IsOpenToTail(shard, key)))
    return;
  Confirmed confirmed = ConfirmedFor(shard, key);
  if (confirmed.Has(key, field, failover)) return;
  confirmed.Add(key, field, failover);
  shard.PutNext(Confirmed::KeyFor(shard.shard(), key), owner, confirmed.Encode());
}

bool Evaluator::Impl::StandsAlready(Uin owner, const TailRow& row) const {
  const std::optional<std::string> here = view.FindLive(row.key);
  if (row.deleted || !here.has_value()) return row.deleted && !here.has_value();
  switch (TableOf(row.key)) {
    case Table::kMember:
      return true;
    case Table::kRecord: {
      const auto ours = DecodeRecord(*here);
      const auto theirs = DecodeRecord(row.value);
      return ours.has_value() && theirs.has_value() && ours->value == theirs->value;
    }
    case Table::kAccount: {
      const auto ours = DecodeAccount(*here);
      const auto theirs = DecodeAccount(row.value);
      return ours.has_value() && theirs.has_value() && ShowsTheSame(*ours, *theirs);
    }
    case Table::kContact: {
      const auto ours = FindContact(owner, PeerOfKey(row.key));
      const auto theirs = DecodeContact(row.value);
      return ours.has_value() && theirs.has_value() && ours->blocked == theirs->blocked &&
             ours->remark == theirs->remark;
    }
    default:
      return *here == row.value;
  }
}

// Whatever stands there. Not ok when it cannot be, and nothing is changed.
Status Evaluator::Impl::TakeRow(Uin owner, const TailRow& row, MemberCause cause) {
  switch (TableOf(row.key)) {
    case Table::kRecord: {
      const auto record = DecodeRecord(row.value);
      if (!row.deleted && !record.has_value()) break;
      std::optional<std::string> value;
      if (!row.deleted) value = record->value;
      return ChangeRecord(owner, TableOfRecordKey(row.key), KeyOfRecordKey(row.key), value, {})
          .status;
    }
    case Table::kMember:
      return TakeMember(owner, UserOfMemberKey(row.key), !row.deleted, cause);
    case Table::kAccount:
      return TakeAccount(row);
    case Table::kContact: {
      const auto theirs = DecodeContact(row.value);
      if (row.deleted || !theirs.has_value()) break;
      const Uin peer = PeerOfKey(row.key);
      Contact contact = FindContact(owner, peer).value_or(Contact());
      contact.blocked = theirs->blocked;
      contact.remark = theirs->remark;
      PutContact(owner, peer, std::move(contact), true);
      return {};
    }
    default:
      break;
  }
  return Status::Refused("the failed region's value of this row cannot be restored");
}

Status Evaluator::Impl::TakeMember(Uin group, Uin user, bool joins, MemberCause cause) {
  if (joins) {
    bool changed = false;
    RETURN_IF_ERROR(AddTo(group, user, &changed, cause));
    if (changed) Roster(*this, group).AnnounceJoin(user);
    return {};
  }
  RETURN_IF_ERROR(CheckMayLeave(group, user));
  if (cause == MemberCause::kTail && view.ResidenceOf(group).owner == user &&
      !IsOpenToTail(*this, AccountKey(shard(), group))) {
    return Status::Refused("this member may have become the owner since the failover");
  }
  PostEvent(group, user, {GroupEventKind::kLeft, {}, {}});
  RemoveFrom(group, user, cause);
  return {};
}

std::optional<GroupMessage> Evaluator::Impl::FindPosted(Uin group, uint64_t group_seq) const {
  const auto bytes = view.FindLive(GroupMessageKey(shard(), group, group_seq));
  return bytes.has_value() ? DecodeGroupMessage(*bytes) : std::nullopt;
}

// Or an earlier place: what was taken back has the time of that.
uint64_t Evaluator::Impl::LastPostedBefore(Uin group, int64_t at_ms) {
  uint64_t low = view.CountersOf(group).floor.version.value();
  uint64_t high = view.GroupSeqOf(group);
  while (low < high) {
    const uint64_t middle = high - (high - low) / 2;
    const auto posted = FindPosted(group, NextPlace(view, shard(), group, middle - 1));
    if (posted.has_value() && posted->at_ms < at_ms) {
      low = middle;
    } else {
      high = middle - 1;
    }
  }
  return low;
}

// The messages of a tail stand in the streams of their senders, and may have been read before the
// group's own: who had joined when they were sent gets them now. One step of it.
void Evaluator::Impl::SendMissed(Uin group, Missed missed, const TailNews& news) {
  missed.through = std::min(missed.through, view.GroupSeqOf(group));
  const MemberHistory history = Roster(*this, group).HistoryOf(missed.user);
  const bool is_room = view.ResidenceOf(group).owner == Uin();
  for (uint64_t looked_at = 0; missed.after < missed.through; ++looked_at) {
    const bool is_full = looked_at > 0 && draft->bytes() >= kMissedEntryBytesMax;
    if (is_full || looked_at == kMissedPerStepMax) {
      return SendNews(group, {news.takeover, news.written_at, {RowOf(shard(), group, missed)}, {}});
    }
    missed.after = NextPlace(view, shard(), group, missed.after);
    if (missed.after > missed.through) return;
    const auto posted = FindPosted(group, missed.after);
    if (!posted.has_value()) continue;
    const Message& message = posted->message;
    const bool is_news = posted->event.kind == GroupEventKind::kNone && !posted->is_recall &&
                         !posted->is_edit &&
                         (message.sender != missed.user || (posted->to_sender && is_room));
    if (!is_news || history.WasSent(MomentOf(*posted)) || !history.Receives(MomentOf(*posted)))
      continue;
    Intent fanout;
    fanout.kind = IntentKind::kFanout;
    fanout.group = group;
    fanout.group_seq = missed.after;
    fanout.again = true;
    SendTo(missed.user, std::move(fanout));
  }
}

Status Evaluator::Impl::TakeAccount(const TailRow& row) {
  const std::optional<Row> here = view.Find(row.key);
  std::optional<AccountInfo> ours = here.has_value() ? DecodeAccount(here->value) : std::nullopt;
  const auto theirs = DecodeAccount(row.value);
  if (!ours.has_value() || !theirs.has_value()) {
    return Status::Refused("there is no such account");
  }
  const bool is_handed_on = ours->owner != theirs->owner && theirs->owner != Uin();
  if (is_handed_on && !view.MembersOf(ours->uin).Contains(theirs->owner)) {
    return Status::Refused("the group's former owner is no longer a member");
  }
  const AccountInfo before = *ours;
  ours->fields = theirs->fields;
  ours->owner = theirs->owner;
  ours->title = theirs->title;
  ours->closed = theirs->closed;
  PutChanged(*ours);
  if (before.kind != AccountKind::kGroup) return {};
  const Uin group = before.uin;
  if (before.title != ours->title) {
    PostEvent(group, ours->owner, {GroupEventKind::kRenamed, {}, ours->title});
  }
  if (before.owner != ours->owner) {
    PostEvent(group, before.owner, {GroupEventKind::kTransferred, ours->owner, {}});
  }
  if (before.closed != ours->closed) {
    const auto kind = ours->closed ? GroupEventKind::kClosed : GroupEventKind::kOpened;
    PostEvent(group, ours->owner, {kind, {}, {}});
  }
  return {};
}

Stamp Evaluator::Impl::NextStamp(const std::string& key, Uin owner) {
  const std::optional<Row> row = view.Find(key);
  return {view.ResidenceOf(owner).at.epoch, row.has_value() ? row->stamp.version + 1 : kFirst};
}

void Evaluator::Impl::PutNext(std::string key, Uin owner, std::string value) {
  const Stamp stamp = NextStamp(key, owner);
  Put(key, stamp, value);
}

void Evaluator::Impl::AddConflict(Uin owner, const TailRow& row, const TailNews& news) {
  if (HOMEPORT_PLANTED("conflict-dropped")) return;
  PutNext(
      ConflictKey(shard(), owner, row.key, news.takeover), owner,
      EncodeConflict({news.takeover, WrittenAtMs(row, news), row.deleted, row.value, row.stamp}));
}

void Evaluator::Impl::DropConflict(Uin owner, const TailRow& row, const TailNews& news) {
  const std::string key = ConflictKey(shard(), owner, row.key, news.takeover);
  Delete(key, NextStamp(key, owner));
}

// ---- what is never in conflict

void Evaluator::Impl::LearnRecall(Uin sender, const TailRow& row) {
  const auto theirs = DecodeRemembered(row.value);
  const std::optional<Remembered> sent = FindRemembered(row.key);
  if (!theirs.has_value() || !theirs->recalled || !sent.has_value() || sent->recalled) return;
  if (!IsSameMessage(*sent, *theirs)) return;
  TakeBack(sender, ClientMessageOfRememberedKey(row.key), *sent, row.stamp.epoch);
}

// A retry that comes only now gets its first answer; but of devices, whose numbers may be others'
// now.
void Evaluator::Impl::LearnExecuted(Uin owner, const TailRow& row) {
  Executed all = DecodeExecuted(row.value).value_or(Executed());
  const auto bytes = view.FindLive(row.key);
  const Executed known =
      bytes.has_value() ? DecodeExecuted(*bytes).value_or(Executed()) : Executed();
  std::erase_if(all, [&](const ExecutedCommand& one) {
    const auto is_same = [&](const ExecutedCommand& other) { return other.once == one.once; };
    return one.device != DeviceNumber() || std::any_of(known.begin(), known.end(), is_same);
  });
  if (all.empty()) return;
  // Those that were known to both come first: they are the oldest.
  const auto theirs = DecodeExecuted(row.value).value_or(Executed());
  const auto is_common = [&](const ExecutedCommand& one) {
    return std::any_of(theirs.begin(), theirs.end(),
                       [&](const ExecutedCommand& other) { return other.once == one.once; });
  };
  Executed merged;
  std::copy_if(known.begin(), known.end(), std::back_inserter(merged), is_common);
  merged.insert(merged.end(), all.begin(), all.end());
  std::remove_copy_if(known.begin(), known.end(), std::back_inserter(merged), is_common);
  if (merged.size() > kExecutedMax) {
    merged.erase(merged.begin(), merged.end() - static_cast<ptrdiff_t>(kExecutedMax));
  }
  PutNext(row.key, owner, EncodeExecuted(merged));
}

// One that was removed is removed. One that was registered keeps its number, unless another has it,
// or its install registered again.
void Evaluator::Impl::TakeDevice(Uin user, const TailRow& row, const TailNews& news) {
  const DeviceNumber number = DeviceOfKey(row.key);
  Counters& counters = view.CountersOf(user);
  const bool is_there = counters.Find(number) != nullptr;
  const std::optional<Taken> before = FindTaken(user, row.key);
  const Stamp last = LastChangeOf(row.key);
  const bool is_free = IsUnchangedSince(news.takeover, row.stamp, last) ||
                       (before.has_value() && before->last.as == last);
  const auto current = DecodeDevice(view.FindLive(row.key).value_or(""));
  if (row.deleted) {
    // A rename does not save a device, but a later device may have been given the same number.
    if (!is_free && !(current && current->registered_at_ms < WrittenAtMs(row, news))) return;
    // Also one that is not here: an older copy may still come, from another dead region.
    std::erase_if(Count(user).devices, [&](const auto& one) { return one.number == number; });
    return Delete(row.key, {view.ResidenceOf(user).at.epoch, NextAccountVersion(user)});
  }
  if (!is_free) return;  // it was removed since
  const auto device = DecodeDevice(row.value);
  if (!device.has_value()) return;
  const auto put = [&] {
    const Stamp as{view.ResidenceOf(user).at.epoch, NextAccountVersion(user)};
    Put(row.key, as, row.value);
    NoteTaken(user, row.key, {news.takeover, row.stamp, as});
  };
  const bool is_renamed =
      current && current->install == device->install && current->name != device->name;
  if (is_renamed && (!before || before->last.stamp < row.stamp)) put();
  if (is_there) return;
  const std::string installs = DeviceKey(shard(), user, {});
  bool is_obsolete =
      ConfirmedFor(*this, installs).Has(installs, std::to_string(device->install), news.takeover);
  for (const DevicePosition& one : counters.devices) {
    const auto known = view.FindLive(DeviceKey(shard(), user, one.number));
    const auto same = known.has_value() ? DecodeDevice(*known) : std::nullopt;
    is_obsolete |= same.has_value() && same->install == device->install;
  }
  // The tombstone ends the tokens that are bound to this number.
  if (is_obsolete || counters.devices.size() >= kDevicesMax) {
    return Delete(row.key, {view.ResidenceOf(user).at.epoch, NextAccountVersion(user)});
  }
  Counters& changed = Count(user);
  const auto place = std::find_if(changed.devices.begin(), changed.devices.end(),
                                  [&](const auto& one) { return one.number > number; });
  changed.devices.insert(place, {number, news.written_at.count(), changed.floor});
  changed.last_device = std::max(changed.last_device, number);
  put();
}

// The newest half wins, as everywhere (contact.h).
void Evaluator::Impl::LearnHalves(Uin user, Uin peer, const Contact& theirs) {
  Contact contact = FindContact(user, peer).value_or(Contact());
  const bool is_new = theirs.mine.at > contact.mine.at;
  const std::string key = ContactKey(shard(), user, peer);
  const MastershipEpoch epoch = view.ResidenceOf(user).at.epoch;
  const auto is_confirmed = [&](std::string_view field) {
    return ConfirmedFor(*this, key).Has(key, field, theirs.mine.at.epoch.takeover + 1);
  };
  if (is_new) contact.mine = theirs.mine;
  if (is_new && (is_confirmed(kUnwantedField) ? theirs.mine.wants
                                              : !theirs.mine.wants && is_confirmed(kWantedField))) {
    // The tail's half also reaches the peer, so the user's later choice must outrank it there.
    contact.mine.wants = !theirs.mine.wants;
    if (!contact.mine.wants) {
      contact.mine.takes_back = std::max(contact.mine.takes_back, theirs.peers.at);
    }
    contact.mine.at = {epoch, theirs.mine.at.version + 1};
    Intent intent;
    intent.kind = IntentKind::kContact;
    intent.contact = {user, contact.mine, FindContact(peer, user).value_or(Contact()).text};
    SendTo(peer, std::move(intent));
  }
  const bool hears = Learn(&contact, theirs.peers);
  if (hears) contact.text = theirs.text;
  if (is_new || hears) PutContact(user, peer, std::move(contact));
}

// Of all that its owner did with a name, wherever that was, the last counts: that with the highest
// stamp. Claims do not tell, since clocks number them.
void Evaluator::Impl::LearnOwnClaim(Uin owner, const OwnedHandle& claimed, uint32_t takeover) {
  const auto released = FindReleased(view.FindLive(ReleasedNamesKey(shard(), owner)), claimed.name);
  if (released.has_value() && released->at >= claimed.at) return;
  OwnedHandles owned = HandlesOf(owner);
  const auto same = std::find_if(owned.handles.begin(), owned.handles.end(),
                                 [&](const OwnedHandle& one) { return one.name == claimed.name; });
  if (same != owned.handles.end()) {
    if (same->at >= claimed.at) return;
    if (same->lost_to == Uin()) {
      same->at = claimed.at;
      return PutHandles(owner, owned);
    }
    owned.handles.erase(same);
    NextAccountVersion(owner);  // its devices list it as lost
  }
  // Its partition may have asked after this claim in the meantime, here or at an heir that is dead
  // by now, too, and was told that it is over.
  const Claim claim =
      std::max({static_cast<Claim>(now_ms()), owned.ended_through + 1, claimed.claim + 1});
  owned.handles.push_back(
      {claimed.name, claimed.spelled, claim, now_ms(), {}, takeover, claimed.at});
  PutHandles(owner, owned);
  // Which asks, if another claim came in between, or it gave this one up.
  TellPartition({HandleTelling::kConfirm, claimed.name, claim, owner, claimed.spelled});
}

void Evaluator::Impl::LearnOwnReleases(Uin owner, const TailRow& row) {
  // The claim may stand in another tail, which is read later.
  PutNext(row.key, owner, WithOlder(view.FindLive(row.key), row.value));
  const OwnedHandles owned = HandlesOf(owner);
  for (const OwnedHandle& one : owned.handles) {
    const auto released = FindReleased(row.value, one.name);
    if (released.has_value() && released->at > one.at) GiveUp(owner, one, released->heir);
  }
}

// ---- deciding

CommandResult Evaluator::Impl::operator()(const ResolveConflict& command) {
  const AccountKind kind = view.ResidenceOf(command.user).kind;
  if (Status bad = CheckServed(command.user, kind, "account"); !bad.ok()) {
    return Refused(std::move(bad));
  }
  std::string key = ConflictKey(shard(), command.user, command.row, command.takeover);
  const std::optional<Row> row = view.Find(key);
  CommandResult result;
  if (!row.has_value() || row->deleted) return result;
  const auto conflict = DecodeConflict(row->value);
  if (!conflict.has_value() || conflict->stamp != command.stamp) {
    return Refused(
        Status::Refused("the conflict's old value has changed; read the conflict again"));
  }
  if (command.keep_old) {
    Status taken =
        TakeRow(command.user, {command.row, conflict->stamp, conflict->deleted, conflict->value},
                MemberCause::kCommand);
    if (!taken.ok()) return Refused(std::move(taken));
  }
  Delete(key, {view.ResidenceOf(command.user).at.epoch, row->stamp.version + 1});
  result.changed = true;
  return result;
}

}  // namespace homeport::core
