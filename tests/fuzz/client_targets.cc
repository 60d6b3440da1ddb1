// The client protocol: requests and responses of the router.
#include <algorithm>

#include "core/check.h"
#include "core/net/zmtp.h"
#include "daemon/bootstrap/snapshot_wire.h"
#include "router/wire/wire.h"
#include "tests/fuzz/target.h"

namespace homeport::fuzz {
namespace {

using namespace router;  // NOLINT: every message

void RunRequest(std::string_view bytes) {
  const DecodedRequest request = DecodeRequest(bytes);
  if (!request.status.ok()) return;
  CHECK(request.number.has_value(), "a good request has a number");
  const std::string encoded = EncodeRequest(*request.number, request.body);
  const DecodedRequest again = DecodeRequest(encoded);
  CHECK(again.status.ok(), "what we encode we decode", again.status);
  CHECK(EncodeRequest(*again.number, again.body) == encoded, "a request comes back as it was");
}

void RunResponse(std::string_view bytes) {
  const auto response = DecodeResponse(bytes);
  if (!response.ok()) return;
  const std::string encoded = EncodeResponse(response->number, response->body);
  const auto again = DecodeResponse(encoded);
  CHECK(again.ok(), "what we encode we decode", again.status());
  CHECK(EncodeResponse(again->number, again->body) == encoded, "a response comes back as it was");
}

std::vector<std::string> RequestSeeds() {
  core::SendMessage send{core::Uin(1), core::ClientMessageId(2), core::Uin(3), false, "hello"};
  std::vector<std::string> seeds;
  for (const RequestBody& body : std::vector<RequestBody>{
           HelloRequest{}, ResolveRequest{}, send, ShowRequest{}, ListRequest{}, MembersRequest{},
           SyncRequest{}, StatusRequest{}, DigestRequest{}, core::NewUin{}, core::ClaimName{},
           core::CreateAccount{}, core::JoinGroup{}, core::LeaveGroup{}, AwaitSequencedRequest{},
           AwaitNewsRequest{}, CancelRequest{}}) {
    seeds.push_back(EncodeRequest(7, body));
  }
  seeds.push_back(EncodeRequest(7, QueueGroupsRequest{}));
  seeds.push_back(
      EncodeRequest(7, AddQueueGroupRequest{2, {"tcp://a:1", "tcp://b:1", "tcp://c:1"}}));
  seeds.push_back(EncodeRequest(7, DrainQueueGroupRequest{2}));
  seeds.push_back(EncodeRequest(7, core::ReserveHandle{{}, core::Uin(1), "harbour"}));
  seeds.push_back(EncodeRequest(7, FindHandleRequest{"harbour", true}));
  seeds.push_back(EncodeRequest(7, HandlesOfRequest{core::Uin(1), true}));
  seeds.push_back(EncodeRequest(7, core::AllocateIds{1000, core::ShardId(1)}));
  const core::Uin user(1);
  const core::ClientMessageId once(9);
  seeds.push_back(EncodeRequest(7, RecordsRequest{user, "drafts", "token", 1, 2, 3}));
  seeds.push_back(EncodeRequest(
      7,
      AwaitNewsRequest{user, core::DeviceNumber(2), "token", 3, {{"drafts", "token"}, {"x", ""}}}));
  for (const core::ChangeCommand& change : std::vector<core::ChangeCommand>{
           core::RegisterDevice{user, 2, "phone", once}, core::RemoveDevice{user, {}},
           core::SetProfile{user, {{"a", "b"}}, once}, core::AskContact{user, core::Uin(2), "hi"},
           core::BlockContact{user, core::Uin(2), true, once},
           core::RecallMessage{user, core::ClientMessageId(3)},
           core::CreateGroup{core::Uin(4), "g", user, "title"},
           core::AddMember{core::Uin(4), user, core::Uin(2), once},
           core::MarkRead{user, core::Uin(2), {{1, 2}, core::Version(3)}},
           core::PutRecord{user, "drafts", "key", "value", once},
           core::DeleteRecord{user, "drafts", "key", once}, core::TakeHandle{user, "harbour", 5},
           core::ReleaseHandle{user, "harbour", core::Uin(2), once}}) {
    seeds.push_back(EncodeRequest(7, change));
  }
  return seeds;
}

std::vector<std::string> ResponseSeeds() {
  AccountView account;
  account.name = "alice";
  HelloAnswer hello;
  hello.cluster = "c1";
  hello.region = "sh";
  hello.regions.resize(2);
  RegionReport report;
  report.shards.resize(2);
  report.streams.resize(2);
  report.writes_refused = "no lease";
  SyncResult page;
  page.account = account;
  page.devices.resize(1);
  page.contacts.resize(1);
  page.conversations.resize(1);
  page.messages.resize(2);
  page.messages[1].expired = true;
  page.snapshot = "token";
  core::RecordsPage records;
  records.records = {{"key", false, "value", 5}, {"other", true, "", 0}};
  records.snapshot = "token";
  std::vector<std::string> seeds;
  for (const ResponseBody& body : std::vector<ResponseBody>{
           core::Status::Overloaded(20, "later"),
           core::Status::Moved(core::Incarnation(2), {1, 2}, "moved"),
           hello,
           UinAnswer{},
           ChangedAnswer{true},
           ResolvedAnswer{account, core::Uin(4)},
           SentAnswer{},
           SequencedAnswer{9},
           AccountsAnswer{{account, account}},
           MembersAnswer{{core::Uin(1), core::Uin(2)}},
           SyncResult{},
           report,
           DigestAnswer{{{core::ShardId(1), "account", 3, 4}}},
           NewsAnswer{true, true, {"drafts"}},
           page,
           records,
           QueueGroups{{{2, true, {1, 2, 3}, {"tcp://a:1", "tcp://b:1", "tcp://c:1"}, "why"}},
                       3,
                       true,
                       true,
                       {{3, true, 10, 1000, 1500}},
                       0},
           GroupOrderResult{2, true},
           HandleAnswer{core::Handle{core::HandleState::kOwned, core::Uin(1), 2, "Harbour"}},
           core::OwnedHandles{{{"harbour", "Harbour", 2, 3}}, 1}}) {
    seeds.push_back(EncodeResponse(7, body));
  }
  return seeds;
}

// What comes out must not depend on the pieces in which it came.
void RunConnection(std::string_view bytes) {
  constexpr uint64_t kMessageBytesMax = 1000;
  core::ZmtpSession whole(kMessageBytesMax);
  const bool reserves = bytes.size() % 2 == 0;
  core::ZmtpSession pieces(kMessageBytesMax, core::ZmtpSession::kFramesMax, reserves);
  std::vector<core::ZmtpSession::Message> messages;
  std::vector<core::ZmtpSession::Message> again;
  std::string answer;
  std::string answer_again;
  const bool is_good = whole.Receive(bytes, &messages, &answer);
  bool is_good_again = true;
  const size_t size = 1 + bytes.size() % 7;
  for (size_t at = 0; at < bytes.size() && is_good_again; at += size) {
    is_good_again = pieces.Receive(bytes.substr(at, size), &again, &answer_again);
  }
  CHECK(is_good == is_good_again && answer == answer_again, "pieces mean nothing");
  CHECK(messages.size() == again.size(), "each message comes once", messages.size(), again.size());
  for (size_t i = 0; i < messages.size(); ++i) {
    CHECK(std::equal(messages[i].begin(), messages[i].end(), again[i].begin(), again[i].end(),
                     [](const auto& a, const auto& b) { return a.view() == b.view(); }),
          "each frame comes as it was");
  }
}

std::vector<std::string> ConnectionSeeds() {
  std::string hello(core::ZmtpSession::Greeting());
  hello += std::string(
      "\x04\x1c\x05READY\x0bSocket-Type\0\0\0\x06"
      "DEALER",
      30);
  const std::string ping(
      "\x04\x08\x04PING\0\x0a"
      "x",
      10);
  return {hello, hello + ping +
                     std::string("\x01\x01"
                                 "a\0\x02"
                                 "bc",
                                 7)};
}

// What a region that begins and the one that lends it a snapshot say to one another.
void RunSnapshotAsk(std::string_view bytes) {
  const auto ask = DecodeSnapshotAsk(bytes);
  if (!ask.ok()) return;
  const std::string encoded = EncodeSnapshotAsk(*ask);
  const auto again = DecodeSnapshotAsk(encoded);
  CHECK(again.ok(), "what we encode we decode", again.status());
  CHECK(EncodeSnapshotAsk(*again) == encoded, "a question comes back as it was");
}

void RunSnapshotAnswer(std::string_view bytes) {
  const auto answer = DecodeSnapshotAnswer(bytes);
  if (!answer.ok()) return;
  const std::string encoded = EncodeSnapshotAnswer(*answer);
  const auto again = DecodeSnapshotAnswer(encoded);
  CHECK(again.ok(), "what we encode we decode", again.status());
  CHECK(EncodeSnapshotAnswer(*again) == encoded, "an answer comes back as it was");
}

std::vector<std::string> SnapshotAskSeeds() {
  std::vector<std::string> seeds;
  for (const auto& what : std::vector<decltype(SnapshotAsk::what)>{
           MakeSnapshot{}, SnapshotRowsAfter{"key"}, SnapshotTaken{}}) {
    seeds.push_back(EncodeSnapshotAsk({1, 2, what}));
  }
  return seeds;
}

std::vector<std::string> SnapshotAnswerSeeds() {
  return {EncodeSnapshotAnswer({1, core::Status::Refused("there is none"), 0, "", 0, false}),
          EncodeSnapshotAnswer({2, {}, 100, "rows", 3, true})};
}

}  // namespace

std::vector<FuzzTarget> ClientTargets() {
  return {{"client_request", RunRequest, RequestSeeds},
          {"client_response", RunResponse, ResponseSeeds},
          {"client_connection", RunConnection, ConnectionSeeds},
          {"region_snapshot_ask", RunSnapshotAsk, SnapshotAskSeeds},
          {"region_snapshot_answer", RunSnapshotAnswer, SnapshotAnswerSeeds}};
}

}  // namespace homeport::fuzz
