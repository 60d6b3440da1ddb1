#include "core/tls/tls_material.h"

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <utility>

#include "core/check.h"
#include "core/io/files.h"

namespace homeport::core {
namespace {

constexpr uint64_t kTlsFileBytesMax = 4 << 20;
constexpr long kPeerChainBytesMax = 32 << 10;

openssl::Owned<SSL_CTX, SSL_CTX_free> NewContext() {
  openssl::Owned<SSL_CTX, SSL_CTX_free> owned(SSL_CTX_new(TLS_method()));
  SSL_CTX* const context = owned.get();
  CHECK(context != nullptr && SSL_CTX_set_min_proto_version(context, TLS1_3_VERSION) == 1 &&
            SSL_CTX_set_ciphersuites(
                context,
                "TLS_AES_128_GCM_SHA256:TLS_CHACHA20_POLY1305_SHA256:TLS_AES_256_GCM_SHA384") == 1,
        "OpenSSL has TLS 1.3", openssl::TakeError());
  // Sessions are not resumed, so every connection is checked against the present files.
  SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_num_tickets(context, 0);
  SSL_CTX_set_options(context, SSL_OP_CIPHER_SERVER_PREFERENCE | SSL_OP_PRIORITIZE_CHACHA);
  // An idle connection holds no record buffers, and a handshake sends only the file's chain.
  SSL_CTX_set_mode(context, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_NO_AUTO_CHAIN);
  SSL_CTX_set_max_cert_list(context, kPeerChainBytesMax);
  // A trusted CA may itself be an intermediate of an organisation's root.
  X509_STORE_set_flags(SSL_CTX_get_cert_store(context), X509_V_FLAG_PARTIAL_CHAIN);
  return owned;
}

Status AddAuthorities(const TlsFiles& files, TlsMaterial* material) {
  ASSIGN_OR_RETURN(const auto authorities,
                   openssl::ParseCertificates(material->texts.ca, files.ca));
  for (const openssl::Certificate& authority : authorities) {
    // This decodes the certificate's extensions now. Otherwise the first handshake does, and
    // publishes them to other threads in a way that ThreadSanitizer cannot see.
    X509_check_purpose(authority.get(), -1, 0);
    X509_STORE_add_cert(SSL_CTX_get_cert_store(material->context.get()), authority.get());
  }
  return {};
}

Status AddCertificate(const TlsOptions& options, TlsMaterial* material) {
  const TlsFiles& files = options.files;
  SSL_CTX* const context = material->context.get();
  ASSIGN_OR_RETURN(const auto chain, openssl::ParseCertificates(material->texts.cert, files.cert));
  ASSIGN_OR_RETURN(const auto key, openssl::ParsePrivateKey(material->texts.key, files.key));
  X509* const own = chain.front().get();
  if (X509_check_private_key(own, key.get()) != 1) {
    ERR_clear_error();
    return Status::BadRequest(fmt::format("{} is not the key of {}", files.key, files.cert));
  }
  bool is_used =
      SSL_CTX_use_certificate(context, own) == 1 && SSL_CTX_use_PrivateKey(context, key.get()) == 1;
  for (size_t i = 1; is_used && i < chain.size(); ++i) {
    is_used = SSL_CTX_add1_chain_cert(context, chain[i].get()) == 1;
  }
  if (!is_used) {
    return Status::BadRequest(
        fmt::format("{} cannot be used: {}", files.cert, openssl::TakeError()));
  }
  material->figures.certificate_expires_at = openssl::ExpiryOf(own);
  if (options.is_public) return {};

  const std::optional<PeerIdentity> identity = openssl::IdentityOf(own);
  if (!identity) {
    return Status::BadRequest(
        fmt::format("{} has no identity; it needs one subject alternative name like "
                    "URI:{}CLUSTER/REGION/ROLE/NAME",
                    files.cert, kIdentityScheme));
  }
  if (material->cluster.empty()) material->cluster = identity->cluster;
  if (identity->cluster != material->cluster) {
    return Status::BadRequest(fmt::format("{} is a certificate of cluster {}, not of {}",
                                          files.cert, identity->cluster, material->cluster));
  }
  material->identity = identity;
  // A client's certificate may be of a CA that only the servers know.
  if (!IsServerRole(identity->role)) return {};
  STACK_OF(X509)* intermediates = nullptr;
  SSL_CTX_get0_chain_certs(context, &intermediates);
  const std::string why =
      material->WhyNotTrusted(own, intermediates, &material->figures.ca_expires_at);
  if (why.empty()) return {};
  return Status::BadRequest(
      fmt::format("{} is not trusted by the CAs in {}: {}", files.cert, files.ca, why));
}

}  // namespace

Result<TlsTexts> ReadTlsTexts(const TlsFiles& files) {
  TlsTexts texts;
  ASSIGN_OR_RETURN(texts.ca, ReadTextFile(files.ca, kTlsFileBytesMax));
  if (!files.cert.empty()) {
    ASSIGN_OR_RETURN(texts.cert, ReadTextFile(files.cert, kTlsFileBytesMax));
    ASSIGN_OR_RETURN(texts.key, ReadTextFile(files.key, kTlsFileBytesMax));
  }
  if (!files.denied.empty() && Exists(files.denied)) {
    ASSIGN_OR_RETURN(texts.denied, ReadTextFile(files.denied, kTlsFileBytesMax));
  }
  return texts;
}

Result<std::shared_ptr<const TlsMaterial>> TlsMaterial::Parse(const TlsOptions& options,
                                                              TlsTexts texts) {
  auto material = std::make_shared<TlsMaterial>();
  material->texts = std::move(texts);
  material->context = NewContext();
  material->cluster = options.cluster;
  RETURN_IF_ERROR(AddAuthorities(options.files, material.get()));
  if (!options.files.cert.empty()) RETURN_IF_ERROR(AddCertificate(options, material.get()));
  // This comes last, because a process whose own certificate is denied must still obey the list.
  ASSIGN_OR_RETURN(material->denied, DenyList::Parse(material->texts.denied, options.files.denied));
  return std::shared_ptr<const TlsMaterial>(std::move(material));
}

std::string TlsMaterial::WhyNotTrusted(X509* certificate, STACK_OF(X509) * intermediates,
                                       std::optional<WallMs>* ca_expires_at) const {
  const openssl::Owned<X509_STORE_CTX, X509_STORE_CTX_free> check(X509_STORE_CTX_new());
  CHECK(check != nullptr && X509_STORE_CTX_init(check.get(), SSL_CTX_get_cert_store(context.get()),
                                                certificate, intermediates) == 1,
        "out of memory");
  const bool is_verified = X509_verify_cert(check.get()) == 1;
  ERR_clear_error();
  if (!is_verified) return X509_verify_cert_error_string(X509_STORE_CTX_get_error(check.get()));
  const STACK_OF(X509)* chain = X509_STORE_CTX_get0_chain(check.get());
  for (int i = 0; i < sk_X509_num(chain); ++i) {
    const X509* link = sk_X509_value(chain, i);
    if (Denies(link)) return "it is on the deny list";
    if (i == 0 || ca_expires_at == nullptr) continue;
    *ca_expires_at = std::min(ca_expires_at->value_or(WallMs::max()), openssl::ExpiryOf(link));
  }
  return "";
}

bool TlsMaterial::Denies(const X509* certificate) const {
  const std::optional<PeerIdentity> holder = openssl::IdentityOf(certificate);
  return denied.Denies(openssl::FingerprintOf(certificate)) || (holder && denied.Denies(*holder));
}

}  // namespace homeport::core
