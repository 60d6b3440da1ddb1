// The bug that HOMEPORT_BUG names, if any, is planted in this process: a protection is off, and a
// scenario must miss it. Only in homeportd-planted, which is never a product.
#pragma once

#include "core/config/config.h"

namespace homeport::scenarios {

// REQUIRES: before the process has other threads that run protocols.
void PlantBug(core::ClusterConfig* config);

}  // namespace homeport::scenarios
