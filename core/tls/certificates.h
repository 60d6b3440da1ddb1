// Creates a certificate authority and the certificates that it signs, and describes existing ones.
// Keys are ECDSA on P-256. Nothing here reads or writes a file.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/security/identity.h"
#include "core/status.h"
#include "core/time.h"

namespace homeport::core {

// A certificate and its private key, both as PEM text.
struct CertifiedKey {
  std::string certificate;
  std::string key;
};

struct CertificateInfo {
  std::string pem;
  std::string fingerprint;  // SHA-256, in lower-case hex.
  std::optional<PeerIdentity> identity;
  std::vector<std::string> hosts;
  WallMs expires_at{0};
  bool is_ca = false;
};

CertifiedKey NewAuthority(const std::string& cluster, std::chrono::seconds lifetime);

// Returns the CA among `bundle` that belongs to `key`. The file names are for errors.
Result<CertifiedKey> FindAuthority(std::string_view bundle, const std::string& bundle_file,
                                   const std::string& key, const std::string& key_file);

// Where a certificate's subject has the holder's name. etcd takes a common name for a user's name,
// and logs a warning for each JSON request that has one.
enum class SubjectField : uint8_t { kCommonName, kOrganization };

// Returns a certificate for a new key. `hosts` are the names and addresses by which browsers and
// other HTTPS clients reach its holder. Returns kBadRequest if the identity or a host is invalid.
Result<CertifiedKey> IssueCertificate(const CertifiedKey& authority, const PeerIdentity& identity,
                                      const std::vector<std::string>& hosts,
                                      std::chrono::seconds lifetime,
                                      SubjectField subject = SubjectField::kCommonName);

// Returns one description for each certificate in the PEM text, or kBadRequest if there is none.
Result<std::vector<CertificateInfo>> DescribeCertificates(std::string_view pem,
                                                          const std::string& file);

// Returns whether the first certificate in `pem` has the signature of the first in `authority_pem`.
bool IsSignedBy(std::string_view pem, std::string_view authority_pem);

}  // namespace homeport::core
