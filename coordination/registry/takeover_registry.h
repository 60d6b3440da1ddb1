// TakeoverRegistry: what the coordination store holds of takeovers, and the changes of it that are
// allowed.
//
//   takeovers                the state (core/messaging/takeover_attempt.h), and who asked for it
//   takeover-answers/00002   what an incarnation answered to an attempt, the last one
//
//   nothing --BeginTakeover--> asking --AdvanceTakeover--> filling --AdvanceTakeover--> committed
//                                 \-----------AbortTakeover---------/
//
// Ids of attempts never come again, so an answer to an earlier one is nothing to a later one. In
// the compare-and-set that commits, the dead are marked as such: they never serve again.
//
// Pure. docs/internals/failover.md.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "coordination/protocol/record_change.h"
#include "coordination/registry/registry.h"
#include "core/messaging/failover/takeover_attempt.h"

namespace homeport::coordination {

inline constexpr std::string_view kTakeoversKey = "takeovers";
std::string TakeoverAnswerKey(core::Incarnation incarnation);
// Each takes two terms of the compare-and-set that commits.
inline constexpr size_t kDeadAtOnceMax = 6;

struct TakeoverRecord {
  core::TakeoverState state;
  // Of the attempt under way, or else of the last one.
  uint64_t last_attempt = 0;
  uint64_t order = 0;  // which command began it
  std::string by = {};
  core::WallMs at{0};
  std::string aborted_by = {};  // empty: it was not
  bool operator==(const TakeoverRecord&) const = default;
};
std::string EncodeTakeoverRecord(const TakeoverRecord& record);
core::Result<TakeoverRecord> DecodeTakeoverRecord(std::string_view bytes);

struct TakeoverAnswer {
  uint64_t attempt = 0;
  bool confirmed = false;
  std::vector<core::Cut> positions;  // by stream, ascending
  bool operator==(const TakeoverAnswer&) const = default;
};
std::string EncodeTakeoverAnswer(const TakeoverAnswer& answer);
core::Result<TakeoverAnswer> DecodeTakeoverAnswer(std::string_view bytes);

using RowMap = std::map<std::string, Row>;

// Who there is and what they answered, read from rows of the store.
struct TakeoverView {
  TakeoverRecord record;
  // Those that were ever registered, and those of the configuration that never reached the store.
  std::map<core::Incarnation, IncarnationRecord> incarnations;
  std::map<core::Incarnation, TakeoverAnswer> answers;  // to the attempt under way

  // Who must answer: all that live and are not given up by the attempt. REQUIRES: there is one.
  std::vector<core::Incarnation> TakePart() const;
  // Those of them that the attempt waits for: for their answer, or for their confirmation.
  std::vector<core::Incarnation> Awaited() const;
  std::string NameOf(core::Incarnation incarnation) const;
  // "attempt 3, of sh to hk, begun by ann@ops1 at ..." REQUIRES: there is one.
  std::string DescribeAttempt() const;
};
core::Result<TakeoverView> ReadTakeoverView(const RowMap& rows,
                                            const std::vector<IncarnationRecord>& configured);

// ---- changes

struct TakeoverOrder {
  std::vector<core::Incarnation> dead;  // ascending
  core::Incarnation heir;
  std::string by;
  core::WallMs at{0};
  uint64_t order = 0;             // at random, not 0: so that who asks again knows his own attempt
  bool if_without_lease = false;  // refused while one of the dead holds its lease
};

// kRefused: another attempt is under way, by whom and since when; or one of them does not live.
// kBadRequest: it makes no sense.
class BeginTakeover : public RecordChange {
 public:
  BeginTakeover(TakeoverOrder order, std::vector<IncarnationRecord> configured, Token token);
  // REQUIRES: it ended well.
  uint64_t attempt() const { return attempt_; }

 private:
  Decision Decide(const Rows& rows) override;
  const TakeoverOrder order_;
  const std::vector<IncarnationRecord> configured_;
  uint64_t attempt_ = 0;
};

// What `self` has to say to an attempt. Nothing changes when it is over, or was told before.
class WriteTakeoverAnswer : public RecordChange {
 public:
  WriteTakeoverAnswer(core::Incarnation self, TakeoverAnswer answer, Token token);

 private:
  Decision Decide(const Rows& rows) override;
  const std::string key_;
  const TakeoverAnswer answer_;
};

// The next step of the attempt under way: the cuts when all have answered, the commit when all have
// confirmed. kUnavailable: not yet, and why.
class AdvanceTakeover : public RecordChange {
 public:
  // `known`: all rows of the store, as of lately.
  AdvanceTakeover(const RowMap& known, std::vector<IncarnationRecord> configured, core::WallMs now,
                  Token token);

 private:
  Decision Decide(const Rows& rows) override;
  Decision Commit(const Rows& rows, TakeoverView view) const;
  const std::vector<IncarnationRecord> configured_;
  const core::WallMs now_;
  const Revision known_counter_;
};

// kRefused when it was committed before, or never was.
class AbortTakeover : public RecordChange {
 public:
  AbortTakeover(uint64_t attempt, std::string by, Token token);

 private:
  Decision Decide(const Rows& rows) override;
  const uint64_t attempt_;
  const std::string by_;
};

}  // namespace homeport::coordination
