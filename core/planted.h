// Planted bugs switch off one safety rule at a time, to prove that the simulators and the scenarios
// notice. They exist only in the second copy of the protocol code that tests link
// (homeport_planted). In the product, HOMEPORT_PLANTED is the constant false.
//
//   if (HOMEPORT_PLANTED("no-fill") || !filled) ...
//
// tests/sim/bugs_machines.cc describes the bugs of the queue, and docs/internals/testing.md the
// others.
#pragma once

#ifdef HOMEPORT_PLANTED_BUGS

#include <cstdint>
#include <string_view>
#include <utility>

namespace homeport::core {

constexpr uint64_t PlantedId(std::string_view name) {
  uint64_t hash = 0xcbf29ce484222325u;
  for (const char c : name) hash = (hash ^ static_cast<unsigned char>(c)) * 0x100000001b3u;
  return hash;
}
// The one that is planted now; 0: none. In this thread, or in all of the process.
inline thread_local uint64_t planted_id = 0;
inline uint64_t planted_id_everywhere = 0;

template <uint64_t id>
bool IsPlanted() {
  return planted_id == id || planted_id_everywhere == id;
}

// Plants the named bug in this thread until the end of the scope. An empty name plants no bug.
class ScopedPlantedBug {
 public:
  explicit ScopedPlantedBug(std::string_view name)
      : previous_(std::exchange(planted_id, name.empty() ? 0 : PlantedId(name))) {}
  ~ScopedPlantedBug() { planted_id = previous_; }
  ScopedPlantedBug(const ScopedPlantedBug&) = delete;
  ScopedPlantedBug& operator=(const ScopedPlantedBug&) = delete;

 private:
  const uint64_t previous_;
};

}  // namespace homeport::core

#define HOMEPORT_PLANTED(name) (::homeport::core::IsPlanted<::homeport::core::PlantedId(name)>())

#else
#define HOMEPORT_PLANTED(name) false
#endif
