#include "router/api/api_args.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <charconv>
#include <utility>

#include "core/check.h"
#include "core/input.h"
#include "core/text.h"
#include "router/wire/account_names.h"
#include "router/wire/chat.h"

namespace homeport::router {

using core::Result;
using core::Status;
using Object = nlohmann::json;

namespace {

struct Outline {
  int depth = 0;    // how deep brackets go
  size_t keys = 0;  // in all objects
};

// Strings aside. What is no JSON is found out by the parser.
Outline OutlineOf(std::string_view text) {
  Outline outline;
  int depth = 0;
  bool in_string = false;
  for (size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (in_string) {
      if (c == '\\') ++i;
      if (c == '"') in_string = false;
      continue;
    }
    if (c == '"') in_string = true;
    if (c == '{' || c == '[') outline.depth = std::max(outline.depth, ++depth);
    if (c == '}' || c == ']') --depth;
    if (c == ':') ++outline.keys;
  }
  return outline;
}

size_t KeysIn(const Object& value) {
  if (!value.is_structured()) return 0;
  size_t keys = value.is_object() ? value.size() : 0;
  for (const Object& inner : value) keys += KeysIn(inner);
  return keys;
}

template <class Number>
std::optional<Number> ParseNumber(std::string_view text) {
  Number number = 0;
  const char* end = text.data() + text.size();
  const auto parsed = std::from_chars(text.data(), end, number);
  if (text.empty() || parsed.ec != std::errc() || parsed.ptr != end) return std::nullopt;
  return number;
}

// The library says "[json.exception.parse_error.101] parse error at line 1, column 9: CAUSE; last
// read: '...'; expected ...". What it read last is left out, since that may be long or private.
std::string CauseOf(const Object::exception& error) {
  constexpr size_t kBytesMax = 200;
  std::string_view what = error.what();
  what.remove_prefix(what.find("] ") + 2);
  std::string cause(what.substr(0, std::min(what.find("; last read: "), kBytesMax)));
  return core::EscapeControls(cause);
}

}  // namespace

Result<Object> ParseApiObject(std::string_view text) {
  if (text.empty()) return Object::object();
  const Outline outline = OutlineOf(text);
  if (outline.depth > kApiJsonDepthMax) {
    return Status::BadRequest(
        fmt::format("JSON may be nested at most {} levels deep", kApiJsonDepthMax));
  }
  Object object;
  try {
    object = Object::parse(text);
  } catch (const Object::exception& error) {
    return Status::BadRequest("the body is not JSON: " + CauseOf(error));
  }
  if (!object.is_object()) return Status::BadRequest("the body must be a JSON object");
  // The parser takes the last; a proxy that checks who may ask might have taken the first.
  if (KeysIn(object) != outline.keys) return Status::BadRequest("a key is given twice");
  return object;
}

ApiArgs::ApiArgs(Object object) : object_(std::move(object)) {
  CHECK(object_.is_object(), "arguments have names");
}

void ApiArgs::Fail(std::string message) {
  if (status_.ok()) status_ = Status::BadRequest(std::move(message));
}

void ApiArgs::Add(const std::string& key, std::string value) {
  // Bytes of a path may be any; in JSON they are text or base64.
  const std::string base64 = key + "_base64";
  if (object_.contains(key) || object_.contains(base64)) {
    return Fail(fmt::format("{} is given twice", Quoted(key)));
  }
  if (core::IsUtf8(value)) {
    object_[key] = std::move(value);
  } else {
    object_[base64] = core::Base64(value);
  }
}

const Object* ApiArgs::Take(std::string_view key, bool must) {
  taken_.emplace(key);
  const auto at = object_.find(key);
  if (at == object_.end() && must) Fail(fmt::format("{} is missing", key));
  return at == object_.end() || !status_.ok() ? nullptr : &*at;
}

uint64_t ApiArgs::TakeId(std::string_view key, std::optional<uint64_t> fallback) {
  const Object* value = Take(key, !fallback);
  if (value == nullptr) return fallback.value_or(0);
  const auto* text = value->get_ptr<const std::string*>();
  const auto number = text != nullptr ? ParseNumber<uint64_t>(*text) : std::nullopt;
  if (!number) Fail(fmt::format("{} must be a string of digits, like \"281474976710657\"", key));
  return number.value_or(0);
}

core::ClientMessageId ApiArgs::TakeKey(std::string_view key, std::optional<uint64_t> fallback) {
  const Object* value = Take(key, !fallback);
  if (value == nullptr) return core::ClientMessageId(fallback.value_or(0));
  const auto* text = value->get_ptr<const std::string*>();
  const auto id = text != nullptr ? ParseIdempotencyKey(*text) : std::nullopt;
  if (!id)
    Fail(fmt::format("{} must be a string of digits, like \"281474976710657\", or a UUID", key));
  return id.value_or(core::ClientMessageId());
}

uint32_t ApiArgs::TakeNumber(std::string_view key, uint32_t max, uint32_t fallback) {
  const Object* value = Take(key, false);
  if (value == nullptr) return fallback;
  std::optional<uint64_t> number;
  if (const auto* text = value->get_ptr<const std::string*>()) {
    number = ParseNumber<uint64_t>(*text);
  } else if (value->is_number_unsigned()) {
    number = value->get<uint64_t>();
  }
  if (!number || *number > max) {
    Fail(fmt::format("{} must be a number from 0 to {}", key, max));
    return fallback;
  }
  return static_cast<uint32_t>(*number);
}

std::string ApiArgs::TakeText(std::string_view key, std::optional<std::string> fallback) {
  const Object* value = Take(key, !fallback);
  if (value == nullptr) return fallback.value_or("");
  if (const auto* text = value->get_ptr<const std::string*>()) return *text;
  Fail(fmt::format("{} must be a string", key));
  return {};
}

std::string ApiArgs::TakeBytes(std::string_view key, std::string_view base64_key) {
  taken_.emplace(key);
  taken_.emplace(base64_key);
  if (Has(key) == Has(base64_key)) {
    Fail(fmt::format("one of {} and {} is needed", key, base64_key));
    return {};
  }
  if (Has(key)) return TakeText(key);
  const std::optional<std::string> bytes = core::FromBase64(TakeText(base64_key));
  if (!bytes) Fail(fmt::format("{} is not base64", base64_key));
  return bytes.value_or("");
}

std::string ApiArgs::TakeBytes(std::string_view key, std::string_view base64_key, size_t max) {
  std::string bytes = TakeBytes(key, base64_key);
  if (bytes.size() > max && status_.ok()) {
    status_ = Status::TooLarge(max, fmt::format("{} may have at most {} bytes, but this one has {}",
                                                key, max, bytes.size()));
  }
  return bytes;
}

std::string ApiArgs::TakeBytesIfAny(std::string_view key, std::string_view base64_key) {
  if (Has(key) || Has(base64_key)) return TakeBytes(key, base64_key);
  taken_.emplace(key);
  taken_.emplace(base64_key);
  return {};
}

bool ApiArgs::TakeFlag(std::string_view key, bool fallback) {
  const Object* value = Take(key, false);
  if (value == nullptr) return fallback;
  if (const auto* flag = value->get_ptr<const bool*>()) return *flag;
  if (*value == "true" || *value == "false") return *value == "true";  // of a query
  Fail(fmt::format("{} must be true or false", key));
  return fallback;
}

std::vector<core::ProfileField> ApiArgs::TakeFields(std::string_view key) {
  std::vector<core::ProfileField> fields;
  const Object* list = Take(key, true);
  if (list == nullptr) return fields;
  if (!list->is_array()) {
    Fail(fmt::format("{} must be a list of fields", key));
    return fields;
  }
  for (const Object& one : *list) {
    if (!one.is_object()) {
      Fail(fmt::format("each element of {} must be an object with name and value", key));
      return fields;
    }
    ApiArgs field(one);
    core::ProfileField& to = fields.emplace_back();
    to.name = field.TakeBytes("name", "name_base64");
    to.value = field.TakeBytes("value", "base64");
    if (Status bad = field.Finish(); !bad.ok()) Fail(fmt::format("{}: {}", key, bad.message()));
  }
  return fields;
}

std::vector<RecordsPlace> ApiArgs::TakeRecordsPlaces() {
  std::vector<RecordsPlace> places;
  const Object* list = Take("records", false);
  if (list == nullptr) return places;
  if (!list->is_array() || list->size() > core::kRecordTablesMax) {
    Fail(fmt::format("records must be a list of up to {} tables", core::kRecordTablesMax));
    return places;
  }
  for (const Object& one : *list) {
    if (!one.is_object()) {
      Fail("each element of records must be an object with table and snapshot");
      return places;
    }
    ApiArgs place(one);
    RecordsPlace& to = places.emplace_back();
    to.table = place.TakeText("table");
    to.snapshot = place.TakeText("snapshot", "");
    if (Status bad = place.Finish(); !bad.ok()) Fail(fmt::format("records: {}", bad.message()));
  }
  return places;
}

core::Stamp ApiArgs::TakePlace(std::string_view key) {
  const std::optional<core::Stamp> place = core::ParsePlace(TakeText(key));
  if (!place) Fail(fmt::format("{} must be a message position like \"0.0.17\"", key));
  return place.value_or(core::Stamp());
}

core::DeviceNumber ApiArgs::TakeDevice() {
  return core::DeviceNumber(static_cast<uint16_t>(TakeNumber("device", UINT16_MAX)));
}

core::AccountKind ApiArgs::TakeKind(std::string_view key) {
  const std::string kind = TakeText(key);
  if (kind == "group") return core::AccountKind::kGroup;
  if (kind != "user") Fail(fmt::format("{} must be user or group", key));
  return core::AccountKind::kUser;
}

Status ApiArgs::Finish() {
  for (const auto& [key, value] : object_.items()) {
    if (taken_.contains(key)) continue;
    const auto nearest = core::NearestOf(key, {taken_.begin(), taken_.end()});
    const std::string hint = nearest ? fmt::format("; did you mean {}?", *nearest) : "";
    if (!status_.ok() && nearest && !object_.contains(*nearest)) {
      return Status::BadRequest(
          fmt::format("{}; {} is unknown here{}", status_.message(), Quoted(key), hint));
    }
    Fail(
        fmt::format("{} is unknown here; known: {}{}", Quoted(key), fmt::join(taken_, ", "), hint));
  }
  return status_;
}

}  // namespace homeport::router
