// Witness: sees every entry of a World that another region has received, and every answer to a
// client, over all lives and incarnations, and tells what must not be:
//
//  - of one user and epoch two regions have written
//  - a message was sent on twice under one epoch
//  - an id was given out twice
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/messaging/entries/entry.h"
#include "core/messaging/entries/takeovers.h"
#include "core/messaging/model/messaging.capnp.h"
#include "core/messaging/model/rows.h"
#include "core/messaging/values/commands.h"

namespace homeport::replicator {

class Witness {
 public:
  // Both outlive it; `takeovers` are those that are committed.
  Witness(uint16_t shards, const core::Takeovers* takeovers, std::vector<std::string>* violations)
      : shards_(shards), takeovers_(*takeovers), violations_(*violations) {}

  void SeeEntry(core::StreamId stream, std::string_view payload);
  void SeeIntent(const core::PendingIntent& pending);
  void SeeAnswer(const core::Command& command, const core::CommandResult& result);

  // Whether a dead region alone has the entry in which this message was sent.
  bool IsInTail(core::MessageId message) const;

 private:
  // Where a message was addressed to its receiver.
  using Place = std::pair<core::StreamId, core::Cursor>;
  // What an id was given to: a message of a sender, or whoever asked for it.
  struct Holder {
    core::Uin sender;
    core::ClientMessageId message;
    bool operator==(const Holder&) const = default;
  };

  void SeePut(core::StreamId stream, core::wire::Put::Reader put);
  void SeeWrite(core::StreamId stream, core::Uin uin, core::MastershipEpoch epoch);
  void SeeMessageId(const core::Message& message);
  void SeeBlock(core::Uin first, uint64_t count, uint64_t step);
  void SeeTwice(uint64_t id);
  bool IsBeyondCut(const Place& place) const {
    return place.second.seq > takeovers_.CutOf(place.first);
  }

  const uint16_t shards_;
  const core::Takeovers& takeovers_;
  std::vector<std::string>& violations_;
  std::map<std::pair<core::Uin, core::MastershipEpoch>, core::Incarnation> writers_;
  // The first entry known elsewhere by which a message was sent.
  std::map<core::MessageId, std::pair<core::StreamId, core::Seq>> sent_in_;
  // By the epoch behind the address. Each revision of a message is sent once.
  std::map<std::tuple<core::MessageId, core::Stamp, core::Uin>,
           std::map<core::MastershipEpoch, Place>>
      sent_on_;
  std::map<uint64_t, Holder> ids_;
  // By the streams of the region that gave the id.
};

}  // namespace homeport::replicator
