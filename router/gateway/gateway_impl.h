// Gateway::Impl: what the parts of the gateway have in common. Only they include this.
//
//   gateway.cc                   requests come in, answers go out, time passes
//   gateway_queue.cc             requests wait for their turn, or are shed
//   gateway_access.cc            who may ask, and the audit log
//   gateway_arrivals.cc          requests about who is moving here wait for that
//   gateway_commands.cc          what is written: checked, executed, answered when it is done
//   gateway_strangers.cc         what is for receivers not known here waits for a word about them
//   gateway_reads.cc             what is answered at once
//   gateway_polls.cc             what is held until there is something to tell
//   gateway_acknowledgements.cc  what devices have got, as their snapshots tell
//   gateway_orders.cc            what only operators may ask
//   gateway_chat.cc              conversations, signals, exports and the change feed
//
// A request goes to the Answer() for its kind, with all checks of that kind.
#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "core/messaging/values/commands.h"
#include "core/messaging/values/snapshot.h"
#include "router/access/authorizer.h"
#include "router/chat/chat_reads.h"
#include "router/chat/own_writes.h"
#include "router/directory/directory.h"
#include "router/directory/local_reads.h"
#include "router/directory/region_states.h"
#include "router/gateway/acknowledgements.h"
#include "router/gateway/admission.h"
#include "router/gateway/follow_journal.h"
#include "router/gateway/follower.h"
#include "router/gateway/gateway.h"
#include "router/gateway/region_report.h"
#include "router/overload/request_queue.h"
#include "router/requests/arrivals.h"
#include "router/requests/long_polls.h"
#include "router/requests/repeat_filter.h"
#include "router/requests/request_rates.h"
#include "router/requests/strangers.h"
#include "router/wire/account_ids.h"
#include "router/wire/wire.h"

namespace homeport::router {

// What is known of a command until it is done.
struct PendingCommand {
  RequestOrigin origin = {};
  // Which part of the result the client is told; nullptr: nobody waits for it.
  ResponseBody (*answer_of)(const core::CommandResult&) = nullptr;
  core::Instant since = {};
  bool orders_region = false;
  std::string claimed = {};  // of a ReserveHandle: whose name it is to be
  std::optional<core::Acknowledge> told = {};
  std::optional<core::MoveHome> follows = {};  // ordered by the follow policy
  bool sums_up_follows = false;
  core::Uin revokes = {};  // The user whose tokens it revokes.
  // If a user changes a group, the response waits until the user's home has the change.
  core::Uin actor = {};
  core::Uin group = {};
};

struct ArrivedRequest {
  RequestOrigin origin;
  DecodedRequest decoded;
  std::unique_ptr<core::Caller> caller = {};
  std::string client_address = {};  // As in Bearer. It is read only if there is a caller.
};

struct Gateway::Impl {
  using Origin = RequestOrigin;

  Impl(GatewayOptions o, const core::StoreView* s, const RegionView* r);

  // Of the call that runs.
  void Begin(core::Instant at, GatewayOutput* to);

  // ---- the queue
  void QueueOrStart(ArrivedRequest&& request, std::string_view bytes);
  void Start(ArrivedRequest&& request);
  uint64_t SenderOf(const ArrivedRequest& request, const Priority& priority) const;
  void Shed(const Origin& origin, RequestClass of);

  // ---- answers
  void Reply(const Origin& origin, const ResponseBody& body);
  // Reply to a read, once: it may be large or have cost much, and its repeats need no other.
  void ReplyOnce(const Origin& origin, const ResponseBody& body);
  // Reply to what waited.
  void Release(const Origin& origin, const ResponseBody& body);
  void ReleaseOnce(const Origin& origin, const ResponseBody& body);

  // ---- access
  // Sets `lease` and `may_read_bodies`. Returns false if it has refused the request.
  bool Authorize(const Origin& origin, const core::Caller* caller, const std::string& client,
                 DecodedRequest* request);
  // Returns kUnauthenticated if the token of a request that has waited is no longer valid.
  core::Status CheckLease(const Origin& origin, const std::optional<core::TokenLease>& held);
  // Hands out the request's audit record, if it has one. An empty outcome drops it.
  void FinishAudit(const Origin& origin, std::string outcome);

  // ---- arrivals
  bool IsArriving(core::Uin subject, core::MastershipEpoch known) const;
  void AnswerOrAwaitArrival(const Origin& origin, RequestBody request, core::MastershipEpoch known,
                            core::Instant deadline);
  void LookAtArrivals(core::Uin subject);
  void RefuseLateArrivals();

  // ---- commands
  void Answer(const Origin& origin, core::Command command);  // those that have no other Answer
  void Answer(const Origin& origin, core::ChangeCommand command);
  void Answer(const Origin& origin, core::NewUin command);
  void Answer(const Origin& origin, core::ReserveHandle command);
  // `came`: when it arrived; it may have been held since.
  void Submit(const Origin& origin, core::Command command, core::Instant came);
  core::Status CheckCommand(const core::Command& command,
                            std::optional<Admission::Stranger>* stranger);
  replicator::Ticket Execute(core::Command command, PendingCommand pending = {});
  void AskForIds();
  // His home may follow him to where he writes from.
  void Follow(core::Uin user, core::Incarnation from);
  void SumUpFollows();

  // ---- strangers
  // About whom a word is to come before a command of this sender is executed, if any; or why it is
  // refused.
  core::Result<std::optional<core::Uin>> AwaitedWord(
      core::Uin sender, const std::optional<Admission::Stranger>& receiver);
  void HoldForWord(const Origin& origin, core::Uin about, core::Uin sender, core::Command command,
                   core::Instant came);
  // A post to a group of another region by who is no member as far as is known here. It may have
  // overtaken the joining, so it waits a while for news of its sender.
  bool AwaitsJoining(const core::SendMessage& message) const;
  void LookAtJoining(core::Uin user);
  bool CanAskAbout(const Admission::Stranger& stranger) const;

  // ---- reads
  void Answer(const Origin& origin, const HelloRequest& request);
  void Answer(const Origin& origin, const ResolveRequest& request);
  void Answer(const Origin& origin, const ShowRequest& request);
  void Answer(const Origin& origin, const ListRequest& request);
  void Answer(const Origin& origin, const MembersRequest& request);
  void Answer(const Origin& origin, const ReadRecordRequest& request);
  void Answer(const Origin& origin, const FindHandleRequest& request);
  void Answer(const Origin& origin, const HandlesOfRequest& request);
  void Answer(const Origin& origin, const StatusRequest& request);
  void Answer(const Origin& origin, const QueueGroupsRequest& request);
  void Answer(const Origin& origin, const DigestRequest& request);
  RegionReport Report() const;

  // ---- polls
  void Answer(const Origin& origin, const SyncRequest& request);
  void Answer(const Origin& origin, const RecordsRequest& request);
  void Answer(const Origin& origin, const AwaitSequencedRequest& request);
  void Answer(const Origin& origin, AwaitNewsRequest request);
  void Answer(const Origin& origin, const CancelRequest& request);
  void Cancel(const Origin& origin);
  template <class Request>
  void AnswerOrHold(const Origin& origin, const Request& request, uint32_t wait_ms);
  // nullopt: nothing yet, wait on. Always an answer when this is the `last` try.
  std::optional<ResponseBody> Try(const SyncRequest& request, bool last);
  std::optional<ResponseBody> Try(const RecordsRequest& request, bool last);
  std::optional<ResponseBody> Try(const AwaitSequencedRequest& request, bool last);
  std::optional<ResponseBody> Try(const AwaitNewsRequest& request, bool last);
  core::Status ServesSync(const core::SyncHead& head);
  void ServePolls();

  // ---- chat
  void Answer(const Origin& origin, const ConversationsRequest& request);
  void Answer(const Origin& origin, const HistoryRequest& request);
  void Answer(const Origin& origin, const GroupsRequest& request);
  void Answer(const Origin& origin, const ExportRequest& request);
  void Answer(const Origin& origin, FeedRequest request);
  void Answer(const Origin& origin, const TypingRequest& request);
  void Answer(const Origin& origin, const SignalsRequest& request);
  template <class Request>
  std::optional<ResponseBody> TryIndexed(const Request& request, bool last);
  std::optional<ResponseBody> Try(const ConversationsRequest& request, bool last);
  std::optional<ResponseBody> Try(const HistoryRequest& request, bool last);
  std::optional<ResponseBody> Try(const FeedRequest& request, bool last);
  std::optional<ResponseBody> Try(const SignalsRequest& request, bool last);
  // Calls `answer` once the views show what the user has sent, as in OwnWrites::AwaitSent.
  void AfterOwnWrites(const Origin& origin, core::Uin user, core::Uin with,
                      std::function<void()> answer);
  // A device of this user has begun or ended a wait. It does nothing for 0.
  void NoteListener(core::Uin user);

  // ---- acknowledgements
  // `given`: as in Acknowledgements::Tell.
  void Acknowledge(const core::SyncHead& head, const core::Acknowledge& what,
                   const core::Stamp& given = {});
  void NoteAwaited(core::Uin user, const SyncResult& page);
  void TellWhatWaited();
  void TellShard(const core::Acknowledge& what);

  // ---- orders
  void Answer(const Origin& origin, const AddQueueGroupRequest& request);
  void Answer(const Origin& origin, const DrainQueueGroupRequest& request);
  void Answer(const Origin& origin, const JournalRequest& request);
  void Answer(const Origin& origin, const ConflictsRequest& request);
  void Answer(const Origin& origin, const RelayEntriesRequest& request);
  uint64_t TicketOf(const Origin& origin);

  const GatewayOptions options;
  const core::Incarnation self;
  const core::StoreView* store;
  const RegionView* region;
  RegionStates states;
  Directory directory;
  Authorizer authorizer;
  Admission admission;
  LocalReads reads;
  ChatReads chat{&options.config, store, &reads};
  SignalBoard signals;
  OwnWrites own_writes{&options.config, self, store,
                       [this](core::Incarnation other) { return admission.IsSilent(other); }};
  LongPolls polls;
  Arrivals arrivals;
  Strangers strangers;
  Acknowledgements acknowledgements;
  const core::SnapshotKey sealing_key;
  RequestRates rates;
  Follower follower;
  FollowJournal follow_journal;
  AccountIds account_ids;
  RepeatFilter repeats;
  std::optional<RequestQueue<ArrivedRequest>> queue;
  core::Instant stalled_until = core::Instant::min();
  RepeatFilter queued_reads{0, options.config.secret};  // Those that have not been cancelled.
  boost::unordered_flat_map<uint64_t, PendingCommand> commands;  // by ticket; never walked
  std::optional<replicator::Ticket> ids_asked;                   // a block of them
  std::map<replicator::Ticket, Origin> digests;
  std::map<replicator::Ticket, Origin> relay_reads;
  std::map<uint64_t, Origin> orders;           // by ticket
  std::map<Origin, core::AuditRecord> audits;  // Of requests that have no outcome yet.
  uint64_t next_ticket = 1;
  GatewayStats stats;

  // Of the call that runs.
  core::Instant now;
  core::Uin awaits_group;  // whose message the last read of an inbox stopped before
  GatewayOutput* out = nullptr;
  std::optional<core::TokenLease> lease;  // Of the request that is being answered.
  bool may_read_bodies = true;
  core::Instant start_by = core::Instant::max();
};

}  // namespace homeport::router
