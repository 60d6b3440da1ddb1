// Opens the socket at which a gateway accepts ZeroMQ clients.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "core/config/config.h"
#include "core/messaging/values/snapshot.h"
#include "core/net/zmtp_router.h"
#include "router/wire/client_peers.h"
#include "router/wire/wire.h"

namespace homeport::router {

// The socket serves DEALER and REQ clients with any identity. Returns kIo if `endpoint` is in use.
inline core::Result<std::unique_ptr<core::ZmtpRouter>> ListenForClients(
    const std::string& endpoint, uint64_t message_bytes_max = kRequestBytesMax,
    std::function<bool(const core::PeerId&)> proves_identity = nullptr) {
  const bool checks_tokens = core::ProcessSecurity().tokens != nullptr;
  return core::ZmtpRouter::Listen(
      {.endpoint = endpoint,
       .message_bytes_max = message_bytes_max,
       .identity_bytes_max = kPeerBytesMax,
       .serves_req = true,
       .proof = checks_tokens ? core::PeerProof::kByOwner : core::PeerProof::kNone,
       .proves_identity = std::move(proves_identity)});
}

// Returns kBadRequest if the configuration asks for TLS or tokens that the process has not set up.
core::Status CheckProcessSecurity(const core::ClusterConfig& config);

// Returns whether the identity is sealed with the cluster's secret, and that still counts.
bool IsProvenBySecret(const core::Security& security, const core::SnapshotKey& sealing_key,
                      const core::PeerId& peer);

// Tells the socket if a message of a stranger proves who that is.
void VouchIfProven(const core::Security& security, const core::SnapshotKey& sealing_key,
                   const core::PeerId& peer, const core::Frames& message, core::ZmtpRouter* socket);

}  // namespace homeport::router
