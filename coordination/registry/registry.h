// Registry: what the coordination store holds of regions: which incarnations there ever were, and
// which writer epochs were given to each. Records, and the changes of them that are allowed.
//
//   incarnation-counter    the highest number ever given
//   incarnations/00007     an incarnation: its region, and whether it lives
//   epochs/00007           up to where numbers for its writer epochs are reserved
//   ids/00007              and those for its ids
//
// Takeovers have a record of their own, kept by those who carry them out
// (docs/internals/failover.md).
// Pure. docs/internals/coordination.md, "What it holds".
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "coordination/protocol/record_change.h"
#include "core/ids.h"
#include "core/status.h"

namespace homeport::coordination {

// It only goes on: joining (it has a number, and no data yet), live, then retired (its region left)
// or dead (taken over). Only who lives takes part in takeovers.
enum class IncarnationState : uint8_t { kLive = 0, kRetired = 1, kDead = 2, kJoining = 3 };
std::string_view StateName(IncarnationState state);

struct IncarnationRecord {
  core::Incarnation number;
  std::string region;
  IncarnationState state = IncarnationState::kLive;
  core::WallMs since{0};
  bool operator==(const IncarnationRecord&) const = default;
};
std::string EncodeIncarnation(const IncarnationRecord& record);
core::Result<IncarnationRecord> DecodeIncarnation(std::string_view bytes);
std::string IncarnationKey(core::Incarnation number);
std::string EpochsKey(core::Incarnation number);
std::string IdsKey(core::Incarnation number);
inline constexpr std::string_view kIncarnationsPrefix = "incarnations/";
inline constexpr std::string_view kIncarnationCounterKey = "incarnation-counter";

// The row that is there while the incarnation may accept writes, with `fence = lease`.
std::string LeaseKey(core::Incarnation number);
// Terms that change the state of the incarnation in `row`, for a compare-and-set of whoever decides
// it. That it is dead comes true only while it has no lease; that it is retired it says itself.
// kRefused when that state does not follow.
core::Result<std::vector<Term>> MarkTerms(const Row& row, IncarnationState state, core::WallMs now);

// Terms that make known those of `records` that have no row in `rows`, which were read with the
// counter.
core::Result<std::vector<Term>> RegisterTerms(const std::map<std::string, Row>& rows,
                                              const std::vector<IncarnationRecord>& records);

// ---- changes

// A region whose number stands in the configuration makes it known, once; one that joins does so
// while no takeover is under way, else kUnavailable. kBadRequest: the number is another region's.
// kFenced: this incarnation is over, and must not serve.
class RegisterIncarnation : public RecordChange {
 public:
  RegisterIncarnation(IncarnationRecord record, Token token)
      : RegisterIncarnation(std::move(record), {}, token) {}
  // Whether it ended because the incarnation must not serve.
  bool must_not_serve() const;

 protected:
  // `also`: rows that are read with it, for who writes more than the record.
  RegisterIncarnation(IncarnationRecord record, const std::vector<std::string>& also, Token token);
  Decision Decide(const Rows& rows) override;
  const IncarnationRecord& record() const { return record_; }

 private:
  const IncarnationRecord record_;
};

// The next number nobody ever had, for a new life or a new region, which joins; one above `above`.
class ClaimIncarnation : public RecordChange {
 public:
  ClaimIncarnation(std::string region, core::WallMs now, Token token, core::Incarnation above = {});
  // REQUIRES: it ended well.
  core::Incarnation number() const { return number_; }

 private:
  Decision Decide(const Rows& rows) override;
  const std::string region_;
  const core::WallMs now_;
  const core::Incarnation above_;
  core::Incarnation number_;
};

// Numbers that no one else ever has: `count` of them, above `above` and above all that this row
// reserved before.
class ReserveNumbers : public RecordChange {
 public:
  // REQUIRES: it ended well.
  uint64_t first() const { return first_; }
  uint64_t last() const { return first_ + count_ - 1; }

 protected:
  // `max`: the highest there is; `what` they are.
  ReserveNumbers(const std::string& key, std::string what, uint64_t above, uint64_t count,
                 uint64_t max, Token token);

 private:
  Decision Decide(const Rows& rows) override;
  const std::string key_;
  const std::string what_;
  const uint64_t above_;
  const uint64_t count_;
  const uint64_t max_;
  uint64_t first_ = 0;
};

// Numbers enough for any number of restarts that a region may have while the store is away: each
// takes one per shard and one.
inline constexpr uint64_t kEpochBlock = 1 << 16;

// A block of numbers for writer epochs.
class ReserveEpochs : public ReserveNumbers {
 public:
  ReserveEpochs(core::Incarnation incarnation, uint64_t above, Token token);
};

// A range for ids, of each of the region's shards (core::IdRange).
class ReserveIds : public ReserveNumbers {
 public:
  ReserveIds(core::Incarnation incarnation, uint16_t shards, uint64_t above, uint64_t count,
             Token token);
};

}  // namespace homeport::coordination
