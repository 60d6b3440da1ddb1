#include "router/tests/model/observer.h"

#include <gtest/gtest.h>

#include "core/messaging/failover/conflicts.h"
#include "core/messaging/model/keys.h"
#include "core/messaging/model/rows.h"

namespace homeport::router {

using core::Uin;
using model::Field;
using model::Id;

namespace {

model::Text TextIn(const std::string& body) {
  return std::strtoull(body.c_str(), nullptr, 10);
}

bool IsMessage(const core::SyncMessage& item) {
  return item.event.kind == core::GroupEventKind::kNone && !item.expired;
}

// Returns the number that a JSON object has as a string under this key, or 0.
uint64_t QuotedNumber(const std::string& json, const std::string& key) {
  const size_t at = json.find('"' + key + "\":\"");
  return at == std::string::npos ? 0 : TextIn(json.substr(at + key.size() + 4));
}

}  // namespace

template <class Answer>
std::optional<Answer> Observer::Read(Id account, const RequestBody& request) {
  const ResponseBody body = cluster_.Call(Uin(account), request, when_stuck_);
  if (std::holds_alternative<core::Status>(body)) return std::nullopt;
  if constexpr (std::is_constructible_v<ChatResponse, Answer>) {
    return std::get<Answer>(std::get<ChatResponse>(body));
  } else {
    return std::get<Answer>(body);
  }
}

bool Observer::Sync(Id user, Device* device) {
  for (bool more = true; more;) {
    const auto page = Read<SyncResult>(user, SyncRequest{Uin(user), device->token, 25});
    if (!page) return false;
    device->token = page->snapshot;
    more = page->more;
    for (const ContactView& one : page->contacts) device->blocks[one.peer.value()] = one.blocked;
    for (const core::Undelivered& one : page->undelivered) {
      model_.ReportUndelivered(one.client_message.value(), one.revision != core::Stamp());
    }
    for (const SyncedMessage& item : page->messages) {
      if (!IsMessage(item)) continue;
      const Id key = item.client_message.value();
      if (item.is_recall) {
        device->recalled.insert(key);
        continue;
      }
      if (!item.is_edit) ++device->deliveries[key];
      device->ever_seen.emplace(key, TextIn(item.body));
      if (item.revision < device->revisions[key] && !item.recalled) continue;
      device->revisions[key] = item.revision;
      device->messages[key] = TextIn(item.body);
    }
  }
  for (auto& [key, text] : device->messages) text = device->recalled.contains(key) ? 0 : text;
  return true;
}

model::Messages Observer::History(Id user, Id with) {
  model::Messages messages;
  HistoryPage page;
  do {
    page = Read<HistoryPage>(user, HistoryRequest{Uin(user), Uin(with), page.next, 25})
               .value_or(HistoryPage());
    for (const SyncedMessage& item : page.messages) {
      if (IsMessage(item)) messages[item.client_message.value()] = TextIn(item.body);
    }
  } while (!page.next.empty());
  return messages;
}

void Observer::CheckGroups(Id user, const std::vector<Id>& groups) {
  const auto page = Read<GroupsPage>(user, GroupsRequest{Uin(user)});
  if (!page) return model_.CheckRead(user, {Field::kExists, user}, 0);
  for (const Id group : groups) {
    const auto listed = std::ranges::find(page->groups, Uin(group), &AccountView::uin);
    model_.CheckRead(user, {Field::kMember, group, user}, listed != page->groups.end());
    if (listed == page->groups.end()) continue;
    model_.CheckRead(user, {Field::kTitle, group}, TextIn(listed->title));
    model_.CheckRead(user, {Field::kOwner, group}, listed->owner.value());
    model_.CheckRead(user, {Field::kClosed, group}, listed->closed);
  }
}

void Observer::CheckOwnWrite(const model::Command& command) {
  if (command.verb >= model::Verb::kSend && command.verb <= model::Verb::kRecall) {
    model_.CheckOwnMessage(command.object, History(command.actor, command.target));
  } else if (command.verb >= model::Verb::kJoin && command.verb <= model::Verb::kClose) {
    CheckGroups(command.actor, {command.target});
  }
}

std::set<model::Cell> Observer::Conflicts() {
  const std::map<core::Table, Field> fields = {{core::Table::kAccount, Field::kTitle},
                                               {core::Table::kMember, Field::kMember},
                                               {core::Table::kContact, Field::kBlocks},
                                               {core::Table::kRecord, Field::kNote},
                                               {core::Table::kName, Field::kName}};
  std::set<model::Cell> cells;
  std::optional<core::ConflictPlace> next;
  replicator::World& world = cluster_.world();
  for (const core::ListedConflict& one :
       core::ListConflicts(world.rows(cluster_.LiveRegion()), world.shards(), {}, &next)) {
    const Field field = fields.at(core::TableOf(one.row));
    const bool is_pair = field == Field::kMember || field == Field::kBlocks;
    cells.insert({field, one.owner.value(), is_pair ? core::PeerOfKey(one.row).value() : 0});
  }
  return cells;
}

void Observer::CheckViews(Id user) {
  model::Messages all;
  const auto list = Read<ConversationsPage>(user, ConversationsRequest{Uin(user)}).value();
  for (const ListedConversation& one : list.conversations) {
    const SyncedMessage& last = one.last_message;
    if (last.group != Uin()) model_.CheckTitle(user, one.with.value(), TextIn(one.title));
    if (IsMessage(last))
      model_.CheckSeen(user, last.client_message.value(), TextIn(last.body), "the list");
    all.merge(History(user, one.with.value()));
  }
  model_.CheckSent(user, all);
  model_.CheckInbox(user, all, "history", /*is_device=*/false);
}

void Observer::CheckExport(Id user) {
  ExportPage page;
  do {
    page = Read<ExportPage>(user, ExportRequest{Uin(user), page.next}).value();
    for (const std::string& row : page.rows) {
      const model::Text text = QuotedNumber(row, "text");
      if (text != 0)
        model_.CheckSeen(user, QuotedNumber(row, "client_message_id"), text, "an export");
    }
  } while (!page.next.empty());
}

void Observer::CheckTyping(Id group) {
  const auto members = Read<MembersAnswer>(group, MembersRequest{Uin(group), {}}).value().members;
  for (const Uin user : members) Read<TypingNoted>(group, TypingRequest{user, Uin(group), true});
  for (const Uin user : members) {
    const Signals signals = Read<Signals>(group, SignalsRequest{user, Uin(group)}).value();
    for (const Signals::Typist& typist : signals.typing) {
      model_.CheckTyping(user.value(), typist.user.value());
    }
  }
}

void Observer::CheckFeed() {
  std::set<Id> created;
  FeedRequest request;
  request.lists_recipients = true;
  for (bool more = true; more;) {
    const FeedPage page = Read<FeedPage>(0, request).value();
    request.cursor = page.next;
    more = page.more;
    for (const FeedEvent& event : page.events) {
      if (event.type != core::FeedType::kMessageCreated || !event.message) continue;
      const Id key = event.message->client_message.value();
      EXPECT_TRUE(created.insert(key).second) << "the feed has a message twice: " << key;
      if (event.kind != core::AccountKind::kGroup) continue;
      std::set<Id> recipients;
      for (const Uin user : event.recipients.value()) recipients.insert(user.value());
      model_.CheckPush(key, TextIn(event.message->body), recipients);
    }
  }
  model_.CheckFeed(created);
}

void Observer::CheckAll(const std::vector<Id>& users, const std::vector<Id>& groups) {
  for (const Id user : users) SyncDevice(user);
  for (const Id user : users) {
    for (const auto& [key, text] : devices_[user].ever_seen)
      model_.CheckSeen(user, key, text, "a device");
    Device fresh;
    const bool exists = Sync(user, &fresh);
    model_.CheckRead(user, {Field::kExists, user}, exists);
    if (!exists) continue;
    for (const auto& [key, count] : fresh.deliveries) {
      EXPECT_EQ(count, 1) << "an inbox has a message twice: " << user << " " << key;
    }
    model_.CheckInbox(user, fresh.messages, "sync", /*is_device=*/false);
    model_.CheckInbox(user, devices_[user].messages, "a device", /*is_device=*/true);
    for (const Id peer : users)
      model_.CheckRead(user, {Field::kBlocks, user, peer}, fresh.blocks[peer]);
    const auto note = Read<core::RecordRead>(user, ReadRecordRequest{Uin(user), "notes", "note"});
    model_.CheckRead(user, {Field::kNote, user}, note->record ? TextIn(note->record->value) : 0);
    const uint64_t name = model_.Get({Field::kName, user});
    const auto named =
        Read<ResolvedAnswer>(user, ResolveRequest{{}, "user" + std::to_string(name)});
    model_.CheckName(name, named->account ? named->account->uin.value() : 0);
    CheckGroups(user, groups);
    CheckViews(user);
    CheckExport(user);
  }
  for (const Id group : groups) {
    const bool exists = Read<ResolvedAnswer>(group, ShowRequest{Uin(group)})->account.has_value();
    model_.CheckRead(0, {Field::kExists, group}, exists);
    CheckTyping(group);
  }
  CheckFeed();
}

}  // namespace homeport::router
