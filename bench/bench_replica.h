// Replicas as processes of their own, for benchmarks: what homeportd runs, without configuration.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "bench/child_process.h"
#include "core/status.h"
#include "quorum_queue/client/queue_endpoint.h"
#include "quorum_queue/protocol/grants.h"

namespace homeport::bench {

// Writes a CA and certificates into `dir`, and makes this process connect with the writer's. The
// replicas in directories below `dir` then require TLS.
core::Status UseNewBenchCertificates(const std::string& dir);

// Serves the formatted replica directory `dir` at `endpoint` until SIGTERM, or until the parent
// process ends. Returns the exit code.
int RunBenchReplica(const std::string& dir, const std::string& endpoint);

// Three replicas of one group; the vectors in the order of its slots.
struct BenchGroup {
  quorum_queue::Group group;
  std::vector<std::vector<std::string>> argv;  // starts one again
  std::vector<std::unique_ptr<ChildProcess>> replicas;
  std::vector<quorum_queue::QueueClient::Endpoint> endpoints;  // of group 0
};
// In new directories below `dir`. `replica_argv`, with directory and endpoint behind it, calls
// RunBenchReplica.
core::Result<BenchGroup> StartBenchGroup(const std::string& dir, core::Incarnation incarnation,
                                         const std::vector<std::string>& replica_argv);

}  // namespace homeport::bench
