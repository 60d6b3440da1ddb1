// Renumber: the number of an encoded Request or Response (client.capnp), read and changed in place.
//
// `number` keeps its place in every version, so that who passes messages on need not know what is
// in them, but for whether it is answered. Pure; thread safe.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace homeport::router {

// nullopt: too malformed to have one, or written as no encoder of ours writes.
std::optional<uint64_t> NumberOf(std::string_view message);
// REQUIRES: NumberOf(*message).
void SetNumber(std::string* message, uint64_t number);
// Returns the part of `message` that is its root's data section, or nothing if it has no number.
std::string_view RootDataOf(std::string_view message);
// What a gateway does with a Request.
enum class RequestFate : uint8_t {
  kAnswered,
  kCancels,     // the one with its number; not answered
  kUnreadable,  // it finds no number to answer under
};
RequestFate FateOf(std::string_view request);

}  // namespace homeport::router
