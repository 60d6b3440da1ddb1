#include "core/input.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <cstdint>

#include "core/text.h"

namespace homeport::core {
namespace {

using namespace std::string_view_literals;

constexpr std::string_view kUtf8Mark = "\xef\xbb\xbf";
constexpr std::string_view kNoBreakSpace = "\xc2\xa0";
constexpr std::string_view kHexDigits = "0123456789abcdefABCDEF";
constexpr size_t kSecretDigitsMin = 24;  // Ids and cluster names are shorter.
constexpr size_t kSuggestedBytesMax = 64;

enum class Encoding : uint8_t { kBytes, kUtf16Little, kUtf16Big, kUtf32 };

Encoding EncodingOf(std::string_view bytes) {
  if (bytes.starts_with("\xff\xfe\0\0"sv) || bytes.starts_with("\0\0\xfe\xff"sv)) {
    return Encoding::kUtf32;
  }
  if (bytes.starts_with("\xff\xfe")) return Encoding::kUtf16Little;
  if (bytes.starts_with("\xfe\xff")) return Encoding::kUtf16Big;
  // Without a mark, UTF-16 shows in the zero byte of each ASCII character.
  if (bytes.size() < 4) return Encoding::kBytes;
  const auto is_zero = [&](size_t at) { return bytes[at] == '\0'; };
  if (!is_zero(0) && is_zero(1) && !is_zero(2) && is_zero(3)) return Encoding::kUtf16Little;
  if (is_zero(0) && !is_zero(1) && is_zero(2) && !is_zero(3)) return Encoding::kUtf16Big;
  return Encoding::kBytes;
}

void AppendUtf8(uint32_t code, std::string* text) {
  if (code < 0x80) return text->push_back(static_cast<char>(code));
  const int more = code < 0x800 ? 1 : code < 0x10000 ? 2 : 3;
  text->push_back(static_cast<char>((0xff80U >> more) | (code >> 6 * more)));
  for (int i = more - 1; i >= 0; --i) {
    text->push_back(static_cast<char>(0x80U | ((code >> 6 * i) & 0x3fU)));
  }
}

Result<std::string> FromUtf16(std::string_view bytes, bool is_big, const std::string& file) {
  const auto unit = [&](size_t at) -> uint32_t {
    const uint32_t first = static_cast<uint8_t>(bytes[at]);
    const uint32_t second = static_cast<uint8_t>(bytes[at + 1]);
    return is_big ? first << 8 | second : second << 8 | first;
  };
  const auto is_surrogate = [](uint32_t code, uint32_t half) { return (code & 0xfc00) == half; };
  std::string text;
  size_t at = 0;
  for (; at + 2 <= bytes.size(); at += 2) {
    uint32_t code = unit(at);
    if (is_surrogate(code, 0xdc00)) break;
    if (is_surrogate(code, 0xd800)) {
      if (at + 4 > bytes.size() || !is_surrogate(unit(at + 2), 0xdc00)) break;
      at += 2;
      code = 0x10000 + ((code & 0x3ff) << 10 | (unit(at) & 0x3ff));
    }
    AppendUtf8(code, &text);
  }
  if (at == bytes.size()) return text;
  return Status::BadRequest(
      fmt::format("{}:{}: the file is UTF-16, but this line has an incomplete character", file,
                  1 + std::count(text.begin(), text.end(), '\n')));
}

std::string WithLfLines(std::string_view text) {
  ptrdiff_t lone_returns = 0;
  for (size_t at = text.find('\r'); at != std::string_view::npos; at = text.find('\r', at + 1)) {
    if (text.substr(at + 1, 1) != "\n") ++lone_returns;
  }
  const bool return_ends_line =
      lone_returns > 0 && lone_returns >= std::count(text.begin(), text.end(), '\n');
  std::string lines;
  lines.reserve(text.size());
  for (size_t at = 0; at < text.size(); ++at) {
    // Files that were concatenated have a mark at the start of each.
    if ((lines.empty() || lines.back() == '\n') && text.substr(at).starts_with(kUtf8Mark)) {
      at += kUtf8Mark.size() - 1;
    } else if (text[at] != '\r') {
      lines += text[at];
    } else if (text.substr(at + 1, 1) != "\n") {
      lines += return_ends_line || at + 1 == text.size() ? '\n' : '\r';
    }
  }
  return lines;
}

char Folded(char c) {
  return c == '-' ? '_' : static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
}

// Counts the insertions, deletions, replacements and swaps of neighbours that turn `a` into `b`.
size_t DistanceOf(std::string_view a, std::string_view b) {
  std::vector<std::vector<size_t>> cost(a.size() + 1, std::vector<size_t>(b.size() + 1));
  for (size_t i = 0; i <= a.size(); ++i) {
    for (size_t k = 0; k <= b.size(); ++k) {
      if (i == 0 || k == 0) {
        cost[i][k] = i + k;
        continue;
      }
      const size_t replaced = Folded(a[i - 1]) == Folded(b[k - 1]) ? 0 : 1;
      cost[i][k] =
          std::min({cost[i - 1][k] + 1, cost[i][k - 1] + 1, cost[i - 1][k - 1] + replaced});
      if (i > 1 && k > 1 && a[i - 1] == b[k - 2] && a[i - 2] == b[k - 1]) {
        cost[i][k] = std::min(cost[i][k], cost[i - 2][k - 2] + 1);
      }
    }
  }
  return cost[a.size()][b.size()];
}

}  // namespace

Result<std::string> DecodeText(std::string_view bytes, const std::string& file) {
  const Encoding encoding = EncodingOf(bytes);
  if (encoding == Encoding::kBytes) return WithLfLines(bytes);
  if (encoding == Encoding::kUtf32) {
    return Status::BadRequest(fmt::format("{}:1: the file is UTF-32; save it as UTF-8", file));
  }
  ASSIGN_OR_RETURN(const std::string text, FromUtf16(bytes, encoding == Encoding::kUtf16Big, file));
  return WithLfLines(text);
}

std::vector<TextLine> LinesOf(std::string_view text) {
  std::vector<TextLine> lines;
  for (size_t number = 1; !text.empty(); ++number) {
    const std::string_view line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(line.size() + 1, text.size()));
    if (!Trimmed(line).empty()) lines.push_back({number, line});
  }
  return lines;
}

std::string_view Trimmed(std::string_view text) {
  for (size_t before = text.size() + 1; text.size() < before;) {
    before = text.size();
    for (const std::string_view blank : {" "sv, "\t"sv, "\r"sv, kNoBreakSpace}) {
      if (text.starts_with(blank)) text.remove_prefix(blank.size());
      if (text.ends_with(blank)) text.remove_suffix(blank.size());
    }
  }
  return text;
}

std::optional<std::string> NearestOf(std::string_view word,
                                     const std::vector<std::string>& candidates) {
  if (word.size() > kSuggestedBytesMax) return std::nullopt;
  const size_t distance_max = std::max<size_t>(1, word.size() / 3);
  std::optional<std::string> nearest;
  size_t least = distance_max + 1;
  for (const std::string& candidate : candidates) {
    if (candidate.size() > kSuggestedBytesMax) continue;
    const bool is_abbreviated = word.size() >= 3 && candidate.starts_with(word);
    const size_t distance =
        std::min(DistanceOf(word, candidate), is_abbreviated ? distance_max : least);
    if (distance >= least) continue;
    least = distance;
    nearest = candidate;
  }
  return nearest;
}

std::string WithoutSecrets(std::string_view text) {
  constexpr std::string_view kHidden = "<hidden>";
  constexpr std::string_view kAfterScheme = "://";
  std::string shown;
  while (!text.empty()) {
    if (shown.ends_with(kAfterScheme)) {
      const size_t credentials_end = text.substr(0, text.find_first_of("\"\n")).rfind('@');
      if (credentials_end != std::string_view::npos) {
        shown += kHidden;
        text.remove_prefix(credentials_end);
      }
    }
    const size_t digits = std::min(text.find_first_not_of(kHexDigits), text.size());
    const size_t taken = std::max<size_t>(digits, 1);
    shown += digits >= kSecretDigitsMin ? kHidden : text.substr(0, taken);
    text.remove_prefix(taken);
  }
  return shown;
}

std::string EscapeControls(std::string_view bytes, std::string_view keep) {
  const bool is_utf8 = IsUtf8(bytes);
  // Terminals obey U+0080 to U+009F as they do an escape and a letter.
  const auto begins_c1 = [&](size_t at) {
    return bytes[at] == '\xc2' && static_cast<unsigned char>(bytes[at + 1]) < 0xa0;
  };
  std::string text;
  text.reserve(bytes.size());
  for (size_t at = 0; at < bytes.size(); ++at) {
    const auto byte = static_cast<unsigned char>(bytes[at]);
    const bool is_control = byte >= 0x80
                                ? !is_utf8 || begins_c1(at) || (at > 0 && begins_c1(at - 1))
                                : byte < 0x20 || byte == 0x7f;
    if (is_control && keep.find(bytes[at]) == std::string_view::npos) {
      text += fmt::format("\\x{:02x}", byte);
    } else {
      text += bytes[at];
    }
  }
  return text;
}

}  // namespace homeport::core
