// NameRules: which names people may be found by, and when two of them are the same one.
//
// Pure values. docs/internals/names.md.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/status.h"

namespace homeport::core {

// Letters, digits and `marks`: of ASCII, or with `unicode` of all scripts; then names that look
// alike are one name, and a program calls LoadUnicodeNames() first (core/unicode_names.h).
struct NameRules {
  uint32_t length_min = 6;  // characters
  uint32_t length_max = 20;
  std::string marks = "-_";  // besides letters and digits
  bool letter_first = true;  // false: it may begin with anything, as nicks on IRC do
  // Nobody gets these; compared as names are. With `unicode` as FoldName has them.
  std::vector<std::string> reserved;
  bool unicode = false;
  bool operator==(const NameRules&) const = default;
};
inline constexpr uint32_t kHandleBytesMax = 64;
inline constexpr size_t kReservedNamesMax = 10'000;

// The name as it is compared: in lower case, or the skeleton of all that look like it. Of a folded
// name it is that name.
std::string FoldName(std::string_view name, const NameRules& rules);
// Folded. kBadRequest, kTooLarge: no name by these rules; kRefused: it is reserved.
Result<std::string> CheckHandle(std::string_view name, const NameRules& rules);

}  // namespace homeport::core
