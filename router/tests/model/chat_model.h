// ChatModel is a chat service on one machine, written from docs/start/guarantees.md. It shares no
// code with the product.
//
// It is given commands one after another, with the product's responses, and then says whether what
// users see is allowed. On one machine there would be one correct outcome. Every other outcome that
// it accepts cites its sentence in "Exceptions" of that page, as E1, E2 and so on.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <vector>

namespace homeport::model {

using Id = uint64_t;    // A user, a group, or the key of a message.
using Text = uint64_t;  // Every text is a different number. A message without text has 0.

enum class Verb {
  kCreateUser,   // `value` is the name.
  kCreateGroup,  // `actor` is the owner, or 0 for an open room.
  kDelete,
  kSend,  // `object` is the message's key, here and in the next two.
  kEdit,
  kRecall,
  kJoin,  // `object` is the member, here and in the next three.
  kLeave,
  kAdd,
  kRemove,
  kTransfer,
  kRename,
  kClose,
  kBlock,
  kNote,  // Writes a record, or deletes it with the value 0.
};

struct Command {
  Verb verb;
  Id actor = 0;
  Id target = 0;
  Id object = 0;
  uint64_t value = 0;
};

enum class Outcome { kAcknowledged, kRefused, kUnknown };

// The state is a set of numbers, each of which starts at 0.
enum class Field { kExists, kName, kMember, kOwner, kTitle, kClosed, kBlocks, kNote, kText };
struct Cell {
  Field field;
  Id of = 0;
  Id other = 0;
  auto operator<=>(const Cell&) const = default;
};

using Messages = std::map<Id, Text>;  // By key.

class ChatModel {
 public:
  // ---- What happened.

  // `is_isolated` says that no other region hears from `region` before it fails.
  void Apply(const Command& command, Outcome outcome, size_t region, bool is_isolated);
  // A link was cut, or an account has moved.
  void Disturb() { is_disturbed_ = true; }
  // Every live region has every entry that has not been lost.
  void Settle();
  void Fail(size_t region);
  // All tails have been reconciled. A group's account row counts as its title.
  void Reconcile(const std::set<Cell>& conflicts);
  // The sender's sync says that the message, or one of its edits, was not delivered.
  void ReportUndelivered(Id key, bool is_edit);

  // ---- What users see at any time.

  void CheckRead(Id reader, const Cell& cell, uint64_t value);
  // `history` is the sender's view of the conversation.
  void CheckOwnMessage(Id key, const Messages& history);

  // ---- What they see in the end, once all is settled and reconciled.

  // Checks that the reader was allowed to see this, whenever that was.
  void CheckSeen(Id reader, Id key, Text text, const std::string& where);
  // A device has applied every page since the start. Any other source is read afresh.
  void CheckInbox(Id reader, const Messages& inbox, const std::string& where, bool is_device);
  void CheckSent(Id sender, const Messages& history);
  void CheckFeed(const std::set<Id>& created);
  void CheckPush(Id key, Text text, const std::set<Id>& recipients);
  void CheckTitle(Id reader, Id group, Text title);
  void CheckTyping(Id reader, Id typist);
  void CheckName(uint64_t name, Id holder);

  // Returns the value that one machine would have.
  uint64_t Get(const Cell& cell) const;
  const std::vector<std::string>& errors() const { return errors_; }

 private:
  using Time = size_t;  // An index of `steps_`.
  using Values = std::set<uint64_t>;
  static constexpr Time kNever = SIZE_MAX;

  struct Step {
    Command command;
    size_t region = 0;
    bool is_isolated = false;
    bool is_optional = false;  // Its outcome is unknown, or it is in a listed conflict.
    bool may_be_in_tail = false;
    bool may_only_confirm = false;  // Without the writes of a tail, it may have changed nothing.
    Time settled_at = kNever;
    Time reconciled_at = kNever;
  };

  // Returns the value before `at`, and earlier ones for as long as writes `may_be_missing`.
  Values Before(const Cell& cell, Time at,
                const std::function<bool(const Step&)>& may_be_missing) const;
  // These return the values that may count for the step `at`: when its region checks it, when its
  // audience is chosen, and in the end.
  Values Known(const Cell& cell, Time at, Id user) const;
  Values AtHome(const Cell& cell, Time at) const;
  Values Final(const Cell& cell, Time at) const;
  // Returns whether any command from `at` on wrote the value.
  bool IsWrittenSince(const Cell& cell, Time at, uint64_t value) const;

  // Returns 1 if the last step may be allowed, 0 if it may be refused, or both.
  Values Permission() const;
  // The same for the delivery of an acknowledged message or edit.
  Values Delivery(Time at) const;
  // The same for a whole message, given what its sender was told.
  Values WasDelivered(Id key) const;
  Values TextsFor(Id reader, Id key, bool is_device) const;
  bool MayHaveRead(Id reader, Id group, Time written) const;
  // Returns whether a region failed before the step had settled.
  bool MetFailover(Time at) const;
  // Returns whether the message was recalled while it may still have been on its way.
  bool MayBeOvertaken(Id key) const;
  bool IsGroup(Id account) const { return writes_.contains({Field::kOwner, account}); }
  bool IsRoom(Id account) const {
    return IsGroup(account) && writes_.at({Field::kOwner, account}).begin()->second == 0;
  }
  bool MayBeDeleted(Id account) const { return IsWrittenSince({Field::kExists, account}, 0, 0); }
  Time now() const { return steps_.size(); }
  void Expect(bool holds, const std::string& rule, const std::vector<uint64_t>& about);

  std::vector<Step> steps_;
  std::map<Cell, std::map<Time, uint64_t>> writes_;
  std::map<Id, Time> sent_;  // By key.
  std::set<std::pair<Id, bool>> undelivered_;
  std::set<Cell> conflicts_;
  std::set<Time> failovers_;
  bool is_disturbed_ = false;
  std::vector<std::string> errors_;
};

}  // namespace homeport::model
