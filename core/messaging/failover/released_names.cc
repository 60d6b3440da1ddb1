#include "core/messaging/failover/released_names.h"

#include <algorithm>

#include "core/messaging/model/keys.h"

namespace homeport::core {

namespace {

OwnedHandles Read(const std::optional<std::string>& row) {
  if (!row.has_value()) return {};
  return DecodeOwnedHandles(*row).value_or(OwnedHandles());
}

}  // namespace

std::string ReleasedNamesKey(ShardId shard, Uin owner) {
  return TakenKey(shard, owner, OwnedHandlesKey(shard, owner));
}

std::string WithReleased(const std::optional<std::string>& row, std::string_view folded,
                         ReleasedName released) {
  OwnedHandles all = Read(row);
  const OwnedHandle* const before = all.Find(folded);
  if (before != nullptr) {
    released.claim = std::max(released.claim, before->claim);
    if (before->at > released.at) {
      released.at = before->at;
      released.heir = before->lost_to;
    }
  }
  std::erase_if(all.handles, [&](const OwnedHandle& one) { return one.name == folded; });
  OwnedHandle& last = all.handles.emplace_back();
  last.name = folded;
  last.claim = released.claim;
  last.lost_to = released.heir;
  last.at = released.at;
  if (all.handles.size() > kReleasedNamesMax) {
    const auto is_older = [](const auto& a, const auto& b) { return a.at < b.at; };
    all.handles.erase(std::min_element(all.handles.begin(), all.handles.end(), is_older));
  }
  return EncodeOwnedHandles(all);
}

std::string WithOlder(const std::optional<std::string>& row, std::string older) {
  for (const OwnedHandle& one : Read(row).handles) {
    older = WithReleased(older, one.name, {one.claim, one.lost_to, one.at});
  }
  return older;
}

std::optional<ReleasedName> FindReleased(const std::optional<std::string>& row,
                                         std::string_view folded) {
  const OwnedHandles all = Read(row);
  const OwnedHandle* const found = all.Find(folded);
  if (found == nullptr) return std::nullopt;
  return ReleasedName{found->claim, found->lost_to, found->at};
}

}  // namespace homeport::core
