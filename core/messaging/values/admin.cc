#include "core/messaging/values/admin.h"

#include <tuple>

namespace homeport::core {

bool RegionState::SameOrder(const RegionState& other) const {
  return std::tie(region, order, on, number, by, at_ms, to) ==
         std::tie(other.region, other.order, other.on, other.number, other.by, other.at_ms,
                  other.to);
}

bool RegionState::IsBefore(const RegionState& other) const {
  return std::tie(number, writer) < std::tie(other.number, other.writer);
}

}  // namespace homeport::core
