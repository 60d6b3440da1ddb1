// Sends one request to all replicas of a region, without a writer or a reader.
#pragma once

#include <map>
#include <vector>

#include "core/config/config.h"
#include "quorum_queue/client/queue_endpoint.h"

namespace homeport::router {

// The replicas of a region, in the order of the configuration. A slot's group is the group's id.
std::vector<quorum_queue::QueueClient::Endpoint> ReplicasOf(const core::RegionConfig& region);

// Asks all of them the same, again every now and then, until each has answered with an `Answer` or
// the time is up. By slot; one that did not answer is missing.
template <class Answer>
core::Result<std::map<quorum_queue::ReplicaSlot, Answer>> AskReplicas(
    core::Context& context, const std::vector<quorum_queue::QueueClient::Endpoint>& replicas,
    const quorum_queue::ReplicaRequest& request, core::Duration within);

}  // namespace homeport::router
