#include "core/messaging/evaluate/roster.h"

#include "core/messaging/evaluate/evaluator_impl.h"
#include "core/messaging/model/group_places.h"
#include "core/messaging/query/visibility.h"

namespace homeport::core {
namespace {

// The sender's home could not check the sender's membership.
constexpr int64_t kUncheckedUs = -1;
// A post that seems to follow its sender's own leave this closely may in truth precede it.
constexpr int64_t kSkewToleratedUs = 1'000'000;
// If the group's clock is this far ahead of the wall clock, one of them has been wrong.
constexpr int64_t kClockFaultUs = 60'000'000;
// The clocks of two regions are not further apart.
constexpr int64_t kClocksApartMs = 60'000;
constexpr int64_t kOverdueAfterMs = 600'000;
constexpr size_t kOverduePerPostMax = 16;

// Returns whether repeated joins are all that has happened to the member since the failover.
bool HasOnlyRepeatedJoin(const MemberHistory& history, uint32_t failover) {
  bool has_any = false;
  for (const MemberChange& change : history.changes) {
    if (change.is_implied && has_any) return false;
    if (change.is_late || TakeoverOfPlace(change.after_seq) < failover) continue;
    if (!change.is_member || !change.is_voluntary) return false;
    has_any = true;
  }
  return has_any;
}

}  // namespace

int64_t MembersKnownUs(Evaluator::Impl& shard, Uin group) {
  const HomeOf at = shard.view.ResidenceOf(group).at;
  const StoreView& store = shard.view.store();
  const uint16_t shards = shard.options.shards;
  if (!at.known || (at.epoch != MastershipEpoch() && !Visibility(&store, shards).HasAllOf(group))) {
    return kUncheckedUs;
  }
  const bool is_served = at.home == shard.options.self && at.adopted && shard.IsMine(group);
  return std::max<int64_t>(
      1, is_served
             ? shard.view.CountersOf(group).members_changed_us
             : ReadCounters(store, ShardOf(group, shards), group).counters.members_changed_us);
}

MemberHistory Roster::HistoryOf(Uin user) const {
  return MemberHistory::Of(shard_.view.Find(MemberHistoryKey(shard_.shard(), group_, user)),
                           shard_.view.Find(MemberKey(shard_.shard(), group_, user)));
}

void Roster::AddChange(MemberHistory* history, bool is_member, MemberCause cause) {
  const bool is_known = history->has_pending() || history->is_member() == is_member;
  if (cause == MemberCause::kTail && is_known) return;
  int64_t last_us = shard_.view.CountersOf(group_).members_changed_us;
  if (!history->changes.empty()) last_us = std::max(last_us, history->changes.back().at_us);
  history->Add({std::max(StartOfMs(shard_.now_ms()), last_us + 1), is_member,
                shard_.view.GroupSeqOf(group_),
                cause == MemberCause::kOwnLeave || cause == MemberCause::kRepeatedJoin});
}

void Roster::Store(Uin user, const MemberHistory& history) {
  GroupMembers& members = shard_.view.MembersOf(group_);
  members.changes.Note(user, history);
  int64_t& changed_us = shard_.Count(group_).members_changed_us;
  if (!history.changes.empty()) changed_us = std::max(changed_us, history.changes.back().at_us);
  const std::string key = MemberHistoryKey(shard_.shard(), group_, user);
  const Stamp stamp{shard_.view.ResidenceOf(group_).at.epoch, shard_.NextAccountVersion(group_)};
  const std::string value = history.Encode();
  if (members.Contains(user)) return shard_.Put(key, stamp, value);
  shard_.view.Drafted(key, {stamp, true, value});
  shard_.draft->DeleteAgain(key, stamp, value);
}

void Roster::Write(Uin user, MemberCause cause) {
  const Residence residence = shard_.view.ResidenceOf(group_);
  const std::string key = MemberKey(shard_.shard(), group_, user);
  const bool was_member = shard_.view.FindLive(key).has_value();
  const bool is_member = shard_.view.MembersOf(group_).Contains(user);
  const std::string value = shard_.view.FindLive(key).value_or(EncodeMember(shard_.now_ms()));
  const Stamp stamp{residence.at.epoch, shard_.NextAccountVersion(group_)};
  MemberHistory history = HistoryOf(user);
  history.row = stamp;
  AddChange(&history, is_member, cause);
  CHECK(history.has_pending() || history.is_member() == is_member,
        "a history ends as its member row does", group_, user);
  Store(user, history);  // HistoryInTail expects it just before the member row.
  if (is_member) {
    shard_.Put(key, stamp, value);
  } else {
    shard_.Delete(key, stamp);
  }
  if (is_member != was_member) {
    const FeedType type = is_member ? FeedType::kMemberAdded : FeedType::kMemberRemoved;
    shard_.draft->Note(NoteOfRow(type, AccountKind::kGroup, key, stamp));
  }
  if (shard_.has_chat_format && residence.owner == Uin()) {
    SendMembership(shard_, group_, user, {stamp, is_member});
  }
}

void Roster::Confirm(Uin user, MemberCause cause) {
  const uint32_t failover = shard_.view.ResidenceOf(group_).at.epoch.takeover;
  if (failover == 0 || !shard_.CheckMember(user).ok()) return;
  if (IsOpenToTail(shard_, MemberKey(shard_.shard(), group_, user)) ||
      (cause == MemberCause::kCommand && HasOnlyRepeatedJoin(HistoryOf(user), failover))) {
    Write(user, cause);
  }
}

void Roster::AnnounceJoin(Uin user) {
  shard_.PostEvent(group_, user, {GroupEventKind::kJoined, {}, {}});
  const Uin owner = shard_.view.ResidenceOf(group_).owner;
  if (owner != Uin() && shard_.view.ResidenceOf(owner).is_deleted && HistoryOf(user).is_member()) {
    RemoveDeletedMember(shard_, group_, owner);
  }
}

void Roster::Preview(Uin user, const MemberHistory& tail, uint32_t failover) {
  MemberHistory history = HistoryOf(user);
  history.Merge(tail, failover, shard_.view.GroupSeqOf(group_), /*has_row=*/false);
  if (tail.row >= history.awaited.stamp) {
    history.awaited = {tail.row, tail.is_member(), failover, shard_.now_ms()};
  }
  Store(user, history);
}

void Roster::Reconcile(const TailRow& row, const MemberHistory& tail, const TailNews& news) {
  const Uin user = UserOfMemberKey(row.key);
  const MemberHistory before = HistoryOf(user);
  MemberHistory history = before;
  history.Merge(tail, news.takeover, shard_.view.GroupSeqOf(group_), /*has_row=*/true);
  Store(user, history);
  const bool is_removal = row.deleted && !tail.changes.empty() && !tail.changes.back().is_voluntary;
  if (is_removal && HasOnlyRepeatedJoin(before, news.takeover)) {
    // This makes the row count as unchanged.
    const auto seen = shard_.FindTaken(group_, row.key).value_or(Taken()).Of(news.takeover);
    shard_.NoteTaken(group_, row.key,
                     {news.takeover, seen ? seen->stamp : Stamp(), shard_.LastChangeOf(row.key)});
  }
  shard_.LearnRow(group_, row, news);

  history = HistoryOf(user);
  const bool is_member = shard_.view.MembersOf(group_).Contains(user);
  if (history.is_member() != is_member) {  // The row was not applied.
    AddChange(&history, is_member, MemberCause::kTail);
    Store(user, history);
  }

  const auto join = std::ranges::find_if(tail.changes, [&](const MemberChange& change) {
    const MemberChange* known = before.LastUntil(change.at_us);
    const bool is_new = known == nullptr || known->at_us != change.at_us || known->is_pending;
    return change.is_member && change.at_us != 0 && is_new;
  });
  if (join == tail.changes.end()) return;
  const int64_t joined_ms = join->at_us / 1000;
  shard_.SendMissed(group_,
                    {user, joined_ms, shard_.LastPostedBefore(group_, joined_ms - kClocksApartMs),
                     shard_.view.GroupSeqOf(group_)},
                    news);
}

void Roster::ReconcileOverdue() {
  if (shard_.view.ResidenceOf(group_).at.epoch.takeover == 0) return;
  size_t done = 0;
  for (const Uin user : ChangedSince({INT64_MAX - 1, UINT64_MAX})) {
    MemberHistory tail = HistoryOf(user);
    const MemberHistory::AwaitedRow awaited = tail.awaited;
    if (!tail.has_pending() || shard_.now_ms() - awaited.since_ms < kOverdueAfterMs) continue;
    std::erase_if(tail.changes, [](const MemberChange& change) { return !change.is_pending; });
    for (MemberChange& change : tail.changes) change.is_pending = false;
    const int64_t at_ms = tail.changes.back().at_us / 1000;
    Reconcile({MemberKey(shard_.shard(), group_, user), awaited.stamp, !awaited.is_member,
               awaited.is_member ? EncodeMember(at_ms) : ""},
              tail, {awaited.failover, WallMs(at_ms), {}, {}});
    if (++done == kOverduePerPostMax) return;
  }
}

// The result lies between the last change that the sender's home knew and the arrival, so a wrong
// clock can only reorder a post with the changes that were concurrent with it.
int64_t Roster::TimeOf(const Intent& intent, int64_t written_ms) const {
  const int64_t known_us = intent.message.members_known_us;
  const int64_t now_us = EndOfMs(shard_.now_ms());
  const int64_t changed_us = shard_.view.CountersOf(group_).members_changed_us;
  const int64_t arrival_us = std::max(now_us, changed_us);
  const bool is_undatable =
      known_us == 0 || changed_us > now_us + kClockFaultUs ||
      (known_us == kUncheckedUs && written_ms < shard_.FindGroup(group_).created_at_ms);
  if (is_undatable && intent.kind != IntentKind::kAccepted) return arrival_us;
  return std::max(known_us, std::min(EndOfMs(written_ms), arrival_us));
}

bool Roster::MayPost(const Intent& intent, int64_t written_ms) const {
  const Residence residence = shard_.view.ResidenceOf(group_);
  if (residence.owner == Uin()) return true;
  const MemberHistory history = HistoryOf(intent.message.sender);
  const int64_t known_us = intent.message.members_known_us;
  const int64_t at_us = std::max(known_us, EndOfMs(written_ms));
  if (history.IsMemberAt(at_us) || history.IsMemberAt(TimeOf(intent, written_ms))) return true;
  if (known_us == kUncheckedUs) return false;
  // The sender's home saw a join, which must be in a tail if the history lacks it.
  const MemberChange* leave = history.LastUntil(at_us);
  if (leave == nullptr || leave->at_us <= known_us)
    return known_us > 0 || residence.at.epoch.takeover > 0;
  return leave->is_voluntary && at_us - leave->at_us < kSkewToleratedUs &&
         history.IsMemberAt(leave->at_us - 1);
}

std::set<Uin> Roster::ChangedSince(const GroupMoment& since) {
  const bool is_current = since.group_seq == shard_.view.GroupSeqOf(group_) &&
                          since.at_us >= shard_.view.CountersOf(group_).members_changed_us;
  if (is_current && shard_.view.ResidenceOf(group_).at.epoch.takeover == 0) return {};
  ChangeIndex& index = shard_.view.MembersOf(group_).changes;
  if (!std::exchange(index.has_stored, true)) {
    std::set<Uin> users;
    for (const auto key_of : {MemberKey, MemberHistoryKey}) {
      shard_.view.store().Scan(key_of(shard_.shard(), group_, Uin()),
                               key_of(shard_.shard(), group_, Uin(UINT64_MAX)),
                               [&](std::string_view key, std::string_view) {
                                 users.emplace(NumberIn(key, key.size() - sizeof(uint64_t)));
                                 return true;
                               });
    }
    for (const Uin user : users) index.Note(user, HistoryOf(user));
  }
  return index.Since(since);
}

std::vector<Uin> Roster::AbsentFrom(const GroupMessage& post, const GroupMoment& edit) {
  std::vector<Uin> users;
  for (const Uin user : ChangedSince(MomentOf(post))) {
    const MemberHistory history = HistoryOf(user);
    if (history.MayHold(MomentOf(post)) && !history.MayRead(edit)) users.push_back(user);
  }
  return users;
}

void Roster::FanOut(uint64_t group_seq, const GroupMessage& post,
                    const std::function<bool(const MemberHistory&)>& is_recipient) {
  const Uin sender = post.message.sender;
  std::map<Uin, bool> decided;
  if (!HOMEPORT_PLANTED("posts-to-current-members")) {
    for (const Uin user : ChangedSince(MomentOf(post)))
      decided[user] = is_recipient(HistoryOf(user));
  }
  if (!post.to_sender || shard_.view.ResidenceOf(group_).owner != Uin())
    decided[sender] = post.to_sender;

  const GroupMembers& members = shard_.view.MembersOf(group_);
  std::vector<Target> targets = members.TargetsWithout(Uin());
  GroupMembers former;
  for (const auto& [user, gets_it] : decided) {
    if (gets_it == members.Contains(user)) continue;
    if (gets_it) {
      const HomeOf at = shard_.view.ResidenceOf(user).at;
      former.Add(user, {at.home, ShardOf(user, shard_.options.shards), at.epoch});
      continue;
    }
    for (Target& target : targets) {
      const auto found = std::ranges::lower_bound(target.users, user);
      if (found != target.users.end() && *found == user) target.users.erase(found);
    }
  }
  std::ranges::move(former.TargetsWithout(Uin()), std::back_inserter(targets));
  std::erase_if(targets, [](const Target& target) { return target.users.empty(); });
  shard_.FanOut(group_, group_seq, std::move(targets));
}

}  // namespace homeport::core
