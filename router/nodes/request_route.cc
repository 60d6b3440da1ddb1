#include "router/nodes/request_route.h"

#include <type_traits>
#include <variant>

#include "core/config/name_rules.h"
#include "core/messaging/model/handles.h"

namespace homeport::router {

using core::ShardId;
using core::Uin;

namespace {

// There is no overload for an arbitrary request, so a new request must be given a route.
struct Router {
  using Kind = RequestRoute::Kind;
  const core::ClusterConfig& config;

  static RequestRoute To(ShardId shard, uint32_t wait_ms = 0) {
    return {Kind::kPrimary, shard, false, wait_ms};
  }
  static RequestRoute ToLeader() { return To(ShardId(0)); }
  RequestRoute To(Uin uin, uint32_t wait_ms = 0) const {
    return To(core::ShardOf(uin, config.shards), wait_ms);
  }
  // The gateway of any node refuses a shard that does not exist.
  RequestRoute ToNamed(ShardId shard) const {
    return shard.value() < config.shards ? To(shard) : RequestRoute();
  }
  Uin PartitionOf(const std::string& name) const {
    const core::HandleOptions& handles = config.messaging.handles;
    return core::PartitionOfHandle(core::FoldName(name, handles.rules), handles);
  }

  template <core::DeclaredCommand One>
  RequestRoute operator()(const One& command) const {
    if constexpr (std::is_same_v<One, core::SendMessage>) {
      return To(command.from);  // This avoids copying the body into a Command.
    } else {
      return {Kind::kPrimary, core::ShardOfCommand(command, config.shards), true};
    }
  }
  RequestRoute operator()(const core::ChangeCommand& command) const {
    return {Kind::kPrimary, core::ShardOf(core::SubjectOf(command), config.shards), true};
  }
  RequestRoute operator()(const core::ReserveHandle& command) const {
    return {Kind::kPrimary, core::ShardOf(PartitionOf(command.name), config.shards), true};
  }

  RequestRoute operator()(const HelloRequest&) const { return {}; }
  RequestRoute operator()(const DigestRequest&) const { return {}; }
  RequestRoute operator()(const StatusRequest&) const { return {Kind::kHereWhenFresh}; }
  RequestRoute operator()(const CancelRequest&) const { return {Kind::kCancel}; }
  RequestRoute operator()(const ReadRecordRequest& read) const {
    return read.level == ReadLevel::kAny ? RequestRoute{Kind::kHereWhenFresh} : To(read.user);
  }

  RequestRoute operator()(const ResolveRequest& read) const {
    return To(core::ShardOfName(read.name, config.shards));
  }
  RequestRoute operator()(const ShowRequest& read) const { return To(read.uin); }
  RequestRoute operator()(const ListRequest& read) const { return ToNamed(read.shard); }
  RequestRoute operator()(const MembersRequest& read) const { return To(read.group); }
  RequestRoute operator()(const FindHandleRequest& read) const {
    return To(PartitionOf(read.name));
  }
  RequestRoute operator()(const HandlesOfRequest& read) const { return To(read.owner); }
  RequestRoute operator()(const RelayEntriesRequest& read) const {
    return ToNamed(read.stream.shard());
  }

  RequestRoute operator()(const SyncRequest& poll) const { return To(poll.user, poll.wait_ms); }
  RequestRoute operator()(const RecordsRequest& poll) const { return To(poll.user, poll.wait_ms); }
  RequestRoute operator()(const AwaitNewsRequest& poll) const {
    return To(poll.user, poll.wait_ms);
  }
  RequestRoute operator()(const AwaitSequencedRequest& poll) const {
    return To(poll.group, poll.wait_ms);
  }

  template <ChatCall Request>
  RequestRoute operator()(const Request& read) const {
    return To(read.subject());
  }
  RequestRoute operator()(const SignalsRequest& poll) const { return To(poll.with, poll.wait_ms); }
  // Any node could serve it, but only the leader is known not to be cut off.
  RequestRoute operator()(const FeedRequest& poll) const { return To(ShardId(0), poll.wait_ms); }
  RequestRoute operator()(const QueueGroupsRequest&) const { return ToLeader(); }
  RequestRoute operator()(const AddQueueGroupRequest&) const { return ToLeader(); }
  RequestRoute operator()(const DrainQueueGroupRequest&) const { return ToLeader(); }
  RequestRoute operator()(const JournalRequest&) const { return ToLeader(); }
  RequestRoute operator()(const ConflictsRequest&) const { return ToLeader(); }
};

}  // namespace

RequestRoute RouteOf(const RequestBody& request, const core::ClusterConfig& config) {
  return std::visit(Router{config}, request);
}

}  // namespace homeport::router
