// Authorizer decides whether a request may be carried out, before the gateway touches any of the
// data that it names.
//
// The sender is whoever the request's token names. Without a token, it is whoever the connection's
// certificate names. Without either, and only while TLS is not required, the cluster's secret makes
// it an admin or another region. So a process that passes requests on never lends them its own
// authority.
//
// It does no I/O, and takes the time from the Authenticator. Not thread safe.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "core/config/config.h"
#include "core/messaging/values/snapshot.h"
#include "core/security/audit_record.h"
#include "core/security/claims.h"
#include "core/store/store.h"
#include "router/directory/directory.h"
#include "router/requests/token_bucket.h"
#include "router/wire/access_rule.h"

namespace homeport::router {

struct Credentials {
  ClientPeer peer;
  const core::Caller* caller = nullptr;
  std::string_view token = {};
};

struct Verdict {
  // kUnauthenticated or kRefused if the request is not allowed. Other errors are not refusals: the
  // sender is too fast, or this region cannot tell yet and another may.
  core::Status status;
  std::optional<core::TokenLease> lease = {};  // Set if a token has allowed the request.
  bool may_read_bodies = true;
  // Set if the request must be recorded. Only a refusal has its outcome filled in.
  std::optional<core::AuditRecord> audit = {};
};

class Authorizer {
 public:
  // All must outlive it. If `tokens` is null although the configuration has [auth], every request
  // that needs a token is refused.
  Authorizer(const core::ClusterConfig* config, const core::StoreView* store,
             const Directory* directory, core::Authenticator* tokens);

  // `has_all_rows` says that the region's store is not still catching up after a start.
  Verdict Check(core::Instant now, const Credentials& credentials, const RequestBody& request,
                bool has_all_rows);
  // Returns kUnauthenticated if the token has expired or been revoked since it was checked, or if
  // the device to which it is bound has been removed.
  core::Status Recheck(const core::TokenLease& lease) const;
  core::Duration TimeLeft(const core::TokenLease& lease) const;

  // Returns `rule`, with the account filled in if the request looks one up by its name.
  AccessRule Resolved(AccessRule rule, const RequestBody& request) const;

  // Fills in the time of a revocation. Returns kBadRequest if it is malformed.
  core::Status StampRevocation(core::PutRecord* revocation) const;
  // Returns kBadRequest for a new user whose name could be taken for a uin in a token.
  core::Status CheckNewName(const RequestBody& request) const;

 private:
  core::Status CheckToken(core::Instant now, const core::Claims& claims, const AccessRule& rule,
                          const RequestBody& request, bool has_all_rows, Verdict* verdict);
  // Returns 0 if this region does not know the subject's account.
  core::Result<core::Uin> UserOf(const core::Claims& claims, core::Uin hint) const;
  core::Status CheckUser(core::Uin user, const AccessRule& rule, bool has_all_rows) const;
  // Refuses a registration that would create or change any other device than `device`.
  core::Status CheckOwnInstall(const core::RegisterDevice& command, core::DeviceNumber device,
                               bool has_all_rows) const;
  core::Status CheckWithoutToken(const Credentials& credentials, const AccessRule& rule,
                                 core::Issuer issuer, Verdict* verdict) const;
  bool HasSecret(const Credentials& credentials) const;

  std::optional<int64_t> RevokedThrough(core::Uin user, core::DeviceNumber device) const;

  const core::ClusterConfig& config_;
  const core::StoreView& store_;
  const Directory& directory_;
  core::Authenticator* const tokens_;
  const core::SnapshotKey sealing_key_;
  KeyedBuckets users_;
};

}  // namespace homeport::router
