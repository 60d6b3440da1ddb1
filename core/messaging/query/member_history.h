// MemberHistory records when one user joined and left one group. It decides who gets a post, an
// edit or a recall, and who may read them later. See "Who sees what" in docs/build/messaging.md.
//
// Times are on the group's hybrid clock, in microseconds: a change has the wall time of the group's
// home, raised above that of the change before it.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/messaging/model/rows.h"

namespace homeport::core {

// Within one millisecond, changes of membership come before posts.
constexpr int64_t StartOfMs(int64_t ms) {
  return static_cast<int64_t>(static_cast<uint64_t>(ms) * 1000);
}
constexpr int64_t EndOfMs(int64_t ms) {
  return static_cast<int64_t>(static_cast<uint64_t>(ms) * 1000 + 999);
}

// When a post or an edit was written, and where it stands in the group.
struct GroupMoment {
  int64_t at_us = 0;
  uint64_t group_seq = 0;
};
GroupMoment MomentOf(const GroupMessage& post);

struct MemberChange {
  int64_t at_us = 0;
  bool is_member = false;
  uint64_t after_seq = 0;     // The group's last position when its home learned of the change.
  bool is_voluntary = false;  // It is the user's own leave, or a member's repeated join.
  bool is_late = false;       // It comes from a failed region's tail.
  bool is_pending = false;    // The tail's member row has not been reconciled yet.
  bool is_implied = false;    // It is taken from a member row that an older version wrote.
};

struct MemberHistory {
  // Before the oldest change that is kept, the user counts as no member.
  static constexpr size_t kChangesMax = 64;

  // Takes the stored history and the member row. If an older version wrote the member row, the
  // result includes the change that the row implies.
  static MemberHistory Of(const std::optional<Row>& stored, const std::optional<Row>& member);
  std::string Encode() const;

  void Add(const MemberChange& change);
  // Adds the changes of a failed region that are not known yet, except those that it made after a
  // live region had changed this member. `has_row` says that they come with their member row, so
  // that they are no longer pending.
  void Merge(const MemberHistory& tail, uint32_t failover, uint64_t after_seq, bool has_row);

  bool IsMemberAt(int64_t at_us) const;
  bool is_member() const { return !changes.empty() && changes.back().is_member; }
  bool has_pending() const;
  // Returns false if an older version changed the member row later. It kept only its last change,
  // so the history can only guess whether the user was a member at that time.
  bool IsCertainAt(int64_t at_us) const;
  // Returns the last change up to that time, or null.
  const MemberChange* LastUntil(int64_t at_us) const;

  // Returns whether the post went to the user when it entered the group.
  bool WasSent(const GroupMoment& post) const;
  // Returns whether it did, or is due to the user because of a late change. It returns false if
  // that is not certain.
  bool Receives(const GroupMoment& post) const;
  // Returns false only if the user certainly never got the post.
  bool MayHold(const GroupMoment& post) const;
  // Returns whether the user was a member then, or has been one since.
  bool MayRead(const GroupMoment& edit) const;

  Stamp row;                               // The stamp of the member row that this accounts for.
  std::vector<MemberChange> changes = {};  // By time.

  // The tail's last member row, and when the first pass brought it.
  struct AwaitedRow {
    Stamp stamp;
    bool is_member = false;
    uint32_t failover = 0;
    int64_t since_ms = 0;
  };
  AwaitedRow awaited = {};
};

// The history is a row of the table `taken`. While the user is no member, the row is a tombstone
// that keeps its value, so that each store can drop it together with the member's tombstone.
std::string MemberHistoryKey(ShardId shard, Uin group, Uin user);
// Returns the user if the key is that of a history.
std::optional<Uin> UserOfHistoryKey(std::string_view key);
MemberHistory ReadMemberHistory(const StoreView& store, ShardId shard, Uin group, Uin user);

}  // namespace homeport::core
