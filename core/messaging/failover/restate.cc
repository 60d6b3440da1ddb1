#include "core/messaging/failover/restate.h"

#include <optional>
#include <string_view>
#include <utility>

#include "core/config/config.h"
#include "core/messaging/entries/draft.h"
#include "core/messaging/failover/gap_members.h"
#include "core/messaging/failover/released_names.h"
#include "core/messaging/model/keys.h"
#include "core/messaging/model/user_rows.h"
#include "core/messaging/query/member_history.h"
#include "core/messaging/query/queries.h"

namespace homeport::core {
namespace {

constexpr uint64_t kEntryBytes = 64 << 10;  // and the row that goes beyond it

class Restater {
 public:
  Restater(const StoreView& store, uint16_t shards, StreamId stream, const Takeover& death,
           WallMs now, const AppendEntry& append)
      : store_(store),
        shards_(shards),
        stream_(stream),
        shard_(stream.shard()),
        death_(death),
        append_(append),
        draft_(now) {}

  Status SayRows() {
    // Who left makes room for who joined. But a group's owner is a member at each step: the new one
    // joins with the account, and the old one can leave only then. Else accounts come first: what
    // is said of somebody who is not known has to wait.
    SayMembers(Members::kLeft);
    SayTable(Table::kAccount);
    SayMembers(Members::kLeft);
    SayMembers(Members::kJoined);
    EndEntry();
    if (status_.ok()) status_ = append_(EncodeMembersMark(stream_, draft_->now()));
    for (const Table table : {Table::kDevice, Table::kContact, Table::kConversation, Table::kRecord,
                              Table::kExecuted, Table::kTaken, Table::kOwnedHandles}) {
      SayTable(table);
    }
    for (const Table table : {Table::kRetiredName, Table::kName, Table::kJournal}) {
      ForRows(shard_, table, [&](std::string_view key, const Row& row) {
        if (!row.deleted) Say(key, row);
      });
    }
    EndEntry();
    return status_;
  }

  Status SayMessages() {
    SayDelivered();
    for (uint16_t shard = 0; shard < shards_; ++shard) SayUndelivered(ShardId(shard));
    EndEntry();
    return status_;
  }

 private:
  enum class Members : uint8_t { kLeft, kJoined };
  using Visit = std::function<void(std::string_view key, std::string_view value)>;

  void ForValues(ShardId shard, Table table, const Visit& visit) {
    const std::string prefix = TablePrefix(shard, table);
    store_.Scan(prefix, PrefixEnd(prefix), [&](std::string_view key, std::string_view value) {
      visit(key, value);
      EndEntryIfFull();
      return status_.ok();
    });
  }
  void ForRows(ShardId shard, Table table,
               const std::function<void(std::string_view key, const Row& row)>& visit) {
    ForValues(shard, table, [&](std::string_view key, std::string_view value) {
      if (const std::optional<Row> row = DecodeRow(value)) visit(key, *row);
    });
  }
  void EndEntryIfFull() {
    if (draft_->bytes() >= kEntryBytes) EndEntry();
  }
  void EndEntry() {
    if (status_.ok() && !draft_->empty()) status_ = append_(draft_->Encode());
    draft_.emplace(draft_->now());
  }

  // Of any that died with this region, since it may have moved between them; or on its way out.
  bool WasOfTheDead(Uin owner) {
    if (owner != looked_up_) {
      const HomeOf at = FindHome(store_, shards_, owner);
      looked_up_ = owner;
      was_of_the_dead_ = death_.Kills(at.home) || !at.adopted;
    }
    return was_of_the_dead_;
  }

  // ---- rows

  void Say(std::string_view key, const Row& row) {
    if (TableOf(key) == Table::kMember) {
      const std::string history = MemberHistoryKey(shard_, OwnerOfKey(key), UserOfMemberKey(key));
      if (const std::optional<Row> stored = ReadRow(store_, history)) Say(history, *stored);
    }
    if (row.deleted) return draft_->DeleteAgain(key, row.stamp, row.value);
    draft_->Put(key, row.stamp, row.value);
  }

  void SayTable(Table table) {
    ForRows(shard_, table, [&](std::string_view key, const Row& row) {
      if (WasOfTheDead(OwnerOfKey(key))) SayOwned(key, row);
    });
  }

  void SayMembers(Members which) {
    ForRows(shard_, Table::kMember, [&](std::string_view key, const Row& row) {
      if (row.deleted == (which == Members::kLeft) && WasOfTheDead(OwnerOfKey(key))) Say(key, row);
    });
  }

  void SayOwnerJoined(const AccountInfo& group) {
    const std::string key = MemberKey(shard_, group.uin, group.owner);
    if (const std::optional<Row> row = ReadRow(store_, key)) Say(key, *row);
  }

  // Under the stamp of what its owner did last: a row that was written for another reason the heir
  // passes over (docs/internals/return.md, rules 2 and 7).
  void SayOwned(std::string_view key, Row row) {
    switch (TableOf(key)) {
      case Table::kAccount: {
        auto account = DecodeAccount(row.value);
        if (account && account->owner != Uin()) SayOwnerJoined(*account);
        if (account && account->changed != Stamp()) {
          row.stamp = std::exchange(account->changed, {});
          row.value = EncodeAccount(*account);
        }
        break;
      }
      case Table::kContact:
        if (const auto contact = DecodeContact(row.value); contact && contact->own_at != Stamp()) {
          row.stamp = contact->own_at;
        }
        break;
      case Table::kTaken:
        if (key != ReleasedNamesKey(shard_, OwnerOfKey(key))) return;
        break;
      case Table::kOwnedHandles: {
        const OwnedHandles owned = DecodeOwnedHandles(row.value).value_or(OwnedHandles());
        for (const OwnedHandle& one : owned.handles) {
          if (one.lost_to == Uin()) Say(key, {one.at, false, row.value});
        }
        return;
      }
      default:
        break;
    }
    Say(key, row);
  }

  // ---- messages

  // With its sender's memory of it, by which the sender's home tells whether it is news.
  void SaySent(Message message) {
    if (ShardOf(message.sender, shards_) != shard_ || !WasOfTheDead(message.sender)) return;
    const std::string key = RememberedKey(shard_, message.sender, Uin(), message.client_message);
    const std::optional<Row> row = ReadRow(store_, key);
    if (!row.has_value() || row->deleted) return;
    Say(key, *row);
    Intent intent;
    intent.kind = IntentKind::kAccepted;
    intent.message = std::move(message);
    draft_->AddIntent(std::move(intent), {});
  }

  // Those in inboxes and groups, of whatever shard, each in its order.
  void SayDelivered() {
    for (uint16_t shard = 0; shard < shards_; ++shard) {
      ForValues(ShardId(shard), Table::kInbox, [&](std::string_view key, std::string_view value) {
        auto item = IsInboxEndKey(key) ? std::nullopt : DecodeInboxItem(value);
        if (item && item->message && !(item->is_edit && item->recalled))
          SaySent(std::move(*item->message));
      });
      ForRows(ShardId(shard), Table::kGroupMessage, [&](std::string_view, const Row& row) {
        auto posted = DecodeGroupMessage(row.value);
        if (!posted || posted->event.kind != GroupEventKind::kNone) return;
        if (posted->is_edit && posted->recalled) return;
        SaySent(std::move(posted->message));
      });
    }
  }

  void SayUndelivered(ShardId shard) {
    for (const Table table : {Table::kParked, Table::kKept}) {
      ForRows(shard, table, [&](std::string_view, const Row& row) {
        if (!row.deleted) SayIntent(shard, row.value);
      });
    }
    for (const Table table : {Table::kPending, Table::kRolePending}) {
      ForValues(shard, table,
                [&](std::string_view, std::string_view value) { SayIntent(shard, value); });
    }
  }

  void SayIntent(ShardId found_in, std::string_view bytes) {
    std::optional<AddressedIntent> waiting = DecodePendingIntent(bytes);
    if (!waiting.has_value()) return;
    switch (waiting->intent.kind) {
      case IntentKind::kDeliver:
      case IntentKind::kPost:
      case IntentKind::kAccepted:
      case IntentKind::kRecall:  // its sender's row says so
        return SaySent(std::move(waiting->intent.message));
      case IntentKind::kContact:
      case IntentKind::kReceipt:
      case IntentKind::kTail:
        if (found_in == shard_) draft_->AddIntent(std::move(waiting->intent), {waiting->target});
        return;
      default:
        return;
    }
  }

  const StoreView& store_;
  const uint16_t shards_;
  const StreamId stream_;
  const ShardId shard_;
  const Takeover& death_;
  const AppendEntry& append_;
  std::optional<Draft> draft_;  // always one
  Status status_;
  Uin looked_up_;  // last: the rows of one owner lie together
  bool was_of_the_dead_ = false;
};

}  // namespace

Status Restate(const StoreView& store, uint16_t shards, StreamId stream, const Takeover& death,
               Restated part, WallMs now, const AppendEntry& append) {
  Restater restater(store, shards, stream, death, now, append);
  return part == Restated::kRows ? restater.SayRows() : restater.SayMessages();
}

}  // namespace homeport::core
