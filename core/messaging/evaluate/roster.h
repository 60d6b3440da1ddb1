// Roster keeps the member rows and the member histories of one group, at the group's home, and
// chooses the recipients of its posts. It has no state of its own, and drafts into the evaluator's
// open entry. See "Who sees what" in docs/build/messaging.md.
//
// Invariant: unless a history has pending changes, it ends in the state of its member row.
#pragma once

#include <functional>
#include <set>

#include "core/messaging/entries/intents.h"
#include "core/messaging/evaluate/evaluator.h"
#include "core/messaging/query/member_history.h"

namespace homeport::core {

enum class MemberCause : uint8_t { kCommand, kOwnLeave, kRepeatedJoin, kTail };

// Returns Message::members_known_us for a post or an edit that this shard accepts now.
int64_t MembersKnownUs(Evaluator::Impl& shard, Uin group);

class Roster {
 public:
  Roster(Evaluator::Impl& shard, Uin group) : shard_(shard), group_(group) {}

  MemberHistory HistoryOf(Uin user) const;

  // Writes the member row, after the user has been added to the members or removed from them.
  void Write(Uin user, MemberCause cause);
  // Call this for a command that changes nothing. After a failover it writes the row again, so that
  // the tail cannot silently undo the command. A repeated join yields to the owner's removal.
  void Confirm(Uin user, MemberCause cause = MemberCause::kCommand);
  // Posts the event of a user's own join, and replaces an owner who has been deleted.
  void AnnounceJoin(Uin user);

  // The first pass over a tail: adds its changes to the history, as pending.
  void Preview(Uin user, const MemberHistory& tail, uint32_t failover);
  // The second pass: decides on the member row, and sends the user the posts that it has missed.
  void Reconcile(const TailRow& row, const MemberHistory& tail, const TailNews& news);
  // Does the same for changes that have long been pending. Their second pass never comes if the
  // tail was lost meanwhile, or if this cluster was restored from a backup of that time.
  void ReconcileOverdue();

  // Returns the time on the group's clock of what the intent's sender wrote at `written_ms`.
  int64_t TimeOf(const Intent& intent, int64_t written_ms) const;
  bool MayPost(const Intent& intent, int64_t written_ms) const;

  // Sends the group's row at `group_seq`, which is `post` or concerns it, to the users whose
  // history `is_recipient` accepts. It must accept those who have been members ever since the post.
  void FanOut(uint64_t group_seq, const GroupMessage& post,
              const std::function<bool(const MemberHistory&)>& is_recipient);

  // Returns the users who may hold the post, but may not read this edit of it.
  std::vector<Uin> AbsentFrom(const GroupMessage& post, const GroupMoment& edit);

 private:
  void AddChange(MemberHistory* history, bool is_member, MemberCause cause);
  void Store(Uin user, const MemberHistory& history);
  // Returns the users whose history may differ from their member row at some point from `since` on.
  std::set<Uin> ChangedSince(const GroupMoment& since);

  Evaluator::Impl& shard_;
  const Uin group_;
};

}  // namespace homeport::core
