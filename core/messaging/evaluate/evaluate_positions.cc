#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>

#include "core/messaging/evaluate/evaluator_impl.h"

namespace homeport::core {
namespace {

// Of an inbox, looked at for one entry that tells what was delivered.
constexpr size_t kToldItemsMax = 1024;
constexpr uint64_t kToldBytesMax = 1 << 20;
// Before a message that the reader sent itself, for the last one that it received.
constexpr size_t kLookedBackMax = 100;

// A message of somebody else's, or the reader's note to itself.
bool IsReceived(const std::optional<InboxItem>& item) {
  return item.has_value() && item->message.has_value() && item->to == Uin() && !item->is_recall &&
         !item->is_edit;
}

bool Raise(Mark* mark, const Mark& to) {
  if (to.at <= mark->at) return false;
  *mark = to;
  return true;
}

// A message may overtake another while their receiver moves: the mark stays with the later one. Of
// two ids that can be told only if one region gave both.
Mark Following(const Mark& before, Mark next) {
  if (next.message.value() >> kIdCounterBits == before.message.value() >> kIdCounterBits) {
    next.message = std::max(before.message, next.message);
  }
  return next;
}

}  // namespace

// Positions: how far a user has read and was delivered, and what those hear who wrote to it
// (docs/build/messaging.md).

std::optional<Conversation> Evaluator::Impl::FindConversation(Uin user, Uin with) const {
  const auto bytes = view.FindLive(ConversationKey(shard(), user, with));
  return bytes.has_value() ? DecodeConversation(*bytes) : std::nullopt;
}

bool Evaluator::Impl::PutConversation(Uin user, Uin with, const Conversation& conversation,
                                      bool is_new) {
  if (is_new && view.CountersOf(user).conversation_rows >= kConversationsMax) return false;
  Counters& counters = Count(user);
  if (is_new) ++counters.conversation_rows;
  Put(ConversationKey(shard(), user, with),
      {view.ResidenceOf(user).at.epoch, Version(++counters.contacts)},
      EncodeConversation(conversation));
  return true;
}

Result<Mark> Evaluator::Impl::MarkAt(Uin user, Uin with, const Stamp& at) const {
  Mark mark{at, {}, 0};
  // What a device was shown is applied.
  const std::optional<std::string> bytes = view.store().Get(InboxKey(shard(), user, at));
  const auto item = bytes.has_value() ? DecodeInboxItem(*bytes) : std::nullopt;
  if (!item.has_value()) return mark;  // trimmed: the user's word is enough for its own row
  const bool of_group = !item->message.has_value();
  const bool is_own = item->to != Uin();
  if ((of_group ? item->group : is_own ? item->to : item->message->sender) != with) {
    return Status::BadRequest("the inbox item at that position belongs to another conversation");
  }
  mark.group_seq = item->group_seq;
  if (is_own) {
    mark.message = LastReceivedBefore(user, with, at);
    return mark;
  }
  // A recall has the id of an older message, which says too little.
  if (!of_group && !item->is_recall && !item->is_edit) mark.message = item->message->id;
  return mark;
}

MessageId Evaluator::Impl::LastReceivedBefore(Uin user, Uin with, Stamp at) const {
  for (size_t looked_at = 0; looked_at < kLookedBackMax; ++looked_at) {
    const auto row = view.store().Last(InboxPrefix(shard(), user), InboxKey(shard(), user, at));
    const auto item = row.has_value() ? DecodeInboxItem(row->second) : std::nullopt;
    if (!item.has_value()) return {};
    if (IsReceived(item) && item->message->sender == with) return item->message->id;
    at = PlaceOfInboxKey(row->first).stamp;
  }
  return {};
}

CommandResult Evaluator::Impl::operator()(const MarkRead& command) {
  const auto& [user, with, through] = command;
  if (Status bad = CheckServed(user, AccountKind::kUser, "user"); !bad.ok()) {
    return Refused(std::move(bad));
  }
  const Stamp last{view.ResidenceOf(user).at.epoch, Version(view.InboxVersionOf(user))};
  if (through.version == Version() || through > last) {
    return Refused(
        Status::BadRequest(fmt::format("the inbox of user {} has no such position", user.value())));
  }
  if (view.ResidenceOf(with).at.home == Incarnation()) {
    return Refused(Status::BadRequest(fmt::format("{} is not a valid uin", with.value())));
  }
  const std::optional<Conversation> known = FindConversation(user, with);
  Conversation conversation = known.value_or(Conversation());
  CommandResult result;
  if (through <= conversation.read.at) return result;
  const Result<Mark> mark = MarkAt(user, with, through);
  if (!mark.ok()) return Refused(mark.status());
  conversation.read = Following(conversation.read, *mark);
  if (!PutConversation(user, with, conversation, !known.has_value())) {
    return Refused(Status::TooLarge(
        kConversationsMax,
        fmt::format("a user may have positions in at most {} conversations", kConversationsMax)));
  }
  if (mark->message != MessageId()) SendReceipt(with, {user, conversation.read, {}});
  result.changed = true;
  return result;
}

// Who blocks or is blocked tells nothing, and hears nothing.
void Evaluator::Impl::SendReceipt(Uin to, const Receipt& receipt) {
  if (Blocks(receipt.from, to) || Blocks(to, receipt.from)) return;
  Intent intent;
  intent.kind = IntentKind::kReceipt;
  intent.receipt = receipt;
  const HomeOf at = view.ResidenceOf(to).at;
  draft->AddIntent(std::move(intent), {{at.home, ShardOf(to, options.shards), at.epoch, {to}}});
}

void Evaluator::Impl::LearnReceipt(Uin user, const Receipt& receipt) {
  if (receipt.undelivered) return FileUndelivered(*this, user, *receipt.undelivered);
  if (Blocks(receipt.from, user) || Blocks(user, receipt.from)) return;
  const std::optional<Conversation> known = FindConversation(user, receipt.from);
  Conversation conversation = known.value_or(Conversation());
  if (receipt.membership.at > conversation.membership.at) {
    conversation.membership = receipt.membership;
    if (receipt.membership.at == kLastStamp) ConfirmDeletion(*this, receipt.from);
    PutConversation(user, receipt.from, conversation, !known.has_value());
    return;
  }
  const bool read = Raise(&conversation.peers_read, receipt.read);
  // What was read was delivered.
  const Mark& newest = receipt.read.at > receipt.delivered.at ? receipt.read : receipt.delivered;
  Mark& known_delivered = conversation.peers_delivered;
  const bool delivered = Raise(&known_delivered, Following(known_delivered, newest));
  if (!read && !delivered) return;
  // Others fill half of what the user itself may.
  if (!known && view.CountersOf(user).conversation_rows >= kConversationsMax / 2) return;
  // Past the limit nobody hears of it: it is only a receipt.
  PutConversation(user, receipt.from, conversation, !known.has_value());
}

void Evaluator::Impl::LearnPositions(Uin user, Uin with, const Conversation& theirs) {
  const std::optional<Conversation> known = FindConversation(user, with);
  Conversation conversation = known.value_or(Conversation());
  const bool read = Raise(&conversation.read, theirs.read);
  const bool peers_read = Raise(&conversation.peers_read, theirs.peers_read);
  const bool delivered = Raise(&conversation.peers_delivered, theirs.peers_delivered);
  // Past the limit they are lost: they are only positions.
  if (read || peers_read || delivered) {
    PutConversation(user, with, conversation, !known.has_value());
  }
}

bool Evaluator::Impl::IsAwaited(Uin user, const Stamp& through) {
  const Counters& counters = view.CountersOf(user);
  Stamp from = std::max(counters.told, counters.floor);
  // What one has acknowledged is told, or will be (`telling`).
  for (const DevicePosition& device : counters.devices) {
    from = std::max(from, device.acknowledged);
  }
  if (through <= from) return false;
  bool found = false;
  view.store().Scan(InboxKey(shard(), user, from) + '\0', InboxKey(shard(), user, through) + '\0',
                    [&](std::string_view, std::string_view value) {
                      found = IsReceived(DecodeInboxItem(value));
                      return !found;
                    });
  return found;
}

void Evaluator::Impl::TellDelivered(Uin user) {
  const Counters& counters = view.CountersOf(user);
  Stamp through;  // by the device that has acknowledged most
  for (const DevicePosition& device : counters.devices) {
    through = std::max(through, device.acknowledged);
  }
  const Stamp from = std::max(counters.told, counters.floor);
  if (through <= from) {
    if (counters.telling) Count(user).telling = false;
    return;
  }
  struct Latest {
    Stamp at;                                    // of its last item
    std::pair<MastershipEpoch, MessageId> sent;  // last: it may have overtaken that one
  };
  std::map<Uin, Latest> last;  // by sender
  size_t items = 0;
  uint64_t bytes = 0;
  Stamp told = from;
  view.store().Scan(InboxKey(shard(), user, from) + '\0', InboxKey(shard(), user, through) + '\0',
                    [&](std::string_view key, std::string_view value) {
                      if (items >= kToldItemsMax || bytes >= kToldBytesMax) return false;
                      ++items;
                      bytes += value.size();
                      told = PlaceOfInboxKey(key).stamp;
                      const auto item = DecodeInboxItem(value);
                      if (IsReceived(item)) {
                        const Message& message = *item->message;
                        Latest& latest = last[message.sender];
                        latest = {told, std::max(latest.sent, {message.epoch, message.id})};
                      }
                      return true;
                    });
  const bool left = items >= kToldItemsMax || bytes >= kToldBytesMax;
  Counters& changed = Count(user);
  changed.told = left ? told : through;
  changed.telling = left;
  for (const auto& [sender, latest] : last) {
    SendReceipt(sender, {user, {}, {latest.at, latest.sent.second, 0}});
  }
  if (!left) return;
  Intent next;
  next.kind = IntentKind::kTell;
  draft->AddIntent(std::move(next),
                   {{options.self, shard(), view.ResidenceOf(user).at.epoch, {user}}});
}

}  // namespace homeport::core
