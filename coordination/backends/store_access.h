// Decides which requests the embedded store takes from the holder of a certificate. Pure.
#pragma once

#include <string>

#include "coordination/protocol/messages.h"
#include "core/security/identity.h"

namespace homeport::coordination {

// `region` is the store's, as certificates name it, and is empty for the global store. Returns
// kBadRequest if the peer may not send the request, because to callers kRefused means a lost lease.
core::Status CheckAccess(const std::string& region, const core::PeerIdentity& peer,
                         const Request& request);

// Describes a request for the audit log.
std::string DescribeRequest(const Request& request);

}  // namespace homeport::coordination
