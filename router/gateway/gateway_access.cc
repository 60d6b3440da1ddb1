// Applies the Authorizer's verdicts, and collects the records for the audit log.
#include "router/gateway/gateway_impl.h"

#include <utility>

#include "router/wire/sealed_identity.h"

namespace homeport::router {

using core::Status;

bool Gateway::Impl::Authorize(const Origin& origin, const core::Caller* caller,
                              const std::string& client, DecodedRequest* request) {
  Verdict verdict =
      authorizer.Check(now, {origin.peer, caller, request->token}, request->body, region->ready());
  lease = verdict.lease;
  may_read_bodies = verdict.may_read_bodies;
  if (verdict.audit) {
    // Only a frontend is believed when it says for whom it asks.
    const bool is_front = caller->identity ? core::IsServerRole(caller->identity->role)
                                           : IsFront(sealing_key, origin.peer);
    if (is_front && !client.empty()) verdict.audit->from = client + " via " + caller->address;
    audits.insert_or_assign(origin, std::move(*verdict.audit));
  }
  if (verdict.status.code() == core::Code::kOverloaded) ++stats.limited;
  Status& status = verdict.status;
  if (status.ok()) status = authorizer.CheckNewName(request->body);
  if (status.ok() && RevokedBy(request->body)) {
    status = authorizer.StampRevocation(
        &std::get<core::PutRecord>(std::get<core::ChangeCommand>(request->body)));
  }
  if (status.ok()) return true;
  if (const AccessRule rule = RuleOf(request->body);
      status.code() == core::Code::kRefused &&
      (rule.users == AccessRule::Users::kIfMember || rule.users == AccessRule::Users::kIfVisible)) {
    const core::Uin group = authorizer.Resolved(rule, request->body).account;
    if (Status unsure = admission.CheckKnowsMembers(group); !unsure.ok()) status = unsure;
  }
  Reply(origin, status);
  // A refusal must stay cheap, so a node does not run it again after a barrier.
  using Kind = GatewayOutput::Reply::Kind;
  Kind& kind = out->replies.back().kind;
  if (kind == Kind::kOfAllShards) kind = Kind::kOfOneShard;
  return false;
}

Status Gateway::Impl::CheckLease(const Origin& origin,
                                 const std::optional<core::TokenLease>& held) {
  Status status = held ? authorizer.Recheck(*held) : Status();
  if (status.ok() || audits.contains(origin)) return status;
  const std::string who = held->user != core::Uin()
                              ? "user " + std::to_string(held->user.value()) + " (token)"
                              : "holder of a token";
  audits[origin] = {who, "", "go on waiting", status.ToString(), core::RefusalOf(status)};
  return status;
}

void Gateway::Impl::FinishAudit(const Origin& origin, std::string outcome) {
  auto pending = audits.extract(origin);
  if (pending.empty() || outcome.empty()) return;
  pending.mapped().outcome = std::move(outcome);
  out->audits.push_back({origin.peer, origin.number, std::move(pending.mapped())});
}

}  // namespace homeport::router
