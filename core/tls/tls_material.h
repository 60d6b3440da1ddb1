// One consistent version of the files of a Tls, parsed. Only this folder includes this header.
#pragma once

#include <openssl/ssl.h>

#include <memory>
#include <optional>
#include <string>

#include "core/tls/deny_list.h"
#include "core/tls/openssl.h"
#include "core/tls/tls.h"

namespace homeport::core {

// The contents of TlsFiles.
struct TlsTexts {
  std::string ca;
  std::string cert;
  std::string key;
  std::string denied;
  bool operator==(const TlsTexts&) const = default;
};
Result<TlsTexts> ReadTlsTexts(const TlsFiles& files);

struct TlsMaterial {
  static Result<std::shared_ptr<const TlsMaterial>> Parse(const TlsOptions& options,
                                                          TlsTexts texts);

  // Returns why the certificate is not trusted, or an empty string. `intermediates` may be null.
  // If it is trusted and `ca_expires_at` is not null, that is set as in TlsFigures.
  std::string WhyNotTrusted(X509* certificate, STACK_OF(X509) * intermediates,
                            std::optional<WallMs>* ca_expires_at = nullptr) const;
  bool Denies(const X509* certificate) const;

  TlsTexts texts;
  openssl::Owned<SSL_CTX, SSL_CTX_free> context;
  DenyList denied;
  std::string cluster;
  std::optional<PeerIdentity> identity;
  TlsFigures figures;
};

}  // namespace homeport::core
