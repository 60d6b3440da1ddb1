#include "core/config/names_config.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/config/config.h"
#include "core/config/table_reader.h"
#include "core/config/unicode_names.h"

namespace homeport::core {
namespace {

constexpr int64_t kHeldBackDaysMax = 3660;
constexpr int64_t kClaimLeaseSecondsMax = 24 * 3600;
constexpr int64_t kBornInMax = kRegionsMax;

bool IsMarks(std::string_view text) {
  return std::all_of(text.begin(), text.end(), [](char c) { return c > ' ' && c < 0x7f; });
}
bool IsBeginning(std::string_view text) {
  return text == "letter" || text == "any";
}
bool IsAlphabet(std::string_view text) {
  return text == "ascii" || text == "unicode";
}
bool IsSomeName(std::string_view text) {
  return !text.empty() && text.size() <= kHandleBytesMax;
}

struct NumberKey {
  std::string_view key;
  int64_t min;
  int64_t max;
  int64_t (*get)(const HandleOptions&);
  void (*set)(HandleOptions*, int64_t);
};
constexpr NumberKey kNumberKeys[] = {
    {"length_min", 1, kHandleBytesMax,
     [](const HandleOptions& options) -> int64_t { return options.rules.length_min; },
     [](HandleOptions* options, int64_t n) {
       options->rules.length_min = static_cast<uint32_t>(n);
     }},
    {"length_max", 1, kHandleBytesMax,
     [](const HandleOptions& options) -> int64_t { return options.rules.length_max; },
     [](HandleOptions* options, int64_t n) {
       options->rules.length_max = static_cast<uint32_t>(n);
     }},
    {"partitions", 1, kHandlePartitionsMax,
     [](const HandleOptions& options) -> int64_t { return options.partitions; },
     [](HandleOptions* options, int64_t n) { options->partitions = static_cast<uint16_t>(n); }},
    {"born_in", 1, kBornInMax,
     [](const HandleOptions& options) -> int64_t { return options.born_in; },
     [](HandleOptions* options, int64_t n) { options->born_in = static_cast<uint16_t>(n); }},
    {"held_back_days", 0, kHeldBackDaysMax,
     [](const HandleOptions& options) -> int64_t {
       return std::chrono::duration_cast<std::chrono::hours>(options.held_back).count() / 24;
     },
     [](HandleOptions* options, int64_t n) { options->held_back = std::chrono::hours(24 * n); }},
    {"claim_lease_seconds", 1, kClaimLeaseSecondsMax,
     [](const HandleOptions& options) -> int64_t { return options.claim_lease.count() / 1000; },
     [](HandleOptions* options, int64_t n) { options->claim_lease = std::chrono::seconds(n); }},
};

}  // namespace

Result<HandleOptions> ReadNames(const toml::table& table, const std::string& file) {
  TableReader reader(table, file, "names");
  HandleOptions options;
  for (const NumberKey& key : kNumberKeys) {
    if (!reader.Has(key.key)) continue;
    key.set(&options, reader.Integer(key.key, key.min, key.max,
                                     fmt::format("a number from {} to {}", key.min, key.max)));
  }
  if (reader.Has("marks")) {
    options.rules.marks = reader.Text("marks", "printable ASCII characters", IsMarks);
  }
  if (reader.Has("begins_with")) {
    options.rules.letter_first =
        reader.Text("begins_with", "\"letter\" or \"any\"", IsBeginning) == "letter";
  }
  if (reader.Has("alphabet")) {
    options.rules.unicode =
        reader.Text("alphabet", "\"ascii\" or \"unicode\"", IsAlphabet) == "unicode";
    const Status loaded = options.rules.unicode ? LoadUnicodeNames() : Status();
    if (!loaded.ok()) {
      reader.Fail("alphabet", "\"ascii\", or the package libicu72 installed", loaded.message());
    }
  }
  if (reader.Has("reserved")) {
    options.rules.reserved = reader.Texts(
        "reserved", 0, kReservedNamesMax,
        fmt::format("up to {} names of 1 to {} characters", kReservedNamesMax, kHandleBytesMax),
        IsSomeName);
  }
  if (options.rules.unicode) {
    for (std::string& one : options.rules.reserved) one = UnicodeSkeleton(one);
  }
  if (options.rules.length_max < options.rules.length_min) {
    reader.Fail("length_max", fmt::format("at least {}", options.rules.length_min),
                fmt::format("{}", options.rules.length_max));
  }
  RETURN_IF_ERROR(reader.Finish());
  return options;
}

std::string FormatNames(const HandleOptions& options) {
  std::string text;
  for (const NumberKey& key : kNumberKeys) {
    if (key.get(options) == key.get({})) continue;
    text += fmt::format("{} = {}\n", key.key, key.get(options));
  }
  const NameRules usual;
  if (options.rules.marks != usual.marks) {
    text += fmt::format("marks = {}\n", Quoted(options.rules.marks));
  }
  if (!options.rules.letter_first) text += "begins_with = \"any\"\n";
  if (options.rules.unicode) text += "alphabet = \"unicode\"\n";
  if (!options.rules.reserved.empty()) {
    std::string names;
    for (const std::string& name : options.rules.reserved) {
      names += fmt::format("{}{}", names.empty() ? "" : ", ", Quoted(name));
    }
    text += fmt::format("reserved = [{}]\n", names);
  }
  return text.empty() ? "" : "\n[names]\n" + text;
}

}  // namespace homeport::core
