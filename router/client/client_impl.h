// ClientImpl: Client over connections to all regions. Drives Calls with them and with time.
//
// client.cc: connecting and the turn of the loop. client_calls.cc: what each call of Client asks
// and makes of the answers. client_accounts.cc: how accounts are made.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "core/io/clock.h"
#include "router/client/calls.h"
#include "router/client/client.h"
#include "router/client/client_links.h"
#include "router/wire/account_ids.h"

namespace homeport::router {

// That region, and no other one.
inline Route Fixed(Incarnation region) {
  return {.kind = Route::Kind::kFixed, .region = region, .subject = {}, .hold_until = {}};
}
// That region, or another one while nobody is to be sent there.
inline Route Near(Incarnation region) {
  Route route = Fixed(region);
  route.kind = Route::Kind::kName;
  return route;
}
// Where `subject` is at home.
inline Route HomeOf(Uin subject) {
  return {.kind = Route::Kind::kHome, .region = {}, .subject = subject, .hold_until = {}};
}
// The nearest region that answers, or the one that it names.
inline Route AnyRegion() {
  return {};
}

class ClientImpl : public Client {
 public:
  // What Connect learned. `regions`: the one it connected to first.
  struct Connected {
    HelloAnswer hello;
    BlockedRegions blocked = {};
    std::vector<GatewayAddress> regions;
    std::unique_ptr<ClientLinks> links;  // to all of them
    uint64_t random = 0;                 // where its numbers begin
  };
  ClientImpl(ClientOptions options, Connected connected);

  ClientMessageId NewClientMessageId() override;
  // For what is sent again until it is answered: it is executed once.
  core::ChangeCommand Once(core::ChangeCommand command);
  Result<AccountView> Create(core::AccountKind kind, const std::string& name,
                             const std::string& home_region, const std::string& handle) override;
  Result<std::optional<AccountView>> Find(core::AccountKind kind, const std::string& name) override;
  Result<std::optional<AccountView>> Show(Uin uin) override;
  Result<std::vector<AccountView>> List(core::AccountKind kind, const std::string& region) override;
  Result<std::vector<Uin>> Members(Uin group) override;
  Result<MessageId> Send(Uin from, ClientMessageId id, Uin to, bool to_group,
                         std::string_view body) override;
  Result<uint64_t> AwaitSequenced(Uin group, Uin sender, ClientMessageId id) override;
  Result<bool> Join(Uin group, Uin user) override;
  Result<bool> Leave(Uin group, Uin user) override;
  Result<core::RecordsPage> SyncRecords(Uin user, const std::string& table,
                                        const std::string& snapshot, core::SyncLimits limits,
                                        core::Duration wait) override;
  Result<SyncResult> Sync(Uin user, const std::string& snapshot, core::SyncLimits limits,
                          core::Duration wait, core::DeviceNumber device) override;
  Result<core::RecordRead> ReadRecord(Uin user, const std::string& table, const std::string& key,
                                      ReadLevel level, core::Stamp at_least) override;
  Result<RecordWritten> WriteRecord(const core::ChangeCommand& command) override;
  Result<core::DeviceNumber> RegisterDevice(Uin user, uint64_t install,
                                            const std::string& name) override;
  Result<AccountView> CreateGroup(const std::string& name, const std::string& home_region,
                                  Uin owner, const std::string& title,
                                  const std::string& handle) override;
  Result<bool> Change(const core::ChangeCommand& command) override;
  Result<RegionReport> ReportOf(const std::string& region) override;
  Result<std::vector<core::TableDigest>> DigestOf(const std::string& region,
                                                  core::ShardId shard) override;
  Result<QueueGroups> QueueGroupsOf(const std::string& region) override;
  Result<GroupOrderResult> AddQueueGroup(const std::string& region, uint32_t group,
                                         const std::array<std::string, 3>& endpoints) override;
  Result<GroupOrderResult> DrainQueueGroup(const std::string& region, uint32_t group) override;
  Result<bool> OrderRegion(const std::string& at, const core::RegionState& order) override;
  Result<uint64_t> WriteJournal(const std::string& at, const core::JournalRecord& record) override;
  Result<std::vector<core::JournalRecord>> JournalOf(const std::string& at) override;
  Result<std::vector<core::ListedConflict>> ConflictsOf(const std::string& at) override;
  Result<bool> ClaimHandle(Uin owner, const std::string& name) override;
  Result<bool> RenameHandle(Uin owner, const std::string& from, const std::string& to) override;
  Result<bool> TransferHandle(Uin owner, const std::string& name, Uin heir) override;
  Result<std::optional<core::Handle>> FindHandle(const std::string& name, bool latest) override;
  Result<core::OwnedHandles> HandlesOf(Uin owner, bool latest) override;
  Result<IdBlock> AllocateIds(const std::string& region, uint32_t count) override;
  const std::vector<GatewayAddress>& regions() const override { return regions_; }
  uint16_t shards() const override { return shards_; }
  void SendAsync(Uin from, ClientMessageId id, Uin to, bool to_group, std::string_view body,
                 SentCallback callback) override;
  void ChangeAsync(const core::ChangeCommand& command, ChangedCallback callback) override;
  void CreateAsync(const NewAccount& account, CreatedCallback callback) override;
  void ClaimHandleAsync(Uin owner, const std::string& name, ChangedCallback callback) override;
  void FindHandleAsync(const std::string& name, HandleCallback callback) override;
  void HandlesOfAsync(Uin owner, HandlesCallback callback) override;
  void AwaitNews(Uin user, core::DeviceNumber device, const std::string& snapshot,
                 core::Duration wait, NewsCallback callback,
                 std::vector<RecordsPlace> records) override;
  void Poll(core::Duration wait) override;
  size_t in_flight() const override { return callbacks_.size() + later_.size(); }
  void SetToken(std::string token) override;
  Status Authorize(const std::string& at, const std::string& action, core::Role role) override;
  void SendMessageAsync(core::SendMessage message, SentCallback callback) override;
  void SyncAsync(Uin user, const std::string& snapshot, core::SyncLimits limits,
                 core::Duration wait, core::DeviceNumber device, SyncedCallback callback) override;
  Result<bool> EnableFormat(const std::string& at, uint32_t format) override;
  core::Duration Pump() override;
  std::vector<int> descriptors() const override { return links_->descriptors(); }

 private:
  void StartChat(const ChatRequest& request, ChatCallback callback) override;

  using Token = std::shared_ptr<const std::string>;
  // Runs `act` so that the calls it starts carry `token`. The steps of one operation keep the token
  // with which it began.
  template <class Act>
  void WithToken(const Token& token, const Act& act) {
    calls_.set_token(token);
    act();
    calls_.set_token(token_);
  }

  // ---- client.cc
  // Runs one call until it finishes, all others with it. An answer of another kind is kBadRequest.
  template <class Answer>
  Result<Answer> Ask(const Route& route, RequestBody body, core::Instant deadline);
  Result<ResponseBody> AskAny(const Route& route, RequestBody body, core::Instant deadline);
  // The same without waiting for it: `then` gets the answer, as a callback.
  template <class Answer>
  void Start(const Route& route, RequestBody body, core::Instant deadline,
             std::function<void(const Result<Answer>&)> then);
  // Runs `act` as a callback, after that time.
  void Later(core::Duration wait, std::function<void()> act) {
    later_.emplace(Now() + wait,
                   [this, token = calls_.token(), act = std::move(act)] { WithToken(token, act); });
  }
  size_t DoWhatIsDue();
  // One turn: sends, waits for up to `wait`, receives, calls back. Returns what was called back.
  size_t Turn(core::Duration wait);
  size_t CarryOut();
  // Connects to those that are new, and calls the others as they are called now.
  void Meet(const std::vector<GatewayAddress>& regions);

  // ---- client_calls.cc
  core::Instant Now() const { return links_->Now(); }
  core::Instant Deadline() const { return Now() + options_.timeout; }
  const GatewayAddress* FindRegion(Incarnation incarnation) const;
  Result<GatewayAddress> RegionNamed(const std::string& name) const;
  std::string RegionName(Incarnation incarnation) const;
  AccountView Named(AccountView account) const;
  Result<std::optional<AccountView>> ShowAt(const Route& route, Uin uin, core::Instant deadline);
  // The account of an answer; where it only tells the uin, as its birth region knows it.
  Result<std::optional<AccountView>> Completed(const ResolvedAnswer& answer,
                                               core::Instant deadline);
  // ---- client_accounts.cc
  struct Creation;
  using CreationPtr = std::shared_ptr<Creation>;
  Result<AccountView> Make(const NewAccount& account);
  void BeginCreation(const NewAccount& account, CreatedCallback callback);
  // Asks; the creation goes on with `then`, or has failed.
  template <class Answer>
  void Next(const CreationPtr& creation, const Route& route, RequestBody body,
            void (ClientImpl::*then)(const CreationPtr&, const Answer&));
  // Out of a block; nullopt: ask the region for one.
  std::optional<Uin> HeldUin(Incarnation region);
  void OnTriesKnown(const CreationPtr& creation, const ResolvedAnswer& tries);
  void OnFreshUin(const CreationPtr& creation, const UinAnswer& fresh);
  void OnFirstUin(const CreationPtr& creation, const UinAnswer& first);
  void OnFirstKnown(const CreationPtr& creation, const ResolvedAnswer& first);
  void LookUpName(const CreationPtr& creation);
  void OnNameKnown(const CreationPtr& creation, const ResolvedAnswer& known);
  void ReserveHandle(const CreationPtr& creation);
  void OnHandleReserved(const CreationPtr& creation, const WrittenAnswer& claim);
  void ClaimName(const CreationPtr& creation);
  void OnNameBound(const CreationPtr& creation, const UinAnswer& bound);
  void LookAtOther(const CreationPtr& creation, Uin other);
  void OnOtherKnown(const CreationPtr& creation, const ResolvedAnswer& known);
  void FinishOther(const CreationPtr& creation);
  void OnCreated(const CreationPtr& creation, const ChangedAnswer& created);
  void ShowCreated(const CreationPtr& creation);
  void OnCreatedKnown(const CreationPtr& creation, const ResolvedAnswer& known);
  Status NameTaken(const Creation& creation) const;
  static Status WithoutHandle(const Creation& creation, const Status& why);
  Incarnation NamePartition(const std::string& name) const;
  // ---- client_names.cc
  void ClaimUntil(core::Instant deadline, Uin owner, const std::string& name,
                  ChangedCallback callback);
  void TakeUntil(core::Instant deadline, Uin owner, const std::string& name,
                 const WrittenAnswer& claim, ChangedCallback callback);
  Result<std::string> Folded(const std::string& name);

  const ClientOptions options_;
  std::vector<GatewayAddress> regions_;  // never moves: callers look at it between calls
  std::vector<GatewayAddress> unmet_;    // heard of, and could not be connected to
  const uint16_t shards_;
  const std::unique_ptr<ClientLinks> links_;
  Calls calls_;
  CallsOutput output_;
  // Of SendAsync and AwaitNews; never iterated.
  std::unordered_map<CallId, std::function<void(const Result<ResponseBody>&)>> callbacks_;
  std::multimap<core::Instant, std::function<void()>> later_;
  struct HeldIds {
    explicit HeldIds(uint16_t shards) : ids(shards) {}
    AccountIds ids;
    core::Instant created_at;  // the last account there
  };
  std::map<Incarnation, HeldIds> held_ids_;
  std::optional<CallId> awaited_;  // of the blocking call that runs
  std::optional<Result<ResponseBody>> awaited_answer_;
  uint64_t next_client_message_;
  Token token_;
};

// The answer that was asked for, or why there is none.
template <class Answer>
Result<Answer> Expected(const Result<ResponseBody>& answer) {
  if (!answer.ok()) return answer.status();
  if (const auto* expected = std::get_if<Answer>(&*answer)) return *expected;
  return Status::BadRequest("the gateway's response does not match the request");
}

template <class Answer>
void ClientImpl::Start(const Route& route, RequestBody body, core::Instant deadline,
                       std::function<void(const Result<Answer>&)> then) {
  const CallId call = calls_.Start(Now(), route, std::move(body), deadline, &output_);
  callbacks_.emplace(call, [this, token = calls_.token(),
                            then = std::move(then)](const Result<ResponseBody>& answer) {
    WithToken(token, [&] { then(Expected<Answer>(answer)); });
  });
}

template <class Answer>
Result<Answer> ClientImpl::Ask(const Route& route, RequestBody body, core::Instant deadline) {
  Result<ResponseBody> answer = AskAny(route, std::move(body), deadline);
  if (!answer.ok()) return answer.status();
  if (auto* expected = std::get_if<Answer>(&*answer)) return std::move(*expected);
  return Status::BadRequest("the gateway's response does not match the request");
}

}  // namespace homeport::router
