// Intents: what an entry asks of another user's or group's home.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/messaging/entries/tail.h"
#include "core/messaging/model/handles.h"
#include "core/messaging/model/row_codec.h"
#include "core/messaging/model/rows.h"
#include "core/messaging/values/contact.h"

namespace homeport::core {

enum class IntentKind : uint8_t {
  kDeliver,
  kPost,
  kFanout,
  kContact,
  kRecall,
  kUnpark,
  kReceipt,
  kTell,
  kHandle,
  kTail,
  kAccepted,  // a message of a dead region's tail, wherever it goes
  kErasure,
};
// One address of an intent.
struct Target {
  Incarnation incarnation;
  ShardId shard;
  MastershipEpoch epoch;   // behind that address
  std::vector<Uin> users;  // fanout: the members there; of any other: the one it is for
};
// The other side's half of a contact.
struct ContactChange {
  Uin from;
  ContactHalf half;
  std::string text;  // its words, when it asks
};
// What `from` has read and was delivered of what the addressed user sent.
struct Receipt {
  Uin from;
  Mark read = {};
  Mark delivered = {};
  Membership membership = {};  // If this is known, `from` is a group and the marks are unused.
  std::optional<Undelivered> undelivered = {};  // If this is set, all else is unused.
};
// A step in the deletion of an account.
struct Erasure {
  enum class Step : uint8_t {
    kRows = 0,    // To the account's home: erase its rows, from `key` on.
    kName = 1,    // To the shard of its name: release the name that has `key`.
    kMember = 2,  // To a group: remove the account from the members.
  };
  Step step = Step::kRows;
  Uin account;
  std::string key = {};
};

struct Intent {
  IntentKind kind = IntentKind::kDeliver;
  Message message;         // deliver, post, accepted; of a recall without a body
  Uin group;               // fanout
  uint64_t group_seq = 0;  // fanout
  // Fanout: not straight from the group's home to who it is for. A dead region may have sent it on
  // already, in an entry that nobody has (docs/internals/failover.md).
  bool again = false;
  // Of a group's message or its recall: its sender has other devices, which get it, too.
  bool to_sender = false;
  ContactChange contact;   // contact
  Receipt receipt = {};    // receipt
  HandleNews handle = {};  // handle
  TailNews tail = {};      // tail
  Erasure erasure = {};
};
void FillTarget(const Target& target, wire::Target::Builder builder);
Target ReadTarget(wire::Target::Reader from);
// `parked_at_ms`: of one that is parked.
std::string EncodePendingIntent(const Target& target, const Intent& intent,
                                int64_t parked_at_ms = 0);
// The same from an entry's own parts. Throws kj::Exception when they are malformed: call it within
// Decode.
std::string EncodePendingIntent(wire::Target::Reader target, wire::Intent::Reader intent);

struct AddressedIntent {
  Target target;
  Intent intent;
  int64_t parked_at_ms = 0;
};
std::optional<AddressedIntent> DecodePendingIntent(std::string_view bytes);

// ---- in both places where one is written: an entry, and a pending intent

template <class Builder>
void FillIntent(const Intent& from, Builder to) {
  to.setToSender(from.to_sender);
  switch (from.kind) {
    case IntentKind::kDeliver:
      return FillMessage(from.message, to.initDeliver());
    case IntentKind::kPost:
      return FillMessage(from.message, to.initPost());
    case IntentKind::kFanout: {
      auto fanout = to.initFanout();
      fanout.setGroup(from.group.value());
      fanout.setGroupSeq(from.group_seq);
      fanout.setAgain(from.again);
      return;
    }
    case IntentKind::kContact: {
      auto contact = to.initContact();
      contact.setFrom(from.contact.from.value());
      FillHalf(from.contact.half, contact.initHalf());
      contact.setText(Data(from.contact.text));
      return;
    }
    case IntentKind::kRecall:
      return FillMessage(from.message, to.initRecall());
    case IntentKind::kUnpark:
      return to.setUnpark();
    case IntentKind::kReceipt: {
      auto receipt = to.initReceipt();
      receipt.setFrom(from.receipt.from.value());
      FillMark(from.receipt.read, receipt.initRead());
      FillMark(from.receipt.delivered, receipt.initDelivered());
      FillMembership(from.receipt.membership, receipt);
      if (from.receipt.undelivered)
        FillUndelivered(*from.receipt.undelivered, receipt.initUndelivered());
      return;
    }
    case IntentKind::kTell:
      return to.setTell();
    case IntentKind::kHandle:
      return FillHandleNews(from.handle, to.initHandle());
    case IntentKind::kTail:
      return FillTailNews(from.tail, to.initTail());
    case IntentKind::kAccepted:
      return FillMessage(from.message, to.initAccepted());
    case IntentKind::kErasure: {
      auto erasure = to.initErasure();
      erasure.setStep(static_cast<uint8_t>(from.erasure.step));
      erasure.setAccount(from.erasure.account.value());
      return erasure.setKey(Data(from.erasure.key));
    }
  }
}

// False for a kind of a later version.
template <class Reader>
bool ReadIntent(Reader from, Intent* to) {
  to->to_sender = from.getToSender();
  if (from.isDeliver()) {
    to->kind = IntentKind::kDeliver;
    to->message = ReadMessage(from.getDeliver());
  } else if (from.isPost()) {
    to->kind = IntentKind::kPost;
    to->message = ReadMessage(from.getPost());
  } else if (from.isFanout()) {
    to->kind = IntentKind::kFanout;
    to->group = Uin(from.getFanout().getGroup());
    to->group_seq = from.getFanout().getGroupSeq();
    to->again = from.getFanout().getAgain();
  } else if (from.isContact()) {
    to->kind = IntentKind::kContact;
    const auto contact = from.getContact();
    to->contact = {Uin(contact.getFrom()), ReadHalf(contact.getHalf()),
                   std::string(View(contact.getText()))};
  } else if (from.isRecall()) {
    to->kind = IntentKind::kRecall;
    to->message = ReadMessage(from.getRecall());
  } else if (from.isUnpark()) {
    to->kind = IntentKind::kUnpark;
  } else if (from.isReceipt()) {
    to->kind = IntentKind::kReceipt;
    const auto receipt = from.getReceipt();
    to->receipt = {Uin(receipt.getFrom()), ReadMark(receipt.getRead()),
                   ReadMark(receipt.getDelivered()), ReadMembership(receipt.getMembership())};
    if (receipt.hasUndelivered())
      to->receipt.undelivered = ReadUndelivered(receipt.getUndelivered());
  } else if (from.isTell()) {
    to->kind = IntentKind::kTell;
  } else if (from.isHandle()) {
    to->kind = IntentKind::kHandle;
    to->handle = ReadHandleNews(from.getHandle());
  } else if (from.isTail()) {
    to->kind = IntentKind::kTail;
    to->tail = ReadTailNews(from.getTail());
  } else if (from.isAccepted()) {
    to->kind = IntentKind::kAccepted;
    to->message = ReadMessage(from.getAccepted());
  } else if (from.isErasure()) {
    to->kind = IntentKind::kErasure;
    const auto erasure = from.getErasure();
    to->erasure = {static_cast<Erasure::Step>(erasure.getStep()), Uin(erasure.getAccount()),
                   std::string(View(erasure.getKey()))};
  } else {
    return false;
  }
  return true;
}

}  // namespace homeport::core
