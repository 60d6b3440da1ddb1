// Linking this file turns homeportd into homeportd-planted: before main() starts, it plants the bug
// that the environment variable HOMEPORT_BUG names, in every thread.
#include <cstdlib>

#include "core/planted.h"

namespace homeport::scenarios {
namespace {

[[gnu::constructor]] void PlantBug() {
  const char* name = std::getenv("HOMEPORT_BUG");
  if (name != nullptr) core::planted_id_everywhere = core::PlantedId(name);
}

}  // namespace
}  // namespace homeport::scenarios
