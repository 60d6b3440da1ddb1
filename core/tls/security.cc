#include "core/tls/security.h"

#include <mutex>
#include <utility>

#include "core/tls/audit_log.h"
#include "core/tls/tls.h"

namespace homeport::core {
namespace {

struct SharedSecurity {
  std::mutex mutex;
  Security security;
};

SharedSecurity& OfProcess() {
  static auto* const shared = new SharedSecurity;  // Threads may use it while the process exits.
  return *shared;
}

}  // namespace

bool Security::requires_tls() const {
  return tls != nullptr && !tls->accepts_clear_text();
}

void Security::Record(AuditRecord record) const {
  if (audit != nullptr) audit->Add(std::move(record));
}

void Security::Refuse(Refusal reason, const Caller& caller, std::string what,
                      std::string why) const {
  Record({caller.Who(), caller.address, std::move(what), std::move(why), reason,
          caller.identity && IsOperatorRole(caller.identity->role)});
}

Security ProcessSecurity() {
  const std::lock_guard lock(OfProcess().mutex);
  return OfProcess().security;
}

void SetProcessSecurity(Security security) {
  const std::lock_guard lock(OfProcess().mutex);
  std::swap(OfProcess().security, security);
}

}  // namespace homeport::core
