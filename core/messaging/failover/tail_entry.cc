#include "core/messaging/failover/tail_entry.h"

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "core/codec.h"
#include "core/messaging/entries/entry_bytes.h"
#include "core/messaging/failover/missed.h"
#include "core/messaging/failover/released_names.h"
#include "core/messaging/model/keys.h"
#include "core/messaging/model/row_codec.h"
#include "core/messaging/query/member_history.h"

namespace homeport::core {
namespace {

// Whether what a region's own clients asked for can be read from such a row. In the others stands
// what followed from it, or what is counted.
bool SaysWhatWasAsked(const TailRow& row, ShardId shard) {
  switch (TableOf(row.key)) {
    case Table::kAccount:
      return !IsHandlePartition(OwnerOfKey(row.key));
    case Table::kRemembered:
      return SenderOfRememberedKey(row.key) == Uin();
    case Table::kOwnedHandles: {
      // A home also writes it by itself, when it claims its users' names anew, for instance.
      const auto owned = DecodeOwnedHandles(row.value);
      return owned.has_value() && owned->ClaimedAt(row.stamp) != nullptr;
    }
    case Table::kTaken:
      return row.key == ReleasedNamesKey(shard, OwnerOfKey(row.key)) || UserOfHistoryKey(row.key);
    case Table::kMember:
    case Table::kContact:
    case Table::kConversation:
    case Table::kRecord:
    case Table::kExecuted:
    case Table::kDevice:
      return true;
    default:
      return false;
  }
}

bool BelongsToNobody(Table table) {
  return table == Table::kName || table == Table::kRetiredName || table == Table::kJournal;
}

class EntryReader {
 public:
  EntryReader(StreamId stream, uint32_t takeover) : stream_(stream), takeover_(takeover) {}

  Status Read(wire::Entry::Reader entry) {
    if (entry.getVersion() != kEntryVersion) return Status::Corrupt("entry of an unknown version");
    out_.written_at = WallMs(entry.getWrittenAtMs());
    for (const auto effect : entry.getEffects()) {
      if (effect.isPut()) RETURN_IF_ERROR(TakeRow(ReadTailRow(effect.getPut())));
    }
    for (const auto intent : entry.getIntents()) RETURN_IF_ERROR(TakeIntent(intent));
    return {};
  }
  TailEntry Take() { return std::move(out_); }

 private:
  TailNews& NewsOf(Uin owner) {
    const auto [at, first] = out_.news.try_emplace(owner);
    if (first) {
      at->second.takeover = takeover_;
      at->second.written_at = out_.written_at;
    }
    return at->second;
  }

  Status TakeRow(TailRow row) {
    const std::optional<Table> table = ReplicatedTableOf(row.key, stream_.shard());
    if (!table.has_value())
      return Status::Corrupt("entry with a key that does not belong to its shard");
    if (BelongsToNobody(*table)) out_.rows.push_back(row);
    if (*table == Table::kKept && !row.deleted) TakeKept(row);
    if (!SaysWhatWasAsked(row, stream_.shard())) return {};
    if (*table == Table::kRemembered) sent_.insert(row.key);
    const Uin owner = OwnerOfKey(row.key);
    NewsOf(owner).rows.push_back(std::move(row));
    return {};
  }

  // Of entries that it had trimmed, though their receivers' region lacked them.
  void TakeKept(const TailRow& row) {
    std::optional<AddressedIntent> kept = DecodePendingIntent(row.value);
    if (kept.has_value()) SendOn(std::move(kept->target), std::move(kept->intent));
  }

  void SendOn(Target target, Intent intent) {
    switch (intent.kind) {
      case IntentKind::kDeliver:
      case IntentKind::kPost:
        intent.kind = IntentKind::kAccepted;
        break;
      case IntentKind::kAccepted:
      case IntentKind::kContact:
      case IntentKind::kReceipt:
      case IntentKind::kRecall:
      case IntentKind::kTail:
        break;
      default:
        return;
    }
    out_.intents.push_back({std::move(target), std::move(intent)});
  }

  // A message that is only sent on, because its receiver had moved, has no row of its sender here.
  Status TakeIntent(wire::Intent::Reader in) {
    Intent intent;
    if (!ReadIntent(in, &intent)) return Status::Corrupt("unknown kind of intent");
    switch (intent.kind) {
      case IntentKind::kDeliver:
      case IntentKind::kPost:
      case IntentKind::kAccepted: {
        const Message& message = intent.message;
        const std::string sent =
            RememberedKey(stream_.shard(), message.sender, Uin(), message.client_message);
        if (sent_.contains(sent)) {
          NewsOf(message.sender).messages.push_back(std::move(intent.message));
        }
        return {};
      }
      case IntentKind::kContact:
      case IntentKind::kReceipt:
      case IntentKind::kTail:  // of an heir that died while it read another's tail
        if (intent.receipt.undelivered) return {};  // The successor decides that again.
        // A next step comes about anew, and its places may be those of other messages by now.
        if (intent.tail.rows.size() == 1 && MissedOf(intent.tail.rows[0]).has_value()) return {};
        for (const auto target : in.getTargets()) SendOn(ReadTarget(target), intent);
        return {};
      case IntentKind::kFanout:
      case IntentKind::kHandle:   // its owner's rows say so
      case IntentKind::kRecall:   // its sender's row says so
      case IntentKind::kErasure:  // The account's row starts the deletion again.
      case IntentKind::kUnpark:
      case IntentKind::kTell:
        return {};
    }
    return {};
  }

  const StreamId stream_;
  const uint32_t takeover_;
  TailEntry out_;
  std::set<std::string> sent_;  // remembered rows of senders
};

}  // namespace

Result<TailEntry> ReadTailEntry(StreamId stream, uint32_t takeover, std::string_view payload) {
  EntryReader reader(stream, takeover);
  const Status status =
      DecodeEntry(payload, [&](wire::Entry::Reader entry) { return reader.Read(entry); });
  if (!status.ok()) return Status::Corrupt(status.message());
  return reader.Take();
}

Seq ReconciledThrough(const StoreView& store, const Takeovers& takeovers, StreamId stream) {
  return std::max(takeovers.CutOf(stream), Seq(ReadNumber(store, ReconciledKey(stream))));
}

}  // namespace homeport::core
