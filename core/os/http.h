// HttpServer: /metrics (Prometheus text), /healthz, /readyz of one process, on a thread of its own.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include <prometheus/registry.h>

#include "core/status.h"
#include "core/tls/security.h"

namespace homeport::core {

// How a replica's /readyz begins while it is being restored: it may take hours, and the cluster
// does not wait for it.
inline constexpr std::string_view kRecoveringWord = "recovering";

// How a region's /readyz begins if the region cannot commit or apply writes. The cause and the
// details follow: "no writes: no_quorum: replicas 2, 3 do not answer the region".
inline constexpr std::string_view kNoWritesPrefix = "no writes: ";

struct Health {
  bool ok = true;
  std::string text;  // one line: why not
};

class HttpServer {
 public:
  // `address`: "127.0.0.1:7102"; port 0 for any free one. The callbacks are called from the
  // server's threads. Not ok is answered with 503 and the text. kIo when the address is in use.
  // `before_scrape`, if given, runs before each response to /metrics. With TLS the server also
  // serves /audit, to operators with a certificate.
  static Result<std::unique_ptr<HttpServer>> Start(const std::string& address,
                                                   std::shared_ptr<prometheus::Registry> registry,
                                                   std::function<Health()> healthy,
                                                   std::function<Health()> ready,
                                                   std::function<void()> before_scrape = {},
                                                   Security security = ProcessSecurity());
  virtual ~HttpServer() = default;
  // With the real port.
  virtual const std::string& address() const = 0;
};

// Sets the JSON text that every server of this process returns for /version. Thread safe.
void SetProcessDescription(std::string json);
// Returns the first /readyz of this process that is not ok, or else ok. A process without a server
// is not ready. Thread safe.
Health ProcessReadiness();

}  // namespace homeport::core
