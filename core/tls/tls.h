// Tls holds the certificate of one process, the CAs that it trusts and its deny list.
//
//   auto tls = Tls::Open({.files = {"certs/ca.crt", "certs/orders.crt", "certs/orders.key"}});
//   Context context(*tls);  // Every socket of this context now connects with TLS.
//
// It reloads its files when they change. If the new files are invalid, it keeps the old ones and
// logs why. Thread safe.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "core/security/identity.h"
#include "core/status.h"
#include "core/time.h"

namespace homeport::core {

// The paths of PEM files. A client that is not a process of the cluster needs only `ca`.
struct TlsFiles {
  std::string ca;           // One or more CAs.
  std::string cert = {};    // The certificate, followed by any intermediate CAs.
  std::string key = {};     // It must not have a passphrase.
  std::string denied = {};  // A deny list (deny_list.h). The file need not exist.
};

struct TlsOptions {
  TlsFiles files;
  TlsMode mode = TlsMode::kRequire;
  // Peers must be of this cluster. If it is empty, the cluster of `files.cert` is used, and without
  // a certificate any cluster that the CAs vouch for will do.
  std::string cluster = {};
  // The servers at known endpoints, such as "tcp://10.0.0.1:7101".
  std::map<std::string, ExpectedPeer> servers = {};
  // The certificate is only shown to browsers, so it needs no identity and may be of any CA.
  bool is_public = false;
};

struct TlsFigures {
  std::optional<WallMs> certificate_expires_at;
  std::optional<WallMs> ca_expires_at;  // The earliest of the CAs above the certificate.
  bool has_bad_files = false;
};

struct TlsMaterial;

class Tls {
 public:
  // Returns kIo or kBadRequest, naming the file, if a file is missing or invalid.
  static Result<std::shared_ptr<Tls>> Open(TlsOptions options);
  Tls(TlsOptions options, std::shared_ptr<const TlsMaterial> material);

  // Reads the files of every Tls of this process again.
  static void ReloadAll();
  void Reload();
  // Calls Reload at most once a second.
  void ReloadIfDue(Instant now);

  const TlsOptions& options() const { return options_; }
  bool connects_with_tls() const { return options_.mode >= TlsMode::kPrefer; }
  bool accepts_clear_text() const { return options_.mode != TlsMode::kRequire; }
  std::optional<PeerIdentity> identity() const;
  TlsFigures figures() const;
  // Increases whenever new files are in use. Open connections must then be checked again.
  uint64_t generation() const { return generation_.load(std::memory_order_acquire); }
  std::shared_ptr<const TlsMaterial> material() const;

  // Remembers why TLS to an endpoint failed, and logs it if that is news. An empty reason means
  // that it works.
  void NoteConnection(const std::string& endpoint, const std::string& failure);
  std::string FailureAt(const std::string& endpoint) const;

 private:
  const TlsOptions options_;
  std::atomic<uint64_t> generation_ = 1;
  std::mutex reloading_;
  mutable std::mutex mutex_;  // It guards the members below, and is never held during I/O.
  std::shared_ptr<const TlsMaterial> material_;
  std::string reload_failure_;
  Instant reload_at_;
  std::map<std::string, std::string> failures_;
};

}  // namespace homeport::core
