// Compression of bodies: zstd, bounded. Thread safe.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/status.h"

namespace homeport::core {

enum class Effort : uint8_t {
  kUsual,
  // Repeats only, no codes for the letters: an entry of chat takes half the time, and a seventh
  // more bytes.
  kLeast,
};
std::string Compress(std::string_view bytes, Effort effort = Effort::kUsual);
// kBadRequest unless `compressed` is one zstd frame of exactly `size` bytes. Never takes more
// memory than that.
Result<std::string> Decompress(std::string_view compressed, uint64_t size);
// Whether they begin as all that Compress gives: with the magic number of a frame.
bool LooksCompressed(std::string_view bytes);

}  // namespace homeport::core
