// Security is what the sockets and servers of a process need to protect themselves.
//
// A process has one identity, so it sets its Security once, before it opens any socket. Everything
// that is not given another one uses that, which ensures that no link is left in clear text by
// mistake. A process that sets none has neither TLS nor authentication.
#pragma once

#include <memory>
#include <string>

#include "core/security/audit_record.h"
#include "core/security/claims.h"

namespace homeport::core {

class AuditLog;
class Tls;

struct Security {
  std::shared_ptr<Tls> tls = {};         // Null if TLS is off.
  std::shared_ptr<Tls> public_tls = {};  // If set, the HTTP API shows this certificate instead.
  std::shared_ptr<Authenticator> tokens = {};  // Null unless the process verifies tokens.
  std::shared_ptr<AuditLog> audit = {};        // Null if nothing is recorded.
  std::string token = {};                      // Clients send it unless they are given their own.

  bool is_on() const { return tls != nullptr || tokens != nullptr; }
  bool requires_tls() const;
  void Record(AuditRecord record) const;
  // Records that a connection or a request of somebody who is not an operator was refused.
  void Refuse(Refusal reason, const Caller& caller, std::string what, std::string why) const;
};

// Both are thread safe. Sockets that are already open keep the Security that they were made with.
Security ProcessSecurity();
void SetProcessSecurity(Security security);

}  // namespace homeport::core
