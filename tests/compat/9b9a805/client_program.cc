// An application written against the client library of release 9b9a805.
//
// Never edit this file. If it stops compiling or passing, the library has broken its users.
//
//   compat-client-program GATEWAY SECRET
//
// GATEWAY is the endpoint of region sh in a new cluster of the regions sh and hk. SECRET is the
// cluster's secret. The program prints one line for each part that passed, and exits with code 1
// at the first result that it does not expect.
#include <algorithm>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <exception>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/clock.h"
#include "core/ids.h"
#include "core/messaging/commands.h"
#include "core/messaging/handles.h"
#include "core/messaging/records.h"
#include "core/messaging/sync.h"
#include "core/status.h"
#include "core/time.h"
#include "router/client.h"
#include "router/id_source.h"
#include "router/new_account.h"
#include "router/seen_messages.h"
#include "router/session.h"
#include "router/views.h"

namespace {

namespace core = homeport::core;
namespace router = homeport::router;
using core::AccountKind;
using core::ClientMessageId;
using core::Code;
using core::Result;
using core::Uin;
using router::Client;
using std::chrono::milliseconds;
using std::chrono::seconds;

[[noreturn]] void Fail(const std::string& why, int line) {
  std::fprintf(stderr, "client_program.cc:%d: %s\n", line, why.c_str());
  std::fflush(nullptr);
  std::_Exit(1);
}

void Expect(bool condition, int line = __builtin_LINE()) {
  if (!condition) Fail("the expectation does not hold", line);
}

template <class T>
T Must(Result<T> result, int line = __builtin_LINE()) {
  if (!result.ok()) Fail(result.status().ToString(), line);
  return std::move(result).value();
}

template <class T>
T Present(std::optional<T> value, int line = __builtin_LINE()) {
  if (!value.has_value()) Fail("there is no value", line);
  return std::move(*value);
}

// Drives the client until `condition` holds, for at most a minute.
template <class Condition>
void Await(Client& client, const Condition& condition, int line = __builtin_LINE()) {
  const core::Instant deadline = core::SteadyNow() + seconds(60);
  while (!condition()) {
    if (core::SteadyNow() > deadline) Fail("the condition did not hold in time", line);
    client.Poll(milliseconds(10));
  }
}

router::SyncResult SyncAll(Client& client, Uin user) {
  return Must(client.Sync(user, "", core::SyncLimits{}, core::Duration::zero()));
}

router::SyncedMessage AwaitMessage(Client& client, Uin user, core::MessageId id) {
  std::optional<router::SyncedMessage> found;
  Await(client, [&] {
    for (const router::SyncedMessage& message : SyncAll(client, user).messages) {
      if (message.id == id) found = message;
    }
    return found.has_value();
  });
  return Present(found);
}

struct Users {
  Uin alice;  // Lives in sh.
  Uin bob;    // Lives in hk.
  Uin carol;  // Lives in sh.
};

Users UseAccounts(Client& client) {
  const router::AccountView alice = Must(client.Create(AccountKind::kUser, "alice", "sh"));
  const router::AccountView bob = Must(client.Create(AccountKind::kUser, "bob", "hk", "robert"));
  Expect(alice.name == "alice" && alice.home_region == "sh" && alice.created_at_ms > 0);
  Expect(core::BirthIncarnation(bob.uin) == bob.home && bob.epoch == core::MastershipEpoch{0, 0});

  Uin carol;
  client.CreateAsync(
      router::NewAccount{.kind = AccountKind::kUser, .name = "carol", .home_region = "sh"},
      [&](const Result<router::AccountView>& made) { carol = Must(made).uin; });
  Await(client, [&] { return carol != Uin(); });

  const core::Status taken = client.Create(AccountKind::kUser, "alice", "hk").status();
  Expect(taken.code() == Code::kTaken && core::CodeName(taken.code()) == "TAKEN");
  Expect(!taken.message().empty() && !core::IsNotNow(taken.code()));
  Expect(Present(Must(client.Find(AccountKind::kUser, "bob"))).uin == bob.uin);
  Expect(!Must(client.Find(AccountKind::kUser, "nobody")).has_value());
  Await(client, [&] { return Must(client.List(AccountKind::kUser, "sh")).size() == 3; });

  Expect(Must(client.Change(core::SetProfile{alice.uin, {{"city", "Shanghai"}}})));
  Await(client, [&] {
    return Present(Must(client.Show(alice.uin))).fields ==
           std::vector<core::ProfileField>{{.name = "city", .value = "Shanghai"}};
  });
  return {alice.uin, bob.uin, carol};
}

void UseMessages(Client& client, const Users& users) {
  const core::DeviceNumber phone = Must(client.RegisterDevice(users.bob, 42, "phone"));
  Expect(Must(client.RegisterDevice(users.bob, 42, "phone")) == phone);
  const core::SyncLimits limits{100, 1 << 16};
  const router::SyncResult before = Must(client.Sync(users.bob, "", limits, seconds(0), phone));
  Expect(before.devices.size() == 1 && before.devices[0].device.name == "phone" && !before.more);

  bool notified = false;
  client.AwaitNews(users.bob, phone, before.snapshot, seconds(60),
                   [&](const Result<router::NewsAnswer>& answer) { notified = Must(answer).news; });
  const ClientMessageId key = client.NewClientMessageId();
  const core::MessageId id = Must(client.Send(users.alice, key, users.bob, false, "hello"));
  Expect(Must(client.Send(users.alice, key, users.bob, false, "hello")) == id);
  Await(client, [&] { return notified; });

  const router::SyncedMessage message = AwaitMessage(client, users.bob, id);
  Expect(message.body == "hello" && message.sender == users.alice && message.group == Uin());
  Expect(message.client_message == key && message.with() == users.alice);
  const core::Stamp place{message.epoch, core::Version(message.version)};
  Expect(Must(client.Change(core::MarkRead{users.bob, users.alice, place})));
  Expect(Must(client.Change(core::RecallMessage{.user = users.alice, .client_message = key})));
  Await(client, [&] { return AwaitMessage(client, users.bob, id).body.empty(); });

  std::set<core::MessageId> sent;
  for (int i = 0; i < 10; ++i) {
    client.SendAsync(users.alice, client.NewClientMessageId(), users.bob, false, "one of ten",
                     [&](const Result<core::MessageId>& result) { sent.insert(Must(result)); });
  }
  Await(client, [&] { return client.in_flight() == 0; });
  Expect(sent.size() == 10);

  const std::string too_long(core::kBodyBytesMax + 1, 'x');
  Expect(client.Send(users.alice, ClientMessageId(7), users.bob, false, too_long).status().code() ==
         Code::kTooLarge);
  Expect(Must(client.Change(core::RemoveDevice{users.bob, phone})));
}

void UseContacts(Client& client, const Users& users) {
  const auto contact_of = [&](Uin user) {
    const std::vector<router::ContactView> contacts = SyncAll(client, user).contacts;
    return contacts.empty() ? router::ContactView() : contacts.front();
  };
  Expect(Must(client.Change(core::AskContact{users.alice, users.bob, "It is me."})));
  Await(client, [&] { return contact_of(users.bob).text == "It is me."; });
  Expect(Must(client.Change(core::AskContact{.user = users.bob, .peer = users.alice, .text = ""})));
  Await(client, [&] { return contact_of(users.alice).relation == core::Relation::kFriends; });

  bool changed = false;
  client.ChangeAsync(core::RemarkContact{users.alice, users.bob, "from work"},
                     [&](const Result<bool>& result) { changed = Must(result); });
  Await(client, [&] { return changed; });
  Expect(Must(client.Change(core::BlockContact{users.alice, users.bob})));
  const router::ContactView bob = contact_of(users.alice);
  Expect(bob.peer == users.bob && bob.remark == "from work" && bob.blocked);
  Expect(Must(client.Change(core::BlockContact{.user = users.alice,
                                               .peer = users.bob,
                                               .blocked = false,
                                               .once = client.NewClientMessageId()})));

  const core::ChangeCommand end = core::DeleteContact{users.alice, users.bob};
  Expect(core::SubjectOf(end) == users.alice);
  Expect(std::get<core::DeleteContact>(end).peer == users.bob && Must(client.Change(end)));
}

void UseGroups(Client& client, const Users& users) {
  const Uin room = Must(client.Create(AccountKind::kGroup, "room", "hk")).uin;
  Expect(Must(client.Join(room, users.alice)) && Must(client.Join(room, users.bob)));
  const ClientMessageId key = client.NewClientMessageId();
  const core::MessageId id = Must(client.Send(users.alice, key, room, true, "to all"));
  const uint64_t seq = Must(client.AwaitSequenced(room, users.alice, key));
  const router::SyncedMessage message = AwaitMessage(client, users.bob, id);
  Expect(message.group == room && message.group_seq == seq && message.body == "to all");
  Expect(Must(client.Leave(room, users.bob)) && !Must(client.Leave(room, users.bob)));

  const Uin team = Must(client.CreateGroup("team", "sh", users.alice, "The team")).uin;
  Expect(Must(client.Change(core::AddMember{team, users.alice, users.bob})));
  Expect(
      Must(client.Change(core::AddMember{.group = team, .by = users.alice, .user = users.carol})));
  Expect(Must(client.Change(core::RemoveMember{team, users.alice, users.carol})));
  Expect(Must(client.Change(core::RenameGroup{team, users.alice, "Our team"})));
  Expect(Must(client.Change(core::CloseGroup{.group = team, .by = users.alice})));
  Expect(Must(client.Change(core::TransferGroup{team, users.alice, users.bob})));
  Expect(client.Change(core::CloseGroup{team, users.alice, false}).status().code() ==
         Code::kRefused);
  Await(client, [&] {
    const router::AccountView shown = Present(Must(client.Show(team)));
    return shown.owner == users.bob && shown.title == "Our team" && shown.closed;
  });
  Expect(Must(client.Members(team)) == std::vector<Uin>{users.alice, users.bob});
}

void UseRecords(Client& client, const Users& users) {
  const router::RecordWritten first =
      Must(client.WriteRecord(core::PutRecord{users.alice, "drafts", "one", "first"}));
  const core::PutRecord conditional{.user = users.alice,
                                    .table = "drafts",
                                    .key = "one",
                                    .value = "second",
                                    .expects = first.version};
  const router::RecordWritten second = Must(client.WriteRecord(conditional));
  Expect(first.changed && second.changed && first.version < second.version);
  Expect(client.WriteRecord(conditional).status().code() == Code::kRefused);

  for (const router::ReadLevel level : {router::ReadLevel::kCritical, router::ReadLevel::kLatest}) {
    const core::RecordRead read =
        Must(client.ReadRecord(users.alice, "drafts", "one", level, second.version));
    Expect(Present(read.record).value == "second" && read.version == second.version);
  }
  const core::RecordsPage page = Must(client.SyncRecords(users.alice, "drafts", "", {}, {}));
  Expect(page.records.size() == 1 && page.records[0].key == "one");

  std::vector<std::string> tables;
  client.AwaitNews(users.alice, {}, SyncAll(client, users.alice).snapshot, seconds(60),
                   [&](const Result<router::NewsAnswer>& answer) { tables = Must(answer).records; },
                   {router::RecordsPlace{"drafts", ""}});
  Await(client, [&] { return client.in_flight() == 0 && !tables.empty(); });
  Expect(tables == std::vector<std::string>{"drafts"});

  Expect(Must(client.Change(
      core::DeleteRecord{users.alice, "drafts", "one", ClientMessageId(9), second.version})));
  const core::RecordsPage next =
      Must(client.SyncRecords(users.alice, "drafts", page.snapshot, {.items_max = 10}, {}));
  Expect(next.records.size() == 1 && next.records[0].deleted);
}

void UseHandles(Client& client, const Users& users) {
  Expect(client.ClaimHandle(users.alice, "robert").status().code() == Code::kTaken);
  Expect(Must(client.ClaimHandle(users.alice, "Alison")));
  Expect(Must(client.RenameHandle(users.alice, "Alison", "Alicia")));
  Expect(Must(client.TransferHandle(users.alice, "Alicia", users.carol)));
  const core::Handle handle = Present(Must(client.FindHandle("alicia", true)));
  Expect(handle.state == core::HandleState::kOwned && handle.owner == users.carol);
  const core::OwnedHandles owned = Must(client.HandlesOf(users.carol, true));
  Expect(owned.handles.size() == 1 && owned.handles[0].spelled == "Alicia");

  int responses = 0;
  client.ClaimHandleAsync(users.carol, "caroline", [&](const Result<bool>& claimed) {
    Expect(Must(claimed));
    ++responses;
  });
  client.FindHandleAsync("unclaimed", [&](const Result<std::optional<core::Handle>>& found) {
    Expect(!Must(found).has_value());
    ++responses;
  });
  client.HandlesOfAsync(users.alice, [&](const Result<core::OwnedHandles>& handles) {
    Expect(Must(handles).handles.empty());
    ++responses;
  });
  Await(client, [&] { return responses == 3; });
  Expect(Must(client.Change(core::ReleaseHandle{.user = users.carol, .name = "caroline"})));
}

core::Status UseIds(Client& client) {
  router::IdSource source;
  std::set<uint64_t> ids;
  for (int i = 0; i < 250; ++i) {
    if (const uint32_t count = source.Wants(core::SteadyNow())) {
      ASSIGN_OR_RETURN(const router::IdBlock block, client.AllocateIds("sh", count));
      source.Add(core::SteadyNow(), block);
    }
    ids.insert(Present(source.Next()));
  }
  Expect(ids.size() == 250);
  return core::Status::Ok();
}

core::Status UseSessions(Client& client, const Users& users) {
  std::vector<std::string> received;
  const auto on_page = [&](const router::SyncResult& page) {
    for (const router::SyncedMessage& message : page.messages) {
      if (message.sender == users.bob && message.group == Uin()) received.push_back(message.body);
    }
  };
  int accepted = 0;
  router::Session bob(
      &client,
      {.user = users.bob,
       .queued = {router::Outgoing{client.NewClientMessageId(), users.carol, false, "1"}},
       .on_sent = [&](const router::Outgoing& outgoing, const Result<core::MessageId>& id) {
         Expect(outgoing.to == users.carol && id.ok());
         ++accepted;
       }});
  Must(bob.Send(users.carol, false, "2"));
  router::Session carol(&client, {.user = users.carol, .on_page = on_page});
  Await(client, [&] {
    Expect(bob.Work(milliseconds(5)).ok() && carol.Work(milliseconds(5)).ok());
    return accepted == 2 && received.size() >= 2;
  });
  Expect(bob.queued().empty());

  router::Session resumed(&client, {.user = users.carol,
                                    .snapshot = carol.snapshot(),
                                    .seen = carol.seen(),
                                    .on_page = on_page});
  RETURN_IF_ERROR(resumed.Sync());
  Expect(received == std::vector<std::string>{"1", "2"});
  return {};
}

void UseOperatorCalls(Client& client, const Users& users) {
  const router::RegionReport hk = Must(client.ReportOf("hk"));
  Expect(hk.region == "hk" && hk.ready && hk.shards.size() == client.shards());
  Expect(!Must(client.DigestOf("sh", core::ShardId(0))).empty());
  Expect(Must(client.QueueGroupsOf("sh")).groups.size() == 1);
  Expect(Must(client.ConflictsOf("sh")).empty());

  const uint64_t number = Must(client.WriteJournal(
      "sh", core::JournalRecord{.id = 1, .kind = "migrate", .what = "carol", .by = "ann@ops1"}));
  Expect(std::ranges::any_of(Must(client.JournalOf("sh")), [&](const core::JournalRecord& record) {
    return record.number == number && record.what == "carol";
  }));

  Expect(Must(client.Change(core::MoveHome{users.carol, hk.incarnation})));
  Await(client, [&] { return Present(Must(client.Show(users.carol))).home_region == "hk"; });
  Must(client.Send(users.carol, client.NewClientMessageId(), users.alice, false, "from hk"));
}

void Run(const router::GatewayAddress& gateway, const std::string& secret) {
  const std::unique_ptr<Client> client =
      Must(Client::Connect({.gateways = {gateway},
                            .region = "sh",
                            .timeout = seconds(60),
                            .on_moved = [](const std::string&, const std::string&, Uin) {}}));
  Expect(client->regions().size() == 2 && client->shards() > 0);
  const Users users = UseAccounts(*client);
  std::puts("ok: accounts");
  UseMessages(*client, users);
  std::puts("ok: messages");
  UseContacts(*client, users);
  std::puts("ok: contacts");
  UseGroups(*client, users);
  std::puts("ok: groups");
  UseRecords(*client, users);
  std::puts("ok: records");
  UseHandles(*client, users);
  std::puts("ok: handles");
  Expect(UseIds(*client).ok());
  std::puts("ok: ids");
  Expect(UseSessions(*client, users).ok());
  std::puts("ok: sessions");

  router::ClientOptions options;
  options.gateways = {{"sh", {}, gateway.endpoint}};
  options.timeout = seconds(60);
  options.connect_timeout = seconds(30);
  options.homes_from_ids = false;
  options.operator_secret = secret;
  UseOperatorCalls(*Must(Client::Connect(options)), users);
  std::puts("ok: operator");
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 3) {
    std::fputs("usage: compat-client-program GATEWAY SECRET\n", stderr);
    return 2;
  }
  try {
    Run({.region = "sh", .incarnation = {}, .endpoint = argv[1]}, argv[2]);
  } catch (const std::exception& error) {
    std::fprintf(stderr, "compat-client-program: %s\n", error.what());
    return 1;
  }
  return 0;
}
