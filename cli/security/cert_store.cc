#include "cli/security/cert_store.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "cli/common/credentials.h"
#include "core/input.h"
#include "core/io/files.h"
#include "core/tls/cluster_tls.h"
#include "core/tls/deny_list.h"
#include "core/tokens/token_signer.h"

namespace homeport::cli {

using core::Readers;

namespace {

constexpr uint64_t kCertFileBytesMax = 4 << 20;

Result<std::string> ReadCertFile(const std::string& path) {
  return core::ReadTextFile(path, kCertFileBytesMax);
}

std::string EndedWithNewline(std::string text) {
  if (!text.empty() && !text.ends_with('\n')) text += '\n';
  return text;
}

// Returns whether the file has a certificate for all of `hosts`.
bool NamesAll(const std::string& file, const std::vector<std::string>& hosts) {
  const core::Result<std::string> pem = core::ReadFile(file);
  if (!pem.ok()) return false;
  const auto described = core::DescribeCertificates(*pem, file);
  return described.ok() && std::ranges::all_of(hosts, [&](const std::string& host) {
           return std::ranges::count(described->front().hosts, host) > 0;
         });
}

}  // namespace

CertStore::CertStore(core::ClusterConfig config)
    : config_(std::move(config)), directory_(core::CertsDirectory(config_)) {}

bool CertStore::HasAuthorityKey() const {
  return core::Exists(PathOf(core::kCaKeyFile));
}

Result<core::CertifiedKey> CertStore::Authority() const {
  if (!HasAuthorityKey()) {
    return Status::BadRequest(fmt::format(
        "{} does not exist, so nothing can be signed here; run this where the CA's key is, or ask "
        "your own CA",
        PathOf(core::kCaKeyFile)));
  }
  ASSIGN_OR_RETURN(const std::string bundle, ReadCertFile(PathOf(core::kCaFile)));
  ASSIGN_OR_RETURN(const std::string key, ReadCertFile(PathOf(core::kCaKeyFile)));
  return core::FindAuthority(bundle, PathOf(core::kCaFile), key, PathOf(core::kCaKeyFile));
}

Status CertStore::AddAuthority() const {
  RETURN_IF_ERROR(core::MakeDirectories(directory_));
  std::string bundle;
  if (core::Exists(PathOf(core::kCaFile))) {
    ASSIGN_OR_RETURN(bundle, ReadCertFile(PathOf(core::kCaFile)));
  }
  const core::CertifiedKey authority = core::NewAuthority(config_.cluster, kAuthorityLifetime);
  // After a crash between the two writes, the old key still has its certificate.
  RETURN_IF_ERROR(core::WriteFileAtomically(PathOf(core::kCaFile),
                                            EndedWithNewline(bundle) + authority.certificate));
  return core::WriteFileAtomically(PathOf(core::kCaKeyFile), authority.key, Readers::kOwner);
}

Status CertStore::Issue(const std::string& stem, const core::PeerIdentity& identity,
                        const std::vector<std::string>& hosts, std::chrono::seconds lifetime,
                        core::SubjectField subject) const {
  ASSIGN_OR_RETURN(const core::CertifiedKey authority, Authority());
  ASSIGN_OR_RETURN(const core::CertifiedKey issued,
                   core::IssueCertificate(authority, identity, hosts, lifetime, subject));
  RETURN_IF_ERROR(core::WriteFileAtomically(stem + ".key", issued.key, Readers::kOwner));
  return core::WriteFileAtomically(stem + ".crt", issued.certificate);
}

CertStore::Files CertStore::CreateMissing(std::chrono::seconds lifetime) const {
  std::vector<std::string> written;
  if (!core::Exists(PathOf(core::kCaFile))) {
    RETURN_IF_ERROR(AddAuthority());
    const std::string admin = PathOf(kDefaultCertificate);
    RETURN_IF_ERROR(
        Issue(admin, {config_.cluster, "", core::Role::kAdmin, "admin", true}, {}, lifetime));
    written = {PathOf(core::kCaFile), admin + ".crt"};
  }
  for (const core::ProcessInfo& process : core::ProcessesOf(config_)) {
    const std::string stem = PathOf(process.Name());
    const std::vector<std::string> hosts = core::HostsOf(config_, process);
    if (core::Exists(stem + ".crt") ||
        NamesAll(core::CertificateStemOf(config_, process) + ".crt", hosts)) {
      continue;
    }
    RETURN_IF_ERROR(Issue(stem, process.IdentityIn(config_), hosts, lifetime));
    written.push_back(stem + ".crt");
  }
  return written;
}

Result<std::vector<CertStore::Entry>> CertStore::List() const {
  ASSIGN_OR_RETURN(const std::vector<std::string> names, core::ListDirectory(directory_));
  std::vector<Entry> entries;
  for (const std::string& name : names) {
    if (!name.ends_with(".crt")) continue;
    ASSIGN_OR_RETURN(const std::string text, ReadCertFile(PathOf(name)));
    ASSIGN_OR_RETURN(auto certificates, core::DescribeCertificates(text, PathOf(name)));
    if (name != core::kCaFile) certificates.resize(1);  // The others are intermediate CAs.
    for (core::CertificateInfo& one : certificates) entries.push_back({name, std::move(one)});
  }
  return entries;
}

CertStore::Files CertStore::Renew(std::chrono::seconds lifetime) const {
  RETURN_IF_ERROR(Authority().status());
  ASSIGN_OR_RETURN(const std::vector<Entry> entries, List());
  core::DenyList denied;
  if (core::Exists(PathOf(core::kDenyFile))) {
    ASSIGN_OR_RETURN(const std::string text, ReadCertFile(PathOf(core::kDenyFile)));
    ASSIGN_OR_RETURN(denied, core::DenyList::Parse(text, PathOf(core::kDenyFile)));
  }
  std::vector<std::string> written;
  for (const Entry& entry : entries) {
    const std::optional<core::PeerIdentity>& identity = entry.certificate.identity;
    if (!identity || identity->cluster != config_.cluster || denied.Denies(*identity)) continue;
    const std::string stem = PathOf(entry.file.substr(0, entry.file.rfind('.')));
    std::set<std::string> hosts(entry.certificate.hosts.begin(), entry.certificate.hosts.end());
    for (const core::ProcessInfo& process : core::ProcessesOf(config_)) {
      if (core::CertificateStemOf(config_, process) != stem) continue;
      for (std::string& host : core::HostsOf(config_, process)) hosts.insert(std::move(host));
    }
    RETURN_IF_ERROR(Issue(stem, *identity, {hosts.begin(), hosts.end()}, lifetime));
    written.push_back(stem + ".crt");
  }
  return written;
}

Result<size_t> CertStore::RetireOldAuthorities() const {
  ASSIGN_OR_RETURN(const core::CertifiedKey authority, Authority());
  ASSIGN_OR_RETURN(const std::vector<Entry> entries, List());
  size_t authorities = 0;
  for (const Entry& entry : entries) {
    if (entry.file == core::kCaFile) ++authorities;
    if (entry.certificate.identity &&
        !core::IsSignedBy(entry.certificate.pem, authority.certificate)) {
      return Status::Refused(fmt::format(
          "{} was signed by an old CA; run `homeport cert renew` first, or remove the file",
          PathOf(entry.file)));
    }
  }
  RETURN_IF_ERROR(core::WriteFileAtomically(PathOf(core::kCaFile), authority.certificate));
  return authorities - 1;
}

Result<std::string> CertStore::Deny(const std::string& what) const {
  std::string entry = what;
  if (core::Exists(what)) {
    ASSIGN_OR_RETURN(const std::string text, ReadCertFile(what));
    ASSIGN_OR_RETURN(const auto certificates, core::DescribeCertificates(text, what));
    const core::CertificateInfo& denied = certificates.front();
    if (denied.is_ca) {
      return Status::BadRequest(what +
                                " is a CA; to deny all that it has signed, give its fingerprint");
    }
    entry = denied.fingerprint +
            (denied.identity ? "  # " + core::FormatIdentity(*denied.identity) : "");
  } else if (what.find_first_of("\n#") != std::string::npos || core::Trimmed(what).empty() ||
             !core::DenyList::Parse(what, "").ok()) {
    return Status::BadRequest(
        fmt::format("\"{}\" is neither a file, nor a SHA-256 fingerprint, nor a homeport:// URI",
                    core::EscapeControls(what)));
  }
  const std::string file = PathOf(core::kDenyFile);
  std::string list;
  if (core::Exists(file)) {
    ASSIGN_OR_RETURN(list, ReadCertFile(file));
  }
  list = EndedWithNewline(list) + entry + '\n';
  // Processes would ignore the whole file if an earlier line is invalid.
  RETURN_IF_ERROR(core::DenyList::Parse(list, file).status());
  RETURN_IF_ERROR(core::WriteFileAtomically(file, list));
  return entry;
}

Status CertStore::CreateTokenKey() const {
  if (core::Exists(PathOf(kTokenKeyFile))) return {};
  const std::string key = core::TokenSigner::NewKey();
  ASSIGN_OR_RETURN(const core::TokenSigner signer, core::TokenSigner::FromKey(key, ""));
  RETURN_IF_ERROR(core::MakeDirectories(directory_));
  RETURN_IF_ERROR(core::WriteFileAtomically(PathOf(kTokenKeysFile), signer.PublicKeys()));
  return core::WriteFileAtomically(PathOf(kTokenKeyFile), key, Readers::kOwner);
}

}  // namespace homeport::cli
