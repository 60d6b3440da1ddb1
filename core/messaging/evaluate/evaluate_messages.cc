#include <fmt/format.h>

#include "core/messaging/evaluate/evaluator_impl.h"

namespace homeport::core {
namespace {

Status KeyWasUsed(const SendMessage& command, std::string_view difference) {
  return Status::Refused(fmt::format(
      "client message id {} was already used for a message {}, so nothing was sent; use a new id "
      "for each message, and the same id only to retry it",
      command.client_message.value(), difference));
}

}  // namespace

// Messages from user to user.

// Refuses what is known here to be impossible; what is not known is decided where `to` lives.
Status Evaluator::Impl::CheckReceiver(const SendMessage& command, const Residence& to) {
  if (to.at.home == Incarnation()) {
    return Status::BadRequest(fmt::format("{} is not a valid uin", command.to.value()));
  }
  if (to.at.known && (to.kind == AccountKind::kGroup) != command.to_group) {
    return Status::BadRequest(
        fmt::format("account {} is a {}", command.to.value(), command.to_group ? "user" : "group"));
  }
  if (to.is_deleted) return WasDeleted(command.to);
  if (IsHandlePartition(command.to)) {
    return Status::BadRequest(fmt::format("{} is neither a user nor a group", command.to.value()));
  }
  if (command.to_group) {
    const bool may =
        to.owner == Uin() ||
        view.FindLive(MemberKey(ShardOf(command.to, options.shards), command.to, command.from))
            .has_value();
    return may ? Status() : Status::Refused("only members can post to this group");
  }
  if (Blocks(command.to, command.from)) return Status::Refused("the receiver blocks the sender");
  return {};
}

Version Evaluator::Impl::PutSent(const Message& message, Uin to) {
  const Uin user = message.sender;
  const Stamp place{view.ResidenceOf(user).at.epoch, Version(++view.InboxVersionOf(user))};
  InboxItem item{message, {}, 0, now_ms()};
  item.to = to;
  // Evaluation reads it only once it is applied, so it goes past the view.
  draft->Put(InboxKey(shard(), user, place), place, EncodeInboxItem(item));
  return place.version;
}

void Evaluator::Impl::SendBack(Intent intent) {
  if (intent.kind != IntentKind::kRecall) intent.kind = IntentKind::kAccepted;
  intent.to_sender = false;
  const Uin sender = intent.message.sender;
  SendTo(sender, std::move(intent));
}

Uin Evaluator::Impl::SentTo(Uin user, const Message& message) {
  if (message.sender != user) return {};
  const auto sent = FindRemembered(RememberedKeyOf(user, kSentByOwner, message.client_message));
  return sent.has_value() && sent->to != user ? sent->to : Uin();
}

CommandResult Evaluator::Impl::operator()(const SendMessage& command) {
  if (Status bad = CheckContent(*this, command.body, command.content_type); !bad.ok()) {
    return Refused(std::move(bad));
  }
  if (Status bad = CheckServed(command.from, AccountKind::kUser, "user"); !bad.ok()) {
    return Refused(std::move(bad));
  }
  CommandResult result;
  std::string key = RememberedKeyOf(command.from, kSentByOwner, command.client_message);
  const uint32_t fingerprint = FingerprintOfBody(command.body);
  if (const auto first = FindRemembered(key); first.has_value()) {
    const bool has_other_recipient = first->to != Uin() && first->to != command.to;
    if (has_other_recipient || !IsRetryOf(first->fingerprint, fingerprint)) {
      return Refused(KeyWasUsed(
          command, has_other_recipient ? "to a different recipient" : "with a different body"));
    }
    if (first->revision == Stamp() && first->content_type != command.content_type) {
      return Refused(KeyWasUsed(command, "with a different content type"));
    }
    result.message = first->message;
    return result;
  }
  const MastershipEpoch epoch = view.ResidenceOf(command.from).at.epoch;
  std::optional<SurvivingSends::Survivor> survivor;
  if (epoch.takeover > 0) {
    if (!surviving_sends) {
      surviving_sends.emplace(&view.store(), view.takeovers(), shard(), options.shards);
    }
    survivor = surviving_sends->Find(command.from, command.client_message, command.to);
  }
  if (survivor && !IsRetryOf(survivor->fingerprint, fingerprint)) {
    return Refused(KeyWasUsed(command, "with a different body"));
  }
  const Residence to = view.ResidenceOf(command.to);
  if (Status bad = survivor ? Status() : CheckReceiver(command, to); !bad.ok()) {
    return Refused(std::move(bad));
  }

  Intent intent;
  intent.kind = command.to_group ? IntentKind::kPost : IntentKind::kDeliver;
  intent.message = survivor ? survivor->message
                            : Message{MessageId(NewId()), command.from, command.client_message,
                                      now_ms(),           {},           epoch};
  intent.message.body = command.body;
  intent.message.content_type = command.content_type;
  if (command.to_group) intent.message.members_known_us = MembersKnownUs(*this, command.to);
  result.message = intent.message.id;
  result.changed = true;
  Remembered sent{result.message, now_ms(), 0, command.to};
  sent.fingerprint = fingerprint;
  sent.content_type = command.content_type;
  // Also for one device alone: it may not be what this was sent from, and others may follow it.
  if (!view.CountersOf(command.from).devices.empty() || options.messaging.keeps_history) {
    sent.to_sender = intent.to_sender = command.to_group;
    const bool to_itself = command.to == command.from;  // it is delivered there
    if (!command.to_group && !to_itself) {
      sent.inbox_version = PutSent(intent.message, command.to).value();
    }
  }
  Put(key, {epoch, kFirst}, EncodeRemembered(sent));
  if (!survivor) SendTo(command.to, to.at, std::move(intent));
  return result;
}

void Evaluator::Impl::DeliverToUser(Uin user, const Residence& residence, const Message& message,
                                    bool accepted) {
  std::string key = RememberedKeyOf(user, message.sender, message.client_message);

  // Accepted by a home that did not know yet.
  if (!accepted && Blocks(user, message.sender)) {
    return RefuseDelivery(*this, user, message, Undelivered::Reason::kBlocked);
  }
  if (view.FindLive(key).has_value()) {
    ApplyEdit(*this, key, message, /*to_sender=*/false);
    return;
  }
  const MastershipEpoch epoch = residence.at.epoch;
  const Stamp stamp{epoch, Version(++view.InboxVersionOf(user))};
  InboxItem item{message, {}, 0, now_ms()};
  item.to = SentTo(user, message);
  // Evaluation reads it only once it is applied, so it goes past the view.
  draft->Put(InboxKey(shard(), user, stamp), stamp, EncodeInboxItem(item));
  Put(key, {epoch, kFirst},
      EncodeRemembered({.message = message.id,
                        .at_ms = now_ms(),
                        .inbox_version = stamp.version.value(),
                        .revision = message.revision,
                        .first_epoch = epoch}));
  if (item.to != Uin()) return;  // The recipient's copy is the one in the feed.
  draft->Note(NoteOfMessage(FeedType::kMessageCreated, user, AccountKind::kUser, stamp, message));
}

}  // namespace homeport::core
