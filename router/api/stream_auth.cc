// The part of StreamSession that authenticates a WebSocket and ends it with its token.
//
//   {"auth"} --> look up the token's user --> hold a request at the gateway until the token is
//                                             revoked; hold the next one when that one is over
//
// The frontend checks the token only to refuse early. Every request carries it to the gateway,
// which checks it again.
#include <algorithm>
#include <charconv>
#include <utility>

#include "core/security/audit_record.h"
#include "router/api/stream_session.h"

namespace homeport::router {

using core::Instant;
using core::Status;

namespace {

// Outside the user's home, a revocation may end the connection only this much later.
constexpr uint32_t kWatchMs = 60'000;

RequestBody LookUpOf(const core::Claims& claims, core::SubjectForm form) {
  const std::string& subject = claims.subject;
  uint64_t number = 0;
  const auto [end, error] =
      std::from_chars(subject.data(), subject.data() + subject.size(), number);
  const bool is_uin = form != core::SubjectForm::kName && error == std::errc() &&
                      end == subject.data() + subject.size() && !subject.starts_with('0') &&
                      core::BirthIncarnation(core::Uin(number)) != core::Incarnation();
  if (is_uin) return ShowRequest{core::Uin(number)};
  return ResolveRequest{core::AccountKind::kUser, subject};
}

}  // namespace

void StreamSession::RequireToken(Instant now, core::Authenticator* tokens) {
  auth_ = Auth();
  auth_->tokens = tokens;
  auth_->ends_at = now + kAuthenticateWithin;
}

void StreamSession::Authenticate(Instant now, const nlohmann::json& id, const nlohmann::json& args,
                                 StreamOutput* out) {
  if (!auth_) {
    core::Json reply = {{"auth", core::Json::object()}};
    if (!id.is_null()) reply["id"] = id;
    return Send(reply, out);  // A client need not know that this cluster checks no tokens.
  }
  const nlohmann::json& token = args.is_object() && args.contains("token") ? args["token"] : args;
  const auto verified = auth_->tokens->Verify(token.is_string() ? token.get<std::string>() : "");
  if (!verified.ok()) return EndAuthentication(id, verified.status(), out);
  const core::ClaimsPtr& claims = *verified;
  if (auth_->claims != nullptr && auth_->claims->subject != claims->subject) {
    return EndAuthentication(id, Status::Refused("the new token belongs to another user"), out);
  }
  if (auth_->reply_to) ConfirmAuthentication(out);  // A renewal has overtaken it.
  auth_->claims = claims;
  auth_->token = token.get<std::string>();
  auth_->ends_at = now + std::min<core::WallMs>(claims->expires_at - auth_->tokens->Now(),
                                                std::chrono::hours(24 * 365));
  auth_->first_ask = next_token_;
  auth_->reply_to = id;
  if (auth_->asked != 0) out->cancels.push_back(std::exchange(auth_->asked, 0));
  auth_->user = {};
  auth_->ask_at.reset();
  if (claims->is_user()) {
    WatchToken(out);
  } else {
    ConfirmAuthentication(out);
  }
  if (closed_ || state_ != State::kWaiting) return;
  Unsubscribe(out);  // The request for news that waits would end with the old token.
  Await(out);
}

void StreamSession::WatchToken(StreamOutput* out) {
  auth_->asked = next_token_++;
  AwaitNewsRequest watch{auth_->user, {}, "", kWatchMs};
  watch.watches_token = true;
  out->asks.push_back(
      {auth_->asked, auth_->user != core::Uin()
                         ? RequestBody(std::move(watch))
                         : LookUpOf(*auth_->claims, config_->security.auth.subject)});
}

void StreamSession::ConfirmAuthentication(StreamOutput* out) {
  core::Json reply;
  if (!auth_->reply_to->is_null()) reply["id"] = *auth_->reply_to;
  auth_->reply_to.reset();
  reply["auth"]["expires_at"] = core::FormatTime(auth_->claims->expires_at.count());
  if (auth_->user != core::Uin()) reply["auth"]["user"] = std::to_string(auth_->user.value());
  Send(reply, out);
}

bool StreamSession::OnAuthAnswer(Instant now, uint64_t token, const ResponseBody& body,
                                 StreamOutput* out) {
  const auto* status = std::get_if<Status>(&body);
  // A request that was sent with an earlier token fails alone.
  if (status != nullptr && status->code() == core::Code::kUnauthenticated &&
      token >= auth_->first_ask) {
    const auto pending = pending_.find(token);
    EndAuthentication(
        pending != pending_.end() ? pending->second.id : auth_->reply_to.value_or(nullptr), *status,
        out);
    out->refusal.reset();  // The gateway has counted it.
    return true;
  }
  if (token != auth_->asked) return false;
  auth_->asked = 0;
  if (const auto* found = std::get_if<ResolvedAnswer>(&body)) {
    auth_->user = found->account ? found->account->uin : found->bound;
  }
  if (auth_->reply_to) ConfirmAuthentication(out);
  if (closed_) return true;
  if (status == nullptr && auth_->user != core::Uin()) {
    WatchToken(out);
  } else {
    auth_->ask_at = now + options_.rest;
  }
  return true;
}

void StreamSession::TickAuthentication(Instant now, StreamOutput* out) {
  if (now >= auth_->ends_at) {
    return EndAuthentication(
        nullptr, auth_->claims != nullptr ? core::TokenExpired() : core::TokenMissing(), out);
  }
  if (!auth_->ask_at || now < *auth_->ask_at) return;
  auth_->ask_at.reset();
  WatchToken(out);
}

void StreamSession::EndAuthentication(const nlohmann::json& id, const Status& why,
                                      StreamOutput* out) {
  SendError(id, why, out);
  if (closed_) return;
  constexpr uint16_t kTryAgainLater = 1013;
  const bool is_refusal = core::RefusalOf(why).has_value();
  out->close = {is_refusal ? kNotAuthenticated : kTryAgainLater,
                std::string(core::CodeName(why.code()))};
  if (is_refusal) out->refusal = why;
  OnClosed(out);
}

}  // namespace homeport::router
