// Decides which requests a replica takes from the holder of a certificate. docs/operate/security.md
// has the table. Pure.
#pragma once

#include <string>

#include "core/security/identity.h"
#include "core/status.h"
#include "quorum_queue/protocol/messages.h"

namespace homeport::quorum_queue {

struct ReplicaAccess {
  std::string region;  // The replica's own, as certificates name it.
  // With automatic failover, another region must be able to fence this one's writers.
  bool others_may_fence = false;
  bool is_standalone = false;  // No region uses it, so programs with the role `writer` may.
};

// Returns kRefused if the peer may not send the request.
core::Status CheckAccess(const ReplicaAccess& access, const core::PeerIdentity& peer,
                         const ReplicaRequest& request);

// Returns whether the request only asks for positions and sizes.
bool IsInquiry(const ReplicaRequest& request);
// Describes a request for the audit log.
std::string DescribeRequest(const ReplicaRequest& request);

}  // namespace homeport::quorum_queue
