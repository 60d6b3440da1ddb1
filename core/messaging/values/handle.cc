#include "core/messaging/values/handle.h"

#include <algorithm>

namespace homeport::core {

const OwnedHandle* OwnedHandles::Find(std::string_view folded) const {
  const auto at = std::find_if(handles.begin(), handles.end(),
                               [&](const OwnedHandle& one) { return one.name == folded; });
  return at != handles.end() ? &*at : nullptr;
}

const OwnedHandle* OwnedHandles::ClaimedAt(const Stamp& stamp) const {
  const auto at = std::find_if(handles.begin(), handles.end(),
                               [&](const OwnedHandle& one) { return one.at == stamp; });
  return at != handles.end() ? &*at : nullptr;
}

bool OwnedHandles::Has(std::string_view folded) const {
  const OwnedHandle* one = Find(folded);
  return one != nullptr && one->lost_to == Uin();
}

bool OwnedHandles::Owns(std::string_view folded, Claim claim) const {
  return Has(folded) && Find(folded)->claim == claim;
}

}  // namespace homeport::core
