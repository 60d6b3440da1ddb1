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

enum class MemberCause : uint8_t { kCommand, kOwnLeave, kTail };

// Returns Message::members_known_us for a post or an edit that this shard accepts now.
int64_t MembersKnownUs(Evaluator::Impl& shard, Uin group);

class Roster {
 public:
  Roster(Evaluator::Impl& shard, Uin group) : shard_(shard), group_(group) {}

  MemberHistory HistoryOf(Uin user) const;

  // Writes the member row, after the user has been added to the members or removed from them.
  void Write(Uin user, MemberCause cause);
  // Call this for a command that changes nothing. After a failover it writes the row again, so that
  // the tail cannot silently undo the command.
  void Confirm(Uin user);
  // Adds a failed region's changes. `has_row` is as in MemberHistory::Merge.
  void Merge(Uin user, const MemberHistory& tail, bool has_row);
  // Restores the invariant, after a tail's member row was not applied.
  void Settle(Uin user);

  // Returns the time on the group's clock of what the intent's sender wrote at `written_ms`.
  int64_t TimeOf(const Intent& intent, int64_t written_ms) const;
  bool MayPost(const Intent& intent, int64_t written_ms) const;

  // Sends the group's row at `group_seq`, which is `post` or concerns it, to the users whose
  // history `is_recipient` accepts. It must accept those who have been members ever since the post.
  void FanOut(uint64_t group_seq, const GroupMessage& post,
              const std::function<bool(const MemberHistory&)>& is_recipient);

 private:
  void AddChange(MemberHistory* history, bool is_member, MemberCause cause);
  void Store(Uin user, const MemberHistory& history);
  // Returns the users whose history may differ from their member row at some point from `since` on.
  std::set<Uin> ChangedSince(const GroupMoment& since);

  Evaluator::Impl& shard_;
  const Uin group_;
};

}  // namespace homeport::core
