#include "core/messaging/evaluate/evaluator_impl.h"

#include "core/messaging/failover/tail_members.h"
#include "core/planted.h"

namespace homeport::core {

namespace {

// Of parked intents, and of what they draft, in one entry.
constexpr uint64_t kUnparkedBytesMax = 256 << 10;

}  // namespace

// Where an intent goes (design section 5, rules 5, 6 and 8).

Verdict Evaluator::Impl::Judge(Uin uin, const Residence& residence, MastershipEpoch behind,
                               bool must_exist) {
  const HomeOf& at = residence.at;
  if (at.home == options.self) {
    if (!at.adopted) return Verdict::kPark;
    if (must_exist && !at.known) return Verdict::kPark;
    const bool waits = unparking != uin && view.CountersOf(uin).unparking;
    return waits ? Verdict::kPark : Verdict::kHere;
  }
  if (HOMEPORT_PLANTED("epoch-not-compared")) return Verdict::kForward;
  // Each forward raises the epoch, so forwarding ends.
  return at.epoch > behind ? Verdict::kForward : Verdict::kPark;
}

void Evaluator::Impl::Take(const AddressedIntent& in, const Origin& origin) {
  if (in.intent.kind == IntentKind::kFanout) return TakeFanout(in, origin);
  if (in.intent.kind == IntentKind::kErasure && in.intent.erasure.step == Erasure::Step::kName) {
    return ReleaseName(*this, in.intent.erasure);
  }
  if (in.intent.kind == IntentKind::kUnpark) {
    for (const Uin uin : in.target.users) {
      if (IsMine(uin)) Unpark(uin);
    }
    return;
  }
  for (const Uin to : in.target.users) {
    // The router of the sender hashes as we do; anything else no client could have asked for.
    if (IsMine(to)) TakeMessage(to, in.target.epoch, in.intent, origin);
  }
}

void Evaluator::Impl::TakeMessage(Uin to, MastershipEpoch behind, const Intent& intent,
                                  const Origin& origin) {
  if (intent.kind == IntentKind::kHandle && IsHandlePartition(to)) BearPartitionIfMine(to);
  const Residence residence = view.ResidenceOf(to);
  const bool bears =
      intent.kind == IntentKind::kTail &&
      (intent.tail.HasAccount() ||
       (!intent.tail.rows.empty() && std::ranges::all_of(intent.tail.rows, IsPreview)));
  // Who lost its home before that account was known there has taken no name.
  const bool asks_of_lost =
      intent.kind == IntentKind::kHandle && intent.handle.telling == HandleTelling::kAsk;
  switch (Judge(to, residence, behind, !bears && !asks_of_lost)) {
    case Verdict::kPark:
      return Park(to, behind, intent, origin);
    case Verdict::kForward:
      if (HOMEPORT_PLANTED("forwards-nothing")) return;
      return draft->AddIntent(intent, {{residence.at.home, shard(), residence.at.epoch, {to}}});
    case Verdict::kHere:
      break;
  }
  if (residence.is_deleted) return TakeForDeleted(*this, to, intent);
  if (intent.kind == IntentKind::kTail) return LearnTail(to, intent.tail);
  if (intent.kind == IntentKind::kHandle) return LearnHandle(to, intent.handle);
  if (residence.kind == AccountKind::kPartition) return;
  const bool is_group = residence.kind == AccountKind::kGroup;
  if (intent.kind == IntentKind::kErasure) {
    if (intent.erasure.step == Erasure::Step::kRows) {
      if (CheckServed(to, residence.kind, "account").ok()) BeginDeletion(*this, to);
      return;
    }
    if (is_group) RemoveDeletedMember(*this, to, intent.erasure.account);
    return;
  }
  if (intent.kind == IntentKind::kContact) {
    if (is_group) return ReportUndelivered(*this, to, intent, Undelivered::Reason::kNoAccount);
    return LearnContact(to, intent.contact);
  }
  if (intent.kind == IntentKind::kReceipt) {
    if (!is_group) LearnReceipt(to, intent.receipt);
    return;
  }
  if (intent.kind == IntentKind::kTell) {
    if (!is_group) TellDelivered(to);
    return;
  }
  // Its sender's home took `to` for a group, which would have seen to that.
  if (intent.to_sender && !is_group) SendBack(intent);
  if (intent.kind == IntentKind::kRecall) {
    return is_group ? RecallFromGroup(to, residence, intent)
                    : RecallFromInbox(to, residence, intent.message);
  }
  // What the sender took `to` for does not matter: what it is decides, so that nothing is lost.
  if (is_group) return PostToGroup(to, residence, intent);
  DeliverToUser(to, residence, intent.message, intent.kind == IntentKind::kAccepted);
}

void Evaluator::Impl::Park(Uin target, MastershipEpoch behind, const Intent& intent,
                           const Origin& origin) {
  if (HOMEPORT_PLANTED("parks-nothing")) return;
  const Target address{options.self, shard(), behind, {target}};
  Put(ParkedKey(shard(), target, origin.source, origin.seq, origin.index), {{}, kFirst},
      EncodePendingIntent(address, intent, now_ms()));
}

// What waited for this account to be known, or to arrive, takes effect, in order; or goes on to
// where it lives by now. So much of it as one entry holds: what is left is asked for by an intent
// of this shard to itself, and until then all that arrives for who is served here is parked behind
// it.
void Evaluator::Impl::Unpark(Uin uin) {
  const HomeOf at = view.ResidenceOf(uin).at;
  const bool served = at.known && at.adopted && at.home == options.self;
  if (!served && at.home == options.self) return;
  if (!served && HOMEPORT_PLANTED("parked-stay")) return;
  unparking = uin;
  const std::vector<std::string> keys = view.ParkedKeys(uin, kUnparkedBytesMax);
  const uint64_t until = draft->bytes() + kUnparkedBytesMax;
  bool took = false;
  auto key = keys.begin();
  for (; key != keys.end() && draft->bytes() < until; ++key) {
    const auto bytes = view.FindLive(*key);
    auto parked = bytes.has_value() ? DecodePendingIntent(*bytes) : std::nullopt;
    // Addressed by who knew more: it is for here, and its Transfer is on the way.
    if (!served && parked.has_value() && parked->target.epoch >= at.epoch) continue;
    const IntentPlace place = PlaceOfParkedKey(*key);
    if (parked.has_value()) {
      parked->intent.again = true;
      Take(*parked, {place.source, place.seq, place.index});
    }
    Delete(*key, {{}, kUnparked});
    took = true;
  }
  unparking.reset();
  const bool left = key != keys.end() || !view.ParkedKeys(uin, 1).empty();
  if (served) {
    if (!keys.empty()) view.UnparkedBefore(uin, key != keys.end() ? *key : keys.back() + '\0');
    if (view.CountersOf(uin).unparking != left) Count(uin).unparking = left;
    if (!left) view.UnparkedBefore(uin, {});
  }
  // Where nothing could be taken the next look would find nothing either.
  if (!left || !took) return;
  Intent next;
  next.kind = IntentKind::kUnpark;
  draft->AddIntent(std::move(next), {{options.self, shard(), at.epoch, {uin}}});
}

// ---- Intents that their recipient refuses.

void ReportUndelivered(Evaluator::Impl& shard, Uin to, const Intent& intent,
                       Undelivered::Reason reason) {
  const bool is_request = intent.kind == IntentKind::kContact && intent.contact.half.wants;
  const bool is_message = intent.kind == IntentKind::kDeliver || intent.kind == IntentKind::kPost ||
                          intent.kind == IntentKind::kAccepted;
  if ((!is_request && !is_message) || HOMEPORT_PLANTED("drops-silently")) return;
  const Message& message = intent.message;
  Intent report;
  report.kind = IntentKind::kReceipt;
  report.receipt.undelivered = {reason, to, message.id, message.client_message, message.revision};
  shard.SendTo(is_request ? intent.contact.from : message.sender, std::move(report));
}

void RefuseDelivery(Evaluator::Impl& shard, Uin to, const Message& message,
                    Undelivered::Reason reason) {
  const std::string key = shard.RememberedKeyOf(to, message.sender, message.client_message);
  const std::optional<Remembered> copy = shard.FindRemembered(key);
  if (copy && copy->revision >= message.revision) return;  // It is a duplicate.
  if (message.revision == Stamp()) {
    shard.PutNext(
        key, to,
        EncodeRemembered({.message = message.id, .at_ms = shard.now_ms(), .recalled = true}));
  }
  Intent refused;
  refused.message = message;
  ReportUndelivered(shard, to, refused, reason);
}

void FileUndelivered(Evaluator::Impl& shard, Uin user, const Undelivered& notice) {
  if (!shard.has_chat_format) return;  // Release 9b9a805 would show the item as a message.
  InboxItem item{Message{notice.message, user, notice.client_message, shard.now_ms(), ""},
                 {},
                 0,
                 shard.now_ms()};
  item.message->revision = notice.revision;
  item.recalled = item.is_edit = true;
  item.to = notice.to;
  item.undelivered = notice.reason;
  const Stamp position{shard.view.ResidenceOf(user).at.epoch,
                       Version(++shard.view.InboxVersionOf(user))};
  shard.draft->Put(InboxKey(shard.shard(), user, position), position, EncodeInboxItem(item));
}

}  // namespace homeport::core
