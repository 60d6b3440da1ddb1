#include "router/wire/access_rule.h"

#include <fmt/format.h>

#include <boost/core/demangle.hpp>
#include <type_traits>
#include <typeinfo>
#include <variant>

#include "core/messaging/values/revocation.h"

namespace homeport::router {
namespace {

using core::Role;
using core::Uin;
using Users = AccessRule::Users;

AccessRule ForOperators(Role least) {
  return {.operators = least, .is_audited = least > Role::kViewer};
}

AccessRule LookUp(Users users, Uin account = {}) {
  return {.users = users, .account = account, .services = true, .operators = Role::kViewer};
}

AccessRule ReadOwn(Uin user, core::DeviceNumber device = {}) {
  return {.users = Users::kSelf,
          .account = user,
          .device = device,
          .is_at_home_of_account = true,
          .services = true,
          .operators = Role::kViewer,
          .reads_bodies = true,
          .is_audited = true};
}

// An admin may do what the application's backend may, except read bodies.
AccessRule ForServices() {
  return {.services = true, .operators = Role::kAdmin, .is_audited = true};
}

template <core::DeclaredCommand One>
AccessRule RuleOfTraits(const One& command) {
  if (One::Traits::kIssuer == core::Issuer::kGateway) return {};
  if (One::Traits::kIssuer == core::Issuer::kOperator) return ForOperators(Role::kAdmin);
  AccessRule rule = ForServices();
  if (const std::optional<Uin> actor = core::ActorOf(command)) {
    rule.users = Users::kSelf;
    rule.account = *actor;
    rule.is_at_home_of_account = core::ActsOnOwnAccount<One>();
  }
  return rule;
}

template <class One>
AccessRule ForOwners(const One& command) {
  AccessRule rule = RuleOfTraits(command);
  rule.users = Users::kSelfOrOwner;
  return rule;
}

struct Rules {
  template <core::DeclaredCommand One>
  AccessRule operator()(const One& command) const {
    return RuleOfTraits(command);
  }
  AccessRule operator()(const core::ChangeCommand& command) const {
    return std::visit(*this, command);
  }

  // ---- The commands whose rule differs from what their traits give.
  // It takes a fresh id and a claimed name, which a user could take from another new account.
  AccessRule operator()(const core::CreateGroup&) const { return ForServices(); }
  AccessRule operator()(const core::DeleteGroup& command) const {
    return command.by == Uin() ? ForServices() : RuleOfTraits(command);
  }
  AccessRule operator()(const core::ReserveHandle& command) const { return ForOwners(command); }
  AccessRule operator()(const core::TakeHandle& command) const { return ForOwners(command); }
  AccessRule operator()(const core::ReleaseHandle& command) const { return ForOwners(command); }
  AccessRule operator()(const core::PutRecord& command) const {
    AccessRule rule = RuleOfTraits(command);
    if (command.table == core::kRevocationTable) rule.operators = Role::kOperator;
    return rule;
  }
  AccessRule operator()(const core::MoveHome&) const { return ForOperators(Role::kOperator); }
  AccessRule operator()(const core::OrderRegion&) const { return ForOperators(Role::kOperator); }
  AccessRule operator()(const core::WriteJournal&) const {
    AccessRule rule = ForOperators(Role::kOperator);
    rule.nodes = true;
    return rule;
  }

  // ---- The requests that are not commands.
  AccessRule operator()(const HelloRequest&) const { return {.is_public = true}; }
  // It can only cancel a request of the same connection.
  AccessRule operator()(const CancelRequest&) const { return {.is_public = true}; }
  // The authorizer fills in the account that has the name.
  AccessRule operator()(const ResolveRequest&) const { return LookUp(Users::kIfVisible); }
  AccessRule operator()(const ShowRequest& read) const {
    AccessRule rule = LookUp(Users::kIfVisible, read.uin);
    rule.nodes = true;
    return rule;
  }
  AccessRule operator()(const HandlesOfRequest& read) const {
    return LookUp(Users::kIfVisible, read.owner);
  }
  AccessRule operator()(const FindHandleRequest&) const { return LookUp(Users::kAnybody); }
  AccessRule operator()(const MembersRequest& read) const {
    return LookUp(Users::kIfMember, read.group);
  }
  AccessRule operator()(const ListRequest&) const { return LookUp(Users::kNobody); }
  AccessRule operator()(const AwaitSequencedRequest& poll) const {
    return LookUp(Users::kSelf, poll.sender);
  }
  AccessRule operator()(const SyncRequest& poll) const { return ReadOwn(poll.user, poll.device); }
  AccessRule operator()(const AwaitNewsRequest& poll) const {
    return ReadOwn(poll.user, poll.device);
  }
  AccessRule operator()(const RecordsRequest& poll) const { return ReadOwn(poll.user); }
  AccessRule operator()(const ReadRecordRequest& read) const { return ReadOwn(read.user); }
  AccessRule operator()(const ConversationsRequest& read) const { return ReadOwn(read.user); }
  AccessRule operator()(const HistoryRequest& read) const { return ReadOwn(read.user); }
  AccessRule operator()(const ExportRequest& read) const { return ReadOwn(read.user); }
  AccessRule operator()(const GroupsRequest& read) const {
    AccessRule rule = LookUp(Users::kSelf, read.user);
    rule.is_at_home_of_account = true;
    return rule;
  }
  AccessRule operator()(const SignalsRequest& poll) const {
    return LookUp(poll.user == Uin() ? Users::kNobody : Users::kSelf, poll.user);
  }
  AccessRule operator()(const TypingRequest& signal) const {
    AccessRule rule = ForServices();
    rule.users = Users::kSelf;
    rule.account = signal.user;
    rule.is_at_home_of_account = !signal.is_group;
    return rule;
  }
  AccessRule operator()(const FeedRequest&) const {
    return {.services = true, .operators = Role::kViewer, .reads_bodies = true, .is_audited = true};
  }
  AccessRule operator()(const StatusRequest&) const {
    return {.operators = Role::kViewer, .nodes = true, .gateways = true};
  }
  AccessRule operator()(const QueueGroupsRequest&) const {
    return {.operators = Role::kViewer, .nodes = true};
  }
  AccessRule operator()(const DigestRequest&) const { return ForOperators(Role::kViewer); }
  // Without the right to read bodies, the values in the response are left empty.
  AccessRule operator()(const ConflictsRequest&) const { return ForOperators(Role::kViewer); }
  AccessRule operator()(const JournalRequest& read) const {
    return ForOperators(read.action.empty() ? Role::kViewer : read.action_needs);
  }
  AccessRule operator()(const AddQueueGroupRequest&) const { return ForOperators(Role::kAdmin); }
  AccessRule operator()(const DrainQueueGroupRequest&) const { return ForOperators(Role::kAdmin); }
  AccessRule operator()(const RelayEntriesRequest&) const { return {.nodes = true}; }
};

struct Descriptions {
  const core::ClusterConfig& config;

  std::string NameOf(core::Incarnation incarnation) const {
    const core::RegionConfig* region = config.FindRegion(incarnation);
    return region != nullptr ? region->name : fmt::format("region {}", incarnation.value());
  }

  template <class One>
  std::string operator()(const One& request) const {
    std::string name = boost::core::demangle(typeid(One).name());
    name.erase(0, name.rfind(':') + 1);
    Uin account = Rules()(request).account;
    if constexpr (core::AccountCommand<One>) account = core::AccountOf(request);
    return account == Uin() ? name : fmt::format("{} of {}", name, account.value());
  }
  std::string operator()(const core::ChangeCommand& command) const {
    return std::visit(*this, command);
  }
  std::string operator()(const core::MoveHome& move) const {
    return fmt::format("move {} to {}", move.subject.value(), NameOf(move.to));
  }
  std::string operator()(const core::OrderRegion& order) const {
    return fmt::format("{}{} {}", order.state.on ? "" : "un",
                       order.state.order == core::RegionOrder::kDrain ? "drain" : "block",
                       NameOf(order.state.region));
  }
  std::string operator()(const core::WriteJournal& write) const {
    constexpr std::array kStates = {"running", "done", "stopped", "failed"};
    const auto state = static_cast<size_t>(write.record.state);
    return fmt::format("journal: {} {} ({})", write.record.kind, write.record.what,
                       state < kStates.size() ? kStates.at(state) : "unknown");
  }
  std::string operator()(const JournalRequest& read) const {
    return read.action.empty() ? "read the journal" : "begin " + read.action;
  }
  std::string operator()(const AddQueueGroupRequest& order) const {
    return fmt::format("add replica group {}", order.group);
  }
  std::string operator()(const DrainQueueGroupRequest& order) const {
    return fmt::format("drain replica group {}", order.group);
  }
};

}  // namespace

AccessRule RuleOf(const RequestBody& request) {
  return std::visit(Rules(), request);
}

std::optional<Uin> RevokedBy(const RequestBody& request) {
  const auto* put = std::get_if<core::PutRecord>(std::get_if<core::ChangeCommand>(&request));
  if (put == nullptr || put->table != core::kRevocationTable) return std::nullopt;
  return put->user;
}

std::string DescribeRequest(const RequestBody& request, const core::ClusterConfig& config) {
  if (const std::optional<Uin> user = RevokedBy(request)) {
    return fmt::format("revoke tokens of {}", user->value());
  }
  return std::visit(Descriptions{config}, request);
}

}  // namespace homeport::router
