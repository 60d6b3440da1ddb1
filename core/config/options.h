// MessagingOptions: limits and times of the messaging core that a cluster may set.
#pragma once

#include <chrono>
#include <cstdint>

#include "core/config/name_rules.h"
#include "core/ids.h"

namespace homeport::core {

// A rule of moving users that is left out: to prove that the tests notice (docs/mastership.md).
enum class PlantedMoveBug : uint8_t {
  kNone,
  kQueueNotFinished,    // what was asked before the Transfer is carried out after it
  kAdoptsUnreplayed,    // adopts without what its old home had
  kForwardsNothing,     // what comes for who has moved on is taken for delivered
  kEpochNotCompared,    // sends on to where it believes the home, whoever knows better
  kParksNothing,        // what comes before its user is dropped
  kParkedStay,          // a Transfer leaves parked intents behind
  kServesAfterRestart,  // does not wait for what adopted users need, after a restart
  kLateItemsRise,       // what comes late from an old home undoes what the new one did
  kMemoryStays,         // client message ids of a user are forgotten on the way
};

// The same of takeovers (docs/takeover.md).
enum class PlantedTakeoverBug : uint8_t {
  kNone,
  kAnswersUnflushed,  // a region tells positions that its disk does not have
  kFreezeForgotten,   // it pulls the dead again after a restart
  kConfirmsUnfilled,  // it says that it has all, without looking
  kRolesIgnored,      // the heir does not consume what the dead had not
  kParkedIgnored,     // nor what the dead had parked
  kServesUnreplayed,  // it serves at once whoever came to the dead from elsewhere
  kDepsUncapped,      // whoever needs what lies beyond a cut is waited for
  kBirthsForgotten,   // who is not known is still looked for where it was born
  kCopiesForgotten,   // what a dead region had sent on comes to a group's member again
  // Of what the dead had beyond the cut (docs/return.md).
  kTailForgotten,    // its heir forgets how far it has read
  kTailOverwrites,   // what was changed since is taken back
  kTakenForgotten,   // a row that was taken looks as if somebody had changed it
  kConflictDropped,  // the old value is gone
  kJournalLeft,      // nobody copies what it had written down of operators' work
};

// The same of handles (docs/names.md).
enum class PlantedHandleBug : uint8_t {
  kNone,
  kExpiresByTime,      // a reservation goes to the next one when its lease is over
  kClaimStaysOpen,     // the owner's home says that a claim is none, and takes it later
  kAsksNobody,         // what is reserved stays so
  kFreesWhatever,      // the end of one claim ends the next one, too
  kReleasedComesBack,  // a claim is taken again after its name was released
  kMindsCase,          // Alice and alice are two names
  kHoldsNothingBack,   // a released name goes to whoever comes
  kIdsNotWritten,      // ids are given out that no entry knows of
  kNobodyLoses,        // who had a name in a dead region, too, is not told that another one has it
  kConfirmsUnasked,    // a claim that nobody knows of counts without a question
  kTrustsOwned,        // an owner's home that was taken over is not asked whether it still says so
  kClaimsNothingAnew,  // names of who lost its home are taken for what its old home said last
};

// Counters of ids from here on are never given out: they are those of partitions.
inline constexpr uint16_t kHandlePartitionsMax = 4096;
inline constexpr uint64_t kIdCountersEnd = (uint64_t{1} << kIdCounterBits) - kHandlePartitionsMax;

struct HandleOptions {
  NameRules rules;
  // Both fixed for ever: how many partitions there are, and how many regions they were born in:
  // those of the incarnations 1, 2, 3 ... .
  uint16_t partitions = 64;
  uint16_t born_in = 1;
  // A released name is held back so long.
  std::chrono::milliseconds held_back = std::chrono::hours(30 * 24);
  // After so long who reserved a name is asked whether it is still claimed.
  std::chrono::milliseconds claim_lease = std::chrono::seconds(60);
  PlantedHandleBug bug = PlantedHandleBug::kNone;
};

struct MessagingOptions {
  // An inbox item is kept at least so long, whoever has it.
  std::chrono::milliseconds inbox_retention = std::chrono::hours(7 * 24);
  // A group's message is kept so long, at least for device_gone_after, and while a device that is
  // not gone may lack it.
  std::chrono::milliseconds group_retention = std::chrono::hours(90 * 24);
  // Unseen for so long, a device holds nothing any more; a user without a device keeps items so
  // long.
  std::chrono::milliseconds device_gone_after = std::chrono::hours(30 * 24);
  // What a device acknowledged is written once it is so many inbox items ahead of what was, or that
  // is so old, or a sender is to hear of it.
  uint64_t ack_items = 100;
  std::chrono::milliseconds ack_age = std::chrono::hours(1);
  // Senders hear so soon that a device has their messages.
  std::chrono::milliseconds delivered_within = std::chrono::seconds(5);
  // A message is taken back so long after its home accepted it.
  std::chrono::milliseconds recall_within = std::chrono::minutes(2);
  // Of a group that has an owner.
  uint64_t group_members_max = 500;
  // By who appends entries: streams take a tenth of the space. Regions that are older than this
  // cannot read them.
  bool pack_entries = false;
  PlantedMoveBug move_bug = PlantedMoveBug::kNone;
  PlantedTakeoverBug takeover_bug = PlantedTakeoverBug::kNone;
  HandleOptions handles = {};
};

}  // namespace homeport::core
