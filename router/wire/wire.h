// Wire: what clients and gateways say to one another, as plain structs, and their bytes
// (client.capnp).
//
// Decoding takes any bytes: what is malformed, of another version or out of range is kBadRequest,
// never a crash. Pure; thread safe.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "core/messaging/values/commands.h"
#include "core/messaging/values/handle.h"
#include "core/messaging/values/table_digest.h"
#include "core/security/identity.h"
#include "core/status.h"
#include "router/wire/chat.h"
#include "router/wire/views.h"

namespace homeport::router {

inline constexpr uint16_t kClientVersion = 1;
inline constexpr uint64_t kRequestBytesMax = 256 << 10;
inline constexpr uint64_t kResponseBytesMax = 64 << 20;
inline constexpr uint32_t kListLimitMax = 1000;  // Accounts or members in one page.

// A client's connection, given by the driver.
using ClientPeer = core::StrongInt<struct ClientPeerTag, uint64_t>;

// ---- requests; commands are core's own

struct HelloRequest {
  static constexpr core::Issuer kIssuer = core::Issuer::kClient;
};
struct ResolveRequest {
  core::AccountKind kind = core::AccountKind::kUser;
  std::string name;
  static constexpr core::Issuer kIssuer = core::Issuer::kClient;
};
struct AwaitSequencedRequest {
  core::Uin group;
  core::Uin sender;
  core::ClientMessageId client_message;
  uint32_t wait_ms = 0;
  static constexpr core::Issuer kIssuer = core::Issuer::kClient;
};
struct ShowRequest {
  core::Uin uin;
  static constexpr core::Issuer kIssuer = core::Issuer::kClient;
};
struct ListRequest {
  core::AccountKind kind = core::AccountKind::kUser;
  core::ShardId shard;
  core::Uin after;
  uint32_t limit = 0;
  static constexpr core::Issuer kIssuer = core::Issuer::kClient;
};
struct MembersRequest {
  core::Uin group;
  core::Uin after;
  uint32_t limit = 0;
  static constexpr core::Issuer kIssuer = core::Issuer::kClient;
};
struct SyncRequest {
  core::Uin user;
  std::string snapshot;
  uint32_t items_max = 0;
  uint32_t bytes_max = 0;
  uint32_t wait_ms = 0;
  core::DeviceNumber device{};  // 0: no device
  static constexpr core::Issuer kIssuer = core::Issuer::kClient;
};
struct StatusRequest {
  static constexpr core::Issuer kIssuer = core::Issuer::kClient;
};
struct DigestRequest {
  core::ShardId shard;
  static constexpr core::Issuer kIssuer = core::Issuer::kClient;
};
// Held until a sync with this snapshot would bring something. One per device but device 0: a newer
// one replaces it.
struct AwaitNewsRequest {
  core::Uin user;
  core::DeviceNumber device{};
  std::string snapshot;  // empty: there is always news
  uint32_t wait_ms = 0;
  // Of these tables of records, too; at most core::kRecordTablesMax.
  std::vector<RecordsPlace> records = {};
  // The client itself brings the snapshot, so it has kept what that covers. Older clients do not
  // say it: it counts as said by whoever is no front or relay.
  bool acknowledges = false;
  // It waits for no news, but only until its token is revoked or has expired.
  bool watches_token = false;
  static constexpr core::Issuer kIssuer = core::Issuer::kClient;
};
// Forgets the held request that has this number. The only one that is not answered.
struct CancelRequest {
  static constexpr core::Issuer kIssuer = core::Issuer::kClient;
};
// What changed of a user's records in one table, as a sync of its own.
struct RecordsRequest {
  core::Uin user;
  std::string table;
  std::string snapshot;
  uint32_t items_max = 0;
  uint32_t bytes_max = 0;
  uint32_t wait_ms = 0;
  static constexpr core::Issuer kIssuer = core::Issuer::kClient;
};
// Of the region's queue (docs/internals/quorum_queue.md, "Groups").
struct QueueGroupsRequest {
  static constexpr core::Issuer kIssuer = core::Issuer::kClient;
};
struct AddQueueGroupRequest {
  uint32_t group = 0;                    // its number, the next one
  std::array<std::string, 3> endpoints;  // of its replicas
  static constexpr core::Issuer kIssuer = core::Issuer::kOperator;
};
struct DrainQueueGroupRequest {
  uint32_t group = 0;
  static constexpr core::Issuer kIssuer = core::Issuer::kOperator;
};
struct JournalRequest {
  core::JournalPlace after;
  // If this is set, the request asks whether its sender may begin an action that does not go
  // through a gateway, such as "failover sh". The answer goes into the audit log.
  std::string action = {};
  core::Role action_needs = core::Role::kOperator;  // Or kAdmin.
  static constexpr core::Issuer kIssuer = core::Issuer::kOperator;
};
// One record of a team's table.
struct ReadRecordRequest {
  core::Uin user;
  std::string table;
  std::string key;
  ReadLevel level = ReadLevel::kLatest;
  core::Stamp at_least = {};  // kCritical
  static constexpr core::Issuer kIssuer = core::Issuer::kClient;
};
// A name that is unique in the cluster. Latest: at the home of its partition; else any copy.
struct FindHandleRequest {
  std::string name;
  bool latest = false;
  static constexpr core::Issuer kIssuer = core::Issuer::kClient;
};
// All those of a user or group. Latest: at its home.
struct HandlesOfRequest {
  core::Uin owner;
  bool latest = false;
  static constexpr core::Issuer kIssuer = core::Issuer::kClient;
};
// Of another region in a takeover (docs/internals/failover.md): what the relay log has from this
// entry on.
struct RelayEntriesRequest {
  core::StreamId stream;
  core::Seq from;
  static constexpr core::Issuer kIssuer = core::Issuer::kOperator;
};
// What dead regions had written of rows that were changed elsewhere since
// (docs/internals/return.md).
struct ConflictsRequest {
  core::ConflictPlace after;
  static constexpr core::Issuer kIssuer = core::Issuer::kOperator;
};
// A ReserveHandle is sent without its partition: the gateway knows how many there are.
using RequestBody = std::variant<
    HelloRequest, core::NewUin, ResolveRequest, core::ClaimName, core::CreateAccount,
    core::SendMessage, AwaitSequencedRequest, core::JoinGroup, core::LeaveGroup, ShowRequest,
    ListRequest, MembersRequest, SyncRequest, StatusRequest, DigestRequest, core::ChangeCommand,
    AwaitNewsRequest, CancelRequest, QueueGroupsRequest, AddQueueGroupRequest,
    DrainQueueGroupRequest, RecordsRequest, core::OrderRegion, core::WriteJournal, JournalRequest,
    ReadRecordRequest, core::ReserveHandle, FindHandleRequest, HandlesOfRequest, core::AllocateIds,
    RelayEntriesRequest, ConflictsRequest, core::EnableFormat, ConversationsRequest, HistoryRequest,
    GroupsRequest, ExportRequest, FeedRequest, TypingRequest, SignalsRequest>;

struct DecodedRequest {
  core::Status status;             // why there is no body
  std::optional<uint64_t> number;  // if it could be read
  RequestBody body;                // when status is ok
  // Epoch of the home of whom it is about, as far as who asks was told.
  core::MastershipEpoch known = {};
  core::Incarnation from = {};  // the region that the client is nearest to; 0: not known
  std::string token = {};
};
std::string EncodeRequest(uint64_t number, const RequestBody& body,
                          core::MastershipEpoch known = {}, core::Incarnation from = {});
std::string EncodeRequest(uint64_t number, const RequestBody& body, core::MastershipEpoch known,
                          core::Incarnation from, std::string_view token);
DecodedRequest DecodeRequest(std::string_view bytes);

// ---- responses

struct HelloAnswer {
  std::string cluster;
  std::string region;
  core::Incarnation incarnation;
  uint16_t shards = 0;
  std::vector<GatewayAddress> regions;
  uint32_t pid = 0;
  bool avoid = false;  // This node is out of service or cut off, so another one would serve better.
};
struct UinAnswer {
  core::Uin uin;
};
struct ChangedAnswer {
  bool changed = false;
  core::Stamp version = {};  // of the record, when one was put or deleted
};
struct WrittenAnswer {
  uint64_t number = 0;  // of a record of the journal; a claim
  uint64_t proof = 0;   // of a claim, for TakeHandle
};
struct ResolvedAnswer {
  std::optional<AccountView> account;
  core::Uin bound;  // the name is bound to it, but its account is not known here; else 0
};
struct SentAnswer {
  core::MessageId message;
};
struct SequencedAnswer {
  std::optional<uint64_t> group_seq;
};
struct AccountsAnswer {
  std::vector<AccountView> accounts;
  core::Uin next{};  // the next page begins after this; 0: there is none. A page may be empty.
};
struct MembersAnswer {
  std::vector<core::Uin> members;
  core::Uin next{};  // as AccountsAnswer's
};
struct DigestAnswer {
  std::vector<core::TableDigest> tables;
};
struct HandleAnswer {
  std::optional<core::Handle> handle;
  std::string name{};  // as it is compared
};
struct DeviceAnswer {
  core::DeviceNumber device;
};
// A record of the relay log as it has it (quorum_queue/log_record.h), and its body. Both empty: no
// such entry.
struct RelayEntriesAnswer {
  std::string record;
  std::string body;
};
// A failed Status is an error. The home_region of accounts and the incarnation of a report are not
// sent: the client knows the regions.
using ResponseBody =
    std::variant<core::Status, HelloAnswer, UinAnswer, ChangedAnswer, ResolvedAnswer, SentAnswer,
                 SequencedAnswer, AccountsAnswer, MembersAnswer, SyncResult, RegionReport,
                 DigestAnswer, DeviceAnswer, NewsAnswer, QueueGroups, GroupOrderResult,
                 core::RecordsPage, WrittenAnswer, JournalPage, core::RecordRead, HandleAnswer,
                 core::OwnedHandles, RelayEntriesAnswer, ConflictsPage, ChatResponse>;
struct Response {
  uint64_t number = 0;
  ResponseBody body;
  BlockedRegions blocked = {};
};
std::string EncodeResponse(uint64_t number, const ResponseBody& body,
                           const BlockedRegions& blocked = {});
core::Result<Response> DecodeResponse(std::string_view bytes);

}  // namespace homeport::router
