#include <fmt/format.h>

#include "core/messaging/evaluate/evaluator_impl.h"

namespace homeport::core {
namespace {

// The row of a relation that has ended stays for its stamps, and is not counted.
bool TakesPlace(const Contact& contact) {
  return contact.relation() != Relation::kNone || contact.blocked || !contact.remark.empty();
}

Intent Telling(ContactChange change) {
  Intent intent;
  intent.kind = IntentKind::kContact;
  intent.contact = std::move(change);
  return intent;
}

CommandResult ConfirmIfUnchanged(Evaluator::Impl& shard, Uin user, Uin peer, std::string_view field,
                                 CommandResult result) {
  if (result.status.ok() && !result.changed) {
    ConfirmField(shard, ContactKey(shard.shard(), user, peer), field);
  }
  return result;
}

}  // namespace

// Contacts: what a user does about its own half of a relation, and what it hears of the other half
// (contact.h, docs/build/messaging.md).

std::optional<Contact> Evaluator::Impl::FindContact(Uin user, Uin peer) const {
  const auto bytes = view.FindLive(ContactKey(ShardOf(user, options.shards), user, peer));
  return bytes.has_value() ? DecodeContact(*bytes) : std::nullopt;
}

bool Evaluator::Impl::Blocks(Uin user, Uin peer) const {
  const std::optional<Contact> contact = FindContact(user, peer);
  return contact.has_value() && contact->blocked;
}

void Evaluator::Impl::PutContact(Uin user, Uin peer, Contact contact, bool own) {
  Counters& counters = Count(user);
  counters.contact_rows += TakesPlace(contact);
  counters.contact_rows -= TakesPlace(FindContact(user, peer).value_or(Contact{}));
  contact.changed_at_ms = now_ms();
  const Stamp stamp{view.ResidenceOf(user).at.epoch, Version(++counters.contacts)};
  if (own) contact.own_at = stamp;
  Put(ContactKey(shard(), user, peer), stamp, EncodeContact(contact));
}

Status Evaluator::Impl::CheckContact(Uin user, Uin peer) {
  RETURN_IF_ERROR(CheckServed(user, AccountKind::kUser, "user"));
  const Residence other = view.ResidenceOf(peer);
  if (peer == user || other.at.home == Incarnation() || other.kind != AccountKind::kUser) {
    return Status::BadRequest(fmt::format("{} is not another user", peer.value()));
  }
  return {};
}

// Changes the user's row for `peer` by `change`, which answers whether it changed anything; tells
// the peer's home of a changed half.
CommandResult Evaluator::Impl::ChangeContact(
    Uin user, Uin peer, std::string_view words,
    const std::function<bool(Contact*, MastershipEpoch)>& change) {
  if (Status bad = CheckContact(user, peer); !bad.ok()) return Refused(std::move(bad));
  if (Status bad = CheckLabel(words, "this text"); !bad.ok()) return Refused(std::move(bad));
  Contact contact = FindContact(user, peer).value_or(Contact{});
  const Contact before = contact;
  CommandResult result;
  if (!change(&contact, view.ResidenceOf(user).at.epoch)) return result;
  if (!TakesPlace(before) && view.CountersOf(user).contact_rows >= kContactsMax) {
    return Refused(Status::TooLarge(
        kContactsMax, fmt::format("a user may have at most {} contacts", kContactsMax)));
  }
  result.changed = true;
  if (contact.mine != before.mine) {
    SendTo(peer, view.ResidenceOf(peer).at, Telling({user, contact.mine, std::string(words)}));
  }
  const bool own = contact.blocked != before.blocked || contact.remark != before.remark;
  PutContact(user, peer, std::move(contact), own);
  return result;
}

CommandResult Evaluator::Impl::operator()(const AskContact& command) {
  if (view.ResidenceOf(command.peer).is_deleted) return Refused(WasDeleted(command.peer));
  if (CheckContact(command.user, command.peer).ok() && Blocks(command.peer, command.user)) {
    return Refused(Status::Refused("the receiver blocks the sender"));
  }
  return ConfirmIfUnchanged(*this, command.user, command.peer, kWantedField,
                            ChangeContact(command.user, command.peer, command.text, Want));
}

CommandResult Evaluator::Impl::operator()(const DeleteContact& command) {
  return ConfirmIfUnchanged(*this, command.user, command.peer, kUnwantedField,
                            ChangeContact(command.user, command.peer, "", Unwant));
}

CommandResult Evaluator::Impl::operator()(const BlockContact& command) {
  const auto block = [&](Contact* contact, MastershipEpoch) {
    return std::exchange(contact->blocked, command.blocked) != command.blocked;
  };
  return ConfirmIfUnchanged(*this, command.user, command.peer, kBlockedField,
                            ChangeContact(command.user, command.peer, "", block));
}

CommandResult Evaluator::Impl::operator()(const RemarkContact& command) {
  const auto remark = [&](Contact* contact, MastershipEpoch) {
    return std::exchange(contact->remark, command.remark) != command.remark;
  };
  return ConfirmIfUnchanged(*this, command.user, command.peer, kRemarkField,
                            ChangeContact(command.user, command.peer, command.remark, remark));
}

void Evaluator::Impl::LearnContact(Uin user, const ContactChange& change) {
  Contact contact = FindContact(user, change.from).value_or(Contact{});
  // Strangers fill only half of a user's list.
  const bool stranger_asks = change.half.wants && !TakesPlace(contact);
  if (stranger_asks && view.CountersOf(user).contact_rows >= kContactsMax / 2) {
    if (change.half.at <= contact.peers.at) return;
    return ReportUndelivered(*this, user, Telling(change), Undelivered::Reason::kContactsFull);
  }
  if (!Learn(&contact, change.half)) return;
  if (change.half.wants) contact.text = contact.blocked ? "" : change.text;
  if (change.half == kHalfOfDeleted) {
    contact.text.clear();
    ConfirmDeletion(*this, change.from);
  }
  // So the user's own request may have been dropped there: the peer's row, which came with this
  // intent, tells. If the request is only on its way, it is learned once all the same.
  const Stamp heard = FindContact(change.from, user).value_or(Contact{}).peers.at;
  if (contact.mine.wants && heard < contact.mine.at) {
    SendTo(change.from, view.ResidenceOf(change.from).at, Telling({user, contact.mine, ""}));
  }
  PutContact(user, change.from, std::move(contact));
}

}  // namespace homeport::core
