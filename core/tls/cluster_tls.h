// Finds the certificates of a cluster's processes and operators in its `certs` directory.
#pragma once

#include <memory>
#include <string>

#include "core/config/processes.h"
#include "core/tls/tls.h"

namespace homeport::core {

// The names of the files in the directory. The others are NAME.crt and NAME.key.
inline constexpr const char* kCaFile = "ca.crt";
inline constexpr const char* kCaKeyFile = "ca.key";
inline constexpr const char* kDenyFile = "denied.txt";
inline constexpr const char* kPublicCertificate = "api";

std::string CertsDirectory(const ClusterConfig& config);

// Returns the options for a holder of the given certificate, which may be empty.
TlsOptions ClusterTlsOptions(const ClusterConfig& config, const std::string& cert,
                             const std::string& key);

// Returns the path, without ".crt", of the certificate that the process would use. A node or a
// replica that has none of its own uses one without its number, such as sh-replica.crt.
std::string CertificateStemOf(const ClusterConfig& config, const ProcessInfo& process);

// Returns null if TLS is off. Fails if the certificate is missing, or is for another process.
Result<std::shared_ptr<Tls>> OpenProcessTls(const ClusterConfig& config,
                                            const ProcessInfo& process);
// Returns the certificate that the HTTP API shows instead of the process's, or null.
Result<std::shared_ptr<Tls>> OpenPublicTls(const ClusterConfig& config);

}  // namespace homeport::core
