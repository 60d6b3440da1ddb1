#include "coordination/backends/etcd_members.h"

#include <algorithm>

namespace homeport::coordination {

using core::Instant;

bool EtcdMembers::IsTrusted(Instant now, size_t member) const {
  const std::optional<Instant>& heard_at = members_[member].heard_at;
  return members_.size() == 1 || (heard_at && now - *heard_at < kTrustedFor);
}

void EtcdMembers::Heard(Instant now, size_t member) {
  if (!IsTrusted(now, current_)) current_ = member;
  members_[member].heard_at = now;
  searching_since_.reset();
}

void EtcdMembers::Failed(size_t member) {
  members_[member].heard_at.reset();
  if (member == current_) current_ = (current_ + 1) % members_.size();
}

std::vector<size_t> EtcdMembers::TakeDueProbes(Instant now) {
  std::vector<size_t> due;
  if (IsTrusted(now, current_)) return due;
  if (!searching_since_) searching_since_ = now;
  for (size_t i = 0; i < members_.size(); ++i) {
    const std::optional<Instant> at = ProbeTime(i);
    if (!at || *at > now) continue;
    members_[i].is_being_probed = true;
    due.push_back(i);
  }
  return due;
}

void EtcdMembers::ProbeEnded(Instant now, size_t member, bool responded) {
  members_[member].is_being_probed = false;
  if (responded) return Heard(now, member);
  members_[member].next_probe = now + kProbeAgainAfter;
  Failed(member);
}

std::optional<Instant> EtcdMembers::NextDeadline() const {
  if (members_.size() == 1) return std::nullopt;
  if (!searching_since_) return members_[current_].heard_at.value_or(Instant()) + kTrustedFor;
  std::optional<Instant> first;
  for (size_t i = 0; i < members_.size(); ++i) {
    const std::optional<Instant> at = ProbeTime(i);
    if (at && (!first || *at < *first)) first = at;
  }
  return first;
}

std::optional<Instant> EtcdMembers::ProbeTime(size_t member) const {
  if (members_[member].is_being_probed || !searching_since_) return std::nullopt;
  const Instant earliest =
      *searching_since_ + (member == current_ ? core::Duration(0) : kProbeOthersAfter);
  return std::max(earliest, members_[member].next_probe);
}

}  // namespace homeport::coordination
