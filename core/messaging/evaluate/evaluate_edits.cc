// Edits of messages. See chat_rules.h and docs/build/conversations.md.
#include <fmt/format.h>
#include <algorithm>
#include "core/messaging/evaluate/evaluator_impl.h"

namespace homeport::core {
namespace {

// Rewrites the owner's inbox item, and returns the position of the item that announces it.
Stamp EditInInbox(Evaluator::Impl& shard, Uin user, const Stamp& position, const Remembered& copy,
                  const Message& message) {
  InboxItem item{message, {}, 0, copy.at_ms};
  item.to = shard.SentTo(user, message);
  if (position > shard.view.CountersOf(user).floor) {
    const std::string key = InboxKey(shard.shard(), user, position);
    const auto was = DecodeInboxItem(shard.view.store().Get(key).value_or(""));
    if (was && was->message) item.message->epoch = was->message->epoch;  // It keeps its sort key.
    shard.draft->Put(key, position, EncodeInboxItem(item));
  }
  const Stamp next{shard.view.ResidenceOf(user).at.epoch,
                   Version(++shard.view.InboxVersionOf(user))};
  item.at_ms = shard.now_ms();
  item.is_edit = true;
  shard.draft->Put(InboxKey(shard.shard(), user, next), next, EncodeInboxItem(item));
  if (item.to == Uin()) {
    shard.draft->Note(
        NoteOfMessage(FeedType::kMessageEdited, user, AccountKind::kUser, next, message));
  }
  return next;
}

Stamp EditInGroup(Evaluator::Impl& shard, Uin group, const Remembered& copy, const Message& message,
                  bool to_sender, int64_t edited_us) {
  const Stamp next{shard.view.ResidenceOf(group).at.epoch, Version(++shard.view.GroupSeqOf(group))};
  GroupMessage row{.group_seq = copy.group_seq,
                   .message = message,
                   .at_ms = copy.at_ms,
                   .to_sender = to_sender,
                   .edited_us = edited_us};
  if (copy.group_seq > shard.view.CountersOf(group).floor.version.value()) {
    if (const auto was = shard.FindPosted(group, copy.group_seq)) {
      row.message.epoch = was->message.epoch;
      row.posted_us = was->posted_us;
    }
    if (next.epoch != MastershipEpoch()) {
      row.withheld_from = Roster(shard, group).AbsentFrom(row, {edited_us, next.version.value()});
    }
    shard.Put(GroupMessageKey(shard.shard(), group, copy.group_seq), next, EncodeGroupMessage(row));
    row.withheld_from.clear();
  }
  Roster(shard, group).FanOut(next.version.value(), row, [&](const MemberHistory& member) {
    return member.Receives(MomentOf(row)) && member.MayRead({edited_us, next.version.value()});
  });
  row.group_seq = next.version.value();
  row.at_ms = shard.now_ms();
  row.is_edit = true;
  shard.Put(GroupMessageKey(shard.shard(), group, row.group_seq), next, EncodeGroupMessage(row));
  shard.draft->Note(
      NoteOfMessage(FeedType::kMessageEdited, group, AccountKind::kGroup, next, message));

  return next;
}

Result<Remembered> FindEditable(Evaluator::Impl& shard, const std::string& key,
                                const EditMessage& command) {
  RETURN_IF_ERROR(shard.CheckServed(command.user, AccountKind::kUser, "user"));
  if (!shard.has_chat_format) return NotFinalized("editing a message");
  RETURN_IF_ERROR(CheckContent(shard, command.body, command.content_type));
  std::optional<Remembered> sent = shard.FindRemembered(key);
  if (!sent) {
    return Status::Refused(fmt::format(
        "user {} sent no message with client message id {}, and only its sender can edit a message",
        command.user.value(), command.client_message.value()));
  }
  if (sent->recalled) return Status::Refused("the message was recalled, so it cannot be edited");
  // The recipient's home must still remember the message when the edit arrives.
  const MessagingOptions& options = shard.options.messaging;
  const auto window = std::min(options.edit_within, options.RetryWindow() / 2);
  if (window.count() == 0 || sent->at_ms < shard.CutoffMs(window)) {
    return Status::Refused(fmt::format("a message can be edited only within {} s of being sent",
                                       window.count() / 1000));
  }
  const Residence to = shard.view.ResidenceOf(sent->to);
  RETURN_IF_ERROR(
      shard.CheckReceiver({command.user, {}, sent->to, to.kind == AccountKind::kGroup, ""}, to));
  return std::move(*sent);
}

}  // namespace

Status CheckContent(const Evaluator::Impl& shard, std::string_view body,
                    std::string_view content_type) {
  if (body.size() > kBodyBytesMax) {
    return Status::TooLarge(
        kBodyBytesMax, fmt::format("a message body may have at most {} bytes, but this one has {}",
                                   kBodyBytesMax, body.size()));
  }
  if (content_type.empty()) return {};
  if (content_type.size() > kContentTypeBytesMax) {
    return Status::TooLarge(
        kContentTypeBytesMax,
        fmt::format("a content type may have at most {} bytes, but this one has {}",
                    kContentTypeBytesMax, content_type.size()));
  }
  if (!std::ranges::all_of(content_type, [](char c) { return c >= ' ' && c <= '~'; })) {
    return Status::BadRequest("a content type must be printable ASCII, such as text/markdown");
  }
  return shard.has_chat_format ? Status() : NotFinalized("a content type");
}

CommandResult Evaluate(Evaluator::Impl& shard, const EditMessage& command) {
  const std::string key = shard.RememberedKeyOf(command.user, kSentByOwner, command.client_message);
  const Result<Remembered> sent = FindEditable(shard, key, command);
  if (!sent.ok()) return Refused(sent.status());
  Intent intent;
  intent.to_sender = sent->to_sender;
  intent.message = {sent->message,
                    command.user,
                    command.client_message,
                    sent->at_ms,
                    command.body,
                    sent->PositionIn(shard.view.Find(key)->stamp).epoch,
                    command.content_type.empty() ? sent->content_type : command.content_type,
                    {shard.view.ResidenceOf(command.user).at.epoch, sent->revision.version + 1},
                    shard.now_ms()};
  if (const Residence to = shard.view.ResidenceOf(sent->to);
      !to.at.known || to.kind == AccountKind::kGroup) {
    intent.message.members_known_us = MembersKnownUs(shard, sent->to);
  }
  CommandResult result;
  result.message = sent->message;
  result.changed = ApplyEdit(shard, key, intent.message, sent->to_sender);
  shard.SendTo(sent->to, std::move(intent));
  return result;
}

bool ApplyEdit(Evaluator::Impl& shard, const std::string& key, const Message& message,
               bool to_sender, int64_t edited_us) {
  if (message.revision == Stamp()) return false;
  std::optional<Remembered> copy = shard.FindRemembered(key);
  // Only RefuseDelivery marks the first version of a row as recalled.
  if (copy && copy->recalled && shard.view.Find(key)->stamp.version == kFirst) {
    Intent refused;
    refused.message = message;
    const bool is_group = shard.view.ResidenceOf(OwnerOfKey(key)).kind == AccountKind::kGroup;
    ReportUndelivered(shard, OwnerOfKey(key), refused,
                      is_group ? Undelivered::Reason::kNotMember : Undelivered::Reason::kBlocked);
  }
  if (!copy || copy->recalled || message.revision <= copy->revision) return false;
  const Uin owner = OwnerOfKey(key);
  const Stamp position = copy->PositionIn(shard.view.Find(key)->stamp);
  Message edited = message;
  edited.id = copy->message;  // A retry after a failover may have given it another id.
  DropEditNotice(shard, owner, *copy, message.sender);
  if (copy->group_seq != 0) {
    copy->notice = EditInGroup(shard, owner, *copy, edited, to_sender, edited_us);
  } else if (copy->inbox_version != 0) {
    copy->notice = EditInInbox(shard, owner, position, *copy, edited);
  }
  copy->revision = message.revision;
  copy->first_epoch = position.epoch;
  if (SenderOfRememberedKey(key) == kSentByOwner) copy->content_type = message.content_type;
  shard.PutNext(key, owner, EncodeRemembered(*copy));
  return true;
}

void DropEditNotice(Evaluator::Impl& shard, Uin owner, const Remembered& copy, Uin sender) {
  if (copy.notice == Stamp()) return;
  const Stamp floor = shard.view.CountersOf(owner).floor;
  const Message blank{copy.message, sender, {}, copy.at_ms, {}};
  if (copy.group_seq != 0) {
    if (copy.notice.version <= floor.version) return;
    const uint64_t seq = copy.notice.version.value();
    shard.PutNext(GroupMessageKey(shard.shard(), owner, seq), owner,
                  EncodeGroupMessage({.group_seq = seq,
                                      .message = blank,
                                      .recalled = true,
                                      .at_ms = shard.now_ms(),
                                      .is_edit = true}));
  } else if (copy.notice > floor) {
    InboxItem item{blank, {}, 0, copy.at_ms};
    item.recalled = item.is_edit = true;
    item.to = copy.to;
    shard.draft->Put(InboxKey(shard.shard(), owner, copy.notice), copy.notice,
                     EncodeInboxItem(item));
  }
}

}  // namespace homeport::core
