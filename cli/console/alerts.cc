#include "cli/console/alerts.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <chrono>

#include "cli/console/embedded_files.h"
#include "core/input.h"

namespace homeport::cli {
namespace {

using core::Json;

constexpr std::chrono::seconds kExpiryWarning = std::chrono::days(14);
constexpr const char* kGeneralRunbook = "operations.md#when-something-fails";
constexpr const char* kRenewalRunbook = "security_runbooks.md#renewing-certificates";

// The table of problems in the manual has a row for each cause, with a link to its runbook.
std::string RunbookOf(const std::string& cause) {
  const std::string_view page = EmbeddedFile("monitoring.md").value_or("");
  const size_t row_at = page.find(fmt::format("\n| `{}` |", cause));
  if (row_at == std::string_view::npos) return kGeneralRunbook;
  const std::string_view row = page.substr(row_at + 1, page.find('\n', row_at + 1) - row_at);
  const size_t link_at = row.find("](");
  if (link_at == std::string_view::npos) return kGeneralRunbook;
  const std::string id(row.substr(link_at + 2, row.find(')', link_at) - link_at - 2));
  return FindRunbook(id) ? id : kGeneralRunbook;
}

std::string AnchorOf(std::string_view title) {
  std::string anchor;
  for (const unsigned char c : title) {
    if (c == ' ' || c == '-') anchor += '-';
    if (std::isalnum(c) != 0 || c == '_') anchor += static_cast<char>(std::tolower(c));
  }
  return anchor;
}

void AddMetricAlerts(const std::string& process, const Scrape& scrape, int64_t now, Json* alerts) {
  const auto add_if = [&](const char* metric, const auto& is_bad, const char* cause,
                          const char* what, const char* runbook) {
    const auto series = scrape.metrics.find(metric);
    if (series == scrape.metrics.end() ||
        std::ranges::none_of(series->second, [&](const auto& one) { return is_bad(one.second); })) {
      return;
    }
    alerts->push_back({{"region", scrape.region},
                       {"cause", cause},
                       {"detail", fmt::format("{} {}", process, what)},
                       {"runbook", runbook}});
  };
  const auto is_set = [](double value) { return value > 0; };
  const auto is_soon = [&](double at) {
    return at < static_cast<double>(now + kExpiryWarning.count());
  };
  add_if("homeport_tls_expiry_timestamp_seconds", is_soon, "certificate_expiring",
         "has a certificate that expires within 14 days", kRenewalRunbook);
  add_if("homeport_tls_files_invalid", is_set, "tls_files_invalid",
         "cannot use its new TLS files, and keeps the old ones", kRenewalRunbook);
  add_if("homeport_token_keys_stale", is_set, "token_keys_stale",
         "cannot get the token keys, and keeps the old ones",
         "security_runbooks.md#rotating-the-token-keys");
}

}  // namespace

Json AlertsOf(const Json& status, const std::map<std::string, Scrape>& scrapes, int64_t now) {
  Json alerts = status.value("problems", Json::array());
  for (Json& alert : alerts) alert["runbook"] = RunbookOf(alert.value("cause", ""));
  for (const auto& [process, scrape] : scrapes) AddMetricAlerts(process, scrape, now, &alerts);
  return alerts;
}

std::optional<Json> FindRunbook(const std::string& id) {
  const size_t hash = id.find(".md#");
  const auto page = hash != std::string::npos ? EmbeddedFile(id.substr(0, hash + 3)) : std::nullopt;
  if (!page) return std::nullopt;
  std::string_view title;
  size_t level = 0;
  const char* end = page->data() + page->size();
  bool is_in_code = false;
  for (const core::TextLine& line : core::LinesOf(*page)) {
    if (core::Trimmed(line.text).starts_with("```")) is_in_code = !is_in_code;
    const size_t marks = line.text.find_first_not_of('#');
    if (is_in_code || marks == 0 || marks == std::string_view::npos) continue;
    if (level != 0 && marks <= level) {
      end = line.text.data();
      break;
    }
    if (level == 0 && AnchorOf(line.text.substr(marks + 1)) == id.substr(hash + 4)) {
      title = line.text.substr(marks + 1);
      level = marks;
    }
  }
  if (level == 0) return std::nullopt;
  return Json{
      {"id", id}, {"title", title}, {"markdown", std::string(title.data() + title.size(), end)}};
}

}  // namespace homeport::cli
