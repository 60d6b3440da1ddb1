#include "daemon/failover/ask_replicas.h"

#include <chrono>
#include <utility>

#include "core/io/clock.h"

namespace homeport::router {

using core::Result;
using quorum_queue::QueueClient;
using quorum_queue::ReplicaAnswer;
using quorum_queue::ReplicaSlot;

namespace {

// A message to a replica that is still being connected to is lost.
constexpr core::Duration kAskAgainAfter = std::chrono::milliseconds(250);

}  // namespace

std::vector<QueueClient::Endpoint> ReplicasOf(const core::RegionConfig& region) {
  std::vector<QueueClient::Endpoint> endpoints;
  for (size_t i = 0; i < region.replicas.size(); ++i) {
    endpoints.push_back({ReplicaSlot{region.replicas[i].group, static_cast<uint8_t>(i % 3)},
                         region.replicas[i].endpoint});
  }
  return endpoints;
}

template <class Answer>
Result<std::map<ReplicaSlot, Answer>> AskReplicas(
    core::Context& context, const std::vector<QueueClient::Endpoint>& replicas,
    const quorum_queue::ReplicaRequest& request, core::Duration within) {
  ASSIGN_OR_RETURN(const auto client,
                   QueueClient::Connect(context, replicas, core::WhenDown::kQueue));
  core::Poller poller;
  client->AddTo(&poller);
  std::map<ReplicaSlot, Answer> answers;
  const core::Instant end = core::SteadyNow() + within;
  core::Instant ask_at{};
  while (answers.size() < replicas.size() && core::SteadyNow() < end) {
    if (core::SteadyNow() >= ask_at) {
      ask_at = core::SteadyNow() + kAskAgainAfter;
      for (const auto& replica : replicas) {
        if (!answers.contains(replica.slot)) client->Send(replica.slot, request);
      }
    }
    ReplicaSlot from;
    ReplicaAnswer answer;
    while (client->Receive(&from, &answer)) {
      if (auto* wanted = std::get_if<Answer>(&answer)) answers[from] = std::move(*wanted);
    }
    if (answers.size() < replicas.size()) poller.Wait(20000);
  }
  return answers;
}
template Result<std::map<ReplicaSlot, quorum_queue::StatusAnswer>>
AskReplicas<quorum_queue::StatusAnswer>(core::Context&, const std::vector<QueueClient::Endpoint>&,
                                        const quorum_queue::ReplicaRequest&, core::Duration);

}  // namespace homeport::router
