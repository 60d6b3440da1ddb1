// EtcdLogin keeps the token with which requests to an etcd with user authentication are made.
//
// It reads the password file at each login, so a changed password needs no restart.
// Not thread safe.
#pragma once

#include <string>
#include <string_view>

#include "coordination/backends/http_transfers.h"
#include "core/config/security_config.h"
#include "core/time.h"

namespace homeport::coordination {

class EtcdLogin {
 public:
  explicit EtcdLogin(core::EtcdAccess access) : access_(std::move(access)) {}

  // Returns whether requests may be sent. If not, it begins a login at `endpoint` when one is due.
  bool Prepare(core::Instant now, const std::string& endpoint, HttpTransfers* transfers);
  // Returns false if the transfer is not a login. Otherwise sets `*failure` to why it has failed,
  // or clears it.
  bool OnEnd(core::Instant now, HttpTransfers::Id id, const HttpEnd& end, HttpTransfers* transfers,
             std::string* failure);
  // Returns whether a response says that the token is no longer valid. etcd has then not carried
  // the request out, and the next Prepare logs in again.
  bool TakeRejection(std::string_view body);

 private:
  const core::EtcdAccess access_;
  bool has_token_ = false;
  HttpTransfers::Id transfer_ = 0;
  std::string unreadable_;  // Why the password file could not be read.
  core::Instant again_at_;
};

// Returns the reason that etcd or libcurl gives for a failed request.
std::string ReasonOf(const HttpEnd& end);

}  // namespace homeport::coordination
