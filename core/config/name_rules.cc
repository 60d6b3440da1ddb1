#include "core/config/name_rules.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/config/unicode_names.h"
#include "core/text.h"

namespace homeport::core {
namespace {

// Not those of <cctype>, which ask the locale.
bool IsLetter(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
}
bool IsDigit(char c) {
  return c >= '0' && c <= '9';
}

bool IsAscii(char c) {
  return static_cast<unsigned char>(c) < 0x80;
}
size_t CountCharacters(std::string_view utf8) {
  const auto continues = [](char c) { return (static_cast<unsigned char>(c) & 0xc0) == 0x80; };
  return utf8.size() - static_cast<size_t>(std::count_if(utf8.begin(), utf8.end(), continues));
}

Status CheckLength(std::string_view name, const NameRules& rules) {
  const size_t length = rules.unicode ? CountCharacters(name) : name.size();
  if (length < rules.length_min) {
    return Status::BadRequest(fmt::format(
        "a name must have at least {} characters, but this one has {}", rules.length_min, length));
  }
  if (length > rules.length_max) {
    return Status::TooLarge(
        rules.length_max, fmt::format("a name may have at most {} characters, but this one has {}",
                                      rules.length_max, length));
  }
  if (name.size() > kHandleBytesMax) {
    return Status::TooLarge(kHandleBytesMax,
                            fmt::format("a name may have at most {} bytes, but this one has {}",
                                        kHandleBytesMax, name.size()));
  }
  return {};
}

}  // namespace

std::string FoldName(std::string_view name, const NameRules& rules) {
  if (rules.unicode) return UnicodeSkeleton(name);
  std::string folded(name);
  for (char& c : folded) {
    if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
  }
  return folded;
}

Result<std::string> CheckHandle(std::string_view name, const NameRules& rules) {
  if (rules.unicode && !IsUtf8(name)) return Status::BadRequest("a name must be valid UTF-8");
  RETURN_IF_ERROR(CheckLength(name, rules));
  const bool fits = std::all_of(name.begin(), name.end(), [&](char c) {
    if (!IsAscii(c)) return rules.unicode;
    return IsLetter(c) || IsDigit(c) || rules.marks.find(c) != std::string::npos;
  });
  if (!fits) {
    return Status::BadRequest(fmt::format("a name may contain only letters{}, digits and {}",
                                          rules.unicode ? "" : " from a to z", rules.marks));
  }
  const bool is_ascii = std::all_of(name.begin(), name.end(), IsAscii);
  if (!is_ascii) RETURN_IF_ERROR(CheckUnicodeName(name));
  if (rules.letter_first && !name.empty() &&
      !(IsAscii(name.front()) ? IsLetter(name.front()) : BeginsWithLetter(name))) {
    return Status::BadRequest("a name must begin with a letter");
  }
  std::string folded = FoldName(name, rules);
  if (folded.size() > kSkeletonBytesMax) {
    return Status::TooLarge(kSkeletonBytesMax, "this name is too long after normalization");
  }
  // Those of other scripts are folded when the configuration is read: ICU takes its time.
  const bool reserved =
      std::any_of(rules.reserved.begin(), rules.reserved.end(), [&](const std::string& one) {
        return (rules.unicode ? one : FoldName(one, rules)) == folded;
      });
  if (reserved) return Status::Refused("this name is reserved");
  return folded;
}

}  // namespace homeport::core
