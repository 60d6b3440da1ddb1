// CertStore is a cluster's directory of certificates, as seen by whoever holds the CA's key.
//
// Every file is replaced atomically, because running processes reload them. Not thread safe.
#pragma once

#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include "core/config/config.h"
#include "core/tls/certificates.h"

namespace homeport::cli {

inline constexpr std::chrono::days kCertificateLifetime{365};
inline constexpr std::chrono::days kAuthorityLifetime{3650};
// The key with which `homeport token` signs, and the file with its public half.
inline constexpr const char* kTokenKeyFile = "token.key";
inline constexpr const char* kTokenKeysFile = "token.jwks";

class CertStore {
 public:
  struct Entry {
    std::string file;  // Its name in the directory.
    core::CertificateInfo certificate;
  };
  using Files = core::Result<std::vector<std::string>>;

  explicit CertStore(core::ClusterConfig config);

  const std::string& directory() const { return directory_; }
  bool HasAuthorityKey() const;

  // Creates the CA and the first admin's certificate if there is no CA, and the certificate of
  // every process that has none. It replaces nothing. Returns the files that it has written.
  Files CreateMissing(std::chrono::seconds lifetime) const;
  // Writes STEM.crt and STEM.key.
  core::Status Issue(const std::string& stem, const core::PeerIdentity& identity,
                     const std::vector<std::string>& hosts, std::chrono::seconds lifetime,
                     core::SubjectField subject = core::SubjectField::kCommonName) const;
  // Replaces every certificate in the directory by one with a new key, signed by the newest CA.
  Files Renew(std::chrono::seconds lifetime) const;
  // Adds a new CA to the trusted ones, and signs with it from now on.
  core::Status AddAuthority() const;
  // Stops trusting all other CAs, and returns their number. Refuses while a certificate in the
  // directory still depends on one of them.
  core::Result<size_t> RetireOldAuthorities() const;
  // `what` is a certificate's file, a fingerprint or an identity's URI. Returns the new entry.
  core::Result<std::string> Deny(const std::string& what) const;
  core::Result<std::vector<Entry>> List() const;

  // Creates the key for `homeport token`, unless there is one.
  core::Status CreateTokenKey() const;

 private:
  std::string PathOf(const std::string& file) const { return directory_ + '/' + file; }
  core::Result<core::CertifiedKey> Authority() const;

  const core::ClusterConfig config_;
  const std::string directory_;
};

}  // namespace homeport::cli
