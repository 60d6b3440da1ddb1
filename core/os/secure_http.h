// What TLS and tokens add to a process's monitoring port. Only http.cc includes this header.
#pragma once

#include <httplib.h>
#include <prometheus/metric_family.h>

#include <vector>

#include "core/tls/security.h"

namespace homeport::core {

// Serves TLS and, if that is allowed, clear text on one port. Adds the route /audit.
class SecureHttpServer final : public httplib::Server {
 public:
  explicit SecureHttpServer(Security security);

 private:
  bool process_and_close_socket(socket_t socket) override;
  void ServeAudit(const httplib::Request& request, httplib::Response& response) const;

  const Security security_;
};

// Returns the refusals by reason, and the state of the certificates, keys and audit log.
std::vector<prometheus::MetricFamily> SecurityMetrics(const Security& security);

}  // namespace homeport::core
