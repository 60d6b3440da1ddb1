// Ownership of OpenSSL's objects, and the few conversions that several files need. Only source
// files include this header.
#pragma once

#include <openssl/evp.h>
#include <openssl/x509.h>

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/security/identity.h"
#include "core/status.h"
#include "core/time.h"

namespace homeport::core::openssl {

template <auto release>
struct Releaser {
  template <class Object>
  void operator()(Object* object) const {
    release(object);
  }
};
template <class Object, auto release>
using Owned = std::unique_ptr<Object, Releaser<release>>;

using Bio = Owned<BIO, BIO_free>;
using Certificate = Owned<X509, X509_free>;
using Key = Owned<EVP_PKEY, EVP_PKEY_free>;

// Returns the reason for this thread's oldest OpenSSL error, and clears all of them.
std::string TakeError();

// The bytes must outlive the result.
Bio ReaderOf(std::string_view bytes);

// These return kBadRequest, naming `file`, if the PEM text has none or a damaged one.
Result<std::vector<Certificate>> ParseCertificates(std::string_view pem, const std::string& file);
Result<Key> ParsePrivateKey(std::string_view pem, const std::string& file);

std::string PemOf(X509* certificate);
std::string PemOf(EVP_PKEY* private_key);
// Returns a new key on the curve P-256.
Key NewKey();

// Returns the SHA-256 of the certificate, in lower-case hex.
std::string FingerprintOf(const X509* certificate);
WallMs ExpiryOf(const X509* certificate);
// Returns nullopt unless the certificate has exactly one Homeport URI, and that one is valid.
std::optional<PeerIdentity> IdentityOf(const X509* certificate);
// Returns the host names and addresses for which the certificate is valid.
std::vector<std::string> HostsOf(const X509* certificate);

}  // namespace homeport::core::openssl
