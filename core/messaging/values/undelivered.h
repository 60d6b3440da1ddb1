// A notice that a command was acknowledged, but that its recipient's home did not carry it out.
#pragma once

#include <cstdint>
#include <string_view>

#include "core/ids.h"

namespace homeport::core {

struct Undelivered {
  // These numbers are stored.
  enum class Reason : uint8_t {
    kNone = 0,
    kNotMember = 1,
    kBlocked = 2,
    kNoAccount = 3,
    kKeyReused = 4,
    kContactsFull = 5,
  };
  Reason reason = Reason::kNone;
  Uin to = {};
  MessageId message = {};  // It is 0 for a contact request.
  ClientMessageId client_message = {};
  Stamp revision = {};  // If this is set, only that edit of the message was not delivered.
  bool operator==(const Undelivered&) const = default;
};

inline std::string_view ReasonName(Undelivered::Reason reason) {
  switch (reason) {
    case Undelivered::Reason::kNotMember:
      return "not_member";
    case Undelivered::Reason::kBlocked:
      return "blocked";
    case Undelivered::Reason::kNoAccount:
      return "no_account";
    case Undelivered::Reason::kKeyReused:
      return "key_reused";
    case Undelivered::Reason::kContactsFull:
      return "contacts_full";
    default:
      return "unknown";
  }
}

// The stored schema and the client protocol have structs with the same fields.
template <class Builder>
void FillUndelivered(const Undelivered& from, Builder to) {
  to.setReason(static_cast<uint8_t>(from.reason));
  to.setTo(from.to.value());
  to.setMessage(from.message.value());
  to.setClientMessageId(from.client_message.value());
  auto revision = to.initRevision();
  revision.setTakeover(from.revision.epoch.takeover);
  revision.setMove(from.revision.epoch.move);
  revision.setVersion(from.revision.version.value());
}

template <class Reader>
Undelivered ReadUndelivered(Reader from) {
  const auto revision = from.getRevision();
  return {static_cast<Undelivered::Reason>(from.getReason()),
          Uin(from.getTo()),
          MessageId(from.getMessage()),
          ClientMessageId(from.getClientMessageId()),
          {{revision.getTakeover(), revision.getMove()}, Version(revision.getVersion())}};
}

}  // namespace homeport::core
