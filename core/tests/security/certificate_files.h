// The fixture of the tests that need certificates on disk.
#pragma once

#include <gtest/gtest.h>

#include <chrono>
#include <memory>
#include <string>

#include "core/tests/security/scratch_directory.h"
#include "core/tls/certificates.h"
#include "core/tls/tls.h"
#include "core/tls/tls_session.h"

namespace homeport::core {

using TlsPtr = std::shared_ptr<Tls>;
using ServerKind = ExpectedPeer::Kind;

inline constexpr std::chrono::seconds kOneDay = std::chrono::hours(24);

inline PeerIdentity ProcessOf(Role role, const std::string& region = "sh") {
  return {"feed", region, role, "one"};
}

inline PeerIdentity Admin(const std::string& name = "ann") {
  return {"feed", "", Role::kAdmin, name};
}

// A CA, and the files of the processes that trust it. The process NAME has the files NAME.ca,
// NAME.crt, NAME.key and NAME.denied.
class CertificateFiles : public testing::Test {
 protected:
  CertifiedKey Issue(const PeerIdentity& identity, std::chrono::seconds lifetime = kOneDay) const {
    return IssueCertificate(authority_, identity, {}, lifetime).value();
  }
  void Install(const std::string& name, const CertifiedKey& own) const {
    directory_.Write(name + ".crt", own.certificate);
    directory_.Write(name + ".key", own.key);
  }
  TlsOptions OptionsOf(const std::string& name, const CertifiedKey& own) const {
    Install(name, own);
    TlsOptions options;
    options.files.ca = directory_.Write(name + ".ca", authority_.certificate);
    options.files.cert = directory_.PathOf(name + ".crt");
    options.files.key = directory_.PathOf(name + ".key");
    options.files.denied = directory_.PathOf(name + ".denied");
    return options;
  }
  TlsPtr OpenAs(const std::string& name, const PeerIdentity& identity,
                TlsMode mode = TlsMode::kRequire) const {
    TlsOptions options = OptionsOf(name, Issue(identity));
    options.mode = mode;
    return Tls::Open(options).value();
  }
  // Returns a peer that shows `own` without checking it, and accepts peers of any cluster.
  TlsPtr OpenUnchecked(const CertifiedKey& own) const {
    TlsOptions options = OptionsOf("unchecked", own);
    options.is_public = true;
    return Tls::Open(options).value();
  }
  TlsPtr OpenWithoutCertificate() const {
    TlsOptions options;
    options.files.ca = directory_.Write("anonymous.ca", authority_.certificate);
    return Tls::Open(options).value();
  }

  ScratchDirectory directory_;
  const CertifiedKey authority_ = NewAuthority("feed", kOneDay);
};

}  // namespace homeport::core
