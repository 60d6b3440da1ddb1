// Store keys of the messaging core: [shard u16][table u8][the table's own part], all numbers
// big-endian, so that byte order is number order and the rows of one shard, table and owner lie
// together.
//
//   1 account        uin
//   2 name           kind u8, name bytes; in the shard ShardOfName(name)
//   3 member         group, uin
//   4 group_message  group, group_seq
//   5 inbox          user, takeover u32, move u32, version; its stamp, so never overwritten; behind
//                    a user's items its end, local: 16 bytes of 0xff instead (user_end.h)
//   6 remembered     owner, sender (0: what the owner itself sent), client message id
//   7 counters       owner
//   8 parked         target uin, source stream, seq, index u32
//   9 device         user, number u16
//   10 contact       user, peer
//   11 conversation  user, peer or group
//   12 record        user, size of table u8, table, key bytes
//   13 record_table  user, table bytes
//   14 executed      owner
//   15 handle        partition uin, name bytes       names that are unique in the cluster
//   16 owned_handles owner
//   17 region_state  region u16, order u8, writer u16   what operators ordered of it; in shard 0
//   18 journal       writer u16, id u64              what was done of it; in shard 0
//   19 kept          source stream, role u16, seq, index u32; in the source's shard
//   31 conflict      owner, whole key of the row, takeover u32   what a dead region had
//                    (conflicts.h)
//   32 taken         owner, whole key of the row     that it was taken from a dead region
//
// Local, not replicated and not in digests:
//
//   20 pending       source stream, seq, index u32   the key's shard is the target
//   21 applied       stream
//   22 consumed      role u16, source stream         the key's shard is the target
//   23 ids_through   stream
//   24 report        role u16                        its last report; all in shard 0
//   25 retention     -                               of the own streams; in shard 0
//   26 change        user, takeover u32, move u32, version   a contact or conversation by its stamp
//   27 record_change user, size of table u8, table, takeover u32, move u32, version   a record
//   28 arriving      uin                             moved, and not adopted yet by whom it goes to
//   29 outrun        uin                             known to be moved before all that it had came
//   30 reserved      partition uin, name bytes       handles whose claim is not confirmed
//   40 takeovers     -                               all that are known; in shard 0
//   41 acts_by       -                               how many of them this shard acts by
//   42 freeze        -                               what is frozen, and why; in shard 0
//   43 role_pending  role u16, source stream, seq, index u32   as pending, of any other region
//   45 unrelayed     stream                          the relay log lacks its entries up to here
//   46 reconciled    stream                          how far its heir has read it beyond the cut
//   47 needed        stream                          the shard serves once that is applied so far
//   48 clock         -                               the region's ClockHistory; in shard 0
//   49 relay_index   -                               how far the shard's relay stream is applied
//
// chat_rows.h describes the tables 33, 34 and 50 to 53.
//
// Design sections 4 to 6, docs/reference/formats.md.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/ids.h"
#include "core/messaging/values/commands.h"

namespace homeport::core {

enum class Table : uint8_t {
  kAccount = 1,
  kName = 2,
  kMember = 3,
  kGroupMessage = 4,
  kInbox = 5,
  kRemembered = 6,
  kCounters = 7,
  kParked = 8,
  kDevice = 9,
  kContact = 10,
  kConversation = 11,
  kRecord = 12,
  kRecordTable = 13,
  kExecuted = 14,
  kHandle = 15,
  kOwnedHandles = 16,
  kRegionState = 17,
  kJournal = 18,
  kKept = 19,
  kPending = 20,
  kApplied = 21,
  kConsumed = 22,
  kIdsThrough = 23,
  kReport = 24,
  kRetention = 25,
  kChange = 26,
  kRecordChange = 27,
  kArriving = 28,
  kOutrun = 29,
  kReserved = 30,
  kConflict = 31,
  kTaken = 32,
  kClusterMark = 33,
  kRetiredName = 34,
  kTakeovers = 40,
  kActsBy = 41,
  kFreeze = 42,
  kRolePending = 43,
  kUnrelayed = 45,
  kReconciled = 46,
  kNeeded = 47,
  kClock = 48,
  kRelayIndex = 49,
  kFeed = 50,
  kMembership = 51,
  kConversationIndex = 52,
  kUpkeep = 53,
};
inline constexpr std::array kReplicatedTables = {
    Table::kAccount,  Table::kName,         Table::kMember,       Table::kGroupMessage,
    Table::kInbox,    Table::kRemembered,   Table::kCounters,     Table::kDevice,
    Table::kContact,  Table::kConversation, Table::kRecord,       Table::kRecordTable,
    Table::kExecuted, Table::kRegionState,  Table::kJournal,      Table::kKept,
    Table::kParked,   Table::kHandle,       Table::kOwnedHandles, Table::kConflict,
    Table::kTaken};
std::string_view TableName(Table table);  // "account"

std::string TablePrefix(ShardId shard, Table table);
std::string AccountKey(ShardId shard, Uin uin);
std::string NameKey(ShardId shard, AccountKind kind, std::string_view name);
std::string MemberPrefix(ShardId shard, Uin group);
std::string MemberKey(ShardId shard, Uin group, Uin uin);
std::string GroupMessagePrefix(ShardId shard, Uin group);
std::string GroupMessageKey(ShardId shard, Uin group, uint64_t group_seq);
std::string InboxPrefix(ShardId shard, Uin user);
std::string InboxKey(ShardId shard, Uin user, const Stamp& stamp);
// Behind all of the user's items: where a scan of them ends.
std::string InboxEndKey(ShardId shard, Uin user);
bool IsInboxEndKey(std::string_view key);
std::string RememberedKey(ShardId shard, Uin owner, Uin sender, ClientMessageId client_message);
std::string CountersKey(ShardId shard, Uin owner);
std::string DeviceKey(ShardId shard, Uin user, DeviceNumber device);
std::string ContactKey(ShardId shard, Uin user, Uin peer);
std::string ConversationKey(ShardId shard, Uin user, Uin with);
std::string RecordKey(ShardId shard, Uin user, std::string_view table, std::string_view key);
std::string RecordTableKey(ShardId shard, Uin user, std::string_view table);
std::string ExecutedKey(ShardId shard, Uin owner);
std::string HandleKey(ShardId shard, Uin partition, std::string_view folded);
std::string OwnedHandlesKey(ShardId shard, Uin owner);
std::string RegionStateKey(Incarnation region, uint8_t order, Incarnation writer);
std::string JournalKey(Incarnation writer, uint64_t id);
std::string ParkedPrefix(ShardId shard, Uin target);
std::string ParkedKey(ShardId shard, Uin target, StreamId source, Seq seq, uint32_t index);
std::string KeptPrefix(StreamId source, Incarnation role);
std::string KeptKey(Incarnation role, StreamId source, Seq seq, uint32_t index);

std::string ConflictPrefix(ShardId shard, Uin owner);
std::string ConflictKey(ShardId shard, Uin owner, std::string_view row, uint32_t takeover);
std::string TakenKey(ShardId shard, Uin owner, std::string_view row);

std::string PendingPrefix(ShardId target, StreamId source);
std::string PendingKey(ShardId target, StreamId source, Seq seq, uint32_t index);
std::string AppliedKey(StreamId stream);
std::string ConsumedKey(Incarnation role, StreamId source, ShardId target);
std::string IdsThroughKey(StreamId stream);
std::string ReportKey(Incarnation role);
std::string RetentionKey();
std::string ClockKey();
std::string RelayIndexKey(ShardId shard);
std::string TakeoversKey();
std::string ActsByKey(ShardId shard);
std::string FreezeKey();
std::string RolePendingPrefix(ShardId target, Incarnation role);
std::string RolePendingKey(ShardId target, Incarnation role, StreamId source, Seq seq,
                           uint32_t index);
std::string UnrelayedKey(StreamId stream);
std::string ReconciledKey(StreamId stream);
std::string NeededKey(ShardId shard, StreamId stream);
std::string RecordChangePrefix(ShardId shard, Uin user, std::string_view table);
std::string RecordChangeKey(ShardId shard, Uin user, std::string_view table, const Stamp& stamp);
std::string ReservedKey(ShardId shard, Uin partition, std::string_view folded);
std::string ArrivingKey(ShardId shard, Uin uin);
std::string OutrunKey(ShardId shard, Uin uin);
std::string ChangePrefix(ShardId shard, Uin user);
std::string ChangeKey(ShardId shard, Uin user, const Stamp& stamp);

// The table of a key of a replicated table of `shard` with the right shape; nullopt for any other
// bytes.
std::optional<Table> ReplicatedTableOf(std::string_view key, ShardId shard);
// The same of whatever shard.
std::optional<Table> ReplicatedTableOf(std::string_view key);
// The same where the shard is known to be right. REQUIRES: a key of keys.h.
Table TableOf(std::string_view key);
// Of intents that wait to be consumed: numbered by where they stand in a stream, so that a key is
// put once, ever. REQUIRES: a key of keys.h.
bool IsIntentKey(std::string_view key);

// Parts of keys. REQUIRES: the key is of that table (of a shape ReplicatedTableOf accepts).
Uin UinOfAccountKey(std::string_view key);
// Of the tables whose keys begin with a user or group.
Uin OwnerOfKey(std::string_view key);
// Of a contact or a conversation.
Uin PeerOfKey(std::string_view key);
Uin UserOfMemberKey(std::string_view key);
struct GroupMessagePlace {
  Uin group;
  uint64_t group_seq = 0;
};
GroupMessagePlace PlaceOfGroupMessageKey(std::string_view key);
struct InboxPlace {
  Uin user;
  Stamp stamp;
};
InboxPlace PlaceOfInboxKey(std::string_view key);
Stamp StampOfChangeKey(std::string_view key);
// Of a handle or a reserved one; OwnerOfKey() is its partition.
std::string_view NameOfHandleKey(std::string_view key);
// The key of the row that a conflict is about.
std::string_view RowOfConflictKey(std::string_view key);
// Of a remembered row: whose message it was; 0: its owner's own.
Uin SenderOfRememberedKey(std::string_view key);
ClientMessageId ClientMessageOfRememberedKey(std::string_view key);
DeviceNumber DeviceOfKey(std::string_view key);
std::string_view TableOfRecordKey(std::string_view key);
std::string_view KeyOfRecordKey(std::string_view key);
Stamp StampOfRecordChangeKey(std::string_view key);
Uin TargetOfParkedKey(std::string_view key);
StreamId StreamOfAppliedKey(std::string_view key);
// Of a parked, a pending, a kept or a role_pending key.
struct IntentPlace {
  StreamId source;
  Seq seq;
  uint32_t index = 0;
};
IntentPlace PlaceOfParkedKey(std::string_view key);
IntentPlace PlaceOfPendingKey(std::string_view key);
IntentPlace PlaceOfKeptKey(std::string_view key);
IntentPlace PlaceOfRolePendingKey(std::string_view key);

}  // namespace homeport::core
