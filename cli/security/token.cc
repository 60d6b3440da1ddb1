// homeport token, and homeport user revoke.
#include <thread>

#include "cli/common/accounts.h"
#include "cli/common/credentials.h"
#include "cli/common/verbs.h"
#include "cli/security/local_tokens.h"
#include "core/io/clock.h"
#include "core/messaging/values/revocation.h"

namespace homeport::cli {
namespace {

constexpr uint32_t kTokenSecondsMax = 366 * 24 * 3600;

struct TokenOptions {
  std::string subject;
  uint16_t device = 0;
  bool service = false;
  std::string role;
  bool bodies = false;
  uint32_t seconds = 3600;
};

Status PrintToken(const Globals& globals, const TokenOptions& options) {
  ASSIGN_OR_RETURN(const ClusterConfig config, LoadConfigOnly(globals));
  ASSIGN_OR_RETURN(const LocalTokens tokens, LocalTokens::Open(config));
  if (!options.role.empty() && !config.security.auth.operator_tokens) {
    return Status::BadRequest("--role needs operator_tokens = true in [auth]");
  }
  core::Claims claims{.subject = options.subject.empty() ? "service" : options.subject,
                      .device = core::DeviceNumber(options.device),
                      .is_service = options.service,
                      .operator_role = core::ParseRole(options.role),
                      .may_read_bodies = options.bodies};
  if (!core::IsUtf8(claims.subject) || (options.subject.empty() && !options.service)) {
    return Status::BadRequest("say whose token it is, in UTF-8: --user NAME, or --service");
  }
  const std::string token = tokens.Sign(&claims, std::chrono::seconds(options.seconds));
  globals.format == Format::kJson
      ? PrintJson({{"token", token}, {"expires_at", FormatTime(claims.expires_at.count())}})
      : PrintLine(token);
  return {};
}

int RevokeTokens(const Globals& globals, const TokenOptions& options) {
  const auto found = FindUser(globals, options.subject);
  if (!found.ok()) return PrintError("user revoke", found.status());
  const auto changed = found->client->Change(
      core::RevokeTokens(found->user.uin, core::DeviceNumber(options.device)));
  // `iat` counts whole seconds. A token that is issued after this command must be of a later one.
  if (changed.ok()) {
    std::this_thread::sleep_for(std::chrono::seconds(1) -
                                core::WallNow() % std::chrono::seconds(1));
  }
  if (changed.ok() && options.device != 0) {
    Say("A token without the claim homeport_device can still act for the user. To end those too, "
        "leave out --device.");
  }
  return PrintChanged("user revoke", changed, globals.format, "revoked", "revoked");
}

}  // namespace

void AddToken(CommandLine& line) {
  const auto options = std::make_shared<TokenOptions>();
  flags::App* token = line.Add(&line.app, "token", "Issue a token, for development and tests",
                               [&globals = line.globals, options] {
                                 const Status done = PrintToken(globals, *options);
                                 return done.ok() ? kExitOk : PrintError("token", done);
                               });
  token->example("homeport token --user alice");
  token->add_option("--user", options->subject, "The account's name or uin, or an operator's name")
      ->type_name("NAME");
  token->add_option("--device", options->device, "Limit the token to one of the user's devices")
      ->type_name("NUMBER");
  token->add_flag("--service", options->service, "Let it create accounts and act for any user");
  const flags::Option* role = token->add_option("--role", options->role, "Make it an operator's")
                                  ->check(flags::IsMember({"viewer", "operator", "admin"}));
  token->add_flag("--bodies", options->bodies, "Let the operator read message bodies and records")
      ->needs(role);
  token->add_option("--ttl", options->seconds, "How long the token is valid")
      ->type_name("SECONDS")
      ->check(flags::Range(uint32_t{1}, kTokenSecondsMax))
      ->capture_default_str();
}

void AddUserRevoke(CommandLine& line, flags::App* noun) {
  const auto options = std::make_shared<TokenOptions>();
  flags::App* revoke =
      line.Add(noun, "revoke", "Refuse the tokens that a user has been issued so far",
               [&globals = line.globals, options] { return RevokeTokens(globals, *options); });
  revoke->example("homeport user revoke alice --device 2");
  revoke->add_option("name", options->subject, "The user's account name")->required();
  revoke->add_option("--device", options->device, "Only the tokens of this device")
      ->type_name("NUMBER");
}

}  // namespace homeport::cli
