#include "cli/feed/webhook_config.h"

#include <curl/curl.h>
#include <fmt/format.h>
#include <algorithm>
#include <filesystem>
#include "core/config/table_reader.h"
#include "core/io/files.h"
#include "core/messaging/values/feed_event.h"
#include "core/text.h"

namespace homeport::cli {
namespace {

constexpr size_t kTargetsMax = 32;
constexpr size_t kPatternsMax = 32;
constexpr uint64_t kTargetsFileBytesMax = 1 << 20;
constexpr std::string_view kSecretPrefix = "whsec_";

bool MatchesType(std::string_view pattern, std::string_view type) {
  return pattern.ends_with('*') ? type.starts_with(pattern.substr(0, pattern.size() - 1))
                                : type == pattern;
}

bool IsEventPattern(std::string_view pattern) {
  const auto matches = [&](std::string_view type) { return MatchesType(pattern, type); };
  return matches(kOfflineEvent) || std::ranges::any_of(core::kFeedTypeNames, matches);
}

bool IsTargetName(std::string_view name) {
  return !name.empty() && name.size() <= 64 &&
         name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_") == std::string_view::npos;
}

bool IsHttpUrl(std::string_view url) {
  const std::unique_ptr<CURLU, decltype(&curl_url_cleanup)> parsed(curl_url(), curl_url_cleanup);
  return (url.starts_with("http://") || url.starts_with("https://")) &&
         curl_url_set(parsed.get(), CURLUPART_URL, std::string(url).c_str(), 0) == CURLUE_OK;
}

std::string KeyOfSecret(std::string_view secret) {
  if (!secret.starts_with(kSecretPrefix)) return "";
  return core::FromBase64(secret.substr(kSecretPrefix.size())).value_or("");
}

bool IsWebhookSecret(std::string_view secret) {
  const size_t bytes = KeyOfSecret(secret).size();
  return bytes >= 24 && bytes <= 64;
}

core::Result<WebhookTarget> ReadTarget(core::TableReader reader, const std::string& file) {
  constexpr std::string_view kSecret = "\"whsec_\" followed by 24 to 64 bytes in base64";
  WebhookTarget target;
  target.name = reader.Text("name", "up to 64 of a-z, 0-9, - and _", IsTargetName);
  target.url = reader.Secret("url", "an http or https URL", IsHttpUrl);  // It may hold a password.
  target.keys.push_back(KeyOfSecret(reader.Secret("secret", kSecret, IsWebhookSecret)));
  if (reader.Has("previous_secret")) {
    target.keys.push_back(KeyOfSecret(reader.Secret("previous_secret", kSecret, IsWebhookSecret)));
  }
  if (reader.Has("events")) {
    target.events =
        reader.Texts("events", 1, kPatternsMax,
                     R"(event types, such as "message.offline" or "account.*")", IsEventPattern);
  }
  if (reader.Has("attempts_max")) {
    target.attempts_max =
        reader.Integer("attempts_max", 0, INT32_MAX, "a number, or 0 for no limit");
  }
  if (reader.Has("ca")) {
    target.ca = std::filesystem::path(file).parent_path() /
                reader.Text("ca", "a file", [](std::string_view path) { return !path.empty(); });
    if (!core::Exists(target.ca)) reader.Fail("ca", "a file that exists", core::Quoted(target.ca));
  }
  RETURN_IF_ERROR(reader.Finish());
  return target;
}

}  // namespace

bool WebhookTarget::Wants(std::string_view type) const {
  return type == core::NameOf(core::FeedType::kGap) ||
         std::ranges::any_of(events,
                             [&](const std::string& one) { return MatchesType(one, type); });
}

core::Result<std::vector<WebhookTarget>> LoadWebhookTargets(const std::string& file) {
  ASSIGN_OR_RETURN(const std::string text, core::ReadTextFile(file, kTargetsFileBytesMax));
  ASSIGN_OR_RETURN(const toml::table root, core::ParseToml(text, file));
  core::TableReader reader(root, file, "");
  const auto tables = reader.Tables("webhook", 1, kTargetsMax, "1 to 32 tables [[webhook]]");
  RETURN_IF_ERROR(reader.Finish());
  std::vector<WebhookTarget> targets;
  for (const toml::table* table : tables) {
    ASSIGN_OR_RETURN(
        WebhookTarget target,
        ReadTarget({*table, file, fmt::format("webhook[{}]", targets.size() + 1)}, file));
    if (std::ranges::count(targets, target.name, &WebhookTarget::name) > 0) {
      return core::Status::BadRequest(
          fmt::format("{}: two webhooks have the name {}", file, target.name));
    }
    targets.push_back(std::move(target));
  }
  return targets;
}

}  // namespace homeport::cli
