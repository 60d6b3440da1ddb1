// An application that uses what release 7e245da added to the client library.
//
// Never edit this file. If it stops compiling or passing, the library has broken its users.
//
//   compat-client-program-7e245da GATEWAY CA TOKEN
//
// GATEWAY is an endpoint of region sh in a new cluster with TLS, CA is its ca.crt, and TOKEN is a
// service's. The program prints one line for each part that passed, and exits with code 1 at the
// first result that it does not expect.
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <string>
#include <utility>

#include "router/client/client.h"

namespace {

namespace core = homeport::core;
namespace router = homeport::router;
using core::Uin;
using router::Client;

[[noreturn]] void Fail(const std::string& why, int line) {
  std::fprintf(stderr, "client_program.cc:%d: %s\n", line, why.c_str());
  std::fflush(nullptr);
  std::_Exit(1);
}

void Expect(bool condition, int line = __builtin_LINE()) {
  if (!condition) Fail("the expectation does not hold", line);
}

template <class T>
T Must(core::Result<T> result, int line = __builtin_LINE()) {
  if (!result.ok()) Fail(result.status().ToString(), line);
  return std::move(result).value();
}

// Repeats a read until its response is as expected, for up to a minute.
template <class Request, class Predicate>
void Await(Client& client, const Request& request, Predicate holds, int line = __builtin_LINE()) {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::minutes(1);
  while (!holds(Must(client.Call(request), line))) {
    Expect(std::chrono::steady_clock::now() < deadline, line);
    client.Poll(std::chrono::milliseconds(20));
  }
}

void UseEdits(Client& client, Uin ann, Uin ben) {
  const core::ClientMessageId id = client.NewClientMessageId();
  Must(client.SendMessage(core::SendMessage{ann, id, ben, false, "draft", "text/markdown"}));
  Expect(Must(client.Change(core::EditMessage{ann, id, "final"})));
  Await(client, router::HistoryRequest{ben, ann, "", 10}, [](const router::HistoryPage& page) {
    return page.messages.size() == 1 && page.messages[0].body == "final" &&
           page.messages[0].content_type == "text/markdown";
  });
}

void UseViews(Client& client, Uin ann, Uin ben, Uin team) {
  const router::ConversationsPage list = Must(client.Call(router::ConversationsRequest{ben}));
  Expect(list.conversations.size() == 1 && list.conversations[0].unread == 1 &&
         list.conversations[0].last_message.sender_name == "ann" && list.next.empty());
  Await(client, router::GroupsRequest{ann}, [team](const router::GroupsPage& page) {
    return page.groups.size() == 1 && page.groups[0].uin == team;
  });
  Expect(!Must(client.Call(router::ExportRequest{ben})).rows.empty());
  Await(client, router::FeedRequest{"", router::kFeedEventsMax, 0},
        [](const router::FeedPage& page) { return !page.events.empty() && !page.next.empty(); });
}

void UseSignals(Client& client, Uin ann, Uin ben) {
  Expect(Must(client.Call(router::TypingRequest{ann, ben})).expires_in_ms > 0);
  const router::Signals signals = Must(client.Call(router::SignalsRequest{ben, ann}));
  Expect(signals.typing.size() == 1 && signals.typing[0].user == ann && !signals.state.empty());
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 4) return 2;
  router::ClientOptions options;
  options.gateways = {{.region = "sh", .incarnation = {}, .endpoint = argv[1]}};
  options.timeout = std::chrono::seconds(60);
  options.tls.ca = argv[2];
  options.token = argv[3];
  const auto client = Must(Client::Connect(options));
  client->SetToken(argv[3]);
  const Uin ann = Must(client->Create(core::AccountKind::kUser, "ann", "sh")).uin;
  const Uin ben = Must(client->Create(core::AccountKind::kUser, "ben", "sh")).uin;
  const Uin team = Must(client->CreateGroup("team", "sh", ann, "Team")).uin;
  std::puts("ok: tokens");
  UseEdits(*client, ann, ben);
  std::puts("ok: edits");
  UseViews(*client, ann, ben, team);
  std::puts("ok: views");
  UseSignals(*client, ann, ben);
  std::puts("ok: signals");
  Expect(Must(client->Change(core::DeleteGroup{team, ann})));
  Expect(Must(client->Change(core::DeleteUser{ben})));
  std::puts("ok: deletion");
  return 0;
}
