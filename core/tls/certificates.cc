#include "core/tls/certificates.h"

#include <fmt/format.h>
#include <openssl/bn.h>
#include <openssl/err.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <cctype>

#include "core/check.h"
#include "core/input.h"
#include "core/io/files.h"
#include "core/tls/openssl.h"

namespace homeport::core {
namespace {

using openssl::Certificate;
using openssl::Key;
using openssl::Owned;

// A new certificate is also valid on a machine whose clock is this far behind.
constexpr std::chrono::seconds kBackdatedBy = std::chrono::hours(1);
constexpr int kSerialBits = 127;
constexpr size_t kCommonNameBytesMax = 64;

void AddExtension(X509* certificate, X509* issuer, int nid, const std::string& value) {
  X509V3_CTX context = {};
  X509V3_set_ctx(&context, issuer, certificate, nullptr, nullptr, 0);
  const Owned<X509_EXTENSION, X509_EXTENSION_free> extension(
      X509V3_EXT_conf_nid(nullptr, &context, nid, value.c_str()));
  CHECK(extension != nullptr && X509_add_ext(certificate, extension.get(), -1) == 1,
        "the extension is well formed", value, openssl::TakeError());
}

Certificate NewCertificate(const std::string& common_name, EVP_PKEY* key,
                           std::chrono::seconds lifetime, int name_field = NID_commonName) {
  Certificate certificate(X509_new());
  const Owned<BIGNUM, BN_free> serial(BN_new());
  CHECK(certificate != nullptr && serial != nullptr, "out of memory");
  X509* const made = certificate.get();
  const bool is_filled =
      X509_set_version(made, X509_VERSION_3) == 1 &&
      BN_rand(serial.get(), kSerialBits, BN_RAND_TOP_ONE, BN_RAND_BOTTOM_ANY) == 1 &&
      BN_to_ASN1_INTEGER(serial.get(), X509_get_serialNumber(made)) != nullptr &&
      X509_gmtime_adj(X509_getm_notBefore(made), -kBackdatedBy.count()) != nullptr &&
      X509_gmtime_adj(X509_getm_notAfter(made), lifetime.count()) != nullptr &&
      X509_NAME_add_entry_by_NID(
          X509_get_subject_name(made), name_field, MBSTRING_ASC,
          reinterpret_cast<const unsigned char*>(common_name.data()),
          static_cast<int>(std::min(common_name.size(), kCommonNameBytesMax)), -1, 0) == 1 &&
      X509_set_pubkey(made, key) == 1;
  CHECK(is_filled, "a new certificate takes its fields", openssl::TakeError());
  AddExtension(made, made, NID_subject_key_identifier, "hash");
  return certificate;
}

bool Sign(X509* certificate, X509* issuer, EVP_PKEY* issuer_key) {
  return X509_set_issuer_name(certificate, X509_get_subject_name(issuer)) == 1 &&
         X509_sign(certificate, issuer_key, EVP_sha256()) > 0;
}

// Returns the host as an entry of OpenSSL's list of subject alternative names.
Result<std::string> AlternativeNameOf(const std::string& host) {
  const Owned<ASN1_OCTET_STRING, ASN1_OCTET_STRING_free> address(a2i_IPADDRESS(host.c_str()));
  const auto is_allowed = [&](unsigned char c) {
    return std::isalnum(c) != 0 || c == '-' || c == '.' || c == '_' || c == '*' ||
           (c == ':' && address != nullptr);
  };
  if (host.empty() || !std::ranges::all_of(host, is_allowed)) {
    return Status::BadRequest(
        fmt::format("\"{}\" is neither a host name nor an IP address", EscapeControls(host)));
  }
  return (address != nullptr ? "IP:" : "DNS:") + host;
}

}  // namespace

CertifiedKey NewAuthority(const std::string& cluster, std::chrono::seconds lifetime) {
  const Key key = openssl::NewKey();
  // Two CAs of one cluster are trusted at once during a rotation, so their names must differ.
  const Certificate certificate = NewCertificate(
      fmt::format("Homeport CA {:08x} of {}", RandomBits() >> 32, cluster), key.get(), lifetime);
  X509* const made = certificate.get();
  AddExtension(made, made, NID_basic_constraints, "critical,CA:TRUE");
  AddExtension(made, made, NID_key_usage, "critical,keyCertSign,cRLSign");
  CHECK(Sign(made, made, key.get()), "a new key signs", openssl::TakeError());
  return {openssl::PemOf(made), openssl::PemOf(key.get())};
}

Result<CertifiedKey> FindAuthority(std::string_view bundle, const std::string& bundle_file,
                                   const std::string& key, const std::string& key_file) {
  ASSIGN_OR_RETURN(const auto certificates, openssl::ParseCertificates(bundle, bundle_file));
  ASSIGN_OR_RETURN(const Key parsed, openssl::ParsePrivateKey(key, key_file));
  for (const Certificate& certificate : certificates) {
    const bool matches = X509_check_private_key(certificate.get(), parsed.get()) == 1;
    ERR_clear_error();
    if (matches) return CertifiedKey{openssl::PemOf(certificate.get()), key};
  }
  return Status::BadRequest(
      fmt::format("{} is not the key of any CA in {}", key_file, bundle_file));
}

Result<CertifiedKey> IssueCertificate(const CertifiedKey& authority, const PeerIdentity& identity,
                                      const std::vector<std::string>& hosts,
                                      std::chrono::seconds lifetime, SubjectField subject) {
  const std::string uri = FormatIdentity(identity);
  if (ParseIdentity(uri) != identity) {
    return Status::BadRequest(fmt::format(
        "{} is not a valid identity: a name has 1 to 64 letters, digits and characters of "
        "\"-_.@\"; processes have a region, and services and people have none; only people can be "
        "given the right to read bodies",
        EscapeControls(uri)));
  }
  std::string names = "URI:" + uri;
  for (const std::string& host : hosts) {
    ASSIGN_OR_RETURN(const std::string name, AlternativeNameOf(host));
    names += ',' + name;
  }
  ASSIGN_OR_RETURN(const auto issuers, openssl::ParseCertificates(authority.certificate, "the CA"));
  ASSIGN_OR_RETURN(const Key issuer_key, openssl::ParsePrivateKey(authority.key, "the CA's key"));
  X509* const issuer = issuers.front().get();
  const Key key = openssl::NewKey();
  const Certificate certificate =
      NewCertificate(identity.name, key.get(), lifetime,
                     subject == SubjectField::kCommonName ? NID_commonName : NID_organizationName);
  X509* const made = certificate.get();
  AddExtension(made, issuer, NID_basic_constraints, "critical,CA:FALSE");
  AddExtension(made, issuer, NID_key_usage, "critical,digitalSignature");
  AddExtension(made, issuer, NID_ext_key_usage,
               IsServerRole(identity.role) ? "serverAuth,clientAuth" : "clientAuth");
  AddExtension(made, issuer, NID_authority_key_identifier, "keyid,issuer");
  AddExtension(made, issuer, NID_subject_alt_name, names);
  if (!Sign(made, issuer, issuer_key.get())) {
    return Status::BadRequest("the CA's key cannot sign with SHA-256: " + openssl::TakeError());
  }
  return CertifiedKey{openssl::PemOf(made), openssl::PemOf(key.get())};
}

Result<std::vector<CertificateInfo>> DescribeCertificates(std::string_view pem,
                                                          const std::string& file) {
  ASSIGN_OR_RETURN(const auto certificates, openssl::ParseCertificates(pem, file));
  std::vector<CertificateInfo> described;
  for (const Certificate& certificate : certificates) {
    X509* const one = certificate.get();
    described.push_back({openssl::PemOf(one), openssl::FingerprintOf(one), openssl::IdentityOf(one),
                         openssl::HostsOf(one), openssl::ExpiryOf(one), X509_check_ca(one) != 0});
  }
  return described;
}

bool IsSignedBy(std::string_view pem, std::string_view authority_pem) {
  const auto subjects = openssl::ParseCertificates(pem, "");
  const auto issuers = openssl::ParseCertificates(authority_pem, "");
  const bool is_signed =
      subjects.ok() && issuers.ok() &&
      X509_verify(subjects->front().get(), X509_get0_pubkey(issuers->front().get())) == 1;
  ERR_clear_error();
  return is_signed;
}

}  // namespace homeport::core
