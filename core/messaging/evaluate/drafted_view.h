// DraftedView: what a shard primary sees when it evaluates: the applied store, and over it every
// row drafted and not applied yet. Also caches what evaluation asks for again and again: counters,
// homes, group members.
//
// Invariants:
//  (1) a row drafted in an entry that is not applied yet is found here, not in the store
//  (2) a cached value equals what the store will hold once all that is drafted is applied; so it
//      is dropped only when every entry that it was touched for is applied
//  (3) only what this shard alone changes is cached: accounts served here, their counters, and
//      groups served here; but for where group members live, which follows Moved(). So does the
//      home of an account served here: in a dead region a later home's row may replace it
//
// Part of the evaluator. Not thread safe.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "core/aging_map.h"
#include "core/arena.h"
#include "core/hashed_key.h"
#include "core/ids.h"
#include "core/messaging/entries/intents.h"
#include "core/messaging/entries/takeovers.h"
#include "core/messaging/evaluate/evaluator.h"
#include "core/messaging/model/rows.h"
#include "core/messaging/model/user_rows.h"
#include "core/messaging/query/change_index.h"
#include "core/store/store.h"

namespace homeport::core {

// Where an account lives and what it is.
struct Residence {
  HomeOf at;
  AccountKind kind = AccountKind::kUser;
  Uin owner = {};          // of a group that has one
  bool inherited = false;  // its record still names a dead region
  bool is_deleted = false;
};

// Members of one group by the address their messages go to, ascending; users ascending within one.
class GroupMembers {
 public:
  GroupMembers() = default;
  ~GroupMembers() {
    if (total_ != nullptr) *total_ -= size_;
  }
  GroupMembers(const GroupMembers&) = delete;
  GroupMembers& operator=(const GroupMembers&) = delete;

  struct Address {
    Incarnation home;
    ShardId shard;
    MastershipEpoch epoch;
    auto operator<=>(const Address&) const = default;
  };
  bool Contains(Uin user) const;
  // REQUIRES: not contained.
  void Add(Uin user, const Address& address);
  void Remove(Uin user);
  // Where the user's messages go from now on. REQUIRES: contained.
  void Readdress(Uin user, const Address& address);
  // All of them, in no order that means anything.
  std::vector<Uin> Users() const;
  // How many moves (DraftedView::Moved) its addresses take into account.
  uint64_t moves_seen = 0;
  ChangeIndex changes;
  size_t size() const { return size_; }
  // From now on `total`, which outlives this, has its size added.
  // REQUIRES: empty, and called once.
  void CountIn(size_t* total) { total_ = total; }
  // All addresses with members other than `sender`.
  std::vector<Target> TargetsWithout(Uin sender) const;

 private:
  std::map<Address, std::vector<Uin>> by_address_;
  size_t size_ = 0;
  size_t* total_ = nullptr;
};

class DraftedView {
 public:
  DraftedView(const EvaluatorOptions& options, const StoreView* store);

  void OpenEntry();
  // The open entry joins those in flight.
  void CloseEntry();
  // The oldest entry in flight is in the store now.
  void Applied();

  // What is applied.
  const StoreView& store() const { return *store_; }
  // What its shard acts by, for as long as this lives.
  const Takeovers& takeovers() const { return takeovers_; }

  struct RowView {
    Row Copy() const { return {stamp, deleted, std::string(value)}; }
    Stamp stamp;
    bool deleted = false;
    std::string_view value;
  };
  // The row is drafted in the open entry; its bytes are copied.
  void Drafted(std::string_view key, const RowView& row);
  // The row at `key`, tombstones included.
  std::optional<Row> Find(const std::string& key) const;
  // The value at `key`; nullopt when absent or deleted.
  std::optional<std::string> FindLive(const std::string& key) const;

  Residence ResidenceOf(Uin uin);
  // All that is cached of an owner is read from the store when it is needed again. REQUIRES: what
  // was drafted of it, but for its account, is applied.
  void Forget(Uin owner);
  // An applied entry changed the home of a user, of whatever shard. Also of one that is served
  // here, if this region was declared dead and does not know it yet.
  void Moved(Uin user);
  // An account row of this shard was drafted.
  void AccountDrafted(Uin uin);
  // Counters of a user or group of this shard; the caller may raise them.
  Counters& CountersOf(Uin owner);
  // Version of the last item in an inbox, and seq of the last message of a group, of this shard;
  // the caller may raise it.
  uint64_t& InboxVersionOf(Uin user);
  uint64_t& GroupSeqOf(Uin group);
  GroupMembers& MembersOf(Uin group);
  // Owners and group members in memory.
  size_t cached() const { return owners_.size() + members_cached_; }
  // Keys of live rows that this region parked for `target`, ascending: the first ones, until their
  // values have `bytes_max` together.
  std::vector<std::string> ParkedKeys(Uin target, uint64_t bytes_max) const;
  // All parked rows of `target` before `key` are deleted: they are not looked at again. An empty
  // key: nothing is known any more.
  void UnparkedBefore(Uin target, std::string key);
  // Highest id counter given out; the caller may raise it.
  uint64_t& ids_through();
  // What entries closed before, and the open one, consumed of `source` in this role.
  Cursor ConsumedThrough(Incarnation role, StreamId source);
  // Counts with the open entry's close.
  void Consumed(Incarnation role, StreamId source, const Cursor& cursor);

 private:
  struct DraftedRow {
    HashedKey key;
    RowView row;
  };
  struct Owner {
    std::optional<Residence> residence;
    std::optional<Counters> counters;
    std::optional<uint64_t> inbox;           // version of its last item
    std::optional<uint64_t> group_messages;  // seq of its last one
  };
  void AgeCachesIfLarge();
  void ReaddressMembers(GroupMembers* members);

  EvaluatorOptions options_;
  const StoreView* store_;
  const Takeovers takeovers_;
  std::deque<DraftedRow> rows_;           // of the entries in flight, then of the open one
  std::deque<Arena> memory_;              // of their bytes, one for each entry that has rows
  HashedMap<const RowView*> drafted_;     // the last of them for each key; never walked
  std::set<std::string> drafted_parked_;  // keys of parked rows in drafted_
  std::unordered_map<Uin, std::string> parked_from_;  // no live parked row of it comes before
  size_t open_rows_ = 0;
  std::deque<size_t> in_flight_;  // how many rows each has
  uint64_t closed_ = 0;           // entries
  uint64_t applied_ = 0;          // of them
  AgingMap<Uin, Owner> owners_;
  uint64_t owners_aged_at_ = 0;  // closed_, then
  size_t members_cached_ = 0;
  size_t members_before_ = 0;  // members_cached_, when groups_ aged
  AgingMap<Uin, GroupMembers> groups_;
  uint64_t groups_aged_at_ = 0;
  // Moves, of which the first moves_forgotten_ are no longer listed: whoever has not seen those
  // looks at all its members.
  std::deque<Uin> moved_;
  uint64_t moves_forgotten_ = 0;
  std::optional<uint64_t> ids_through_;
  std::map<std::pair<Incarnation, StreamId>, Cursor> consumed_;
  std::map<std::pair<Incarnation, StreamId>, Cursor> open_consumed_;
};

}  // namespace homeport::core
