#include <fmt/format.h>

#include <algorithm>

#include "core/messaging/evaluate/evaluator_impl.h"

namespace homeport::core {
namespace {

// The version of a remembered row whose recall has come before its message.
constexpr Version kRecalled{2};

Message WithoutBody(const Message& message) {
  Message bare = message;
  bare.body.clear();
  return bare;
}

// A message keeps its place among its sender's: of one that came with a dead region's tail, the
// recall may tell a later epoch.
void KeepEpoch(const Message& delivered, Message* blank) {
  if (delivered.id == blank->id) blank->epoch = delivered.epoch;
}

}  // namespace

// Recall: a message is taken back, wherever it went (docs/build/messaging.md).

CommandResult Evaluator::Impl::operator()(const RecallMessage& command) {
  if (Status bad = CheckServed(command.user, AccountKind::kUser, "user"); !bad.ok()) {
    return Refused(std::move(bad));
  }
  const std::optional<Remembered> sent =
      FindRemembered(RememberedKeyOf(command.user, kSentByOwner, command.client_message));
  if (!sent.has_value()) {
    return Refused(Status::BadRequest(fmt::format(
        "user {} sent no message {}", command.user.value(), command.client_message.value())));
  }
  CommandResult result;
  result.message = sent->message;
  if (sent->recalled) return result;
  if (sent->at_ms < CutoffMs(options.messaging.recall_within)) {
    return Refused(
        Status::Refused(fmt::format("a message can be recalled only within {} s of being sent",
                                    options.messaging.recall_within.count() / 1000)));
  }
  TakeBack(command.user, command.client_message, *sent, view.ResidenceOf(command.user).at.epoch);
  result.changed = true;
  return result;
}

void Evaluator::Impl::TakeBack(Uin user, ClientMessageId client_message, Remembered sent,
                               MastershipEpoch recalled_in) {
  std::string key = RememberedKeyOf(user, kSentByOwner, client_message);
  const std::optional<Row> row = view.Find(key);
  CHECK(row.has_value(), "what is taken back was sent", user, client_message);
  sent.recalled = true;
  Put(key, NextStamp(key, user), EncodeRemembered(sent));
  DropEditNotice(*this, user, sent, user);
  const Stamp place = sent.PositionIn(row->stamp);
  Intent intent;
  intent.kind = IntentKind::kRecall;
  intent.message = {sent.message, user, client_message, sent.at_ms, {}};
  // Of a message that came with a dead region's tail the row is younger than the message.
  intent.message.epoch = std::min(place.epoch, recalled_in);
  intent.to_sender = sent.to_sender;
  if (sent.inbox_version != 0) {
    RecallItem(user, place, sent.at_ms, intent.message, sent.to);
  }
  SendTo(sent.to, std::move(intent));
}

// The row of a message that was delivered and not recalled yet, marked as recalled; with the stamp
// it had.
std::optional<std::pair<Remembered, Stamp>> Evaluator::Impl::MarkRecalled(
    Uin owner, const Residence& residence, const Message& message) {
  std::string key = RememberedKeyOf(owner, message.sender, message.client_message);
  const std::optional<Row> row = view.Find(key);
  auto remembered = row.has_value() ? DecodeRemembered(row->value) : std::nullopt;
  if (!row.has_value()) {
    // Never delivered, to somebody who blocks its sender for one; or still to come: it was sent on,
    // or parked, when owner or sender moved. Then it is known when it comes, and does not rise.
    Put(key, {residence.at.epoch, kRecalled},
        EncodeRemembered({.message = message.id, .at_ms = now_ms(), .recalled = true}));
  }
  if (!remembered.has_value() || remembered->recalled) return std::nullopt;
  remembered->recalled = true;
  Put(key, NextStamp(key, owner), EncodeRemembered(*remembered));
  DropEditNotice(*this, owner, *remembered, message.sender);
  return std::make_pair(*remembered, row->stamp);
}

void Evaluator::Impl::RecallItem(Uin user, const Stamp& place, int64_t at_ms,
                                 const Message& message, Uin to) {
  InboxItem item{WithoutBody(message), {}, 0, at_ms};
  item.to = to;
  if (place > view.CountersOf(user).floor) {
    const auto bytes = view.store().Get(InboxKey(shard(), user, place));
    const auto was = bytes.has_value() ? DecodeInboxItem(*bytes) : std::nullopt;
    if (was.has_value() && was->message.has_value()) KeepEpoch(*was->message, &*item.message);
    item.recalled = true;
    draft->Put(InboxKey(shard(), user, place), place, EncodeInboxItem(item));
  }
  const Stamp next{view.ResidenceOf(user).at.epoch, Version(++view.InboxVersionOf(user))};
  item.at_ms = now_ms();
  item.recalled = false;
  item.is_recall = true;
  draft->Put(InboxKey(shard(), user, next), next, EncodeInboxItem(item));
  if (to != Uin()) return;
  draft->Note(NoteOfMessage(FeedType::kMessageRecalled, user, AccountKind::kUser, next, message));
}

void Evaluator::Impl::RecallFromInbox(Uin user, const Residence& residence,
                                      const Message& message) {
  const auto marked = MarkRecalled(user, residence, message);
  if (!marked.has_value()) return;
  const auto& [remembered, stamp] = *marked;
  const Stamp place = remembered.PositionIn(stamp);
  Message delivered = message;
  delivered.id = remembered.message;  // A retry after a failover may have given it another id.
  RecallItem(user, place, remembered.at_ms, delivered, SentTo(user, message));
}

void Evaluator::Impl::RecallFromGroup(Uin group, const Residence& residence, const Intent& intent) {
  Message message = intent.message;
  const auto marked = MarkRecalled(group, residence, message);
  if (!marked.has_value()) return;
  message.id = marked->first.message;
  const uint64_t place = marked->first.group_seq;
  const uint64_t group_seq = ++view.GroupSeqOf(group);
  const MastershipEpoch epoch = residence.at.epoch;
  GroupMessage blank{.group_seq = place,
                     .message = WithoutBody(message),
                     .recalled = true,
                     .at_ms = marked->first.at_ms,
                     .to_sender = intent.to_sender};
  // A stamp above that of the row with the body. What was trimmed stays so.
  if (place > view.CountersOf(group).floor.version.value()) {
    if (const auto was = FindPosted(group, place)) {
      KeepEpoch(was->message, &blank.message);
      blank.posted_us = was->posted_us;
    }
    Put(GroupMessageKey(shard(), group, place), {epoch, Version(group_seq)},
        EncodeGroupMessage(blank));
  }
  GroupMessage recall{.group_seq = group_seq, .message = WithoutBody(message), .at_ms = now_ms()};
  recall.is_recall = true;
  recall.to_sender = intent.to_sender;
  draft->Put(GroupMessageKey(shard(), group, group_seq), {epoch, Version(group_seq)},
             EncodeGroupMessage(recall));
  draft->Note(NoteOfMessage(FeedType::kMessageRecalled, group, AccountKind::kGroup,
                            {epoch, Version(group_seq)}, message));
  Roster(*this, group).FanOut(group_seq, blank, [&](const MemberHistory& member) {
    return member.MayHold(MomentOf(blank));
  });
}

}  // namespace homeport::core
