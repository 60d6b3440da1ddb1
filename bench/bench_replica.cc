#include "bench/bench_replica.h"

#include <fmt/format.h>
#include <signal.h>
#include <sys/prctl.h>

#include <atomic>
#include <chrono>
#include <cstdio>
#include <utility>

#include "core/io/files.h"
#include "core/tls/certificates.h"
#include "core/tls/security.h"
#include "core/tls/tls.h"
#include "quorum_queue/server/identity.h"
#include "quorum_queue/server/replica_server.h"

namespace homeport::bench {
namespace {

std::atomic<bool> g_stop{false};

void Stop(int) {
  g_stop = true;
}

constexpr const char* kBench = "bench";  // The name of the cluster and of its region.
constexpr std::chrono::days kLifetime{7};

std::string StemOf(const std::string& dir, core::Role role) {
  return dir + '/' + std::string(core::RoleName(role));
}

core::Status UseCertificate(const std::string& dir, core::Role role) {
  const std::string stem = StemOf(dir, role);
  core::Security security;
  ASSIGN_OR_RETURN(security.tls,
                   core::Tls::Open({{dir + "/ca.crt", stem + ".crt", stem + ".key"}}));
  core::SetProcessSecurity(std::move(security));
  return {};
}

}  // namespace

core::Status UseNewBenchCertificates(const std::string& dir) {
  RETURN_IF_ERROR(core::MakeDirectories(dir));
  const core::CertifiedKey authority = core::NewAuthority(kBench, kLifetime);
  RETURN_IF_ERROR(core::WriteFileAtomically(dir + "/ca.crt", authority.certificate));
  for (const core::Role role : {core::Role::kNode, core::Role::kReplica}) {
    ASSIGN_OR_RETURN(
        const core::CertifiedKey issued,
        core::IssueCertificate(authority, {kBench, kBench, role, kBench}, {}, kLifetime));
    const std::string stem = StemOf(dir, role);
    RETURN_IF_ERROR(core::WriteFileAtomically(stem + ".crt", issued.certificate));
    RETURN_IF_ERROR(core::WriteFileAtomically(stem + ".key", issued.key, core::Readers::kOwner));
  }
  return UseCertificate(dir, core::Role::kNode);
}

int RunBenchReplica(const std::string& dir, const std::string& endpoint) {
  ::prctl(PR_SET_PDEATHSIG, SIGTERM);
  ::signal(SIGTERM, Stop);
  ::signal(SIGINT, SIG_IGN);  // the parent ends us
  const core::Status secured = core::Exists(dir + "/../ca.crt")
                                   ? UseCertificate(dir + "/..", core::Role::kReplica)
                                   : core::Status();
  if (!secured.ok()) {
    std::fprintf(stderr, "replica: %s\n", secured.ToString().c_str());
    return 1;
  }
  quorum_queue::ReplicaServerOptions options;
  options.dir = dir;
  options.endpoint = endpoint;
  auto identity = quorum_queue::ReadIdentity(dir);
  if (identity.ok()) options.expected = *identity;
  auto server = quorum_queue::ReplicaServer::Open(std::move(options));
  if (!server.ok()) {
    std::fprintf(stderr, "replica: %s\n", server.status().ToString().c_str());
    return 1;
  }
  (*server)->Run(g_stop);
  return 0;
}

core::Result<BenchGroup> StartBenchGroup(const std::string& dir, core::Incarnation incarnation,
                                         const std::vector<std::string>& replica_argv) {
  RETURN_IF_ERROR(core::MakeDirectories(dir));
  BenchGroup started;
  for (uint8_t i = 0; i < 3; i++) {
    quorum_queue::Identity identity;
    identity.cluster = "bench";
    identity.region = "bench";
    identity.incarnation = incarnation;
    identity.replica = static_cast<uint8_t>(i + 1);
    identity.disk = started.group.disks[i] = quorum_queue::NewDiskId();
    identity.shards = 1;
    const std::string replica_dir = fmt::format("{}/replica-{}", dir, identity.replica);
    RETURN_IF_ERROR(quorum_queue::FormatReplica(replica_dir, identity));
    ASSIGN_OR_RETURN(const int port, FreePort());
    const std::string endpoint = fmt::format("tcp://127.0.0.1:{}", port);
    std::vector<std::string>& argv = started.argv.emplace_back(replica_argv);
    argv.push_back(replica_dir);
    argv.push_back(endpoint);
    ASSIGN_OR_RETURN(started.replicas.emplace_back(), ChildProcess::Start(argv));
    started.endpoints.push_back({{0, i}, endpoint});
  }
  return started;
}

}  // namespace homeport::bench
