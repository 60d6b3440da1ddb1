// FollowJournal: sums up the moves that the follow policy has made, in one record of the journal
// for each hour in which there were any. The record is written again as it grows, once a second at
// most.
//
// Pure; not thread safe. docs/internals/mastership.md, "Homes that follow".
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/ids.h"
#include "core/messaging/model/operations.h"
#include "core/time.h"

namespace homeport::router {

class FollowJournal {
 public:
  FollowJournal(core::Incarnation self, std::string name) : self_(self), name_(std::move(name)) {}

  // The move of `user` to the region of this name is committed.
  void Moved(core::Instant now, core::Uin user, std::string_view to);
  // What is to be written now. Answered follows it.
  std::optional<core::JournalRecord> TakeDue(core::Instant now);
  void Answered(bool is_written);
  std::optional<core::Instant> NextDeadline() const;

 private:
  void BeginRecord(core::Instant now);
  void Count(const std::string& name);

  const core::Incarnation self_;
  const std::string name_;
  core::JournalRecord record_;  // id 0: none yet
  core::Instant begun_;
  core::Instant write_at_;  // no sooner
  bool has_news_ = false;
  bool writes_ = false;
};

}  // namespace homeport::router
