#include "core/config/security_keys.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <filesystem>
#include <utility>

#include "core/config/addresses.h"
#include "core/config/config.h"

namespace homeport::core {
namespace {

constexpr size_t kOtherSecretsMax = 8;
constexpr std::array<std::string_view, 3> kSubjectForms = {"any", "name", "uin"};
constexpr std::array kAuthFiles = {std::pair{"keys", &AuthConfig::keys},
                                   std::pair{"jwks_ca", &AuthConfig::jwks_ca},
                                   std::pair{"hs256_secret_file", &AuthConfig::hs256_secret_file}};
constexpr std::array kEtcdFiles = {std::pair{"ca_file", &EtcdAccess::ca_file},
                                   std::pair{"cert_file", &EtcdAccess::cert_file},
                                   std::pair{"key_file", &EtcdAccess::key_file},
                                   std::pair{"password_file", &EtcdAccess::password_file}};

bool IsOneLine(std::string_view text) {
  return !text.empty() && std::ranges::none_of(text, [](unsigned char c) { return c < ' '; });
}

// Keys that travel in clear text could be replaced on the way, so http:// is only for this machine.
bool IsJwksUrl(std::string_view url) {
  if (!IsOneLine(url) || url.find(' ') != std::string_view::npos) return false;
  if (url.starts_with("https://")) return url.size() > std::string_view("https://").size();
  constexpr std::string_view kHttp = "http://";
  if (!url.starts_with(kHttp)) return false;
  url.remove_prefix(kHttp.size());
  const std::string authority(url.substr(0, url.find('/')));
  std::optional<HostAndPort> where = SplitHostPort(authority);
  if (!where) where = SplitHostPort(authority + ":80");
  return where && IsLoopbackHost(where->host);
}

std::vector<std::string> TakeSecrets(TableReader* reader, std::string_view key) {
  if (!reader->Has(key)) return {};
  const std::string expected =
      fmt::format("a list of up to {} strings of {} hex digits", kOtherSecretsMax, kSecretDigits);
  // The reader would show a bad value, so they are checked here.
  std::vector<std::string> secrets =
      reader->Texts(key, 0, kOtherSecretsMax, expected, [](std::string_view) { return true; });
  for (std::string& secret : secrets) {
    for (char& digit : secret) digit = static_cast<char>(std::tolower(digit));
    if (secret.size() != kSecretDigits ||
        secret.find_first_not_of("0123456789abcdef") != std::string::npos) {
      reader->Fail(key, expected, "another string");
    }
  }
  return secrets;
}

std::string KeyIfSet(std::string_view key, const std::string& value) {
  return value.empty() ? "" : fmt::format("{} = {}\n", key, Quoted(value));
}

std::string FormatSecrets(std::string_view key, const std::vector<std::string>& secrets) {
  return secrets.empty() ? "" : fmt::format("{} = [\"{}\"]\n", key, fmt::join(secrets, "\", \""));
}

}  // namespace

const toml::table* TakeSecurityKeys(TableReader* reader, SecurityConfig* config) {
  const std::string mode =
      reader->OptionalText("tls", R"("off", "allow", "prefer" or "require")",
                           [](std::string_view text) { return ParseTlsMode(text).has_value(); });
  config->tls = ParseTlsMode(mode).value_or(TlsMode::kOff);
  if (reader->Has("certs")) config->certs = reader->Text("certs", "a directory", IsOneLine);
  config->accepted_secrets = TakeSecrets(reader, "accepted_secrets");
  config->retired_secrets = TakeSecrets(reader, "retired_secrets");
  return reader->Has("auth") ? reader->Table("auth", "a table [auth]") : nullptr;
}

Result<AuthConfig> ReadAuth(const toml::table& table, const std::string& file) {
  TableReader reader(table, file, "auth");
  AuthConfig config;
  config.issuer = reader.Text("issuer", "the `iss` of the tokens", IsOneLine);
  config.audience = reader.Text("audience", "the `aud` of the tokens", IsOneLine);
  for (const auto& [key, member] : kAuthFiles) {
    config.*member = reader.OptionalText(key, "a file", IsOneLine);
  }
  config.jwks_url = reader.OptionalText(
      "jwks_url", "an https:// URL, or an http:// URL of this machine", IsJwksUrl);
  const std::string subject = reader.Text(
      "subject", R"("any", "name" or "uin")",
      [](std::string_view text) { return std::ranges::count(kSubjectForms, text) > 0; });
  if (!subject.empty()) {
    config.subject =
        static_cast<SubjectForm>(std::ranges::find(kSubjectForms, subject) - kSubjectForms.begin());
  }
  if (reader.Has("operator_tokens")) config.operator_tokens = reader.Flag("operator_tokens");
  if (reader.Has("user_rate")) {
    config.user_rate = static_cast<uint32_t>(
        reader.Integer("user_rate", 0, kRateMax,
                       fmt::format("a number per second up to {}, 0 for no limit", kRateMax)));
  }
  RETURN_IF_ERROR(reader.Finish());
  if (config.keys.empty() && config.jwks_url.empty() && config.hs256_secret_file.empty()) {
    reader.Fail("keys", "a file with public keys, or else jwks_url or hs256_secret_file",
                "none of them");
  }
  RETURN_IF_ERROR(reader.status());
  return config;
}

EtcdAccess TakeEtcdAccess(TableReader* reader, const std::string& file) {
  EtcdAccess access;
  const std::filesystem::path directory = std::filesystem::absolute(file).parent_path();
  for (const auto& [key, member] : kEtcdFiles) {
    const std::string path = reader->OptionalText(key, "a file", IsOneLine);
    if (!path.empty()) access.*member = (directory / path).lexically_normal().string();
  }
  access.user = reader->OptionalText("user", "the name of a user of etcd", IsOneLine);
  if (reader->status().ok() && access.cert_file.empty() != access.key_file.empty()) {
    reader->Fail("key_file", "both cert_file and key_file, or neither", "only one");
  }
  if (reader->status().ok() && access.user.empty() != access.password_file.empty()) {
    reader->Fail("password_file", "both user and password_file, or neither", "only one");
  }
  return access;
}

std::string FormatSecurityKeys(const SecurityConfig& config) {
  std::string text = FormatSecrets("accepted_secrets", config.accepted_secrets) +
                     FormatSecrets("retired_secrets", config.retired_secrets);
  if (config.tls != TlsMode::kOff) text += fmt::format("tls = \"{}\"\n", TlsModeName(config.tls));
  if (config.certs != SecurityConfig().certs) text += KeyIfSet("certs", config.certs);
  return text;
}

std::string FormatAuth(const AuthConfig& config) {
  if (!config.is_on()) return "";
  std::string text = "\n[auth]\n" + KeyIfSet("issuer", config.issuer) +
                     KeyIfSet("audience", config.audience) + KeyIfSet("jwks_url", config.jwks_url);
  for (const auto& [key, member] : kAuthFiles) text += KeyIfSet(key, config.*member);
  text += fmt::format("subject = \"{}\"\n", kSubjectForms.at(static_cast<size_t>(config.subject)));
  if (config.operator_tokens) text += "operator_tokens = true\n";
  if (config.user_rate != AuthConfig().user_rate) {
    text += fmt::format("user_rate = {}\n", config.user_rate);
  }
  return text;
}

std::string FormatEtcdAccess(const EtcdAccess& access) {
  std::string text = KeyIfSet("user", access.user);
  for (const auto& [key, member] : kEtcdFiles) text += KeyIfSet(key, access.*member);
  return text;
}

}  // namespace homeport::core
