#include "cli/feed/webhook_sender.h"

#include <curl/curl.h>
#include <fmt/format.h>
#include <sodium.h>
#include "cli/feed/follower.h"
#include "core/io/clock.h"
#include "core/io/files.h"

namespace homeport::cli {
namespace {

constexpr long kPostTimeoutMs = 15'000;
constexpr core::Duration kFirstBackoff = std::chrono::milliseconds(500);
constexpr std::chrono::seconds kBackoffMax{300};
constexpr int kHttpGone = 410;

std::string SignatureOf(const std::string& key, const std::string& content) {
  const auto bytes = [](const std::string& text) {
    return reinterpret_cast<const unsigned char*>(text.data());
  };
  crypto_auth_hmacsha256_state state;
  crypto_auth_hmacsha256_init(&state, bytes(key), key.size());
  crypto_auth_hmacsha256_update(&state, bytes(content), content.size());
  std::array<unsigned char, crypto_auth_hmacsha256_BYTES> mac{};
  crypto_auth_hmacsha256_final(&state, mac.data());
  return "v1," + core::Base64(std::string(mac.begin(), mac.end()));
}

CURL* NewCurl() {
  static const CURLcode kReady = curl_global_init(CURL_GLOBAL_DEFAULT);
  return kReady == CURLE_OK ? curl_easy_init() : nullptr;
}

size_t DiscardBody(char*, size_t size, size_t count, void*) {
  return size * count;
}

int AbortIfStopped(void*, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
  return IsFeedStopped() ? 1 : 0;
}

}  // namespace

WebhookSender::WebhookSender(WebhookTarget target)
    : target_(std::move(target)), curl_(NewCurl(), curl_easy_cleanup) {
  CURL* easy = curl_.get();
  curl_easy_setopt(easy, CURLOPT_URL, target_.url.c_str());
  curl_easy_setopt(easy, CURLOPT_PROTOCOLS_STR, "http,https");
  if (target_.url.starts_with("http://")) curl_easy_setopt(easy, CURLOPT_NOPROXY, "*");
  if (!target_.ca.empty()) {
    curl_easy_setopt(easy, CURLOPT_CAINFO, target_.ca.c_str());
    curl_easy_setopt(easy, CURLOPT_CAPATH, nullptr);
  }
  curl_easy_setopt(easy, CURLOPT_USERAGENT, "Homeport");
  curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, DiscardBody);
  curl_easy_setopt(easy, CURLOPT_XFERINFOFUNCTION, AbortIfStopped);
  curl_easy_setopt(easy, CURLOPT_NOPROGRESS, 0L);
  curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L);
  curl_easy_setopt(easy, CURLOPT_TIMEOUT_MS, kPostTimeoutMs);
}

WebhookSender::Outcome WebhookSender::Post(const std::string& id, const std::string& body) {
  const std::string timestamp = std::to_string(core::WallNow().count() / 1000);
  std::string signatures = "webhook-signature:";
  for (const std::string& key : target_.keys) {
    signatures += ' ' + SignatureOf(key, fmt::format("{}.{}.{}", id, timestamp, body));
  }
  curl_slist* headers = curl_slist_append(nullptr, "content-type: application/json");
  for (const std::string& header :
       {"webhook-id: " + id, "webhook-timestamp: " + timestamp, signatures}) {
    headers = curl_slist_append(headers, header.c_str());
  }
  curl_easy_setopt(curl_.get(), CURLOPT_HTTPHEADER, headers);
  curl_easy_setopt(curl_.get(), CURLOPT_POSTFIELDS, body.c_str());
  const CURLcode result = curl_easy_perform(curl_.get());
  curl_slist_free_all(headers);
  if (result != CURLE_OK) return {0, curl_easy_strerror(result)};
  long status = 0;
  curl_off_t retry_after_s = 0;
  curl_easy_getinfo(curl_.get(), CURLINFO_RESPONSE_CODE, &status);
  curl_easy_getinfo(curl_.get(), CURLINFO_RETRY_AFTER, &retry_after_s);
  return {status, fmt::format("HTTP {}", status),
          std::chrono::seconds(std::clamp<int64_t>(retry_after_s, 0, kBackoffMax.count()))};
}

Status WebhookSender::Deliver(const Json& event) {
  const std::string id = event.at("id");
  const std::string body = core::ToText(event);
  core::Duration backoff = kFirstBackoff;
  for (int64_t attempt = 1; !IsFeedStopped(); ++attempt) {
    const Outcome outcome = Post(id, body);
    if (outcome.http_status / 100 == 2) return {};
    if (outcome.http_status == kHttpGone) {
      return Status::Refused("the target responded with 410 Gone, so it gets no more events");
    }
    if (IsFeedStopped()) break;
    const bool is_last = attempt == target_.attempts_max;
    Say(fmt::format("warning: {}: attempt {} for event {} failed: {}; {}", target_.name, attempt,
                    id, outcome.text, is_last ? "the event is dropped" : "it will be tried again"));
    if (is_last) return {};
    const core::Duration jitter(core::RandomBits() % (backoff / 4).count());
    PauseFeed(std::max(backoff - jitter, outcome.retry_after));
    backoff = std::min<core::Duration>(2 * backoff, kBackoffMax);
  }
  return Status::Unavailable("the command was stopped");
}

}  // namespace homeport::cli
