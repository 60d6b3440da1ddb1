// Commands: what a client may ask a shard primary to do, and what it answers once the change is
// committed.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "core/ids.h"
#include "core/messaging/values/admin.h"
#include "core/messaging/values/command_traits.h"
#include "core/status.h"
#include "core/time.h"

namespace homeport::core {

inline constexpr uint64_t kBodyBytesMax = 64 << 10;
inline constexpr uint64_t kNameBytesMax = 64;
inline constexpr uint64_t kContentTypeBytesMax = 128;
// A remark, a device's name, a group's title, the words of who asks.
inline constexpr uint64_t kLabelBytesMax = 256;
inline constexpr uint64_t kContactsMax = 10'000;       // of one user, but for those that have ended
inline constexpr uint64_t kConversationsMax = 10'000;  // of one user, with positions
// Records (records.h).
inline constexpr uint64_t kRecordTableNameMax = 32;
inline constexpr uint64_t kRecordKeyBytesMax = 64;
inline constexpr uint64_t kRecordBytesMax = 64 << 10;
inline constexpr uint64_t kRecordsMax = 10'000;                // keys of one user in one table
inline constexpr uint64_t kRecordTableBytesMax = 16ull << 20;  // of their values
inline constexpr uint64_t kRecordTablesMax = 64;               // of one user
inline constexpr uint64_t kProfileFieldsMax = 32;
inline constexpr uint64_t kProfileBytesMax = 4 << 10;
inline constexpr uint64_t kDevicesMax = 32;  // of one user
// A group message lists its members by 8 bytes at its home and 16 where it is fanned out, in one
// entry.
inline constexpr uint64_t kGroupMembersMax = 50'000;

// What the home remembers of commands, of one user or group.
inline constexpr uint64_t kExecutedMax = 128;

// A partition of the names that are unique in the whole cluster is an account, too, so as to have a
// home and to move (handles.h).
enum class AccountKind : uint8_t { kUser = 0, kGroup = 1, kPartition = 2 };

// `once`, where a command has one: it is executed once under this id, which its client chose, and
// comes to the first answer again, as long as it is among the last kExecutedMax of its user or
// group. 0: each time that it comes, even long after its answer was given. The others change
// nothing when they come again late.

// Gives out a fresh Uin of this region (answer: uin). Any shard.
struct NewUin {
  using Traits = CommandTraits<OnRegion, ByNoUser, NotIdempotent, Issuer::kClient>;
};
// As many fresh ids of this region, from a shard of the client's choice. Answer: uin, the first;
// the next ones are each as many higher as the cluster has shards. kTooLarge past kIdsMax.
struct AllocateIds {
  uint32_t count = 0;
  ShardId shard;
  using Traits =
      CommandTraits<OnShard<&AllocateIds::shard>, ByNoUser, NotIdempotent, Issuer::kClient>;
};
inline constexpr uint32_t kIdsMax = 1'000'000;
// At the name's partition: binds name to uin, or answers the uin it is bound to already (answer:
// uin; the caller sees whether it is its own). Idempotent.
struct ClaimName {
  AccountKind kind = AccountKind::kUser;
  std::string name;
  Uin uin;
  using Traits = CommandTraits<OnName<&ClaimName::name>, ByNoUser, Idempotent, Issuer::kClient>;
};
// At ShardOf(uin) in the birth region. Again with the same name: `changed` is false. With another:
// kTaken.
struct CreateAccount {
  Uin uin;
  AccountKind kind = AccountKind::kUser;
  std::string name;
  using Traits =
      CommandTraits<OnAccount<&CreateAccount::uin>, ByNoUser, Idempotent, Issuer::kClient>;
};
// At the sender's home. `to` is a user, or a group when to_group; anyone may post to a group, a
// member or not. A retry (same client message id) returns the first answer, `changed` is false.
// Answer: message. To a group that has an owner only its members post, and nobody sends to
// who blocks it: kRefused once the sender's home knows. What `to` is at its own home decides:
// neither kind of message is lost because the sender could not know.
struct SendMessage {
  Uin from;
  ClientMessageId client_message;
  Uin to;
  bool to_group = false;
  std::string body;
  std::string content_type = {};  // Optional. Homeport stores it and does not interpret it.
  using Traits = CommandTraits<OnAccount<&SendMessage::from>, ByUser<&SendMessage::from>,
                               OncePerMessage<&SendMessage::client_message>, Issuer::kClient>;
};
// At the group's home. Answer: changed. The user need not be known there yet. kTooLarge past
// kGroupMembersMax.
struct JoinGroup {
  Uin group;
  Uin user;
  ClientMessageId once = {};
  using Traits = CommandTraits<OnAccount<&JoinGroup::group>, ByUser<&JoinGroup::user>,
                               OncePerKey<&JoinGroup::once>, Issuer::kClient>;
};
struct LeaveGroup {
  Uin group;
  Uin user;
  ClientMessageId once = {};
  using Traits = CommandTraits<OnAccount<&LeaveGroup::group>, ByUser<&LeaveGroup::user>,
                               OncePerKey<&LeaveGroup::once>, Issuer::kClient>;
};
// At the user's home. The same install gets the same number again. Answer: device. kTooLarge when
// kDevicesMax are registered and none of them is gone.
struct RegisterDevice {
  Uin user;
  uint64_t install = 0;  // a random number that the client made once; not 0
  std::string name;
  ClientMessageId once = {};
  using Traits = CommandTraits<OnAccount<&RegisterDevice::user>, ByUser<&RegisterDevice::user>,
                               OncePerKey<&RegisterDevice::once>, Issuer::kClient>;
};
// At the user's home: a device that is lost. Answer: changed.
struct RemoveDevice {
  Uin user;
  DeviceNumber device;
  using Traits = CommandTraits<OnAccount<&RemoveDevice::user>, ByUser<&RemoveDevice::user>,
                               Idempotent, Issuer::kClient>;
};
// At the user's home: the device brought a snapshot with this stamp of the messages table. Written
// only when it is worth it (MessagingOptions). Answer: changed.
struct Acknowledge {
  Uin user;
  DeviceNumber device;
  Stamp messages;
  using Traits = CommandTraits<OnAccount<&Acknowledge::user>, ByUser<&Acknowledge::user>,
                               Idempotent, Issuer::kGateway>;
};
// At the user's home: these fields have these values; an empty value removes one. Answer: changed.
struct ProfileField {
  std::string name;
  std::string value;
  bool operator==(const ProfileField&) const = default;
};
struct SetProfile {
  Uin user;
  std::vector<ProfileField> fields;
  ClientMessageId once = {};
  using Traits = CommandTraits<OnAccount<&SetProfile::user>, ByUser<&SetProfile::user>,
                               OncePerKey<&SetProfile::once>, Issuer::kClient>;
};
// At the user's home; the peer's hears of it. Answer: changed. To accept is to ask, too.
struct AskContact {
  Uin user;
  Uin peer;
  std::string text;
  ClientMessageId once = {};
  using Traits = CommandTraits<OnAccount<&AskContact::user>, ByUser<&AskContact::user>,
                               OncePerKey<&AskContact::once>, Issuer::kClient>;
};
struct DeleteContact {
  Uin user;
  Uin peer;
  ClientMessageId once = {};
  using Traits = CommandTraits<OnAccount<&DeleteContact::user>, ByUser<&DeleteContact::user>,
                               OncePerKey<&DeleteContact::once>, Issuer::kClient>;
};
// Or no longer. The peer hears nothing of it, but what it sends is refused.
struct BlockContact {
  Uin user;
  Uin peer;
  bool blocked = true;
  ClientMessageId once = {};
  using Traits = CommandTraits<OnAccount<&BlockContact::user>, ByUser<&BlockContact::user>,
                               OncePerKey<&BlockContact::once>, Issuer::kClient>;
};
struct RemarkContact {
  Uin user;
  Uin peer;
  std::string remark;
  ClientMessageId once = {};
  using Traits = CommandTraits<OnAccount<&RemarkContact::user>, ByUser<&RemarkContact::user>,
                               OncePerKey<&RemarkContact::once>, Issuer::kClient>;
};
// At the sender's home: takes a message back. Answer: message, changed. kRefused when too late.
struct RecallMessage {
  Uin user;
  ClientMessageId client_message;
  using Traits = CommandTraits<OnAccount<&RecallMessage::user>, ByUser<&RecallMessage::user>,
                               Idempotent, Issuer::kClient>;
};
// At the user's home: it has read the conversation with this user, or in this group, through that
// place of its inbox; one to one, the other user hears of it. Answer: changed. kTooLarge past
// kConversationsMax.
struct MarkRead {
  Uin user;
  Uin with;
  Stamp through;
  using Traits = CommandTraits<OnAccount<&MarkRead::user>, ByUser<&MarkRead::user>, Idempotent,
                               Issuer::kClient>;
};

// At the user's home: a record of a table that a team added. Answer: changed, version (of the
// record, but for one that comes again under its `once`). kTooLarge past its limits. With
// `expects` (PNUTS's test-and-set-write) only when the record has this version, or there is none
// where it is Stamp(): else kRefused.
struct PutRecord {
  Uin user;
  std::string table;
  std::string key;
  std::string value;
  ClientMessageId once = {};
  std::optional<Stamp> expects = {};
  using Traits = CommandTraits<OnAccount<&PutRecord::user>, ByUser<&PutRecord::user>,
                               OncePerKey<&PutRecord::once>, Issuer::kClient>;
};
struct DeleteRecord {
  Uin user;
  std::string table;
  std::string key;
  ClientMessageId once = {};
  std::optional<Stamp> expects = {};
  using Traits = CommandTraits<OnAccount<&DeleteRecord::user>, ByUser<&DeleteRecord::user>,
                               OncePerKey<&DeleteRecord::once>, Issuer::kClient>;
};

// At the birth region of `group`: a group with an owner, its first member. Again is nothing new.
struct CreateGroup {
  Uin group;
  std::string name;
  Uin owner;
  std::string title;
  using Traits = CommandTraits<OnAccount<&CreateGroup::group>, ByUser<&CreateGroup::owner>,
                               Idempotent, Issuer::kClient>;
};
// At the group's home, `by` its owner, else kRefused. Answer: changed.
struct RenameGroup {
  Uin group;
  Uin by;
  std::string title;
  ClientMessageId once = {};
  using Traits = CommandTraits<OnAccount<&RenameGroup::group>, ByUser<&RenameGroup::by>,
                               OncePerKey<&RenameGroup::once>, Issuer::kClient>;
};
struct CloseGroup {
  Uin group;
  Uin by;
  bool closed = true;
  ClientMessageId once = {};
  using Traits = CommandTraits<OnAccount<&CloseGroup::group>, ByUser<&CloseGroup::by>,
                               OncePerKey<&CloseGroup::once>, Issuer::kClient>;
};
// kTooLarge past MessagingOptions::group_members_max.
struct AddMember {
  Uin group;
  Uin by;
  Uin user;
  ClientMessageId once = {};
  using Traits = CommandTraits<OnAccount<&AddMember::group>, ByUser<&AddMember::by>,
                               OncePerKey<&AddMember::once>, Issuer::kClient>;
};
struct RemoveMember {
  Uin group;
  Uin by;
  Uin user;
  ClientMessageId once = {};
  using Traits = CommandTraits<OnAccount<&RemoveMember::group>, ByUser<&RemoveMember::by>,
                               OncePerKey<&RemoveMember::once>, Issuer::kClient>;
};
// To a member, which is the owner from then on.
struct TransferGroup {
  Uin group;
  Uin by;
  Uin to;
  ClientMessageId once = {};
  using Traits = CommandTraits<OnAccount<&TransferGroup::group>, ByUser<&TransferGroup::by>,
                               OncePerKey<&TransferGroup::once>, Issuer::kClient>;
};

// At the home of a user or group: from then on its home is `to`, with all that is its own. Answer:
// changed; false when it is there already, or on its way there.
struct MoveHome {
  Uin subject;
  Incarnation to;
  using Traits =
      CommandTraits<OnAccount<&MoveHome::subject>, ByNoUser, Idempotent, Issuer::kOperator>;
};

// At the home of the name's partition: nobody else gets this name until its claim has ended.
// `owner`: a user or group, perhaps to be. Answer: number, the claim to take it with; the same one
// while it lasts. kTaken: it has an owner, or is held back; kUnavailable: somebody else claims it.
struct ReserveHandle {
  Uin partition;  // PartitionOfHandle()
  Uin owner;
  std::string name;
  using Traits = CommandTraits<OnHandlePartition<&ReserveHandle::partition>,
                               ByUser<&ReserveHandle::owner>, Idempotent, Issuer::kClient>;
};
// At the owner's home: from then on the name is its own. Answer: changed; false when it was
// already. kRefused when the claim has ended.
struct TakeHandle {
  Uin user;  // or group
  std::string name;
  uint64_t claim = 0;
  uint64_t proof = 0;  // that the claim was given out; gateways make and check it
  using Traits = CommandTraits<OnAccount<&TakeHandle::user>, ByUser<&TakeHandle::user>, Idempotent,
                               Issuer::kClient>;
};
// At the owner's home. For some time only `heir` may claim it, or who had it when that is 0. Of a
// name that was lost: the user knows. Answer: changed.
struct ReleaseHandle {
  Uin user;  // or group
  std::string name;
  Uin heir = {};
  ClientMessageId once = {};
  using Traits = CommandTraits<OnAccount<&ReleaseHandle::user>, ByUser<&ReleaseHandle::user>,
                               OncePerKey<&ReleaseHandle::once>, Issuer::kClient>;
};

// At the home of a user or group: what is to become of a row that a dead region had changed, too
// (conflicts.h). Answer: changed; false when there is no such conflict any more. kRefused when the
// old value cannot be put back, or is another one by now.
struct ResolveConflict {
  Uin user;               // or group
  std::string row;        // its whole key
  uint32_t takeover = 0;  // of the conflict
  Stamp stamp = {};       // that the old value has, or had when it was looked at
  bool keep_old = false;
  using Traits =
      CommandTraits<OnAccount<&ResolveConflict::user>, ByNoUser, Idempotent, Issuer::kOperator>;
};

// An operator's order of a whole region, at whatever region. Answer: changed. kRefused when another
// one was given meanwhile.
struct OrderRegion {
  RegionState state;
  using Traits = CommandTraits<OnRegion, ByNoUser, Idempotent, Issuer::kOperator>;
};
// A record of the journal, new or changed. Answer: number.
struct WriteJournal {
  JournalRecord record;
  using Traits = CommandTraits<OnRegion, ByNoUser, Idempotent, Issuer::kOperator>;
};

// Replaces the body of the message that `user` sent as `client_message`, wherever it went. An empty
// content type keeps the present one. Returns kRefused if the message is recalled or too old.
struct EditMessage {
  Uin user;
  ClientMessageId client_message;
  std::string body;
  std::string content_type = {};
  ClientMessageId once = {};
  using Traits = CommandTraits<OnAccount<&EditMessage::user>, ByUser<&EditMessage::user>,
                               OncePerKey<&EditMessage::once>, Issuer::kClient>;
};
// Deletes a user for good, in every region. See docs/build/deletion.md.
struct DeleteUser {
  Uin user;
  using Traits = CommandTraits<OnAccount<&DeleteUser::user>, ByUser<&DeleteUser::user>, Idempotent,
                               Issuer::kClient>;
};
// Deletes a group and its messages. `by` must be its owner, or 0 if a service asks.
struct DeleteGroup {
  Uin group;
  Uin by = {};
  using Traits = CommandTraits<OnAccount<&DeleteGroup::group>, ByUser<&DeleteGroup::by>, Idempotent,
                               Issuer::kClient>;
};
// Lets all regions write this format. Every process must be able to read it.
struct EnableFormat {
  uint32_t format = 0;
  using Traits = CommandTraits<OnRegion, ByNoUser, Idempotent, Issuer::kOperator>;
};

// What changes what belongs to one user or group, at its home.
using ChangeCommand =
    std::variant<RegisterDevice, RemoveDevice, SetProfile, AskContact, DeleteContact, BlockContact,
                 RemarkContact, RecallMessage, CreateGroup, RenameGroup, CloseGroup, AddMember,
                 RemoveMember, TransferGroup, MarkRead, PutRecord, DeleteRecord, MoveHome,
                 TakeHandle, ReleaseHandle, ResolveConflict, EditMessage, DeleteUser, DeleteGroup>;
Uin SubjectOf(const ChangeCommand& command);

using Command = std::variant<NewUin, ClaimName, CreateAccount, SendMessage, JoinGroup, LeaveGroup,
                             RegisterDevice, RemoveDevice, Acknowledge, SetProfile, AskContact,
                             DeleteContact, BlockContact, RemarkContact, RecallMessage, CreateGroup,
                             RenameGroup, CloseGroup, AddMember, RemoveMember, TransferGroup,
                             MarkRead, PutRecord, DeleteRecord, MoveHome, OrderRegion, WriteJournal,
                             AllocateIds, ReserveHandle, TakeHandle, ReleaseHandle, ResolveConflict,
                             EditMessage, DeleteUser, DeleteGroup, EnableFormat>;
static_assert(kAllCommandsDeclared<Command> && kAllCommandsDeclared<ChangeCommand>,
              "Every command must declare its Traits: see command_traits.h.");
Issuer IssuerOf(const Command& command);

struct CommandResult {
  Status status;
  Uin uin;
  MessageId message;
  bool changed = false;
  DeviceNumber device;
  Stamp version = {};
  uint64_t number = 0;
};

// 1 to kNameBytesMax bytes, none of them a control character (real nicks have spaces). Need not be
// UTF-8.
Status CheckName(std::string_view name);

// The user, group, or (hashed) name whose shard executes the command; NewUin, and what operators
// order: shard 0.
ShardId ShardOfCommand(const Command& command, uint16_t shards);

}  // namespace homeport::core
