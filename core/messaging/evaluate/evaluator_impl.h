// Evaluator::Impl: one evaluator's state and everything it does with a command or an intent.
//
// evaluator.cc: the life of an entry. evaluate_accounts.cc, evaluate_messages.cc,
// evaluate_groups.cc ...: commands, and what an intent does at its end, by area.
// evaluate_intents.cc: where an intent goes: taken here, forwarded or parked. evaluate_moves.cc:
// a user's way from home to home. evaluate_tail.cc: what a dead region still had.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/check.h"
#include "core/config/config.h"
#include "core/messaging/entries/draft.h"
#include "core/messaging/evaluate/chat_rules.h"
#include "core/messaging/evaluate/drafted_view.h"
#include "core/messaging/evaluate/evaluator.h"
#include "core/messaging/evaluate/roster.h"
#include "core/messaging/failover/conflicts.h"
#include "core/messaging/failover/missed.h"
#include "core/messaging/failover/surviving_sends.h"
#include "core/messaging/model/fingerprint.h"
#include "core/messaging/model/handles.h"
#include "core/messaging/model/keys.h"
#include "core/messaging/model/rows.h"
#include "core/messaging/query/records.h"
#include "core/planted.h"

namespace homeport::core {

// A row's first value. Names never get another one.
inline constexpr Version kFirst{1};
// A parked row's tombstone.
inline constexpr Version kUnparked{2};
// Where a remembered row was: below whatever its home may remember there again.
inline constexpr Version kForgotten{0};
// In a remembered row's key: what the owner itself sent. Else a message to oneself would look
// delivered.
inline constexpr Uin kSentByOwner{0};

// Where an intent came from; parked rows are kept under it.
struct Origin {
  StreamId source;
  Seq seq;
  uint32_t index = 0;
};

enum class Verdict { kHere, kForward, kPark };

inline CommandResult Refused(Status status) {
  CommandResult result;
  result.status = std::move(status);
  return result;
}

// kTooLarge for words that are longer than people need.
Status CheckLabel(std::string_view label, std::string_view what);

struct Evaluator::Impl {
  EvaluatorOptions options;
  DraftedView view;
  std::optional<Draft> draft;
  // Owners whose counters the open entry raised: one row each at its end.
  std::map<Uin, MastershipEpoch> counted;
  // Whose parked intents are taken now.
  std::optional<Uin> unparking;
  // Over all rows of a table once after a takeover, some in each entry.
  struct Pass {
    std::string from;
    bool again = false;  // some rows before it must be seen in another round
    bool done = false;
  };
  Pass inherited_owners;
  Pass owned_names;
  IdRange ids;
  // Where the next look at rows that may be too old begins.
  std::string old_remembered_from;
  std::string old_parked_from;
  // The group whose old messages go next. First its members are looked at, some in each entry.
  struct GroupTrim {
    Uin group;
    int64_t before_ms = 0;    // what came until then may go, for all who were looked at
    std::string next_member;  // key; empty: all were
  };
  std::optional<GroupTrim> group_trim;
  // Of the journal: the highest number known or drafted.
  uint64_t last_journal = 0;
  std::optional<SurvivingSends>
      surviving_sends;  // Built when a user who lost its home first sends.
  bool has_chat_format = false;
  bool has_noted_cuts = false;  // The feed knows that later events follow the failed regions' own.

  Impl(EvaluatorOptions o, const StoreView* store) : options(o), view(o, store) {}

  ShardId shard() const { return options.shard; }
  bool IsMine(Uin uin) const { return ShardOf(uin, options.shards) == options.shard; }

  // ---- drafting

  void Put(std::string_view key, const Stamp& stamp, std::string_view value) {
    view.Drafted(key, {stamp, false, value});
    draft->Put(key, stamp, value);
  }
  void Delete(std::string_view key, const Stamp& stamp) {
    view.Drafted(key, {stamp, true, {}});
    draft->Delete(key, stamp);
  }
  uint64_t NewId() {
    const uint64_t n = ++view.ids_through();
    const uint64_t counter = n * options.shards + shard().value();
    CHECK(counter < kIdCountersEnd, "ids of one incarnation never run out", n);
    draft->RaiseIdsThrough(n);
    return MakeId(options.self, counter);
  }
  // The owner's counters, to be changed: written with the entry.
  Counters& Count(Uin owner) {
    counted.try_emplace(owner, view.ResidenceOf(owner).at.epoch);
    return view.CountersOf(owner);
  }
  // Version of the owner's next change of its account table.
  Version NextAccountVersion(Uin owner) { return Version(++Count(owner).account); }
  std::string RememberedKeyOf(Uin owner, Uin sender, ClientMessageId id) const {
    return RememberedKey(shard(), owner, sender, id);
  }
  std::optional<Remembered> FindRemembered(const std::string& key) {
    const std::optional<Row> row = view.Find(key);
    if (!row.has_value() || row->deleted) return std::nullopt;
    if (HOMEPORT_PLANTED("memory-stays") &&
        row->stamp.epoch < view.ResidenceOf(OwnerOfKey(key)).at.epoch) {
      return std::nullopt;
    }
    return DecodeRemembered(row->value);
  }
  int64_t now_ms() const { return draft->now().count(); }
  // Returns the time up to which timestamps are certainly `period` old. Everything that expires
  // must use this instead of now_ms(), so that a clock that jumps deletes nothing.
  int64_t CutoffMs(WallMs period) const {
    const WallMs by_wall = draft->now() - period;
    return (options.clock ? std::min(by_wall, options.clock->Cutoff(period)) : by_wall).count();
  }

  // ---- commands

  // Of a command with an id that was executed already: its first answer.
  template <class One>
  CommandResult Run(const One& command) {
    if constexpr (KeyedCommand<One>) {
      if (IdempotencyKeyOf(command) != ClientMessageId()) {
        return RunOnce(AccountOf(command), OnceOf(command), FingerprintOf(command),
                       [&] { return (*this)(command); });
      }
    }
    return (*this)(command);
  }
  // The key under which the subject remembers a command. Many users act on one group, and each may
  // count from 1, so their keys are spread far apart (Fibonacci hashing).
  template <class One>
  static ClientMessageId OnceOf(const One& command) {
    constexpr uint64_t kSpread = 0x9e3779b97f4a7c15;
    const ClientMessageId key = IdempotencyKeyOf(command);
    if (ActsOnOwnAccount<One>()) return key;
    return ClientMessageId(key.value() + kSpread * ActorOf(command).value_or(Uin()).value());
  }
  CommandResult RunOnce(Uin owner, ClientMessageId once, uint32_t fingerprint,
                        const std::function<CommandResult()>& run);

  CommandResult operator()(const NewUin& command);
  CommandResult operator()(const ClaimName& command);
  CommandResult operator()(const CreateAccount& command);
  CommandResult operator()(const SendMessage& command);
  CommandResult operator()(const JoinGroup& command);
  CommandResult operator()(const LeaveGroup& command);
  CommandResult operator()(const RegisterDevice& command);
  CommandResult operator()(const RemoveDevice& command);
  CommandResult operator()(const Acknowledge& command);
  CommandResult operator()(const SetProfile& command);
  CommandResult operator()(const AskContact& command);
  CommandResult operator()(const DeleteContact& command);
  CommandResult operator()(const BlockContact& command);
  CommandResult operator()(const RemarkContact& command);
  CommandResult operator()(const RecallMessage& command);
  CommandResult operator()(const CreateGroup& command);
  CommandResult operator()(const RenameGroup& command);
  CommandResult operator()(const CloseGroup& command);
  CommandResult operator()(const AddMember& command);
  CommandResult operator()(const RemoveMember& command);
  CommandResult operator()(const TransferGroup& command);
  CommandResult operator()(const MarkRead& command);
  CommandResult operator()(const PutRecord& command);
  CommandResult operator()(const DeleteRecord& command);
  CommandResult operator()(const MoveHome& command);
  CommandResult operator()(const OrderRegion& command);
  CommandResult operator()(const WriteJournal& command);
  CommandResult operator()(const AllocateIds& command);
  CommandResult operator()(const ReserveHandle& command);
  CommandResult operator()(const TakeHandle& command);
  CommandResult operator()(const ReleaseHandle& command);
  CommandResult operator()(const ResolveConflict& command);
  // The commands of chat_rules.h.
  template <class One>
  CommandResult operator()(const One& command) {
    return Evaluate(*this, command);
  }

  CommandResult Create(AccountInfo account);

  Status CheckServed(Uin uin, AccountKind kind, std::string_view what);
  Status CheckReceiver(const SendMessage& command, const Residence& to);
  // At the next place of its sender's own inbox, for all its devices. Answers the place.
  Version PutSent(const Message& message, Uin to);
  // A message, or its recall, to the devices of who sent it.
  void SendBack(Intent intent);
  // Whom the user sent it to, when its own message comes back; 0: it is for the user.
  Uin SentTo(Uin user, const Message& message);

  // ---- moves

  std::optional<Position> NotReplayed(const AccountInfo& account) const;
  // An account that a dead region had says so no longer: it lives here. REQUIRES: it is served
  // here.
  void RecordHome(Uin uin, MastershipEpoch epoch);
  void SkipForgottenDevices(const AccountInfo& account);
  Adoption Adopt(Uin uin);

  // ---- handles

  // As names are compared; Fold() with a look at the rules.
  std::string Compared(std::string_view name) const;
  Result<std::string> Fold(std::string_view name) const;
  Status CheckPartition(Uin partition);
  // An account of its own from now on, if it is none yet. REQUIRES: CheckPartition().
  void BearPartition(Uin partition);
  void BearPartitionIfMine(Uin partition);
  std::optional<Handle> FindHandle(Uin partition, std::string_view folded) const;
  void PutHandle(Uin partition, std::string_view folded, const Handle& handle);
  OwnedHandles HandlesOf(Uin owner) const;
  void PutHandles(Uin owner, const OwnedHandles& owned);
  // Takes a name out of its owner's row, rules its claim out, and tells its partition.
  void GiveUp(Uin owner, const OwnedHandle& one, Uin heir);
  void TellPartition(HandleNews news);
  void TellOwner(HandleNews news, Uin owner);
  void LearnHandle(Uin to, const HandleNews& news);
  void Confirm(Uin partition, const HandleNews& news);
  void Free(Uin partition, const HandleNews& news);
  void AnswerAsk(Uin owner, const HandleNews& news);
  void Lose(Uin owner, const HandleNews& news);
  bool IsSure(const Handle& handle);
  bool IsHeldBack(const Handle& handle) const;
  void AskNewcomer(Uin partition, const Handle& before, const HandleNews& news);
  void Contend(Uin partition, Handle handle, const HandleNews& news);
  void AskOwner(Uin partition, const std::string& name, Handle handle);
  bool AskAboutClaims();  // true: there are more
  void AskAboutOwned();
  void GoOn(Pass* pass, Table table, const std::function<bool(const std::string& key)>& see);
  void ClaimAnew(Uin owner);
  void ServeInheritedOwners();

  // ---- what a dead region had beyond the cut (evaluate_tail.cc)

  Status ReconcileEntry(StreamId tail, std::string_view payload);
  void SendTo(Uin to, Intent intent) { SendTo(to, view.ResidenceOf(to).at, std::move(intent)); }
  void SendTo(Uin to, const HomeOf& at, Intent intent);
  void SendNews(Uin owner, TailNews news);
  void CopyRow(TailRow row, const Takeover& death, WallMs written_at);
  void LearnTail(Uin owner, const TailNews& news);
  void CreateFromTail(Uin owner, const TailRow& row, uint32_t takeover);
  void TakeDevice(Uin user, const TailRow& row, const TailNews& news);
  void SendFromTail(Uin sender, const Message& message, const TailNews& news);
  void LearnRow(Uin owner, const TailRow& row, const TailNews& news);
  Stamp LastChangeOf(const std::string& key) const;
  std::optional<Taken> FindTaken(Uin owner, const std::string& row) const;
  void NoteTaken(Uin owner, const std::string& row, const TakenNote& note);
  bool StandsAlready(Uin owner, const TailRow& row) const;
  Status TakeRow(Uin owner, const TailRow& row, MemberCause cause);
  Status TakeMember(Uin group, Uin user, bool joins, MemberCause cause);
  std::optional<GroupMessage> FindPosted(Uin group, uint64_t group_seq) const;
  uint64_t LastPostedBefore(Uin group, int64_t at_ms);
  void SendMissed(Uin group, Missed missed, const TailNews& news);
  Status TakeAccount(const TailRow& row);
  // The stamp of the owner's next change of that row, whose versions count its own changes.
  Stamp NextStamp(const std::string& key, Uin owner);
  void PutNext(std::string key, Uin owner, std::string value);
  void AddConflict(Uin owner, const TailRow& row, const TailNews& news);
  void DropConflict(Uin owner, const TailRow& row, const TailNews& news);
  void LearnRecall(Uin sender, const TailRow& row);
  void LearnExecuted(Uin owner, const TailRow& row);
  void LearnHalves(Uin user, Uin peer, const Contact& theirs);
  void LearnOwnClaim(Uin owner, const OwnedHandle& claimed, uint32_t takeover);
  void LearnOwnReleases(Uin owner, const TailRow& row);

  // ---- contacts

  std::optional<Contact> FindContact(Uin user, Uin peer) const;
  // As far as it is known here.
  bool Blocks(Uin user, Uin peer) const;
  Status CheckContact(Uin user, Uin peer);
  // `own`: the user blocks, or remarks, otherwise than before.
  void PutContact(Uin user, Uin peer, Contact contact, bool own = false);
  CommandResult ChangeContact(Uin user, Uin peer, std::string_view words,
                              const std::function<bool(Contact*, MastershipEpoch)>& change);
  void LearnContact(Uin user, const ContactChange& change);

  // ---- positions

  std::optional<Conversation> FindConversation(Uin user, Uin with) const;
  // False when it is new and the user has as many as may be.
  bool PutConversation(Uin user, Uin with, const Conversation& conversation, bool is_new);
  // What lies at `at` in the inbox of `user`, of the conversation with `with`; kBadRequest when it
  // is of another.
  Result<Mark> MarkAt(Uin user, Uin with, const Stamp& at) const;
  // What `with` had sent last before that place; 0 when that is long ago.
  MessageId LastReceivedBefore(Uin user, Uin with, Stamp at) const;
  void SendReceipt(Uin to, const Receipt& receipt);
  void LearnReceipt(Uin user, const Receipt& receipt);
  // Of a dead region that it served: the higher ones count.
  void LearnPositions(Uin user, Uin with, const Conversation& theirs);
  // Whether a sender would hear something new if a device had all up to `through`.
  bool IsAwaited(Uin user, const Stamp& through);
  // Senders hear what the user's devices have acknowledged: as much of it as one entry holds.
  void TellDelivered(Uin user);

  // ---- operators

  uint64_t NextJournalNumber();

  // ---- records

  Status CountRecord(Uin user, bool is_new, uint64_t bytes, RecordTable* table);
  // nullopt: it is deleted.
  CommandResult ChangeRecord(Uin user, std::string_view table, std::string_view key,
                             const std::optional<std::string>& value,
                             const std::optional<Stamp>& expects);

  // ---- groups

  Status CheckMember(Uin user);
  Status CheckOwner(Uin group, Uin by);
  Status AddTo(Uin group, Uin user, bool* changed, MemberCause cause = MemberCause::kCommand);
  Status CheckMayLeave(Uin group, Uin user);
  void RemoveFrom(Uin group, Uin user, MemberCause cause);
  AccountInfo FindGroup(Uin group) const;
  // With what people see of it changed.
  void PutChanged(AccountInfo account);
  void PostEvent(Uin group, Uin by, GroupEvent event);
  void FanOut(Uin group, uint64_t group_seq, std::vector<Target> targets);

  // ---- recall

  // REQUIRES: it was sent by `user`, and not taken back yet.
  // `recalled_in`: the user's epoch when it took the message back.
  void TakeBack(Uin user, ClientMessageId client_message, Remembered sent,
                MastershipEpoch recalled_in);
  std::optional<std::pair<Remembered, Stamp>> MarkRecalled(Uin owner, const Residence& residence,
                                                           const Message& message);
  // What lies there loses its body, if it is still kept, and the user's devices are told.
  void RecallItem(Uin user, const Stamp& place, int64_t at_ms, const Message& message, Uin to);
  void RecallFromInbox(Uin user, const Residence& residence, const Message& message);
  void RecallFromGroup(Uin group, const Residence& residence, const Intent& intent);

  // ---- devices and retention

  bool IsGone(const DevicePosition& device) const {
    return device.seen_at_ms < CutoffMs(options.messaging.device_gone_after);
  }
  bool ForgetGoneDevice(Uin user, Counters* counters);
  // The least that a device which is not gone has acknowledged; nullopt: there is none.
  std::optional<Stamp> LeastAcknowledged(const Counters& counters) const;
  // When the first item came that such a device lacks, as far as it is known here. Of any user.
  std::optional<int64_t> LacksSince(Uin user) const;
  // These remove, or look at, at most `rows_max` rows, and answer how many. So many: call again.
  size_t TrimInbox(Uin user, size_t rows_max);
  size_t TrimGroup(Uin group, size_t rows_max);
  size_t SpareWhatMembersLack(GroupTrim* trim, size_t rows_max) const;
  // The places of the group's first messages, as long as they came until `before_ms`.
  std::vector<uint64_t> OldPlaces(Uin group, int64_t before_ms, size_t rows_max);
  // Of the next rows of a table those whose value is too old; then it begins again.
  std::vector<std::string> NextOld(Table table, std::string* from,
                                   const std::function<bool(std::string_view value)>& is_old) const;
  // Answers how many rows it removed.
  size_t ForgetOldMessages(WallMs keep);
  size_t DropOldParked(int64_t before_ms);
  bool RemoveOld();  // true: there is likely more

  // ---- intents

  Verdict Judge(Uin uin, const Residence& residence, MastershipEpoch behind, bool must_exist);
  void Take(const AddressedIntent& in, const Origin& origin);
  void TakeMessage(Uin to, MastershipEpoch behind, const Intent& intent, const Origin& origin);
  void TakeFanout(const AddressedIntent& in, const Origin& origin);
  // True for the first copy of it that comes in a roundabout way.
  bool IsFirstCopy(Uin user, const Residence& residence, const Intent& fanout);
  // `accepted`: nobody asks any more whether it may be sent there.
  void DeliverToUser(Uin user, const Residence& residence, const Message& message, bool accepted);
  void PostToGroup(Uin group, const Residence& residence, const Intent& post);
  void Park(Uin target, MastershipEpoch behind, const Intent& intent, const Origin& origin);
  void Unpark(Uin uin);
};

}  // namespace homeport::core
