#include "router/gateway/follow_journal.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/messaging/model/operations.h"

namespace homeport::router {

using core::Instant;

namespace {

constexpr core::Duration kPeriod = std::chrono::hours(1);
constexpr core::Duration kWriteEvery = std::chrono::seconds(1);

}  // namespace

void FollowJournal::Moved(Instant now, core::Uin user, std::string_view to) {
  // A record ends only when all of it is written.
  if (record_.id == 0 || (now - begun_ >= kPeriod && !has_news_ && !writes_)) BeginRecord(now);
  Count("moved");
  Count(fmt::format("to_{}", to));
  if (record_.lines.size() < core::kJournalLinesMax) {
    record_.lines.push_back(fmt::format("user {} to {}", user.value(), to));
  }
  has_news_ = true;
}

void FollowJournal::BeginRecord(Instant now) {
  begun_ = now;
  record_ = {};
  // Nothing is random here: the region and the tick of its clock tell it from all others.
  const auto tick = static_cast<uint64_t>(now.time_since_epoch().count());
  record_.id = tick << 16 | self_.value();
  record_.kind = "follow";
  record_.what = "--from " + name_;
  record_.by = "no operator: follow_writes";
  record_.program = "homeportd";
  record_.region = self_;
  record_.state = core::JournalState::kDone;
}

void FollowJournal::Count(const std::string& name) {
  const auto at = std::find_if(record_.counts.begin(), record_.counts.end(),
                               [&](const core::JournalCount& one) { return one.name == name; });
  if (at != record_.counts.end()) {
    ++at->count;
  } else if (record_.counts.size() < core::kJournalCountsMax) {
    record_.counts.push_back({name, 1});
  }
}

std::optional<core::JournalRecord> FollowJournal::TakeDue(Instant now) {
  if (!NextDeadline() || now < write_at_) return std::nullopt;
  has_news_ = false;
  writes_ = true;
  write_at_ = now + kWriteEvery;
  return record_;
}

void FollowJournal::Answered(bool is_written) {
  writes_ = false;
  if (!is_written) has_news_ = true;
}

std::optional<Instant> FollowJournal::NextDeadline() const {
  if (!has_news_ || writes_) return std::nullopt;
  return write_at_;
}

}  // namespace homeport::router
