// What a gateway answers, to bytes (wire.h).
#include <string>
#include <utility>

#include "core/messaging/model/conflict_codec.h"
#include "core/messaging/model/handles.h"
#include "core/messaging/model/operations.h"
#include "core/messaging/model/takeover_codec.h"
#include "router/wire/wire_parts.h"

namespace homeport::router {

using core::Data;
using core::Status;

namespace {

kj::StringPtr Text(const std::string& text) {
  return kj::StringPtr(text.c_str(), text.size());
}

void Fill(wire::Response::Builder to, const Status& from) {
  auto error = to.initError();
  error.setCode(static_cast<uint16_t>(from.code()));
  error.setMessage(Text(from.message()));
  error.setDetail(from.detail());
  error.setHome(from.home().value());
  error.setTakeover(from.epoch().takeover);
  error.setMove(from.epoch().move);
}
void Fill(wire::Response::Builder to, const HelloAnswer& from) {
  auto hello = to.initHello();
  hello.setCluster(Text(from.cluster));
  hello.setRegion(Text(from.region));
  hello.setIncarnation(from.incarnation.value());
  hello.setShards(from.shards);
  hello.setPid(from.pid);
  auto regions = hello.initRegions(from.regions.size());
  for (size_t i = 0; i < from.regions.size(); ++i) {
    regions[i].setName(Text(from.regions[i].region));
    regions[i].setIncarnation(from.regions[i].incarnation.value());
    regions[i].setGateway(Text(from.regions[i].endpoint));
    if (from.regions[i].nodes.empty()) continue;
    auto nodes = regions[i].initNodes(from.regions[i].nodes.size());
    for (size_t j = 0; j < nodes.size(); ++j) nodes.set(j, Text(from.regions[i].nodes[j]));
  }
  hello.setAvoid(from.avoid);
}
void FillNode(wire::NodeStatus::Builder to, const RegionReport::Node& from) {
  to.setNumber(from.number);
  to.setZone(Text(from.zone));
  to.setGateway(Text(from.gateway));
  to.setApi(Text(from.api));
  to.setHttp(Text(from.http));
  to.setIsUp(from.is_up);
  to.setIsCaughtUp(from.is_caught_up);
  to.setIsListed(from.is_listed);
  to.setIsDrained(from.is_drained);
  to.setLagEntries(from.lag_entries);
  to.setBusyPermille(from.busy_permille);
  to.setPrimaryOf(kj::arrayPtr(from.primary_of.data(), from.primary_of.size()));
}
void Fill(wire::Response::Builder to, const UinAnswer& from) {
  to.setUin(from.uin.value());
}
void Fill(wire::Response::Builder to, const ChangedAnswer& from) {
  to.setChanged(from.changed);
  if (from.version != core::Stamp()) FillVersion(from.version, to.initRecordAt());
}
void Fill(wire::Response::Builder to, const WrittenAnswer& from) {
  to.setWritten(from.number);
  to.setProof(from.proof);
}
void Fill(wire::Response::Builder to, const JournalPage& from) {
  auto journal = to.initJournal();
  auto records = journal.initJournalRecords(static_cast<unsigned>(from.records.size()));
  for (unsigned i = 0; i < records.size(); ++i) {
    records.set(i, Data(core::EncodeJournal(from.records[i])));
  }
  journal.setJournalMore(from.more);
}
void Fill(wire::Response::Builder to, const ConflictsPage& from) {
  auto page = to.initConflicts();
  auto listed = page.initListedConflicts(static_cast<unsigned>(from.conflicts.size()));
  for (unsigned i = 0; i < listed.size(); ++i) {
    listed.set(i, Data(core::EncodeListedConflict(from.conflicts[i])));
  }
  page.setMoreConflicts(from.next.has_value());
  if (!from.next) return;
  page.setNextShard(from.next->shard.value());
  page.setNextAfter(Data(from.next->key));
}
void Fill(wire::Response::Builder to, const core::RecordRead& from) {
  auto record = to.initRecord();
  record.setRecordFound(from.record.has_value());
  if (from.record) {
    record.setRecordValue(Data(from.record->value));
    record.setRecordChangedAtMs(from.record->changed_at_ms);
  }
  FillVersion(from.version, record.initRecordVersion());
}
void Fill(wire::Response::Builder to, const HandleAnswer& from) {
  auto handle = to.initHandle();
  handle.setHandleRow(Data(from.handle ? core::EncodeHandle(*from.handle) : std::string()));
  handle.setHandleName(Data(from.name));
}
void Fill(wire::Response::Builder to, const core::OwnedHandles& from) {
  to.setHandles(Data(core::EncodeOwnedHandles(from)));
}
void Fill(wire::Response::Builder to, const RelayEntriesAnswer& from) {
  auto entries = to.initRelayEntries();
  entries.setRelayRecord(Data(from.record));
  entries.setRelayBody(Data(from.body));
}
void Fill(wire::Response::Builder to, const ResolvedAnswer& from) {
  auto resolved = to.initResolved();
  resolved.setFound(from.account.has_value());
  if (from.account) FillAccount(resolved.initAccount(), *from.account);
  resolved.setBoundUin(from.bound.value());
}
void Fill(wire::Response::Builder to, const SentAnswer& from) {
  to.setSent(from.message.value());
}
void Fill(wire::Response::Builder to, const SequencedAnswer& from) {
  auto sequenced = to.initSequenced();
  sequenced.setIsSequenced(from.group_seq.has_value());
  sequenced.setGroupSeq(from.group_seq.value_or(0));
}
void Fill(wire::Response::Builder to, const AccountsAnswer& from) {
  to.setListNext(from.next.value());
  auto accounts = to.initAccounts(from.accounts.size());
  for (size_t i = 0; i < from.accounts.size(); ++i) FillAccount(accounts[i], from.accounts[i]);
}
void Fill(wire::Response::Builder to, const MembersAnswer& from) {
  to.setListNext(from.next.value());
  auto members = to.initMembers(from.members.size());
  for (size_t i = 0; i < from.members.size(); ++i) members.set(i, from.members[i].value());
}
void FillMark(wire::Mark::Builder to, const core::Mark& from) {
  to.setTakeover(from.at.epoch.takeover);
  to.setMove(from.at.epoch.move);
  to.setVersion(from.at.version.value());
  to.setMessage(from.message.value());
  to.setGroupSeq(from.group_seq);
}
void Fill(wire::Response::Builder to, const SyncResult& from) {
  auto sync = to.initSync();
  sync.setNextSnapshot(Data(from.snapshot));
  sync.setMore(from.more);
  if (from.account) {
    FillAccount(sync.initAccount(), *from.account);
    auto devices = sync.initDevices(from.devices.size());
    for (size_t i = 0; i < from.devices.size(); ++i) {
      const core::SyncDevice& device = from.devices[i];
      devices[i].setNumber(device.number.value());
      devices[i].setInstall(device.device.install);
      devices[i].setName(Data(device.device.name));
      devices[i].setRegisteredAtMs(device.device.registered_at_ms);
      devices[i].setSeenAtMs(device.seen_at_ms);
    }
    auto lost = sync.initLostNames(from.lost_names.size());
    for (size_t i = 0; i < from.lost_names.size(); ++i) {
      lost[i].setName(Data(from.lost_names[i].name));
      lost[i].setOwner(from.lost_names[i].owner.value());
    }
  }
  auto contacts = sync.initContacts(from.contacts.size());
  for (size_t i = 0; i < from.contacts.size(); ++i) {
    const ContactView& contact = from.contacts[i];
    contacts[i].setPeer(contact.peer.value());
    contacts[i].setPeerName(Data(contact.peer_name));
    contacts[i].setRelation(static_cast<uint8_t>(contact.relation));
    contacts[i].setText(Data(contact.text));
    contacts[i].setBlocked(contact.blocked);
    contacts[i].setRemark(Data(contact.remark));
    contacts[i].setChangedAtMs(contact.changed_at_ms);
  }
  auto conversations = sync.initConversations(from.conversations.size());
  for (size_t i = 0; i < from.conversations.size(); ++i) {
    FillConversation(conversations[i], from.conversations[i]);
  }
  auto messages = sync.initMessages(from.messages.size());
  for (size_t i = 0; i < from.messages.size(); ++i) {
    FillMessage(messages[i], from.messages[i]);
  }
  if (!from.undelivered.empty()) {
    auto notices = sync.initUndelivered(from.undelivered.size());
    for (unsigned i = 0; i < notices.size(); ++i)
      core::FillUndelivered(from.undelivered[i], notices[i]);
  }
  if (from.memberships.empty()) return;
  auto memberships = sync.initMemberships(from.memberships.size());
  for (size_t i = 0; i < from.memberships.size(); ++i) {
    memberships[i].setGroup(from.memberships[i].group.value());
    memberships[i].setGroupName(Data(from.memberships[i].group_name));
    memberships[i].setIsMember(from.memberships[i].is_member);
  }
}
void Fill(wire::Response::Builder to, const ChatResponse& from) {
  FillChat(to.initChat(), from);
}
void Fill(wire::Response::Builder to, const RegionReport& from) {
  auto status = to.initStatus();
  status.setRegion(Text(from.region));
  status.setReady(from.ready);
  status.setPid(from.pid);
  status.setWritesRefused(Text(from.writes_refused));
  auto problems = status.initProblems(static_cast<unsigned>(from.problems.size()));
  for (unsigned i = 0; i < problems.size(); ++i) {
    problems[i].setCause(Text(from.problems[i].cause));
    problems[i].setDetail(Text(from.problems[i].detail));
    problems[i].setStopsWrites(from.problems[i].stops_writes);
  }
  if (!from.nodes.empty()) {
    auto nodes = status.initNodes(static_cast<unsigned>(from.nodes.size()));
    for (unsigned i = 0; i < nodes.size(); ++i) FillNode(nodes[i], from.nodes[i]);
    status.setBlockedZone(Text(from.blocked_zone));
  }
  auto tails = status.initTails(static_cast<unsigned>(from.tails.size()));
  for (unsigned i = 0; i < tails.size(); ++i) {
    tails[i].setStream(from.tails[i].stream.value());
    tails[i].setReconciled(from.tails[i].reconciled);
    tails[i].setCommitted(from.tails[i].committed);
  }
  if (from.takeovers.count() > 0) status.setTakeovers(Data(core::EncodeTakeovers(from.takeovers)));
  auto shards = status.initShards(from.shards.size());
  for (size_t i = 0; i < from.shards.size(); ++i) {
    const RegionReport::Shard& shard = from.shards[i];
    shards[i].setShard(shard.shard.value());
    shards[i].setReady(shard.ready);
    shards[i].setWhyNot(Text(shard.why_not));
    shards[i].setEpoch(shard.epoch);
    shards[i].setCommitted(shard.committed);
    shards[i].setApplied(shard.applied);
    shards[i].setCommandsQueued(shard.commands_queued);
    shards[i].setIntentsPending(shard.intents_pending);
    shards[i].setIdsThrough(shard.ids_through);
  }
  auto streams = status.initStreams(from.streams.size());
  for (size_t i = 0; i < from.streams.size(); ++i) {
    const RegionReport::Stream& stream = from.streams[i];
    streams[i].setStream(stream.stream.value());
    streams[i].setApplied(stream.applied);
    streams[i].setCommitted(stream.committed);
    streams[i].setHeardMsAgo(stream.heard_ms_ago);
    streams[i].setAppliedWrittenAtMs(stream.applied_written_at_ms);
    streams[i].setReceived(stream.received);
    streams[i].setReceivedEpoch(stream.received_epoch);
    streams[i].setReceivedByOthers(stream.received_by_others);
    streams[i].setTrimmed(stream.trimmed);
    streams[i].setBeginsAt(stream.begins_at);
    streams[i].setHeldNowhere(stream.held_nowhere);
  }
  auto away = status.initAway(from.away.size());
  for (size_t i = 0; i < from.away.size(); ++i) {
    away[i].setRegion(from.away[i].region.value());
    away[i].setStream(from.away[i].stream.value());
    away[i].setNeedsBootstrap(from.away[i].needs_bootstrap);
  }
  auto states = status.initStates(from.states.size());
  for (size_t i = 0; i < from.states.size(); ++i) {
    states.set(i, Data(core::EncodeRegionState(from.states[i])));
  }
}
void Fill(wire::Response::Builder to, const DeviceAnswer& from) {
  to.setDevice(from.device.value());
}
void Fill(wire::Response::Builder to, const DigestAnswer& from) {
  auto digests = to.initDigest().initDigests(from.tables.size());
  for (size_t i = 0; i < from.tables.size(); ++i) {
    digests[i].setTable(Text(from.tables[i].table));
    digests[i].setRows(from.tables[i].rows);
    digests[i].setDigest(from.tables[i].digest);
  }
}
void Fill(wire::Response::Builder to, const NewsAnswer& from) {
  auto news = to.initNews();
  news.setHasNews(from.news);
  news.setReplaced(from.replaced);
  if (from.records.empty()) return;
  auto tables = news.initNewsTables(static_cast<unsigned>(from.records.size()));
  for (unsigned i = 0; i < tables.size(); ++i) tables.set(i, Data(from.records[i]));
}
void Fill(wire::Response::Builder to, const QueueGroups& from) {
  auto root = to.initQueueGroups();
  root.setLastGroup(from.last_group);
  root.setSettled(from.settled);
  root.setLooksComplete(from.looks_complete);
  root.setHeldNowhere(from.held_nowhere);
  auto lacking = root.initLacking(static_cast<unsigned>(from.lacking.size()));
  for (unsigned i = 0; i < lacking.size(); ++i) {
    lacking[i].setReplica(from.lacking[i].replica);
    lacking[i].setSilent(from.lacking[i].silent);
    lacking[i].setEntries(from.lacking[i].entries);
    lacking[i].setBytes(from.lacking[i].bytes);
    lacking[i].setForMs(from.lacking[i].for_ms);
  }
  auto groups = root.initGroups(static_cast<unsigned>(from.groups.size()));
  for (unsigned i = 0; i < groups.size(); ++i) {
    const QueueGroup& group = from.groups[i];
    groups[i].setId(group.id);
    groups[i].setDraining(group.draining);
    groups[i].setWhyNotRetired(Text(group.why_not_retired));
    auto disks = groups[i].initDisks(3);
    auto endpoints = groups[i].initEndpoints(3);
    for (unsigned slot = 0; slot < 3; ++slot) {
      disks.set(slot, group.disks[slot]);
      endpoints.set(slot, group.endpoints[slot].c_str());
    }
  }
}
void Fill(wire::Response::Builder to, const GroupOrderResult& from) {
  auto group = to.initGroupOrder();
  group.setOrderedGroup(from.group);
  group.setGroupChanged(from.changed);
}
void Fill(wire::Response::Builder to, const core::RecordsPage& from) {
  auto page = to.initRecords();
  auto records = page.initChangedRecords(from.records.size());
  for (size_t i = 0; i < from.records.size(); ++i) {
    records[i].setKey(Data(from.records[i].key));
    records[i].setDeleted(from.records[i].deleted);
    records[i].setValue(Data(from.records[i].value));
    records[i].setChangedAtMs(from.records[i].changed_at_ms);
  }
  page.setRecordsSnapshot(Data(from.snapshot));
  page.setRecordsMore(from.more);
}

}  // namespace

std::string EncodeResponse(uint64_t number, const ResponseBody& body,
                           const BlockedRegions& blocked) {
  return core::Encode<wire::Response>([&](wire::Response::Builder root) {
    root.setVersion(kClientVersion);
    root.setNumber(number);
    root.setBlocks(blocked.number);
    if (!blocked.regions.empty()) {
      auto regions = root.initBlocked(static_cast<unsigned>(blocked.regions.size()));
      for (unsigned i = 0; i < regions.size(); ++i) regions.set(i, blocked.regions[i].value());
    }
    std::visit([&](const auto& response) { Fill(root, response); }, body);
  });
}

void FillAccount(wire::Account::Builder to, const AccountView& from) {
  to.setUin(from.uin.value());
  to.setKind(static_cast<uint8_t>(from.kind));
  to.setName(Data(from.name));
  to.setHome(from.home.value());
  to.setTakeover(from.epoch.takeover);
  to.setMove(from.epoch.move);
  to.setCreatedAtMs(from.created_at_ms);
  to.setMembers(from.members);
  to.setOwner(from.owner.value());
  to.setTitle(Data(from.title));
  to.setClosed(from.closed);
  to.setMoving(!from.adopted);
  auto fields = to.initFields(from.fields.size());
  for (size_t i = 0; i < from.fields.size(); ++i) {
    fields[i].setName(Data(from.fields[i].name));
    fields[i].setValue(Data(from.fields[i].value));
  }
}

void FillMessage(wire::SyncMessage::Builder to, const SyncedMessage& message) {
  to.setId(message.id.value());
  to.setSender(message.sender.value());
  to.setSenderName(Data(message.sender_name));
  to.setGroup(message.group.value());
  to.setGroupName(Data(message.group_name));
  to.setGroupSeq(message.group_seq);
  to.setVersion(message.version);
  to.setTakeover(message.epoch.takeover);
  to.setMove(message.epoch.move);
  to.setSentAtMs(message.sent_at_ms);
  to.setBody(Data(message.body));
  to.setEvent(static_cast<uint8_t>(message.event.kind));
  to.setSubject(message.event.subject.value());
  to.setSubjectName(Data(message.subject_name));
  to.setText(Data(message.event.text));
  to.setRecalled(message.recalled);
  to.setIsRecall(message.is_recall);
  to.setExpired(message.expired);
  to.setTo(message.to.value());
  to.setToName(Data(message.to_name));
  to.setClientMessageId(message.client_message.value());
  to.setSenderTakeover(message.sender_epoch.takeover);
  to.setSenderMove(message.sender_epoch.move);
  if (!message.content_type.empty()) to.setContentType(Data(message.content_type));
  if (message.revision != core::Stamp()) FillVersion(message.revision, to.initRevision());
  to.setEditedAtMs(message.edited_at_ms);
  to.setIsEdit(message.is_edit);
}

void FillConversation(wire::Conversation::Builder to, const ConversationView& conversation) {
  to.setWith(conversation.with.value());
  to.setWithName(Data(conversation.with_name));
  FillMark(to.initRead(), conversation.conversation.read);
  FillMark(to.initPeersRead(), conversation.conversation.peers_read);
  FillMark(to.initPeersDelivered(), conversation.conversation.peers_delivered);
}

}  // namespace homeport::router
