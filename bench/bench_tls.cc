#include "bench/bench_tls.h"

#include <chrono>
#include <utility>

#include "core/io/files.h"
#include "core/tls/certificates.h"
#include "core/tls/security.h"
#include "core/tls/tls.h"

namespace homeport::bench {
namespace {

using core::Role;
using core::Status;

constexpr const char* kBench = "bench";  // The name of the cluster and of its region.
constexpr std::chrono::days kLifetime{7};

std::string StemOf(const std::string& dir, Role role) {
  return dir + '/' + std::string(core::RoleName(role));
}

Status Use(const std::string& dir, Role role) {
  const std::string stem = StemOf(dir, role);
  core::Security security;
  ASSIGN_OR_RETURN(security.tls,
                   core::Tls::Open({{dir + "/ca.crt", stem + ".crt", stem + ".key"}}));
  core::SetProcessSecurity(std::move(security));
  return {};
}

}  // namespace

Status UseNewBenchCertificates(const std::string& dir) {
  RETURN_IF_ERROR(core::MakeDirectories(dir));
  const core::CertifiedKey authority = core::NewAuthority(kBench, kLifetime);
  RETURN_IF_ERROR(core::WriteFileAtomically(dir + "/ca.crt", authority.certificate));
  for (const Role role : {Role::kNode, Role::kReplica}) {
    ASSIGN_OR_RETURN(
        const core::CertifiedKey issued,
        core::IssueCertificate(authority, {kBench, kBench, role, kBench}, {}, kLifetime));
    const std::string stem = StemOf(dir, role);
    RETURN_IF_ERROR(core::WriteFileAtomically(stem + ".crt", issued.certificate));
    RETURN_IF_ERROR(core::WriteFileAtomically(stem + ".key", issued.key, core::Readers::kOwner));
  }
  return Use(dir, Role::kNode);
}

Status UseBenchReplicaCertificate(const std::string& dir) {
  return core::Exists(dir + "/ca.crt") ? Use(dir, Role::kReplica) : Status();
}

}  // namespace homeport::bench
