#include "daemon/failover/dead_region.h"

#include <fmt/format.h>
#include <sys/time.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include "coordination/registry/registry.h"
#include "core/io/clock.h"
#include "core/io/files.h"
#include "core/io/socket_address.h"
#include "daemon/failover/ask_replicas.h"
#include "replicator/relay_streams/relay_record.h"

namespace homeport::router {

using core::ClusterConfig;
using core::Result;
using core::Status;

namespace {

using quorum_queue::Grant;
using quorum_queue::Group;
using quorum_queue::GroupId;
using quorum_queue::QueueClient;
using quorum_queue::ReplicaSlot;
using quorum_queue::StatusAnswer;

constexpr std::chrono::milliseconds kConnectWithin{500};

bool RefusesConnections(const core::SocketAddress& address) {
  const int fd = ::socket(address.family(), SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (fd < 0) return false;
  const timeval timeout = {0, std::chrono::microseconds(kConnectWithin).count()};
  ::setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout);  // It limits connect, too.
  const bool refuses = ::connect(fd, address.raw(), address.size) != 0 && errno == ECONNREFUSED;
  ::close(fd);
  return refuses;
}

// Those that take part: what an old copy, or a disk that is being restored, says does not count.
using Serving = std::map<ReplicaSlot, StatusAnswer>;

Result<Serving> ServingReplicas(core::Context& context, const core::RegionConfig& region,
                                core::Duration within) {
  std::vector<QueueClient::Endpoint> replicas = ReplicasOf(region);
  std::erase_if(replicas, [](const auto& replica) { return NobodyListens(replica.endpoint); });
  if (replicas.empty()) return Serving();
  ASSIGN_OR_RETURN(Serving answers, AskReplicas<StatusAnswer>(
                                        context, replicas, quorum_queue::StatusRequest{}, within));
  std::erase_if(answers, [&](const auto& one) {
    const StatusAnswer& answer = one.second;
    return !answer.admitted || answer.recovering || answer.incarnation != region.incarnation;
  });
  return answers;
}

// Which groups are in use only the region's own record tells: so all that are configured count.
bool HaveQuorum(const core::RegionConfig& region, const Serving& serving) {
  std::map<uint16_t, int> up;
  for (const QueueClient::Endpoint& replica : ReplicasOf(region)) {
    up[replica.slot.group] += serving.contains(replica.slot);
  }
  return !up.empty() &&
         std::all_of(up.begin(), up.end(), [](const auto& group) { return group.second >= 2; });
}

// The region's record as its replicas show it, with numbers that it never had.
class BorrowedGrants final : public quorum_queue::GrantStore {
 public:
  BorrowedGrants(std::vector<Group> groups, uint64_t first)
      : groups_(std::move(groups)), next_(first) {}
  Result<Grant> TakeGrant() override {
    return Grant{quorum_queue::MakeEpoch(next_++, core::RandomBits()), groups_};
  }
  Result<std::vector<Group>> Groups() override { return groups_; }
  Result<GroupId> LastGroup() override { return groups_.back().id; }
  Result<Grant> AddGroup(Group) override { return Fixed(); }
  Result<Grant> DrainGroup(GroupId) override { return Fixed(); }
  Result<Grant> RemoveGroup(GroupId, const std::vector<Group>&) override { return Fixed(); }
  Result<Grant> ReplaceDisk(GroupId, size_t, core::DiskId) override { return Fixed(); }

 private:
  static Status Fixed() {
    return Status::BadRequest("the replica groups of a failed region cannot be changed");
  }
  const std::vector<Group> groups_;
  uint64_t next_;
};

}  // namespace

bool NobodyListens(const std::string& endpoint) {
  const auto where = core::SplitEndpoint(endpoint);
  if (!where) return false;
  const core::Resolved found = core::ResolveWithin(*where, kConnectWithin);
  return found.ok() && std::ranges::all_of(*found, RefusesConnections);
}

Result<DeadRegion> AskItsReplicas(core::Context& context, const core::RegionConfig& region,
                                  core::Duration within) {
  ASSIGN_OR_RETURN(const Serving serving, ServingReplicas(context, region, within));
  DeadRegion dead;
  dead.incarnation = region.incarnation;
  dead.name = region.name;
  dead.replicas = region.replicas.size();
  dead.replicas_up = serving.size();
  dead.recoverable = HaveQuorum(region, serving);
  std::map<core::StreamId, uint64_t> held;
  for (const auto& [slot, answer] : serving) {
    for (const quorum_queue::StreamStatus& stream : answer.streams) {
      if (replicator::IsRelayStream(stream.stream)) continue;  // It holds only copies.
      uint64_t& committed = dead.committed[stream.stream];
      committed = std::max(committed, stream.committed.value());
      uint64_t& trimmed = dead.trimmed[stream.stream];
      trimmed = std::max(trimmed, stream.trimmed.value());
      uint64_t& last = held[stream.stream];
      last = std::max(last, stream.last.value());
    }
  }
  dead.unclosed = std::any_of(held.begin(), held.end(), [&](const auto& stream) {
    return stream.second > dead.committed.at(stream.first);
  });
  return dead;
}

Result<StreamWriters> CloseStreams(core::Context& context, const ClusterConfig& config,
                                   const core::RegionConfig& region,
                                   coordination::BlockingStore& store, core::Duration within) {
  const core::Instant end = core::SteadyNow() + within;
  ASSIGN_OR_RETURN(const Serving serving, ServingReplicas(context, region, within / 4));
  if (!HaveQuorum(region, serving)) {
    return Status::NoQuorum(fmt::format("too few replicas of {} are up", region.name));
  }
  std::vector<Group> groups;
  std::vector<QueueClient::Endpoint> replicas;
  for (const QueueClient::Endpoint& replica : ReplicasOf(region)) {
    const GroupId id(replica.slot.group);
    if (groups.empty() || groups.back().id != id) groups.emplace_back().id = id;
    const auto answer = serving.find(replica.slot);
    if (answer != serving.end()) {
      groups.back().disks.at(replica.slot.slot) = answer->second.disk;
    }
    const auto place = static_cast<uint16_t>(groups.size() - 1);
    replicas.push_back({{place, replica.slot.slot}, replica.endpoint});
  }
  coordination::ReserveEpochs reserve(region.incarnation, 0,
                                      coordination::Token(core::RandomBits() | 1));
  RETURN_IF_ERROR(store.Run(reserve, end - core::SteadyNow()));
  BorrowedGrants grants(std::move(groups), reserve.first());
  StreamWriters writers;
  for (uint16_t shard = 0; shard < config.shards; ++shard) {
    quorum_queue::QueueWriterOptions options;
    const core::StreamId stream(region.incarnation, core::ShardId(shard));
    options.writer.stream = stream;
    options.replicas = replicas;
    options.open_within =
        std::max<core::Duration>(end - core::SteadyNow(), std::chrono::seconds(1));
    ASSIGN_OR_RETURN(writers[stream],
                     quorum_queue::QueueWriter::Open(context, std::move(options), &grants));
  }
  return writers;
}

}  // namespace homeport::router
