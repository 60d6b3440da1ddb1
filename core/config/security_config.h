// The keys of cluster.toml that turn on TLS and tokens, and that rotate the cluster's secret. See
// docs/operate/security.md.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/security/identity.h"

namespace homeport::core {

// How a token's `sub` names an account.
enum class SubjectForm : uint8_t {
  kAny,  // A uin if it looks like one, and otherwise a name. People must not choose their own.
  kName,
  kUin,
};

// The table [auth].
struct AuthConfig {
  std::string issuer;
  std::string audience;
  std::string keys = {};  // A file with public keys.
  std::string jwks_url = {};
  std::string jwks_ca = {};  // A file with the CAs of `jwks_url`. Empty: those of the system.
  std::string hs256_secret_file = {};
  SubjectForm subject = SubjectForm::kAny;
  bool operator_tokens = false;  // Whether a token's scopes can make its holder an operator.
  uint32_t user_rate = 100;      // Requests per second with one user's tokens. 0: no limit.

  bool is_on() const { return !issuer.empty(); }
  bool operator==(const AuthConfig&) const = default;
};

// How to reach an etcd that uses TLS or user authentication. Every member may be empty.
struct EtcdAccess {
  std::string ca_file = {};
  std::string cert_file = {};
  std::string key_file = {};
  std::string user = {};
  std::string password_file = {};

  bool operator==(const EtcdAccess&) const = default;
};

// Paths are kept as they are written. ClusterConfig::PathOf resolves them.
struct SecurityConfig {
  TlsMode tls = TlsMode::kOff;
  std::string certs = "certs";  // The directory with the certificates.
  AuthConfig auth = {};
  // During a rotation, these are accepted wherever the cluster's secret is.
  std::vector<std::string> accepted_secrets = {};
  // These give no authority. Only sync tokens that were sealed with them are still accepted.
  std::vector<std::string> retired_secrets = {};

  bool is_on() const { return tls != TlsMode::kOff || auth.is_on(); }
  bool operator==(const SecurityConfig&) const = default;
};

}  // namespace homeport::core
