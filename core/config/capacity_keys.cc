#include "core/config/capacity_keys.h"

#include <fmt/format.h>

namespace homeport::core {

void ReadCapacityKeys(TableReader* reader, ClusterConfig* config) {
  if (reader->Has("overload_control")) config->overload_control = reader->Flag("overload_control");
  if (reader->Has("api_threads")) {
    config->api_threads = static_cast<uint32_t>(reader->Integer(
        "api_threads", 0, 64, "a number of threads up to 64, or 0 for half of the cores"));
  }
  if (reader->Has("memory_bytes")) {
    config->memory_bytes = static_cast<uint64_t>(
        reader->Integer("memory_bytes", int64_t{512} << 20, int64_t{1} << 40,
                        "a number of bytes from 536870912 (512 MiB) to 1099511627776 (1 TiB)"));
  }
}

std::string FormatCapacityKeys(const ClusterConfig& config) {
  const ClusterConfig defaults;
  std::string text = config.overload_control ? "" : "overload_control = false\n";
  if (config.api_threads != defaults.api_threads) {
    text += fmt::format("api_threads = {}\n", config.api_threads);
  }
  if (config.memory_bytes != defaults.memory_bytes) {
    text += fmt::format("memory_bytes = {}\n", config.memory_bytes);
  }
  return text;
}

}  // namespace homeport::core
