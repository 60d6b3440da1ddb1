#include "core/tls/deny_list.h"

#include <fmt/format.h>

#include <cctype>
#include <optional>

#include "core/input.h"

namespace homeport::core {
namespace {

constexpr size_t kFingerprintDigits = 64;

std::optional<std::string> EntryOf(std::string_view text) {
  if (std::optional<PeerIdentity> identity = ParseIdentity(text)) {
    identity->may_read_bodies = false;
    return FormatIdentity(*identity);
  }
  // `openssl x509 -fingerprint` prints "sha256 Fingerprint=" first.
  text.remove_prefix(text.find('=') + 1);
  std::string digits;
  for (const unsigned char c : text) {
    if (c == ':') continue;
    if (std::isxdigit(c) == 0) return std::nullopt;
    digits += static_cast<char>(std::tolower(c));
  }
  if (digits.size() != kFingerprintDigits) return std::nullopt;
  return digits;
}

}  // namespace

Result<DenyList> DenyList::Parse(std::string_view text, const std::string& file) {
  DenyList list;
  for (const TextLine& line : LinesOf(text)) {
    const std::string_view content = Trimmed(line.text.substr(0, line.text.find('#')));
    if (content.empty()) continue;
    const std::optional<std::string> entry = EntryOf(content);
    if (!entry) {
      return Status::BadRequest(fmt::format(
          "{}:{}: expected a SHA-256 fingerprint or a URI like {}CLUSTER/REGION/ROLE/NAME", file,
          line.number, kIdentityScheme));
    }
    list.entries_.insert(*entry);
  }
  return list;
}

bool DenyList::Denies(PeerIdentity identity) const {
  identity.may_read_bodies = false;
  return entries_.contains(FormatIdentity(identity));
}

}  // namespace homeport::core
