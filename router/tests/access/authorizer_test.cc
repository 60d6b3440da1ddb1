// Who may send which request, and how credentials reach the region that decides it.
#include "router/access/authorizer.h"

#include <gtest/gtest.h>

#include <chrono>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "core/messaging/values/revocation.h"
#include "core/tokens/jwt.h"
#include "router/nodes/node_messages.h"
#include "router/tests/access/fake_tokens.h"
#include "router/tests/three_regions.h"
#include "router/wire/sealed_identity.h"

namespace homeport::router {
namespace {

using core::AccountKind;
using core::ChangeCommand;
using core::DeviceNumber;
using core::Role;
using core::Uin;

// Returns "ok", the reason under which a refusal is counted, or the name of another error.
std::string OutcomeOf(const core::Status& status) {
  if (status.ok()) return "ok";
  const std::optional<core::Refusal> refusal = core::RefusalOf(status);
  return std::string(refusal ? core::kRefusalNames.at(static_cast<size_t>(*refusal))
                             : core::CodeName(status.code()));
}

core::Caller WithoutCertificate() {
  return {"127.0.0.1:4000", std::nullopt};
}

core::Caller WithCertificate(Role role, bool may_read_bodies = false) {
  const std::string region = role >= Role::kService ? "" : "sh";
  return {"127.0.0.1:4000", core::PeerIdentity{"feed", region, role, "ann", may_read_bodies}};
}

core::ClusterConfig SecureConfig() {
  core::ClusterConfig config = ThreeRegionsConfig();
  config.secret = std::string(core::kSecretDigits, '1');
  config.security.tls = core::TlsMode::kRequire;
  config.security.auth.issuer = "issuer";
  config.security.auth.audience = "chat";
  config.security.auth.operator_tokens = true;
  return config;
}

GatewayOptions OptionsWith(const std::shared_ptr<FakeTokens>& tokens) {
  GatewayOptions options;
  options.tokens = tokens;
  return options;
}

// Alice and Bob are at home in sh. Alice owns the open group "club", of which Bob is no member.
class AuthorizerTest : public testing::Test {
 protected:
  AuthorizerTest() {
    Commit(core::CreateGroup{club_, "club", alice_, "Club"});
    Commit(core::ClaimName{AccountKind::kGroup, "club", club_});
  }

  void Commit(const core::Command& command) {
    const core::Status status = cluster_.world.Run(kSh, command).status;
    EXPECT_TRUE(status.ok()) << status;
    cluster_.world.Settle();
  }
  Uin NewUser(const std::string& name) {
    const Uin uin = cluster_.world.NewAccount(kSh, AccountKind::kUser, name);
    Commit(core::ClaimName{AccountKind::kUser, name, uin});
    return uin;
  }
  std::string OperatorToken(Role role, bool may_read_bodies = false) const {
    core::Claims claims;
    claims.subject = "ann";
    claims.operator_role = role;
    claims.may_read_bodies = may_read_bodies;
    return tokens_->Issue(claims);
  }
  std::string DeviceToken(const std::string& user, uint16_t device) const {
    core::Claims claims;
    claims.subject = user;
    claims.device = DeviceNumber(device);
    return tokens_->Issue(claims);
  }
  static SyncRequest SyncOf(Uin user, uint16_t device = 0, uint32_t wait_ms = 0) {
    return {user, "", 0, 0, wait_ms, DeviceNumber(device)};
  }
  core::SendMessage MessageFrom(Uin user) const { return core::Send(user, 1, bob_, "private"); }

  // ---- An Authorizer by itself, over the rows of sh.

  Authorizer NewAuthorizer() {
    return Authorizer(&config_, &cluster_.world.store(kSh), &directory_, tokens_.get());
  }
  Verdict VerdictOn(const RequestBody& request, const std::string& token,
                    const core::Caller& caller = WithoutCertificate(),
                    ClientPeer peer = ClientPeer(1)) {
    return NewAuthorizer().Check(cluster_.now, {peer, &caller, token}, request, true);
  }
  std::string Check(const RequestBody& request, const std::string& token,
                    const core::Caller& caller = WithoutCertificate(),
                    ClientPeer peer = ClientPeer(1)) {
    return OutcomeOf(VerdictOn(request, token, caller, peer).status);
  }

  // ---- The regions' gateways.

  // Sends the request from a new peer, and returns that peer.
  ClientPeer Begin(const RequestBody& request, const std::string& token, int region = kSh) {
    const ClientPeer peer(outcomes_.size() + 1);
    outcomes_[peer] = "held";
    const core::Caller caller = WithoutCertificate();
    GatewayOutput out;
    cluster_.gateway(region).Receive(cluster_.now, peer, &caller,
                                     EncodeRequest(1, request, {}, {}, token), &out);
    Finish(region, &out);
    return peer;
  }
  std::string Ask(const RequestBody& request, const std::string& token, int region = kSh) {
    const ClientPeer peer = Begin(request, token, region);
    return outcomes_.at(peer);
  }
  std::string Revoke(Uin user, uint16_t device = 0) {
    return Ask(ChangeCommand(core::RevokeTokens(user, DeviceNumber(device))),
               OperatorToken(Role::kOperator));
  }
  void Pass(std::chrono::seconds span) {
    tokens_->Pass(span);
    cluster_.now += span;
    GatewayOutput out;
    Finish(kSh, &out);
  }
  void Finish(int region, GatewayOutput* out) {
    cluster_.Execute(cluster_.now, region, out);
    cluster_.gateway(region).Tick(cluster_.now, out);
    for (const GatewayOutput::Reply& reply : out->replies) {
      const Response response = DecodeResponse(reply.bytes).value();
      const auto* status = std::get_if<core::Status>(&response.body);
      outcomes_[reply.peer] = OutcomeOf(status != nullptr ? *status : core::Status());
    }
    for (const GatewayOutput::Audit& audit : out->audits) audited_.push_back(audit.record);
  }

  const std::shared_ptr<FakeTokens> tokens_ = std::make_shared<FakeTokens>();
  core::ClusterConfig config_ = SecureConfig();  // A change affects only NewAuthorizer.
  ThreeRegions cluster_{OptionsWith(tokens_), config_};
  RegionStates states_{&config_, &cluster_.world.store(kSh)};
  Directory directory_{&config_, core::Incarnation(1), &cluster_.world.store(kSh), &states_};
  const Uin alice_ = NewUser("alice");
  const Uin bob_ = NewUser("bob");
  const Uin club_ = cluster_.world.NewUinAt(kSh);
  std::map<ClientPeer, std::string> outcomes_;
  std::vector<core::AuditRecord> audited_;
};

// ---- Every request, from every kind of sender.

// A set of senders has one bit for each kind.
constexpr unsigned kAnonymous = 1U << 0;
constexpr unsigned kAlice = 1U << 1;
constexpr unsigned kBob = 1U << 2;
constexpr unsigned kService = 1U << 3;
constexpr unsigned kViewer = 1U << 4;
constexpr unsigned kViewerOfBodies = 1U << 5;
constexpr unsigned kOperator = 1U << 6;
constexpr unsigned kAdmin = 1U << 7;
constexpr unsigned kGateway = 1U << 8;
constexpr unsigned kNode = 1U << 9;
constexpr unsigned kOtherProcess = 1U << 10;

constexpr unsigned kEverybody = ~0U;
constexpr unsigned kOperatorOrAdmin = kOperator | kAdmin;
constexpr unsigned kAllPeople = kViewer | kViewerOfBodies | kOperatorOrAdmin;
constexpr unsigned kMayCreate = kService | kAdmin;
constexpr unsigned kMayActAsAlice = kAlice | kService | kAdmin;
constexpr unsigned kMayReadAlicesData = kAlice | kService | kViewerOfBodies;
constexpr unsigned kMayLookUp = kAlice | kBob | kService | kAllPeople;

struct Permission {
  RequestBody request;
  unsigned senders = 0;
};

// Returns who may send each request about Alice or her group.
std::vector<Permission> PermissionsAbout(Uin alice, Uin bob, Uin club) {
  const core::ClientMessageId id(1);
  return {
      {HelloRequest{}, kEverybody},
      {CancelRequest{}, kEverybody},

      {core::NewUin{}, kMayCreate},
      {core::AllocateIds{}, kMayCreate},
      {core::ClaimName{AccountKind::kUser, "alice", alice}, kMayCreate},
      {core::CreateAccount{alice, AccountKind::kUser, "alice"}, kMayCreate},
      {ChangeCommand(core::CreateGroup{club, "club", alice, ""}), kMayCreate},

      {core::SendMessage{alice, id, bob, false, "text"}, kMayActAsAlice},
      {core::JoinGroup{club, alice}, kMayActAsAlice},
      {core::LeaveGroup{club, alice}, kMayActAsAlice},
      {core::ReserveHandle{Uin(), alice, "handle"}, kMayActAsAlice},
      {core::ReserveHandle{Uin(), club, "handle"}, kMayActAsAlice},
      {ChangeCommand(core::TakeHandle{alice, "handle"}), kMayActAsAlice},
      {ChangeCommand(core::TakeHandle{club, "handle"}), kMayActAsAlice},
      {ChangeCommand(core::ReleaseHandle{alice, "handle", bob}), kMayActAsAlice},
      {ChangeCommand(core::ReleaseHandle{club, "handle", bob}), kMayActAsAlice},
      {ChangeCommand(core::RegisterDevice{alice, 1, "phone"}), kMayActAsAlice},
      {ChangeCommand(core::RemoveDevice{alice, DeviceNumber(1)}), kMayActAsAlice},
      {ChangeCommand(core::SetProfile{alice, {}}), kMayActAsAlice},
      {ChangeCommand(core::AskContact{alice, bob, ""}), kMayActAsAlice},
      {ChangeCommand(core::DeleteContact{alice, bob}), kMayActAsAlice},
      {ChangeCommand(core::BlockContact{alice, bob}), kMayActAsAlice},
      {ChangeCommand(core::RemarkContact{alice, bob, ""}), kMayActAsAlice},
      {ChangeCommand(core::RecallMessage{alice, id}), kMayActAsAlice},
      {ChangeCommand(core::MarkRead{alice, bob, core::Stamp()}), kMayActAsAlice},
      {ChangeCommand(core::RenameGroup{club, alice, ""}), kMayActAsAlice},
      {ChangeCommand(core::CloseGroup{club, alice}), kMayActAsAlice},
      {ChangeCommand(core::AddMember{club, alice, bob}), kMayActAsAlice},
      {ChangeCommand(core::RemoveMember{club, alice, bob}), kMayActAsAlice},
      {ChangeCommand(core::TransferGroup{club, alice, bob}), kMayActAsAlice},
      {ChangeCommand(core::PutRecord{alice, "table", "key", "value"}), kMayActAsAlice},
      {ChangeCommand(core::DeleteRecord{alice, "table", "key"}), kMayActAsAlice},
      {ChangeCommand(core::RevokeTokens(alice)), kMayActAsAlice | kOperator},

      {SyncRequest{alice, ""}, kMayReadAlicesData},
      {AwaitNewsRequest{alice, DeviceNumber(), ""}, kMayReadAlicesData},
      {RecordsRequest{alice, "table", ""}, kMayReadAlicesData},
      {ReadRecordRequest{alice, "table", "key"}, kMayReadAlicesData},

      {ResolveRequest{AccountKind::kUser, "alice"}, kMayLookUp},
      {ShowRequest{alice}, kMayLookUp | kNode},
      {FindHandleRequest{"handle"}, kMayLookUp},
      {HandlesOfRequest{alice}, kMayLookUp},
      {MembersRequest{club, Uin()}, kAlice | kService | kAllPeople},
      {AwaitSequencedRequest{club, alice, id}, kAlice | kService | kAllPeople},
      {ListRequest{}, kService | kAllPeople},

      {StatusRequest{}, kAllPeople | kNode | kGateway},
      {QueueGroupsRequest{}, kAllPeople | kNode},
      {DigestRequest{}, kAllPeople},
      {ConflictsRequest{}, kAllPeople},
      {core::EnableFormat{}, kAdmin},
      {ConversationsRequest{alice}, kMayReadAlicesData},
      {HistoryRequest{alice, bob}, kMayReadAlicesData},
      {ExportRequest{alice}, kMayReadAlicesData},
      {GroupsRequest{alice}, kAlice | kService | kAllPeople},
      {SignalsRequest{alice, bob}, kAlice | kService | kAllPeople},
      {SignalsRequest{{}, bob}, kService | kAllPeople},
      {TypingRequest{alice, bob}, kMayActAsAlice},
      {FeedRequest{}, kService | kViewerOfBodies},
      {ChangeCommand(core::EditMessage{alice, id, ""}), kMayActAsAlice},
      {ChangeCommand(core::DeleteUser{alice}), kMayActAsAlice},
      {ChangeCommand(core::DeleteGroup{club, alice}), kMayActAsAlice},
      {ChangeCommand(core::DeleteGroup{club}), kMayCreate},
      {JournalRequest{}, kAllPeople},
      {JournalRequest{core::JournalPlace(), "drain a node", Role::kOperator}, kOperatorOrAdmin},
      {JournalRequest{core::JournalPlace(), "failover sh", Role::kAdmin}, kAdmin},
      {ChangeCommand(core::MoveHome{alice, core::Incarnation(2)}), kOperatorOrAdmin},
      {core::OrderRegion{}, kOperatorOrAdmin},
      {core::WriteJournal{}, kOperatorOrAdmin | kNode},
      {ChangeCommand(core::ResolveConflict{alice, "row"}), kAdmin},
      {AddQueueGroupRequest{2, {"tcp://a:1", "tcp://b:1", "tcp://c:1"}}, kAdmin},
      {DrainQueueGroupRequest{}, kAdmin},
      {RelayEntriesRequest{}, kNode},
  };
}

// Returns the indexes of the variant's alternatives that are not among `seen`.
template <class Variant>
std::vector<size_t> MissingAlternatives(const std::set<size_t>& seen) {
  std::vector<size_t> missing;
  for (size_t index = 0; index < std::variant_size_v<Variant>; ++index) {
    if (!seen.contains(index)) missing.push_back(index);
  }
  return missing;
}

TEST(PermissionsTest, TheTableHasEveryRequestAndEveryChange) {
  std::set<size_t> requests;
  std::set<size_t> changes;
  for (const Permission& permission : PermissionsAbout(Uin(1), Uin(2), Uin(3))) {
    requests.insert(permission.request.index());
    const auto* change = std::get_if<ChangeCommand>(&permission.request);
    if (change != nullptr) changes.insert(change->index());
  }
  const std::vector<size_t> none;
  EXPECT_EQ(MissingAlternatives<RequestBody>(requests), none) << "add it to PermissionsAbout";
  EXPECT_EQ(MissingAlternatives<ChangeCommand>(changes), none) << "add it to PermissionsAbout";
}

TEST_F(AuthorizerTest, EveryRequestIsAllowedToExactlyTheSendersInTheTable) {
  struct Sender {
    std::string name;
    unsigned kind;
    std::string token;
    core::Caller caller;
  };
  const core::Caller plain = WithoutCertificate();
  const std::string of_alice = tokens_->IssueToUser("alice");
  const std::string of_bob = tokens_->IssueToUser("bob");
  const std::vector<Sender> senders = {
      {"no credentials", kAnonymous, "", plain},
      {"alice", kAlice, of_alice, plain},
      {"alice by uin", kAlice, tokens_->IssueToUser(std::to_string(alice_.value())), plain},
      {"bob", kBob, of_bob, plain},
      // A process that passes a request on lends it no authority.
      {"alice through a gateway", kAlice, of_alice, WithCertificate(Role::kGateway)},
      {"bob through a node", kBob, of_bob, WithCertificate(Role::kNode)},
      {"a service's token", kService, tokens_->IssueToService("shop"), plain},
      {"a service's token named alice", kService, tokens_->IssueToService("alice"), plain},
      {"a viewer's token", kViewer, OperatorToken(Role::kViewer), plain},
      {"a token for bodies", kViewerOfBodies, OperatorToken(Role::kViewer, true), plain},
      {"an operator's token", kOperator, OperatorToken(Role::kOperator), plain},
      {"an admin's token", kAdmin, OperatorToken(Role::kAdmin), plain},
      {"a service's certificate", kService, "", WithCertificate(Role::kService)},
      {"a viewer's certificate", kViewer, "", WithCertificate(Role::kViewer)},
      {"a certificate for bodies", kViewerOfBodies, "", WithCertificate(Role::kViewer, true)},
      {"an operator's certificate", kOperator, "", WithCertificate(Role::kOperator)},
      {"an admin's certificate", kAdmin, "", WithCertificate(Role::kAdmin)},
      {"a gateway", kGateway, "", WithCertificate(Role::kGateway)},
      {"a node", kNode, "", WithCertificate(Role::kNode)},
      {"a replica", kOtherProcess, "", WithCertificate(Role::kReplica)},
      {"a coordinator", kOtherProcess, "", WithCertificate(Role::kCoordinator)},
      {"a writer", kOtherProcess, "", WithCertificate(Role::kWriter)},
      {"a reader", kOtherProcess, "", WithCertificate(Role::kReader)}};
  for (const Permission& permission : PermissionsAbout(alice_, bob_, club_)) {
    SCOPED_TRACE(DescribeRequest(permission.request, config_));
    for (const Sender& sender : senders) {
      const bool is_allowed = (permission.senders & sender.kind) != 0;
      const std::string refusal = sender.kind == kAnonymous ? "no_token" : "forbidden";
      const Verdict verdict = VerdictOn(permission.request, sender.token, sender.caller);
      EXPECT_EQ(OutcomeOf(verdict.status), is_allowed ? "ok" : refusal) << sender.name;
      EXPECT_TRUE(is_allowed || verdict.audit.has_value()) << sender.name << " is not recorded";
    }
    EXPECT_EQ(Check(permission.request, "made up", WithCertificate(Role::kNode)),
              std::string(permission.senders == kEverybody ? "ok" : "bad_token"));
  }
}

// ---- The subject of a token.

TEST_F(AuthorizerTest, TheConfiguredFormDecidesWhetherASubjectIsANameOrAUin) {
  const std::string by_name = tokens_->IssueToUser("alice");
  const std::string by_uin = tokens_->IssueToUser(std::to_string(alice_.value()));
  config_.security.auth.subject = core::SubjectForm::kName;
  EXPECT_EQ(Check(SyncOf(alice_), by_name), "ok");
  EXPECT_EQ(Check(SyncOf(alice_), by_uin), "forbidden");
  config_.security.auth.subject = core::SubjectForm::kUin;
  EXPECT_EQ(Check(SyncOf(alice_), by_name), "bad_token");
  EXPECT_EQ(Check(SyncOf(alice_), by_uin), "ok");
}

TEST_F(AuthorizerTest, AGroupIsNotTheSubjectOfAToken) {
  const MembersRequest members{club_, Uin()};
  EXPECT_EQ(Check(members, tokens_->IssueToUser(std::to_string(club_.value()))), "bad_token");
  EXPECT_EQ(Check(members, tokens_->IssueToUser("club")), "forbidden");
}

TEST_F(AuthorizerTest, ANameThatIsAnotherUsersUinIsNeitherCreatedNorAccepted) {
  const std::string name = std::to_string(alice_.value());
  const core::CreateAccount creation{cluster_.world.NewUinAt(kSh), AccountKind::kUser, name};
  EXPECT_EQ(Ask(creation, tokens_->IssueToService("shop")), "BAD_REQUEST");
  NewUser(name);  // It may be older than [auth].
  EXPECT_EQ(Check(SyncOf(alice_), tokens_->IssueToUser(name)), "bad_token");
}

TEST_F(AuthorizerTest, ANewUserIsAdmittedBeforeTheRowOfItsNameArrives) {
  const Uin carol = cluster_.world.NewAccount(kSh, AccountKind::kUser, "carol");
  const std::string token = tokens_->IssueToUser("carol");
  EXPECT_EQ(Check(SyncOf(carol), token), "ok");
  EXPECT_EQ(Check(SyncOf(alice_), token), "forbidden");
}

TEST_F(AuthorizerTest, ATokenForOneDeviceDoesNotSyncAnother) {
  const std::string token = DeviceToken("bob", 1);
  EXPECT_EQ(Check(SyncOf(bob_, 1), token), "ok");
  EXPECT_EQ(Check(SyncOf(bob_, 2), token), "forbidden");
}

TEST_F(AuthorizerTest, ADevicesTokenRemovesOnlyThatDevice) {
  const ChangeCommand removal = core::RemoveDevice{bob_, DeviceNumber(2)};
  EXPECT_EQ(Check(removal, DeviceToken("bob", 1)), "forbidden");
  EXPECT_EQ(Check(removal, DeviceToken("bob", 2)), "ok");
  EXPECT_EQ(Check(removal, tokens_->IssueToUser("bob")), "ok");
}

TEST_F(AuthorizerTest, ARemovedDevicesTokenCanOnlyFinishSigningOut) {
  const core::RegisterDevice phone{bob_, 11, "phone"};
  const core::RemoveDevice removal{bob_, DeviceNumber(1)};
  const std::string token = DeviceToken("bob", 1);
  Commit(phone);
  const core::TokenLease waiting =
      VerdictOn(SyncOf(bob_), token).lease.value_or(core::TokenLease{});
  EXPECT_EQ(OutcomeOf(NewAuthorizer().Recheck(waiting)), "ok");
  Commit(removal);
  EXPECT_EQ(OutcomeOf(NewAuthorizer().Recheck(waiting)), "revoked");
  EXPECT_EQ(Check(SyncOf(bob_), token), "revoked");
  EXPECT_EQ(Check(MessageFrom(bob_), token), "revoked");
  EXPECT_EQ(Check(ChangeCommand(phone), token), "revoked");
  EXPECT_EQ(Check(ChangeCommand(removal), token), "ok");
  EXPECT_EQ(Check(ChangeCommand(core::RevokeTokens(bob_, DeviceNumber(1))), token), "ok");
  EXPECT_EQ(Ask(SyncOf(bob_, 1), tokens_->IssueToUser("bob")), "BAD_REQUEST")
      << "a client whose token is not bound learns from this that it must register again";
}

TEST_F(AuthorizerTest, ADevicesTokenRegistersOnlyItsOwnInstall) {
  const auto registers = [&](uint16_t device, uint64_t install, int region = kSh) {
    return Ask(ChangeCommand(core::RegisterDevice{bob_, install, "renamed"}),
               DeviceToken("bob", device), region);
  };
  Commit(core::RegisterDevice{bob_, 11, "phone"});
  EXPECT_EQ(registers(1, 11), "ok");
  EXPECT_EQ(registers(1, 22), "forbidden");
  EXPECT_EQ(registers(2, 11), "forbidden");
  EXPECT_EQ(registers(3, 22), "forbidden");
  EXPECT_EQ(registers(2, 22), "ok") << "the token was issued in advance";
  EXPECT_EQ(registers(2, 33), "forbidden");
  EXPECT_EQ(registers(3, 33, kHk), "MOVED") << "a stale copy gives no final refusal";
}

TEST_F(AuthorizerTest, OnlyItsMembersSeeAClosedGroup) {
  const std::string token = tokens_->IssueToUser("bob");
  const std::vector<RequestBody> lookups = {
      ShowRequest{club_}, ResolveRequest{AccountKind::kGroup, "club"}, HandlesOfRequest{club_}};
  const MembersRequest members{club_, Uin()};
  for (const RequestBody& lookup : lookups) EXPECT_EQ(Check(lookup, token), "ok");
  EXPECT_EQ(Check(members, token), "forbidden");

  Commit(core::CloseGroup{club_, alice_});
  for (const RequestBody& lookup : lookups) EXPECT_EQ(Check(lookup, token), "forbidden");

  Commit(core::AddMember{club_, alice_, bob_});
  for (const RequestBody& lookup : lookups) EXPECT_EQ(Check(lookup, token), "ok");
  EXPECT_EQ(Check(members, token), "ok");

  Commit(core::RemoveMember{club_, alice_, bob_});
  for (const RequestBody& lookup : lookups) EXPECT_EQ(Check(lookup, token), "forbidden");
  EXPECT_EQ(Check(members, token), "forbidden");
}

// ---- Revocation and expiry.

TEST_F(AuthorizerTest, RevokingAUserRefusesOnlyThatUsersEarlierTokens) {
  const std::string of_bob = tokens_->IssueToUser("bob");
  const std::string of_device = DeviceToken("bob", 1);
  const std::string of_alice = tokens_->IssueToUser("alice");
  EXPECT_EQ(Ask(SyncOf(bob_), of_bob), "ok");
  ASSERT_EQ(Revoke(bob_), "ok");
  EXPECT_EQ(Ask(SyncOf(bob_), of_bob), "revoked");
  EXPECT_EQ(Ask(ShowRequest{alice_}, of_bob), "revoked");
  EXPECT_EQ(Ask(MessageFrom(bob_), of_device), "revoked");
  EXPECT_EQ(Ask(SyncOf(alice_), of_alice), "ok");
  Pass(std::chrono::minutes(2));
  EXPECT_EQ(Ask(SyncOf(bob_), tokens_->IssueToUser("bob")), "ok");
}

TEST_F(AuthorizerTest, RevokingADeviceLeavesTheUsersOtherDevices) {
  const std::string of_lost = DeviceToken("bob", 1);
  const std::string of_kept = DeviceToken("bob", 2);
  const std::string of_any = tokens_->IssueToUser("bob");
  ASSERT_EQ(Revoke(bob_, 1), "ok");
  EXPECT_EQ(Check(SyncOf(bob_, 1), of_lost), "revoked");
  EXPECT_EQ(Check(MessageFrom(bob_), of_lost), "revoked");
  EXPECT_EQ(Check(SyncOf(bob_, 1), of_any), "revoked");
  EXPECT_EQ(Check(SyncOf(bob_, 2), of_kept), "ok");
}

TEST_F(AuthorizerTest, ADevicesTokenRevokesOnlyThatDevice) {
  const std::string token = DeviceToken("bob", 1);
  EXPECT_EQ(Check(ChangeCommand(core::RevokeTokens(bob_, DeviceNumber(1))), token), "ok");
  EXPECT_EQ(Check(ChangeCommand(core::RevokeTokens(bob_, DeviceNumber(2))), token), "forbidden");
  EXPECT_EQ(Check(ChangeCommand(core::RevokeTokens(bob_)), token), "forbidden");
}

TEST_F(AuthorizerTest, ABlockedRegionStillRevokes) {
  Commit(core::OrderRegion{{core::Incarnation(1), core::RegionOrder::kBlock, true, 1}});
  Pass(std::chrono::seconds(1));
  const std::string token = tokens_->IssueToUser("bob");
  EXPECT_EQ(Ask(MessageFrom(bob_), token), "UNAVAILABLE");
  EXPECT_EQ(Revoke(bob_), "ok");
  EXPECT_EQ(Check(SyncOf(bob_), token), "revoked");
}

TEST_F(AuthorizerTest, ARestartedRegionServesNoRecordBeforeItKnowsAllRevocations) {
  const std::string token = tokens_->IssueToUser("bob");
  const ReadRecordRequest request{bob_, "table", "key", ReadLevel::kAny};
  cluster_.regions[kSh].not_ready.emplace_back(0);
  EXPECT_EQ(Ask(request, token), "UNAVAILABLE");
  cluster_.regions[kSh].not_ready.clear();
  EXPECT_EQ(Ask(request, token), "ok");
}

TEST_F(AuthorizerTest, ARevocationCannotBeBackdatedOrDeleted) {
  const std::string stolen = tokens_->IssueToUser("bob");
  ASSERT_EQ(Revoke(bob_), "ok");
  const std::string service = tokens_->IssueToService("shop");
  core::PutRecord backdated = core::RevokeTokens(bob_);
  backdated.value = "1";
  tokens_->Pass(std::chrono::minutes(-10));
  EXPECT_EQ(Ask(ChangeCommand(backdated), service), "ok");
  EXPECT_EQ(Ask(ChangeCommand(core::DeleteRecord{bob_, backdated.table, backdated.key}), service),
            "BAD_REQUEST");
  EXPECT_EQ(Ask(SyncOf(bob_), stolen), "revoked");
}

TEST_F(AuthorizerTest, ARevocationHoldsInEveryRegionAndAfterAMove) {
  const std::string token = tokens_->IssueToUser("bob");
  ASSERT_EQ(Revoke(bob_), "ok");
  Commit(core::MoveHome{bob_, cluster_.world.IncarnationOf(kHk)});
  Pass(std::chrono::minutes(2));
  EXPECT_EQ(Ask(SyncOf(bob_), token, kHk), "revoked");
  EXPECT_EQ(Ask(ShowRequest{alice_}, token, kCa), "revoked");
  EXPECT_EQ(Ask(SyncOf(bob_), tokens_->IssueToUser("bob"), kHk), "ok");
}

TEST_F(AuthorizerTest, ARevocationEndsTheUsersLongPollsAtOnce) {
  const std::string token = tokens_->IssueToUser("bob");
  AwaitNewsRequest watch{bob_, DeviceNumber(), "", 30'000};
  watch.watches_token = true;
  const std::vector<ClientPeer> polls = {
      Begin(SyncOf(bob_, 0, 30'000), token), Begin(watch, token),
      Begin(AwaitSequencedRequest{club_, bob_, core::ClientMessageId(1), 30'000}, token)};
  watch.user = alice_;
  const ClientPeer of_alice = Begin(watch, tokens_->IssueToUser("alice"));
  for (const ClientPeer poll : polls) EXPECT_EQ(outcomes_.at(poll), "held") << poll;
  ASSERT_EQ(Revoke(bob_), "ok");
  for (const ClientPeer poll : polls) EXPECT_EQ(outcomes_.at(poll), "revoked") << poll;
  EXPECT_EQ(outcomes_.at(of_alice), "held");
}

TEST_F(AuthorizerTest, ALongPollEndsWhenItsTokenExpires) {
  const std::string token = tokens_->IssueToUser("bob", std::chrono::seconds(10));
  const ClientPeer poll = Begin(SyncOf(bob_, 0, 30'000), token);
  Pass(std::chrono::seconds(9));
  EXPECT_EQ(outcomes_.at(poll), "held");
  Pass(std::chrono::seconds(2));
  EXPECT_EQ(outcomes_.at(poll), "expired");
}

// ---- Rates.

TEST_F(AuthorizerTest, EachUserHasARateByDefaultThatNobodyElseCanUseUp) {
  Authorizer authorizer = NewAuthorizer();
  const auto send_as_alice = [&](const std::string& token) {
    const Credentials credentials{ClientPeer(1), nullptr, token};
    return OutcomeOf(authorizer.Check(cluster_.now, credentials, MessageFrom(alice_), true).status);
  };
  const std::string of_alice = tokens_->IssueToUser("alice");
  const std::string of_bob = tokens_->IssueToUser("bob");
  const std::string of_service = tokens_->IssueToService("shop");
  const uint32_t burst = 2 * config_.security.auth.user_rate;
  for (uint32_t i = 0; i <= burst; ++i) {
    ASSERT_NE(send_as_alice(of_bob), "ok");
    ASSERT_EQ(send_as_alice(of_service), "ok");
  }
  for (uint32_t i = 0; i < burst; ++i) ASSERT_EQ(send_as_alice(of_alice), "ok") << i;
  EXPECT_EQ(send_as_alice(of_alice), "OVERLOADED");
  EXPECT_EQ(send_as_alice(tokens_->IssueToUser(std::to_string(alice_.value()))), "OVERLOADED");
  cluster_.now += std::chrono::seconds(1);
  EXPECT_EQ(send_as_alice(of_alice), "ok");
}

// ---- Operators.

TEST_F(AuthorizerTest, TheSecretGivesAuthorityOnlyUntilTlsIsRequiredOrItIsRetired) {
  const core::PeerId id = NewSealedId(core::SealingKeyOf(config_), SealedRole::kOperator, 1);
  const auto order = [&] {
    return Check(DrainQueueGroupRequest{}, "", WithoutCertificate(), ClientPeerOf(id).value());
  };
  EXPECT_EQ(order(), "no_token");
  config_.security.tls = core::TlsMode::kPrefer;
  EXPECT_EQ(order(), "ok");
  config_.security.accepted_secrets.push_back(config_.secret);
  config_.secret = std::string(core::kSecretDigits, '2');
  EXPECT_EQ(order(), "ok");
  config_.security.accepted_secrets.swap(config_.security.retired_secrets);
  EXPECT_EQ(order(), "no_token");
}

TEST_F(AuthorizerTest, WithoutAuthClientsNeedNoTokenButOperatorsNeedTheirRole) {
  config_.security.auth = core::AuthConfig();
  EXPECT_EQ(Check(SyncOf(alice_), ""), "ok");
  EXPECT_EQ(Check(SyncOf(alice_), "made up"), "ok");
  EXPECT_EQ(Check(core::OrderRegion{}, ""), "forbidden");
  EXPECT_EQ(Check(core::OrderRegion{}, "", WithCertificate(Role::kGateway)), "forbidden");
  EXPECT_EQ(Check(core::OrderRegion{}, "", WithCertificate(Role::kOperator)), "ok");
}

TEST_F(AuthorizerTest, OnlyAnAdminSyncsAsOneOfAUsersDevices) {
  EXPECT_EQ(Check(SyncOf(bob_), OperatorToken(Role::kOperator, true)), "ok");
  EXPECT_EQ(Check(SyncOf(bob_, 1), OperatorToken(Role::kOperator, true)), "forbidden");
  EXPECT_EQ(Check(SyncOf(bob_, 1), OperatorToken(Role::kAdmin, true)), "ok");
}

TEST_F(AuthorizerTest, AnAdminsCertificateWorksWithoutTheProvidersKeys) {
  Authorizer authorizer(&config_, &cluster_.world.store(kSh), &directory_, nullptr);
  const core::Caller admin = WithCertificate(Role::kAdmin);
  const JournalRequest failover{core::JournalPlace(), "failover hk", Role::kAdmin};
  const Verdict verdict = authorizer.Check(cluster_.now, {ClientPeer(1), &admin}, failover, true);
  EXPECT_EQ(OutcomeOf(verdict.status), "ok");
  ASSERT_TRUE(verdict.audit.has_value());
  EXPECT_EQ(verdict.audit->who, "admin ann");
  EXPECT_EQ(verdict.audit->what, "begin failover hk");
}

TEST_F(AuthorizerTest, OperatorActionsAndRefusalsAreRecordedWithoutTokensOrBodies) {
  EXPECT_EQ(Ask(MessageFrom(alice_), tokens_->IssueToUser("alice")), "ok");
  EXPECT_TRUE(audited_.empty());
  const std::string of_bob = tokens_->IssueToUser("bob");
  EXPECT_EQ(Ask(MessageFrom(alice_), of_bob), "forbidden");
  EXPECT_EQ(Revoke(bob_), "ok");
  ASSERT_EQ(audited_.size(), 2U);

  const core::AuditRecord& refused = audited_[0];
  EXPECT_EQ(refused.who, "user bob (token)");
  EXPECT_EQ(refused.what, "SendMessage of " + std::to_string(alice_.value()));
  EXPECT_EQ(refused.outcome, "REFUSED: the token belongs to another user");
  EXPECT_TRUE(refused.refusal == core::Refusal::kForbidden);

  const core::AuditRecord& action = audited_[1];
  EXPECT_EQ(action.who, "operator ann (token)");
  EXPECT_EQ(action.from, "127.0.0.1:4000");
  EXPECT_EQ(action.what, "revoke tokens of " + std::to_string(bob_.value()));
  EXPECT_EQ(action.outcome, "OK");
  EXPECT_TRUE(action.is_of_operator);
}

// ---- Credentials on the wire.

TEST(CredentialsOnTheWireTest, EveryRequestCarriesItsToken) {
  const std::string token(core::kTokenTextMax, 't');
  for (const Permission& permission : PermissionsAbout(Uin(1), Uin(2), Uin(3))) {
    SCOPED_TRACE(DescribeRequest(permission.request, SecureConfig()));
    const std::string without = EncodeRequest(7, permission.request);
    const DecodedRequest read = DecodeRequest(EncodeRequest(7, permission.request, {}, {}, token));
    EXPECT_TRUE(read.status.ok()) << read.status;
    EXPECT_TRUE(read.token == token);
    EXPECT_TRUE(EncodeRequest(7, read.body) == without);
    EXPECT_EQ(DecodeRequest(without).token, "");
  }
}

TEST(CredentialsOnTheWireTest, ANodeHeaderCarriesTheCallerOfARequest) {
  const NodeHeaders headers(SecureConfig(), core::Incarnation(1));
  NodeMessage message;
  message.kind = NodeMessage::Kind::kRequest;
  const std::string bare = headers.Encode(message, NodeNumber(1));
  EXPECT_TRUE(headers.Decode(bare).value().caller == nullptr);
  for (const core::Caller& caller : {WithoutCertificate(), WithCertificate(Role::kViewer, true)}) {
    message.caller = std::make_shared<const core::Caller>(caller);
    const std::optional<NodeMessage> read = headers.Decode(headers.Encode(message, NodeNumber(1)));
    ASSERT_TRUE(read.has_value() && read->caller != nullptr);
    EXPECT_EQ(read->caller->address, caller.address);
    EXPECT_TRUE(read->caller->identity == caller.identity);
  }
  EXPECT_FALSE(headers.Decode(bare + "127.0.0.1:4000 homeport://feed/_/king/ann").has_value());
  message.kind = NodeMessage::Kind::kResponse;
  const std::string response = headers.Encode(message, NodeNumber(1));
  EXPECT_TRUE(headers.Decode(response).has_value());
  EXPECT_FALSE(headers.Decode(response + "127.0.0.1:4000").has_value());
}

TEST(CredentialsOnTheWireTest, NodesHearAnAcceptedSecretButNotARetiredOne) {
  core::ClusterConfig config = SecureConfig();
  const core::Incarnation region(1);
  const std::string header = NodeHeaders(config, region).Encode(NodeMessage(), NodeNumber(1));
  config.security.accepted_secrets.push_back(config.secret);
  config.secret = std::string(core::kSecretDigits, '2');
  EXPECT_TRUE(NodeHeaders(config, region).Decode(header).has_value());
  config.security.accepted_secrets.swap(config.security.retired_secrets);
  EXPECT_FALSE(NodeHeaders(config, region).Decode(header).has_value());
}

}  // namespace
}  // namespace homeport::router
