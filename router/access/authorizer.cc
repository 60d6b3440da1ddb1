#include "router/access/authorizer.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <functional>

#include "core/messaging/model/chat_rows.h"
#include "core/messaging/model/keys.h"
#include "core/messaging/model/rows.h"
#include "core/messaging/model/user_rows.h"
#include "core/messaging/query/queries.h"
#include "core/messaging/query/records.h"
#include "core/messaging/query/visibility.h"
#include "core/messaging/values/revocation.h"
#include "router/wire/request_traits.h"
#include "router/wire/sealed_identity.h"

namespace homeport::router {

using core::AccountKind;
using core::Role;
using core::Status;
using core::Uin;
using Users = AccessRule::Users;

namespace {

// This many reads count as one command.
constexpr uint32_t kReadsPerCommand = 4;

template <class Number>
std::optional<Number> DecimalOf(std::string_view text) {
  Number number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return number;
}

// Returns 0 unless the text is a uin as the API writes it.
Uin UinInText(std::string_view text) {
  const Uin uin(text.starts_with('0') ? 0 : DecimalOf<uint64_t>(text).value_or(0));
  return core::BirthIncarnation(uin) != core::Incarnation() ? uin : Uin();
}

int64_t SecondOf(core::WallMs time) {
  return std::chrono::floor<std::chrono::seconds>(time).count();
}

Status CheckOperator(Role role, bool may_read_bodies, const AccessRule& rule) {
  if (!rule.operators) return Status::Refused("only the cluster's own processes may do this");
  if (role < *rule.operators) {
    return Status::Refused(fmt::format("this needs the role {}, and yours is {}",
                                       core::RoleName(*rule.operators), core::RoleName(role)));
  }
  // A sync acknowledges messages for its device, and replaces that device's long poll.
  if (rule.device != core::DeviceNumber() && role != Role::kAdmin) {
    return Status::Refused("only an admin may act as one of a user's devices");
  }
  if (rule.reads_bodies && !may_read_bodies) {
    return Status::Refused("this needs the right to read message bodies");
  }
  return {};
}

Status CheckCertificate(const core::PeerIdentity& identity, const AccessRule& rule) {
  if (core::IsOperatorRole(identity.role)) {
    return CheckOperator(identity.role, identity.may_read_bodies, rule);
  }
  const bool is_allowed = (identity.role == Role::kNode && rule.nodes) ||
                          (identity.role == Role::kGateway && rule.gateways) ||
                          (identity.role == Role::kService && rule.services);
  if (is_allowed) return {};
  return Status::Refused(
      fmt::format("a {}'s certificate does not allow this", core::RoleName(identity.role)));
}

Status UserWasDeleted() {
  return core::Unauthenticated(core::Refusal::kRevoked, "the token's user has been deleted");
}

// Refuses a token that was issued for a deleted user whose name may now be another's.
Status CheckNotOfEarlierAccount(const core::StoreView& store, uint16_t shards,
                                const core::Claims& claims) {
  const std::string key =
      core::NameKey(core::ShardOfName(claims.subject, shards), AccountKind::kUser, claims.subject);
  const std::optional<core::Row> binding = core::ReadRow(store, key);
  if (binding && binding->stamp.version <= core::Version(1)) return {};  // It is the first.
  const core::RetiredName retired = core::FindRetiredName(store, key);
  if (retired.accounts > 0 && SecondOf(claims.issued_at) <= SecondOf(core::WallMs(retired.last_ms)))
    return UserWasDeleted();
  if (!binding || binding->stamp.version.value() <= retired.accounts + 1) return {};
  return Status::Unavailable(
      "this region does not know yet when the name's earlier user was deleted; try again");
}

std::string HolderOf(const core::Claims& claims) {
  const std::string_view kind = claims.operator_role ? core::RoleName(*claims.operator_role)
                                : claims.is_service  ? "service"
                                                     : "user";
  return fmt::format("{} {} (token)", kind, claims.subject);
}

}  // namespace

Authorizer::Authorizer(const core::ClusterConfig* config, const core::StoreView* store,
                       const Directory* directory, core::Authenticator* tokens)
    : config_(*config),
      store_(*store),
      directory_(*directory),
      tokens_(tokens),
      sealing_key_(core::SealingKeyOf(*config)),
      users_(config->security.auth.user_rate) {}

Verdict Authorizer::Check(core::Instant now, const Credentials& credentials,
                          const RequestBody& request, bool has_all_rows) {
  const AccessRule rule = RuleOf(request);
  Verdict verdict;
  if (rule.is_public) return verdict;
  const core::Caller* caller = credentials.caller;
  core::ClaimsPtr claims;
  bool is_operator = false;
  if (!config_.security.auth.is_on() || credentials.token.empty()) {
    verdict.status = CheckWithoutToken(credentials, rule, IssuerOf(request), &verdict);
    is_operator = caller != nullptr && caller->identity
                      ? caller->identity->IsAtLeast(Role::kViewer)
                      : HasSecret(credentials) && IssuerOf(request) == core::Issuer::kOperator;
  } else if (tokens_ == nullptr) {
    verdict.status = Status::Unavailable("this process was started without the keys for tokens");
  } else if (const auto verified = tokens_->Verify(credentials.token); verified.ok()) {
    claims = *verified;
    is_operator = claims->operator_role.has_value();
    verdict.status = CheckToken(now, *claims, rule, request, has_all_rows, &verdict);
  } else {
    verdict.status = verified.status();
  }

  const std::optional<core::Refusal> refusal = core::RefusalOf(verdict.status);
  if (caller == nullptr || !(refusal || (verdict.status.ok() && is_operator && rule.is_audited))) {
    return verdict;
  }
  const bool is_by_secret = is_operator && claims == nullptr && !caller->identity;
  verdict.audit = {claims != nullptr ? HolderOf(*claims)
                   : is_by_secret    ? "holder of the cluster's secret"
                                     : caller->Who(),
                   caller->address,
                   DescribeRequest(request, config_),
                   refusal ? verdict.status.ToString() : "",
                   refusal,
                   is_operator};
  return verdict;
}

bool Authorizer::HasSecret(const Credentials& credentials) const {
  return config_.security.tls != core::TlsMode::kRequire &&
         IsSealed(sealing_key_, SealedRole::kOperator, credentials.peer);
}

Status Authorizer::CheckWithoutToken(const Credentials& credentials, const AccessRule& rule,
                                     core::Issuer issuer, Verdict* verdict) const {
  if (issuer == core::Issuer::kGateway) {
    return Status::Refused("only the gateway itself issues this command");
  }
  const bool has_auth = config_.security.auth.is_on();
  if (!has_auth && issuer == core::Issuer::kClient) return {};
  if (credentials.caller != nullptr && credentials.caller->identity) {
    verdict->may_read_bodies = credentials.caller->identity->may_read_bodies;
    return CheckCertificate(*credentials.caller->identity, rule);
  }
  if (HasSecret(credentials)) return {};
  const bool requires_tls = config_.security.tls == core::TlsMode::kRequire;
  const bool is_of_region = !requires_tls && IsFront(sealing_key_, credentials.peer);
  if (is_of_region && rule.nodes && issuer == core::Issuer::kClient) return {};
  if (has_auth) return core::TokenMissing();
  return Status::Refused(requires_tls
                             ? "this needs an operator's certificate"
                             : "an admin command needs the cluster's secret from cluster.toml, and "
                               "must be sent to a gateway of the region itself");
}

Status Authorizer::CheckToken(core::Instant now, const core::Claims& claims, const AccessRule& rule,
                              const RequestBody& request, bool has_all_rows, Verdict* verdict) {
  core::TokenLease& lease =
      verdict->lease.emplace(core::TokenLease{{}, {}, claims.issued_at, claims.expires_at});
  verdict->may_read_bodies = claims.may_read_bodies;
  if (claims.is_service && rule.services) return {};
  if (claims.operator_role)
    return CheckOperator(*claims.operator_role, claims.may_read_bodies, rule);
  if (claims.is_service || rule.users == Users::kNobody) {
    return Status::Refused(rule.services ? "this needs a token with the scope homeport:service"
                                         : "only operators may do this");
  }

  const AccessRule named = Resolved(rule, request);
  ASSIGN_OR_RETURN(lease.user, UserOf(claims, named.account));
  if (const auto account = lease.user != Uin() && UinInText(claims.subject) == lease.user
                               ? core::FindAccount(store_, config_.shards, lease.user)
                               : std::nullopt;
      account && account->kind != AccountKind::kUser) {
    return core::Unauthenticated(core::Refusal::kBadToken, "the token's \"sub\" is not a user");
  }
  const core::DeviceNumber none;
  lease.device = claims.device != none ? claims.device : rule.device;
  const auto* change = std::get_if<core::ChangeCommand>(&request);
  const auto* removal = std::get_if<core::RemoveDevice>(change);
  // A device that signs out may retry its removal, and revoke its tokens afterwards.
  lease.ends_with_device = claims.device != none && removal == nullptr && !RevokedBy(request);
  RETURN_IF_ERROR(Recheck(lease));
  const core::DeviceNumber device = removal != nullptr ? removal->device : rule.device;
  if (claims.device != none && device != none && device != claims.device) {
    return Status::Refused("the token is for another device");
  }
  if (claims.device != none && RevokedBy(request) &&
      std::get<core::PutRecord>(std::get<core::ChangeCommand>(request)).key !=
          core::RevocationKey(claims.device)) {
    return Status::Refused("the token of a device can revoke only that device");
  }
  if (claims.device != none && std::get_if<core::DeleteUser>(change) != nullptr) {
    return Status::Refused("the token of a device cannot delete its user");
  }
  // Every other read waits until the rows are there, and so until the revocations are.
  if (!has_all_rows && std::holds_alternative<ReadRecordRequest>(request)) {
    return Status::Unavailable("this region has not read all revocations yet; try again");
  }
  // The limit comes after the token's checks, so that nobody else can use up a user's allowance.
  const uint64_t key =
      lease.user != Uin() ? lease.user.value() : std::hash<std::string>()(claims.subject);
  const bool is_command = rule.operators == Role::kAdmin || RevokedBy(request).has_value();
  if (const auto wait = users_.Take(now, key, is_command ? 1 : kReadsPerCommand)) {
    return TooFast(*wait, "this user");
  }
  RETURN_IF_ERROR(CheckUser(lease.user, named, has_all_rows));
  const auto* registration = std::get_if<core::RegisterDevice>(change);
  if (claims.device == none || registration == nullptr) return {};
  return CheckOwnInstall(*registration, claims.device, has_all_rows);
}

AccessRule Authorizer::Resolved(AccessRule rule, const RequestBody& request) const {
  if (const auto* resolve = std::get_if<ResolveRequest>(&request)) {
    rule.account =
        core::FindName(store_, config_.shards, resolve->kind, resolve->name).value_or(Uin());
  }
  return rule;
}

Status Authorizer::CheckOwnInstall(const core::RegisterDevice& command, core::DeviceNumber device,
                                   bool has_all_rows) const {
  RETURN_IF_ERROR(directory_.ServedHere(command.user));
  const core::ShardId shard = core::ShardOf(command.user, config_.shards);
  const core::Counters counters = core::ReadCounters(store_, shard, command.user).counters;
  // A new install gets the next number. A token may have been issued for that number in advance, or
  // a failover may have lost the first registration.
  int number = counters.last_device.value() + 1;
  for (const core::DevicePosition& known : counters.devices) {
    const auto row = core::ReadLive(store_, core::DeviceKey(shard, command.user, known.number));
    const auto registered = row ? core::DecodeDevice(*row) : std::nullopt;
    if (registered && registered->install == command.install) number = known.number.value();
  }
  if (number == device.value()) return {};
  if (!has_all_rows)
    return Status::Unavailable("this region has not read all devices yet; try again");
  return Status::Refused("the token of a device can register only that device");
}

core::Result<Uin> Authorizer::UserOf(const core::Claims& claims, Uin hint) const {
  const core::SubjectForm form = config_.security.auth.subject;
  const Uin as_uin = form == core::SubjectForm::kName ? Uin() : UinInText(claims.subject);
  if (form == core::SubjectForm::kUin) {
    if (as_uin != Uin()) return as_uin;
    return core::Unauthenticated(core::Refusal::kBadToken, "the token's \"sub\" must be a uin");
  }
  const std::optional<Uin> named =
      core::FindName(store_, config_.shards, AccountKind::kUser, claims.subject);
  if (as_uin != Uin() && named && named != as_uin) {
    return core::Unauthenticated(
        core::Refusal::kBadToken,
        "the token's \"sub\" is the name of one user and the uin of another; set auth.subject");
  }
  if (as_uin != Uin()) return as_uin;
  RETURN_IF_ERROR(CheckNotOfEarlierAccount(store_, config_.shards, claims));
  if (named || hint == Uin()) return named.value_or(Uin());
  // A name's row comes from another region, so a new user's home may have the account first.
  std::optional<core::AccountInfo> account = core::FindAccount(store_, config_.shards, hint);
  if (account && account->owner != Uin()) {
    account = core::FindAccount(store_, config_.shards, account->owner);
  }
  const bool is_subject =
      account && account->kind == AccountKind::kUser && account->name == claims.subject;
  return is_subject ? account->uin : Uin();
}

Status Authorizer::CheckUser(Uin user, const AccessRule& rule, bool has_all_rows) const {
  if (rule.users == Users::kAnybody || (user != Uin() && user == rule.account)) return {};
  const auto account = core::FindAccount(store_, config_.shards, rule.account);
  const bool is_group = account && account->kind == AccountKind::kGroup;
  const core::Visibility visibility(&store_, config_.shards);
  if (rule.users == Users::kIfVisible && (!account || visibility.MayLookUp(user, *account)))
    return {};
  if (rule.users == Users::kSelfOrOwner && is_group && user != Uin() && account->owner == user) {
    return {};
  }
  const bool needs_membership = rule.users == Users::kIfVisible || rule.users == Users::kIfMember;
  if (needs_membership && !visibility.HasAllOf(rule.account)) {
    return Status::Unavailable(
        "this region does not know all of the group's members yet; try again");
  }
  if (needs_membership && visibility.IsMember(rule.account, user)) return {};

  const auto not_known = [] {
    return Status::Unavailable("this region does not know the token's user yet; try again");
  };
  if (!has_all_rows) return not_known();
  if (needs_membership) return Status::Refused("only the group's members may see this");
  if (user == Uin() && !account) {
    if (!rule.is_at_home_of_account) return not_known();
    RETURN_IF_ERROR(directory_.ServedHere(rule.account));
  }
  return Status::Refused("the token belongs to another user");
}

std::optional<int64_t> Authorizer::RevokedThrough(Uin user, core::DeviceNumber device) const {
  const std::optional<std::string> bytes =
      core::ReadLive(store_, core::RecordKey(core::ShardOf(user, config_.shards), user,
                                             core::kRevocationTable, core::RevocationKey(device)));
  const std::optional<core::Record> record = bytes ? core::DecodeRecord(*bytes) : std::nullopt;
  return record ? DecimalOf<int64_t>(record->value) : std::nullopt;
}

Status Authorizer::Recheck(const core::TokenLease& lease) const {
  if (TimeLeft(lease) <= core::Duration(0)) return core::TokenExpired();
  if (lease.user == Uin()) return {};
  if (core::IsDeleted(store_, config_.shards, lease.user)) return UserWasDeleted();
  if (lease.ends_with_device) {
    const std::optional<core::Row> row = core::ReadRow(
        store_,
        core::DeviceKey(core::ShardOf(lease.user, config_.shards), lease.user, lease.device));
    if (row && row->deleted) {
      return core::Unauthenticated(core::Refusal::kRevoked, "the token's device has been removed");
    }
  }
  std::optional<int64_t> through = RevokedThrough(lease.user, {});
  if (lease.device != core::DeviceNumber()) {
    through = std::max(through, RevokedThrough(lease.user, lease.device));
  }
  if (!through || SecondOf(lease.issued_at) > *through) return {};
  return core::Unauthenticated(core::Refusal::kRevoked, "the token has been revoked");
}

core::Duration Authorizer::TimeLeft(const core::TokenLease& lease) const {
  constexpr core::WallMs kLongest = std::chrono::hours(24);  // More might overflow a Duration.
  return std::min(lease.expires_at - tokens_->Now(), kLongest);
}

Status Authorizer::StampRevocation(core::PutRecord* revocation) const {
  if (tokens_ == nullptr) {
    return Status::BadRequest("this cluster has no [auth], so it has no tokens to revoke");
  }
  const std::optional<core::DeviceNumber> device = core::DeviceOfRevocation(revocation->key);
  if (!device) return Status::BadRequest("a revocation is for a user or for one of its devices");
  // A clock that is behind must not undo an earlier revocation.
  revocation->value = std::to_string(
      std::max(SecondOf(tokens_->Now()), RevokedThrough(revocation->user, *device).value_or(0)));
  return {};
}

Status Authorizer::CheckNewName(const RequestBody& request) const {
  const core::AuthConfig& auth = config_.security.auth;
  if (!auth.is_on() || auth.subject != core::SubjectForm::kAny) return {};
  const auto is_ambiguous = [](const auto* creation) {
    return creation != nullptr && creation->kind == AccountKind::kUser &&
           UinInText(creation->name) != Uin();
  };
  if (!is_ambiguous(std::get_if<core::ClaimName>(&request)) &&
      !is_ambiguous(std::get_if<core::CreateAccount>(&request))) {
    return {};
  }
  return Status::BadRequest(
      "a token could not tell this name from a uin; choose another, or set auth.subject");
}

}  // namespace homeport::router
