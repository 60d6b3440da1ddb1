#include "core/config/table_reader.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "core/config/addresses.h"
#include "core/input.h"

namespace homeport::core {
namespace {

std::string_view KindOf(const toml::node& node) {
  switch (node.type()) {
    case toml::node_type::table:
      return "a table";
    case toml::node_type::array:
      return "an array";
    case toml::node_type::string:
      return "a string";
    case toml::node_type::integer:
      return "an integer";
    case toml::node_type::floating_point:
      return "a floating-point number";
    case toml::node_type::boolean:
      return "a boolean";
    default:
      return "a date or time";
  }
}

// toml++ recurses once for each part of a dotted key, and has no limit of its own for them.
constexpr size_t kKeyPartsMax = 16;

// Returns the position after the string that begins at `at`.
size_t EndOfString(std::string_view text, size_t at) {
  const char quote = text[at];
  const bool is_long = text.substr(at, 3) == std::string(3, quote);
  const std::string end(is_long ? 3 : 1, quote);
  for (at += end.size(); at < text.size() && (is_long || text[at] != '\n'); ++at) {
    if (quote == '"' && text[at] == '\\') {
      ++at;
    } else if (text.substr(at).starts_with(end)) {
      // One or two more quotes may belong to a multi-line string.
      return is_long ? std::min(text.find_first_not_of(quote, at), text.size()) : at + 1;
    }
  }
  return at;
}

Status CheckKeyParts(std::string_view text, const std::string& file) {
  size_t parts = 1;
  for (size_t at = 0; at < text.size();) {
    const char c = text[at];
    if (c == '.' && ++parts > kKeyPartsMax) {
      return Status::BadRequest(fmt::format("{}:{}: a key has more than {} dotted parts", file,
                                            1 + std::count(text.begin(), text.begin() + at, '\n'),
                                            kKeyPartsMax));
    }
    if (c == '\n' || c == '=' || c == ',') parts = 1;
    at = c == '#' ? text.find('\n', at) : c == '"' || c == '\'' ? EndOfString(text, at) : at + 1;
  }
  return {};
}

// A value or key from the file, made fit for an error message.
std::string Shown(std::string_view text) {
  constexpr size_t kShownBytesMax = 200;
  std::string shown = WithoutSecrets(text);
  if (shown.size() > kShownBytesMax) shown = shown.substr(0, kShownBytesMax) + "...";
  return EscapeControls(shown);
}

}  // namespace

TableReader::TableReader(const toml::table& table, std::string file, std::string path)
    : table_(table), file_(std::move(file)), path_(std::move(path)) {}

std::string TableReader::Text(std::string_view key, std::string_view expected,
                              bool (*good)(std::string_view)) {
  const toml::node* node = Take(key, expected);
  if (node == nullptr) return {};
  const auto* text = node->as_string();
  if (text == nullptr) return Fail(key, expected, KindOf(*node)), std::string();
  if (!good(text->get())) return Fail(key, expected, fmt::format("\"{}\"", text->get())), "";
  return text->get();
}

std::string TableReader::OptionalText(std::string_view key, std::string_view expected,
                                      bool (*good)(std::string_view)) {
  return Has(key) ? Text(key, expected, good) : std::string();
}

std::string TableReader::Secret(std::string_view key, std::string_view expected,
                                bool (*good)(std::string_view)) {
  const auto* text = table_.get_as<std::string>(key);
  if (text != nullptr && !good(text->get())) {
    Fail(key, expected, fmt::format("another string, of {} characters", text->get().size()));
  }
  return Text(key, expected, good);
}

bool TableReader::Has(std::string_view key) {
  valid_.emplace(key);
  return table_.contains(key);
}

bool TableReader::Flag(std::string_view key) {
  constexpr std::string_view kExpected = "true or false";
  const toml::node* node = Take(key, kExpected);
  if (node == nullptr) return false;
  if (!node->is_boolean()) Fail(key, kExpected, KindOf(*node));
  return node->value_or(false);
}

int64_t TableReader::Integer(std::string_view key, int64_t min, int64_t max,
                             std::string_view expected) {
  const toml::node* node = Take(key, expected);
  if (node == nullptr) return 0;
  const auto* number = node->as_integer();
  if (number == nullptr) return Fail(key, expected, KindOf(*node)), 0;
  if (number->get() < min || number->get() > max) {
    return Fail(key, expected, fmt::to_string(number->get())), 0;
  }
  return number->get();
}

std::vector<std::string> TableReader::Texts(std::string_view key, size_t min, size_t max,
                                            std::string_view expected,
                                            bool (*good)(std::string_view)) {
  std::vector<std::string> texts;
  const toml::node* node = Take(key, expected);
  if (node == nullptr) return texts;
  const auto* array = node->as_array();
  if (array == nullptr) return Fail(key, expected, KindOf(*node)), texts;
  if (array->size() < min || array->size() > max) {
    return Fail(key, expected, fmt::format("{} of them", array->size())), texts;
  }
  for (const toml::node& element : *array) {
    const auto* text = element.as_string();
    if (text == nullptr) return Fail(key, expected, KindOf(element)), texts;
    if (!good(text->get())) return Fail(key, expected, fmt::format("\"{}\"", text->get())), texts;
    texts.push_back(text->get());
  }
  return texts;
}

const toml::table* TableReader::Table(std::string_view key, std::string_view expected) {
  const toml::node* node = Take(key, expected);
  if (node == nullptr) return nullptr;
  if (!node->is_table()) return Fail(key, expected, KindOf(*node)), nullptr;
  return node->as_table();
}

std::vector<const toml::table*> TableReader::Tables(std::string_view key, size_t min, size_t max,
                                                    std::string_view expected) {
  std::vector<const toml::table*> tables;
  const toml::node* node = Take(key, expected);
  if (node == nullptr) return tables;
  const auto* array = node->as_array();
  if (array == nullptr) return Fail(key, expected, KindOf(*node)), tables;
  if (array->size() < min || array->size() > max) {
    return Fail(key, expected, fmt::to_string(array->size())), tables;
  }
  for (const toml::node& element : *array) {
    if (!element.is_table()) {
      Fail(key, expected, KindOf(element));
      return {};
    }
    tables.push_back(element.as_table());
  }
  return tables;
}

std::string TableReader::Path(std::string_view key) const {
  return path_.empty() ? std::string(key) : fmt::format("{}.{}", path_, key);
}

void TableReader::Fail(std::string_view key, std::string_view expected, std::string_view found) {
  if (!status_.ok()) return;
  status_ = Status::BadRequest(
      fmt::format("{}: key {}: expected {}, found {}", file_, Path(key), expected, Shown(found)));
}

Status TableReader::Finish() {
  for (const auto& [key, node] : table_) {
    if (!status_.ok() || valid_.contains(key.str())) continue;
    const std::vector<std::string> names(valid_.begin(), valid_.end());
    const std::optional<std::string> nearest = NearestOf(key.str(), names);
    status_ = Status::BadRequest(
        fmt::format("{}: key {}: unknown; {} (line {})", file_, Shown(Path(key.str())),
                    nearest ? fmt::format("did you mean {}?", *nearest)
                            : fmt::format("the keys here are {}", fmt::join(names, ", ")),
                    node.source().begin.line));
  }
  return status_;
}

const toml::node* TableReader::Take(std::string_view key, std::string_view expected) {
  valid_.emplace(key);
  const toml::node* node = table_.get(key);
  if (node == nullptr) {
    std::string found = "nothing";
    for (const auto& [other, value] : table_) {
      if (valid_.contains(other.str()) || !NearestOf(other.str(), {std::string(key)})) continue;
      found = fmt::format("the unknown key {}; did you mean {}?", other.str(), key);
    }
    Fail(key, expected, found);
  }
  return status_.ok() ? node : nullptr;
}

Result<toml::table> ParseToml(const std::string& text, const std::string& file) {
  ASSIGN_OR_RETURN(const std::string decoded, DecodeText(text, file));
  RETURN_IF_ERROR(CheckKeyParts(decoded, file));
  try {
    return toml::parse(decoded);
  } catch (const toml::parse_error& error) {
    return Status::BadRequest(fmt::format("{}:{}:{}: not TOML: {}", file, error.source().begin.line,
                                          error.source().begin.column, Shown(error.description())));
  }
}

std::string Quoted(std::string_view text) {
  std::string quoted = "\"";
  for (const unsigned char c : text) {
    if (c == '"' || c == '\\') {
      quoted += '\\';
      quoted += static_cast<char>(c);
    } else if (c < ' ' || c == 0x7f) {
      quoted += fmt::format("\\u{:04X}", c);
    } else {
      quoted += static_cast<char>(c);
    }
  }
  return quoted + '"';
}

bool IsHostPort(std::string_view text) {
  const std::optional<HostAndPort> where = SplitHostPort(text);
  return where && where->port > 0;
}

}  // namespace homeport::core
