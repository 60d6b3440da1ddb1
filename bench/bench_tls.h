// Certificates for the queue's benchmark, which has no cluster configuration.
#pragma once

#include <string>

#include "core/status.h"

namespace homeport::bench {

// Writes a CA and certificates into `dir`, and makes this process connect with the writer's.
core::Status UseNewBenchCertificates(const std::string& dir);

// Makes this process require TLS as a replica, if `dir` has certificates.
core::Status UseBenchReplicaCertificate(const std::string& dir);

}  // namespace homeport::bench
