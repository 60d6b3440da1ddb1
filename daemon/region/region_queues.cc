#include "daemon/region/region_queues.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "core/io/log.h"
#include "daemon/region/region_directory.h"

namespace homeport::router {

using core::Incarnation;
using core::Instant;
using core::Status;
using quorum_queue::QueueClient;

namespace {

constexpr core::Duration kConnectionsAwaitedFor = std::chrono::milliseconds(15);

// A link says which replica it leads to: the region, and in the lowest byte the replica's number.
core::ZmtpDealers::Link LinkOf(Incarnation region, uint8_t replica) {
  return uint64_t{region.value()} << 8 | replica;
}
Incarnation RegionOf(core::ZmtpDealers::Link link) {
  return Incarnation(link >> 8);
}

}  // namespace

RegionQueues::RegionQueues(const core::ClusterConfig* config, Incarnation self)
    : config_(config),
      self_(self),
      neighbours_(*config, self),
      sockets_({.message_bytes_max = 2 * quorum_queue::kFrameBytesMax,
                .frames_max = core::kFramesMax}) {}

Status RegionQueues::Connect(core::Context& context, const std::vector<quorum_queue::Group>& own) {
  RETURN_IF_ERROR(neighbours_.Connect(context));
  for (const core::RegionConfig& region : config_->regions) {
    const bool is_own = region.incarnation == self_;
    ASSIGN_OR_RETURN(auto endpoints, EndpointsOf(region, is_own ? own : ConfiguredGroups(region)));
    RETURN_IF_ERROR(Set(region.incarnation, endpoints));
  }
  sockets_.AwaitUp(kConnectionsAwaitedFor);
  return {};
}

Status RegionQueues::SetOwn(const std::vector<QueueClient::Endpoint>& endpoints) {
  return Set(self_, endpoints);
}

Status RegionQueues::Set(Incarnation region, const std::vector<QueueClient::Endpoint>& endpoints) {
  const std::string& own = config_->FindRegion(self_)->name;
  std::map<core::ZmtpDealers::Link, std::string> wanted;
  for (const auto& [slot, endpoint] : endpoints) {
    const uint8_t replica = quorum_queue::NumberOf(quorum_queue::GroupId(slot.group), slot.slot);
    // Those of other regions as this one reaches them ([[path]]).
    wanted[LinkOf(region, replica)] = region == self_ ? endpoint : config_->SeenFrom(own, endpoint);
  }
  for (const core::ZmtpDealers::Link link : sockets_.links()) {
    if (RegionOf(link) == region && !wanted.contains(link)) sockets_.Disconnect(link);
  }
  const core::ExpectedPeer expected{core::ExpectedPeer::Kind::kReplica,
                                    config_->FindRegion(region)->DirectoryName()};
  for (const auto& [link, endpoint] : wanted) {
    RETURN_IF_ERROR(sockets_.Connect(link, endpoint, expected));
  }
  return {};
}

void RegionQueues::AddTo(core::Poller* poller) {
  neighbours_.KeepAddingTo(poller);
  poller->Add(sockets_.pollable());
}

bool RegionQueues::Send(const replicator::SendToQueue& effect) {
  const bool sent = sockets_.Send(LinkOf(effect.region, effect.replica),
                                  quorum_queue::EncodeRequest(effect.request));
  if (!sent) ++sends_dropped_;
  return sent;
}

void RegionQueues::Receive(const std::function<void(replicator::QueueAnswer)>& take) {
  core::ZmtpDealers::Link link = 0;
  core::Frames frames;
  while (sockets_.Receive(&link, &frames)) {
    core::Result<quorum_queue::ReplicaAnswer> answer = quorum_queue::DecodeAnswer(frames);
    if (answer.ok()) {
      take({RegionOf(link), static_cast<uint8_t>(link), std::move(answer).value()});
    } else {
      ++undecoded_;
    }
  }
}

Instant RegionQueues::NextDeadline() const {
  return std::min(neighbours_.NextDeadline(), sockets_.NextDeadline());
}

std::vector<replicator::ReplicasChanged> RegionQueues::FindChanged(Instant now) {
  std::vector<replicator::ReplicasChanged> changed;
  for (const Neighbours::News& news : neighbours_.Turn(now)) {
    std::vector<QueueClient::Endpoint> endpoints;
    std::vector<quorum_queue::GroupId> ids;
    for (const QueueGroup& group : news.groups) {
      ids.emplace_back(group.id);
      for (uint8_t slot = 0; slot < 3; ++slot) {
        endpoints.push_back({{static_cast<uint16_t>(group.id), slot}, group.endpoints[slot]});
      }
    }
    const Status set = Set(news.region, endpoints);
    core::LogInfo("neighbour_groups", {{"region", config_->FindRegion(news.region)->name},
                                       {"groups", std::to_string(ids.size())},
                                       {"connected", set.ok() ? "yes" : set.message()}});
    changed.push_back({news.region, replicator::RegionReplicas(std::move(ids))});
  }
  return changed;
}

std::vector<quorum_queue::Group> ConfiguredGroups(const core::RegionConfig& region) {
  std::vector<quorum_queue::Group> groups;
  for (size_t i = 0; i < region.replicas.size(); i += 3) {
    groups.emplace_back().id = quorum_queue::GroupId(region.replicas[i].group);
  }
  return groups;
}

}  // namespace homeport::router
