#include "replicator/tests/witness.h"

#include <algorithm>
#include <variant>

#include <fmt/format.h>

#include "core/check.h"
#include "core/format.h"
#include "core/messaging/entries/entry_bytes.h"
#include "core/messaging/entries/intents.h"
#include "core/messaging/model/keys.h"
#include "core/messaging/model/row_codec.h"

namespace homeport::replicator {

using core::StreamId;
using core::Uin;

// ---- ids

void Witness::SeeAnswer(const core::Command& command, const core::CommandResult& result) {
  if (!result.status.ok()) return;
  if (std::holds_alternative<core::NewUin>(command)) {
    SeeBlock(result.uin, 1, 1);
  } else if (const auto* block = std::get_if<core::AllocateIds>(&command)) {
    SeeBlock(result.uin, block->count, shards_);
  } else if (const auto* sent = std::get_if<core::SendMessage>(&command)) {
    CHECK(result.message != core::MessageId(), "what was accepted has an id", sent->from);
    SeeMessageId({result.message, sent->from, sent->client_message, 0, {}});
  }
}

void Witness::SeeBlock(Uin first, uint64_t count, uint64_t step) {
  for (uint64_t i = 0; i < count; ++i) {
    const uint64_t id = first.value() + i * step;
    if (!ids_.try_emplace(id).second) SeeTwice(id);
  }
}

// A message keeps its id wherever it goes, and whoever retries is told it again.
void Witness::SeeMessageId(const core::Message& message) {
  const Holder holder{message.sender, message.client_message};
  const auto [at, first] = ids_.try_emplace(message.id.value(), holder);
  if (!first && at->second != holder) SeeTwice(message.id.value());
}

void Witness::SeeTwice(uint64_t id) {
  violations_.push_back(fmt::format("id {} of incarnation {} was given out twice", id,
                                    core::BirthIncarnation(Uin(id))));
}

// ---- what is sent on

// Each time the epoch is higher.
void Witness::SeeIntent(const core::PendingIntent& pending) {
  const auto intent = core::DecodePendingIntent(pending.bytes);
  if (!intent.has_value()) return;
  const core::Message& message = intent->intent.message;
  if (intent->intent.kind == core::IntentKind::kDeliver ||
      intent->intent.kind == core::IntentKind::kPost) {
    sent_in_.try_emplace(message.id, pending.source, pending.seq);
    SeeMessageId(message);
  }
  if (intent->intent.kind != core::IntentKind::kDeliver) return;
  const Place place{pending.source, {pending.seq, pending.index}};
  // Of two that died together one had consumed what the other gives out when it is back.
  const auto& [origin, seq] = sent_in_.at(message.id);
  if (seq > takeovers_.CutOf(origin)) return;
  for (const Uin user : intent->target.users) {
    auto& sendings = sent_on_[{message.id, message.revision, user}];
    const auto [at, first] = sendings.try_emplace(intent->target.epoch, place);
    // What a dead region sent on beyond the cut its heir sends on again.
    if (first || at->second == place || IsBeyondCut(place)) continue;
    if (IsBeyondCut(at->second)) {
      at->second = place;
      continue;
    }
    // Likewise when it was only sent on by the other.
    const auto is_beyond = [&](const auto& one) { return IsBeyondCut(one.second); };
    if (std::ranges::any_of(sendings, is_beyond)) continue;
    violations_.push_back(fmt::format("a message to {} is sent in {} and in {} under epoch {}.{}",
                                      user, at->second.first, place.first,
                                      intent->target.epoch.takeover, intent->target.epoch.move));
  }
}

bool Witness::IsInTail(core::MessageId message) const {
  const auto sent = sent_in_.find(message);
  return sent == sent_in_.end() || sent->second.second > takeovers_.CutOf(sent->second.first);
}

// ---- who writes

// Of each user and epoch only one region writes, but for the Transfer that opens the epoch.
void Witness::SeeEntry(StreamId stream, std::string_view payload) {
  if (payload.empty()) return;
  const core::Status decoded = core::DecodeEntry(payload, [&](auto entry) {
    for (const auto effect : entry.getEffects()) {
      if (effect.isFanout()) {
        const auto fanout = effect.getFanout();
        for (const uint64_t user : fanout.getUsers()) {
          SeeWrite(stream, Uin(user), {fanout.getTakeover(), fanout.getMove()});
        }
      } else if (effect.isPut()) {
        SeePut(stream, effect.getPut());
      }
    }
    return core::Status();
  });
  CHECK(decoded.ok(), "what a region wrote is an entry", decoded);
}

void Witness::SeePut(StreamId stream, core::wire::Put::Reader put) {
  const std::string_view key(put.getKey().asChars().begin(), put.getKey().size());
  const core::Table table = core::TableOf(key);
  if (table == core::Table::kParked || table == core::Table::kKept || table == core::Table::kName) {
    return;
  }
  if (table == core::Table::kInbox) return;        // a recall writes under the item's own stamp
  if (table == core::Table::kJournal) return;      // nobody's; of a dead region its heir copies it
  if (table == core::Table::kRegionState) return;  // nobody's, either
  // Their keys begin with no account.
  if (table == core::Table::kClusterMark || table == core::Table::kRetiredName) return;
  const std::string_view value(put.getValue().asChars().begin(), put.getValue().size());
  if (table == core::Table::kAccount) {
    const auto account = core::DecodeAccount(value);
    if (account.has_value() && !account->adopted) return;
  }
  SeeWrite(stream, core::OwnerOfKey(key), core::ReadStamp(put.getStamp()).epoch);
}

void Witness::SeeWrite(StreamId stream, Uin uin, core::MastershipEpoch epoch) {
  const auto [at, first] = writers_.try_emplace({uin, epoch}, stream.incarnation());
  if (first || at->second == stream.incarnation()) return;
  violations_.push_back(fmt::format("regions {} and {} wrote for {} in epoch {}.{}", at->second,
                                    stream.incarnation(), uin, epoch.takeover, epoch.move));
}

}  // namespace homeport::replicator
