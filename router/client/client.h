// Client: what an application links to talk to Homeport. Follows MOVED by itself and remembers who
// is home where.
//
//   auto client = Client::Connect({.gateways = {{"sh", {}, "tcp://127.0.0.1:7101"}}});
//   auto alice = (*client)->Create(core::AccountKind::kUser, "alice", "sh");
//   (*client)->Send(alice->uin, (*client)->NewClientMessageId(), bob->uin, false, "hello");
//
// Calls block until answered or `timeout` has passed; what may be retried is retried under one
// client message id. After kNoQuorum or kUnavailable the outcome of a Send is unknown: send again
// with the same id.
//
// A client is for one thread. For many requests in flight use SendAsync and Poll.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/messaging/values/commands.h"
#include "core/messaging/values/handle.h"
#include "core/messaging/values/record.h"
#include "core/messaging/values/sync_page.h"
#include "core/messaging/values/table_digest.h"
#include "core/security/identity.h"
#include "core/status.h"
#include "core/time.h"
#include "core/tls/tls.h"
#include "router/wire/chat.h"
#include "router/wire/new_account.h"
#include "router/wire/views.h"

namespace homeport::router {

using core::ClientMessageId;
using core::Incarnation;
using core::MessageId;
using core::Result;
using core::Status;
using core::Uin;

struct ClientOptions {
  // At least one; the rest is learned from it. A region that is named here is reached here,
  // whatever others say of it: behind a mapped port, for instance.
  std::vector<GatewayAddress> gateways;
  std::string region;  // where to connect first; empty: the first gateway
  core::Duration timeout = std::chrono::seconds(15);   // of a whole call, retries included
  std::optional<core::Duration> connect_timeout = {};  // of Connect; without it `timeout`
  // The id of a user tells where it was born, most often its home. False: ask where connected, and
  // be sent home.
  bool homes_from_ids = true;
  // The cluster's secret, of who may give operator's orders, and is not slowed down to a
  // connection's rate; empty: a client as any other.
  std::string operator_secret = {};
  // Told of every redirect, for the curious (`homeport --verbose`, the demo).
  std::function<void(const std::string& from_region, const std::string& to_region, Uin)> on_moved;
  // Never moves to another node of a region. It is for tools that examine one node.
  bool is_pinned = false;
  // If `tls.ca` is set, every connection uses TLS. A user needs no certificate of its own. If it is
  // not set, the process's TLS is used, if there is any (core/tls/security.h).
  core::TlsFiles tls = {};
  std::string token = {};  // A JWT, for a cluster with [auth].
  // Gives all requests the lowest priority under overload. Set it for imports and other batch work.
  bool is_bulk = false;
};

class Client {
 public:
  static Result<std::unique_ptr<Client>> Connect(ClientOptions options);
  virtual ~Client() = default;

  virtual ClientMessageId NewClientMessageId() = 0;  // random start, then counting

  // Claims the name at its partition and creates the account at `home_region`. kTaken when it
  // exists. With `handle` it gets that name, too, which is unique in the whole cluster, or is not
  // made: kTaken when it is somebody else's. Only when a minute passes in between (a claim's lease)
  // may the account be there without it; the error says so: ClaimHandle.
  virtual Result<AccountView> Create(core::AccountKind kind, const std::string& name,
                                     const std::string& home_region,
                                     const std::string& handle = {}) = 0;
  // By name: any region's copy, then the name's partition if it is not there. nullopt: no such
  // name.
  virtual Result<std::optional<AccountView>> Find(core::AccountKind kind,
                                                  const std::string& name) = 0;
  virtual Result<std::optional<AccountView>> Show(Uin uin) = 0;
  // As the nearest region that answers knows them, or as `region` does, which has the last word
  // about those at home there. Sorted by name.
  virtual Result<std::vector<AccountView>> List(core::AccountKind kind,
                                                const std::string& region = {}) = 0;
  virtual Result<std::vector<Uin>> Members(Uin group) = 0;

  virtual Result<MessageId> Send(Uin from, ClientMessageId id, Uin to, bool to_group,
                                 std::string_view body) = 0;
  // Waits until a message sent to a group has its place in it; answers the place.
  virtual Result<uint64_t> AwaitSequenced(Uin group, Uin sender, ClientMessageId id) = 0;
  virtual Result<bool> Join(Uin group, Uin user) = 0;  // true: changed
  virtual Result<bool> Leave(Uin group, Uin user) = 0;
  // One page; `wait` lets the gateway hold the answer until there is something new.
  // With a device's number what it brings is acknowledged. kResync: begin again from "".
  virtual Result<SyncResult> Sync(Uin user, const std::string& snapshot, core::SyncLimits limits,
                                  core::Duration wait, core::DeviceNumber device = {}) = 0;

  // One page of what changed of the user's records in a team's table (docs/build/extending.md). As
  // Sync, with a snapshot of its own; PutRecord and DeleteRecord go by Change.
  virtual Result<core::RecordsPage> SyncRecords(Uin user, const std::string& table,
                                                const std::string& snapshot,
                                                core::SyncLimits limits, core::Duration wait) = 0;

  // One record. With kAny as the nearest region that answers has it, maybe old. With kCritical it
  // has this version or a later one, from the nearest region, or else from home. With kLatest from
  // home.
  virtual Result<core::RecordRead> ReadRecord(Uin user, const std::string& table,
                                              const std::string& key, ReadLevel level,
                                              core::Stamp at_least = {}) = 0;
  // A PutRecord or DeleteRecord, whose version a kCritical read may name. With `expects`
  // test-and-set-write: kRefused when the record has another version; read it, and decide again.
  virtual Result<RecordWritten> WriteRecord(const core::ChangeCommand& command) = 0;

  // ---- names that are unique in the whole cluster (docs/internals/names.md)
  // For a user or group. True: changed; false: it was its own already. kTaken, with the owner;
  // kUnavailable when another one was claiming it all the time. After that, and after kNoQuorum,
  // claim it again: either it comes true or nothing is left of it. To release one:
  // Change(ReleaseHandle).
  virtual Result<bool> ClaimHandle(Uin owner, const std::string& name) = 0;
  // Claims `to`, then releases `from`: whoever is interrupted has both, and asks again. False: it
  // was so already.
  virtual Result<bool> RenameHandle(Uin owner, const std::string& from, const std::string& to) = 0;
  // Releases it for `heir` alone, and claims it for them. Interrupted in between it is held back
  // for them.
  virtual Result<bool> TransferHandle(Uin owner, const std::string& name, Uin heir) = 0;
  // nullopt: nobody ever claimed it. As the nearest region knows it, or as its partition's home and
  // its owner's do; then with the reason, as of a claim, if it is no name by the rules.
  virtual Result<std::optional<core::Handle>> FindHandle(const std::string& name, bool latest) = 0;
  virtual Result<core::OwnedHandles> HandlesOf(Uin owner, bool latest) = 0;
  // Fresh ids of that region, at most core::kIdsMax. Those that are not used are lost.
  virtual Result<IdBlock> AllocateIds(const std::string& region, uint32_t count) = 0;

  // As Create, for a group that `owner` owns.
  virtual Result<AccountView> CreateGroup(const std::string& name, const std::string& home_region,
                                          Uin owner, const std::string& title,
                                          const std::string& handle = {}) = 0;

  // ---- what belongs to one user or group
  // `install`: a random number that the device made once and keeps. The same number again.
  virtual Result<core::DeviceNumber> RegisterDevice(Uin user, uint64_t install,
                                                    const std::string& name) = 0;
  // A change without more to answer than whether it changed anything. Executed once, however often
  // it is sent: under its `once`, or one that is given to it here.
  virtual Result<bool> Change(const core::ChangeCommand& command) = 0;

  // Of one region's daemon, by name.
  virtual Result<RegionReport> ReportOf(const std::string& region) = 0;
  virtual Result<std::vector<core::TableDigest>> DigestOf(const std::string& region,
                                                          core::ShardId shard) = 0;
  virtual Result<QueueGroups> QueueGroupsOf(const std::string& region) = 0;
  // A group of the region's queue begins, with the next number; its replicas run there, and are
  // empty.
  virtual Result<GroupOrderResult> AddQueueGroup(const std::string& region, uint32_t group,
                                                 const std::array<std::string, 3>& endpoints) = 0;
  // It takes no entries any more, and is retired when it is not needed.
  virtual Result<GroupOrderResult> DrainQueueGroup(const std::string& region, uint32_t group) = 0;
  // ---- operators' orders and their journal, at the gateway of one region
  // (docs/internals/mastership.md)
  virtual Result<bool> OrderRegion(const std::string& at, const core::RegionState& order) = 0;
  virtual Result<uint64_t> WriteJournal(const std::string& at,
                                        const core::JournalRecord& record) = 0;  // its number
  // Of all regions, as far as this one knows; by number.
  virtual Result<std::vector<core::JournalRecord>> JournalOf(const std::string& at) = 0;

  // Likewise: rows that a dead region had changed, too (docs/internals/return.md).
  virtual Result<std::vector<core::ListedConflict>> ConflictsOf(const std::string& at) = 0;

  virtual const std::vector<GatewayAddress>& regions() const = 0;
  virtual uint16_t shards() const = 0;

  // ---- many in flight: send a message, be called back once with its answer (retries and MOVED
  // included). Messages of one sender keep the order of the calls as long as nothing is lost on the
  // way; a retry may pass a later message. Who needs the order for sure waits for each answer.
  // Callbacks run inside Poll or any blocking call, and may call SendAsync but nothing that blocks.
  using SentCallback = std::function<void(const Result<MessageId>&)>;
  virtual void SendAsync(Uin from, ClientMessageId id, Uin to, bool to_group, std::string_view body,
                         SentCallback callback) = 0;
  // As SendAsync, for a change.
  using ChangedCallback = std::function<void(const Result<bool>&)>;
  virtual void ChangeAsync(const core::ChangeCommand& command, ChangedCallback callback) = 0;
  // As Create and CreateGroup.
  using CreatedCallback = std::function<void(const Result<AccountView>&)>;
  virtual void CreateAsync(const NewAccount& account, CreatedCallback callback) = 0;
  // As ClaimHandle.
  virtual void ClaimHandleAsync(Uin owner, const std::string& name, ChangedCallback callback) = 0;
  // As FindHandle, as the nearest region knows it.
  using HandleCallback = std::function<void(const Result<std::optional<core::Handle>>&)>;
  virtual void FindHandleAsync(const std::string& name, HandleCallback callback) = 0;
  // As HandlesOf, as the nearest region knows them.
  using HandlesCallback = std::function<void(const Result<core::OwnedHandles>&)>;
  virtual void HandlesOfAsync(Uin owner, HandlesCallback callback) = 0;
  // Calls back once: with `news` when a sync with this snapshot would bring something; with
  // `replaced` when another AwaitNews of the same user and device (not 0) came later, from
  // wherever; with neither after `wait`, of which 5 minutes count. Ask again then: that is the
  // heartbeat of a connection. With a device's number it acknowledges the snapshot, as Sync does:
  // keep what it covers first.
  using NewsCallback = std::function<void(const Result<NewsAnswer>&)>;
  // Likewise when a SyncRecords from one of these places would bring something.
  virtual void AwaitNews(Uin user, core::DeviceNumber device, const std::string& snapshot,
                         core::Duration wait, NewsCallback callback,
                         std::vector<RecordsPlace> records = {}) = 0;
  // Works for up to `wait`; returns when something was called back or the time is over.
  virtual void Poll(core::Duration wait) = 0;
  virtual size_t in_flight() const = 0;

  // ---- Authentication (docs/operate/security.md).
  // Calls that start from now on use this token. Those in flight keep theirs, and fail with
  // kUnauthenticated when that one expires or is revoked.
  virtual void SetToken(std::string /*token*/) {}
  // Asks a region whether this operator may begin an action that needs `role`, and has the answer
  // recorded in the audit log. Returns kRefused or kUnauthenticated if not.
  virtual Status Authorize(const std::string& at, const std::string& /*action*/,
                           core::Role /*role*/) {
    return JournalOf(at).status();
  }

  // ---- Conversations, signals, exports and the change feed. To edit or delete, use Change.
  // Sends a request of router/wire/chat.h, as in Call(HistoryRequest{alice, bob}).
  template <ChatCall Request>
  Result<typename Request::Response> Call(const Request& request) {
    return Await<typename Request::Response>([&](auto done) { CallAsync(request, done); });
  }
  template <ChatCall Request>
  void CallAsync(const Request& request,
                 std::function<void(const Result<typename Request::Response>&)> callback) {
    StartChat(request, [callback = std::move(callback)](const Result<ChatResponse>& response) {
      if (!response.ok()) return callback(response.status());
      if (const auto* page = std::get_if<typename Request::Response>(&*response))
        return callback(*page);
      callback(Status::BadRequest("the gateway's response does not match the request"));
    });
  }

  // These are Send and SendAsync for a message that may have a content type.
  Result<MessageId> SendMessage(const core::SendMessage& message) {
    return Await<MessageId>([&](auto done) { SendMessageAsync(message, done); });
  }
  virtual void SendMessageAsync(core::SendMessage /*message*/, SentCallback callback) {
    callback(NotImplemented());
  }
  using SyncedCallback = std::function<void(const Result<SyncResult>&)>;
  virtual void SyncAsync(Uin /*user*/, const std::string& /*snapshot*/, core::SyncLimits /*limits*/,
                         core::Duration /*wait*/, core::DeviceNumber /*device*/,
                         SyncedCallback callback) {
    callback(NotImplemented());
  }
  // Lets the cluster write this format. `homeport upgrade finalize` calls it for each region.
  virtual Result<bool> EnableFormat(const std::string& /*at*/, uint32_t /*format*/) {
    return NotImplemented();
  }

  // ---- In place of Poll, for an event loop of your own. asio_client.h uses them.
  // Does all that is possible without waiting. Call it again after starting a call, when a
  // descriptor is readable, and at the latest after the time that it returns.
  virtual core::Duration Pump() {
    Poll(core::Duration(0));
    return std::chrono::milliseconds(1);
  }
  // Pump may append to this list. The descriptors belong to the client and live as long as it does.
  virtual std::vector<int> descriptors() const { return {}; }

 protected:
  using ChatCallback = std::function<void(const Result<ChatResponse>&)>;
  virtual void StartChat(const ChatRequest& /*request*/, ChatCallback callback) {
    callback(NotImplemented());
  }

 private:
  // The newer methods are not pure, so that an application's own subclass still compiles.
  static Status NotImplemented() {
    return Status::BadRequest("this subclass of Client does not implement the call");
  }
  template <class Value, class Start>
  Result<Value> Await(const Start& start) {
    std::optional<Result<Value>> result;
    start([&result](const Result<Value>& value) { result = value; });
    while (!result) Poll(std::chrono::seconds(1));
    return *std::move(result);
  }
};

}  // namespace homeport::router
