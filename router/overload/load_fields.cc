#include "router/overload/load_fields.h"

#include <capnp/schema.h>

#include <algorithm>
#include <array>

#include "router/wire/client.capnp.h"
#include "router/wire/renumber.h"

namespace homeport::router {
namespace {

// A little-endian number in the data section of a message's root.
struct RootField {
  size_t offset = 0;
  size_t bytes = 0;

  uint64_t Get(std::string_view message) const {
    const std::string_view data = RootDataOf(message);
    if (data.size() < offset + bytes) return 0;
    uint64_t value = 0;
    for (size_t i = bytes; i > 0; --i)
      value = value << 8 | static_cast<uint8_t>(data[offset + i - 1]);
    return value;
  }
  void Set(uint64_t value, std::string* message) const {
    const std::string_view data = RootDataOf(*message);
    if (data.size() < offset + bytes) return;
    const size_t at = static_cast<size_t>(data.data() - message->data()) + offset;
    for (size_t i = 0; i < bytes; ++i) (*message)[at + i] = static_cast<char>(value >> 8 * i);
  }
};

// Returns the field's offset, in multiples of its size.
template <class Root>
size_t SlotOfField(const char* name) {
  return capnp::Schema::from<Root>().getFieldByName(name).getProto().getSlot().getOffset();
}

struct FieldLayout {
  RootField timeout_ms{4 * SlotOfField<wire::Request>("timeoutMs"), 4};
  RootField bulk_byte{SlotOfField<wire::Request>("isBulk") / 8, 1};
  uint64_t bulk_bit = uint64_t{1} << SlotOfField<wire::Request>("isBulk") % 8;
  RootField admission{8 * SlotOfField<wire::Response>("admission"), 8};
};

const FieldLayout& Layout() {
  static const FieldLayout layout;
  return layout;
}

}  // namespace

core::Instant DeadlineOf(core::Instant now, std::string_view request) {
  const uint64_t left_ms = Layout().timeout_ms.Get(request);
  return left_ms == 0 ? core::Instant::max() : now + std::chrono::milliseconds(left_ms);
}

void SetDeadline(core::Instant now, core::Instant deadline, std::string* request) {
  if (deadline == core::Instant::max()) return;
  const int64_t left_ms = std::chrono::ceil<std::chrono::milliseconds>(deadline - now).count();
  Layout().timeout_ms.Set(std::clamp<int64_t>(left_ms, 1, UINT32_MAX), request);
}

bool IsBulk(std::string_view request) {
  return (Layout().bulk_byte.Get(request) & Layout().bulk_bit) != 0;
}

void MarkAsBulk(std::string* request) {
  Layout().bulk_byte.Set(Layout().bulk_byte.Get(*request) | Layout().bulk_bit, request);
}

std::optional<AdmissionLevel> AdmissionLevelOf(std::string_view response) {
  const uint64_t bits = Layout().admission.Get(response);
  const AdmissionLevel level{static_cast<uint16_t>(bits), static_cast<uint16_t>(bits >> 16),
                             static_cast<uint16_t>(bits >> 32)};
  return level.shards != 0 ? std::optional(level) : std::nullopt;
}

void SetAdmissionLevel(const AdmissionLevel& level, std::string* response) {
  Layout().admission.Set(
      level.level | uint64_t{level.rotation} << 16 | uint64_t{level.shards} << 32, response);
}

std::string ShedResponse(uint64_t number, RequestClass of, const AdmissionLevel& level) {
  thread_local std::array<std::string, kRequestClasses> encoded;
  std::string& known = encoded.at(static_cast<size_t>(of));
  if (known.empty()) known = EncodeResponse(0, ShedError(of));
  std::string response = known;
  SetNumber(&response, number);
  SetAdmissionLevel(level, &response);
  return response;
}

bool IsOverloadedResponse(std::string_view response) {
  const core::Result<Response> decoded = DecodeResponse(response);
  const auto* error = decoded.ok() ? std::get_if<core::Status>(&decoded->body) : nullptr;
  return error != nullptr && error->code() == core::Code::kOverloaded;
}

}  // namespace homeport::router
