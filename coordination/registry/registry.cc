#include "coordination/registry/registry.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <utility>

#include "coordination/protocol/coordination.capnp.h"
#include "coordination/protocol/decode_record.h"
#include "coordination/registry/takeover_registry.h"
#include "core/check.h"
#include "core/codec.h"
#include "core/config/options.h"

namespace homeport::coordination {

using core::Incarnation;
using core::Result;
using core::Status;

namespace {

constexpr size_t kRegionBytesMax = 16;
constexpr uint64_t kIncarnationMax = std::numeric_limits<uint16_t>::max();
// Of a writer epoch's counter (docs/reference/formats.md).
constexpr uint64_t kEpochCounterMax = (uint64_t{1} << 40) - 1;

std::string EncodeNumber(uint64_t number) {
  return core::Encode<wire::NumberRecord>([&](wire::NumberRecord::Builder root) {
    root.setVersion(wire::VERSION);
    root.setNumber(number);
  });
}

// Of a row that may not be there: then 0.
Result<uint64_t> NumberIn(const std::map<std::string, Row>& rows, std::string_view key,
                          uint64_t max) {
  const auto row = rows.find(std::string(key));
  if (row == rows.end()) return uint64_t{0};
  uint64_t number = 0;
  const auto read = [&](wire::NumberRecord::Reader root) -> Status {
    number = root.getNumber();
    return {};
  };
  RETURN_IF_ERROR(DecodeRecord<wire::NumberRecord>(row->second.value, read));
  if (number <= max) return number;
  return Status::Corrupt(fmt::format("the row {} holds {}; the limit is {}", key, number, max));
}

std::string NumberedKey(std::string_view prefix, Incarnation number) {
  return fmt::format("{}{:05}", prefix, number.value());
}

bool IsRegion(std::string_view region) {
  return IsKey(region) && region.size() <= kRegionBytesMax;
}

}  // namespace

std::string_view StateName(IncarnationState state) {
  switch (state) {
    case IncarnationState::kLive:
      return "live";
    case IncarnationState::kRetired:
      return "retired";
    case IncarnationState::kDead:
      return "dead";
    case IncarnationState::kJoining:
      return "joining";
  }
  return "unknown";
}

std::string IncarnationKey(Incarnation number) {
  return NumberedKey(kIncarnationsPrefix, number);
}
std::string LeaseKey(Incarnation number) {
  return fmt::format("leases/{:05}", number.value());
}
std::string EpochsKey(Incarnation number) {
  return NumberedKey("epochs/", number);
}
std::string IdsKey(Incarnation number) {
  return NumberedKey("ids/", number);
}

std::string EncodeIncarnation(const IncarnationRecord& record) {
  return core::Encode<wire::IncarnationRecord>([&](wire::IncarnationRecord::Builder root) {
    root.setVersion(wire::VERSION);
    root.setNumber(record.number.value());
    root.setRegion(record.region.c_str());
    root.setState(static_cast<uint8_t>(record.state));
    root.setSinceMs(record.since.count());
  });
}

Result<IncarnationRecord> DecodeIncarnation(std::string_view bytes) {
  IncarnationRecord record;
  RETURN_IF_ERROR(DecodeRecord<wire::IncarnationRecord>(
      bytes, [&](wire::IncarnationRecord::Reader root) -> Status {
        record.number = Incarnation(root.getNumber());
        record.region = core::View(root.getRegion());
        record.since = core::WallMs(root.getSinceMs());
        if (root.getState() > static_cast<uint8_t>(IncarnationState::kJoining)) {
          return Status::Corrupt("an incarnation in an unknown state");
        }
        record.state = static_cast<IncarnationState>(root.getState());
        if (IsRegion(record.region)) return {};
        return Status::Corrupt("an incarnation must have a region name");
      }));
  return record;
}

Result<std::vector<Term>> MarkTerms(const Row& row, IncarnationState state, core::WallMs now) {
  ASSIGN_OR_RETURN(IncarnationRecord record, DecodeIncarnation(row.value));
  if (record.state != IncarnationState::kLive || state == IncarnationState::kLive) {
    return Status::Refused(fmt::format("incarnation {} of {} is {}: it cannot become {}",
                                       record.number.value(), record.region,
                                       StateName(record.state), StateName(state)));
  }
  record.state = state;
  record.since = now;
  std::vector<Term> terms = {
      Term{row.key, row.revision, Write{EncodeIncarnation(record), LeaseId(0)}}};
  if (state == IncarnationState::kDead) {
    terms.push_back(Term{LeaseKey(record.number), Revision(0), std::nullopt});
  }
  return terms;
}

Result<std::vector<Term>> RegisterTerms(const std::map<std::string, Row>& rows,
                                        const std::vector<IncarnationRecord>& records) {
  ASSIGN_OR_RETURN(uint64_t highest, NumberIn(rows, kIncarnationCounterKey, kIncarnationMax));
  std::vector<Term> terms;
  for (const IncarnationRecord& record : records) {
    const std::string key = IncarnationKey(record.number);
    if (rows.contains(key)) continue;
    highest = std::max<uint64_t>(highest, record.number.value());
    terms.push_back(WriteTerm(rows, key, EncodeIncarnation(record)));
  }
  if (terms.empty()) return terms;
  terms.push_back(WriteTerm(rows, std::string(kIncarnationCounterKey), EncodeNumber(highest)));
  return terms;
}

// ---- changes

namespace {

std::vector<std::string> KeysOf(const IncarnationRecord& record, std::vector<std::string> also) {
  also.emplace_back(kIncarnationCounterKey);
  also.push_back(IncarnationKey(record.number));
  also.emplace_back(kTakeoversKey);
  return also;
}

// Who joins has no part in a takeover that is under way: it may have more of the dead than the cut
// (design section 6, rule 4).
Result<Term> OutsideTakeovers(const std::map<std::string, Row>& rows) {
  const auto row = rows.find(std::string(kTakeoversKey));
  if (row == rows.end()) return Term{std::string(kTakeoversKey), Revision(0), std::nullopt};
  ASSIGN_OR_RETURN(const TakeoverRecord takeovers, DecodeTakeoverRecord(row->second.value));
  if (takeovers.state.attempt.has_value()) {
    return Status::Unavailable("a failover is in progress; this region joins when it has finished");
  }
  return Term{row->first, row->second.revision, std::nullopt};
}

}  // namespace

RegisterIncarnation::RegisterIncarnation(IncarnationRecord record,
                                         const std::vector<std::string>& also, Token token)
    : RecordChange(KeysOf(record, also), token), record_(std::move(record)) {
  CHECK(record_.number != Incarnation(0) && IsRegion(record_.region),
        "an incarnation has a number and a region");
}

bool RegisterIncarnation::must_not_serve() const {
  if (!decided_against()) return false;
  const core::Code code = result()->code();
  return code == core::Code::kFenced || code == core::Code::kBadRequest;
}

RecordChange::Decision RegisterIncarnation::Decide(const Rows& rows) {
  const std::string key = IncarnationKey(record_.number);
  if (const auto row = rows.find(key); row != rows.end()) {
    const auto known = DecodeIncarnation(row->second.value);
    if (!known.ok()) return known.status();
    // Whatever it is called by now: who is over may have another name (docs/internals/return.md).
    const bool joins = known->state == IncarnationState::kJoining;
    if (known->state != IncarnationState::kLive && !joins) {
      return Status::Fenced(fmt::format(
          "incarnation {0} of {1} is {2}, and its directory can no longer serve; `homeport region "
          "rejoin {1}` brings the region back as a new incarnation, in another directory",
          record_.number.value(), known->region, StateName(known->state)));
    }
    if (known->region != record_.region) {
      return Status::BadRequest(fmt::format("incarnation {} belongs to region {}, not to {}",
                                            record_.number.value(), known->region, record_.region));
    }
    if (joins) {
      // With the counter as it is: who counted those that live looks again.
      const auto counter = NumberIn(rows, kIncarnationCounterKey, kIncarnationMax);
      if (!counter.ok()) return counter.status();
      const auto outside = OutsideTakeovers(rows);
      if (!outside.ok()) return outside.status();
      return std::vector<Term>{
          *outside, WriteTerm(rows, key, EncodeIncarnation(record_)),
          WriteTerm(rows, std::string(kIncarnationCounterKey), EncodeNumber(*counter))};
    }
    return std::monostate();
  }
  const auto terms = RegisterTerms(rows, {record_});
  if (!terms.ok()) return terms.status();
  return *terms;
}

ClaimIncarnation::ClaimIncarnation(std::string region, core::WallMs now, Token token,
                                   Incarnation above)
    : RecordChange({std::string(kIncarnationCounterKey)}, token),
      region_(std::move(region)),
      now_(now),
      above_(above) {
  CHECK(IsRegion(region_), "an incarnation has a region");
}

RecordChange::Decision ClaimIncarnation::Decide(const Rows& rows) {
  const auto last = NumberIn(rows, kIncarnationCounterKey, kIncarnationMax);
  if (!last.ok()) return last.status();
  const uint64_t below = std::max<uint64_t>(*last, above_.value());
  if (below == kIncarnationMax) {
    return Status::Refused(fmt::format("all {} incarnation numbers are used", below));
  }
  number_ = Incarnation(static_cast<uint16_t>(below + 1));
  return std::vector<Term>{
      WriteTerm(rows, std::string(kIncarnationCounterKey), EncodeNumber(number_.value())),
      WriteTerm(rows, IncarnationKey(number_),
                EncodeIncarnation({number_, region_, IncarnationState::kJoining, now_}))};
}

ReserveNumbers::ReserveNumbers(const std::string& key, std::string what, uint64_t above,
                               uint64_t count, uint64_t max, Token token)
    : RecordChange({key}, token),
      key_(key),
      what_(std::move(what)),
      above_(above),
      count_(count),
      max_(max) {
  CHECK(count_ > 0 && count_ <= max_, "some are reserved, not more than there are", count_, max_);
}

RecordChange::Decision ReserveNumbers::Decide(const Rows& rows) {
  const auto through = NumberIn(rows, key_, max_);
  if (!through.ok()) return through.status();
  const uint64_t below = std::max(*through, above_);
  if (below > max_ - count_) {
    return Status::Refused(fmt::format("the {} have run out: {} are used", what_, below));
  }
  first_ = below + 1;
  return std::vector<Term>{WriteTerm(rows, key_, EncodeNumber(last()))};
}

ReserveEpochs::ReserveEpochs(Incarnation incarnation, uint64_t above, Token token)
    : ReserveNumbers(EpochsKey(incarnation), "writer epochs", above, kEpochBlock, kEpochCounterMax,
                     token) {}

ReserveIds::ReserveIds(Incarnation incarnation, uint16_t shards, uint64_t above, uint64_t count,
                       Token token)
    : ReserveNumbers(IdsKey(incarnation), "ids of this incarnation", above, count,
                     core::kIdCountersEnd / shards - 1, token) {}

}  // namespace homeport::coordination
