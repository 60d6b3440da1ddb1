#include "tests/scenarios/plant_bug.h"

#include <cstdlib>
#include <string_view>

#include "quorum_queue/protocol/planted.h"

namespace homeport::scenarios {

void PlantBug(core::ClusterConfig* config) {
  const char* name = std::getenv("HOMEPORT_BUG");
  if (name == nullptr) return;
  const std::string_view bug = name;
  if (bug == "forwards-nothing") {
    config->messaging.move_bug = core::PlantedMoveBug::kForwardsNothing;
  } else if (bug == "tail-overwrites") {
    config->messaging.takeover_bug = core::PlantedTakeoverBug::kTailOverwrites;
  } else {
    quorum_queue::planted_id_everywhere = quorum_queue::PlantedId(bug);
  }
}

}  // namespace homeport::scenarios
