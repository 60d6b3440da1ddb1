// TakeoverClerk: does for one region what the coordination store wants of it in a takeover: writes
// its answer and its confirmation there and, where the region is the heir, advances the attempt.
//
//   Look(rows) --> its own answer is not there yet --> WriteTakeoverAnswer
//              --> it is the heir, and nobody is awaited --> AdvanceTakeover
//
// All it goes by is in the store, so its next life, or that of the heir, goes on where this one
// ended. Pure: feed it answers, one question at a time. Not thread safe.
// docs/internals/failover.md.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "coordination/registry/takeover_registry.h"
#include "core/time.h"

namespace homeport::coordination {

class TakeoverClerk {
 public:
  // `configured`: the regions of the configuration. `token`: at random; the numbers after it are
  // its own, too.
  TakeoverClerk(core::Incarnation self, std::vector<IncarnationRecord> configured, Token token)
      : self_(self), configured_(std::move(configured)), token_(token) {}

  // All rows of the store have changed.
  void Look(const RowMap& rows);
  // What this region has to say; the last one counts, and again is harmless.
  void Tell(TakeoverAnswer answer);

  // What to ask now. nullopt: it is asked, waits, or there is nothing to do.
  std::optional<Request> Next(core::Instant now, core::WallMs wall);
  void OnAnswer(core::Instant now, const Answer& answer);
  std::optional<core::Instant> NextDeadline() const;

  // Why the last step did not go well; ok: it did.
  const core::Status& trouble() const { return trouble_; }

 private:
  std::unique_ptr<RecordChange> NextChange(core::WallMs wall);
  Token NewToken();

  const core::Incarnation self_;
  const std::vector<IncarnationRecord> configured_;
  Token token_;
  RowMap rows_;
  std::optional<TakeoverAnswer> answer_;
  std::unique_ptr<RecordChange> change_;  // under way
  bool settled_ = true;                   // as far as rows_ and answer_ tell there is nothing to do
  bool looked_ = false;                   // since it began
  core::Instant begin_at_;
  core::Duration pause_{0};
  core::Status trouble_;
};

}  // namespace homeport::coordination
