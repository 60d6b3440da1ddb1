// A row of a replicated table. model/rows.h encodes and stores it.
#pragma once

#include <string>

#include "core/ids.h"

namespace homeport::core {

// What is stored for a key of every replicated table but inbox.
struct Row {
  Stamp stamp;
  bool deleted = false;  // a tombstone: absent to whoever reads, but its stamp still counts
  std::string value;
};

}  // namespace homeport::core
