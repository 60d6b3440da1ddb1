#include "router/front/client_listener.h"

#include <fmt/format.h>

#include "router/wire/sealed_identity.h"

namespace homeport::router {

core::Status CheckProcessSecurity(const core::ClusterConfig& config) {
  const core::Security security = core::ProcessSecurity();
  if ((config.security.tls == core::TlsMode::kOff || security.tls != nullptr) &&
      (!config.security.auth.is_on() || security.tokens != nullptr)) {
    return {};
  }
  return core::Status::BadRequest(fmt::format(
      "{} turns on TLS or [auth], but the program has not called SetProcessSecurity", config.file));
}

bool IsProvenBySecret(const core::Security& security, const core::SnapshotKey& sealing_key,
                      const core::PeerId& peer) {
  const ClientPeer client = ClientPeerOf(peer).value_or(ClientPeer());
  return !security.requires_tls() &&
         (IsFront(sealing_key, client) || IsSealed(sealing_key, SealedRole::kOperator, client));
}

void VouchIfProven(const core::Security& security, const core::SnapshotKey& sealing_key,
                   const core::PeerId& peer, const core::Frames& message,
                   core::ZmtpRouter* socket) {
  if (!socket->IsStranger(peer)) return;
  if (IsProvenBySecret(security, sealing_key, peer) ||
      (security.tokens != nullptr &&
       security.tokens->Verify(DecodeRequest(message.front().view()).token).ok())) {
    socket->Vouch(peer);
  }
}

}  // namespace homeport::router
