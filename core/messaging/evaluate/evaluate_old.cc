#include <algorithm>

#include "core/messaging/evaluate/evaluator_impl.h"

namespace homeport::core {
namespace {

// Looked at in one entry.
constexpr size_t kRowsMax = 1024;
constexpr uint64_t kBytesMax = 1 << 20;

// Of what goes to a user, and would go from its inbox, too. The rest is about accounts, contacts
// and names.
bool MayGo(IntentKind kind) {
  switch (kind) {
    case IntentKind::kDeliver:
    case IntentKind::kPost:
    case IntentKind::kAccepted:
    case IntentKind::kFanout:
    case IntentKind::kRecall:
    case IntentKind::kReceipt:
      return true;
    case IntentKind::kContact:  // what the asker's side says of it stays, too
    case IntentKind::kUnpark:
    case IntentKind::kTell:
    case IntentKind::kHandle:
    case IntentKind::kTail:
    case IntentKind::kErasure:
      return false;
  }
  return false;
}

}  // namespace

// What goes with time and stands in no inbox (docs/build/messaging.md, "Expiry").

std::vector<std::string> Evaluator::Impl::NextOld(
    Table table, std::string* from,
    const std::function<bool(std::string_view value)>& is_old) const {
  const std::string prefix = TablePrefix(shard(), table);
  std::vector<std::string> old;
  size_t rows = 0;
  uint64_t bytes = 0;
  std::string next;
  view.store().Scan(from->empty() ? prefix : *from, PrefixEnd(prefix),
                    [&](std::string_view key, std::string_view value) {
                      if (rows == kRowsMax || bytes >= kBytesMax) {
                        next = key;
                        return false;
                      }
                      ++rows;
                      bytes += value.size();
                      const std::optional<Row> row = DecodeRow(value);
                      if (row.has_value() && !row->deleted && is_old(row->value)) {
                        old.emplace_back(key);
                      }
                      return true;
                    });
  *from = std::move(next);
  return old;
}

// A client message id that comes again after that is a new message. What a dead region had beyond
// the cut may come again whenever its disks are back, and nothing here tells that all of it has
// come, so the rows from around a failover, and those of its tail's messages, are kept for good.
size_t Evaluator::Impl::ForgetOldMessages(WallMs keep) {
  const uint32_t failovers = view.takeovers().count();
  const int64_t needed_ms = NeededByTailsUntil(view.store(), options.messaging, shard(), failovers);
  if (needed_ms == INT64_MAX) {
    const std::string mark = FailoverMarkKey(shard(), failovers, options.self);
    if (has_chat_format && !view.FindLive(mark)) {
      Put(mark, {{}, kFirst}, EncodeNumber(static_cast<uint64_t>(now_ms())));
    }
    return 0;
  }
  const int64_t before_ms = CutoffMs(keep);
  // The sender's home forgets last: else it would accept anew what a receiver's home still drops.
  const int64_t own_before_ms = CutoffMs(2 * keep);
  size_t removed = 0;
  for (const std::string& key :
       NextOld(Table::kRemembered, &old_remembered_from, [&](std::string_view value) {
         const auto remembered = DecodeRemembered(value);
         return remembered.has_value() && remembered->at_ms > needed_ms &&
                !view.takeovers().IsDead(BirthIncarnation(Uin(remembered->message.value()))) &&
                remembered->at_ms <= (remembered->to != Uin() ? own_before_ms : before_ms);
       })) {
    const HomeOf at = view.ResidenceOf(OwnerOfKey(key)).at;
    const bool is_served = at.known && at.adopted && at.home == options.self;
    if (!is_served || !view.FindLive(key).has_value()) continue;
    Delete(key, {at.epoch, kForgotten});
    ++removed;
  }
  return removed;
}

// For users and groups that were never created: anybody can write to any uin.
size_t Evaluator::Impl::DropOldParked(int64_t before_ms) {
  size_t removed = 0;
  for (const std::string& key :
       NextOld(Table::kParked, &old_parked_from, [&](std::string_view value) {
         const auto parked = DecodePendingIntent(value);
         // 0: parked by an older version.
         return parked.has_value() && MayGo(parked->intent.kind) && parked->parked_at_ms != 0 &&
                parked->parked_at_ms <= before_ms;
       })) {
    const Uin target = TargetOfParkedKey(key);
    // Its account may stand in what a dead region still has.
    if (BirthIncarnation(target) != options.self) continue;
    const HomeOf at = view.ResidenceOf(target).at;
    if (at.known || at.home != options.self || !view.FindLive(key).has_value()) continue;
    ReportUndelivered(*this, target, DecodePendingIntent(*view.FindLive(key))->intent,
                      Undelivered::Reason::kNoAccount);
    Delete(key, {{}, kUnparked});
    ++removed;
  }
  return removed;
}

bool Evaluator::Impl::RemoveOld() {
  const auto keep = options.messaging.RetryWindow();
  const size_t removed = ForgetOldMessages(keep) + DropOldParked(CutoffMs(keep));
  // The rows of all regions are looked at, and only those that are served here removed.
  return removed >= kRowsMax / 16;
}

}  // namespace homeport::core
