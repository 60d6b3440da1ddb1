#include "core/tokens/jwks_fetch.h"

#include <curl/curl.h>
#include <fmt/format.h>

#include <array>
#include <memory>

#include "core/check.h"
#include "core/input.h"

namespace homeport::core {
namespace {

constexpr size_t kJwksBytesMax = 256 << 10;
constexpr long kFetchWithinMs = 5000;

size_t OnJwksBytes(char* bytes, size_t size, size_t count, void* into) {
  auto* body = static_cast<std::string*>(into);
  body->append(bytes, size * count);
  return body->size() <= kJwksBytesMax ? size * count : 0;
}

int OnProgress(void* stop, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
  return *static_cast<const std::atomic<bool>*>(stop) ? 1 : 0;
}

}  // namespace

Result<std::string> FetchJwks(const std::string& url, const std::string& ca_file,
                              const std::atomic<bool>& stop) {
  static const CURLcode kReady = curl_global_init(CURL_GLOBAL_DEFAULT);
  const std::unique_ptr<CURL, void (*)(CURL*)> owner(curl_easy_init(), curl_easy_cleanup);
  CURL* const easy = owner.get();
  CHECK(kReady == CURLE_OK && easy != nullptr, "libcurl starts");
  std::string body;
  std::array<char, CURL_ERROR_SIZE> error{};
  curl_easy_setopt(easy, CURLOPT_URL, url.c_str());
  curl_easy_setopt(easy, CURLOPT_PROTOCOLS_STR, "http,https");
  // Clear text is allowed only to this machine, so it must not go through a proxy.
  if (url.starts_with("http://")) curl_easy_setopt(easy, CURLOPT_NOPROXY, "*");
  if (!ca_file.empty()) {
    curl_easy_setopt(easy, CURLOPT_CAINFO, ca_file.c_str());
    curl_easy_setopt(easy, CURLOPT_CAPATH, nullptr);
  }
  curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, OnJwksBytes);
  curl_easy_setopt(easy, CURLOPT_WRITEDATA, &body);
  curl_easy_setopt(easy, CURLOPT_XFERINFOFUNCTION, OnProgress);
  curl_easy_setopt(easy, CURLOPT_XFERINFODATA, &stop);
  curl_easy_setopt(easy, CURLOPT_NOPROGRESS, 0L);
  curl_easy_setopt(easy, CURLOPT_ERRORBUFFER, error.data());
  curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L);
  curl_easy_setopt(easy, CURLOPT_QUICK_EXIT, 1L);
  curl_easy_setopt(easy, CURLOPT_TIMEOUT_MS, kFetchWithinMs);
  const CURLcode result = curl_easy_perform(easy);
  long http_status = 0;
  curl_easy_getinfo(easy, CURLINFO_RESPONSE_CODE, &http_status);
  if (result == CURLE_OK && http_status == 200) return body;
  std::string why = fmt::format("the response has HTTP status {}", http_status);
  if (result != CURLE_OK) why = error[0] != 0 ? error.data() : curl_easy_strerror(result);
  if (body.size() > kJwksBytesMax) why = fmt::format("it has more than {} bytes", kJwksBytesMax);
  return Status::Unavailable(fmt::format("cannot fetch {}: {}", WithoutSecrets(url), why));
}

}  // namespace homeport::core
