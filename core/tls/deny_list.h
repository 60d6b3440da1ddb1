// The list of certificates that are no longer trusted although their CA is.
#pragma once

#include <set>
#include <string>
#include <string_view>

#include "core/security/identity.h"
#include "core/status.h"

namespace homeport::core {

class DenyList {
 public:
  // Each line holds a certificate's SHA-256 fingerprint, with or without colons, or an identity's
  // URI. "#" begins a comment. Returns kBadRequest, naming `file` and the line, for anything else.
  static Result<DenyList> Parse(std::string_view text, const std::string& file);

  // `fingerprint` is in lower-case hex.
  bool Denies(const std::string& fingerprint) const { return entries_.contains(fingerprint); }
  // An identity is denied whether or not it may read bodies.
  bool Denies(PeerIdentity identity) const;

 private:
  std::set<std::string> entries_;
};

}  // namespace homeport::core
