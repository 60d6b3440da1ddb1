// What a gateway answers, from bytes (wire.h).
#include <string>
#include <utility>

#include "core/messaging/model/conflict_codec.h"
#include "core/messaging/model/handles.h"
#include "core/messaging/model/operations.h"
#include "core/messaging/model/takeover_codec.h"
#include "router/wire/wire_parts.h"

namespace homeport::router {

using core::Code;
using core::Incarnation;
using core::MastershipEpoch;
using core::MessageId;
using core::Result;
using core::ShardId;
using core::Status;
using core::StreamId;
using core::Uin;

namespace {

Status ReadError(wire::Error::Reader from, ResponseBody* to) {
  const uint16_t code = from.getCode();
  if (code == static_cast<uint16_t>(Code::kOk) || code > static_cast<uint16_t>(core::kLastCode)) {
    return Status::BadRequest(fmt::format("the gateway returned an unknown code {}: {}", code,
                                          core::View(from.getMessage())));
  }
  Status status(static_cast<Code>(code), String(from.getMessage()));
  status.set_detail(from.getDetail());
  status.set_home(Incarnation(from.getHome()), MastershipEpoch{from.getTakeover(), from.getMove()});
  *to = std::move(status);
  return {};
}
HelloAnswer ReadHello(wire::Hello::Reader from) {
  HelloAnswer hello;
  hello.cluster = String(from.getCluster());
  hello.region = String(from.getRegion());
  hello.incarnation = Incarnation(from.getIncarnation());
  hello.shards = from.getShards();
  hello.pid = from.getPid();
  hello.avoid = from.getAvoid();
  for (auto region : from.getRegions()) {
    hello.regions.push_back({String(region.getName()), Incarnation(region.getIncarnation()),
                             String(region.getGateway())});
    for (const auto node : region.getNodes()) hello.regions.back().nodes.push_back(String(node));
  }
  return hello;
}
RegionReport::Node ReadNode(wire::NodeStatus::Reader from) {
  RegionReport::Node node{from.getNumber(),      String(from.getZone()), String(from.getGateway()),
                          String(from.getApi()), String(from.getHttp()), from.getIsUp(),
                          from.getIsCaughtUp(),  from.getIsListed(),     from.getIsDrained(),
                          from.getLagEntries(),  from.getBusyPermille()};
  for (const uint16_t shard : from.getPrimaryOf()) node.primary_of.push_back(shard);
  return node;
}
core::Mark ReadMark(wire::Mark::Reader from) {
  return {{{from.getTakeover(), from.getMove()}, core::Version(from.getVersion())},
          MessageId(from.getMessage()),
          from.getGroupSeq()};
}
Status ReadNews(wire::Response::News::Reader from, ResponseBody* to) {
  NewsAnswer news{from.getHasNews(), from.getReplaced()};
  for (const auto table : from.getNewsTables()) news.records.push_back(String(table));
  *to = std::move(news);
  return {};
}

Status ReadSyncResult(wire::Response::Sync::Reader from, ResponseBody* to) {
  SyncResult result;
  result.snapshot = String(from.getNextSnapshot());
  result.more = from.getMore();
  if (from.hasAccount()) RETURN_IF_ERROR(ReadAccount(from.getAccount(), &result.account.emplace()));
  for (auto device : from.getDevices()) {
    result.devices.push_back(
        {core::DeviceNumber(device.getNumber()),
         {device.getInstall(), String(device.getName()), device.getRegisteredAtMs()},
         device.getSeenAtMs()});
  }
  for (auto lost : from.getLostNames()) {
    result.lost_names.push_back({String(lost.getName()), Uin(lost.getOwner())});
  }
  for (auto contact : from.getContacts()) {
    if (contact.getRelation() > static_cast<uint8_t>(core::Relation::kFriends)) {
      return Status::BadRequest("the response has a contact with an unknown relation");
    }
    result.contacts.push_back({Uin(contact.getPeer()), String(contact.getPeerName()),
                               static_cast<core::Relation>(contact.getRelation()),
                               String(contact.getText()), contact.getBlocked(),
                               String(contact.getRemark()), contact.getChangedAtMs()});
  }
  for (auto conversation : from.getConversations()) {
    result.conversations.push_back(ReadConversation(conversation));
  }
  for (auto message : from.getMessages()) {
    RETURN_IF_ERROR(ReadMessage(message, &result.messages.emplace_back()));
  }
  for (auto one : from.getUndelivered()) result.undelivered.push_back(core::ReadUndelivered(one));
  for (auto membership : from.getMemberships()) {
    result.memberships.push_back(
        {Uin(membership.getGroup()), String(membership.getGroupName()), membership.getIsMember()});
  }
  *to = std::move(result);
  return {};
}
core::RecordsPage ReadRecords(wire::Response::Records::Reader from) {
  core::RecordsPage page;
  for (auto record : from.getChangedRecords()) {
    page.records.push_back({String(record.getKey()), record.getDeleted(), String(record.getValue()),
                            record.getChangedAtMs()});
  }
  page.snapshot = String(from.getRecordsSnapshot());
  page.more = from.getRecordsMore();
  return page;
}
Status ReadReport(wire::Status::Reader from, ResponseBody* to) {
  RegionReport report;
  report.region = String(from.getRegion());
  report.ready = from.getReady();
  report.pid = from.getPid();
  report.writes_refused = String(from.getWritesRefused());
  for (auto shard : from.getShards()) {
    RegionReport::Shard& one = report.shards.emplace_back();
    one.shard = ShardId(shard.getShard());
    one.ready = shard.getReady();
    one.why_not = String(shard.getWhyNot());
    one.epoch = shard.getEpoch();
    one.committed = shard.getCommitted();
    one.applied = shard.getApplied();
    one.commands_queued = shard.getCommandsQueued();
    one.intents_pending = shard.getIntentsPending();
    one.ids_through = shard.getIdsThrough();
  }
  for (auto stream : from.getStreams()) {
    RegionReport::Stream& one = report.streams.emplace_back();
    one.stream = StreamId::FromValue(stream.getStream());
    one.applied = stream.getApplied();
    one.committed = stream.getCommitted();
    one.heard_ms_ago = stream.getHeardMsAgo();
    one.applied_written_at_ms = stream.getAppliedWrittenAtMs();
    one.received = stream.getReceived();
    one.received_epoch = stream.getReceivedEpoch();
    one.received_by_others = stream.getReceivedByOthers();
    one.trimmed = stream.getTrimmed();
    one.begins_at = stream.getBeginsAt();
    one.held_nowhere = stream.getHeldNowhere();
  }
  for (auto away : from.getAway()) {
    report.away.push_back({Incarnation(away.getRegion()), StreamId::FromValue(away.getStream()),
                           away.getNeedsBootstrap()});
  }
  for (const auto bytes : from.getStates()) {
    auto state = core::DecodeRegionState(core::View(bytes));
    if (!state.has_value()) return Status::BadRequest("the response has a malformed admin command");
    report.states.push_back(std::move(*state));
  }
  for (const auto tail : from.getTails()) {
    report.tails.push_back(
        {StreamId::FromValue(tail.getStream()), tail.getReconciled(), tail.getCommitted()});
  }
  for (const auto problem : from.getProblems()) {
    report.problems.push_back(
        {String(problem.getCause()), String(problem.getDetail()), problem.getStopsWrites()});
  }
  for (const auto node : from.getNodes()) report.nodes.push_back(ReadNode(node));
  report.blocked_zone = String(from.getBlockedZone());
  if (from.hasTakeovers()) {
    auto takeovers = core::DecodeTakeovers(core::View(from.getTakeovers()));
    if (!takeovers.has_value())
      return Status::BadRequest("the response has a malformed list of failovers");
    report.takeovers = std::move(*takeovers);
  }
  *to = std::move(report);
  return {};
}
Status ReadJournal(wire::Response::Journal::Reader from, ResponseBody* to) {
  JournalPage page;
  for (const auto bytes : from.getJournalRecords()) {
    auto record = core::DecodeJournal(core::View(bytes));
    if (!record.has_value()) return Status::BadRequest("the journal record is malformed");
    page.records.push_back(std::move(*record));
  }
  page.more = from.getJournalMore();
  *to = std::move(page);
  return {};
}
core::RecordRead ReadRecordRead(wire::Response::Record::Reader from) {
  core::RecordRead read;
  if (from.getRecordFound()) {
    read.record = core::Record{String(from.getRecordValue()), from.getRecordChangedAtMs()};
  }
  read.version = ReadVersion(from.getRecordVersion());
  return read;
}

Status ReadConflicts(wire::Response::Conflicts::Reader from, ResponseBody* to) {
  ConflictsPage page;
  for (const auto bytes : from.getListedConflicts()) {
    auto conflict = core::DecodeListedConflict(core::View(bytes));
    if (!conflict.has_value()) return Status::BadRequest("the response has a malformed conflict");
    page.conflicts.push_back(std::move(*conflict));
  }
  if (from.getMoreConflicts()) {
    page.next = {ShardId(from.getNextShard()), String(from.getNextAfter())};
  }
  *to = std::move(page);
  return {};
}
Status ReadHandle(wire::Response::Handle::Reader from, ResponseBody* to) {
  HandleAnswer answer;
  answer.name = String(from.getHandleName());
  if (from.getHandleRow().size() > 0) {
    answer.handle = core::DecodeHandle(core::View(from.getHandleRow()));
    if (!answer.handle) return Status::BadRequest("the response has a malformed handle");
  }
  *to = std::move(answer);
  return {};
}
Status ReadHandles(capnp::Data::Reader from, ResponseBody* to) {
  auto owned = core::DecodeOwnedHandles(core::View(from));
  if (!owned) return Status::BadRequest("the response has a malformed list of handles");
  *to = std::move(*owned);
  return {};
}

Status ReadResolved(wire::Response::Resolved::Reader from, ResponseBody* to) {
  ResolvedAnswer answer;
  if (from.getFound()) RETURN_IF_ERROR(ReadAccount(from.getAccount(), &answer.account.emplace()));
  answer.bound = Uin(from.getBoundUin());
  *to = std::move(answer);
  return {};
}
Status ReadAccounts(wire::Response::Reader from, ResponseBody* to) {
  AccountsAnswer answer;
  answer.next = Uin(from.getListNext());
  for (auto account : from.getAccounts())
    RETURN_IF_ERROR(ReadAccount(account, &answer.accounts.emplace_back()));
  *to = std::move(answer);
  return {};
}
MembersAnswer ReadMembers(wire::Response::Reader from) {
  MembersAnswer answer;
  answer.next = Uin(from.getListNext());
  for (uint64_t member : from.getMembers()) answer.members.push_back(Uin(member));
  return answer;
}
DigestAnswer ReadDigest(wire::Response::Digest::Reader from) {
  DigestAnswer answer;
  for (auto table : from.getDigests()) {
    core::TableDigest& to = answer.tables.emplace_back();
    to.table = String(table.getTable());
    to.rows = table.getRows();
    to.digest = table.getDigest();
  }
  return answer;
}

Status ReadQueueGroups(wire::QueueGroups::Reader from, ResponseBody* to) {
  QueueGroups answer;
  answer.last_group = from.getLastGroup();
  answer.settled = from.getSettled();
  answer.looks_complete = from.getLooksComplete();
  answer.held_nowhere = from.getHeldNowhere();
  if (from.getLacking().size() > 3 * core::kGroupsPerRegionMax) {
    return Status::BadRequest(fmt::format("{} replicas are too many", from.getLacking().size()));
  }
  for (auto lack : from.getLacking()) {
    answer.lacking.push_back(
        {lack.getReplica(), lack.getSilent(), lack.getEntries(), lack.getBytes(), lack.getForMs()});
  }
  if (from.getGroups().size() > core::kGroupsPerRegionMax) {
    return Status::BadRequest(fmt::format("{} groups are too many", from.getGroups().size()));
  }
  for (auto group : from.getGroups()) {
    const uint32_t before = answer.groups.empty() ? 0 : answer.groups.back().id;
    QueueGroup& one = answer.groups.emplace_back();
    one.id = group.getId();
    one.draining = group.getDraining();
    one.why_not_retired = String(group.getWhyNotRetired());
    if (one.id <= before || one.id > core::kGroupNumberMax || group.getDisks().size() != 3) {
      return Status::BadRequest(fmt::format("no such group: {}", one.id));
    }
    for (unsigned slot = 0; slot < 3; ++slot) one.disks[slot] = group.getDisks()[slot];
    RETURN_IF_ERROR(ReadEndpoints(group.getEndpoints(), &one.endpoints));
  }
  *to = std::move(answer);
  return {};
}

Status ReadResponseBody(wire::Response::Reader from, ResponseBody* to) {
  switch (from.which()) {
    case wire::Response::ERROR:
      return ReadError(from.getError(), to);
    case wire::Response::HELLO:
      *to = ReadHello(from.getHello());
      return {};
    case wire::Response::UIN:
      *to = UinAnswer{Uin(from.getUin())};
      return {};
    case wire::Response::CHANGED:
      *to = ChangedAnswer{from.getChanged(), ReadVersion(from.getRecordAt())};
      return {};
    case wire::Response::WRITTEN:
      *to = WrittenAnswer{from.getWritten(), from.getProof()};
      return {};
    case wire::Response::JOURNAL:
      return ReadJournal(from.getJournal(), to);
    case wire::Response::CHAT:
      return ReadChat(from.getChat(), &to->emplace<ChatResponse>());
    case wire::Response::CONFLICTS:
      return ReadConflicts(from.getConflicts(), to);
    case wire::Response::RECORD:
      *to = ReadRecordRead(from.getRecord());
      return {};
    case wire::Response::HANDLE:
      return ReadHandle(from.getHandle(), to);
    case wire::Response::HANDLES:
      return ReadHandles(from.getHandles(), to);
    case wire::Response::RELAY_ENTRIES:
      *to = RelayEntriesAnswer{String(from.getRelayEntries().getRelayRecord()),
                               String(from.getRelayEntries().getRelayBody())};
      return {};
    case wire::Response::RESOLVED:
      return ReadResolved(from.getResolved(), to);
    case wire::Response::SENT:
      *to = SentAnswer{MessageId(from.getSent())};
      return {};
    case wire::Response::SEQUENCED: {
      SequencedAnswer answer;
      if (from.getSequenced().getIsSequenced()) {
        answer.group_seq = from.getSequenced().getGroupSeq();
      }
      *to = answer;
      return {};
    }
    case wire::Response::ACCOUNTS:
      return ReadAccounts(from, to);
    case wire::Response::MEMBERS:
      *to = ReadMembers(from);
      return {};
    case wire::Response::SYNC:
      return ReadSyncResult(from.getSync(), to);
    case wire::Response::STATUS:
      return ReadReport(from.getStatus(), to);
    case wire::Response::DIGEST:
      *to = ReadDigest(from.getDigest());
      return {};
    case wire::Response::DEVICE:
      *to = DeviceAnswer{core::DeviceNumber(from.getDevice())};
      return {};
    case wire::Response::RECORDS:
      *to = ReadRecords(from.getRecords());
      return {};
    case wire::Response::NEWS:
      return ReadNews(from.getNews(), to);
    case wire::Response::QUEUE_GROUPS:
      return ReadQueueGroups(from.getQueueGroups(), to);
    case wire::Response::GROUP_ORDER:
      *to = GroupOrderResult{from.getGroupOrder().getOrderedGroup(),
                             from.getGroupOrder().getGroupChanged()};
      return {};
  }
  return Status::BadRequest(fmt::format("no such response: {}", static_cast<int>(from.which())));
}

}  // namespace

Result<Response> DecodeResponse(std::string_view bytes) {
  Response response;
  Status status = core::Decode<wire::Response>(bytes, [&](wire::Response::Reader root) -> Status {
    response.number = root.getNumber();
    RETURN_IF_ERROR(CheckVersion(root.getVersion()));
    response.blocked.number = root.getBlocks();
    if (root.getBlocked().size() > core::kRegionsMax) {
      return Status::BadRequest("more regions are blocked than a cluster has");
    }
    for (const uint16_t region : root.getBlocked()) response.blocked.regions.emplace_back(region);
    return ReadResponseBody(root, &response.body);
  });
  if (!status.ok()) return status;
  return response;
}

Status ReadAccount(wire::Account::Reader from, AccountView* to) {
  RETURN_IF_ERROR(ReadKind(from.getKind(), &to->kind));
  to->uin = Uin(from.getUin());
  to->name = String(from.getName());
  to->home = Incarnation(from.getHome());
  to->epoch = MastershipEpoch{from.getTakeover(), from.getMove()};
  to->created_at_ms = from.getCreatedAtMs();
  to->members = from.getMembers();
  to->owner = Uin(from.getOwner());
  to->title = String(from.getTitle());
  to->closed = from.getClosed();
  to->adopted = !from.getMoving();
  for (auto field : from.getFields()) {
    to->fields.push_back({String(field.getName()), String(field.getValue())});
  }
  return {};
}

Status ReadMessage(wire::SyncMessage::Reader message, SyncedMessage* to) {
  SyncedMessage& out = *to;
  out.id = MessageId(message.getId());
  out.sender = Uin(message.getSender());
  out.sender_name = String(message.getSenderName());
  out.group = Uin(message.getGroup());
  out.group_name = String(message.getGroupName());
  out.group_seq = message.getGroupSeq();
  out.version = message.getVersion();
  out.epoch = {message.getTakeover(), message.getMove()};
  out.sent_at_ms = message.getSentAtMs();
  out.body = String(message.getBody());
  if (message.getEvent() > static_cast<uint8_t>(core::GroupEventKind::kOpened)) {
    return Status::BadRequest("the response has an event of an unknown kind");
  }
  out.event = {static_cast<core::GroupEventKind>(message.getEvent()), Uin(message.getSubject()),
               String(message.getText())};
  out.subject_name = String(message.getSubjectName());
  out.recalled = message.getRecalled();
  out.is_recall = message.getIsRecall();
  out.expired = message.getExpired();
  out.to = Uin(message.getTo());
  out.to_name = String(message.getToName());
  out.client_message = core::ClientMessageId(message.getClientMessageId());
  out.sender_epoch = {message.getSenderTakeover(), message.getSenderMove()};
  out.content_type = String(message.getContentType());
  out.revision = ReadVersion(message.getRevision());
  out.edited_at_ms = message.getEditedAtMs();
  out.is_edit = message.getIsEdit();
  return {};
}

ConversationView ReadConversation(wire::Conversation::Reader conversation) {
  ConversationView out;
  out.with = Uin(conversation.getWith());
  out.with_name = String(conversation.getWithName());
  out.conversation = {ReadMark(conversation.getRead()), ReadMark(conversation.getPeersRead()),
                      ReadMark(conversation.getPeersDelivered())};
  return out;
}

}  // namespace homeport::router
